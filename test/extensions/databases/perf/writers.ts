/**
 * For each system of `npm run bench peers` the fastest client that Debian has, as a process of its own: the load generator of `kvctl bench` is
 * slower than most of what is measured here.
 *
 * All do the same: values of 16 bytes, ten keys (one for etcd), and one write at a time on each connection. A measurement fails if any write
 * did, or was not confirmed by enough replicas.
 */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { httpLoad, KEYS, type Load, numberIn, putRequest, VALUE } from '../../../perf/wrk.ts';
import type { Database } from './databases.ts';
import { grpcLoad, openEtcd, textField } from './etcd-grpc.ts';

const run = promisify(execFile);

const HOST = '127.0.0.1';
/** How long PostgreSQL may take to let one connection in. */
const MAX_LOGIN_SECONDS = 0.2;

/** The programs that are needed, with the packages of Debian that have them. */
const PACKAGES = {
  perf: 'linux-perf',
  wrk: 'wrk',
  h2load: 'nghttp2-client',
  pgbench: 'postgresql',
  cc: 'gcc libc6-dev',
  'redis-benchmark': 'redis-tools',
} as const;

/** Throws unless all clients are installed. */
export async function requirePrograms(programs: readonly (keyof typeof PACKAGES)[]): Promise<void> {
  const missing: string[] = [];
  for (const program of programs) await run('which', [program]).catch(() => missing.push(PACKAGES[program]));
  if (missing.length > 0) throw new Error(`expected the clients to be installed: apt-get install ${missing.join(' ')}`);
}

/** @param directory where the files for the client are kept */
export function kvctlWriter(directory: string, url: string): Load {
  return httpLoad(directory, url, KEYS.map(putRequest));
}

export async function postgresWriter(directory: string, { port, password }: Database): Promise<Load> {
  const env = { ...process.env, PGHOST: HOST, PGPORT: `${port}`, PGUSER: 'postgres', PGDATABASE: 'postgres', PGPASSWORD: password };
  await run('psql', ['-c', 'create table bench (key text primary key, value text not null)'], { env });
  const script = join(directory, 'put.sql');
  const insert = `insert into bench values ('key' || :key, '${VALUE}') on conflict (key) do update set value = excluded.value;`;
  writeFileSync(script, `\\set key random(0, ${KEYS.length - 1})\n${insert}\n`);
  let loginSeconds = 0.01;
  return async (connections, seconds) => {
    // The connections log in one after the other, and that is a part of the duration which pgbench is given.
    for (; loginSeconds < MAX_LOGIN_SECONDS; loginSeconds *= 2) {
      const duration = Math.ceil(seconds + connections * loginSeconds);
      const options = ['--no-vacuum', '--protocol=prepared', `--file=${script}`, `--client=${connections}`, `--time=${duration}`];
      const result = resultOfPgbench((await run('pgbench', options, { env })).stdout);
      if (duration - result.loginSeconds >= seconds) return result.perSecond;
    }
    throw new Error(`expected PostgreSQL to take a connection within ${MAX_LOGIN_SECONDS} s: the machine is too busy to measure`);
  };
}

/** Each write is a SET and `WAIT k`, which are sent together (redis-writer.c). */
export async function redisWriter(directory: string, { port, password }: Database, quorum: number): Promise<Load> {
  const program = join(directory, 'redis-writer');
  await run('cc', ['-O2', '-o', program, fileURLToPath(new URL('./redis-writer.c', import.meta.url))]);
  const env = { REDISCLI_AUTH: password };
  return async (connections, seconds) => {
    const options = [port, connections, seconds, KEYS.length, VALUE, quorum].map(String);
    const { stdout } = await run(program, options, { env });
    const [, writes, elapsed] = /^(\d+) writes in ([\d.]+) seconds$/m.exec(stdout) ?? [];
    return Number(writes) / Number(elapsed);
  };
}

/**
 * By gRPC, as etcd's own clients. h2load sends one and the same request, so all writes are to one key, which makes no difference to etcd: it puts all
 * writes into one order.
 */
export async function etcdWriter(directory: string, database: Database): Promise<Load> {
  const call = await openEtcd(database);
  const load = grpcLoad(directory, `http://${HOST}:${database.port}/etcdserverpb.KV/Put`, [
    ...textField(1, 'key0'),
    ...textField(2, VALUE),
  ]);
  const revision = async () => Number((await call('maintenance/status', {})).header?.revision ?? 0);
  return async (connections, seconds) => {
    const before = await revision();
    const { requests, perSecond } = await load(connections, seconds);
    const writes = (await revision()) - before;
    if (writes < requests) throw new Error(`expected ${requests} writes, but etcd has ${writes}`);
    return perSecond;
  };
}

/** The login takes Infinity if no time was left for writes. */
export function resultOfPgbench(output: string): { readonly loginSeconds: number; readonly perSecond: number } {
  if (numberIn(output, /^number of transactions actually processed: (\d+)/m) === 0)
    return { loginSeconds: Number.POSITIVE_INFINITY, perSecond: 0 };
  const failed = numberIn(output, /^number of failed transactions: (\d+)/m);
  if (failed > 0) throw new Error(`expected only successful writes, but pgbench says that ${failed} failed`);
  return {
    loginSeconds: numberIn(output, /^initial connection time = ([\d.]+) ms$/m) / 1000,
    perSecond: numberIn(output, /^tps = ([\d.]+) \(without initial connection time\)$/m),
  };
}
