/** WRITE_QUORUM at later starts of nodes that are configured only by their environment, as in Compose, and of those of `kvctl up`. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { runHere } from '../../cli/here.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { type NodeEnvironment, RealCluster, type RealNode, TOKEN } from '../../support/real-node.ts';
import { homeOfTest } from '../home-per-test.ts';

const client = new KvClient({ token: TOKEN });

/** Returns three running nodes with quorum 2. */
async function startCluster(): Promise<RealCluster> {
  const cluster = await RealCluster.start({ followers: 2, quorum: 2, store: 'sqlite' });
  await client.put(cluster.leader.url, 'a', '1');
  return cluster;
}

async function restart(nodes: readonly RealNode[], environment: NodeEnvironment): Promise<void> {
  await Promise.all(nodes.map((node) => node.kill()));
  for (const node of nodes) {
    node.output = '';
    node.start(environment);
  }
}

/** Returns the number of acks that the first write needs after the leader has reported that it is ready. */
async function quorumOfWrite(leader: RealNode): Promise<number> {
  const isReady = async () => (await fetch(`${leader.url}/ready`).catch(() => null))?.ok === true;
  await until(`${leader.id} is ready`, isReady, 30_000, 1);
  return (await client.put(leader.url, 'a', '2', { timeoutMs: 20_000 })).required;
}

async function setQuorum(cluster: RealCluster, quorum: number): Promise<void> {
  await client.setQuorum(cluster.leader.url, quorum);
  for (const node of cluster.nodes) await node.reaches(`has quorum ${quorum}`, ({ write_quorum }) => write_quorum === quorum);
}

async function promote(node: RealNode): Promise<void> {
  await node.reaches('answers', () => true);
  await client.promote(node.url, {});
}

function logOf(node: RealNode): Record<string, unknown>[] {
  return node.output.split('\n').flatMap((line) => (line.startsWith('{') && line.endsWith('}') ? [JSON.parse(line)] : []));
}

const fileOf = (cluster: RealCluster, { id }: RealNode) => join(cluster.directory, id, 'write-quorum.json');

test('a changed value takes effect at the next start, and an unchanged or missing one does not undo a change over HTTP', async () => {
  await using cluster = await startCluster();
  const { leader, nodes } = cluster;
  await restart(nodes, { WRITE_QUORUM: '1' });
  expect(await quorumOfWrite(leader)).toBe(1);
  await until(
    'the log has the new quorum',
    () => logOf(leader).findLast(({ msg }) => msg === 'write quorum in force')?.['write_quorum'] === 1,
  );

  await setQuorum(cluster, 0);
  for (const WRITE_QUORUM of ['1', '']) {
    await restart(nodes, { WRITE_QUORUM });
    expect(await quorumOfWrite(leader)).toBe(0);
    expect(new Set(logOf(leader).flatMap(({ write_quorum: quorum }) => quorum ?? []))).toEqual(new Set([0]));
  }
  await restart(nodes, { WRITE_QUORUM: '2' });
  expect(await quorumOfWrite(leader)).toBe(2);
});

test('a changed value waits for a majority, also across a restart of the leader', async () => {
  await using cluster = await startCluster();
  const { leader, followers } = cluster;
  await Promise.all(followers.map((node) => node.kill()));
  for (let start = 0; start < 2; start++) {
    await restart([leader], { WRITE_QUORUM: '1' });
    await leader.reaches('waits for the others', ({ waiting_for }) => waiting_for !== null);
    expect(await leader.status()).toMatchObject({ write_quorum: 2 });
  }
  await restart([cluster.follower()], {});
  expect(await quorumOfWrite(leader)).toBe(1);
  // The next leader has it, although its own environment is unchanged.
  await leader.kill();
  await restart([cluster.follower(1)], {});
  await cluster.follower(1).reaches('answers', () => true);
  await promote(cluster.follower());
  expect(await quorumOfWrite(cluster.follower())).toBe(1);
});

