import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startTemporaryCluster } from '../../../../../src/bench/testbeds/cluster/open-cluster.ts';
import { ClusterControl } from '../../../../../src/cluster/faults/control.ts';
import { parseSpec } from '../../../../../src/cluster/spec/spec.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { engines } from '../../../../support/engines.ts';
import { requireEngine } from '../../../../support/require.ts';

/** Returns the URL of a proxy for a node, which breaks the connection of the first request for a promotion. */
async function losingFirstPromotion(url: string): Promise<string> {
  let isLost = false;
  const proxy = createServer((client) => {
    const node = connect(Number(new URL(url).port), '127.0.0.1');
    for (const socket of [client, node]) socket.on('error', () => undefined);
    client.on('close', () => node.destroy());
    node.pipe(client);
    client.on('data', (data) => {
      if (isLost || !data.includes('POST /admin/promote')) return void node.write(data);
      isLost = true;
      client.destroy();
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

test('an experiment repeats a forced promotion that got no response', async (context) => {
  requireEngine(context, 'redis');
  vi.stubEnv('KVCTL_HOME', homeOfTest().path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { signal } = new AbortController();
  // At quorum 0, no replica is promoted without force while the primary is down.
  const spec = parseSpec({ store: 'redis', followers: 2, quorum: 0, delay: '1', port: await freePorts(20) });
  const cluster = await startTemporaryCluster(spec, { engines, signal });
  onTestFinished(async () => void (await cluster.close()));
  const nodes = await Promise.all(
    cluster.nodes.map(async (node) => (node.id === 'n3' ? { ...node, url: await losingFirstPromotion(node.url) } : node)),
  );
  const control = await ClusterControl.open({ ...cluster, nodes }, signal);
  onTestFinished(() => control.close());

  await control.perform({ kind: 'kill', nodes: 'n1' });
  const { detail, refusal } = await control.perform({ kind: 'promote', nodes: 'n3', isForced: true });

  expect(refusal?.code, 'the error of the first request').toBe('unreachable');
  expect(detail).toBe('n3 leads epoch 2');
  expect(control.leadership.describeChange('n1')).toEqual(['n3 is the leader now']);
});
