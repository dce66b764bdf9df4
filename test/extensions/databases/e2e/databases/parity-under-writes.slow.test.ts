/** `parity` and `bench` on each store while kvctl's clients and native clients write. */
import { expect, onTestFinished, test } from 'vitest';
import type { ParityRow } from '../../../../../src/cluster/model/parity-schema.ts';
import { checkParity, type ParityAtVersion } from '../../../../../src/cluster/parity/check-parity.ts';
import { type FirstReader, readAllRows } from '../../../../../src/cluster/parity/first-reading.ts';
import type { NodeState } from '../../../../../src/cluster/state/cluster-state.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { KvClient } from '../../../../../src/store/client/kv-client.ts';
import { runHere } from '../../../../cli/here.ts';
import { MEASURED } from '../../../../cli/kvctl.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { Writer } from '../../../../e2e/processes/in-use/writer.ts';
import { HELD } from '../../../../support/gate.ts';
import { requireEngine } from '../../../../support/require.ts';
import { writeNatively } from '../../native-writer.ts';
import { PLANTED_KEYS, PLANTED_REASONS, plantDifferences, reasonsOf } from '../../planted.ts';
import { home, killNode, put, restartNodes, run, sendTo, start, urlOf, useHome } from './engine-cluster.ts';

homePerTest(useHome);

async function startWriter(): Promise<void> {
  const url = urlOf('leader');
  const writer = new Writer(() => url, 20);
  onTestFinished(writer.stop);
  await until('the writer has begun', () => writer.ledger.length > 0);
}

test.for(['postgres', 'mariadb', 'redis', 'etcd'] as const)('the replicas of %s are in sync beside other writers', async (engine, ctx) => {
  requireEngine(ctx, engine);
  await start(engine, '--delay', '150');
  await put('counter', '0');
  const stop = writeNatively(loadState('default', home.path), 20);
  // The client must disconnect before the cluster stops.
  await using _writer = { [Symbol.asyncDispose]: async () => void (await stop()) };
  await expect.poll(() => run('get', 'counter')).not.toMatch(/^0$/m);
  await run('parity');
  await run('parity', '--wait', '60s');
  await startWriter();
  await run('parity');
  await run('parity', '--wait', '60s');

  const { exitCode, stdout, stderr } = await home.kvctl('bench --quorums 1 --writes 10 --initial-warmup 10 -o json'.split(' '));
  expect(MEASURED, stderr).toContain(exitCode);
  expect(stderr).toContain('other clients are writing');
  expect(JSON.parse(stdout).parity).toMatchObject([{ status: 'match' }, { status: 'match' }]);
});

test.for(['sqlite', 'postgres', 'mariadb', 'redis'] as const)(
  'a missing and an altered row of %s are found beside a writer',
  async (store, ctx) => {
    if (store !== 'sqlite') requireEngine(ctx, store);
    if (store !== 'sqlite') await start(store, '--delay', '150');
    else await run('up', '--followers', '2', '--delay', '150', '--port', `${await freePorts(3)}`);
    for (const key of PLANTED_KEYS) await put(key, '1');
    await run('parity', '--wait', '60s');
    await plantDifferences(loadState('default', home.path), home.path);
    await startWriter();
    const { exitCode, stdout } = await runHere(home, ['parity', '--wait', '60s', '-o', 'json']);
    const rows: ParityRow[] = JSON.parse(stdout).parity;
    expect(rows.map(reasonsOf)).toEqual([PLANTED_REASONS, []]);
    expect(exitCode).toBe(3);
  },
);

/** Compares with a client that calls `act` before it reads a node. */
async function compareBeside(act: (isLeader: boolean) => Promise<unknown>, signal: AbortSignal): Promise<ParityAtVersion> {
  const { nodes, token } = loadState('default', home.path);
  const [leader, ...followers] = nodes as [NodeState, ...NodeState[]];
  class ActingClient extends KvClient {
    override async openDump(url: string): ReturnType<KvClient['openDump']> {
      await act(url === leader.url);
      await this.catchUp(leader.url, 60_000, signal);
      return super.openDump(url);
    }
  }
  return checkParity({ client: new ActingClient({ token }), leader, followers }, { withinMs: 60_000, waitsForAll: true, signal });
}

