/** `kvctl bench --database` on a PostgreSQL that kvctl did not start, with two standbys at different distances. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from 'pg';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { parseAddress } from '../../../../../src/extensions/databases/address.ts';
import { openExisting } from '../../../../../src/extensions/databases/existing/open.ts';
import type { Sample } from '../../../../../src/store/client/sample.ts';
import { finished, MEASURED, type Ran } from '../../../../cli/kvctl.ts';
import { until } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine, whyNoEngine } from '../../../../support/require.ts';
import { adminOf, type OwnPostgres, PASSWORD, startPostgres } from '../../existing-postgres.ts';
import { interrupt, SEEDS, type Subject } from '../../interruptions.ts';
import { printedRows } from '../../printed-settings.ts';
import { twoWayLink } from '../../two-way-link.ts';
import { expectNoSecret, resultOf } from './existing-run.ts';

homePerTest();

beforeEach((ctx) => requireEngine(ctx, 'postgres'));

let server: OwnPostgres;
beforeAll(async () => {
  if (whyNoEngine('postgres') !== '') return;
  server = await startPostgres({ standbys: { near: 5, far: 25 }, settings: ['wal_level = logical', 'authentication_timeout = 600'] });
  await server.query(`create role bench login password '${PASSWORD}' in role pg_monitor`);
  // template1 cannot be copied while a worker of the server is connected to it; template0 accepts no connections.
  await server.query('create database subscriber template template0');
});
afterAll(() => server?.stop());

const urlOf = (user = 'bench', port = server.port) => `postgres://${user}@127.0.0.1:${port}/postgres`;
const bench = (url: string, ...more: string[]): Promise<Ran> =>
  home.kvctl(['bench', '--database', url, ...more], { env: { PGPASSWORD: PASSWORD } });

/** All that a run could change: settings with their sources, when they were loaded, and tables. A promotion changes only what is left out. */
async function stateOfServer(port = server.port): Promise<unknown> {
  const settings = await server.query(
    `select name, setting, sourcefile, sourceline from pg_settings where source <> 'client' and name not in ('in_hot_standby', 'transaction_read_only') order by name`,
    port,
  );
  const entries = await server.query(`select pg_read_file('postgresql.auto.conf') as text, pg_conf_load_time() as loaded`, port);
  const tables = await server.query(`select relname from pg_class where relnamespace = 'public'::regnamespace order by 1`, port);
  return { settings, entries, tables };
}

/** Runs a statement on the database that subscribes to the measured one. */
async function onSubscriber(statement: string): Promise<readonly { readonly id: number }[]> {
  const client = new Client({ ...adminOf(server.port), database: 'subscriber' });
  await client.connect();
  const { rows } = await client.query(statement);
  await client.end();
  return rows;
}

async function configure(statement: string): Promise<void> {
  await server.query(statement);
  await server.query('select pg_reload_conf()');
}

/** Waits until the run has an open connection that has written. */
const isWriting = () =>
  until('it writes', async () => {
    const [row] = await server.query<{ n: number }>(
      `select count(*)::int as n from pg_stat_activity where application_name = 'kvctl bench' and query like '%pg_logical_emit_message%'`,
    );
    return (row?.n ?? 0) > 0;
  });

// The server waits for a password for ten minutes, and so would a client that keeps its connection.
test('ends when the password is missing', async () => {
  const ran = await home.kvctl(['bench', '--database', urlOf(), '--dry-run'], { env: { PGPASSFILE: '/nonexistent' } });
  expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('set PGPASSWORD') });
});

