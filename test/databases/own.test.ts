/** `kvctl bench --database` within the test process, on databases that kvctl did not start. test/e2e/own-*.test.ts has their faults. */
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../cli/here.ts';
import { MEASURED } from '../cli/kvctl.ts';
import { home, homePerTest } from '../e2e/home-per-test.ts';
import { expectNoSecret, expectQuorums, resultOf } from '../e2e/own-run.ts';
import { expectPlay } from '../support/play.ts';
import { requireEngine } from '../support/require.ts';
import { startEtcd } from './own-etcd.ts';
import { startMariadb } from './own-mariadb.ts';
import { PASSWORD as PGPASSWORD, startPostgres } from './own-postgres.ts';
import { PASSWORD, startRedis } from './own-redis.ts';

homePerTest();

const SLOW = { timeout: 120_000 };
const env = { PGPASSWORD, REDISCLI_AUTH: PASSWORD, MYSQL_PWD: PASSWORD };
const bench = (...words: string[]) => runHere(home, ['bench', '--database', ...words], { env });

async function measure(url: string): Promise<void> {
  const ran = await bench(url, '--writes', '20', '--out', join(home.path, 'runs', 'latest'));
  expect(MEASURED, ran.stderr).toContain(ran.exitCode);
  expectNoSecret(ran, 's3cret');
}

/** A line of the play is the arguments of a dry run. P0, P1 and so on are the ports of the servers. */
function expectPlans(name: string, ports: readonly number[]): Promise<void> {
  return expectPlay(`test/databases/own/${name}.txt`, async (input) => {
    const { exitCode, marked } = await bench(...input.replace(/\bP(\d)/g, (_, at) => `${ports[at]}`).split(' '), '--dry-run');
    const text = ports.reduce((each, port, at) => each.replaceAll(`${port}`, `P${at}`), marked.trimEnd());
    return `[${exitCode}] ${text.replace(/\n! usage: .*/s, '').replace(/(?<=SQL |DB |etcd )\d+\.[^,\n]*/g, 'VERSION')}`;
  });
}

test('Redis waits for each number of replicas; the run tells what each costs, and leaves nothing', SLOW, async (ctx) => {
  requireEngine(ctx, 'redis');
  const server = await startRedis([5, 25]);
  onTestFinished(() => server.stop());
  const state = async () => [await server.ask(['KEYS', '*']), await server.ask(['CONFIG', 'GET', '*'])];
  await server.ask(['SET', 'theirs', '1']);
  const before = await state();
  await measure(`redis://127.0.0.1:${server.port}`);
  expect(await state()).toEqual(before);
  const { database } = expectQuorums(resultOf());
  expect(database?.replicas.map(({ name }) => name)).toEqual(server.replicaPorts.map((port) => `127.0.0.1:${port}`));
  // The server is asked every few ms. A write counts as stored in the middle between two answers, so the value can be too small by half of that time.
  expect(database?.replicas[1]?.lag_ms?.median).toBeGreaterThan(20);
});

test('PostgreSQL: the plans for each role and address, and a forecast of every quorum', SLOW, async (ctx) => {
  requireEngine(ctx, 'postgres');
  const server = await startPostgres({ standbys: { near: 5, far: 25 } });
  onTestFinished(() => server.stop());
  await server.query(`create role guest login password '${PGPASSWORD}'`);
  await measure(`postgres://postgres:${encodeURIComponent(PGPASSWORD)}@127.0.0.1:${server.port}/postgres`);
  expect(expectQuorums(resultOf()).database).toMatchObject({ forecast: [1, 2], replicas: [{ name: 'far' }, { name: 'near' }] });
  await expectPlans('postgres', [server.port, ...server.standbyPorts]);
});

test('MariaDB: the plans for each address, and a forecast of quorum 1', SLOW, async (ctx) => {
  requireEngine(ctx, 'mariadb');
  const server = await startMariadb('mariadb', [20]);
  onTestFinished(() => server.stop());
  await measure(`mysql://bench@127.0.0.1:${server.port}/app`);
  const { sweeps, database } = resultOf();
  expect(sweeps[0]?.results).toMatchObject([0, 1].map((quorum) => ({ quorum, successes: 20 })));
  expect(sweeps[0]?.results[1]?.avg_latency_ms).toBeGreaterThan(20);
  expect(database).toMatchObject({ replicas: [{ name: `127.0.0.1:${server.standbyPorts[0]}`, noted: 20 }], waits_for: 0 });
  expect(await server.query(`show tables from app like 'kvctl%'`)).toEqual([]);
  await expectPlans('mariadb', [server.port, ...server.standbyPorts]);
});

test('etcd waits for its majority, and keeps neither keys nor leases', SLOW, async (ctx) => {
  requireEngine(ctx, 'etcd');
  const server = await startEtcd();
  onTestFinished(() => server.stop());
  const url = `http://127.0.0.1:${server.ports[0]}`;
  expect(await bench(url, '--quorums', '2')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('always waits for a majority') });
  await measure(url);
  expect(resultOf().sweeps[0]?.results).toMatchObject([{ quorum: 1, successes: 20 }]);
  expect(await server.ask('kv/range', { key: 'AA==', range_end: 'AA==' })).not.toHaveProperty('kvs');
  expect(await server.ask('lease/leases', {})).not.toHaveProperty('leases');
});
