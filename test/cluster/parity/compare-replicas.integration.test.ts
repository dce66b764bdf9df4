/**
 * Tests which node is asked for what when replicas are compared. What counts as an error and what as lag is tested in
 * test/cluster/model/key-verdict.test.ts.
 */
import { createHash } from 'node:crypto';
import type { ServerResponse } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { checkParity, tryCheckParity } from '../../../src/cluster/parity/check-parity.ts';
import { type ComparedNodes, type FirstReader, readDigestsFirst, readRowsIfFew } from '../../../src/cluster/parity/first-reading.ts';
import { KvctlError } from '../../../src/lib/errors.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { answerJson, type ScriptedPeer, scriptedPeer } from '../../store/client/scripted-peer.ts';
import { FOLLOWS, STREAMS } from '../answers.ts';

const { signal } = new AbortController();
type Nodes = Pick<ComparedNodes, 'leader' | 'followers'>;
const comparingBy = (read: FirstReader) => async (client: KvClient, nodes: Nodes) =>
  (await checkParity({ client, ...nodes }, { withinMs: 0, read, signal })).rows;
const compareDigests = comparingBy(readDigestsFirst);
const compareReplicas = comparingBy(readRowsIfFew);

interface Content {
  readonly id: string;
  /** The value of `a`, the only key, as JSON text. */
  readonly value?: string;
  readonly version?: string;
  readonly lineage?: string;
  /** The node, if it leads, reports this of its followers. */
  readonly replicas?: readonly object[];
  /** The node reports these phases, one for each request, and then `open`. */
  readonly phases?: string[];
  /** The node reports these links of its simulated network. */
  readonly links?: Readonly<Record<string, object>>;
}

function clientWithin(timeoutMs: number): KvClient {
  const client = new KvClient({ timeoutMs });
  onTestFinished(() => client.close());
  return client;
}

/** What a node answers instead of its data. */
type Refusal = (response: ServerResponse) => void;

interface Node extends ScriptedPeer {
  readonly id: string;
}

async function node(content: Content, refuse?: Refusal): Promise<Node> {
  const { id, value = '1', version = '1.1', lineage = 'l', replicas = [], links = {}, phases = [] } = content;
  const digest = createHash('sha256').update(`a\0${value}\0${version}`).digest('hex').slice(0, 32);
  const header = { node: id, lineage, epoch: 1, head: version, watermark: version, count: 1, digest };
  const peer = await scriptedPeer(({ target }, response) => {
    if (target === '/health') return answerJson(response, 200, { status: 'ok', role: 'follower', node_id: id, epoch: 1 });
    if (target === '/status')
      return answerJson(response, 200, { ...FOLLOWS, node: id, role: 'leader', phase: phases.shift() ?? 'open', head: version, replicas });
    if (target === '/admin/network') return answerJson(response, 200, { seed: 1, writes_since_seed: 0, nodes: links });
    if (refuse !== undefined) return refuse(response);
    const isHeader = target === '/dump?rows=0';
    return response.end(`${JSON.stringify(header)}\n${isHeader ? '' : `{"key":"a","value":${value},"version":"${version}"}\n`}`);
  });
  onTestFinished(() => peer.close());
  return { id, ...peer };
}

/** Returns the results in short form, and how often all rows of each node were read. */
async function compared(compare: typeof compareDigests, leader: Node, ...followers: Node[]) {
  const client = clientWithin(5_000);
  const rows = await compare(client, { leader, followers });
  return {
    rows: rows.map(({ node, status, compared_by }) => `${node} ${status} ${compared_by}`),
    reads: [leader, ...followers].map(({ seen }) => seen.filter(({ target }) => target === '/dump?tombstones=1').length),
  };
}

test('where all digests agree no row is read', async () => {
  const nodes = [await node({ id: 'n1' }), await node({ id: 'n2' }), await node({ id: 'n3' })] as const;
  expect(await compared(compareDigests, ...nodes)).toEqual({ rows: ['n2 match digest', 'n3 match digest'], reads: [0, 0, 0] });
  expect(await compared(compareReplicas, ...nodes)).toEqual({ rows: ['n2 match rows', 'n3 match rows'], reads: [1, 1, 1] });
});

