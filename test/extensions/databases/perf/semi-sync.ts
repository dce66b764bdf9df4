/** `npm run bench semi-sync [mysql]`: times ten writers at both wait points, with replicas 200 ms away. */
import { setTimeout as pause } from 'node:timers/promises';
import { mean } from '../../../../src/bench/stats/statistics.ts';
import { adminOf, startMariadb } from '../existing-mariadb.ts';

const kind = process.argv[2] === 'mysql' ? 'mysql' : 'mariadb';
const server = await startMariadb(kind, [0, 0]);
await server.query('create table app.kv (name varbinary(255) primary key, value longblob, writes bigint)');

/** Returns the mean latency of a client that pauses after each commit. */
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

for (const link of server.links) link.delayMs = 200;
await server.set('enabled', 1);
for (const point of ['AFTER_COMMIT', 'AFTER_SYNC']) {
  await server.set('wait_point', point);
  // Writers in step would share each commit.
  const means = await Promise.all(Array.from({ length: 10 }, (_, key) => commits(30, key, 5 * key)));
  console.log(`ten writers, ${point}: ${mean(means).toFixed(0)} ms`);
}
await server.stop();
