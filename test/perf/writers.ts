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
import type { Database } from './databases.ts';

const run = promisify(execFile);

const HOST = '127.0.0.1';
const KEYS = 10;
const VALUE = 'value-of-16-byte';
/** How long PostgreSQL may take to let one connection in. */
const MAX_LOGIN_SECONDS = 0.2;

/** Returns the writes per second. */
export type Writer = (connections: number, seconds: number) => Promise<number>;

/** The programs that are needed, with the packages of Debian that have them. */
const PACKAGES = { perf: 'linux-perf', wrk: 'wrk', h2load: 'nghttp2-client', pgbench: 'postgresql', cc: 'gcc libc6-dev' } as const;

/** Throws unless all clients are installed. */
export async function requirePrograms(programs: readonly (keyof typeof PACKAGES)[]): Promise<void> {
  const missing: string[] = [];
  for (const program of programs) await run('which', [program]).catch(() => missing.push(PACKAGES[program]));
  if (missing.length > 0) throw new Error(`expected the programs that write to be installed: apt-get install ${missing.join(' ')}`);
}

/** @param directory where the files for the client are kept */
export function kvctlWriter(directory: string, url: string): Writer {
  const script = join(directory, 'put.lua');
  const lines = [
    'local requests, sent = {}, 0',
    'function init()',
    `  for key = 0, ${KEYS - 1} do`,
    `    requests[key] = wrk.format('PUT', '/kv/key' .. key, {['content-type'] = 'application/json'}, '{"value":"${VALUE}"}')`,
    '  end',
    'end',
    'function request()',
    '  sent = sent + 1',
    `  return requests[sent % ${KEYS}]`,
    'end',
  ];
  writeFileSync(script, lines.join('\n'));
  return async (connections, seconds) =>
    rateOfWrk((await run('wrk', ['-t1', `-c${connections}`, `-d${seconds}s`, '--timeout=10s', '-s', script, url])).stdout);
}

export async function postgresWriter(directory: string, { port, password }: Database): Promise<Writer> {
  const env = { ...process.env, PGHOST: HOST, PGPORT: `${port}`, PGUSER: 'postgres', PGDATABASE: 'postgres', PGPASSWORD: password };
  await run('psql', ['-c', 'create table bench (key text primary key, value text not null)'], { env });
  const script = join(directory, 'put.sql');
  const insert = `insert into bench values ('key' || :key, '${VALUE}') on conflict (key) do update set value = excluded.value;`;
  writeFileSync(script, `\\set key random(0, ${KEYS - 1})\n${insert}\n`);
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
export async function redisWriter(directory: string, { port, password }: Database, quorum: number): Promise<Writer> {
  const program = join(directory, 'redis-writer');
  await run('cc', ['-O2', '-o', program, fileURLToPath(new URL('./redis-writer.c', import.meta.url))]);
  const env = { REDISCLI_AUTH: password };
  return async (connections, seconds) => {
    const options = [port, connections, seconds, KEYS, VALUE, quorum].map(String);
    const { stdout } = await run(program, options, { env });
    const [, writes, elapsed] = /^(\d+) writes in ([\d.]+) seconds$/m.exec(stdout) ?? [];
    return Number(writes) / Number(elapsed);
  };
}

interface EtcdAnswer {
  readonly token?: string;
  readonly header?: { readonly revision?: string };
}

/**
 * By gRPC, as etcd's own clients. h2load sends one and the same request, so all writes are to one key, which makes no difference to etcd: it puts all
 * writes into one order.
 */
export async function etcdWriter(directory: string, { port, password }: Database): Promise<Writer> {
  const url = `http://${HOST}:${port}`;
  const call = async (path: string, body: object, headers: Record<string, string> = {}): Promise<EtcdAnswer> => {
    const response = await fetch(`${url}/v3/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`expected etcd to do ${path}, but it answered ${await response.text()}`);
    return (await response.json()) as EtcdAnswer;
  };
  // The others check a password once for each connection, but etcd would check a token with each write.
  const { token = '' } = await call('auth/authenticate', { name: 'root', password });
  await call('auth/disable', {}, { authorization: token });
  const request = join(directory, 'put.grpc');
  writeFileSync(request, grpcMessage(['key0', VALUE]));
  const revision = async () => Number((await call('maintenance/status', {})).header?.revision ?? 0);
  return async (connections, seconds) => {
    const before = await revision();
    const options = ['-t1', '-m1', `-c${connections}`, `-D${seconds}`, `--data=${request}`];
    const headers = ['--header=content-type: application/grpc', '--header=te: trailers'];
    const { stdout } = await run('h2load', [...options, ...headers, `${url}/etcdserverpb.KV/Put`]);
    const { requests, perSecond } = resultOfH2load(stdout);
    // An error of gRPC has the status 200, too.
    const writes = (await revision()) - before;
    if (writes < requests) throw new Error(`expected ${requests} writes, but etcd has ${writes}`);
    return perSecond;
  };
}

/** Returns a message whose fields are all strings, numbered from 1, as gRPC sends it. All of them are short, so each length has one byte. */
function grpcMessage(fields: readonly string[]): Buffer {
  const message = Buffer.concat(fields.map((text, index) => Buffer.from([((index + 1) << 3) | 2, text.length, ...Buffer.from(text)])));
  return Buffer.concat([Buffer.from([0, 0, 0, 0, message.length]), message]);
}

export function rateOfWrk(output: string): number {
  const [failure] = /^ *(?:Socket errors|Non-2xx).*/m.exec(output) ?? [];
  if (failure !== undefined) throw new Error(`expected only successful writes, but wrk says: ${failure.trim()}`);
  return numberIn(output, /^Requests\/sec: +([\d.]+)$/m);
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

export function resultOfH2load(output: string): { readonly requests: number; readonly perSecond: number } {
  const [line, total, succeeded] = /^requests: (\d+) total,.* (\d+) succeeded,.*/m.exec(output) ?? [];
  if (total === undefined || total !== succeeded) throw new Error(`expected only successful writes, but h2load says: ${line ?? output}`);
  return { requests: Number(succeeded), perSecond: numberIn(output, /^finished in .*, ([\d.]+) req\/s/m) };
}

function numberIn(output: string, pattern: RegExp): number {
  const [, text] = pattern.exec(output) ?? [];
  if (text === undefined) throw new Error(`expected a client to report its writes, got:\n${output}`);
  return Number(text);
}
