/**
 * Two laws on every store: the first requests of a row look like the later ones, and a sweep gives the same rows in both orders. Counts
 * are always checked, and times only if `IS_TIMED`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, type TestContext, test } from 'vitest';
import type { RunResult } from '../../../../../src/bench/analysis/schemas/result-schema.ts';
import { databasePortOf } from '../../../../../src/cluster/spec/node-plan.ts';
import { ENGINES, isEngine, type StoreName } from '../../../../../src/store/api/store.ts';
import { latencyOf, type Sample } from '../../../../../src/store/client/sample.ts';
import { succeed } from '../../../../cli/here.ts';
import type { Home } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { homeOfTest, sharedHome } from '../../../../e2e/home-per-test.ts';
import { IS_TIMED } from '../../../../e2e/scenario-result.ts';
import { requireEngine } from '../../../../support/require.ts';

type Request = Sample & { readonly row: string };

interface Measured {
  readonly result: RunResult;
  readonly requests: readonly Request[];
}

async function run(home: Home, name: string, scenario: object, warmUpWrites: number): Promise<Measured> {
  const file = join(home.path, `${name}.yaml`);
  const folder = join(home.path, name);
  writeFileSync(file, JSON.stringify({ name, accept_inconclusive: true, ...scenario }));
  const { exitCode, stdout, stderr } = await home.kvctl([
    'run',
    file,
    '--initial-warmup',
    `${warmUpWrites}`,
    '--out',
    folder,
    '--no-report',
    '-o',
    'json',
  ]);
  expect(exitCode, stderr).toBe(0);
  const lines = readFileSync(join(folder, 'samples.ndjson'), 'utf8').trim().split('\n');
  const samples: Request[] = lines.map((line) => JSON.parse(line));
  return { result: JSON.parse(stdout), requests: samples.filter(({ phase }) => phase === 'load') };
}

const KEYS = 40;
const READS = { rate: 200, duration: '100ms', read_share: 1, read_from: 'n3', keys: 5 };
const READS_PER_ROW = 20;
/** The writes of a warm-up are acknowledged by n2, long before n3 has them. */
const WARMED = { ...READS, warmup: 5 };

type Sweeps = (
  store: StoreName,
  inOrder: <Value>(values: Value[]) => Value[],
) => { readonly name?: string; readonly [field: string]: unknown }[];

const ORDERS = ['forwards', 'backwards'] as const;

/** Returns the steps in each order, with the order in their names. */
function inBothOrders(store: StoreName, sweeps: Sweeps): object[] {
  return ORDERS.flatMap((order) => {
    const steps = sweeps(store, (values) => (order === 'forwards' ? values : values.toReversed()));
    return steps.map((step) => (step.name === undefined ? step : { ...step, name: `${step.name}-${order}` }));
  });
}

const countedSweeps: Sweeps = (store, inOrder) => {
  return [
    { network: { delay: 1 } },
    { name: 'keys', sweep: { keys: inOrder([5, KEYS]) }, load: READS },
    { name: 'size', sweep: { value_bytes: inOrder([16, 2_000]) }, load: READS },
    { name: 'delay', sweep: { delay: inOrder(['n2=1,n3=250', 'n2=1,n3=150']) }, load: WARMED },
    { network: { delay: 'n2=1,n3=150' } },
    // etcd has only one quorum.
    { name: 'quorum', sweep: { quorum: inOrder(store === 'etcd' ? [1] : [0, 1]) }, load: WARMED },
  ];
};

/** These steps come last, on the same cluster. */
const PROMOTION = [
  { quorum: 1 },
  { network: { delay: 1 } },
  { name: 'promotion', load: { rate: 50, duration: '1s' }, during: [{ at: '100ms', promote: 'n2' }] },
  { kill: 'n3' },
  { name: 'killed', load: { ...READS, duration: '20ms' } },
];

/** Returns the counts of each row of a sweep, by its value. `own` are the reads of a version that no other row of the sweep has read. */
function countsOf({ result, requests }: Measured, step: string) {
  const rows = result.sweeps.find(({ name }) => name === step)?.results ?? [];
  const reads = requests.filter((request) => rows.some(({ row }) => row === request.row));
  const counts = rows.map(({ row, value }) => {
    const ofRow = reads.filter((read) => read.row === row);
    const ofOthers = new Set(reads.filter((read) => read.row !== row).map(({ version }) => version));
    const found = ofRow.filter(({ version }) => version !== null);
    const own = found.filter(({ version }) => !ofOthers.has(version));
    return [value, { found: found.length, stale: ofRow.filter(({ isStale }) => isStale).length, own: own.length }] as const;
  });
  return Object.fromEntries(counts);
}

const DELAY_MS = 200;
/** Less than one further round trip. */
const TOLERANCE_MS = 100;
const WRITES = { writes: 8, concurrency: 4, keys: 10_000 };

