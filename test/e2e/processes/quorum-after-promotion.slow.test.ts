/** What a cluster was told holds, the leader: its quorum, its nodes, and what it acknowledged. Real nodes, as they run without `kvctl up`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { retryUntilSuccess } from '../../../src/io/wait.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { RealCluster, RealNode, TOKEN } from '../../support/real-node.ts';

/** Long enough that a busy machine does not replace a healthy leader. */
const FAILOVER_MS = '3000';
const PATIENCE = { withinMs: 60_000, everyMs: 20 };

function clientOf(): KvClient {
  const client = new KvClient({ token: TOKEN });
  onTestFinished(() => client.close());
  return client;
}

/** Waits until one of the nodes leads, and returns it. */
async function leaderOf(nodes: readonly RealNode[]): Promise<RealNode> {
  const find = async () => nodes[(await Promise.all(nodes.map((node) => node.status()))).findIndex((status) => status?.phase === 'open')];
  return retryUntilSuccess(async () => (await find()) ?? expect.fail('no node leads'), PATIENCE);
}

/** Waits until one of the nodes leads and streams to the others, and then asks it once. */
async function atLeader<T>(nodes: readonly RealNode[], ask: (url: string) => Promise<T>): Promise<T> {
  const leader = await leaderOf(nodes);
  await leader.reaches(
    'streams to the others',
    ({ replicas }) => replicas.filter(({ link, is_up }) => link === 'stream' && is_up).length >= nodes.length - 1,
  );
  return ask(leader.url);
}

test('the quorum that an operator set is that of the next leader, and a write that asks for less says what it risks (failure 156)', async () => {
  await using cluster = await RealCluster.start({ followers: 2, quorum: 1, store: 'sqlite', environment: { FAILOVER_MS } });
  const client = clientOf();
  await atLeader(cluster.nodes, (url) => client.setQuorum(url, 2));
  const first = await leaderOf(cluster.nodes);
  await first.kill();
  const others = cluster.nodes.filter((node) => node !== first);
  expect(await atLeader(others, (url) => client.quorum(url))).toMatchObject({ write_quorum: 2 });
  const risk =
    'this write may be lost in a failover: it waited for only 1 follower, and a failover is safe only for writes that waited for 2';
  expect(await atLeader(others, (url) => client.put(url, 'a', '1', { quorum: 1 }))).toMatchObject({ required: 1, risk });
  expect(await atLeader(others, (url) => client.del(url, 'a', { quorum: 1 }))).toMatchObject({ risk });
  // It needs both followers, and one is dead.
  first.start();
  expect(await atLeader(cluster.nodes, (url) => client.put(url, 'a', '1'))).toMatchObject({ required: 2, follower_acks: 2 });
});

test('nodes whose leader alone was told of the others find a leader again after all have stopped (failure 157)', async () => {
  const port = await freePorts(3);
  const directory = mkdtempSync(join(tmpdir(), 'kvctl-told-'));
  const shared = { FAILOVER_MS, CLUSTER_TOKEN: TOKEN, DELAY: '5' };
  const nodes = [0, 1, 2].map((index) => {
    const told = { FOLLOWER_URLS: `http://127.0.0.1:${port + 1},http://127.0.0.1:${port + 2}`, WRITE_QUORUM: '1' };
    const own = { ROLE: index === 0 ? 'leader' : 'follower', PORT: `${port + index}`, DATA_DIR: join(directory, `${index}`) };
    return new RealNode({ ...own, ...shared, ...(index === 0 ? told : {}) });
  });
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.kill()));
    rmSync(directory, { recursive: true, force: true });
  });
  for (const node of nodes) node.start();
  const [first, ...others] = nodes as [RealNode, ...RealNode[]];
  await first.reaches('streams to all', ({ replicas }) => replicas.length === 2 && replicas.every(({ link }) => link === 'stream'));
  await first.kill();
  await leaderOf(others);
  await Promise.all(nodes.map((node) => node.kill()));
  for (const node of nodes) node.start();
  const client = clientOf();
  expect(await atLeader(nodes, (url) => client.put(url, 'a', '1'))).toMatchObject({ node: expect.stringMatching(/^n[123]$/) });
  const network = await atLeader(nodes, (url) => client.network(url));
  expect(Object.values(network.nodes).map(({ delay }) => delay)).toEqual(['5', '5']);
});

test('nodes that moved send clients to the new address of the leader, also if only the leader knows it (failure 181)', async () => {
  await using cluster = await RealCluster.start({ followers: 2, quorum: 1, store: 'sqlite' });
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  const port = await freePorts(3);
  const urls = cluster.nodes.map((_, index) => `http://127.0.0.1:${port + index}`);
  const NODES = cluster.nodes.map(({ id }, index) => `${id}=${urls[index]}`).join(',');
  const moved = cluster.nodes.map((node, index) => {
    const { NODES: _, ...unnamed } = node.environment;
    // The last follower has no list of nodes, and learns the addresses from the leader.
    return new RealNode({ ...(index === 2 ? unnamed : { ...unnamed, NODES }), PORT: `${port + index}` });
  });
  onTestFinished(async () => void (await Promise.all(moved.map((node) => node.kill()))));
  for (const node of moved) node.start();
  const [leader, ...followers] = moved as [RealNode, ...RealNode[]];
  await leader.reaches('streams to all', ({ replicas }) => replicas.length === 2 && replicas.every(({ link }) => link === 'stream'));
  const client = clientOf();
  for (const { url } of followers)
    await expect(client.put(url, 'a', '1')).rejects.toMatchObject({ code: 'not_leader', detail: { leader: 'n1', leader_url: urls[0] } });
});

test('when every node is restarted in turn by SIGTERM, each leader hands over, and nothing acknowledged is lost (failure 158)', async () => {
  await using cluster = await RealCluster.start({ followers: 2, quorum: 1, store: 'sqlite', environment: { FAILOVER_MS } });
  const client = clientOf();
  const acknowledged: string[] = [];
  let isEnding = false;
  const write = async (writer: number): Promise<void> => {
    for (let number = 0; !isEnding; number++) {
      const key = `${writer}-${number}`;
      const node = cluster.nodes[number % cluster.nodes.length] as RealNode;
      const isWritten = await client.put(node.url, key, '1').then(
        () => true,
        () => false,
      );
      if (isWritten) acknowledged.push(key);
    }
  };
  const writers = [write(0), write(1), write(2), write(3)];
  for (const node of cluster.nodes) {
    expect(await node.kill('SIGTERM')).toEqual({ exitCode: 0, signal: null });
    node.start();
    const leader = await leaderOf(cluster.nodes);
    await leader.reaches('streams to all', ({ replicas }) => replicas.every(({ link, is_up }) => link === 'stream' && is_up));
  }
  isEnding = true;
  await Promise.all(writers);
  const { rows } = await client.dump((await leaderOf(cluster.nodes)).url);
  expect(acknowledged.filter((key) => !rows.has(key))).toEqual([]);
  expect(acknowledged.length).toBeGreaterThan(0);
  const output = cluster.nodes.map((node) => node.output).join('');
  expect(output).toContain('"hands over"');
});
