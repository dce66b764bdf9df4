/** `kvctl bench --database` on a MariaDB and a MySQL that kvctl did not start, with two replicas at different distances. */
import { rmSync } from 'node:fs';
import { afterAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { ProxyLink } from '../../../../../src/extensions/databases/engines/gateway/link.ts';
import { MariadbEngine } from '../../../../../src/extensions/databases/mariadb/engine.ts';
import { runHere } from '../../../../cli/here.ts';
import { MEASURED } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine, requireOrSkip } from '../../../../support/require.ts';
import { adminOf, hasMysql, type OwnMariadb, startMariadb } from '../../existing-mariadb.ts';
import { PASSWORD } from '../../existing-redis.ts';
import { interrupt, kindOf, SEEDS, type Subject } from '../../interruptions.ts';
import { printedRows } from '../../printed-settings.ts';
import { expectNoSecret, resultOf } from './existing-run.ts';

homePerTest();

describe.each(['mariadb', 'mysql'] as const)('%s', (kind) => {
  let server: OwnMariadb;
  beforeEach(async (ctx) => {
    if (kind === 'mysql') requireOrSkip(ctx, kind, hasMysql(), 'no mysqld of MySQL in PATH');
    else requireEngine(ctx, kind);
    server ??= await startMariadb(kind, [20, 60]);
  });
  afterAll(() => server?.stop());

  const env = { MYSQL_PWD: PASSWORD };
  const urlOf = (port = server.port, user = 'bench') => `mysql://${user}@127.0.0.1:${port}/app`;
  const bench = (url: string, ...more: string[]) => {
    const out = `${home.path}/runs/latest`;
    rmSync(out, { recursive: true, force: true });
    return runHere(home, ['bench', '--database', url, '--writes', '5', '--out', out, ...more], { env });
  };
  const tablesOf = async (port?: number) => (await server.query(`show tables from app like 'kvctl%'`, port)).length;
  const quorumsOf = () => resultOf().sweeps[0]?.results.map(({ quorum, successes }) => [quorum, successes]);

  /** Returns the settings. The server drops the table of a killed run a moment later. */
  async function state(port = server.port, isAfter = true): Promise<unknown> {
    if (isAfter) await expect.poll(() => tablesOf(port)).toBe(0);
    return server.query(`show global variables where variable_name not rlike '^gtid_|read_only'`, port);
  }

  test('a replica that a backup keeps from applying is named, and gets no estimate', async () => {
    const backup = await adminOf(server.standbyPorts[0] as number);
    await backup.query('flush tables with read lock');
    const ran = await bench(urlOf()).finally(() => backup.close());
    await server.settle();
    expect(MEASURED, ran.stderr).toContain(ran.exitCode);
    // A busy machine can make the primary seem far away.
    expect(ran.stdout).toMatch(/^1 of n2,n3 +- .*(?:n2\sdid\snot\sapply|ms\saway)/ms);
    expect(resultOf().sweeps[0]?.results[1]).toMatchObject({ quorum: 1, avg_latency_ms: null });
  });

  test.each([0, 1])('measures every quorum of a server that waits for %d, changes nothing, and keeps no password', async (waitsFor) => {
    await server.set('enabled', waitsFor);
    const before = await state();
    const ran = await bench(urlOf().replace('@', `:${encodeURIComponent(PASSWORD)}@`));
    expect(MEASURED, ran.stderr).toContain(ran.exitCode);
    expect([await tablesOf(), await state()]).toEqual([0, before]);
    await server.set('enabled', 0);
    const { sweeps, database } = resultOf();
    expect(quorumsOf()).toEqual([0, 1, 2].slice(0, kind === 'mysql' ? 3 : 2).map((quorum) => [quorum, 5]));
    const timed = sweeps[0]?.results.filter(({ avg_latency_ms: mean }) => mean !== null).map(({ quorum }) => quorum);
    if (waitsFor === 1) expect(timed).toEqual([1]);
    expect(sweeps[0]?.results[waitsFor]?.avg_latency_ms).toBeGreaterThan(20 * waitsFor);
    const replicas = server.standbyPorts.map((port) => ({ name: `127.0.0.1:${port}`, noted: 5 }));
    expect(database).toMatchObject({ replicas, waits_for: waitsFor, commit_levels: waitsFor === 0 ? [] : [{ successes: 5 }] });
    expectNoSecret(ran, PASSWORD, 's3cret');
  });

  test('a run does not write to a database that a replica lacks', async () => {
    const [, second] = server.standbyPorts;
    const url = urlOf().replace('/app', '/solo');
    await server.query('create database solo; grant all on solo.* to bench@localhost');
    await server.settle();
    await server.query('set sql_log_bin = 0; drop database solo', second);
    expect(await bench(url)).toMatchObject({ exitCode: 4, stderr: expect.stringContaining(`\`solo\` is missing on 127.0.0.1:${second}.`) });
    await server.settle();

    await server.query('set sql_log_bin = 0; create database solo; revoke all on solo.* from bench@localhost', second);
    expect((await bench(url, '--dry-run')).stdout).not.toContain('is missing');
  });

  test('a server that waits has only its measured latency, to which limits apply', async ({ skip }) => {
    skip(kind !== 'mariadb', 'runs only with mariadb');
    const acknowledge = (value: number) =>
      server
        .query(`set global rpl_semi_sync_slave_enabled = ${value}; stop slave; start slave`, server.standbyPorts[0])
        .then(server.settle);
    await acknowledge(0);
    await server.set('enabled', 1);
    onTestFinished(() => server.set('enabled', 0).then(() => acknowledge(1)));
    const { stdout, exitCode } = await bench(urlOf(), '--expect', 'min<60');
    expect(printedRows(stdout), stdout).toMatchObject([
      { name: '1 of n3', mean: expect.stringMatching(/^\d/) },
      { name: 'none', mean: '-' },
      { name: '1 of n2,n3', mean: '-' },
    ]);
    expect(resultOf().database?.replicas).toMatchObject([{ lag_ms: null }, { lag_ms: null }]);
    expect([exitCode, resultOf().expectations]).toMatchObject([99, [{ step: 'semi_sync=on', is_met: false }]]);
  });

  test('a replica is timed only if kvctl has no shortcut to it, and if commits would not queue', async ({ skip }) => {
    skip(kind !== 'mariadb', 'runs only with mariadb');
    const link = server.links[1] as ProxyLink;
    const estimateOf = async (port: number | undefined, ...more: string[]) => {
      await bench(`${urlOf()}?replicas=127.0.0.1:${port}`, '--writes', '3', '--initial-warmup', '0', ...more);
      return resultOf().database?.estimates?.[1];
    };
    link.delayMs = 500;
    onTestFinished(() => {
      link.delayMs = 60;
      return server.set('wait_point', 'AFTER_COMMIT').then(server.settle);
    });
    expect(await estimateOf(server.standbyPorts[1])).toMatchObject({
      ms: null,
      unknown_because: expect.stringContaining('faster than the commits do'),
    });
    await server.set('wait_point', 'AFTER_SYNC');
    const overlapping = await estimateOf(server.standbyPorts[0], '--separate-loads', '--concurrency', '2');
    expect(overlapping).toMatchObject({ ms: null, unknown_because: expect.stringContaining('AFTER_SYNC') });
  });

  // The two servers differ in how they drop the table of a run that has ended or lost its connection. All else is the same code.
  const seeds = SEEDS.filter((seed) => kind === 'mariadb' || !['dead standby', 'changed setting'].includes(kindOf(seed)));

  test.each(seeds)(
    'a run that is interrupted at a random moment changes nothing on the server (seed %d)',
    { timeout: 300_000 },
    async (seed) => {
      const setWaiting = (isWaiting: boolean) => server.set('enabled', Number(isWaiting));
      // Its commits wait, so that a failover cannot lose the one that drops the table.
      const startOther = () => startMariadb(kind, [0]).then((other) => other.set('enabled', 1).then(() => other));
      const subject: Subject = { server, startOther, urlOf, env, setWaiting, state };
      const { text, before, after, output } = await interrupt(subject, home, seed);
      expect(after, `${text}\n${output}`).toEqual(before);
    },
  );

  test('a run ends if the connection to the primary breaks while kvctl logs in to a replica', async () => {
    const port = await freePorts(2);
    const toPrimary = new ProxyLink(port, () => server.port);
    const toReplica = new ProxyLink(port + 1, () => server.standbyPorts[0] as number);
    toReplica.admits = async () => {
      toPrimary.reset();
      return true;
    };
    for (const link of [toPrimary, toReplica]) {
      await link.open();
      onTestFinished(() => link.close());
    }
    const ran = await home.kvctl(['bench', '--database', `${urlOf(port)}?replicas=127.0.0.1:${toReplica.port}`], { env });
    expect(ran).toMatchObject({ exitCode: 4, stderr: expect.stringContaining(`127.0.0.1:${port}`) });
  });

  test('a first login without TLS works on the socket, and over TCP if the key of the server is accepted', async ({ skip }) => {
    skip(kind !== 'mysql', 'runs only with mysql');
    const [{ socket = '' } = {}] = await server.query<{ socket?: string }>('select concat(@@datadir, @@socket) as socket');
    const plan = async (options: string) => {
      // This empties the cache of logins.
      await server.query('flush privileges');
      return runHere(home, ['bench', '--dry-run', '--database', `${urlOf()}?ssl-mode=DISABLED${options}`], { env });
    };
    expect((await plan('')).stderr).toContain('add `?get-server-public-key=1`');
    expect(await plan(`&socket=${socket}`)).toMatchObject({ exitCode: 0 });
    expect((await plan('&get-server-public-key=1')).stdout).toMatch(/n3 \S+ semi-synchronous/);
  });

  test('a server that kvctl did not start on the port of a node gets no login', async () => {
    const engine = new MariadbEngine({ ports: [server.port], linkPorts: [], password: 'token', isManagedServer: () => false });
    await expect(engine.status(0)).rejects.toThrow('another program listens there');
  });
});
