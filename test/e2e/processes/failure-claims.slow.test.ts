/**
 * Checks the three numbers that a sweep prints for a quorum on real processes: the claim is true after this many failures in the worst
 * choice of nodes, and false after one more. The numbers come from the printed tables, and nothing here computes them.
 */
import { beforeAll, expect, test } from 'vitest';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { MEASURED } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { RealCluster, type RealNode, TOKEN } from '../../support/real-node.ts';
import { sharedHome } from '../home-per-test.ts';

interface Claims {
  readonly copies: number;
  readonly mayBeDown: number;
  readonly safeFailoverAfter: number;
}

/** A safe failover is limited by the copies at quorum 1, and by the majority at 3. At 5, no follower may be down. */
const QUORUMS = [1, 3, 5];
const home = sharedHome();
const client = new KvClient({ token: TOKEN });
const printed = new Map<number, Claims>();

/** Returns the numbers of each quorum in the table with this title. */
function rowsBelow(output: string, title: string): number[][] {
  const [, table = ''] = output.split(new RegExp(`^${title}`, 'm'));
  const rows = table.split('\n').filter((line) => /^ +\d /.test(line));
  return rows.slice(0, QUORUMS.length).map((row) => row.trim().split(/ +/).map(Number.parseFloat));
}

beforeAll(async () => {
  const { exitCode, stdout, stderr } = await home.kvctl([
    'bench',
    '--quorums',
    QUORUMS.join(),
    '--writes',
    '10',
    '--delay',
    '0-20',
    '--wide',
    '--port',
    `${await freePorts(6)}`,
  ]);
  expect(MEASURED, stderr).toContain(exitCode);
  const failover = rowsBelow(stdout, 'What a failover needs');
  for (const [index, cells] of rowsBelow(stdout, 'Latency in ms').entries()) {
    const [copies, mayBeDown] = cells.slice(-2) as [number, number];
    printed.set(cells[0] as number, { copies, mayBeDown, safeFailoverAfter: failover[index]?.[1] as number });
  }
  expect([...printed.keys()], stdout).toEqual(QUORUMS);
});

const kill = (nodes: readonly RealNode[]) => Promise.all(nodes.map((node) => node.kill()));

async function restart(nodes: readonly RealNode[]): Promise<void> {
  for (const node of nodes) node.start();
  for (const node of nodes) await node.reaches('answers', () => true);
}

/** Returns the running nodes from which the key can be read. */
async function holdersOf({ nodes }: RealCluster, key: string): Promise<RealNode[]> {
  const responses = await Promise.all(nodes.map(({ url }) => fetch(`${url}/kv/${key}?read=local`).catch(() => null)));
  return nodes.filter((_, index) => responses[index]?.status === 200);
}

/**
 * Makes an acknowledged write that reaches as few followers as the quorum allows. Returns all nodes in the worst order of failures: the
 * leader, the followers that have the write, and then the others.
 */
async function writeToFewest(cluster: RealCluster, quorum: number, key: string): Promise<RealNode[]> {
  const cut = cluster.followers.slice(quorum).map(({ id }) => [id, { is_partitioned: true }] as const);
  await client.setNetwork(cluster.leader.url, { nodes: Object.fromEntries(cut) });
  expect(await client.put(cluster.leader.url, key, '"precious"')).toMatchObject({ quorum_met: true, required: quorum });
  const holders = await holdersOf(cluster, key);
  return [...holders, ...cluster.nodes.filter((node) => !holders.includes(node))];
}

async function checkFollowersDown(cluster: RealCluster, mayBeDown: number): Promise<void> {
  const { leader, followers } = cluster;
  await kill(followers.slice(0, mayBeDown));
  expect(await client.put(leader.url, 'goes-on', '1')).toMatchObject({ quorum_met: true });
  await kill(followers.slice(mayBeDown, mayBeDown + 1));
  await expect(client.put(leader.url, 'stops', '1')).rejects.toMatchObject({ code: 'quorum_not_met' });
  await restart(followers.slice(0, mayBeDown + 1));
  await cluster.isReady();
}

async function checkCopies(cluster: RealCluster, quorum: number, copies: number): Promise<void> {
  const worst = await writeToFewest(cluster, quorum, 'copied');
  await kill(worst.slice(0, copies - 1));
  const [last] = await holdersOf(cluster, 'copied');
  expect(last?.id, `a node has the write after ${copies - 1} failures`).toBeDefined();
  expect(await (await fetch(`${last?.url}/kv/copied`)).json()).toMatchObject({ value: 'precious' });
  await kill(worst.slice(copies - 1, copies));
  expect((await holdersOf(cluster, 'copied')).map(({ id }) => id)).toEqual([]);
  await restart(worst.slice(0, copies));
  await cluster.isReady();
}

/** A promotion spreads the write. So one failure too many comes first, and that node then returns. */
async function checkFailover(cluster: RealCluster, quorum: number, failures: number): Promise<void> {
  const worst = await writeToFewest(cluster, quorum, 'promoted');
  await kill(worst.slice(0, failures + 1));
  const left = worst.slice(failures + 1);
  // All running nodes have responded, so the refusal is not a timeout.
  const detail = { responders: expect.arrayContaining(left.map(({ id }) => id)) };
  const refusal = { code: expect.stringMatching(/^not_(lossless|open)$/), detail };
  for (const { id, url } of left) {
    await expect(client.promote(url, {}), `${id} after ${failures + 1} failures`).rejects.toMatchObject(refusal);
  }
  await restart(worst.slice(failures, failures + 1));
  // Unless all nodes have the write, this one lacks it.
  const { url } = worst.at(-1) as RealNode;
  expect(await client.promote(url, {})).toMatchObject({ forced: false });
  expect(await (await fetch(`${url}/kv/promoted?read=linearizable`)).json()).toMatchObject({ value: 'precious' });
}

test.each(QUORUMS)('the numbers of quorum %i are true, and false after one more failure', async (quorum) => {
  const { copies, mayBeDown, safeFailoverAfter } = printed.get(quorum) as Claims;
  await using cluster = await RealCluster.start({ followers: 5, quorum, store: 'sqlite' });
  await checkFollowersDown(cluster, mayBeDown);
  await checkCopies(cluster, quorum, copies);
  await checkFailover(cluster, quorum, safeFailoverAfter);
});
