/** Faults of real processes while clients write and read the same few keys. independent-judge.ts checks what the clients saw. */
import { existsSync, readdirSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { until } from '../../cluster/sandbox.ts';
import { RealCluster, type RealClusterOptions, type RealNode, TOKEN } from '../../support/real-node.ts';
import { JudgedLoad } from '../judged-load.ts';

const client = new KvClient({ token: TOKEN });

async function startCluster(options: RealClusterOptions): Promise<RealCluster> {
  const cluster = await RealCluster.start({ store: 'sqlite', ...options });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  return cluster;
}

/** Waits until one of the nodes accepts writes and streams to the others, and returns it. */
async function leaderOf(nodes: readonly RealNode[]): Promise<RealNode> {
  let leader: RealNode | undefined;
  const leads = async (node: RealNode) => {
    const status = await node.status();
    const streams = ({ id }: RealNode) => status?.replicas.some((each) => each.node === id && each.link === 'stream' && each.is_up);
    if (status?.phase === 'open' && nodes.every((other) => other === node || streams(other))) leader = node;
  };
  await until('a node leads the others', () => Promise.all(nodes.map(leads)).then(() => leader !== undefined), 60_000);
  return leader as RealNode;
}

test('a link that is cut and healed 30 times leaves no connection open (failure 18)', async (ctx) => {
  ctx.skip(!existsSync('/proc'), 'open files are counted in /proc');
  const cluster = await startCluster({ followers: 2, quorum: 1, environment: { DELAY: '0-5' } });
  const { leader } = cluster;
  const openFiles = () => readdirSync(`/proc/${leader.pid}/fd`).length;
  const isLinkUp = async () => (await client.status(leader.url)).replicas.some(({ node, is_up }) => node === 'n2' && is_up);
  const load = new JudgedLoad(cluster.nodes, leader, { writers: 4, readers: 0 });
  await load.moreWrites(50);
  const before = openFiles();
  for (let cut = 0; cut < 30; cut++) {
    await client.setNetwork(leader.url, { nodes: { n2: { is_partitioned: true } } });
    await until('the link is down', async () => !(await isLinkUp()));
    await client.setNetwork(leader.url, { nodes: { n2: { is_partitioned: false } } });
    await until('the link is up', isLinkUp);
  }
  // One connection for each partition would be 30.
  await until('the connections of the partitions are closed', () => openFiles() <= before + 10);
  await load.expectNoViolation();
  expect(load.errors).toEqual(new Set());
});

test('leaders that are killed and paused under 16 writers are replaced, and no acknowledged write is lost (failure 124)', async () => {
  const cluster = await startCluster({ followers: 4, quorum: 2, environment: { DELAY: '0-5', FAILOVER_MS: '1000' } });
  const load = new JudgedLoad(cluster.nodes, cluster.leader, { writers: 16, timeoutMs: 2_000 });
  for (const signal of ['SIGKILL', 'SIGSTOP', 'SIGKILL'] as const) {
    await load.moreWrites(50);
    const old = await leaderOf(cluster.nodes);
    if (signal === 'SIGKILL') await old.kill();
    else process.kill(old.pid, signal);
    await leaderOf(cluster.nodes.filter((node) => node !== old));
    await load.moreWrites(50);
    if (signal === 'SIGKILL') old.start();
    else process.kill(old.pid, 'SIGCONT');
    await leaderOf(cluster.nodes);
  }
  await load.expectNoViolation();
  expect(load.reads).toBeGreaterThan(0);
});

test('a promotion under load loses no acknowledged write, and the old leader follows', async () => {
  const cluster = await startCluster({ followers: 2, quorum: 1, environment: { DELAY: '0-50' } });
  const load = new JudgedLoad(cluster.nodes, cluster.leader, { keys: 200 });
  await load.moreWrites(200);
  const promoted = await client.promote(cluster.follower().url, {});
  expect(promoted).toMatchObject({ node: 'n2', lossless_for_quorum: 0, forced: false, missing: [] });
  await until('the old leader rejects a write', () => load.errors.size > 0);
  await load.moreWrites(20);
  await load.expectNoViolation();
  expect(['deposed', 'not_leader', 'not_open']).toEqual(expect.arrayContaining([...load.errors]));
  expect((await leaderOf(cluster.nodes)).id).toBe('n2');
});

test('a follower that was killed catches up while its keys are written again (failure 41)', async () => {
  const cluster = await startCluster({ followers: 2, quorum: 1, environment: { DELAY: '0-20' } });
  const follower = cluster.follower();
  const load = new JudgedLoad(cluster.nodes, cluster.leader, { keys: 5, valueBytes: 4_096 });
  await load.moreWrites(50);
  await client.put(cluster.leader.url, 'deleted meanwhile', '1', { quorum: 2 });
  await follower.kill();
  await client.del(cluster.leader.url, 'deleted meanwhile');
  await load.moreWrites(100);
  follower.start();
  await cluster.isReady();
  await load.expectNoViolation();
  expect(load.errors).toEqual(new Set());
});
