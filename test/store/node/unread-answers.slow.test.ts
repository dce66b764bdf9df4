/** Responses of several MB from a node as a process: how much of its memory and files a client can take that does not read them. */
import { existsSync, readdirSync, readlinkSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ListResponse } from '../../../src/store/api/api.ts';
import { until } from '../../cluster/sandbox.ts';
import { expectError, expectOk } from '../../support/expect-error.ts';
import { call, put, RawConnection, requestText } from '../../support/raw-http.ts';
import { RealCluster } from '../../support/real-node.ts';

const MIB = 1024 * 1024;
/** How long the node may take to write about 100 MB of responses on a busy machine. */
const BUSY_MS = 120_000;
const get = (path: string, at: number) => call(at, { path });

const keys = Array.from({ length: 12 }, (_, i) => `k${i + 10}`);
let node: RealCluster;
let at: number;
beforeAll(async () => {
  node = await RealCluster.start({ followers: 0, store: 'sqlite', environment: { REQUEST_TIMEOUT: '1' } });
  at = node.leader.port;
  for (const key of keys) expectOk(await put(at, `/kv/${key}`, JSON.stringify({ value: 'x'.repeat(500_000) })));
});
afterAll(() => node[Symbol.asyncDispose]());

/** Returns how many files or sockets the node has open, or null if the system does not tell (only Linux does). */
const openFiles = (kind: 'socket' | '' = ''): number | null => {
  const directory = `/proc/${node.leader.pid}/fd`;
  if (!existsSync(directory)) return null;
  const targets = readdirSync(directory).map((file) => {
    try {
      return readlinkSync(`${directory}/${file}`);
    } catch {
      return 'closed';
    }
  });
  return targets.filter((target) => target.startsWith(kind)).length;
};
/**
 * Opens `count` connections, then sends the request `times` times on each, and reads no answer. All are open before the first request is sent:
 * it keeps the node busy, and a node that is busy for longer than REQUEST_TIMEOUT refuses new requests.
 */
const unread = async (count: number, path: string, times: number): Promise<RawConnection[]> => {
  const connections = Array.from({ length: count }, () => new RawConnection(at).send(requestText('GET', '/health')));
  for (const connection of connections) expectOk(await connection.one());
  for (const connection of connections) {
    connection.socket.pause();
    connection.send(requestText('GET', path).repeat(times));
  }
  return connections;
};

test('a node lists 6 MB in pages of bounded size (failure 69)', async () => {
  const listed: string[] = [];
  for (let after: string | null = ''; after !== null; ) {
    const answer = await get(`/kv?limit=1000&after=${after}`, at);
    expect(answer.text.length).toBeLessThan(2 * MIB);
    const { items, next } = expectOk<ListResponse>(answer);
    listed.push(...items.map(({ key }) => key));
    after = next;
  }
  expect(listed).toEqual(keys);
});

test('a node leaves no file open after a dump that is not read to its end', async (context) => {
  const before = openFiles() ?? context.skip('the open files of another process are seen on Linux only');
  for (let i = 0; i < 6; i += 1) {
    expect((await call(at, { method: 'HEAD', path: '/dump' })).status).toBe(200);
    const connection = new RawConnection(at).send(requestText('GET', '/dump'));
    await new Promise((resolve) => connection.socket.once('data', resolve));
    connection.close();
  }
  // The client's own agent may keep a connection or two. Each kind of dump would have left six.
  await until('the files are closed', () => (openFiles() ?? 0) <= before + 4);
});

test('a node limits the number of concurrent dumps (failure 70)', async () => {
  const connections = await unread(16, '/dump', 1);
  try {
    // A whole dump here could take the place of one of the others.
    await until('all of them have begun', () => connections.every(({ socket }) => socket.readableLength > 0), BUSY_MS);
    expectError(await get('/dump', at), 'overloaded');
    expectOk(await get('/health', at));
  } finally {
    for (const connection of connections) connection.close();
  }
  await until('there is room again', async () => (await get('/dump', at)).status === 200);
});

test('a node disconnects clients that do not read responses, but not clients that wait for one or pause in a dump (failure 70)', async (context) => {
  if (openFiles() === null) return context.skip('the open connections of another process are seen on Linux only');
  const waiting = call(at, { path: '/kv/k10?min_version=1.999&timeout_ms=2500' });
  const [pausing] = (await unread(1, '/dump', 1)) as [RawConnection];
  const connections = await unread(10, '/kv?limit=1000', 8);
  try {
    await until('they are ended', () => (openFiles('socket') ?? 0) < connections.length, BUSY_MS);
    expectError(await waiting, 'not_caught_up');
    pausing.socket.resume();
    const [, dump] = await pausing.first(2);
    expect(dump?.text.split('\n')).toHaveLength(keys.length + 2);
  } finally {
    for (const connection of [pausing, ...connections]) connection.close();
  }
});
