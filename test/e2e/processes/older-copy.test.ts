/**
 * Data directories that are copied, restored, mixed up and moved, on real processes: a node must not count for writes that it has forgotten,
 * and must count for the others.
 */
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { failureOf } from '../../support/failure-of.ts';
import { HELD } from '../../support/gate.ts';
import { RealCluster, RealNode, TOKEN } from '../../support/real-node.ts';
import { allShow } from '../shown.ts';

const client = new KvClient({ token: TOKEN });
let cluster: RealCluster;
beforeAll(async () => {
  cluster = await RealCluster.start({ followers: 2, quorum: 2, store: 'sqlite' });
});
beforeEach(() => cluster.isReady());
afterAll(() => cluster[Symbol.asyncDispose]());

const directoryOf = (name: string) => join(cluster.directory, name);
const copy = (from: string, to: string) => cpSync(directoryOf(from), directoryOf(to), { recursive: true });
const write = (value: string, quorum = 2) => client.put(cluster.leader.url, 'key', JSON.stringify(value), { quorum });

function replace(id: string, by: string): void {
  rmSync(directoryOf(id), { recursive: true });
  renameSync(directoryOf(by), directoryOf(id));
}

/** Copies the data of a stopped node. A copy of a running one may hold a half-written state. */
async function copyStopped(node: RealNode, to: string): Promise<void> {
  await node.kill('SIGTERM');
  copy(node.id, to);
  node.start();
  // Until its next heartbeat, the leader still reports the stream to the old process.
  await node.reaches('answers', () => true);
  await cluster.isReady();
}

/** Waits for a heartbeat after the write, by which the node knows that it is committed, and how much each node has stored. */
const hasHeardOf = (node: RealNode, version: string) =>
  node.reaches(`has heard of ${version}`, ({ committed_through }) => committed_through === version);

/** Starts another process with the node's name on a copy of some data. */
function startTwin(node: RealNode, port: number, data: string): RealNode {
  const twin = new RealNode({ ...node.environment, PORT: `${port}`, DATA_DIR: directoryOf(data) }, [], 'the twin');
  onTestFinished(async () => void (await twin.kill()));
  twin.start();
  return twin;
}

test('a follower over an older copy of its data counts for nothing until it is filled again; over a mixture it does not start (failure 42)', async () => {
  const { leader } = cluster;
  const [second, third] = [cluster.follower(0), cluster.follower(1)];
  await copyStopped(second, 'older');
  // Only the second node acknowledges the write that the copy lacks.
  await client.setNetwork(leader.url, { nodes: { n3: { delay: HELD } } });
  await hasHeardOf(third, (await write('new', 1)).version);
  await Promise.all([leader.kill(), second.kill()]);

  copy('older', 'n2');
  second.start();
  expect(await second.ended).toMatchObject({ exitCode: 1 });
  expect(second.output).toMatch(/expected the files in .*n2 to belong together.*the other nodes send them again/);
  expect(second.output).toContain('"damage":{"finding":"expected the files in ');

  replace('n2', 'older');
  second.start();
  await second.reaches('runs', () => true);
  for (const node of [third, second]) {
    const refusal = await failureOf(client.promote(node.url, { timeout_ms: 3_000 }));
    expect(refusal).toMatchObject({ definite: true, message: expect.stringContaining('n2 lost stored writes') });
  }
  leader.start();
  await cluster.isReady();
  await allShow(cluster, 'key', 'new');
  expect(await client.promote(third.url, { dry_run: true })).toMatchObject({ responders: ['n1', 'n2', 'n3'], missing: [] });
});

test('a leader with an older copy of its data does not lead, and gets the missing data from the promoted node (failures 24, 42)', async () => {
  const { leader } = cluster;
  await copyStopped(leader, 'twin');
  // This copy is of the present epoch. The leader has nothing to do, so its files do not change meanwhile.
  copy('n1', 'older');
  const { version } = await write('since');
  for (const node of cluster.followers) await hasHeardOf(node, version);

  const twin = startTwin(leader, await freePorts(1), 'twin');
  await twin.reaches('does not lead', ({ role, phase }) => role === 'follower' && phase === 'deposed');
  expect((await twin.status())?.waiting_for).toContain('n1 lost stored writes');
  expect(twin.complaints.join()).toMatch(/n1 lost stored writes.*overtaken/);
  expect(await failureOf(client.put(twin.url, 'key', '1', { quorum: 0 }))).toMatchObject({ code: 'not_leader' });
  await write('still');

  await leader.kill();
  replace('n1', 'older');
  leader.start();
  const why = /n1 lost stored writes/;
  await leader.reaches('says why it does not lead', ({ waiting_for }) => why.test(waiting_for ?? ''));
  expect(await client.promote(cluster.follower().url, {})).toMatchObject({ responders: ['n2', 'n3'] });
  await allShow(cluster, 'key', 'still');
  await leader.reaches('counts again', ({ is_blank }) => !is_blank);
  await client.promote(leader.url, {});
});

test('a node with the directory of another one ends with 1 and says whose it is (failure 26)', async () => {
  copy('n3', 'of-n3');
  const twin = startTwin(cluster.follower(), await freePorts(1), 'of-n3');
  expect(await twin.ended).toEqual({ exitCode: 1, signal: null });
  expect(twin.output).toMatch(/kvctl node: expected the data of n2 in .*, got that of n3/);
});

test('all nodes killed at once and all directories moved: everything is there, and everybody counts (failure 42)', async () => {
  const { nodes } = cluster;
  await write('moved');
  await Promise.all(nodes.map((node) => node.kill()));
  for (const { id } of nodes) renameSync(directoryOf(id), directoryOf(`moved-${id}`));
  for (const node of nodes) node.start({ DATA_DIR: directoryOf(`moved-${node.id}`) });
  await cluster.isReady();
  await allShow(cluster, 'key', 'moved');
  expect(await client.promote(cluster.leader.url, { dry_run: true })).toMatchObject({ responders: ['n1', 'n2', 'n3'], missing: [] });
});
