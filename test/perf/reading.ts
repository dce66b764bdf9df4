/**
 * `npm run bench reading` measures two ways of reading all data, with 30,000 keys (--keys):
 * - the CPU time of `kvctl list > file`, relative to that of `kvctl list -o ndjson`;
 * - the bytes that a Redis primary sends to a dashboard, relative to those of one reading of all its keys.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createClient } from '@redis/client';
import { execaNode } from 'execa';
import { median, withCleanup, withCluster, writeKeys } from './cluster.ts';
import { BIN, cpuMs, kvctl } from './command.ts';

const ROUNDS = 5;
const LIST_GOAL = 2.5;
const WATCH_SECONDS = 30;

const { values: options } = parseArgs({ options: { keys: { type: 'string', default: '30000' } } });
const keys = Number(options.keys);

await withCluster({ followers: 0, quorum: 0, store: 'memory' }, async (cluster) => {
  await writeKeys(cluster, 0, keys);
  const list = [BIN, 'list', '-n', cluster.state.name];
  const ratio = median(Array.from({ length: ROUNDS }, () => cpuMs(list) / cpuMs([...list, '-o', 'ndjson'])));
  console.log(`list: ${ratio.toFixed(2)} × the CPU time of -o ndjson  goal ${LIST_GOAL}: ${ratio <= LIST_GOAL ? 'met' : 'missed'}`);
});

await withCluster({ followers: 1, quorum: 1, delay: '0', store: 'redis' }, async (cluster) => {
  const { client, leaderUrl, state } = cluster;
  await writeKeys(cluster, 0, keys);
  const [url] = /redis:\/\/[^"]+/.exec((await kvctl(['env', '--admin', '-o', 'json', '-n', state.name])).stdout) ?? [];
  if (url === undefined) throw new Error('expected the address of Redis from kvctl env');
  const redis = await createClient({ url }).connect();
  const sentBytes = async (): Promise<number> => Number(/total_net_output_bytes:(\d+)/.exec(await redis.info('stats'))?.[1]);
  const measure = async (work: () => Promise<unknown>): Promise<{ readonly bytes: number; readonly ms: number }> => {
    const [before, startMs] = [await sentBytes(), performance.now()];
    await work();
    return { ms: performance.now() - startMs, bytes: (await sentBytes()) - before };
  };
  const once = await measure(() => client.dumpHeader(leaderUrl));
  const watch = async (title: string, eachSecond: () => Promise<unknown>): Promise<void> => {
    const { bytes, ms } = await measure(async () => {
      for (let second = 0; second < WATCH_SECONDS; second++) await Promise.all([eachSecond(), delay(1_000)]);
    });
    const readings = bytes / once.bytes;
    const share = (100 * readings * once.ms) / ms;
    console.log(`dashboard, ${title}: ${readings.toFixed(2)} readings in ${WATCH_SECONDS} s, ${share.toFixed(0)} % of the time`);
  };
  const dashboard = execaNode(BIN, ['dashboard', '-n', state.name, '--quiet'], {
    ipc: false,
    reject: false,
  });
  const end = async (): Promise<void> => {
    dashboard.kill();
    await Promise.all([dashboard, redis.close()]);
  };
  await withCleanup(end, async () => {
    await watch('after its start', async () => undefined);
    await watch('idle', async () => undefined);
    await watch('one write per second', () => client.put(leaderUrl, 'key0', '1'));
  });
});