test('rows are read of those only whose digest proves nothing, and each gets its own verdict', async () => {
  const leader = await node({ id: 'n1', version: '1.2' });
  const followers = [
    await node({ id: 'n2', version: '1.2' }),
    await node({ id: 'n3', version: '1.1' }),
    await node({ id: 'n4', version: '1.2', value: '2' }),
  ];
  expect(await compared(compareDigests, leader, ...followers)).toEqual({
    rows: ['n2 match digest', 'n3 lag rows', 'n4 mismatch rows'],
    reads: [1, 0, 1, 1],
  });
});

test('a version that the leader has still not written after the comparison is a phantom, and not a later write', async () => {
  const cluster = { client: clientWithin(5_000), leader: await node({ id: 'n1' }), followers: [await node({ id: 'n2', version: '1.2' })] };
  const parity = await checkParity(cluster, { withinMs: 0, signal });
  expect(parity).toMatchObject({ hasNewerWrites: false, rows: [{ status: 'mismatch', reasons: [{ reason: 'phantom' }] }] });
});

test('a node that is away, or of another cluster, or another node than was meant, proves nothing by its digest', async () => {
  const leader = await node({ id: 'n1' });
  const gone = await node({ id: 'n3' });
  await gone.close();
  const { rows } = await compared(compareDigests, leader, await node({ id: 'n2', lineage: 'other' }), gone, {
    ...(await node({ id: 'n9' })),
    id: 'n4',
  });
  expect(rows).toEqual(['n2 unreachable null', 'n3 unreachable null', 'n4 unreachable null']);
});

test('a node that answers, but does not give its data, is unknown and not unreachable', async () => {
  const busy = new KvctlError('overloaded', 'expected fewer dumps').toBody();
  const leader = await node({ id: 'n1' });
  const followers = [
    await node({ id: 'n2' }, (response) => answerJson(response, 429, busy)),
    await node({ id: 'n3' }, (response) => void response.write('\n')),
  ];
  const client = clientWithin(1_000);
  for (const compare of [compareDigests, compareReplicas]) {
    expect(await compare(client, { leader, followers })).toMatchObject([
      { node: 'n2', status: 'unknown', why: 'expected fewer dumps' },
      { node: 'n3', status: 'unknown', why: 'no answer in time' },
    ]);
  }
  const { rows } = await tryCheckParity({ client, leader: followers[0] as Node, followers: [leader] }, { withinMs: 0, signal });
  expect(rows).toMatchObject([{ node: 'n2', status: 'unknown' }]);
});

test('the comparison starts again after an election that the same node has won in the same epoch', async () => {
  const { rows } = await compared(compareDigests, await node({ id: 'n1', phases: ['open', 'looking'] }), await node({ id: 'n2' }));
  expect(rows).toEqual(['n2 match digest']);
});

test('a dump that opens after the comparison has failed is ended', async () => {
  const text = await (await fetch(`${(await node({ id: 'n1' })).url}/dump?rows=0`)).text();
  const dumpRequested = Promise.withResolvers<ServerResponse>();
  const leader = await node({ id: 'n1' }, (response) => {
    response.write(text);
    void dumpRequested.promise.then(() => response.end());
  });
  const follower = await node({ id: 'n2' }, dumpRequested.resolve);
  await expect(compareReplicas(clientWithin(600_000), { leader, followers: [follower] })).rejects.toThrow('0 of the 1 values');
  const dump = await dumpRequested.promise;
  dump.write(text.replace('n1', 'n2'));
  await expect.poll(() => dump.closed, { timeout: 10_000 }).toBe(true);
});

test('a node is waited for as long as its answer grows, however long that takes', async () => {
  const leader = await node({ id: 'n1' });
  const text = await (await fetch(`${leader.url}/dump?rows=0`)).text();
  const timeoutMs = 1_000;
  const slow = await node({ id: 'n2' }, (response) => {
    const beganMs = performance.now();
    const timer = setInterval(() => {
      if (performance.now() - beganMs < 2 * timeoutMs) return response.write('\n');
      clearInterval(timer);
      return response.end(text.replace('n1', 'n2'));
    }, 50);
  });
  const client = clientWithin(timeoutMs);
  expect(await compareDigests(client, { leader, followers: [slow] })).toMatchObject([{ node: 'n2', status: 'match' }]);
});