test.for([
  { engine: 'redis', statement: 'SET a VALUE', expected: { rows: [{ status: 'match', compared_keys: 0, unverified_keys: 1 }] } },
  { engine: 'postgres', statement: `update kv set value = 'VALUE'`, expected: { rows: [{ status: 'match', unverified_keys: 1 }] } },
  { engine: 'mariadb', statement: `update kv set value = 'VALUE'`, expected: { rows: [{ status: 'mismatch' }], mayBeRestored: true } },
] as const)(
  '$engine: a value that changes and returns is not called corrupt without a doubt',
  async ({ engine, statement, expected }, ctx) => {
    requireEngine(ctx, engine);
    await start(engine, '--followers', '1', '--delay', '0');
    await put('a', '1');
    const alternate = (isLeader: boolean) => sendTo(engine, 'n1', statement.replace('VALUE', isLeader ? '1' : '2'));
    expect(await compareBeside(alternate, ctx.signal)).toMatchObject(expected);
  },
);

test('mariadb: a version that the primary lacks, an old row of a busy key and a transaction of a replica are found', async (ctx) => {
  requireEngine(ctx, 'mariadb');
  await start('mariadb', '--delay', '0');
  await put('busy', '1');
  await run('parity', '--wait', '60s');
  const parity = async () => {
    const { exitCode, stdout, stderr } = await runHere(home, ['parity', '--wait', '60s', '-o', 'json']);
    const rows: ParityRow[] = JSON.parse(stdout).parity;
    return { exitCode, stderr, statuses: rows.map(({ status }) => status), reasons: rows.map(reasonsOf) };
  };
  await sendTo('mariadb', 'n2', `set sql_log_bin = 0; insert into kv values ('phantom', '1', 1000, 0)`);
  expect(await parity()).toMatchObject({
    exitCode: 3,
    reasons: [['phantom phantom'], []],
    stderr: expect.not.stringContaining('other clients'),
  });

  await sendTo('mariadb', 'n2', `stop slave; set global replicate_ignore_table = 'kvctl.kv'; start slave`);
  const { rows } = await compareBeside(() => put('busy', '2'), ctx.signal);
  expect(rows.map(reasonsOf)).toEqual([['busy lost-update', 'phantom phantom'], []]);

  await sendTo('mariadb', 'n3', 'create table app.errant (id int)');
  const finding = 'n3 has a transaction of its own, which n1 lacks';
  expect(await parity()).toMatchObject({ statuses: ['mismatch', 'mismatch'], stderr: expect.stringContaining(finding) });
  await restartNodes('n3');
  expect(await parity()).toMatchObject({ statuses: ['mismatch', 'match'] });
});

test('etcd: the comparison starts again after an election', async (ctx) => {
  requireEngine(ctx, 'etcd');
  await start('etcd', '--delay', '0');
  await put('a', '1');
  const { nodes, token } = loadState('default', home.path);
  const client = new KvClient({ token });
  const { leader: id } = await client.status(urlOf('n1'));
  const electAnother = async (): Promise<void> => {
    await killNode(id!);
    await until(
      'another member leads',
      async () => ((await client.status(cluster.followers[0]!.url).catch(() => null))?.leader ?? id) !== id,
    );
    await restartNodes(id!);
  };
  let elected: Promise<void> | undefined;
  const read: FirstReader = async (replicas) => {
    elected ??= electAnother();
    await elected;
    return readAllRows(replicas);
  };
  const cluster = { client, leader: nodes.find((node) => node.id === id)!, followers: nodes.filter((node) => node.id !== id) };
  const { rows } = await checkParity(cluster, { withinMs: 60_000, waitsForAll: true, read, signal: ctx.signal });
  expect(rows.map(({ status }) => status).sort()).toEqual(['match', 'match']);
});

