import { expect, test } from 'vitest';
import { Prng } from '../../../../src/lib/prng.ts';
import { ModelCluster } from './model-cluster.ts';

test('a replica rarely connects while the primary is down, and streams at once when that returns', async () => {
  const cluster = new ModelCluster('postgres', 2, new Prng(1));
  const { time, primary } = cluster;
  cluster.startGateway(1);
  const link = cluster.links[1] ?? expect.fail('n2 has a link');
  await time.run(time.delay(1_000));
  const { admits } = link;
  let connections = 0;
  link.admits = () => {
    connections += 1;
    return admits();
  };
  primary.kill();
  await time.run(time.delay(600_000));
  expect(connections).toBeLessThan(25);
  cluster.start(primary);
  await time.run(time.delay(500));
  expect(link.source).toBe(primary);
});

test('the status has the time for which a replica has failed to connect since its start', async () => {
  const cluster = new ModelCluster('postgres', 2, new Prng(1));
  const { time } = cluster;
  const gateway = cluster.startGateway(1);
  const link = cluster.links[1] ?? expect.fail('n2 has a link');
  const connectingMs = async () => (await time.run(gateway.status(0))).replicas[0]?.connecting_ms;
  link.admits = async () => false;
  await time.run(time.delay(40_000));
  expect(await connectingMs()).toBeGreaterThan(39_000);
  cluster.server(1).kill();
  cluster.start(cluster.server(1));
  expect(await connectingMs()).toBeLessThan(1_000);
});

test('the status has the position of a replica until it has caught up', async () => {
  const cluster = new ModelCluster('postgres', 2, new Prng(1));
  const { time } = cluster;
  const gateway = cluster.startGateway(0);
  const link = cluster.links[1] ?? expect.fail('n2 has a link');
  const replica = async () => (await time.run(gateway.status(0))).replicas[0];
  const { admits } = link;
  link.admits = async () => false;
  await time.run(time.delay(1_000));
  await time.run(gateway.write(0, { key: 'a', value: '1', quorum: null, timeoutMs: null, ifVersion: null }));
  const positions = (await replica())?.log_positions ?? expect.fail('n2 catches up');
  expect(positions.replica).toBeLessThan(positions.leader);
  link.admits = admits;
  await time.run(time.delay(60_000));
  expect(await replica()).toMatchObject({ link: 'stream' });
  expect(await replica()).not.toHaveProperty('log_positions');
});