test('a change that does not reach a majority in time is repeated', async () => {
  await using cluster = await startCluster();
  const { leader, followers } = cluster;
  const setDisks = (delay: string | null) => Promise.all(followers.map(({ url }) => client.setFaults(url, { disk_delay: delay })));
  await restart(followers, { FAULT_INJECTION: 'on' });
  for (const node of followers) await node.reaches('answers', () => true);
  await cluster.isReady();
  await setDisks('1000');
  await restart([leader], { WRITE_QUORUM: '1', QUORUM_TIMEOUT_MS: '200' });
  await until('an attempt has failed', () => leader.output.includes('WRITE_QUORUM is not in force yet'));
  expect(await leader.status()).toMatchObject({ phase: 'open', write_quorum: 2 });
  expect((await fetch(`${leader.url}/ready`)).status).toBe(503);
  await setDisks(null);
  expect(await quorumOfWrite(leader)).toBe(1);
});

test('a follower applies a changed value when it leads, and the old leader logs that it follows', async () => {
  await using cluster = await startCluster();
  const { leader, followers } = cluster;
  await restart(followers, { WRITE_QUORUM: '1' });
  await cluster.isReady();
  expect(await quorumOfWrite(leader)).toBe(2);
  await leader.kill();
  await promote(cluster.follower());
  expect(await quorumOfWrite(cluster.follower())).toBe(1);

  await restart([leader], {});
  await until('n1 logs its leader', () => logOf(leader).some(({ msg, leader: id }) => msg === 'follows' && id === 'n2'));
  expect(logOf(leader).flatMap(({ role }) => role ?? [])).toEqual(['candidate', 'follower']);
});

test('a node that missed the change of the environment does not undo a later change over HTTP when it leads', async () => {
  await using cluster = await startCluster();
  const [leader, late, other] = cluster.nodes as [RealNode, RealNode, RealNode];
  await late.kill();
  await restart([leader, other], { WRITE_QUORUM: '1' });
  expect(await quorumOfWrite(leader)).toBe(1);
  // The same number as in the data of the late node, so only the time of the setting shows that it is newer.
  await client.setQuorum(leader.url, 2);
  await restart([late], { WRITE_QUORUM: '1' });
  await late.reaches('has reached the epoch of the leader', ({ watermark }) => watermark.startsWith('2.'));
  await leader.kill();
  await promote(late);
  await restart([leader], { WRITE_QUORUM: '1' });
  expect(await quorumOfWrite(late)).toBe(2);
});

test('without a remembered value, only the quorum of the first start is replaced', async () => {
  await using cluster = await startCluster();
  const { leader, nodes } = cluster;
  const restartWithout = async (WRITE_QUORUM: string) => {
    await Promise.all(nodes.map((node) => node.kill()));
    for (const node of nodes) rmSync(fileOf(cluster, node));
    await restart(nodes, { WRITE_QUORUM });
    await cluster.isReady();
  };
  await restartWithout('1');
  expect(await quorumOfWrite(leader)).toBe(1);
  await setQuorum(cluster, 0);
  await restartWithout('1');
  expect(await quorumOfWrite(leader)).toBe(0);
  expect(leader.complaints.join()).toContain('its value at the last start is unknown');

  writeFileSync(fileOf(cluster, leader), '{"write_qu');
  await restart([leader], { WRITE_QUORUM: '2' });
  expect(await quorumOfWrite(leader)).toBe(0);
  expect(leader.complaints.join()).toContain('write-quorum.json is damaged');
  await restart([leader], { WRITE_QUORUM: '1' });
  expect(await quorumOfWrite(leader)).toBe(1);
});

test('`kvctl restart` and `kvctl up` do not undo a change over HTTP that the state file lacks (failure 183)', async () => {
  const home = homeOfTest();
  const kvctl = async (...words: string[]) => {
    const ran = await runHere(home, words);
    expect(ran, words.join(' ')).toMatchObject({ exitCode: 0 });
    return ran.stdout;
  };
  const inForce = async () => JSON.parse(await kvctl('quorum', '-o', 'json')).write_quorum;
  await kvctl('up', '--followers', '2', '--quorum', '2', '--delay', '0', '--port', `${await freePorts(3)}`);
  const { token, nodes } = loadState('default', home.path);
  await kvctl('quorum', '1');
  await new KvClient({ token }).setQuorum(nodes[0]?.url ?? '', 0);
  await kvctl('restart', 'n1');
  expect(await inForce()).toBe(0);
  await kvctl('down');
  await kvctl('up');
  expect(await inForce()).toBe(0);
});
