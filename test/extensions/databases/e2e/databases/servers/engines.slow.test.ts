/** Real servers behind a gateway in the test process. */
import { expect, test } from 'vitest';
import { seqOf } from '../../../../../../src/extensions/databases/engines/engine.ts';
import { SYSTEM_TIME } from '../../../../../../src/io/wait.ts';
import { ENGINES } from '../../../../../../src/store/api/store.ts';
import type { AcceptedWrite } from '../../../../../../src/store/node/routes/write.ts';
import { requireEngine } from '../../../../../support/require.ts';
import { runEngineCases } from '../../../engine-cases.ts';
import { startBehindGateway } from '../../../gateway-fixture.ts';
import { FLAVORS } from '../../../sim/model-server.ts';

test.for(FLAVORS)('%s behaves as its model does', async (flavor, context) => {
  requireEngine(context, flavor);
  const { gateway, engine, start, signal } = await startBehindGateway(flavor);
  const idOf = (node: number): string => gateway.servers.idOf(node);
  await runEngineCases({
    flavor,
    gateway,
    engine,
    time: SYSTEM_TIME,
    start: (node) => start(idOf(node)),
    signal: (node, sent) => signal(idOf(node), sent),
  });
});

// etcd's leader uses another connection if its stream to a member stalls, so that member may get a write anyway.
test.for(ENGINES)('%s takes both bounds of each setting', async (name, context) => {
  requireEngine(context, name);
  const { gateway, engine } = await startBehindGateway(name);
  const put = (key: string, timeoutMs = 600_000) => gateway.write(0, { key, value: '1', quorum: null, timeoutMs, ifVersion: null });
  const isOnThird = async ({ version }: AcceptedWrite): Promise<boolean> => (await engine.status(2)).head >= seqOf(version);
  for (const quorum of { postgres: [0, 2, 1], redis: [0, 2, 1], mariadb: [0, 1], etcd: [1] }[name]) {
    await gateway.setQuorum(quorum);
    expect(await put('quorum')).toMatchObject({ quorum });
  }
  expect(
    await put('timeout', 1).then(
      () => 'ok',
      ({ code }) => code,
    ),
  ).toMatch(/^(ok|quorum_not_met)$/);
  await gateway.catchUp(50_000, context.signal);

  for (const [loss, seed] of [
    [1, 0],
    [1 - Number.EPSILON, Number.MAX_SAFE_INTEGER],
  ] as const) {
    gateway.changeNetwork(0, { seed, nodes: { n3: { loss } } });
    const lost = await put('loss');
    if (name !== 'etcd') expect(await isOnThird(lost)).toBe(false);
    gateway.changeNetwork(0, { nodes: { n3: { loss: 0 } } });
    await expect.poll(() => isOnThird(lost)).toBe(true);
  }

  gateway.changeNetwork(0, { nodes: { n3: { delay: '3600000' } } });
  const late = await put('delay');
  if (name !== 'etcd') expect(await isOnThird(late)).toBe(false);
  if (name === 'redis') {
    await gateway.setQuorum(2);
    await expect(put('all', 200)).rejects.toMatchObject({ code: 'quorum_not_met' });
  }
  await gateway.catchUp(50_000, context.signal);
  expect(await isOnThird(late)).toBe(true);
});
