/** Sentences, waits and marks follow the settings that a database has, and not their defaults. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../../../src/bench/analysis/schemas/result-schema.ts';
import { host } from '../../../../../src/io/host/host.ts';
import { ENGINES } from '../../../../../src/store/api/store.ts';
import type { DatabaseSetting } from '../../../../../src/traits/database-settings.ts';
import { traitsOf } from '../../../../../src/traits/traits.ts';
import { runHere } from '../../../../cli/here.ts';
import { MEASURED } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { client, healAll, home, killNode, put, run, sendTo, start, urlOf, useHome } from './engine-cluster.ts';

homePerTest(useHome);

const LONG = { timeout: 400_000 };

/** For each setting: a value that is not its default, how it is shown, and how its default would be shown. */
const VALUES: Readonly<Record<DatabaseSetting | 'FAILOVER_MS', { value: string; shown: RegExp; ofDefault: RegExp }>> = {
  synchronous_commit: { value: 'remote_write', shown: /remote_write/, ofDefault: /synchronous_commit[ =]+on\b/ },
  recovery_min_apply_delay: { value: '70ms', shown: /70 ?ms/, ofDefault: /recovery_min_apply_delay[ =]+0/ },
  rpl_semi_sync_master_timeout: { value: '7s', shown: /\b7 s\b|7000/, ofDefault: /\b10 s\b|\b10000\b/ },
  FAILOVER_MS: { value: '3100ms', shown: /3\.1 s/, ofDefault: /\b2\.5 s\b|\b2500 ms|timeout[ =]+2500/ },
};

const settingsOf = (engine: (typeof ENGINES)[number]): (keyof typeof VALUES)[] => {
  const { databaseSettings, successor } = traitsOf(engine);
  return [...databaseSettings, ...(successor === 'elected' ? (['FAILOVER_MS'] as const) : [])];
};

const said = async (...words: string[]): Promise<string> => (await runHere(home, words)).marked.replaceAll(/\s+(?:! )?/g, ' ');

test.for(ENGINES.filter((engine) => settingsOf(engine).length > 0))(
  '%s: no sentence gives a default as the value in force',
  LONG,
  async (engine, context) => {
    requireEngine(context, engine);
    const names = settingsOf(engine);
    const options = names.flatMap((name) =>
      name === 'FAILOVER_MS' ? ['--failover', VALUES[name].value] : ['--set', `${name}=${VALUES[name].value}`],
    );
    const outputs: Record<string, string> = { up: await start(engine, '--quorum', '1', ...options) };
    await put('a', '1');
    outputs['status'] = await said('status');
    outputs['quorum'] = await said('quorum');
    const load = ['--quorums', '1', '--writes', '20', '--initial-warmup', '0', '--wide', '--out', 'run'];
    outputs['run'] = (await home.kvctl(['bench', ...load])).stdout + readFileSync(join(home.path, 'run/summary.md'), 'utf8');
    await run('partition', 'followers');
    outputs['status without followers'] = await said('status');
    await healAll();
    if (engine !== 'etcd') await killNode('n1');
    outputs['promote'] = await said('promote', 'n2');

    for (const { shown, ofDefault } of names.map((name) => VALUES[name])) {
      for (const [command, text] of Object.entries(outputs)) expect.soft(text.replaceAll(/\s+/g, ' '), command).not.toMatch(ofDefault);
      for (const command of ['status', 'run']) expect.soft(outputs[command], command).toMatch(shown);
    }
    if (engine !== 'mariadb') return;
    for (const command of ['up', 'quorum', 'status without followers', 'promote'])
      expect.soft(outputs[command]?.replaceAll(/\s+/g, ' '), command).toContain('after it has waited 7 s');
  },
);

test('postgres: parity and a benchmark report the lag of a standby that replays an hour late', LONG, async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--quorum', '1');
  for (const statement of ["alter system set recovery_min_apply_delay = '1h'", 'select pg_reload_conf()'])
    await sendTo('postgres', 'n3', statement);
  await expect.poll(async () => (await client.status(urlOf('n1'))).drifts).toHaveLength(1);
  await put('a', '1');
  const parity = await home.kvctl(['parity', '--wait', '2s']);
  expect([parity.exitCode, parity.stdout]).toEqual([3, expect.stringMatching(/^n3 +lag/m)]);
  const { stdout, stderr } = await home.kvctl(['bench', '--quorums', '1', '--writes', '5', '--initial-warmup', '0', '--json']);
  expect(JSON.parse(stdout).parity, stderr).toMatchObject([{ status: 'match' }, { status: 'lag' }]);
});

test('etcd: up and network warn of a delay with which no leader lasts', LONG, async (context) => {
  requireEngine(context, 'etcd');
  const cluster = ['--engine', 'etcd', '--followers', '2', '--failover', '500ms', '--port', `${await freePorts(20)}`];
  const warning = (delayMs: number): string =>
    `etcd cannot keep a leader: the delay of ${delayMs} ms to a majority is not below the election timeout of 500 ms (--failover)`;
  expect(await said('up', ...cluster, '--delay', '600', '--wait-timeout', '100s')).toContain(warning(600));
  expect(await said('network', '--delay', '1200')).toContain(warning(1200));
  expect(await said('network', '--delay', '20')).not.toContain('cannot keep a leader');
  await run('down', '--purge');
});

test.for(ENGINES)('%s: a row of 64 clients records how busy other programs were', LONG, async (engine, context) => {
  requireEngine(context, engine);
  context.skip(process.platform !== 'linux', 'only Linux tells the processor time of ended processes');
  const steps = [{ load: { concurrency: 64, duration: '1s', keys: 1000 } }];
  writeFileSync(
    join(home.path, 's.yaml'),
    JSON.stringify({ name: 's', cluster: { store: engine, followers: 2, quorum: 1, delay: 20 }, steps }),
  );
  const options = ['--initial-warmup', '0', '--no-report', '--out', 'run', '--port', `${await freePorts(20)}`];
  const { exitCode, stdout, stderr } = await home.kvctl(['run', 's.yaml', ...options]);
  expect(MEASURED, stdout + stderr).toContain(exitCode);
  const { sweeps }: RunResult = JSON.parse(readFileSync(join(home.path, 'run/summary.json'), 'utf8'));
  context.skip(host.cpuQuota() !== null, 'a container with a CPU limit reports only its throttling');
  expect(sweeps[0]?.results[0]?.others_busy).toEqual(expect.any(Number));
});
