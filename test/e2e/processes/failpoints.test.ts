/**
 * Kills a node exactly at each step of a write, or of the opening of an epoch, and checks what must hold afterwards. The nodes are real
 * processes with data on disk, and a failpoint is a SIGKILL that the node sends to itself (src/store/node/failpoints.ts).
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { HELD } from '../../support/gate.ts';
import { put } from '../../support/raw-http.ts';
import { RealCluster, type RealNode, TOKEN } from '../../support/real-node.ts';
import { allShow, valueAt } from '../shown.ts';

const client = new KvClient({ token: TOKEN });
let cluster: RealCluster;
beforeAll(async () => {
  cluster = await RealCluster.start({ followers: 2, quorum: 2, store: 'sqlite', environment: { QUORUM_TIMEOUT_MS: '30000' } });
});
afterAll(() => cluster[Symbol.asyncDispose]());

/** Returns what the client was told: an HTTP status, or `nothing`. */
async function write(key: string, query = ''): Promise<number | 'nothing'> {
  const answer = await put(cluster.leader.port, `/kv/${key}${query}`, JSON.stringify({ value: key })).catch(() => null);
  return answer?.status ?? 'nothing';
}

async function diesItself(node: RealNode): Promise<void> {
  expect(await node.ended).toEqual({ exitCode: null, signal: 'SIGKILL' });
}

test('a leader that is killed at any step of a write loses nothing that it stored, and invents nothing (failures 1, 2, 3)', async () => {
  const { leader } = cluster;
  await leader.kill('SIGTERM');
  // A leader that starts again replicates what it stored, which reaches `after-ack`. So the one after `after-commit` is another.
  for (const FAILPOINT of ['before-commit', 'after-commit', 'before-reply', 'after-ack']) {
    const isUnsent = FAILPOINT === 'after-commit';
    // A leader sends while its disk is at work, unless the delay is longer than that.
    leader.start({ FAILPOINT, ...(isUnsent ? { DELAY: HELD } : {}) });
    await cluster.isReady();
    expect(await write(FAILPOINT)).toBe('nothing');
    await diesItself(leader);
    if (isUnsent) expect(await Promise.all(cluster.followers.map((node) => valueAt(node, FAILPOINT)))).toEqual([null, null]);
  }
  leader.start({ FAILPOINT: 'after-reply' });
  await cluster.isReady();
  await allShow(cluster, 'before-commit', null);
  for (const key of ['after-commit', 'before-reply']) await allShow(cluster, key, key);
  // A follower may store the write before the leader's own disk does. Then the leader never had it, and it is on no node afterwards.
  const left = await valueAt(leader, 'after-ack');
  expect([null, 'after-ack']).toContain(left);
  await allShow(cluster, 'after-ack', left);

  // The client was told, and what had not left for a follower by then never did.
  await client.setNetwork(leader.url, { nodes: { n3: { delay: HELD } } });
  expect(await write('after-reply', '?quorum=1')).toBe(200);
  await diesItself(leader);
  expect(await Promise.all(cluster.followers.map((node) => valueAt(node, 'after-reply')))).toEqual(['after-reply', null]);
  leader.start();
  await cluster.isReady();
  await allShow(cluster, 'after-reply', 'after-reply');
});

test('a follower that is killed before or after it stored a write has acked nothing, and gets what it lacks (failure 6)', async () => {
  const { leader } = cluster;
  const follower = cluster.follower();
  /** Cuts the follower off, so that what it shows was on its disk. */
  const cut = (is_partitioned: boolean) => client.setNetwork(leader.url, { nodes: { n2: { is_partitioned } } });

  await follower.kill('SIGTERM');
  follower.start({ FAILPOINT: 'before-commit' });
  await cluster.isReady();
  // The write needs both followers.
  expect(await write('torn', '?timeout_ms=1500')).toBe(503);
  await diesItself(follower);
  await cut(true);
  follower.start({ FAILPOINT: 'after-commit' });
  await follower.reaches('answers', () => true);
  expect(await valueAt(follower, 'torn')).toBe(null);

  await cut(false);
  await diesItself(follower);
  expect((await client.get(leader.url, 'torn').catch(() => null))?.value).toBe(undefined);
  await cut(true);
  follower.start();
  await follower.reaches('answers', () => true);
  expect(await valueAt(follower, 'torn')).toBe('torn');
  await cut(false);
  await cluster.isReady();
  expect(await client.get(leader.url, 'torn')).toMatchObject({ value: 'torn', committed: true });
});