test('postgres: without a quorum, a waiting commit is unverified and a planted difference is found', async (ctx) => {
  requireEngine(ctx, 'postgres');
  await start('postgres', '--quorum', '2', '--delay', '0');
  for (const key of [...PLANTED_KEYS, 'pending']) await put(key, '1');
  await plantDifferences(loadState('default', home.path), home.path);
  await killNode('n3');
  const compare = async (): Promise<ParityRow> => JSON.parse((await runHere(home, ['parity', '-o', 'json'])).stdout).parity[0];
  expect(reasonsOf(await compare())).toEqual(PLANTED_REASONS);

  const commit = sendTo('postgres', 'n1', `update kv set value = '2' where key = 'pending'; insert into kv values ('new', '1', 1000)`);
  await expect.poll(() => run('get', 'pending', '--node', 'n2')).toMatch(/^2$/m);
  const row = await compare();
  await restartNodes('n3');
  await commit;
  expect([reasonsOf(row), row.unverified_keys]).toEqual([PLANTED_REASONS, 2]);
});

test('mariadb: an experiment finds an altered row beside a writer, and on a replica that has stopped to apply the log', async (ctx) => {
  requireEngine(ctx, 'mariadb');
  await start('mariadb', '--quorum', '0', '--delay', '0');
  await put('a', '1');
  await run('parity', '--wait', '60s');
  const { nodes, token } = loadState('default', home.path);
  const [leader, ...followers] = nodes as [NodeState, ...NodeState[]];
  const client = new KvClient({ token });
  const compare = async (read: FirstReader) =>
    (await checkParity({ client, leader, followers }, { withinMs: 0, read, signal: ctx.signal })).rows.map(reasonsOf);

  await sendTo('mariadb', 'n2', `set sql_log_bin = 0; update kv set value = '0'`);
  await sendTo('mariadb', 'n3', `update kv set value = '0'`);
  await client.setNetwork(leader.url, { nodes: { n2: { delay: HELD } } });
  await put('b', '1');
  const readAndRelease: FirstReader = async (replicas) => {
    const reading = await readAllRows(replicas);
    await client.setNetwork(leader.url, { nodes: { n2: { delay: '0' } } });
    await client.catchUp(leader.url, 60_000, ctx.signal).catch(() => 'n3 is stuck');
    return reading;
  };
  expect(await compare(readAndRelease)).toEqual([['a corruption'], ['a corruption', 'b lag']]);
});

test('mariadb: a transaction of a replica is found in every domain', async (ctx) => {
  requireEngine(ctx, 'mariadb');
  await start('mariadb', '--delay', '0');
  await sendTo('mariadb', 'n3', 'set gtid_domain_id = 1; create table app.errant (id int)');
  const { exitCode, stderr } = await runHere(home, ['parity', '--wait', '60s']);
  expect([exitCode, stderr]).toEqual([3, expect.stringContaining('n3 has a transaction of its own, which n1 lacks')]);
  await restartNodes('n3');
  await run('parity', '--wait', '60s');
});

test('redis: the log counts as applied if a follower lacks only what was written after the start', async (ctx) => {
  requireEngine(ctx, 'redis');
  await start('redis', '--followers', '1', '--quorum', '0', '--delay', '0');
  await put('a', '1');
  await run('parity', '--wait', '60s');
  const { nodes, token } = loadState('default', home.path);
  const [leader, ...followers] = nodes as [NodeState, ...NodeState[]];
  let asked: Promise<unknown> | undefined;
  class WatchedClient extends KvClient {
    override logStatus(...args: Parameters<KvClient['logStatus']>): ReturnType<KvClient['logStatus']> {
      const logs = super.logStatus(...args);
      asked ??= logs;
      return logs;
    }
  }
  const client = new WatchedClient({ token });
  const read: FirstReader = async (replicas) => {
    await asked;
    await client.setNetwork(leader.url, { nodes: { n2: { delay: HELD } } });
    await put('a', '2');
    return readAllRows(replicas);
  };
  const { rows } = await checkParity({ client, leader, followers }, { withinMs: 1_000, waitsForAll: true, read, signal: ctx.signal });
  expect(rows).toMatchObject([{ status: 'match', log: 'applied', unverified_keys: 1 }]);
});
