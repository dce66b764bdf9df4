/** An existing MariaDB or MySQL with replicas, which kvctl did not start. Each replica follows through a link that delays what it gets. */

import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ProxyLink } from '../../../src/extensions/databases/engines/gateway/link.ts';
import { findProgram } from '../../../src/extensions/databases/engines/programs.ts';
import { Connection } from '../../../src/extensions/databases/mariadb/connection.ts';
import { retryUntilSuccess, until } from '../../../src/io/wait.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { killAtExit } from '../../support/kill-at-exit.ts';
import { end, PASSWORD } from './existing-redis.ts';

export const hasMysql = (): boolean => /Ver (?!.*MariaDB)/.test(`${spawnSync('mysqld', ['--version']).stdout}`);

const PATIENCE = { withinMs: 100_000, everyMs: 50 };
const KINDS = {
  mariadb: {
    install: ['mariadb-install-db', '--auth-root-authentication-method=normal', '--skip-test-db', '--force', '--debug-no-sync'],
    options: ['--innodb-log-file-size=8M', '--log-bin=binlog'],
    semiSync: ['rpl_semi_sync_slave_enabled = ON'],
    follow: `change master to master_host = '127.0.0.1', master_port = ?, master_user = 'root', master_connect_retry = 1, master_use_gtid = slave_pos`,
    words: { source: 'master', title: 'MariaDB' },
  },
  mysql: {
    install: ['mysqld', '--initialize-insecure'],
    options: ['--mysqlx=0', '--innodb-redo-log-capacity=8M', '--performance-schema=OFF'],
    semiSync: ['plugin-load = "semisync_source.so;semisync_replica.so"', 'rpl_semi_sync_replica_enabled = ON'],
    follow: `change replication source to source_host = '127.0.0.1', source_port = ?, source_user = 'root', source_connect_retry = 1, source_retry_count = 999`,
    words: { source: 'source', title: 'MySQL' },
  },
} as const;

export type OwnMariadb = Awaited<ReturnType<typeof startMariadb>>;

export const adminOf = (port: number): Promise<Connection> =>
  Connection.open({ place: { host: '127.0.0.1', port }, user: 'root', multipleStatements: true, timeoutMs: 20_000 });

interface Layout {
  /** The lines in my.cnf of the primary and of each replica. By default the replicas are semi-synchronous, and the primary does not wait. */
  readonly files?: readonly (readonly string[])[];
  /** The replicas that follow the first one. */
  readonly cascading?: readonly number[];
}

/** Returns the statements of the manual that create the user `bench`, for this machine and the database `app`. */
function statementsOfManual(title: string): string {
  const manual = readFileSync(join(import.meta.dirname, '../../../docs/existing-database.md'), 'utf8');
  const [, block = ''] = /```sql\n(CREATE USER [^`]*)```/.exec(manual) ?? [];
  const own = block.split('\n').filter((line) => !line.includes('--') || line.endsWith(`-- ${title}`));
  return own
    .join('\n')
    .replaceAll(/\bbench\b/g, 'bench@localhost')
    .replace('…', PASSWORD)
    .replace('test.*', 'app.*');
}

/** The user `bench` has exactly the privileges that the manual grants. */
export async function startMariadb(kind: keyof typeof KINDS, delays: readonly number[], { files, cascading = [] }: Layout = {}) {
  const { install, options, semiSync, follow, words } = KINDS[kind];
  const port = await freePorts(1 + 2 * delays.length);
  const standbyPorts = delays.map((_, index) => port + 1 + index);
  const root = mkdtempSync(join(tmpdir(), 'own-mariadb-'));
  const commonOf = (at: number) => [`--datadir=${root}/${at}`, `--user=${userInfo().username}`];
  await promisify(execFile)(install[0], [
    '--no-defaults',
    ...commonOf(port),
    `--tmpdir=${root}`,
    ...install.slice(1),
    ...options.slice(0, kind === 'mysql' ? 2 : 1),
  ]);
  // It has the UUID of a MySQL.
  rmSync(`${root}/${port}/auto.cnf`, { force: true });
  for (const at of standbyPorts) cpSync(`${root}/${port}`, `${root}/${at}`, { recursive: true });
  const configure = (at: number, lines: readonly string[]) => appendFileSync(`${root}/${at}.cnf`, `[mysqld]\n${lines.join('\n')}\n`);
  for (const at of [port, ...standbyPorts]) configure(at, files?.[at - port] ?? semiSync);
  const query = async <Row>(text: string, at = port, ...values: number[]): Promise<Row[]> => {
    const admin = await adminOf(at);
    return admin.query<Row>(text, values).finally(() => admin.close());
  };
  const children = new Map<number, ChildProcess>();
  const start = async (at: number) => {
    const place = [`--port=${at}`, `--server-id=${at}`, '--bind-address=127.0.0.1', '--report-host=127.0.0.1', '--socket=socket'];
    const role = [`--tmpdir=${root}/${at}`, '--sync-binlog=1', `--read-only=${at === port ? 0 : 1}`];
    const child = spawn(
      kind === 'mysql' ? 'mysqld' : findProgram(kind),
      [`--defaults-file=${root}/${at}.cnf`, ...commonOf(at), ...place, ...role, ...options],
      {
        stdio: 'ignore',
      },
    );
    children.set(at, killAtExit(child));
    await retryUntilSuccess(() => query('do 0', at), PATIENCE);
  };
  const sourceOf = (index: number) => (cascading.includes(index) ? port + 1 : port);
  const links = delays.map((delayMs, index) =>
    Object.assign(new ProxyLink(port + 1 + delays.length + index, () => sourceOf(index)), { delayMs }),
  );
  await Promise.all([...[port, ...standbyPorts].map(start), ...links.map((link) => link.open())]);
  for (const [index, link] of links.entries()) await query(`${follow}; start replica`, standbyPorts[index], link.port);
  await query(statementsOfManual(words.title));
  await query('create database app; create table app.writes (text text)');
  /** Returns when all replicas have applied a new commit. */
  const settle = async () => {
    const name = `t${process.hrtime.bigint()}`;
    await query(`create view app.${name} as select 1`);
    for (const at of standbyPorts) await retryUntilSuccess(() => query(`select * from app.${name}`, at), PATIENCE);
  };
  await settle();
  const kill = (standby: number) => end(children.get(standbyPorts[standby] ?? port) as ChildProcess);
  return {
    ...{ port, standbyPorts, links, query, settle, kill },
    /** Sets a variable of semi-synchronous replication on the primary. */
    set: (name: string, value: string | number) => query(`set global rpl_semi_sync_${words.source}_${name} = ${value}`),
    revive: (standby: number) => start(standbyPorts[standby] as number).then(settle),
    failOver: async (standby: number) => {
      await kill(-1);
      const statusOf = async () => JSON.stringify(await query('show replica status', standbyPorts[standby]));
      await until(async () => (await statusOf()).includes('read all relay log'), PATIENCE);
      await query('stop replica; set global read_only = 0', standbyPorts[standby]);
    },
    stop: async () => {
      for (const link of links) link.close();
      await Promise.all([...children.values()].map((child) => end(child)));
      rmSync(root, { recursive: true, force: true });
    },
  };
}
