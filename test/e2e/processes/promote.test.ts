/**
 * Changes the leader of a real cluster: as planned, after its death, while the old leader runs but is cut off, by two operators at once, and
 * while a node is killed exactly at a step of the change. A failpoint is a SIGKILL that a node sends to itself (src/store/node/failpoints.ts).
 *
 * A promotion that was not forced must lose no acknowledged write, and an old leader must not answer a write with success. Writes that
 * the new leader does not have are rolled back on every node and kept in a file.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { until } from '../../cluster/sandbox.ts';
import { allOf } from '../../support/all-of.ts';
import { failureOf } from '../../support/failure-of.ts';
import { freeze, HELD } from '../../support/gate.ts';
import { RealCluster, type RealNode, TOKEN } from '../../support/real-node.ts';
import { areEqual } from '../shown.ts';

const client = new KvClient({ token: TOKEN, timeoutMs: 20_000 });
/** All tests share five nodes on disk, and each may leave another one leading. */
let cluster: RealCluster;
beforeAll(async () => {
  cluster = await RealCluster.start({ followers: 4, quorum: 2, store: 'sqlite' });
});
afterAll(() => cluster[Symbol.asyncDispose]());

type Roles = readonly [leader: RealNode, a: RealNode, b: RealNode, c: RealNode, d: RealNode];

/** Starts nodes that are dead, waits until all follow one leader with the same content, and returns the leader and the others. */
async function roles(): Promise<Roles> {
  for (const node of cluster.nodes) if (!node.isRunning) node.start();
  let leader: RealNode | undefined;
  await until('a leader is open and streams to all', async () => {
    const all = await Promise.all(cluster.nodes.map(async (node) => ({ node, status: await node.status() })));
    // A leader that was cut off stays open until it hears of the next epoch.
    if (new Set(all.map(({ status }) => status?.epoch)).size !== 1) return false;
    leader = all.find(
      ({ status }) => status?.phase === 'open' && status.replicas.every(({ link, is_up }) => link === 'stream' && is_up),
    )?.node;
    return leader !== undefined;
  });
  await areEqual(cluster.nodes);
  return [leader as RealNode, ...cluster.nodes.filter((node) => node !== leader)] as unknown as Roles;
}

/** Cuts the node off from the others, or from all; `false` ends that. */
const cut = (node: RealNode, is_partitioned: boolean, others: readonly RealNode[] = []) =>
  client.setNetwork(node.url, {
    nodes: others.length === 0 ? { '*': { is_partitioned } } : Object.fromEntries(others.map(({ id }) => [id, { is_partitioned }])),
  });

/** Makes writes that reach no follower, and then cuts the leader off. A leader that is cut off first refuses quorum 0 after 2 s. */
async function cutAfter<T>(leader: RealNode, write: () => Promise<T>): Promise<T> {
  await client.setNetwork(leader.url, { nodes: { '*': { delay: HELD } } });
  const written = await write();
  await client.setNetwork(leader.url, { nodes: { '*': { delay: '0', is_partitioned: true } } });
  return written;
}

const idsOf = (...nodes: readonly RealNode[]) => nodes.map(({ id }) => id).sort();

test('k acks and N - k + 1 responders keep a write; one responder fewer is refused, or forced and remembered (failures 4, 5)', async () => {
  const [leader, a, b, c, d] = await roles();
  // Only a and b acknowledge this write.
  await cut(leader, true, [c, d]);
  const { version } = await client.put(leader.url, 'held', '"by two"');
  await leader.kill();
  await cut(d, true, [a]);
  const expected = { responders: idsOf(b, c, d), lossless_for_quorum: 2, k_min: 2 };
  expect(await client.promote(d.url, { dry_run: true })).toMatchObject({ dry_run: true, epoch: 2, ...expected });
  expect(await d.status()).toMatchObject({ role: 'follower', phase: 'following', epoch: 1 });
  // Three of five nodes are a majority, and with k = 2 just enough: d gets from b what it never had.
  expect(await client.promote(d.url, { quorum: 1 })).toMatchObject({ epoch: 2, recovered: 1, write_quorum: 1 });
  expect(await client.get(d.url, 'held', { minVersion: version })).toMatchObject({ value: 'by two' });

  // From now on k = 1, so the four other nodes would all have to answer.
  await cut(d, false);
  await client.put(d.url, 'a', '1');
  await roles();
  await client.put(d.url, 'b', '1');
  await cut(a, true, [leader, d]);
  const refusal = await failureOf(client.promote(a.url, {}));
  expect(refusal).toMatchObject({ code: 'not_lossless', detail: { responders: idsOf(a, b, c), lossless_for_quorum: 2, k_min: 1 } });
  expect(refusal.message).toContain(`start ${idsOf(leader, d).join(', ')}`);
  expect(await a.status()).toMatchObject({ epoch: 2, role: 'follower' });
  expect(await client.promote(a.url, { force: true, quorum: 2 })).toMatchObject({ epoch: 3, forced: true });
  await cut(a, false);
  await roles();
  for (const node of cluster.nodes) expect(await node.status()).toMatchObject({ forced_epoch: 3 });

  // Without a majority, a promotion is refused even if it is forced.
  await cut(b, true);
  expect(await failureOf(client.promote(b.url, { force: true }))).toMatchObject({ code: 'not_open' });
  await cut(b, false);
});

