/**
 * `npm run bench semi-sync [mysql]`: compares what `kvctl bench --database` computes with commits that really wait, in turns on one server with
 * replicas 60 and 150 ms away. Then it times ten writers at both wait points, with replicas 200 ms away.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { BenchResult } from '../../src/bench/measure/result-schema.ts';
import { mean } from '../../src/bench/stats/statistics.ts';
import { Home } from '../cli/kvctl.ts';
import { adminOf, startMariadb } from '../databases/existing-mariadb.ts';
import { PASSWORD } from '../databases/existing-redis.ts';

const kind = process.argv[2] === 'mysql' ? 'mysql' : 'mariadb';
const server = await startMariadb(kind, [60, 150]);
await server.query('create table app.kv (name varbinary(255) primary key, value longblob, writes bigint)');
using home = new Home();

/** Returns the mean latency of a client that pauses after each commit, as kvctl does while it waits for the slow replica. */
async function commits(count: number, key: number, pauseMs: number): Promise<number> {
  const client = await adminOf(server.port);
  const times: number[] = [];
  while (times.length < count + 2) {
    const value = `${times.length}`.padStart(16);
    const startMs = performance.now();
    await client.execute('insert into app.kv values (?, ?, 1) on duplicate key update value = ?, writes = writes + 1', [
      `${key}`,
      value,
      value,
    ]);
    times.push(performance.now() - startMs);
    await pause(pauseMs);
  }
  client.close();
  return mean(times.slice(2));
}

const pairs = (kind === 'mysql' ? [0, 1, 2] : [0, 1]).map((quorum) => ({ quorum, computed: [] as number[], real: [] as number[] }));
for (let round = 0; round < 5; round += 1) {
  const words = ['bench', '--database', `mysql://bench@127.0.0.1:${server.port}/app`, '--writes', '40', '-o', 'json'];
  const { results } = JSON.parse((await home.kvctl(words, { env: { MYSQL_PWD: PASSWORD } })).stdout) as BenchResult;
  for (const { quorum, computed, real } of pairs) {
    if (kind === 'mysql') await server.set('wait_for_replica_count', Math.max(1, quorum));
    await server.set('enabled', Math.min(1, quorum));
    computed.push(results[quorum]?.avg_latency_ms ?? Number.NaN);
    real.push(await commits(40, 0, [175, 115, 25][quorum] as number));
  }
  await server.set('enabled', 0);
}
for (const { quorum, computed, real } of pairs) {
  const distance = mean(computed) / mean(real) - 1;
  console.log(
    `quorum ${quorum}: kvctl ${mean(computed).toFixed(2)} ms, real ${mean(real).toFixed(2)} ms, ${(100 * distance).toFixed(1)} %`,
  );
  if (!(Math.abs(distance) <= 0.15)) process.exitCode = 1;
}

for (const link of server.links) link.delayMs = 200;
await server.set('enabled', 1);
for (const point of ['AFTER_COMMIT', 'AFTER_SYNC']) {
  await server.set('wait_point', point);
  // Writers in step would share each commit.
  const means = await Promise.all(Array.from({ length: 10 }, (_, key) => commits(30, key, 5 * key)));
  console.log(`ten writers, ${point}: ${mean(means).toFixed(0)} ms`);
}
await server.stop();