test('a subscription to a publication for all tables goes on, and its connection does not count as a standby', async () => {
  const hasRow = async (id: number) => (await onSubscriber('select id from t')).some((row) => row.id === id);
  await server.query('create table t (id int primary key)');
  await server.query('create publication everything for all tables');
  await server.query(`select pg_create_logical_replication_slot('cdc', 'pgoutput')`);
  await onSubscriber('create table t (id int primary key)');
  const source = `host=127.0.0.1 port=${server.port} user=postgres password=${PASSWORD} dbname=postgres`;
  await onSubscriber(`create subscription cdc connection '${source}' publication everything with (create_slot = false)`);
  try {
    await server.query('insert into t values (1)');
    await until('the subscriber has the first row', () => hasRow(1));
    const ran = await bench(urlOf(), '--writes', '5');
    expect(MEASURED, ran.stderr).toContain(ran.exitCode);
    expect(ran.stdout).toMatch(/they are not standbys .*: cdc/);
    expect(ran.stdout).toMatch(/logical replication slots \(cdc\)/);
    expect(resultOf().database?.replicas.map(({ name }) => name)).toEqual(['far', 'near']);
    await server.query('insert into t values (2)');
    await until('the subscriber has the second row', () => hasRow(2));

    await server.query(`alter system set synchronous_standby_names = 'cdc'`);
    await server.query('select pg_reload_conf()');
    await expect.poll(() => server.query(`select from pg_stat_replication where sync_state = 'sync'`)).toHaveLength(1);
    const awaiting = await bench(urlOf(), '--writes', '5', '--expect', 'p(95)<100000');
    expect(awaiting).toMatchObject({
      exitCode: 99,
      stdout: expect.stringMatching(/Now a write waits until cdc.*logical\ssubscriber\sacknowledges/s),
    });
    const timed = resultOf().database?.commit_levels.filter(({ avg_latency_ms: mean }) => mean !== null);
    expect(timed?.map(({ level }) => level)).toEqual(['off', 'local']);
  } finally {
    await server.query('alter system reset synchronous_standby_names');
    await server.query('select pg_reload_conf()');
    await onSubscriber('drop subscription cdc');
    await server.query('drop publication everything');
    await server.query('drop table t');
  }
});

test('--separate-loads measures each quorum with writes of its own, changes no setting, and keeps no password', async () => {
  const before = await stateOfServer();
  const url = urlOf().replace('@', `:${encodeURIComponent(PASSWORD)}@`);
  const ran = await bench(url, '--separate-loads', '--writes', '20', '--concurrency', '4', '--read-share', '0.2');
  expectNoSecret(ran, 's3cret');
  expect(MEASURED, ran.stderr).toContain(ran.exitCode);
  expect(ran.stderr).toMatch(/changes +no setting/);
  expect(await stateOfServer()).toEqual(before);
  const { sweeps, database } = resultOf();
  expect([sweeps[0]?.results, database?.forecast]).toMatchObject([[0, 1, 2].map((quorum) => ({ quorum, successes: 20 })), []]);
  // A standby of a busy machine can stall, and then has no estimate.
  for (const { quorum, avg_latency_ms: mean } of sweeps[0]?.results ?? [])
    if (mean !== null) expect(mean).toBeGreaterThan([0, 5, 25][quorum] as number);
});

test(
  'a run that is interrupted at a random moment changes nothing on the server (failure 172)',
  async () => {
    const subject: Subject = {
      server,
      startOther: () => startPostgres({ standbys: { near: 0 } }),
      urlOf: (port) => urlOf('postgres', port),
      env: { PGPASSWORD: PASSWORD },
      setWaiting: (is) =>
        configure(`alter system ${is ? "set synchronous_standby_names = 'FIRST 1 (near)'" : 'reset synchronous_standby_names'}`),
      state: stateOfServer,
    };
    for (const seed of SEEDS) {
      const { text, before, after, output } = await interrupt(subject, home, seed);
      if (SEEDS.length > 6) console.log(text);
      expect(after, `${text}\n${output}`).toEqual(before);
    }
  },
  60_000 + 60_000 * SEEDS.length,
);

async function waitFor(names: string): Promise<void> {
  await configure(`alter system set synchronous_standby_names = '${names}'`);
  onTestFinished(() => configure('alter system reset synchronous_standby_names'));
  // Commits begin to wait only when the checkpointer has read the setting.
  await server.query('checkpoint');
}

