/** The fixture of golden tests of kvctl's HTTP API in front of real databases. n1 leads at first, and n2 and n3 follow. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, type TestContext } from 'vitest';
import { z } from 'zod';
import type { NodeStartOptions } from '../../../src/cluster/drivers/driver.ts';
import { type NodePlan, planCluster } from '../../../src/cluster/spec/node-plan.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import { clusterPaths } from '../../../src/cluster/state/paths.ts';
import { DATABASES } from '../../../src/extensions/databases/databases.ts';
import { findChildren } from '../../../src/extensions/databases/engines/drivers/child-processes.ts';
import { primaryOf, requireRefill, startRefilled, termFileOf } from '../../../src/extensions/databases/engines/drivers/reseed.ts';
import { SERVER_LOCALE } from '../../../src/extensions/databases/engines/exec.ts';
import { Gateway } from '../../../src/extensions/databases/engines/gateway/gateway.ts';
import { processesIn } from '../../../src/extensions/databases/engines/gateway/owners.ts';
import { openRecords } from '../../../src/extensions/databases/engines/gateway/records.ts';
import { RolePort } from '../../../src/extensions/databases/engines/gateway/role-port.ts';
import { createServers } from '../../../src/extensions/databases/engines/gateway/routes.ts';
import { createLinks } from '../../../src/extensions/databases/engines/gateway/wiring.ts';
import { findSegments } from '../../../src/extensions/databases/postgres/shared-memory.ts';
import { openLog } from '../../../src/io/log.ts';
import { findProcess, signalProcess } from '../../../src/io/process.ts';
import { readText } from '../../../src/io/read-text.ts';
import { SYSTEM_TIME } from '../../../src/io/wait.ts';
import type { EngineName } from '../../../src/store/api/store.ts';
import { freePorts, makeHome, stateOf, until } from '../../cluster/sandbox.ts';
import { httpCommands } from '../../store/node/http-commands.ts';
import { command, text } from '../../support/datadriven/command.ts';
import { DATABASE_SERVER, GATEWAY, MEASURED } from '../../support/datadriven/masks.ts';
import type { Fixture } from '../../support/datadriven/run.ts';
import { freeze } from '../../support/gate.ts';
import { RawConnection, requestText } from '../../support/raw-http.ts';
import { requireEngine } from '../../support/require.ts';
import { sendPast } from './other-client.ts';

const IDS = ['n1', 'n2', 'n3'];
export const GATEWAY_TOKEN = 'secret';
const ADMIN = { authorization: `Bearer ${GATEWAY_TOKEN}` };

/** Starts three servers as `kvctl up` configures them, and the gateway in front of them. Returns the nodes, and what a test can do to them. */
export async function startBehindGateway(name: EngineName) {
  const [home, spec, { server }] = [makeHome(), parseSpec({ name: 'lab', followers: 2, store: name }), DATABASES[name]];
  const paths = clusterPaths('lab', home);
  const { nodes } = planCluster(spec, await freePorts(4 * IDS.length), paths, GATEWAY_TOKEN);
  const state = { ...stateOf('lab', home), spec, nodes: nodes.map((node) => ({ ...node, pid: null, start_time: null })) };
  const portsOf = (variable: string) => nodes.map(({ environment }) => Number(environment[variable]));
  const [ports, linkPorts] = [portsOf('PORT'), portsOf('LINK_PORT')];
  const dataOf = (id: string) => join(paths.dataRoot, id);
  const processes = new Map<string, ChildProcess>();
  const spawnAll = async ({ nodes: wanted, state: { born_at } }: NodeStartOptions) => {
    await server.prepare(wanted, primaryOf(state, paths), { isManagedServer: () => true, isTemporary: true });
    for (const node of wanted) {
      const { file, args, user, stdin } = server.commandOf(node, nodes, born_at === null);
      const data = stdin === null ? null : openSync(stdin, 'r');
      processes.set(
        node.id,
        spawn(file, args, { ...user, env: { ...process.env, ...SERVER_LOCALE }, stdio: [data ?? 'ignore', 'ignore', 'ignore'] }),
      );
      if (data !== null) closeSync(data);
    }
    return [];
  };
  const run = async (ids: string) => {
    const wanted = nodes.filter(({ id }) => ids.includes(id));
    const filled = IDS.filter((id) => existsSync(join(dataOf(id), server.dataIn)));
    await startRefilled({ state: { ...state, born_at: 'once' }, paths, nodes: wanted, onStarted: () => undefined }, filled, spawnAll);
  };
  const signal = async (id: string, sent: NodeJS.Signals) => {
    const parent = processes.get(id);
    if (!parent?.kill(sent === 'SIGCONT' ? sent : 0)) return;
    // A frozen parent starts no more children.
    if (sent !== 'SIGCONT') await freeze(parent.pid as number);
    const children = findChildren(parent.pid as number);
    for (const child of children) signalProcess(child, sent);
    if (sent !== 'SIGKILL' || !parent.kill(sent)) return;
    await Promise.all([once(parent, 'exit'), until('its children end', () => children.every(({ pid }) => findProcess(pid) === null))]);
  };
  const wipe = async (id: string) => {
    await signal(id, 'SIGKILL');
    // The seventh line of the lock file of PostgreSQL ends with the id of its shared memory.
    const segment = Number(
      readText(join(dataOf(id), 'postmaster.pid'))
        .split('\n')[6]
        ?.match(/\d+$/)?.[0],
    );
    const isKept = () => findSegments().some((each) => each.id === segment);
    expect(isKept()).toBe(segment >= 0);
    server.removeLeftovers?.(dataOf(id));
    expect(isKept()).toBe(false);
    rmSync(dataOf(id), { recursive: true, force: true });
  };
  const engine = new (await DATABASES[name].engine())({ ports, linkPorts, password: GATEWAY_TOKEN, dataRoot: paths.dataRoot });
  const links = createLinks(
    engine,
    { ports, linkPorts, peerPorts: portsOf('PEER_PORT') },
    () => gateway.roles,
    () => true,
  );
  const records = openRecords(termFileOf(paths), IDS.length, 1);
  const members = nodes.map(({ id, url }) => ({ id, url }));
  const config = { engine: name, members, quorum: 1, lineage: 'l', delay: '0', seed: 1, quorumTimeoutMs: 20_000 };
  const log = openLog(() => 'gateway', 'silent');
  const gateway: Gateway = new Gateway(config, {
    engine,
    links,
    records,
    time: SYSTEM_TIME,
    processes: processesIn(paths.stateFile),
    log,
    halt: ({ message }) => expect.fail(message),
  });
  // The routes for applications exist only with these ports. No test here connects to them, so they stay closed.
  const rolePort = new RolePort(
    0,
    () => [],
    () => true,
  );
  const rolePorts = DATABASES[name].application === undefined ? null : { leader: rolePort, replica: rolePort };
  const servers = createServers(gateway, { token: GATEWAY_TOKEN, log, rolePorts });
  onTestFinished(async () => {
    gateway.stop();
    for (const each of servers) each.close().closeAllConnections();
    for (const each of [...links, engine]) each.close();
    await Promise.all(IDS.map(wipe));
  });
  await Promise.all(links.map((link) => link.open()));
  await Promise.all(servers.map((each, node) => once(each.listen(nodes[node]?.port, '127.0.0.1'), 'listening')));
  mkdirSync(paths.dataRoot, { recursive: true, mode: 0o700 });
  await run(`${IDS}`);
  gateway.start();
  await expect.poll(() => gateway.whyClosed).toBeNull();
  const areLevel = async () =>
    (await gateway.replicas(await gateway.servers.observe(0))).every(({ is_up, link }) => is_up && link === 'stream');
  await expect.poll(areLevel).toBe(true);
  return {
    nodes,
    gateway,
    engine,
    links,
    start: run,
    signal,
    wipe,
    purge: (ids: string) => requireRefill(state, paths, ids.split(',')).then(() => wipe(ids).then(() => run(ids))),
    send: (id: string, statement: string) => sendPast(name, ports[IDS.indexOf(id)] as number, GATEWAY_TOKEN, statement),
    follows: async (leader: string, id: string) => {
      const replicas = await gateway.replicas(await gateway.servers.observe(IDS.indexOf(leader)));
      return replicas.some(({ node, is_up, link }) => node === id && is_up && link === 'stream');
    },
  };
}

