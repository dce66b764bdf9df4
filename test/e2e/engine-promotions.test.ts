/** An unforced promotion of a database keeps every acknowledged write. `KVCTL_SEED` and `KVCTL_ROUNDS` select other and more cases. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { clusterPaths } from '../../src/cluster/state/paths.ts';
import { lacksGateway, loadState, withLeader, writeState } from '../../src/cluster/state/state-file.ts';
import { KvctlError } from '../../src/lib/errors.ts';
import { Prng } from '../../src/lib/prng.ts';
import { runHere } from '../cli/here.ts';
import { until } from '../cluster/sandbox.ts';
import { requireEngine } from '../support/require.ts';
import {
  client,
  cutOff,
  healAll,
  home,
  killNode,
  put,
  restartNodes,
  run,
  sendTo,
  start,
  urlOf,
  useHome,
  valueAt,
} from './engine-cluster.ts';
import { homePerTest } from './home-per-test.ts';

homePerTest(useHome);

const SEED = Number(process.env['KVCTL_SEED'] ?? 1);
const ROUNDS = Number(process.env['KVCTL_ROUNDS'] ?? 3);
const NODES = ['n1', 'n2', 'n3', 'n4'];
/** A write without its quorum fails after this time. It may then be kept or lost. */
const WRITE_MS = 400;

/** For a cluster without a leader. */
async function restartGateway(): Promise<void> {
  const state = loadState('default', home.path);
  process.kill(state.gateway?.pid as number, 'SIGKILL');
  await until('the gateway has ended', () => lacksGateway(state));
  // It starts the gateway, and then reports that there is no leader.
  await runHere(home, ['restart', 'n3', '--wait-timeout', '1s']);
  for (const id of ['n2', 'n3']) await until(`${id} responds`, () => client.health(urlOf(id)).then(Boolean, () => false));
}

test('a replica that was emptied does not count until it has caught up, also after the gateway restarts', async (ctx) => {
  requireEngine(ctx, 'redis');
  await start('redis', '--quorum', '1');
  await cutOff('n3');
  await put('a', '1');
  await cutOff('n2');
  await runHere(home, ['restart', 'n2', '--purge', '--force', '--wait-timeout', '1s']);
  await until('n2 responds', () => client.health(urlOf('n2')).then(Boolean, () => false));
  await killNode('n1');
  await restartGateway();
  await healAll();
  expect((await runHere(home, ['promote', 'n3'])).stderr).toMatch(/n2\s+may\s+have\s+lost\s+data/);

  writeFileSync(join(clusterPaths('default', home.path).dataRoot, 'refills.json'), '[1');
  await restartGateway();
  expect((await runHere(home, ['promote', 'n3'])).stderr).toMatch(/n2,\s+n3\s+may\s+have\s+lost\s+data/);
});

test('a cluster that has lost the record of its promotion does not start with n1 as the primary', async (ctx) => {
  requireEngine(ctx, 'postgres');
  await start('postgres', '--followers', '1', '--quorum', '0');
  await run('promote', 'n2');
  await put('a', '1');
  const paths = clusterPaths('default', home.path);
  // Earlier versions of kvctl wrote no marker.
  for (const file of ['term.json', 'promoted']) rmSync(join(paths.dataRoot, file), { force: true });
  expect((await runHere(home, ['restart', 'n2'])).stderr).toMatch(/the\s+file\s+is\s+missing/);
  expect(await valueAt('n2', 'a'), 'a refused restart stops no node').toBe(1);
  await run('down');
  const refusalOfUp = async (): Promise<string> => (await runHere(home, ['up'])).stderr.replaceAll(/\s+/g, ' ');
  expect(await refusalOfUp()).toContain('the file is missing, although kvctl last saw n2 as the primary');
  expect(await refusalOfUp(), 'a refused start keeps the evidence').toContain('kvctl last saw n2 as the primary');
  // The state file does not record a promotion over HTTP.
  writeState(paths, withLeader(loadState('default', home.path), 'n1'));
  expect(await refusalOfUp()).toContain('the data of n2 show a promotion');

  writeFileSync(join(paths.dataRoot, 'term.json'), '{"primary":1,"epoch":2}');
  await run('up', '--wait-timeout', '100s');
  expect(await valueAt('n2', 'a')).toBe(1);
});

