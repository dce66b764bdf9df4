/** `bench --database` tells a stored write from an applied one. Expected values follow from the replicas' apply delays. */

import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import type { RunResult } from '../../../../../src/bench/analysis/schemas/result-schema.ts';
import { Prng } from '../../../../../src/lib/prng.ts';
import { MEASURED } from '../../../../cli/kvctl.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { PASSWORD, startPostgres } from '../../existing-postgres.ts';
import { type Fleet, semiSyncFleet } from '../../fleets.ts';

homePerTest();

type Server = Pick<Fleet, 'url' | 'env'>;

async function bench({ url, env }: Server, ...options: string[]): Promise<RunResult> {
  const out = `${home.path}/run-${options.length}`;
  const ran = await home.kvctl(['bench', '--database', url, '--writes', '5', '--initial-warmup', '0', '--out', out, ...options], { env });
  expect(MEASURED, ran.stdout + ran.stderr).toContain(ran.exitCode);
  return JSON.parse(readFileSync(`${out}/summary.json`, 'utf8'));
}

/** The second standby has the apply delay. */
async function postgresWith(applyDelay: string, level: string): Promise<Server> {
  const server = await startPostgres({ standbys: { first: 0, second: 0 } });
  onTestFinished(() => server.stop());
  const set = async (name: string, value: string, port?: number): Promise<void> => {
    await server.query(`alter system set ${name} = '${value}'`, port);
    await server.query('select pg_reload_conf()', port);
    await expect.poll(() => server.query(`show ${name}`, port)).toEqual([{ [name]: value }]);
  };
  await set('recovery_min_apply_delay', applyDelay, server.standbyPorts[1]);
  await set('synchronous_commit', level);
  await set('synchronous_standby_names', 'ANY 1 ("first", "second")');
  return { url: `postgres://postgres@127.0.0.1:${server.port}/postgres`, env: { PGPASSWORD: PASSWORD } };
}

test.for([
  ['postgres', () => postgresWith('1h', 'on')],
  ['mariadb', () => semiSyncFleet('mariadb', new Prng(1), ['ordinary', 'delayed'])],
] as const)('%s: a delayed replica has stored the writes, and is not in sync', async ([engine, start], context) => {
  requireEngine(context, engine);
  const { sweeps } = await bench(await start());
  expect(sweeps[0]?.parity.map(({ status }) => status)).toEqual(['match', 'lag']);
  expect(sweeps[0]?.results.at(-1)?.settle_ms).toBeNull();
  if (engine === 'postgres') expect(sweeps[0]?.results.at(-1)).toMatchObject({ quorum: 2, parity_at_last_ack: { match: 2 } });
});

test('with remote_apply, a commit lasts until the standbys have applied it', async (context) => {
  requireEngine(context, 'postgres');
  const server = await postgresWith('400ms', 'remote_apply');
  for (const options of [[], ['--separate-loads']]) {
    const { sweeps, database } = await bench(server, '--quorums', '2', ...options);
    expect(sweeps[0]?.results.at(-1)?.median_latency_ms).toBeGreaterThan(300);
    expect(database?.replicas[1]?.replayed_ms).toBeGreaterThan(300);
  }
});

test('with remote_apply, a standby that applies nothing does not fail a run whose commits return', async (context) => {
  requireEngine(context, 'postgres');
  const { sweeps } = await bench(await postgresWith('1h', 'remote_apply'));
  expect(sweeps[0]?.results.at(-1)).toMatchObject({ quorum: 2, avg_latency_ms: null });
});
