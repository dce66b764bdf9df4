import { expect, onTestFinished, test } from 'vitest';
import type { TraceItem, TraceResponse } from '../../../src/store/api/api.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { type TraceBlocksQuery, TraceCopy } from '../../../src/store/client/trace-copy.ts';
import { until } from '../../cluster/sandbox.ts';
import { startHere } from '../../support/nodes-here.ts';
import type { RealCluster } from '../../support/real-node.ts';

async function start(): Promise<{ cluster: RealCluster; client: KvClient; urls: string[] }> {
  const cluster = await startHere({ followers: 2, quorum: 1 });
  const client = new KvClient({ token: cluster.token });
  onTestFinished(async () => {
    await client.close();
    await cluster[Symbol.asyncDispose]();
  });
  return { cluster, client, urls: cluster.nodes.map(({ url }) => url) };
}

async function write(client: KvClient, url: string, writes: number): Promise<void> {
  const send = async (): Promise<void> => {
    for (let count = 0; count < writes / 20; count++) await client.put(url, 'a', '1');
  };
  await Promise.all(Array.from({ length: 20 }, send));
}

/** Reads the trace through its documented route. */
async function readAsJson(url: string, token: string): Promise<TraceItem[]> {
  const items: TraceItem[] = [];
  for (let since: string | null = '0.0'; since !== null; ) {
    const response = await fetch(`${url}/admin/trace?since=${since}`, { headers: { authorization: `Bearer ${token}` } });
    const page = (await response.json()) as TraceResponse;
    items.push(...page.items);
    since = page.next;
  }
  return items;
}

test('pieces leave only the recent writes for the last reading, and an ack that comes late still reaches the copy', async () => {
  const { cluster, client, urls } = await start();
  const [leader = ''] = urls;
  let blocksRead = 0;
  const counting = {
    traceBlocks: async (url: string, query: TraceBlocksQuery) => {
      const response = await client.traceBlocks(url, query);
      blocksRead += response.blocks.length;
      return response;
    },
  };
  const copy = new TraceCopy(counting, '1.0');
  await client.setNetwork(leader, { nodes: { n3: { is_partitioned: true } } });
  for (let piece = 0; piece < 6; piece++) {
    await write(client, leader, 200);
    await copy.readPiece(leader);
  }
  blocksRead = 0;
  await copy.readRest(leader);
  // The 1,200 writes are ten blocks, and the last 200 lie in three of them.
  expect(blocksRead).toBe(3);
  expect(copy.items().filter(({ followers }) => followers['n3']?.acked_ms === null)).toHaveLength(1200);

  await client.setNetwork(leader, { nodes: { n3: { is_partitioned: false } } });
  const isAcked = ({ followers }: TraceItem): boolean => followers['n3']?.acked_ms !== null;
  await until('n3 has acknowledged every write', async () => (await readAsJson(leader, cluster.token)).every(isAcked));
  await copy.readRest(leader);
  expect(copy.items()).toEqual(await readAsJson(leader, cluster.token));
  expect(copy.isWhole).toBe(true);
});

test('after a promotion, the copy has the trace of the new leader, and is not whole', async () => {
  const { client, urls } = await start();
  const [first = '', second = ''] = urls;
  const copy = new TraceCopy(client, '1.0');
  await write(client, first, 200);
  await copy.readRest(first);
  await client.promote(second, {});
  await write(client, second, 20);
  await copy.readRest(second);
  expect(copy.items().map(({ version }) => version.split('.')[0])).toEqual(Array(20).fill('2'));
  expect(copy.isWhole).toBe(false);
});
