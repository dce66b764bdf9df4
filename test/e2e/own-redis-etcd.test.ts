/** `kvctl bench --database` on a Redis and an etcd that kvctl did not start. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { findProgram } from '../../src/databases/programs.ts';
import { finished, MEASURED } from '../cli/kvctl.ts';
import { freePorts, until } from '../cluster/sandbox.ts';
import { type OwnEtcd, startEtcd } from '../databases/own-etcd.ts';
import { type OwnRedis, PASSWORD, startRedis } from '../databases/own-redis.ts';
import { requireEngine, whyNoEngine } from '../support/require.ts';
import { home, homePerTest } from './home-per-test.ts';

homePerTest();

describe('Redis', () => {
  beforeEach((ctx) => requireEngine(ctx, 'redis'));
  let server: OwnRedis;
  beforeAll(async () => {
    if (whyNoEngine('redis') === '') server = await startRedis([5, 25]);
  });
  afterAll(() => server?.stop());
  const bench = (...more: string[]) =>
    home.kvctl(['bench', '--database', `redis://127.0.0.1:${server.port}`, ...more], { env: { REDISCLI_AUTH: PASSWORD } });
  /** All keys, and the settings. */
  const state = async () => [await server.ask(['KEYS', '*']), await server.ask(['CONFIG', 'GET', '*'])];

  test('the dry run names the risk of a restart, evicted keys, and replicas that announce one address', async () => {
    const found = async () => JSON.parse((await bench('--dry-run', '-o', 'json')).stdout);
    const set = (...pairs: string[]) => server.ask(['CONFIG', 'SET', ...pairs]);
    expect(await found()).toMatchObject({ risk: expect.stringMatching(/^A restart of the primary deletes data/), limits: [] });
    await set('appendonly', 'yes', 'maxmemory', '100mb', 'maxmemory-policy', 'allkeys-lru');
    for (const port of server.replicaPorts) await server.ask(['CONFIG', 'SET', 'replica-announce-port', '7000'], port);
    for (const link of server.links) link.reset();
    await until(
      'both announce it',
      async () => (await found()).replicas.filter(({ name }: { name: string }) => /:7000 \(\d\)$/.test(name)).length === 2,
    );
    const limits = [expect.stringContaining('it removes old keys'), expect.stringContaining('n2 and n3 announce the same address')];
    expect(await found()).toMatchObject({ risk: null, space: null, limits });
    await set('appendonly', 'no', 'maxmemory', '0', 'maxmemory-policy', 'noeviction');
    for (const port of server.replicaPorts) await server.ask(['CONFIG', 'SET', 'replica-announce-port', '0'], port);
    for (const link of server.links) link.reset();
    await until(
      'both follow again',
      async () => (await found()).replicas.filter(({ name }: { name: string }) => !name.includes(':7000')).length === 2,
    );
  });

  test('refuses a replica and a missing password, each with what to do', async () => {
    const [port] = server.replicaPorts;
    const replica = await home.kvctl(['bench', '--database', `redis://:${encodeURIComponent(PASSWORD)}@127.0.0.1:${port}`]);
    expect(replica).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('is a replica of 127.0.0.1:') });
    const stranger = await home.kvctl(['bench', '--database', `redis://127.0.0.1:${server.port}`]);
    expect(stranger).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('REDISCLI_AUTH') });
  });

  test('a replica that falls behind ends the load', async () => {
    const [, far] = server.links;
    if (far === undefined) throw new Error('expected two links');
    const ended = bench('--quorums', '1', '--value-bytes', '1000000', '--duration', '5s');
    const rows = () =>
      (existsSync(join(home.path, 'runs')) ? readdirSync(join(home.path, 'runs')) : []).map((run) =>
        join(home.path, 'runs', run, 'summary.json'),
      );
    await until('the first row is measured', () => rows().some(existsSync));
    far.isCut = true;
    const ran = await ended;
    far.isCut = false;
    expect(ran).toMatchObject({ exitCode: 4, stderr: expect.stringMatching(/a replica fell \d+ MiB behind: reduce the load with --rate/) });
  });

  test('a server that stops responding ends the run, and its keys are removed when it is back', async () => {
    const before = await state();
    const ended = bench('--quorums', '0', '--writes', '2000');
    await until('it writes', async () => (await server.ask<string[]>(['KEYS', 'kvctl_bench:*'])).length > 0);
    await server.ask(['CLIENT', 'PAUSE', '9000', 'ALL']);
    const { exitCode, stderr } = await ended;
    expect(stderr).toContain('no response in 6 s');
    expect(exitCode).toBe(1);
    expect(await state()).toEqual(before);
  });

  test('Ctrl-C removes the keys; a replica that dies ends the run, because its quorum cannot be met (failure 173)', async () => {
    const before = await state();
    const isWriting = async () => (await server.ask<string[]>(['KEYS', 'kvctl_bench:*'])).length > 0;
    const start = () => {
      const args = ['bench', '--database', `redis://127.0.0.1:${server.port}`, '--quorums', '2', '--writes', '200'];
      return home.start(args, { env: { REDISCLI_AUTH: PASSWORD } });
    };
    const first = start();
    const ended = finished(first);
    await until('it writes', isWriting);
    first.kill('SIGINT');
    expect(await ended).toMatchObject({ exitCode: 105 });
    expect(await state()).toEqual(before);
    const second = finished(start());
    await until('it writes', isWriting);
    await server.kill(1);
    const { exitCode, stderr } = await second;
    expect(exitCode, stderr).toBe(4);
    expect(stderr).toContain('quorum 2 needs 2 connected replicas, and there is 1');
    expect(await state()).toEqual(before);
  });

  test.each([
    ['too few replicas', ['CONFIG', 'SET', 'min-replicas-to-write', '3'], ['CONFIG', 'SET', 'min-replicas-to-write', '0'], /NOREPLICAS/],
    ['a full memory', ['CONFIG', 'SET', 'maxmemory', '1mb'], ['CONFIG', 'SET', 'maxmemory', '0'], /more than a tenth of the free space/],
  ])('the output has the reason why the server takes no writes: %s', async (_, change, restore, reason) => {
    await server.ask(change);
    const ran = await bench('--writes', '5');
    await server.ask(restore);
    expect(ran).toMatchObject({ exitCode: 4, stderr: expect.stringMatching(reason) });
  });

  test('a user that may write only other keys gets the error of the server, and needs no right to name its connection', async () => {
    await server.ask(['ACL', 'SETUSER', 'limited', 'on', '>secret', '~other:*', '+@all', '-client|setname']);
    const url = `redis://limited:secret@127.0.0.1:${server.port}`;
    const denied = await home.kvctl(['bench', '--database', url, '--writes', '5']);
    expect(denied).toMatchObject({ exitCode: 4, stderr: expect.stringMatching(/the server rejected a request: .*(NOPERM|permission)/) });
    await server.ask(['ACL', 'SETUSER', 'limited', '~kvctl_bench:*']);
    const allowed = await home.kvctl(['bench', '--database', url, '--writes', '5']);
    expect(MEASURED, allowed.stderr).toContain(allowed.exitCode);
    await server.ask(['ACL', 'DELUSER', 'limited']);
  });

  test('a Sentinel is recognised, and the message names the primary', async () => {
    const port = await freePorts(1);
    const file = join(home.path, 'sentinel.conf');
    writeFileSync(
      file,
      `port ${port}\nbind 127.0.0.1\nsentinel monitor main 127.0.0.1 ${server.port} 1\nsentinel auth-pass main ${PASSWORD}\n`,
    );
    const sentinel = spawn(findProgram('redis'), [file, '--sentinel'], { stdio: 'ignore' });
    try {
      const ask = () => home.kvctl(['bench', '--database', `redis://127.0.0.1:${port}`, '--dry-run']);
      await until('the Sentinel responds', async () => (await ask()).exitCode === 4);
      expect((await ask()).stderr).toContain(`is a Sentinel: name the primary, main at 127.0.0.1:${server.port}`);
    } finally {
      sentinel.kill('SIGKILL');
    }
  });

  test('connects with a private certificate authority and a client certificate', async (ctx) => {
    const directory = home.path;
    const openssl = (line: string) => spawnSync('openssl', line.split(' '), { cwd: directory, stdio: 'ignore' }).status === 0;
    const isMade =
      openssl('req -x509 -newkey rsa:2048 -nodes -subj /CN=ca -keyout ca.key -out ca.crt') &&
      openssl('req -newkey rsa:2048 -nodes -subj /CN=own -addext subjectAltName=IP:127.0.0.1 -keyout own.key -out own.csr') &&
      openssl('x509 -req -in own.csr -CA ca.crt -CAkey ca.key -CAcreateserial -copy_extensions copy -out own.crt');
    if (!isMade) ctx.skip('needs openssl, which makes the certificates');
    const [port, file] = [await freePorts(1), (name: string) => join(directory, name)];
    const certificates = ['--tls-cert-file', file('own.crt'), '--tls-key-file', file('own.key'), '--tls-ca-cert-file', file('ca.crt')];
    const encrypted = await startRedis([], ['--tls-port', `${port}`, ...certificates]);
    const url = `rediss://127.0.0.1:${port}`;
    const ask = (query: string) => home.kvctl(['bench', '--database', `${url}${query}`, '--dry-run'], { env: { REDISCLI_AUTH: PASSWORD } });
    const own = `?ssl_ca_certs=${file('ca.crt')}&ssl_certfile=${file('own.crt')}&ssl_keyfile=${file('own.key')}`;
    const [known, stranger] = [await ask(own), await ask('')];
    await encrypted.stop();
    expect([known.exitCode, stranger.exitCode], known.stderr).toEqual([0, 1]);
  });
});

