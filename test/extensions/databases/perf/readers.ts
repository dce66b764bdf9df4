/** The servers with which `npm run bench requests` compares the reads of kvctl, each with its fastest client. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaNode } from 'execa';
import { FOLLOWERS, QUORUM } from '../../../perf/checkout.ts';
import { getRequest, httpLoad, KEYS, type Load, MISSING_KEYS, numberIn, VALUE } from '../../../perf/wrk.ts';
import { type Database, startDatabase } from './databases.ts';
import { grpcLoad, openEtcd, textField, trueField } from './etcd-grpc.ts';
import { requirePrograms } from './writers.ts';

const HOST = '127.0.0.1';
const [KEY = '', MISSING_KEY = ''] = [KEYS[0], MISSING_KEYS[0]];

export interface Reader {
  readonly pids: readonly number[];
  /** Reads a key that exists. */
  readonly existing: Load;
  readonly missing: Load;
}

export interface Place {
  readonly home: string;
  /** The first of the ports that the servers may use. */
  readonly port: number;
  readonly onStarted: (stop: () => Promise<unknown>) => void;
}

export const READERS = { koa: startKoa, etcd: startEtcd, redis: startRedis };

async function startKoa({ home, port, onStarted }: Place): Promise<Reader> {
  const server = execaNode(join(import.meta.dirname, '../../../perf/minimal-koa.ts'), [`${port}`], {
    ipc: true,
    stdio: 'inherit',
    reject: false,
  });
  onStarted(() => {
    server.kill();
    return server;
  });
  await server.getOneMessage();
  const url = `http://${HOST}:${port}`;
  return {
    pids: [server.pid as number],
    existing: httpLoad(home, url, KEYS.map(getRequest)),
    missing: httpLoad(home, url, MISSING_KEYS.map(getRequest), true),
  };
}

function startReplicated(name: 'etcd' | 'redis', { home, port, onStarted }: Place): Promise<Database> {
  return startDatabase(name, { followers: FOLLOWERS, quorum: QUORUM, directory: mkdtempSync(join(home, name)), port, onStarted });
}

/** A serializable read is answered by a follower alone, like a local read of kvctl. */
async function startEtcd(place: Place): Promise<Reader> {
  await requirePrograms(['h2load']);
  const database = await startReplicated('etcd', place);
  const call = await openEtcd(database);
  await call('kv/put', { key: btoa(KEY), value: btoa(VALUE) });
  const reader = (key: string): Load => {
    const load = grpcLoad(place.home, `http://${HOST}:${database.port + 1}/etcdserverpb.KV/Range`, [...textField(1, key), ...trueField(7)]);
    return async (connections, seconds) => {
      const { requests, perSecond, bytes } = await load(connections, seconds);
      if (bytes < requests * VALUE.length) throw new Error(`expected ${requests} reads, but etcd has sent only ${bytes} bytes`);
      return perSecond;
    };
  };
  return { pids: database.pids, existing: reader(KEY), missing: reader(MISSING_KEY) };
}

async function startRedis(place: Place): Promise<Reader> {
  await requirePrograms(['redis-benchmark']);
  const { port, password, pids } = await startReplicated('redis', place);
  const input = `SET ${KEY} ${VALUE}\nWAIT ${FOLLOWERS} 0\n`;
  await execa('redis-cli', ['-e', '-h', HOST, '-p', `${port}`], { input, env: { REDISCLI_AUTH: password } });
  const reader = (key: string): Load => {
    // redis-benchmark takes a number of requests instead of a duration, so each run takes the rate of the one before it.
    let perSecond = 10_000;
    return async (connections, seconds) => {
      const options = ['-h', HOST, '-p', port + 1, '-a', password, '-c', connections, '-n', Math.ceil(perSecond * seconds), '--csv'];
      perSecond = numberIn((await execa('redis-benchmark', [...options.map(String), 'GET', key])).stdout, /^"GET \w+","([\d.]+)"/m);
      return perSecond;
    };
  };
  return { pids, existing: reader(KEY), missing: reader(MISSING_KEY) };
}
