/**
 * Plays of kvctl's HTTP API in front of real databases: a node, a call and its body, and what comes back. n1 leads at first, and n2 and n3 follow. Each call depends on
 * those before it.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { NodePlan } from '../../src/cluster/plan/cluster-plan.ts';
import { DATABASES } from '../../src/databases/databases.ts';
import type { ExecCommand } from '../../src/databases/exec.ts';
import { Gateway } from '../../src/databases/gateway/gateway.ts';
import { Link } from '../../src/databases/gateway/link.ts';
import { Network } from '../../src/databases/gateway/network.ts';
import { createServers } from '../../src/databases/gateway/routes.ts';
import { openLog } from '../../src/io/log.ts';
import type { EngineName } from '../../src/store/api/store.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { expectPlay } from '../support/play.ts';
import { RawConnection } from '../support/raw-http.ts';
import { requireEngine } from '../support/require.ts';

const IDS = ['n1', 'n2', 'n3'];
const TOKEN = 'secret';

/** Starts a server as `kvctl up` configures it. */
function run({ file, args, user, stdin }: ExecCommand): ChildProcess {
  const data = stdin === null ? null : openSync(stdin, 'r');
  const child = spawn(file, args, { ...user, stdio: [data ?? 'ignore', 'ignore', 'ignore'] });
  if (data !== null) closeSync(data);
  return child;
}

/** Starts three servers and the gateway in front of them. Returns the URLs of the nodes. */
async function start(name: EngineName): Promise<readonly string[]> {
  const directory = mkdtempSync(join(tmpdir(), 'kvctl-gateway-'));
  const first = await freePorts(4 * IDS.length);
  const portsFrom = (part: number) => IDS.map((_, node) => first + part * IDS.length + node);
  const [ports, linkPorts, peerPorts, ownPorts] = [portsFrom(0), portsFrom(1), portsFrom(2), portsFrom(3)];
  const nodes = IDS.map((id, node) => {
    const environment = { PORT: `${ports[node]}`, LINK_PORT: `${linkPorts[node]}`, PEER_PORT: `${peerPorts[node]}`, CLUSTER_TOKEN: TOKEN };
    return { id, role: 'follower', port: 0, url: '', data_dir: join(directory, id), log: '', environment } as const;
  });
  await DATABASES[name].server.prepare(nodes, nodes[0] as NodePlan, () => true);
  const databases = nodes.map((node) => run(DATABASES[name].server.commandOf(node, nodes, true)));
  const engine = new (await DATABASES[name].engine())({ ports, linkPorts, password: TOKEN, primary: 0 });
  const links = linkPorts.map((port, node) => new Link(port, () => (name === 'etcd' ? peerPorts[node] : ports[engine.source]) as number));
  await Promise.all(links.map((link) => link.open()));
  const network = new Network(engine, links, { ids: IDS, delay: '0', seed: 1 });
  const urls = ownPorts.map((port) => `http://127.0.0.1:${port}`);
  const members = IDS.map((id, node) => ({ id, url: urls[node] as string }));
  const files = { stateFile: join(directory, 'state.json'), termFile: join(directory, 'term.json') };
  const gateway = new Gateway(
    { engine: name, members, quorum: 1, lineage: 'l', ...files, epoch: 1, quorumTimeoutMs: 5_000 },
    engine,
    network,
  );
  const log = openLog(() => 'gateway', 'silent');
  const servers = createServers(gateway, TOKEN, log);
  onTestFinished(async () => {
    for (const server of servers) server.close().closeAllConnections();
    for (const link of links) link.close();
    engine.close();
    await Promise.all(databases.map((database) => (database.kill('SIGKILL') ? once(database, 'exit') : null)));
    rmSync(directory, { recursive: true });
  });
  await Promise.all(servers.map((server, node) => once(server.listen(ownPorts[node], '127.0.0.1'), 'listening')));
  await gateway.open(log);
  const areLevel = async () => (await gateway.replicas(await gateway.standing(0))).every(({ is_up, link }) => is_up && link === 'stream');
  await expect.poll(areLevel, { timeout: 20_000 }).toBe(true);
  return urls;
}

test.for<EngineName>(['redis', 'postgres', 'etcd', 'mariadb'])('%s.txt', { timeout: 60_000 }, async (name, ctx) => {
  requireEngine(ctx, name);
  const urls = await start(name);
  await expectPlay(`test/databases/plays/${name}.txt`, async (input) => {
    const [, who = '', id = '', method = '', path = '', body] = /^(a stranger at )?(n\d) (\S+) (\S+) ?(.*)$/.exec(input) ?? [];
    const headers = { 'content-type': 'application/json', ...(who === '' ? { authorization: `Bearer ${TOKEN}` } : {}) };
    const response = await fetch(`${urls[IDS.indexOf(id)]}${path}`, { method, headers, ...(body ? { body } : {}) });
    const text = urls.reduce((shown, url, node) => shown.replaceAll(url, `http://${IDS[node]}`), (await response.text()).trim());
    // After a promotion it depends on the time which numbers PostgreSQL skips, and who follows already.
    const steady = text.replace(/"2\.\d+"/g, '"2.…"').replace(/"responders":.*?"missing":.*?\],/, '');
    return `${response.status} ${steady.replace(/(?<="(?:now_ms|silent_ms|lag_ms|blocked)":)[\d.]+/g, '0')}`;
  });
  const roles = await Promise.all(urls.map(async (url) => ((await (await fetch(`${url}/health`)).json()) as { role: string }).role));
  const leader = urls[roles.indexOf('leader')] as string;
  await expectOrder(leader);
  const status = { node: IDS[urls.indexOf(leader)], role: 'leader', phase: 'open', waiting_for: null, store: name, replicas: [{}, {}] };
  await expect.poll(async () => (await fetch(`${leader}/status`)).json()).toMatchObject(status);
  expect(await (await fetch(`${leader}/metrics`)).text()).toMatch(/^kvctl_writes_total.* 1\d$.*^kvctl_write_quorum \d$/ms);
});

/** Sends writes to one key at once, on one connection. They must take effect in this order. */
async function expectOrder(leader: string): Promise<void> {
  const head = (method: string) => `${method} /kv/order HTTP/1.1\r\nhost: 127.0.0.1\r\n`;
  const puts = Array.from({ length: 12 }, (_, value) => {
    const body = JSON.stringify({ value });
    return `${head('PUT')}content-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
  });
  const connection = new RawConnection(Number(new URL(leader).port));
  connection.send([...puts, `${head('GET')}\r\n`, `${head('DELETE')}\r\n`, `${head('GET')}\r\n`].join(''));
  const answers = (await connection.first(puts.length + 3)).slice(-3);
  connection.close();
  expect(answers.map(({ status }) => status)).toEqual([200, 200, 404]);
  expect(answers[0]?.text).toContain('"value":11,');
}
