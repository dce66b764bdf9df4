/** etcd without a majority, without space, and with many keys. */
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { assert, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { parseAddress } from '../../../../../src/extensions/databases/address.ts';
import { findProgram } from '../../../../../src/extensions/databases/engines/programs.ts';
import { EtcdClient } from '../../../../../src/extensions/databases/etcd/client.ts';
import { EtcdEngine } from '../../../../../src/extensions/databases/etcd/engine.ts';
import { EtcdDatabase } from '../../../../../src/extensions/databases/etcd/existing.ts';
import { compareKeys } from '../../../../../src/store/node/store/key-order.ts';
import { Home } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { requireEngine } from '../../../../support/require.ts';
import { putKeys } from '../../etcd-keys.ts';
import { startEtcd } from '../../existing-etcd.ts';

beforeEach((ctx) => requireEngine(ctx, 'etcd'));

/** Starts three members with a quota of 4 MB. */
async function startCluster() {
  const home = new Home();
  writeFileSync(join(home.path, 'etcd'), `#!/bin/sh\nexec "${findProgram('etcd')}" "$@" --quota-backend-bytes=4000000\n`, { mode: 0o755 });
  const env = { PATH: `${home.path}${delimiter}${process.env['PATH']}` };
  const run = async (...words: string[]): Promise<string> => {
    const { exitCode, stdout, stderr } = await home.kvctl(words, { env });
    expect(exitCode, stderr).toBe(0);
    return stdout + stderr;
  };
  onTestFinished(async () => {
    await home.kvctl(['down', '--purge']);
    home[Symbol.dispose]();
  });
  const port = await freePorts(12);
  const outputOfUp = await run('up', '--engine', 'etcd', '--followers', '2', '--delay', '0', '--port', `${port}`);
  return { home, run, port, outputOfUp };
}

test('bench accepts the quorum that up suggests', async () => {
  const { run, outputOfUp } = await startCluster();
  const suggested = /kvctl (bench .*)/.exec(outputOfUp)?.[1];
  assert(suggested !== undefined);
  await run(...suggested.split(' '), '--dry-run');
});

test('a member can be read for the first time when it is cut off, also after its restart', async () => {
  const { run } = await startCluster();
  const expectStaleRead = async (key: string): Promise<void> => {
    const { version } = JSON.parse(await run('put', key, 'old', '-o', 'json'));
    await expect.poll(async () => JSON.parse(await run('status', '-o', 'json')).nodes[2].head).toBe(version);
    await run('partition', 'n3');
    await run('put', key, 'new');
    expect(await run('get', key, '--node', 'n3')).toMatch(/^old\n/);
    await run('heal');
  };
  await expectStaleRead('a');
  await run('restart', 'n3');
  await expectStaleRead('b');
});

test('a follower that returns after its election timeout causes no election', async () => {
  const { run, port } = await startCluster();
  const engine = new EtcdEngine({ ports: [port + 3, port + 4, port + 5], linkPorts: [], password: (await run('token')).trim() });
  onTestFinished(() => engine.close());
  // Since etcd 3.5.28, the status has the term only after the engine has signed in.
  await expect.poll(() => engine.status(0)).toMatchObject({ electedIn: expect.any(Number) });
  const { electedIn } = await engine.status(0);
  await expect.poll(() => engine.status(2)).toMatchObject({ isStreaming: true });
  await run('partition', 'n3');
  await expect.poll(() => engine.status(2)).toMatchObject({ isStreaming: false });
  await run('heal');
  await expect.poll(() => engine.status(2)).toMatchObject({ isStreaming: true });
  expect(await engine.status(0)).toMatchObject({ electedIn });
});

test('a leader without a majority serves local reads, and reports its status to a new gateway', async () => {
  const { run, port } = await startCluster();
  await run('put', 'a', '1');
  await run('kill', 'n2,n3');
  expect(await run('get', 'a', '--node', 'n1', '--read', 'local')).toMatch(/^1\n/);
  const engine = new EtcdEngine({ ports: [port + 3], linkPorts: [], password: (await run('token')).trim() });
  onTestFinished(() => engine.close());
  expect(await engine.status(0)).toMatchObject({ head: 2 });
});

test('a full etcd is named, stores no write that has definitely failed, and is repaired as advised (failure 171)', async () => {
  const { home, run, port } = await startCluster();
  const urlOf = (key: string) => `http://127.0.0.1:${port}/kv/${key}`;
  const request = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ value: 'x'.repeat(100_000) }) };
  const refused: string[] = [];
  const writeUntilRefused = async (client: number): Promise<void> => {
    for (let index = 0; index < 100; index += 1) {
      const key = `k${client}-${index}`;
      const { definite } = (await (await fetch(urlOf(key), request)).json()) as { definite?: boolean };
      if (definite) return void refused.push(key);
    }
  };
  await run('put', 'kept', 'value');
  await run('put', 'deleted', 'value');
  // With the delay, writes are under way when the file reaches its quota.
  await run('network', '--delay', '100');
  await Promise.all(Array.from({ length: 60 }, (_, client) => writeUntilRefused(client)));
  await run('network', '--delay', '0');
  expect(refused).toHaveLength(60);
  for (const key of refused) expect((await fetch(urlOf(key), { method: 'HEAD' })).status, key).toBe(404);

  const advice = /is full.*`kvctl del KEY`.*`kvctl down` and `kvctl up --wait-timeout 1h`/s;
  expect(await run('status')).toMatch(advice);
  expect((await home.kvctl(['put', 'a', '1'])).stderr).toMatch(advice);
  expect((await home.kvctl(['del', 'a'])).stderr).toContain('"a" has no value to delete');
  await run('down');
  expect(await run('up'), 'nothing was deleted').toMatch(advice);

  await run('del', 'deleted');
  const dump = await (await fetch(`http://127.0.0.1:${port}/dump`)).text();
  for (const [key] of dump.matchAll(/\bk\d+-\d+/g)) expect((await fetch(urlOf(key), { method: 'DELETE' })).status).toBe(200);
  await run('down');
  expect(await run('up', '--wait-timeout', '1h')).not.toContain('is full');
  await run('put', 'a', '1');
  await run('parity', '--wait', '30s');
  expect(await run('status')).not.toContain('is full');
  expect(await run('get', 'kept')).toMatch(/^value\n/);
});