describe('etcd', () => {
  beforeEach((ctx) => requireEngine(ctx, 'etcd'));
  let server: OwnEtcd;
  beforeAll(async () => {
    if (whyNoEngine('etcd') === '') server = await startEtcd(['--quota-backend-bytes=-1']);
  });
  afterAll(() => server?.stop());
  const bench = (...more: string[]) => home.kvctl(['bench', '--database', `http://127.0.0.1:${server.ports[0]}`, ...more]);

  test('learners do not count, because they do not vote', async () => {
    // A cluster that has just started takes no members yet.
    const request = { peerURLs: ['http://127.0.0.1:1'], isLearner: true };
    let id = '';
    await until('the cluster takes a learner', async () => {
      const { member } = await server.ask<{ member?: { ID: string } }>('cluster/member/add', request);
      id = member?.ID ?? '';
      return id !== '';
    });
    const { stdout, exitCode } = await bench('--dry-run', '-o', 'json');
    await server.ask('cluster/member/remove', { ID: id });
    expect(exitCode).toBe(0);
    const found = JSON.parse(stdout);
    expect(found.replicas).toHaveLength(2);
    // A negative quota turns the limit off.
    expect(found.space).toBeNull();
    expect(found.limits).toContain(`not counted, because learners do not vote: ${id}`);
  });
});

