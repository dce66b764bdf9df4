/** The settings that a user gives to a database: the servers have them, and results respect and name them. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import type { RunResult } from '../../../../../src/bench/analysis/schemas/result-schema.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { Connection } from '../../../../../src/extensions/databases/mariadb/connection.ts';
import { runHere } from '../../../../cli/here.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { expectLossOnlyWithoutGathering } from '../../../../e2e/gathering.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { levelOfLoad } from './commit-level.ts';
import {
  client,
  cutOff,
  healAll,
  home,
  killNode,
  portsOf,
  put,
  restartNodes,
  run,
  sendTo,
  start,
  urlOf,
  useHome,
} from './engine-cluster.ts';

homePerTest(useHome);

const NODES = ['n1', 'n2', 'n3'];
const LONG = { timeout: 400_000 };

/** Runs the check on a new cluster, after a restart of all nodes, and after a promotion. */
async function throughChanges(check: () => Promise<void>): Promise<void> {
  const checkAll = async (): Promise<void> => {
    await check();
    const { marked } = await runHere(home, ['status']);
    expect(marked).not.toContain('restores it');
    expect(await client.status(urlOf('leader'))).not.toHaveProperty('drifts');
  };
  await checkAll();
  await run('down');
  await run('up', '--wait-timeout', '100s');
  await checkAll();
  await run('promote', 'n2');
  await restartNodes('n1');
  await checkAll();
}

/** Runs a scenario, whose latencies may be unreliable on a busy machine. */
async function runScenario(text: string): Promise<{ readonly result: RunResult; readonly screen: string }> {
  writeFileSync(join(home.path, 's.yaml'), text);
  const options = ['--initial-warmup', '0', '--no-report', '--out', 'run', '--port', `${await freePorts(12)}`];
  const { exitCode, stdout, stderr } = await home.kvctl(['run', 's.yaml', ...options]);
  expect([0, 5], stdout + stderr).toContain(exitCode);
  return { result: JSON.parse(readFileSync(join(home.path, 'run/summary.json'), 'utf8')), screen: stdout.replaceAll(/\s+/g, ' ') };
}

test('postgres: every server and the writes of a load have the settings, until `up` gives others', LONG, async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--quorum', '1', '--set', 'synchronous_commit=remote_write', '--set', 'recovery_min_apply_delay=3s');
  const shown = (name: string): Promise<unknown[]> => Promise.all(NODES.map((id) => sendTo('postgres', id, `show ${name}`)));
  await throughChanges(async () => {
    expect(await shown('synchronous_commit')).toEqual(Array(3).fill('remote_write'));
    expect(await shown('recovery_min_apply_delay')).toEqual(Array(3).fill('3s'));
    expect(await levelOfLoad('default', home.path)).toBe('remote_write');
  });
  await run('down');
  await run('up', '--set', 'synchronous_commit=remote_apply', '--set', 'recovery_min_apply_delay=0', '--wait-timeout', '100s');
  expect([await levelOfLoad('default', home.path), await shown('recovery_min_apply_delay')]).toEqual(['remote_apply', ['0', '0', '0']]);

  await sendTo('postgres', 'n2', 'alter system set synchronous_commit = on');
  await sendTo('postgres', 'n2', 'select pg_reload_conf()');
  const drifts = async () => (await client.status(urlOf('n2'))).drifts;
  await expect.poll(drifts).toMatchObject([{ name: 'synchronous_commit', value: 'on', expected: 'remote_apply' }]);
  for (const statement of (await drifts())?.[0]?.restore?.split(';').filter(Boolean) ?? []) await sendTo('postgres', 'n2', statement);
  await expect.poll(drifts).toBeUndefined();
});

test('mariadb: every server has the timeout, after which a commit is unreplicated', LONG, async (context) => {
  requireEngine(context, 'mariadb');
  await start('mariadb', '--quorum', '1', '--set', 'rpl_semi_sync_master_timeout=2s');
  const timeoutAt = async (port: number): Promise<unknown> => {
    const login = { user: 'root', password: loadState('default', home.path).token, database: 'kvctl' };
    const server = await Connection.open({ place: { host: '127.0.0.1', port }, ...login, timeoutMs: 20_000 });
    const variables = await server.show(`global variables like 'rpl_semi_sync_master_timeout'`).finally(() => server.close());
    return variables.get('rpl_semi_sync_master_timeout');
  };
  await throughChanges(async () => expect(await Promise.all(portsOf().map(timeoutAt))).toEqual(Array(3).fill('2000')));
  await cutOff('n2');
  // With the default of 10 s, the outcome of this write would be unknown.
  await expect(put('a', '1', 9_000)).rejects.toMatchObject({ code: 'quorum_not_met', detail: { unreplicated: true } });
});