test('a scan and a list return all keys in small pages, for which etcd counts few other keys', async () => {
  const server = await startEtcd();
  onTestFinished(server.stop);
  const client = new EtcdClient(`http://127.0.0.1:${server.ports[0]}`, { user: null, password: '', timeoutMs: 30_000 });
  const engine = new EtcdEngine({ ports: server.ports, linkPorts: [], password: '' });
  onTestFinished(() => client.close().then(() => engine.close()));
  const keysOf = (index: number) => [`key${index}`, hash('md5', `${index}`), `é\0${String.fromCodePoint(0x10000 + index)}`];
  const keys = Array.from({ length: 10_000 }, (_, index) => keysOf(index))
    .flat()
    .sort(compareKeys);
  await putKeys(client, keys);
  // It only records the responses.
  const calls = vi.spyOn(EtcdClient.prototype, 'call');
  onTestFinished(() => calls.mockRestore());
  const expectCheapPages = (): void => {
    const pages = calls.mock.settledResults.map(({ value }) => value as { count?: string; kvs?: unknown[] });
    expect(Math.max(...pages.map(({ kvs = [] }) => kvs.length))).toBe(100);
    expect(pages.length).toBeLessThan(keys.length / 50);
    expect(pages.reduce((sum, { count = 0 }) => sum + Number(count), 0)).toBeLessThan(50 * keys.length);
    calls.mockClear();
  };
  const list = async (prefix: string): Promise<string[]> => {
    const listed: string[] = [];
    for (;;) {
      const rows = await engine.list(0, { prefix, after: listed.at(-1) ?? '', limit: 1_000 });
      if (rows.length === 0) return listed;
      listed.push(...rows.map(({ key }) => key));
    }
  };
  const scanned: string[] = [];
  await engine.scan(0, async (rows) => void scanned.push(...Array.from(rows, ({ key }) => key)), { primary: 0 });
  expect(scanned).toEqual(keys);
  expectCheapPages();
  expect(await list('')).toEqual(keys);
  expectCheapPages();
  const prefixes = ['key', 'key1', 'key12', 'é', 'none'];
  expect(await Promise.all(prefixes.map(list))).toEqual(prefixes.map((prefix) => keys.filter((key) => key.startsWith(prefix))));
});

test('a run on an existing etcd gives a lease at most 100 keys, and removes all keys and leases', async () => {
  const server = await startEtcd();
  onTestFinished(server.stop);
  const address = parseAddress(`http://127.0.0.1:${server.ports[0]}`);
  assert(address.ok);
  const database = await EtcdDatabase.open(address.value);
  await database.prepare();
  const writer = database.writer(1);
  await Promise.all(Array.from({ length: 400 }, (_, index) => writer.put(`k${index % 298}`, '1', null)));
  const readAll = () => server.ask<{ kvs: { lease: string }[] }>('kv/range', { key: 'AA==', range_end: 'AA==' });
  const byLease = Map.groupBy((await readAll()).kvs, ({ lease }) => lease);
  expect(Array.from(byLease.values(), ({ length }) => length).sort((a, b) => a - b)).toEqual([99, 100, 100]);
  expect(await database.close()).toEqual([]);
  expect(await readAll()).not.toHaveProperty('kvs');
  expect(await server.ask('lease/leases', {})).not.toHaveProperty('leases');
});
