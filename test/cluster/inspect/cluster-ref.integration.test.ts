/** What commands make of responses that real nodes give only for a moment, or behind a broken network. Three scripted servers are the cluster. */

import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { partial } from 'zod/mini';
import { diagnoseNodes } from '../../../src/cluster/inspect/advice.ts';
import type { RemoteCluster } from '../../../src/cluster/inspect/cluster-ref.ts';
import { nodeStatus } from '../../../src/store/api/api.ts';
import { PROTOCOL } from '../../../src/store/api/protocol.ts';
import { changeClusterState, noteRunning, writeStateOfServers } from '../../cli/cluster-state.ts';
import { cliFixture } from '../../cli/fixture.ts';
import { runHere } from '../../cli/here.ts';
import { Home } from '../../cli/kvctl.ts';
import { answerJson, knowing, type Script, scriptedPeer } from '../../store/client/scripted-peer.ts';
import { command, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { TOKEN } from '../../support/real-node.ts';
import { FOLLOWS, STREAMS } from '../answers.ts';
import { freePorts } from '../sandbox.ts';

const IDS = ['n1', 'n2', 'n3'];
const OPEN = { delay: '0', loss: 0, is_partitioned: false, one_way: null, blocked: 0 };

/** Starts a load balancer, which gives each connection to the next of the servers. Returns its address. */
async function balancer(urls: readonly string[]): Promise<string> {
  let next = 0;
  const server = createServer((socket) => {
    const { hostname, port } = new URL(urls[next++ % urls.length] as string);
    pipeline(socket, connect(Number(port), hostname), socket, () => {});
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Returns the servers as containers that Docker reports to have run for this long. */
function composeCluster(urls: readonly string[], ageMs: number): RemoteCluster {
  return {
    name: 'lab',
    target: 'remote',
    protocol: PROTOCOL,
    token: TOKEN,
    store: 'sqlite',
    nodes: urls.map((url, index) => ({ id: `n${index + 1}`, url, log: null })),
    entry: 'n1',
    lineage: null,
    failoverMs: 0,
    option: '',
    compose: {
      command: 'docker compose',
      name: 'lab',
      file: 'compose.yaml',
      podmanComposeVersion: null,
      otherDirectories: [],
      changedAt: Date.now() - ageMs,
      containers: urls.map((url, index) => ({
        id: `n${index + 1}`,
        containerId: `${index}`,
        process: 'running',
        exitCode: 0,
        hasFailed: false,
        startError: null,
        hasRefusedSetting: false,
        exceededMemoryBytes: null,
        hostname: '',
        startedAt: Date.now() - ageMs,
        url,
        environment: new Map(),
      })),
    },
  };
}

/** What a node says beside the usual: members of its status, and how it behaves. */
const behaviour = z.strictObject({
  ...partial(nodeStatus).shape,
  /** It is a leader that streams to the others. */
  leads: z.boolean().default(false),
  silent: z.boolean().default(false),
  /** The number of requests that get no response, although their connections stay open. */
  ignores: z.number().default(0),
  slow_ms: z.number().default(0),
  /** If set, a promotion succeeds unless its timeout is shorter: the other nodes take this long to respond to the pre-vote. */
  pre_vote_ms: z.number().optional(),
  /** The error of every change. */
  refuses: z.string().optional(),
  /** Members of its links, by the other node. */
  links: z.record(z.string(), z.looseObject({})).default({}),
});
const PROMOTED = { epoch: 2, missing: [], lossless_for_quorum: 0, k_min: 1, forced: false, recovered: 0 };
const NO_MAJORITY = { error: 'not_open', message: 'too few answer', definite: true, detail: { missing: [] } };

const behavioursOf = (body: string) => z.partialRecord(z.enum(IDS), behaviour).parse(parse(body));

goldenTests(import.meta, async () => {
  let says: ReturnType<typeof behavioursOf> = {};
  let saysAfterWrite: typeof says | null = null;
  let afterStatus: { readonly id: string; readonly says: typeof says } | null = null;
  /** Only a request for the status after a promotion counts for `after-status`. */
  let hasPromoted = false;
  const changes: string[] = [];
  const scriptOf =
    (node: string): Script =>
    async ({ method, target, body }, response) => {
      const { leads, silent, ignores, slow_ms: slowMs, pre_vote_ms: preVoteMs, links, refuses, ...own } = says[node] ?? behaviour.parse({});
      if (silent) return void response.destroy();
      if (says[node] !== undefined && ignores > 0) {
        says[node].ignores -= 1;
        return;
      }
      if (slowMs > 0) await delay(slowMs);
      const others = IDS.filter((id) => id !== node);
      const replicas = others.map((id) => ({ ...STREAMS, node: id, ...links[id] }));
      const members = IDS.map((id, at) => ({ id, url: urls[at] }));
      const role = leads ? { role: 'leader', phase: 'open', leader: node, replicas } : { leader: 'n1' };
      hasPromoted ||= target === '/admin/promote';
      if (target === '/status' && hasPromoted && afterStatus?.id === node) [says, afterStatus] = [afterStatus.says, null];
      if (target === '/status') return answerJson(response, 200, { ...FOLLOWS, node, members, pid: process.pid, ...role, ...own });
      if (target === '/health') return answerJson(response, 200, { status: 'ok', role: 'follower', node_id: node, epoch: 1 });
      if (method === 'PUT' && saysAfterWrite !== null) [says, saysAfterWrite] = [saysAfterWrite, null];
      if (method !== 'GET' && refuses)
        return answerJson(response, 503, { error: refuses, message: refuses, definite: true, detail: { missing: [] } });
      if (target === '/admin/promote' && preVoteMs !== undefined) {
        const { dry_run, timeout_ms: timeoutMs } = JSON.parse(body) as { dry_run: boolean; timeout_ms: number };
        if (timeoutMs < preVoteMs) return answerJson(response, 503, NO_MAJORITY);
        return answerJson(response, 200, { ...PROMOTED, node, dry_run, responders: IDS, write_quorum: own.write_quorum ?? 1 });
      }
      if (method === 'PUT')
        return answerJson(response, 200, { key: 'a', version: '2.1', follower_acks: 1, required: 1, quorum_met: true, node });
      if (method === 'POST' && target === '/admin/network') changes.push(`${node} ← ${body}`);
      const nodes = Object.fromEntries(others.map((id) => [id, { ...OPEN, ...links[id] }]));
      answerJson(response, 200, { seed: 1, writes_since_seed: 0, nodes });
    };
  const peers = await Promise.all(IDS.map((id) => scriptedPeer(knowing(TOKEN, scriptOf(id), id).script)));
  onTestFinished(async () => void (await Promise.all(peers.map((peer) => peer.close()))));
  const urls = peers.map(({ url }) => url);
  const fixture = cliFixture(({ home }) => ({
    nodes: command({
      body: 'required',
      run: ({ body }) => {
        says = behavioursOf(body);
        writeStateOfServers(home.path, urls, { quorum: 1, settings: body.includes('failover') ? { FAILOVER_MS: '60000' } : {} });
      },
    }),
    'after-write': command({
      body: 'required',
      run: ({ body }) => {
        saysAfterWrite = behavioursOf(body);
      },
    }),
    'after-status': command({
      args: { id: text },
      body: 'required',
      run: ({ id, body }) => {
        afterStatus = { id, says: behavioursOf(body) };
      },
    }),
    stop: command({ args: { id: text }, run: ({ id }) => noteRunning(home.path, id, false) }),
    'first-start': command({ run: () => changeClusterState(home.path, () => ({ born_at: null })) }),
    'advice-for-containers': command({
      args: { minutes: text },
      run: async ({ minutes }) => (await diagnoseNodes(composeCluster(urls, Number(minutes) * 60_000)))?.advice ?? 'none',
    }),
    elsewhere: command({
      run: () =>
        changeClusterState(home.path, ({ nodes }) => ({
          machine: { host: 'far', id: '' },
          nodes: nodes.map((node) => ({ ...node, start_time: 'there' })),
        })),
    }),
    changes: command({ run: () => changes.splice(0).sort().join('\n') || 'no changes' }),
  }));
  for (const [index, url] of urls.entries()) fixture.names[`http://n${index + 1}`] = url;
  fixture.names['http://balancer'] = await balancer(urls);
  fixture.names['http://closed'] = `http://127.0.0.1:${await freePorts(1)}`;
  return fixture;
});

// Golden files omit this line.
test('a command names the node whose response it waits for', async () => {
  let statusRequests = 0;
  const leader = await scriptedPeer(({ target }, response) => {
    if (target !== '/status') return answerJson(response, 404, { error: 'not_found', message: 'no such key', definite: true });
    if (++statusRequests > 1) answerJson(response, 200, { ...FOLLOWS, node: 'n1', role: 'leader', phase: 'open', leader: 'n1' });
  });
  onTestFinished(() => leader.close());
  using home = new Home();
  writeStateOfServers(home.path, [leader.url], { quorum: 0 });
  expect((await runHere(home, ['get', 'a', '--timeout', '60s'])).stderr).toContain('waiting for a response from n1\n');
});