test('etcd: every member has the election timeout', LONG, async (context) => {
  requireEngine(context, 'etcd');
  await start('etcd', '--failover', '3s');
  await throughChanges(async () => {
    const commands = loadState('default', home.path).nodes.map(({ pid }) => readFileSync(`/proc/${pid}/cmdline`, 'utf8'));
    expect(commands).toEqual(Array(3).fill(expect.stringContaining('--election-timeout=3000\0')));
  });
});

test('the example of the manual has stale reads except at remote_apply, whose writes wait for the replay', LONG, async (context) => {
  requireEngine(context, 'postgres');
  const [, example = ''] = /```yaml\n(name: levels\n.*?)```/s.exec(readFileSync(join(packageRoot, 'docs/engines.md'), 'utf8')) ?? [];
  const { result, screen } = await runScenario(`${example}expect:\n  settings.synchronous_commit=remote_apply: [reads_stale==0]\n`);
  const rows = result.sweeps[0]?.results ?? [];
  expect(rows.map(({ value, reads }) => [value, Number(reads?.stale) > 0])).toEqual([
    ['remote_write', true],
    ['on', true],
    ['remote_apply', false],
  ]);
  expect(rows.map(({ model_ms: model, overhead_ms: overhead }) => [model, overhead !== null])).toEqual([
    [100, true],
    [100, true],
    [null, false],
  ]);
  expect(rows[2]?.median_latency_ms).toBeGreaterThanOrEqual(200);
  expect(result.expectations).toMatchObject([{ step: 'sweep settings.synchronous_commit=remote_apply', is_met: true }]);
  expect(screen).toMatch(/PostgreSQL \d.*recovery_min_apply_delay=200ms/);
});

test('stale reads name the store and the level, and have no model if the replay is delayed', LONG, async (context) => {
  requireEngine(context, 'postgres');
  const cluster = { store: 'postgres', followers: 1, quorum: 1, delay: 10, settings: { recovery_min_apply_delay: '1s' } };
  const { result, screen } = await runScenario(JSON.stringify({ name: 's', cluster, steps: [{ 'stale-reads': { writes: 16 } }] }));
  expect(result.stale_reads[0]?.points).toMatchObject([{ reads: 16, model: null }]);
  expect(screen).toMatch(/PostgreSQL [\d.]+, recovery_min_apply_delay=1000ms, synchronous_commit=on/);
});

test('a row has no model if remote_apply was set by hand', LONG, async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--followers', '1', '--quorum', '1');
  for (const statement of ['alter system set synchronous_commit = remote_apply', 'select pg_reload_conf()'])
    await sendTo('postgres', 'n1', statement);
  await expect.poll(async () => (await client.status(urlOf('n1'))).drifts).toHaveLength(1);
  const { stdout } = await home.kvctl(['bench', '--quorums', '1', '--writes', '10', '--initial-warmup', '0', '--out', 'run']);
  const { sweeps }: RunResult = JSON.parse(readFileSync(join(home.path, 'run/summary.json'), 'utf8'));
  expect(sweeps[0]?.results, stdout).toMatchObject([{ successes: 10, model_ms: null, overhead_ms: null }]);
  expect(await run('bench', '--dry-run')).not.toContain('No write succeeded');
});

test('the outage of etcd rises with its election timeout', LONG, async (context) => {
  requireEngine(context, 'etcd');
  const sweep = {
    sweep: { failover: ['700ms', '4s'] },
    load: { rate: 20, duration: '12s', keys: 1000 },
    during: [{ at: '1s', kill: 'leader' }],
  };
  const cluster = { store: 'etcd', followers: 2, delay: 0 };
  const { result } = await runScenario(JSON.stringify({ name: 's', metrics: ['gap'], cluster, steps: [sweep] }));
  const rows = result.sweeps[0]?.results ?? [];
  expect(rows.map(({ conditions }) => conditions.failover)).toEqual(['0.7 s', '4 s']);
  // A member waits for one to two timeouts since the last heartbeat.
  const [short = 0, long = 0] = rows.map(({ gap }) => gap?.ms);
  expect(long).toBeGreaterThan(Math.max(short, 3_500));
});

test('postgres: writes that a standby had received, but not applied, did not come from others', LONG, async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--quorum', '2', '--set', 'recovery_min_apply_delay=3s');
  await put('a', '1');
  await killNode('n1');
  const promoted = JSON.parse(await run('promote', 'n2', '--quorum', '1', '-o', 'json'));
  expect([promoted.recovered, promoted.recovered_from]).toEqual([0, undefined]);

  await restartNodes('n1');
  await cutOff('n3');
  await put('a', '2');
  await killNode('n2');
  await healAll();
  expect(await run('promote', 'n3')).toContain('that it lacked came from n1');
});

test('redis: the promotion of a replica that lags loses writes only without gathering', LONG, (context) => {
  requireEngine(context, 'redis');
  return expectLossOnlyWithoutGathering('redis');
});