test('an old leader that was cut off gets no success; what only it holds is rolled back and kept, and its token says so (failures 13, 14, 27)', async () => {
  const [leader, a] = await roles();
  const there = await client.put(leader.url, 'there', '"before"');
  const deleted = await client.put(leader.url, 'deleted', '"before"');
  await areEqual(cluster.nodes);
  // With quorum 0 replication is asynchronous: the write succeeds, and its loss is reported later.
  const lost = await cutAfter(leader, () => client.put(leader.url, 'new', '"on the old side"', { quorum: 0 }));
  // No follower acknowledges, so these writes do not succeed.
  const late = await failureOf(client.put(leader.url, 'there', '"on the old side"', { timeoutMs: 300 }));
  expect(late).toMatchObject({ code: 'quorum_not_met', definite: false });
  await failureOf(client.del(leader.url, 'deleted', { timeoutMs: 300 }));
  expect(await client.promote(a.url, {})).toMatchObject({ missing: [leader.id] });
  await client.put(a.url, 'since', '"on the new side"');
  expect(await failureOf(client.put(leader.url, 'there', '"again"', { timeoutMs: 300 }))).toMatchObject({ definite: false });
  await cut(leader, false);
  await roles();
  const rolledBack = (await allOf(client.rolledBack(leader.url))).slice(-3);
  expect(rolledBack.map(({ key, value, instead }) => ({ key, value, instead }))).toEqual([
    { key: 'new', value: 'on the old side', instead: null },
    { key: 'deleted', value: undefined, instead: deleted.version },
    { key: 'there', value: 'again', instead: there.version },
  ]);
  expect(await client.get(leader.url, 'there')).toMatchObject({ value: 'before' });
  for (const { url } of [leader, a]) {
    expect(await failureOf(client.get(url, 'new', { read: 'local', minVersion: lost.version }))).toMatchObject({ code: 'rolled_back' });
  }
});

test('an old leader that was frozen steps down when it goes on (failure 11)', async () => {
  const [leader, a] = await roles();
  await client.put(leader.url, 'a', '1');
  await freeze(leader.pid);
  // The socket accepts the request, but the paused process does not read it.
  const waiting = failureOf(client.put(leader.url, 'a', '2', { timeoutMs: 20_000 }));
  expect(await client.promote(a.url, {})).toMatchObject({ missing: [leader.id] });
  await client.put(a.url, 'a', '3');
  process.kill(leader.pid, 'SIGCONT');
  expect(['deposed', 'not_leader']).toContain((await waiting).code);
  expect((await roles())[0]).toBe(a);
  expect(await client.get(leader.url, 'a', { read: 'local' })).toMatchObject({ value: 3 });
});

test('of two that are promoted at once one leads, without further help, and the other operator is told which (failure 22)', async () => {
  for (let round = 0; round < 4; round++) {
    const [old, ...others] = await roles();
    const writes = Promise.allSettled(Array.from({ length: 20 }, (_, i) => client.put(old.url, `k${i}`, `${round}`, { timeoutMs: 1_000 })));
    const answers = await Promise.allSettled(others.slice(round % 3, (round % 3) + 2).map(({ url }) => client.promote(url, {})));
    await writes;
    const [leader] = await roles();
    expect(leader).not.toBe(old);
    for (const answer of answers)
      if (answer.status === 'rejected') expect(answer.reason).toMatchObject({ definite: true, detail: { leader: leader.id } });
  }
});

test('a candidate that dies during its promotion does not lead; promoted again, it loses nothing (failure 23)', async () => {
  const [leader, candidate, other] = await roles();
  // The candidate lacks this write, so it must get it from the others.
  await cut(leader, true, [candidate]);
  await client.put(leader.url, 'gathered', '2');
  await leader.kill();
  await candidate.kill('SIGTERM');
  for (const FAILPOINT of ['after-promise', 'after-gather', 'after-opening']) {
    candidate.start({ FAILPOINT });
    // If its promise is on its disk, the candidate goes on by itself, and may die before it answers.
    let isDead = false;
    void candidate.ended.then(() => {
      isDead = true;
    });
    await until('it answers or has died', async () => isDead || (await candidate.status()) !== null);
    expect(await failureOf(client.promote(candidate.url, { timeout_ms: 60_000 }))).toMatchObject({ code: 'unreachable' });
    expect((await candidate.ended).signal).toBe('SIGKILL');
    // There is no leader, whatever the others have promised, and no node accepts a write.
    expect(await failureOf(client.put(other.url, 'meanwhile', '0'))).toMatchObject({ code: 'not_leader' });
  }
  candidate.start();
  await candidate.reaches('answers', () => true);
  await client.promote(candidate.url, { timeout_ms: 60_000 });
  expect(await client.get(candidate.url, 'gathered')).toMatchObject({ value: 2 });
  expect((await roles())[0]).toBe(candidate);
});

test('a node that dies before and after its rollback finishes it when it is back (failure 28)', async () => {
  const [leader, a] = await roles();
  const { version } = await client.put(leader.url, 'a', '1');
  await areEqual(cluster.nodes);
  await cutAfter(leader, async () => {
    for (const key of ['a', 'only here']) await client.put(leader.url, key, '"lost"', { quorum: 0 });
  });
  await leader.kill();
  await client.promote(a.url, {});
  for (const FAILPOINT of ['before-rollback', 'after-rollback']) {
    leader.start({ FAILPOINT });
    expect((await leader.ended).signal).toBe('SIGKILL');
  }
  await roles();
  const rolledBack = (await allOf(client.rolledBack(leader.url))).slice(-2);
  expect(rolledBack.map(({ key, instead }) => [key, instead])).toEqual([
    ['a', version],
    ['only here', null],
  ]);
  // The file is meant for people, too.
  const kept = readFileSync(join(cluster.directory, leader.id, 'rolled-back.ndjson'), 'utf8');
  expect(kept).toContain('"key":"only here","value":"\\"lost\\""');
});
