import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { createServers } from '../../../../src/extensions/databases/engines/gateway/routes.ts';
import { openLog } from '../../../../src/io/log.ts';
import { Prng } from '../../../../src/lib/prng.ts';
import { ModelCluster } from './model-cluster.ts';

test.each([
  { primary: 'responds after 1 s', pauseMs: 1_000, lag: ['kvctl_follower_lag_records{follower="n2"} 0'] },
  { primary: 'does not respond in time', pauseMs: 3_000, lag: [] },
])('/metrics has the lag only if it was observed: the primary $primary', async ({ pauseMs, lag }) => {
  const cluster = new ModelCluster('postgres', 2, new Prng(1));
  const { time, primary } = cluster;
  const log = openLog(() => 'gateway', 'silent');
  const server = createServers(cluster.startGateway(1), { token: 'secret', log })[0] ?? expect.fail('n1 has a server');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  await time.run(time.delay(1_000));

  primary.disturb({ state: 'paused' });
  const response = fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/metrics`);
  await once(server, 'request');
  await time.run(time.delay(pauseMs));
  primary.disturb({ state: 'running' });
  await time.run(time.delay(1_000));

  const lines = (await (await response).text()).split('\n');
  expect(lines).toContain('kvctl_write_quorum 1');
  expect(lines.filter((line) => line.startsWith('kvctl_follower_lag_records'))).toEqual(lag);
});