/** Starts a leader that always reports the same state of its followers. */
function leaderThatSays(replicas: Readonly<Record<string, { readonly lag: number; readonly isUp: boolean }>>): Promise<Node> {
  const rows = Object.entries(replicas).map(([id, { lag, isUp }]) => ({ ...STREAMS, node: id, is_up: isUp, lag_records: lag }));
  return node({ id: 'n1', replicas: rows });
}

/** Longer than a busy machine needs for the first request. */
const TIMEOUT_MS = 1_000;

test.each([
  ['a node that is gone and behind', { n2: { lag: 0, isUp: true }, n3: { lag: 2, isUp: false } }, ['n3'], false],
  ['one that is gone, of which the leader has not heard yet', { n2: { lag: 0, isUp: true }, n3: { lag: 2, isUp: true } }, ['n3'], false],
  ['one that is gone and missed nothing', { n2: { lag: 0, isUp: false } }, ['n2'], false],
  ['one that is behind a broken link', { n2: { lag: 0, isUp: true }, n3: { lag: 2, isUp: false } }, [], true],
  ['one that is behind beside one that is gone', { n2: { lag: 1, isUp: true }, n3: { lag: 2, isUp: false } }, ['n3'], true],
  ['one behind a broken link beside one that is gone', { n2: { lag: 1, isUp: false }, n3: { lag: 2, isUp: false } }, ['n3'], true],
])('whether settling waits: %s', async (_whom, replicas, gone, isWaitedFor) => {
  const leader = await leaderThatSays(replicas);
  const client = clientWithin(5_000);
  const followers = await Promise.all(
    Object.entries(replicas).map(([id, { lag, isUp }]) => (isUp && lag === 0 ? node({ id }) : { id, url: 'http://127.0.0.1:1' })),
  );
  const settling = await checkParity({ client, leader, followers }, { withinMs: TIMEOUT_MS, signal, gone: new Set(gone) });
  expect(settling.settleMs).toBeNull();
  // The status is read at the start, once for the wait, and at the end.
  const looks = leader.seen.filter(({ target }) => target === '/status').length;
  expect(looks > 3).toBe(isWaitedFor);
});

const OPEN_LINK = { delay: '0', loss: 0, is_partitioned: false, one_way: null, blocked: 0 };
/** Longer than the test may take, so that a wait to its end fails the test. */
const NO_LIMIT_MS = 600_000;

/** Starts a leader that has one write more than n2, and always reports its link to n2 as down. */
function leaderWithLinkDown(link: object): Promise<Node> {
  const replicas = [{ ...STREAMS, node: 'n2', is_up: false, lag_records: 1 }];
  return node({ id: 'n1', value: '2', version: '1.2', replicas, links: { n2: { ...OPEN_LINK, ...link } } });
}

test('a follower that responds is waited for although its link is down, as it is for a while after a partition', async () => {
  const leader = await leaderWithLinkDown({});
  const [behind, caughtUp] = await Promise.all([node({ id: 'n2' }), node({ id: 'n2', value: '2', version: '1.2' })]);
  const follower = {
    id: 'n2',
    // It catches up after the first comparison has found it behind.
    get url() {
      return behind.seen.some(({ target }) => target.startsWith('/dump')) ? caughtUp.url : behind.url;
    },
  };
  const cluster = { client: clientWithin(5_000), leader, followers: [follower] };
  const { rows, settleMs } = await checkParity(cluster, { withinMs: NO_LIMIT_MS, signal });
  expect(rows.map(({ status }) => status)).toEqual(['match']);
  expect(settleMs).not.toBeNull();
});

test.for([
  { follower: 'is cut off', link: { is_partitioned: true }, status: 'lag' },
  { follower: 'is cut off in one direction', link: { one_way: 'out' }, status: 'lag' },
  { follower: 'does not respond', link: {}, status: 'unreachable' },
])('a follower that $follower is not waited for until the limit', async ({ link, status }) => {
  const leader = await leaderWithLinkDown(link);
  const follower = status === 'lag' ? await node({ id: 'n2' }) : { id: 'n2', url: 'http://127.0.0.1:1' };
  const cluster = { client: clientWithin(5_000), leader, followers: [follower] };
  const { rows, settleMs } = await checkParity(cluster, { withinMs: NO_LIMIT_MS, signal });
  expect(rows.map((row) => row.status)).toEqual([status]);
  expect(settleMs).toBeNull();
});
