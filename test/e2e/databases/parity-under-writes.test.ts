/** `parity` and `bench` on each store while kvctl's clients and native clients write. */
import { expect, onTestFinished, test } from 'vitest';
import type { ParityRow } from '../../../src/cluster/model/parity-schema.ts';
import { checkParity } from '../../../src/cluster/parity/check-parity.ts';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { runHere } from '../../cli/here.ts';
import { MEASURED } from '../../cli/kvctl.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { sendPast } from '../../databases/other-client.ts';
import { HELD } from '../../support/gate.ts';
import { requireEngine } from '../../support/require.ts';
import { homePerTest } from '../home-per-test.ts';
import { writeNatively } from '../in-use/native-writer.ts';
import { PLANTED_KEYS, PLANTED_REASONS, plantDifferences } from '../in-use/planted.ts';
import { Writer } from '../in-use/writer.ts';
import { home, put, run, start, urlOf, useHome } from './engine-cluster.ts';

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

test.for(['sqlite', 'mariadb'] as const)('a missing and an altered row of %s are found beside a writer', async (store, ctx) => {
  if (store === 'mariadb') requireEngine(ctx, store);
  if (store === 'mariadb') await start(store, '--delay', '150');
  else await run('up', '--followers', '2', '--delay', '150', '--port', `${await freePorts(3)}`);
  for (const key of PLANTED_KEYS) await put(key, '1');
  await run('parity', '--wait', '60s');
  await plantDifferences(loadState('default', home.path), home.path);
  await startWriter();
  const { exitCode, stdout } = await runHere(home, ['parity', '--wait', '60s', '-o', 'json']);
  const rows: ParityRow[] = JSON.parse(stdout).parity;
  expect(rows.map(({ reasons }) => reasons.map(({ key, reason }) => `${key} ${reason}`))).toEqual([PLANTED_REASONS, []]);
  expect(exitCode).toBe(3);
});

test('mariadb: a row that a native client inserts after the start is unverified without a second wait for the log', async (ctx) => {
  requireEngine(ctx, 'mariadb');
  await start('mariadb', '--quorum', '0', '--delay', HELD);
  await put('earlier', '1');
  const { nodes, token } = loadState('default', home.path);
  const [leader, ...followers] = nodes;
  let isRead = false;
  let waits = 0;
  class InsertingClient extends KvClient {
    override async openDump(url: string, signal?: AbortSignal): ReturnType<KvClient['openDump']> {
      const dump = await super.openDump(url, signal);
      const end = () => {
        dump.end();
        isRead = true;
      };
      return { ...dump, end };
    }

    override async logStatus(url: string, waitMs: number, signal: AbortSignal): ReturnType<KvClient['logStatus']> {
      waits += 1;
      await until('the leader has been read', () => isRead);
      await this.catchUp(url, waitMs, signal);
      const logs = await super.logStatus(url, waitMs, signal);
      await sendPast('mariadb', leader!.port + nodes.length, token, `insert into kv values ('native-${waits}', '1', 1, 0)`);
      return logs;
    }
  }
  const query = { withinMs: 60_000, includesLog: true, signal: ctx.signal };
  const { rows } = await checkParity({ client: new InsertingClient({ token }), leader: leader!, followers }, query);
  expect(rows).toMatchObject(followers.map(() => ({ status: 'match', unverified_keys: 1 })));
  expect(waits).toBe(1);
});