describe('an etcd with little space', () => {
  beforeEach((ctx) => requireEngine(ctx, 'etcd'));
  let server: OwnEtcd;
  beforeAll(async () => {
    if (whyNoEngine('etcd') === '') server = await startEtcd(['--quota-backend-bytes=16000000']);
  });
  afterAll(() => server?.stop());
  const bench = (...more: string[]) =>
    home.kvctl(['bench', '--database', `http://127.0.0.1:${server.ports[0]}`, '--value-bytes', '100000', ...more]);
  const put = (value = '') => server.ask<{ error?: string }>('kv/put', { key: 'AA==', value });

  test('a run that could use up the space does not start, and a longer one ends in time', async () => {
    expect(await bench('--writes', '200')).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('more than a tenth of the free space'),
    });
    expect(await bench('--duration', '60s')).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('the free space of the server shrank'),
    });
    expect(await put()).not.toHaveProperty('error');
  });

  test('if the space is used up, the message has the commands that make the server writable again', async () => {
    const value = Buffer.alloc(1_000_000).toString('base64');
    await until('the space is used up', async () => /space exceeded/.test((await put(value)).error ?? ''));
    expect(await bench('--writes', '1')).toMatchObject({
      exitCode: 4,
      stderr: expect.stringMatching(/etcdctl compact \d+`.*etcdctl alarm disarm/),
    });
  });
});
