/**
 * An existing PostgreSQL with standbys: started with its own programs and its own replication, and not by kvctl. Each standby follows the primary through a link
 * that delays what it gets, as another data centre does.
 */

import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { appendFileSync, chownSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Client, type ClientConfig } from 'pg';
import { Link } from '../../src/databases/gateway/link.ts';
import { findProgram } from '../../src/databases/programs.ts';
import { freePorts, until } from '../cluster/sandbox.ts';
import { killAtExit } from '../support/kill-at-exit.ts';

export const PASSWORD = 'top:s3cret/word';

export interface OwnPostgres {
  readonly port: number;
  /** The directory of the primary's Unix socket. */
  readonly socket: string;
  /** The file of the primary's certificate; null if it has none. */
  readonly certificate: string | null;
  readonly standbyPorts: readonly number[];
  /** What goes from the primary to each standby. */
  readonly links: readonly Link[];
  /** Runs a statement as administrator, on the primary unless another port is given. */
  query<T extends object>(text: string, on?: number): Promise<T[]>;
  /** Ends the server of a standby at once. */
  kill(standby: number): Promise<void>;
  /** Ends the primary at once, and makes a standby the new one. */
  failOver(standby: number): Promise<void>;
  /** Starts it again, and returns when it follows the primary. */
  revive(standby: number): Promise<void>;
  stop(): Promise<void>;
}

interface Options {
  /** The delay of each standby by its name, in ms. */
  readonly standbys: Readonly<Record<string, number>>;
  /** Lines of the primary's configuration. */
  readonly settings?: readonly string[];
}

/** Makes a certificate of this machine for the primary, and returns its lines of the configuration; none without `openssl`. */
function encrypted(directory: string): string[] {
  const files = ['-keyout', join(directory, 'server.key'), '-out', join(directory, 'server.crt')];
  const kind = ['-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', '-subj', '/CN=own', '-addext', 'subjectAltName=IP:127.0.0.1'];
  return spawnSync('openssl', ['req', ...kind, ...files], { stdio: 'ignore' }).status === 0 ? ['ssl = on'] : [];
}

const SETTINGS = [
  "listen_addresses = '127.0.0.1'",
  'shared_buffers = 16MB',
  'wal_keep_size = 64MB',
  'wal_retrieve_retry_interval = 100ms',
  'dynamic_shared_memory_type = mmap',
  // After a crash a server flushes its thousand files, which one by one takes seconds.
  ...(process.platform === 'linux' ? ['recovery_init_sync_method = syncfs'] : []),
];

export async function startPostgres({ standbys, settings = [] }: Options): Promise<OwnPostgres> {
  const names = Object.keys(standbys);
  const user = postgresUser();
  const root = mkdtempSync(join(tmpdir(), 'own-postgres-'));
  if (user !== null) chownSync(root, user.uid, user.gid);
  const programs = dirname(realpathSync(findProgram('postgres')));
  const primary = join(root, 'primary');
  const secret = join(root, 'password');
  writeFileSync(secret, PASSWORD);
  if (user !== null) chownSync(secret, user.uid, user.gid);
  const as = { cwd: root, stdio: 'pipe', env: { PATH: process.env.PATH }, ...(user ?? {}) } as const;
  const kind = ['--username=postgres', '--auth=scram-sha-256', `--pwfile=${secret}`, '--no-locale', '--encoding=UTF8', '--no-sync'];
  execFileSync(join(programs, 'initdb'), [...kind, '--wal-segsize=1', '--pgdata', primary], as);
  appendFileSync(join(primary, 'postgresql.conf'), `${SETTINGS.join('\n')}\n`);
  // Chosen after initdb, which takes seconds on a busy machine: another test could take the ports meanwhile.
  const port = await freePorts(1 + 2 * names.length);
  const directories = names.map((name, index) => {
    const directory = join(root, `standby-${index}`);
    // A copy of a server that has never run is a valid beginning of a standby.
    execFileSync('cp', ['-Rp', primary, directory]);
    const address = `host=127.0.0.1 port=${port + 1 + names.length + index} user=postgres password='${PASSWORD}' application_name='${name}'`;
    appendFileSync(join(directory, 'postgresql.conf'), `primary_conninfo = '${address.replaceAll("'", "''")}'\n`);
    writeFileSync(join(directory, 'standby.signal'), '');
    if (user !== null) execFileSync('chown', ['-R', `${user.uid}:${user.gid}`, directory]);
    return directory;
  });
  const encryption = encrypted(primary);
  appendFileSync(join(primary, 'postgresql.conf'), `${[...settings, ...encryption].join('\n')}\n`);
  if (user !== null && encryption.length > 0)
    for (const file of ['server.key', 'server.crt']) chownSync(join(primary, file), user.uid, user.gid);
  const links = names.map((name, index) => {
    const link = new Link(port + 1 + names.length + index, () => port);
    link.delayMs = standbys[name] ?? 0;
    return link;
  });
  for (const link of links) await link.open();
  const start = (directory: string, at: number) => {
    const child = spawn(join(programs, 'postgres'), ['-D', directory, '-p', `${at}`, '-k', root], {
      ...as,
      stdio: ['ignore', 'ignore', process.env['OWN_LOG'] ? 'inherit' : 'ignore'],
    });
    return killAtExit(child);
  };
  const first = start(primary, port);
  const followers = directories.map((directory, index) => start(directory, port + 1 + index));
  const query = async <T extends object>(text: string, on = port): Promise<T[]> => {
    const client = new Client(adminOf(on));
    client.on('error', () => undefined);
    try {
      await client.connect();
      return (await client.query<T>(text)).rows;
    } finally {
      await client.end().catch(() => undefined);
    }
  };
  const streaming = async () => {
    const rows = await query<{ name: string }>(
      `select application_name as name from pg_stat_replication where state = 'streaming' and flush_lsn is not null`,
    ).catch(() => []);
    return rows.map(({ name }) => name);
  };
  const stop = async () => {
    for (const link of links) link.close();
    await Promise.all([first, ...followers].map(end));
    rmSync(root, { recursive: true, force: true });
  };
  try {
    await until('all standbys follow', async () => (await streaming()).length === names.length, 60_000);
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    port,
    socket: root,
    certificate: encryption.length === 0 ? null : join(primary, 'server.crt'),
    standbyPorts: names.map((_, index) => port + 1 + index),
    links,
    query,
    kill: (standby) => end(followers[standby] as ChildProcess),
    failOver: async (standby) => {
      await end(first);
      await query('select pg_promote()', port + 1 + standby);
    },
    revive: async (standby) => {
      followers[standby] = start(directories[standby] as string, port + 1 + standby);
      await until('the standby follows', async () => (await streaming()).includes(names[standby] as string), 60_000);
    },
    stop,
  };
}

export function adminOf(port: number): ClientConfig {
  return { host: '127.0.0.1', port, user: 'postgres', password: PASSWORD, database: 'postgres' };
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = new Promise((resolve) => child.once('exit', resolve));
  // Its own processes end with it, which they do not after SIGKILL.
  child.kill('SIGQUIT');
  await ended;
}

/** PostgreSQL refuses to run as root. */
function postgresUser(): { readonly uid: number; readonly gid: number } | null {
  if (process.getuid?.() !== 0) return null;
  const [, uid, gid] = /^postgres:[^:]*:(\d+):(\d+):/m.exec(readFileSync('/etc/passwd', 'utf8')) ?? [];
  return { uid: Number(uid), gid: Number(gid) };
}
