/** `kvctl bench --database` on a Redis and an etcd that kvctl did not start. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { finished } from '../../../../cli/kvctl.ts';
import { until } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine, whyNoEngine } from '../../../../support/require.ts';
import { startEtcd } from '../../existing-etcd.ts';
import { type OwnRedis, PASSWORD, startRedis } from '../../existing-redis.ts';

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

  test('a replica that falls behind ends the load', async () => {
    const far = server.links[1] ?? expect.unreachable();
    const ended = bench('--quorums', '1', '--value-bytes', '1000000', '--duration', '5s');
    await until('the first row is measured', () => globSync(join(home.path, 'runs', '*', 'summary.json')).length > 0);
    far.isCut = true;
    const ran = await ended;
    far.isCut = false;
    expect(ran).toMatchObject({ exitCode: 4, stderr: expect.stringMatching(/a replica fell \d+ MiB behind: reduce the load with --rate/) });
  });

  test('a replica that is listed as online but acknowledges nothing does not count among those that may be down', async () => {
    const far = server.links[1] ?? expect.unreachable();
    far.isCut = true;
    const { stdout, stderr } = await bench('--quorums', '0', '--writes', '5', '-o', 'json');
    far.isCut = false;
    const { database } = JSON.parse(stdout);
    expect(
      database.topology.replicas.filter(({ is_silent: isSilent }: { is_silent?: true }) => isSilent),
      stderr,
    ).toHaveLength(1);
  });

  test('a server that stops responding ends the run, and its keys are removed when it is back', async () => {
    const before = await state();
    // A single write without a response only counts as failed. So the pause begins while the run polls for a replica that is cut off.
    const far = server.links[1] ?? expect.unreachable();
    far.isCut = true;
    const ended = bench('--quorums', '0', '--writes', '2000');
    await until('it polls', async () => (await server.ask<string[]>(['KEYS', 'kvctl_bench:*:probe'])).length > 0);
    await server.ask(['CLIENT', 'PAUSE', '9000', 'ALL']);
    far.isCut = false;
    const { exitCode, stderr } = await ended;
    expect(stderr).toContain('no response within ');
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
});

test('a run that could use up the space of etcd does not start, and a longer one ends in time and leaves no key', async (ctx) => {
  requireEngine(ctx, 'etcd');
  const server = await startEtcd(['--quota-backend-bytes=64000000']);
  onTestFinished(() => server.stop());
  const bench = (...more: string[]) =>
    home.kvctl(['bench', '--database', `http://127.0.0.1:${server.ports[0]}`, '--value-bytes', '100000', ...more]);
  const refusal = (text: string) => ({ exitCode: 4, stderr: expect.stringContaining(text) });
  expect(await bench('--writes', '200')).toMatchObject(refusal('more than a tenth of the free space'));
  expect(await bench('--duration', '60s')).toMatchObject(refusal('the free space of the server shrank'));
  expect(await server.ask('kv/range', { key: 'AA==', range_end: 'AA==' })).not.toHaveProperty('kvs');
  expect(await server.ask('lease/leases', {})).not.toHaveProperty('leases');
  expect(await server.ask('kv/put', { key: 'AA==' })).not.toHaveProperty('error');
});

test('a member of etcd that is down is named, and is no spare', async (ctx) => {
  requireEngine(ctx, 'etcd');
  const server = await startEtcd();
  onTestFinished(() => server.stop());
  const { leader, header } = await server.ask<{ leader: string; header: { member_id: string } }>('maintenance/status', {}, 1);
  const [member, name] = leader === header.member_id ? [2, 'rome'] : [1, 'paris'];
  const bench = async (...more: string[]) =>
    (await home.kvctl(['bench', '--database', `http://127.0.0.1:${server.ports[0]}`, ...more])).stdout;
  await server.kill(member);
  await expect.poll(() => bench('--dry-run')).toContain(`does not reach ${name}\n`);
  const json = await bench('--writes', '5', '-o', 'json');
  expect(new Set(json.match(/(?<="may_be_away": ?)\d/g))).toEqual(new Set(['0']));
  expect(json).not.toContain('Recommended');
});