test('a distant kvctl measures the present setting, applies limits to it, and times no standby', async () => {
  await waitFor('far');
  using route = await twoWayLink(server.port, 10);
  const { stdout, exitCode } = await bench(urlOf('bench', route.port), '--writes', '3', '--quorums', '1', '--expect', 'min<25');
  const { database, sweeps, expectations } = resultOf();
  const commits = database?.commit_levels.find(({ level }) => level === 'on');
  expect(sweeps[0]?.answer?.advice?.present).toMatchObject({ ms: commits?.avg_latency_ms, is_estimated: false });
  expect(printedRows(stdout).map(({ name, mean }) => `${name}: ${mean.replace(/[\d.]+/, 'ms')}`)).toEqual([
    '1 of n2: ms',
    'none: ~ms',
    '1 of n2,n3: -',
  ]);
  expect(database?.replicas).toMatchObject([{ lag_ms: null }, { lag_ms: null }]);
  expect([exitCode, expectations.at(-1)]).toMatchObject([99, { step: 'synchronous_commit=on', is_met: false }]);
  expect(stdout).not.toMatch(/recommend/i);
});

test('a quorum that was asked for and cannot be timed fails a limit, and has no throughput', async () => {
  using route = await twoWayLink(server.port, 10);
  const load = ['--writes', '3', '--initial-warmup', '0', '--quorums', '1'];
  const { stdout, stderr, exitCode } = await bench(urlOf('bench', route.port), ...load, '--expect', 'mean<60000', '-o', 'csv');
  expect([exitCode, resultOf().expectations.filter(({ is_met }) => !is_met)]).toMatchObject([99, [{ step: 'quorum=1' }]]);
  expect(stderr).not.toContain('no write succeeded');
  const [heading = [], , untimed] = stdout.split('\n').map((line) => line.split(','));
  expect(untimed?.[heading.indexOf('writes_per_s')]).toBe('');
  expect(await home.kvctl(['compare', 'latest', 'latest'])).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('quorum=0'),
    stderr: expect.stringContaining('not timed: quorum=1'),
  });
});

test('Ctrl-C before the first write was followed calls no standby silent', async () => {
  const far = server.links[1]!;
  far.isCut = true;
  onTestFinished(() => {
    far.isCut = false;
  });
  const child = home.start(['bench', '--database', urlOf(), '--duration', '60s', '-o', 'json'], { env: { PGPASSWORD: PASSWORD } });
  const ended = finished(child);
  await isWriting();
  child.kill('SIGINT');
  const { stdout } = await ended;
  expect(JSON.parse(stdout), stdout).toHaveProperty('database.topology.replicas.1.name', 'near');
  expect(JSON.parse(stdout)).not.toHaveProperty('database.topology.replicas.1.is_silent');
});

test('a standby that stores nothing is no spare', async () => {
  await waitFor('ANY 1 (near, far)');
  const far = server.links[1]!;
  far.isCut = true;
  const { stdout } = await bench(urlOf(), '--writes', '1', '--initial-warmup', '0').finally(() => {
    far.isCut = false;
  });
  expect(printedRows(stdout)[0], stdout).toMatchObject({ label: 'present', mayBeDown: 0 });
  expect(stdout).toContain('not storing the writes of this run: far (n2)');
  expect(resultOf().database?.replicas[0]).not.toHaveProperty('received_ms');
  expect(resultOf().sweeps[0]?.results[1]).toMatchObject({ quorum: 1, may_be_away: 0 });
});

test('commits that fail at another level than the present one fail the run', async () => {
  await configure('alter system set synchronous_commit = local');
  onTestFinished(() => configure('alter system reset synchronous_commit'));
  await waitFor('gone');
  // Otherwise each of them waits for the timeout.
  const canceling = setInterval(
    () => void server.query(`select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'`),
    300,
  );
  const ran = await bench(urlOf(), '--writes', '1', '--initial-warmup', '0').finally(() => clearInterval(canceling));
  expect([ran.exitCode, resultOf().reason]).toEqual([1, 'synchronous_commit=remote_write: 1 of 1 write failed, and 2 similar findings']);
});

