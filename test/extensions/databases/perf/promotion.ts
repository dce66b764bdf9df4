/**
 * `npm run bench promotion`: the outage of a planned promotion on each database, while the gateway takes the snapshots that a scenario asks
 * for. Options: --rounds 9, --keys 10,100000, --engine NAME, and --against DIRECTORY for another checkout, which may take no snapshots.
 * Each checkout has a cluster, and they promote by turns, so that the load of the machine affects both.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { execaNode } from 'execa';
import { packageRoot } from '#entry';
import { databasePortOf } from '../../../../src/cluster/spec/node-plan.ts';
import type { NodeAddress } from '../../../../src/cluster/state/cluster-state.ts';
import { loadState } from '../../../../src/cluster/state/state-file.ts';
import { KvctlError } from '../../../../src/lib/errors.ts';
import { KvClient } from '../../../../src/store/client/kv-client.ts';
import { freePorts } from '../../../cluster/sandbox.ts';
import { median, withCleanup, withRange } from '../../../perf/cluster.ts';
import { sendPast } from '../other-client.ts';

/** Each adds keys in one statement, which is much faster than a load. */
const FILL_STATEMENTS = {
  postgres: (keys: number) => `insert into kv select 'key' || n, '1', nextval('kv_seq') from generate_series(1, ${keys}) n`,
  mariadb: (keys: number) => `insert into kv select concat('key', seq), '1', nextval(kv_seq), false from seq_1_to_${keys}`,
  redis: (keys: number) =>
    `EVAL "for n = 1, ${keys} do redis.call('SET', 'key' .. n, 1) redis.call('HSET', 'kvctl:versions', 'key' .. n, redis.call('INCR', 'kvctl:seq')) end" 0`,
};
type Engine = keyof typeof FILL_STATEMENTS;

/** The client writes for this long before a promotion, and after it. */
const MARGIN_MS = 1_000;
const RETRY_MS = 2;

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '9' },
    keys: { type: 'string', default: '10,100000' },
    engine: { type: 'string', multiple: true, default: Object.keys(FILL_STATEMENTS) },
    against: { type: 'string', multiple: true, default: [] },
  },
});

interface Contender {
  readonly checkout: string;
  readonly kvctl: (line: string) => Promise<unknown>;
  readonly client: KvClient;
  readonly hasSnapshots: boolean;
  primary: NodeAddress;
  successor: NodeAddress;
  /** For each promotion, the longest time between two acknowledgements. */
  readonly outagesMs: number[];
  /** For each promotion, the acknowledged writes in the second after the outage, in which the snapshot is read. */
  readonly writesAfter: number[];
}

async function start(checkout: string, engine: Engine, keys: number, cleanup: AsyncDisposableStack): Promise<Contender> {
  const home = await mkdtemp(join(tmpdir(), 'kvctl-promotion-'));
  const kvctl = (line: string) =>
    execaNode(join(checkout, 'bin', 'kvctl'), line.split(' '), { cwd: home, env: { KVCTL_HOME: home }, ipc: false });
  cleanup.defer(async () => {
    await kvctl('down --purge');
    await rm(home, { recursive: true, force: true });
  });
  const port = await freePorts(20);
  await kvctl(`up --engine ${engine} --followers 2 --quorum 1 --delay 0 --port ${port} --wait-timeout 120s`);
  const { nodes, token } = loadState('default', home);
  const [primary, successor] = nodes;
  if (primary === undefined || successor === undefined) throw new Error('expected three nodes');
  await sendPast(engine, databasePortOf(port, nodes.length), token, FILL_STATEMENTS[engine](keys));
  const client = new KvClient({ token });
  const hasSnapshots = await turnSnapshotsOn(client, primary);
  return { checkout, kvctl, client, hasSnapshots, primary, successor, outagesMs: [], writesAfter: [] };
}

async function turnSnapshotsOn(client: KvClient, { url }: NodeAddress): Promise<boolean> {
  try {
    await client.turnSnapshotsOn(url);
    return true;
  } catch (error) {
    if (error instanceof KvctlError && error.code === 'not_found') return false;
    throw error;
  }
}

/** Writes without a pause, and tries the other node after each failure. Returns the times of the acknowledgements. */
async function writeUntil(signal: AbortSignal, { client, primary, successor }: Contender): Promise<number[]> {
  const acknowledgedMs: number[] = [];
  let target = primary;
  while (!signal.aborted) {
    try {
      await client.put(target.url, 'key1', '1');
      acknowledgedMs.push(performance.now());
    } catch {
      target = target === primary ? successor : primary;
      await delay(RETRY_MS);
    }
  }
  return acknowledgedMs;
}

async function measurePromotion(contender: Contender): Promise<void> {
  const { client, primary, successor } = contender;
  await client.catchUp(primary.url, 60_000, new AbortController().signal);
  const writing = new AbortController();
  const written = writeUntil(writing.signal, contender);
  try {
    await delay(MARGIN_MS);
    await client.promote(successor.url, {});
    await delay(MARGIN_MS);
  } finally {
    writing.abort();
  }

  const acknowledgedMs = await written;
  const pausesMs = acknowledgedMs.map((atMs, index) => atMs - (acknowledgedMs[index - 1] ?? atMs));
  const outageMs = Math.max(...pausesMs);
  const resumedMs = acknowledgedMs[pausesMs.indexOf(outageMs)] ?? Number.NaN;
  contender.outagesMs.push(outageMs);
  contender.writesAfter.push(acknowledgedMs.filter((atMs) => atMs >= resumedMs && atMs < resumedMs + MARGIN_MS).length);

  if (contender.hasSnapshots && (await client.collectSnapshot(successor.url, new AbortController().signal)) === null)
    throw new Error('expected a snapshot of the promotion');
  contender.primary = successor;
  contender.successor = primary;
}

async function compare(engine: Engine, keys: number, cleanup: AsyncDisposableStack): Promise<void> {
  const contenders: Contender[] = [];
  for (const checkout of [packageRoot, ...options.against]) contenders.push(await start(checkout, engine, keys, cleanup));
  for (let round = 0; round < Number(options.rounds); round++) {
    for (const contender of round % 2 === 0 ? contenders : contenders.toReversed()) {
      await measurePromotion(contender);
      // A promotion stops the old primary of PostgreSQL.
      if (engine === 'postgres') await contender.kvctl(`restart ${contender.successor.id} --wait-timeout 120s`);
    }
  }
  for (const { checkout, hasSnapshots, outagesMs, writesAfter } of contenders) {
    const ratio = median(outagesMs) / median(contenders[0]?.outagesMs ?? []);
    const setUp = `${engine.padEnd(8)}  ${`${keys}`.padStart(6)} keys  ${hasSnapshots ? 'snapshots   ' : 'no snapshots'}`;
    const outage = `outage ${withRange(outagesMs, 0)} ms, ${ratio.toFixed(2)} × the first`;
    console.log(`${setUp}  ${outage}  writes in the next second ${withRange(writesAfter, 0)}  ${checkout}`);
  }
}

for (const engine of options.engine) {
  if (!Object.hasOwn(FILL_STATEMENTS, engine)) throw new Error(`expected one of ${Object.keys(FILL_STATEMENTS).join(', ')}, got ${engine}`);
  for (const keys of options.keys.split(',').map(Number)) {
    const cleanup = new AsyncDisposableStack();
    await withCleanup(
      () => cleanup.disposeAsync(),
      () => compare(engine as Engine, keys, cleanup),
    );
  }
}