export function gatewayFixture(context: TestContext): Fixture & { readonly startDatabase: (name: EngineName) => Promise<void> } {
  let cluster: Awaited<ReturnType<typeof startBehindGateway>>;
  const names: Record<string, string> = {};
  const node = z.enum(IDS);
  const signalling = (signal: NodeJS.Signals) => command({ args: { id: node }, run: ({ id }) => cluster.signal(id, signal) });
  const portOf = (id: string) => cluster.nodes[IDS.indexOf(id)]?.port ?? expect.fail(`there is no node ${id}`);
  const startDatabase = async (name: EngineName): Promise<void> => {
    requireEngine(context, name);
    cluster = await startBehindGateway(name);
    for (const { id, url } of cluster.nodes) names[`http://${id}`] = url;
  };
  const commands = {
    database: command({
      args: { name: z.enum(['postgres', 'mariadb', 'redis', 'etcd']) },
      run: ({ name }) => startDatabase(name),
    }),
    start: command({ args: { ids: text }, run: ({ ids }) => cluster.start(ids) }),
    kill: signalling('SIGKILL'),
    pause: signalling('SIGSTOP'),
    resume: signalling('SIGCONT'),
    wipe: command({ args: { id: node }, run: ({ id }) => cluster.wipe(id) }),
    purge: command({ args: { ids: text }, run: ({ ids }) => cluster.purge(ids) }),
    on: command({
      args: { id: node },
      body: 'required',
      isRead: ({ body }) => body.startsWith('select count(*)'),
      run: async ({ id, body }) => `${(await cluster.send(id, body)) ?? ''}`,
    }),
    'keep-writing': command({
      args: { id: node },
      body: 'required',
      // The statement fails when the server stops.
      run: ({ id, body }) => void cluster.send(id, body).catch(() => undefined),
    }),
    'wait-follows': command({
      args: { leader: node, id: node },
      run: ({ leader, id }) => until(`${id} follows`, () => cluster.follows(leader, id)),
    }),
    ...httpCommands({ token: GATEWAY_TOKEN, portOf, isNative: () => true }),
  };
  return {
    commands,
    startDatabase,
    names,
    masks: [...MEASURED, ...DATABASE_SERVER, ...GATEWAY],
    checkEnd: () => expectOrderAndMetrics(cluster.nodes),
  };
}

