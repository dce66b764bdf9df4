/** The metrics that depend on time, of a node as a process. plays/leaders.txt has the names and the others. */
import { expect, test } from 'vitest';
import { until } from '../../cluster/sandbox.ts';
import { call, put } from '../../support/raw-http.ts';
import { RealCluster } from '../../support/real-node.ts';

test('the metrics of a leader tell how long its writes took, and how long a follower that was killed lacks one', async () => {
  await using cluster = await RealCluster.start({ followers: 2, quorum: 1, store: 'sqlite', environment: { DELAY: '2' } });
  const { leader } = cluster;
  const metric = async (name: string) => {
    const { headers, text } = await call(leader.port, { path: '/metrics' });
    expect(headers['content-type']).toBe('text/plain; version=0.0.4; charset=utf-8');
    return Number.parseFloat(text.split(`\nkvctl_${name} `)[1] ?? '');
  };
  for (let i = 0; i < 10; i += 1) await put(leader.port, `/kv/k${i}`, '{"value":1}');
  // Every write waited for a delay of 2 ms, which is not part of its overhead.
  expect((await metric('write_seconds_sum')) - (await metric('write_overhead_seconds_sum'))).toBeCloseTo(0.02, 6);
  expect(await metric('store_commit_seconds_count')).toBeGreaterThanOrEqual(10);

  const lag = () => metric('follower_lag_seconds{follower="n3"}');
  await cluster.follower(1).kill();
  await put(leader.port, '/kv/k', '{"value":2}');
  const first = await lag();
  await until('the lag grows', async () => (await lag()) > first);
  cluster.follower(1).start();
  await until('n3 is level again', async () => (await lag()) === 0);

  // The interval of 0.1 s between two samples must not count as a delay. Each scrape resets the histogram, so they are far apart.
  const isOnTime = (delay: number) => delay > 0 && delay < 0.05;
  await until('a node with nothing to do is on time', async () => isOnTime(await metric('event_loop_delay_seconds')), 30_000, 500);
});
