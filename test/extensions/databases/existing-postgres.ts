/**
 * An existing PostgreSQL with standbys: started with its own programs and its own replication, and not by kvctl. Each standby follows the primary through a link
 * that delays what it gets, as another data centre does.
 */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { appendFileSync, chownSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Client, type ClientConfig } from 'pg';
import { SERVER_LOCALE } from '../../../src/extensions/databases/engines/exec.ts';
import { ProxyLink } from '../../../src/extensions/databases/engines/gateway/link.ts';
import { findProgram } from '../../../src/extensions/databases/engines/programs.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { makeCertificate } from '../../support/certificate.ts';
import { killAtExit } from '../../support/kill-at-exit.ts';
import { end as endWith } from './existing-redis.ts';

export const PASSWORD = 'top:s3cret/word';

export type OwnPostgres = Awaited<ReturnType<typeof startPostgres>>;

interface Options {
  /** The delay of each standby by its name, in ms. */
  readonly standbys: Readonly<Record<string, number>>;
  /** Lines of the primary's configuration. */
  readonly settings?: readonly string[];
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

export async function startPostgres({ standbys, settings = [] }: Options) {
  const names = Object.keys(standbys);
  const user = postgresUser();
  // The path of a socket may have 103 bytes on macOS, where the temporary directory of a run takes 67.
  const root = mkdtempSync(join(tmpdir(), 'pg-'));
  if (user !== null) chownSync(root, user.uid, user.gid);
  const programs = dirname(realpathSync(findProgram('postgres')));
  const primary = join(root, 'primary');
  const secret = join(root, 'password');
  writeFileSync(secret, PASSWORD);
  if (user !== null) chownSync(secret, user.uid, user.gid);
  const as = { cwd: root, stdio: 'pipe', env: { PATH: process.env.PATH, ...SERVER_LOCALE }, ...(user ?? {}) } as const;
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
  const encryption = makeCertificate(primary) ? ['ssl = on', `ssl_ca_file = 'server.crt'`] : [];
  appendFileSync(join(primary, 'postgresql.conf'), `${[...settings, ...encryption].join('\n')}\n`);
  if (user !== null && encryption.length > 0)
    for (const file of ['server.key', 'server.crt']) chownSync(join(primary, file), user.uid, user.gid);
  const links = names.map((name, at) =>
    Object.assign(new ProxyLink(port + 1 + names.length + at, () => port), { delayMs: standbys[name] ?? 0 }),
  );
  for (const link of links) await link.open();
  const start = (directory: string, at: number) =>
    killAtExit(spawn(join(programs, 'postgres'), ['-D', directory, '-p', `${at}`, '-k', root], { ...as, stdio: 'ignore' }));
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
  await until('all standbys follow', async () => (await streaming()).length === names.length, 60_000).catch((error) =>
    stop().then(() => Promise.reject(error)),
  );
  return {
    port,
    socket: root,
    certificate: encryption.length === 0 ? null : join(primary, 'server.crt'),
    standbyPorts: names.map((_, index) => port + 1 + index),
    links,
    query,
    kill: (standby: number) => end(followers[standby] as ChildProcess),
    failOver: async (standby: number) => {
      await end(first);
      await query('select pg_promote()', port + 1 + standby);
    },
    revive: async (standby: number) => {
      followers[standby] = start(directories[standby] as string, port + 1 + standby);
      await until('the standby follows', async () => (await streaming()).includes(names[standby] as string), 60_000);
    },
    stop,
  };
}

export function adminOf(port: number): ClientConfig {
  return { host: '127.0.0.1', port, user: 'postgres', password: PASSWORD, database: 'postgres' };
}

/** Its own processes end with it, which they do not after SIGKILL. */
const end = (child: ChildProcess) => endWith(child, 'SIGQUIT');

/** PostgreSQL refuses to run as root. */
export function postgresUser(): { readonly uid: number; readonly gid: number } | null {
  if (process.getuid?.() !== 0) return null;
  const [, uid, gid] = /^postgres:[^:]*:(\d+):(\d+):/m.exec(readFileSync('/etc/passwd', 'utf8')) ?? [];
  return { uid: Number(uid), gid: Number(gid) };
}
