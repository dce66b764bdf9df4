/** The freeze of a database's network, through the HTTP API that a scenario uses. */

import { expect, test } from 'vitest';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { FROZEN_NETWORK } from '../../../../../src/lib/delay-clock.ts';
import { KvClient } from '../../../../../src/store/client/kv-client.ts';
import { until } from '../../../../cluster/sandbox.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { home, portsOf, put, redisOf, run, sendTo, start, urlOf, useHome, valueAt } from './engine-cluster.ts';
import { queryMariadb } from './write-history.ts';

homePerTest(useHome);

const admin = (): KvClient => new KvClient({ token: loadState('default', home.path).token });
const replica = () => ({ port: portsOf()[1]!, password: loadState('default', home.path).token, directory: '' });

/** With the default of a minute, a replica connects again, and the new connection delivers what the freeze has kept back. */
const TIMEOUTS = [
  { engine: 'postgres', read: () => sendTo('postgres', 'n2', 'show wal_receiver_timeout'), never: /"0"/ },
  { engine: 'mariadb', read: () => queryMariadb(replica(), 'select @@slave_net_timeout'), never: /31536000/ },
  {
    engine: 'redis',
    read: () => redisOf('n2').then((redis) => redis.configGet('repl-timeout').finally(() => redis.destroy())),
    never: /31536000/,
  },
] as const;

test.for(TIMEOUTS)(
  'a freeze keeps a write from the replicas of $engine, without a time limit',
  async ({ engine, read, never }, context) => {
    requireEngine(context, engine);
    await start(engine, '--quorum', '0');
    expect(JSON.stringify(await read())).toMatch(never);
    await admin().freeze(urlOf('n1'));
    await put('a', '1');
    const hasLasted = async (): Promise<boolean> => ((await admin().freeze(urlOf('n1'))).frozen_ms ?? 0) > 1_000;
    await until('the freeze has lasted for 20 times the longest delay', hasLasted);
    await expect(valueAt('n2', 'a')).rejects.toMatchObject({ code: 'key_not_found' });
    await admin().thaw(urlOf('n1'));
    await run('parity', '--wait', '60s');
    expect(await valueAt('n2', 'a')).toBe(1);
  },
);

test('the status names a freeze, and so does the error of a write', async (context) => {
  requireEngine(context, 'redis');
  await start('redis', '--quorum', '1');
  await admin().freeze(urlOf('n1'));
  await expect(admin().put(urlOf('n1'), 'a', '1', { timeoutMs: 100 })).rejects.toThrow(FROZEN_NETWORK);
  expect(JSON.stringify(await run('status'))).toContain('DELETE /admin/freeze');
});

test('frozen time counts in no lag of a replica', async (context) => {
  requireEngine(context, 'redis');
  await start('redis', '--quorum', '0');
  await run('network', '--delay', '600000');
  const beganMs = performance.now();
  await put('a', '1');
  const lagMs = async (): Promise<number> => (await admin().replicaStatus(urlOf('n1'))).replicas[0]?.lag_ms ?? 0;
  await until('the replica lags', async () => (await lagMs()) > 0);
  let frozenMs = 0;
  await until('the freeze has lasted for 2 s', async () => {
    frozenMs = (await admin().freeze(urlOf('n1'))).frozen_ms ?? 0;
    return frozenMs > 2_000;
  });
  await admin().thaw(urlOf('n1'));
  const lagAfterMs = await lagMs();
  expect(lagAfterMs).toBeGreaterThan(0);
  expect(lagAfterMs).toBeLessThan(performance.now() - beganMs - frozenMs);
});
