/**
 * `npm run bench redis-list` compares the CPU time that Redis needs for `kvctl list` of 6,000 and of 60,000 keys: with the index of the
 * keys, and without it, as released versions have left their data.
 */
import { createClient } from '@redis/client';
import { median, withCluster } from '../../../perf/cluster.ts';
import { kvctl } from '../../../perf/command.ts';

const SIZES = [6_000, 60_000] as const;
const ROUNDS = 5;
const GOAL_RATIO = 12;
/** Writes a range of keys as released versions did, without the index. */
const WRITE_KEYS = `
for i = ARGV[1] + 1, ARGV[2] + 0 do
  redis.call('SET', 'key' .. i, i)
  redis.call('HSET', 'kvctl:versions', 'key' .. i, redis.call('INCR', 'kvctl:seq'))
end`;

await withCluster({ store: 'redis', followers: 0, quorum: 0 }, async (cluster) => {
  const { nodes, token } = cluster.state;
  const socket = { host: '127.0.0.1', port: nodes[0]!.port + nodes.length, reconnectStrategy: false } as const;
  const redis = createClient({ socket, password: token }).on('error', () => undefined);
  await redis.connect();
  const usedMs = async (): Promise<number> => {
    const seconds = (await redis.info('cpu')).matchAll(/^used_cpu_(?:sys|user):([\d.]+)/gm);
    return [...seconds].reduce((sum, [, value]) => sum + 1000 * Number(value), 0);
  };
  const listMs = async (keys: number): Promise<number> => {
    const beforeMs = await usedMs();
    const { stdout } = await kvctl(['list', '--name', 'perf', '-o', 'ndjson']);
    const listed = stdout.trim().split('\n').length;
    if (listed !== keys) throw new Error(`expected ${keys} keys, got ${listed}`);
    return (await usedMs()) - beforeMs;
  };
  const medians = { 'present data': [] as number[], 'first list of released data': [] as number[] };
  for (const [index, keys] of SIZES.entries()) {
    await redis.sendCommand(['EVAL', WRITE_KEYS, '0', `${SIZES[index - 1] ?? 0}`, `${keys}`]);
    const [present, released]: [number[], number[]] = [[], []];
    for (let round = 0; round < ROUNDS; round += 1) {
      await redis.del('kvctl:keys');
      released.push(await listMs(keys));
      present.push(await listMs(keys));
    }
    medians['present data'].push(median(present));
    medians['first list of released data'].push(median(released));
  }
  redis.destroy();
  for (const [what, [small = 0, large = 0]] of Object.entries(medians)) {
    const ratio = large / small;
    const verdict = `goal ${GOAL_RATIO}: ${ratio <= GOAL_RATIO ? 'met' : 'missed'}`;
    console.log(
      `${what}: ${small.toFixed(0)} ms for ${SIZES[0]} keys, ${large.toFixed(0)} ms for ${SIZES[1]}, ratio ${ratio.toFixed(1)} (${verdict})`,
    );
  }
});
