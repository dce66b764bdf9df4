/** The freeze of a database's network, through the HTTP API that a scenario uses. */
import { expect, test } from 'vitest';
import { until } from '../../../../cluster/sandbox.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { client, put, run, sendTo, start, urlOf, useHome, valueAt } from './engine-cluster.ts';

homePerTest(useHome);

/** With the default of a minute, a replica connects again, and the new connection delivers what the freeze has kept back. */
const TIMEOUTS = [
  { engine: 'postgres', query: 'show wal_receiver_timeout', never: /"0"/ },
  { engine: 'mariadb', query: 'select @@slave_net_timeout', never: /31536000/ },
  { engine: 'redis', query: 'CONFIG GET repl-timeout', never: /31536000/ },
] as const;

test.for(TIMEOUTS)(
  'a freeze keeps a write from the replicas of $engine, without a time limit',
  async ({ engine, query, never }, context) => {
    requireEngine(context, engine);
    await start(engine, '--quorum', '0');
    expect(JSON.stringify(await sendTo(engine, 'n2', query))).toMatch(never);
    await client.freeze(urlOf('n1'));
    await put('a', '1');
    const hasLasted = async (): Promise<boolean> => ((await client.freeze(urlOf('n1'))).frozen_ms ?? 0) > 1_000;
    await until('the freeze has lasted for 20 times the longest delay', hasLasted);
    await expect(valueAt('n2', 'a')).rejects.toMatchObject({ code: 'key_not_found' });
    await client.thaw(urlOf('n1'));
    await run('parity', '--wait', '60s');
    expect(await valueAt('n2', 'a')).toBe(1);
  },
);

test('frozen time counts in no lag of a replica', async (context) => {
  requireEngine(context, 'redis');
  await start('redis', '--quorum', '0');
  await run('network', '--delay', '600000');
  const beganMs = performance.now();
  await put('a', '1');
  const lagMs = async (): Promise<number> => (await client.replicaStatus(urlOf('n1'))).replicas[0]?.lag_ms ?? 0;
  await until('the replica lags', async () => (await lagMs()) > 0);
  let frozenMs = 0;
  await until('the freeze has lasted for 2 s', async () => {
    frozenMs = (await client.freeze(urlOf('n1'))).frozen_ms ?? 0;
    return frozenMs > 2_000;
  });
  await client.thaw(urlOf('n1'));
  const lagAfterMs = await lagMs();
  expect(lagAfterMs).toBeGreaterThan(0);
  expect(lagAfterMs).toBeLessThan(performance.now() - beganMs - frozenMs);
});