async function expectOrderAndMetrics(nodes: readonly NodePlan[]): Promise<void> {
  const statuses = await Promise.all(nodes.map(async (node) => (await fetch(`${node.url}/admin/quorum`, { headers: ADMIN })).status));
  const { port, url } = nodes[statuses.indexOf(200)] as NodePlan;
  // Requests on one connection take effect in their order.
  const request = (method: string, body?: string) => requestText(method, '/kv/order', body, { Host: '127.0.0.1' });
  const puts = Array.from({ length: 12 }, (_, value) => request('PUT', JSON.stringify({ value })));
  const withHosts = [request('GET').replace('/kv', `${url}/kv`), requestText('GET', '/', '', { Host: 'a.b' })];
  const others = [request('GET'), request('DELETE'), request('GET'), ...withHosts];
  const connection = new RawConnection(port).send([...puts, ...others].join(''));
  const answers = (await connection.first(puts.length + others.length).finally(() => connection.close())).slice(puts.length);
  expect(answers.map(({ status }) => status)).toEqual([200, 200, 404, 404, 421]);
  expect(answers[0]?.text).toContain('"value":11,');
  expect(await (await fetch(`${url}/metrics`)).text()).toMatch(/^kvctl_writes_total.* 1\d$.*^kvctl_write_quorum \d$.*^kvctl_link_state/ms);
}