const timedSweeps: Sweeps = (store, inOrder) => {
  // The wait lets the messages of the other order leave, because kvctl adds none between steps.
  // MariaDB and etcd acknowledge no write before a follower has it, so only n3 is slow here.
  const staleReads = { writes: 16, nodes: 'n3', after: ['0ms', '300ms'] };
  return [
    { network: { delay: 'n2=1,n3=400' } },
    { quorum: 1 },
    { wait: '2s' },
    { name: 'stale', 'stale-reads': staleReads },
    { name: 'delay', sweep: { delay: inOrder([2_000, DELAY_MS]) }, load: WRITES },
    { name: 'size', sweep: { delay: [DELAY_MS], value_bytes: inOrder([16, 2_000]) }, load: WRITES },
    { name: 'keys', sweep: { keys: inOrder([10_000, 20_000]) }, load: WRITES },
    { name: 'quorum', sweep: { quorum: inOrder(['etcd', 'mariadb'].includes(store) ? [1] : [1, 2]) }, load: WRITES },
  ];
};

describe.for<StoreName>(['sqlite', ...ENGINES])('%s', { timeout: 300_000 }, (store) => {
  const home = sharedHome();
  const cluster = { store, followers: 2, quorum: 1, delay: 1 };
  /** kvctl's own nodes and etcd name their refusals themselves. */
  const refusesLikeDatabase = store !== 'sqlite' && store !== 'etcd';
  const runs = new Map<string, Promise<Measured>>();
  const once = (context: TestContext, name: string, steps: readonly object[], thresholds: object = {}): Promise<Measured> => {
    if (isEngine(store)) requireEngine(context, store);
    const measured = runs.get(name) ?? run(home, name, { cluster, steps, expect: thresholds }, KEYS);
    runs.set(name, measured);
    return measured;
  };
  const counted = (context: TestContext) =>
    refusesLikeDatabase
      ? once(context, 'counted', [...inBothOrders(store, countedSweeps), ...PROMOTION], {
          promotion: ['failed<=50'],
          killed: ['reads_failed>0'],
        })
      : once(context, 'counted', inBothOrders(store, countedSweeps));
  const timed = (context: TestContext) => once(context, 'timed', inBothOrders(store, timedSweeps));

  test.for(['keys', 'size', 'delay', 'quorum'])(
    'in both orders of a sweep of %s, the first reads of a row find its fresh values, as the later ones do',
    async (step, context) => {
      const measured = await counted(context);
      const rows = ORDERS.flatMap((order) => Object.values(countsOf(measured, `${step}-${order}`)));
      const expected = { found: READS_PER_ROW, stale: 0, ...(step === 'size' && { own: READS_PER_ROW }) };
      expect(rows.length).toBeGreaterThanOrEqual(ORDERS.length);
      expect(rows).toMatchObject(rows.map(() => expected));
    },
  );

  if (refusesLikeDatabase) {
    test('a planned promotion and a kill are no failures of the storage', async (context) => {
      const { requests } = await counted(context);
      const errorsIn = (step: string) => [...new Set(requests.flatMap(({ row, error }) => (row === step ? (error ?? []) : [])))];
      expect(['not_leader', 'unreachable', 'quorum_not_met']).toEqual(expect.arrayContaining(errorsIn('promotion')));
      expect(errorsIn('killed')).toEqual(['unreachable']);
    });
  }

  if (!IS_TIMED) return;

  test.for(['delay', 'size', 'keys', 'quorum'])(
    'in both orders of a sweep of %s, the first writes of a row take as long as the later ones',
    async (step, context) => {
      const writes = (await timed(context)).requests.filter(({ row }) => row.startsWith(`${step}-`));
      const byValues = Map.groupBy(writes, ({ row }) => row.slice(row.indexOf(' ') + 1));
      expect(writes).not.toEqual([]);
      for (const [values, own] of byValues) {
        const latencies = own.map(latencyOf);
        expect(Math.max(...latencies) - Math.min(...latencies), `${values}: ${latencies.map(Math.round)}`).toBeLessThan(TOLERANCE_MS);
      }
    },
  );

  test('the first reads of `stale-reads` are as stale as the later ones', async (context) => {
    const { result } = await timed(context);
    expect(result.stale_reads.flatMap(({ points }) => points.map(({ share }) => share))).toEqual([1, 1, 1, 1]);
  });
});

test('a benchmark of etcd signs in once, and etcd refuses none of its writes', async (context) => {
  requireEngine(context, 'etcd');
  const home = homeOfTest();
  const port = await freePorts(20);
  await succeed(home, ...`up --engine etcd --followers 2 --delay 20 --port ${port} --wait-timeout 100s`.split(' '));
  const handled = async (method: string): Promise<number> => {
    const metrics = await (await fetch(`http://127.0.0.1:${databasePortOf(port, 3)}/metrics`)).text();
    const lines = metrics.split('\n').filter((line) => line.startsWith('grpc_server_handled_total') && line.includes(`"${method}"`));
    return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  };
  const [signIns, puts] = [await handled('Authenticate'), await handled('Put')];
  const { stdout, stderr } = await home.kvctl('bench --writes 20 --warmup 10 --initial-warmup 0 -o json'.split(' '));
  expect(stdout, stderr).not.toBe('');
  expect([(await handled('Authenticate')) - signIns, (await handled('Put')) - puts]).toEqual([1, 30]);
});