test('Ctrl-C cancels a commit of the run that hangs', async () => {
  await configure(`alter system set synchronous_standby_names = 'ANY 1 (far)'`);
  // The server still lists the standby, so the run is not refused.
  const far = server.links[1]!;
  far.isCut = true;
  const waiting = async () => {
    const rows = await server.query(`select from pg_stat_activity where application_name = 'kvctl bench' and wait_event = 'SyncRep'`);
    return rows.length;
  };
  try {
    const load = ['--quorums', '0', '--writes', '1', '--initial-warmup', '0'];
    const child = home.start(['bench', '--database', urlOf(), ...load], { env: { PGPASSWORD: PASSWORD } });
    const ended = finished(child);
    await until('a commit waits', async () => (await waiting()) > 0);
    child.kill('SIGINT');
    expect(await ended).toMatchObject({ exitCode: 105 });
    await until('it no longer waits', async () => (await waiting()) === 0);
  } finally {
    far.isCut = false;
    await configure('alter system reset synchronous_standby_names');
  }
});

test('a connection that the server has ended between two loads is replaced', async () => {
  const address = parseAddress(urlOf(`bench:${encodeURIComponent(PASSWORD)}`));
  const database = await openExisting(address.ok ? address.value : expect.unreachable());
  onTestFinished(async () => void (await database.close()));
  const sessions = `from pg_stat_activity where application_name = 'kvctl bench'`;
  await server.query(`select pg_terminate_backend(pid) ${sessions}`);
  await until('the session has ended', async () => (await server.query(`select pid ${sessions}`)).length === 0);
  expect(await database.status()).toMatchObject({ connected: 2 });
});

test('a load continues after the server has ended all its connections', async () => {
  // With --rate, a slow machine opens more and more connections, until the server refuses them.
  const load = ['--separate-loads', '--quorums', '1', '--concurrency', '4', '--duration', '4s'];
  const child = home.start(['bench', '--database', urlOf(), ...load], { env: { PGPASSWORD: PASSWORD } });
  let progress = '';
  child.stderr?.on('data', (text) => {
    progress += text;
  });
  const ended = finished(child);
  await until('quorum 1 is measured', () => progress.includes('quorum 1, about'));
  // Each round needs another write. On a busy machine, the load may end before the last round.
  for (let round = 0; round < 10 && child.exitCode === null; round += 1) {
    await Promise.race([isWriting(), ended]);
    await server.query(`select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'kvctl bench'`);
  }
  const { stderr } = await ended;
  expect(stderr).not.toMatch(/DeprecationWarning|not queryable/);
  // How many writes succeed depends on the machine. The load has continued if one did after a failure.
  const lines = readFileSync(join(home.path, 'runs', 'latest', 'samples.ndjson'), 'utf8')
    .trim()
    .split('\n');
  const measured = lines.map((line) => JSON.parse(line) as Sample).filter(({ quorum }) => quorum === 1);
  const failed = measured.findIndex(({ ok }) => !ok);
  expect(failed).not.toBe(-1);
  expect(measured.slice(failed).some(({ ok }) => ok)).toBe(true);
});

test('if a standby dies during a run, only the quorums that need it fail (failure 173)', async () => {
  const before = await stateOfServer();
  // With the far standby, they take five seconds, so a busy machine kills it in time.
  const ended = bench(urlOf(), '--writes', '200');
  await isWriting();
  await server.kill(1);
  const { exitCode, stderr } = await ended;
  await server.revive(1);
  expect(exitCode, stderr).toBe(1);
  expect(stderr).toContain('the standby far is no longer connected');
  const [none, one, two] = resultOf().sweeps[0]?.results ?? [];
  expect([none?.fails, one?.fails]).toEqual([0, 0]);
  expect(two?.errors).toMatchObject({ quorum_not_met: expect.any(Number) });
  expect(await stateOfServer()).toEqual(before);
});