test('PostgreSQL promotes a standby although the longest WAL ends within a record', async (ctx) => {
  requireEngine(ctx, 'postgres');
  await start('postgres', '--quorum', '1');
  await cutOff('n3');
  await put('a', '1');
  // Without a commit, the primary flushes and sends only the complete pages of this record.
  const begin = await sendTo('postgres', 'n1', 'select pg_current_wal_insert_lsn()');
  const unfinished = `select pg_logical_emit_message(false, 'test', repeat('x', 100000)), pg_sleep(600)`;
  void sendTo('postgres', 'n1', unfinished).catch(() => undefined);
  const hasReceived = `select pg_last_wal_receive_lsn() - '${begin}' > 50000`;
  await until('n2 has received most of the record', async () => (await sendTo('postgres', 'n2', hasReceived)) === true);
  await killNode('n1');
  await healAll();

  expect(await run('promote', 'n3')).toContain('1 write that it lacked came from the others');
  expect(await valueAt('n3', 'a')).toBe(1);
  // This write needs n2, so n2 follows the new timeline.
  await put('b', '2');
});

describe.each(['postgres', 'redis', 'mariadb'] as const)('%s', (engine) => {
  /** MariaDB waits for one replica at most. */
  const most = engine === 'mariadb' ? 1 : 3;
  beforeEach((ctx) => requireEngine(ctx, engine));

  test('a raised quorum does not protect earlier writes until a remaining node has them, also after the gateway restarts', async () => {
    await start(engine, '--quorum', '0');
    await cutOff('n1');
    await put('early', '1');
    await run('quorum', '1');
    await killNode('n1');
    await restartGateway();
    await healAll();

    const refused = await runHere(home, ['promote', 'n2']);
    expect(refused.stderr).toMatch(/the\s+quorum\s+was\s+0\s+before\s+it\s+was\s+raised/);
    expect(refused.exitCode).not.toBe(0);

    await restartNodes('n1');
    await run('parity', '--wait', '30s');
    await killNode('n1');
    await run('promote', 'n2');
    expect(await valueAt('n2', 'early')).toBe(1);
  });

  test(
    `${ROUNDS} random rounds of writes, changes of the quorum, partitions, kills and promotions lose no acknowledged write`,
    async () => {
      const prng = new Prng(SEED);
      const below = (limit: number): number => Math.floor(prng.next() * limit);
      const acknowledged: string[] = [];
      const steps: string[] = [];
      const command = async (...words: string[]): Promise<boolean> => {
        const { exitCode } = await runHere(home, words);
        steps.push(`${words.join(' ')} → ${exitCode}`);
        return exitCode === 0;
      };
      const write = async (): Promise<void> => {
        const key = `k${steps.length}`;
        const error = await put(key, '1', WRITE_MS).catch((thrown: unknown) => thrown);
        if (error !== undefined && !(error instanceof KvctlError)) throw error;
        steps.push(`put ${key} → ${error?.code ?? 'ok'}`);
        if (error === undefined) acknowledged.push(key);
      };
      const expectAllWrites = async (node: string): Promise<void> => {
        const values = await Promise.all(acknowledged.map((key) => valueAt(node, key).catch(() => null)));
        const lost = acknowledged.filter((_, index) => values[index] !== 1);
        expect(lost, `seed ${SEED}:\n${steps.join('\n')}\n`).toEqual([]);
      };

      await start(engine, '--followers', '3', '--quorum', '1');
      let leader = 'n1';
      for (let round = 0; round < ROUNDS; round += 1) {
        const followers = NODES.filter((id) => id !== leader);
        const quorum = below(Math.min(most, 2) + 1);
        await run('quorum', `${quorum}`);
        steps.push(`quorum ${quorum}`);
        await write();
        // Mostly just as many followers stay connected as the quorum needs.
        const spare = [0, 0, 1, -1][below(4)] ?? 0;
        const connected = followers.toSorted(() => prng.next() - 0.5).slice(0, Math.max(0, quorum + spare));
        for (const id of followers) if (!connected.includes(id)) await command('partition', id);
        await write();
        await command('quorum', `${Math.min(most, quorum + below(3))}`);
        await write();

        const killed = [leader, ...connected.filter(() => prng.next() < 0.6)];
        await command('kill', killed.join(','));
        await healAll();
        const left = NODES.filter((id) => !killed.includes(id));
        const candidate = left[below(left.length)];
        if (candidate !== undefined && (await command('promote', candidate))) {
          leader = candidate;
          await expectAllWrites(leader);
        }
        await restartNodes(...killed);
        await run('parity', '--wait', '60s');
        await expectAllWrites(leader);
      }
      expect(acknowledged.length).toBeGreaterThanOrEqual(ROUNDS);
    },
    60_000 + 40_000 * ROUNDS,
  );
});
