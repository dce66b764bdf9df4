import { test } from 'vitest';
import { Prng } from '../../../../src/lib/prng.ts';
import { type Rig, runEngineCases } from '../../databases/engine-cases.ts';
import { ModelCluster } from './model-cluster.ts';
import { ModelEngine } from './model-engine.ts';
import { FLAVORS } from './model-server.ts';

test.for(FLAVORS)('the model of %s passes the cases of the real database', async (flavor) => {
  const cluster = new ModelCluster(flavor, 3, new Prng(1));
  const { time } = cluster;
  const rig: Rig = {
    flavor,
    time,
    gateway: cluster.startGateway(1),
    engine: new ModelEngine(cluster, time),
    start: (node) => cluster.start(cluster.server(node)),
    signal: (node, signal) =>
      signal === 'SIGKILL'
        ? cluster.server(node).kill()
        : cluster.server(node).disturb({ state: signal === 'SIGSTOP' ? 'paused' : 'running' }),
  };
  await time.run(runEngineCases(rig));
});
