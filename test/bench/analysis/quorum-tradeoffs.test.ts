import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { addTradeoffs } from '../../../src/bench/analysis/quorums/add-tradeoffs.ts';
import { computeTradeoffs, databaseSettings, type MeasuredCost } from '../../../src/bench/analysis/quorums/quorum-tradeoffs.ts';
import { recommend } from '../../../src/bench/analysis/quorums/recommendation.ts';
import { slowFollower } from '../../../src/bench/analysis/quorums/slow-follower.ts';
import type { QuorumTradeoffs, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { recordedDelays } from '../../../src/lib/delay-plan.ts';
import { Prng } from '../../../src/lib/prng.ts';
import type { Sample } from '../../../src/store/client/sample.ts';
import { command, number, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { pairs } from '../../support/datadriven/values.ts';
import { makeBench } from '../report/bench-fixture.ts';
import { makeRun } from '../report/run-fixture.ts';

type Quorum = QuorumTradeoffs['quorums'][number];

/** Returns what the second of two quorums costs more. */
function moreOf(...costs: readonly MeasuredCost[]): NonNullable<Quorum['more']> {
  return computeTradeoffs({ source: 'measured', followers: 3, costs })!.quorums[1]!.more!;
}

/**
 * Returns the latencies of `n` writes at each of `quorums` of three followers. All quorums meet the same delays, of 20 to 60 ms. Each has a machine of its own: what it
 * costs drifts from write to write, as where other programs come and go, by 8 ms on average.
 */
function measuredCosts(n: number, prng: Prng, quorums: readonly number[] = [1, 2]): MeasuredCost[] {
  const draws = Array.from({ length: n }, () => Array.from({ length: 3 }, () => 20 + 40 * prng.next()).sort((a, b) => a - b));
  return quorums.map((quorum) => {
    let load = 0;
    const delays = draws.map((delay) => delay[quorum - 1]!);
    const latencies = delays.map((delay) => {
      load = 0.7 * load - 2.4 * Math.log(1 - prng.next());
      return delay + load;
    });
    return { quorum, latencies, waits: delays };
  });
}

function withoutWaits(costs: readonly MeasuredCost[]): MeasuredCost[] {
  return costs.map(({ waits: _, ...cost }) => cost);
}

/** Returns the share of runs whose interval of the difference holds the true one, which is that of the model: 40 / 4 ms. */
function coverageOf(writes: number, runs: number, change: (costs: MeasuredCost[]) => MeasuredCost[] = (costs) => costs): number {
  const prng = new Prng(11);
  const held = Array.from({ length: runs }, () => moreOf(...change(measuredCosts(writes, prng))).ci95_ms!).filter(
    ([low, high]) => low <= 10 && 10 <= high,
  );
  return held.length / runs;
}

describe('the interval of what a quorum costs more', () => {
  test.each([40, 100, 400])(
    'holds the true difference in about 95 of 100 runs of %d writes, though neighbours are slow together',
    (writes) => {
      const coverage = coverageOf(writes, 600, withoutWaits);
      expect(coverage).toBeGreaterThan(0.925);
      expect(coverage).toBeLessThan(0.97);
    },
  );

  test.each([false, true])(
    'holds it, too, where the machine is slower at one of the quorums, whether that was noticed or not (%s)',
    (isUnreliable) => {
      const prng = new Prng(7);
      const held = Array.from({ length: 1_000 }, () => {
        const [one, two] = measuredCosts(100, prng) as [MeasuredCost, MeasuredCost];
        const busierMs = 20 * prng.next() - 10;
        const latencies = two.latencies.map((latency) => latency! + busierMs);
        return moreOf(one, { ...two, latencies, isUnreliable });
      }).filter(({ ci95_ms }) => ci95_ms![0] <= 10 && 10 <= ci95_ms![1]);
      expect(held.length / 1_000).toBeGreaterThan(0.93);
    },
  );

  test('is missing where there are too few pairs for one', () => {
    expect(moreOf(...measuredCosts(39, new Prng(1)))).toMatchObject({ ci95_ms: null, verdict: 'undecided' });
  });
});

describe('a difference', () => {
  const [one, two] = measuredCosts(100, new Prng(1)) as [MeasuredCost, MeasuredCost];

  test('is that of the two means even if some writes have no partner, and its interval contains it', () => {
    const [fast, slow] = [Array(100).fill(10).fill(500, 0, 50), Array(100).fill(30).fill(null, 0, 50)];
    const more = moreOf({ quorum: 1, latencies: fast }, { quorum: 2, latencies: slow });
    expect(more).toMatchObject({ ms: 30 - 255, ci95_ms: [30 - 255, 20], verdict: 'undecided' });
  });

  test.each([0, 1])('does not exist if load %i had actions', (disturbed) => {
    const costs = [one, two].map((cost, index) => ({ ...cost, isDisturbed: index === disturbed }));
    expect(computeTradeoffs({ source: 'measured', followers: 5, costs })?.quorums.map(({ more }) => more)).toEqual([null, null]);
  });

  test('caused by a busy machine is not certain, because the delays do not explain it', () => {
    const same = { quorum: 1, latencies: one.latencies, waits: one.waits! };
    const slower = { quorum: 2, latencies: one.latencies.map((ms) => ms! + 5), waits: one.waits! };
    const more = { than: 1, ms: expect.closeTo(5, 9), ci95_ms: [0, expect.closeTo(5, 9)], basis: 'writes', verdict: 'undecided' };
    expect(moreOf(same, slower)).toEqual(more);
    expect(moreOf(same, { ...same, quorum: 2 })).toMatchObject({ ms: 0, verdict: 'same' });
  });

  test('with unknown delays has no result on a busy machine', () => {
    const { waits: _, ...unknown } = one;
    const slower = { quorum: 2, latencies: one.latencies.map((ms) => ms! + 5) };
    expect(moreOf(unknown, slower)).toMatchObject({ basis: 'loads', verdict: 'more' });
    expect(moreOf({ ...slower, quorum: 1 }, { ...unknown, quorum: 2 }).verdict).toBe('less');
    expect(moreOf(unknown, { ...slower, isUnreliable: true }).verdict).toBe('undecided');
  });
});

test.each([
  ['postgres', [null, 3, 2, 1]],
  ['redis', [null, 3, 2, 1]],
  ['etcd', [null, 3, 3, 3]],
  ['sqlite', [null, 3, 3, 3]],
] as const)('what each of three followers more buys: a failover without loss needs N - k + 1 of them, and with %s %j', (store, needed) => {
  const costs = [3, 0, 2, 1].map((quorum) => ({ quorum, forecastMs: 10 * quorum }));
  const answer = computeTradeoffs({ source: 'model', followers: 3, costs, store })!;
  const bought = answer.quorums.map(({ quorum, may_be_away: away, lost_alone: lost }) => [quorum, away, lost]);
  expect(bought).toEqual([
    [0, 3, 1],
    [1, 2, 2 / 3],
    [2, 1, 1 / 3],
    [3, 0, 0],
  ]);
  expect(answer.quorums.map(({ takeover_needs }) => takeover_needs)).toEqual(needed);
  expect(answer.quorums.map(({ more }) => more?.ms ?? null)).toEqual([null, 10, 10, 10]);
});

// PostgreSQL 15 took each of these lines, and refused `ANY 0 (*)` and a name with a hyphen that has no quotes.
test('the lines for real databases', () => {
  expect(databaseSettings(2, 5)).toEqual({
    postgresql: "synchronous_standby_names = 'ANY 2 (*)'",
    redis: 'WAIT 2 1000',
    mongodb: 'w: 3, j: true',
  });
  expect(databaseSettings(0, 5)).toEqual({ postgresql: "synchronous_standby_names = ''", redis: null, mongodb: 'w: 1, j: true' });
  // At most seven members of MongoDB vote.
  expect([3, 4].map((quorum) => databaseSettings(quorum, 8).mongodb)).toEqual(['w: "majority", j: true', 'w: 5, j: true']);
});

describe('of a run', () => {
  const { result: answered, samples } = makeBench({ quorums: [1, 3, 2], delay: '0-200', followers: 3 });
  const { answer: _, ...result } = answered;
  const run = makeRun({ sweeps: [] }).result;
  const answerFrom = (requests: readonly (Sample & { row: string })[]): QuorumTradeoffs => {
    const { sweeps }: RunResult = addTradeoffs(
      { ...run, sweeps: [result] },
      Map.groupBy(requests, ({ row }) => row),
    );
    return sweeps[0]!.answer!;
  };

  test('writes are paired by the draws of their delays, in whatever order they are kept', () => {
    const { quorums } = answerFrom(samples);
    expect(quorums.map(({ quorum, more }) => [quorum, more?.than ?? null, more?.verdict])).toEqual([
      [1, null, undefined],
      [2, 1, 'more'],
      [3, 2, 'more'],
    ]);
    // The delays of all quorums are drawn from one seed, so that no write waits for less at the higher one.
    expect(quorums[1]!.more!.ci95_ms![0]).toBeGreaterThan(20);
    // A failed write has no version, so then the order in which the writes were due decides.
    const failing = samples.map((sample) => (sample.index % 9 === sample.quorum ? { ...sample, ok: false, version: null } : sample));
    expect(answerFrom(failing).quorums[1]!.more!.ci95_ms![0]).toBeGreaterThan(20);
    for (const some of [samples, failing]) expect(answerFrom(some.toReversed())).toEqual(answerFrom(some));
  });

  test('what writes wait for row locks counts as a part of the delays', () => {
    const [locked, free] = [5, 1_000].map(
      (keys) => makeBench({ quorums: [1, 2], store: 'postgres', hasRowLocks: true, keys }).result.answer!.quorums[1]!.more!,
    );
    expect(locked!.ci95_ms![0]).toBeGreaterThan(free!.ci95_ms![0] + 50);
  });

  test('the recommended quorum of an existing PostgreSQL has the line and the figures of the chosen setting', () => {
    const replicas = ['a', 'b', 'b'].map((zone, i) => ({ id: `n${i + 2}`, name: `s${i + 1}`, zone, condition: 'streaming' as const }));
    const topology = { source: 'observed', primary: { zone: 'a', is_persistent: true }, replicas } as const;
    const about = { address: 'db1', version: '18', replicas: [], topology, forecast: [1], compared: [], commit_levels: [], limits: [] };
    const sweeps = [{ ...result, cluster: { ...result.cluster, store: 'postgres' as const } }];
    const all = Map.groupBy(samples, ({ row }) => row);
    const { source, recommended, quorums, advice } = addTradeoffs({ ...run, database: about, sweeps }, all).sweeps[0]!.answer!;
    expect([source, recommended, advice?.chosen?.setting]).toEqual(['forecast', 1, { quorum: 1, replicas: ['n3', 'n4'] }]);
    const settings = { postgresql: "synchronous_standby_names = 'ANY 1 (s2, s3)'" };
    expect(quorums[0]).toMatchObject({ ms: advice?.chosen?.ms, may_be_away: 1, survives: 1, settings });
  });

  test('without its requests it still says what a quorum buys', () => {
    expect(answerFrom([]).quorums.map(({ more, may_be_away }) => [more, may_be_away])).toEqual([
      [null, 2],
      [null, 1],
      [null, 0],
    ]);
  });
});

test('noise never raises the recommended quorum, and quorums that are really alike do', () => {
  const prng = new Prng(3);
  const chosenAt = (noiseMs: number) => {
    const latencies = () => Array.from({ length: 60 }, () => 100 + noiseMs * (prng.next() - 0.5));
    const costs = [2, 3].map((quorum) => ({ quorum, latencies: latencies() }));
    return recommend(computeTradeoffs({ source: 'measured', followers: 5, costs })!)!.chosen.quorum;
  };
  expect(new Set(Array.from({ length: 200 }, () => chosenAt(150)))).toEqual(new Set([2]));
  expect(new Set(Array.from({ length: 200 }, () => chosenAt(2)))).toEqual(new Set([3]));
});

const FOLLOWERS = ['n2', 'n3', 'n4', 'n5', 'n6'];

/** `1:100,2:-` has the latency in ms at each quorum of five followers. No write succeeded at a quorum with `-`. */
const recommendCommand = command({
  args: { store: z.enum(['sqlite', 'redis']), latencies: pairs(number, z.union([z.literal('-'), number])) },
  run: ({ store, latencies }) => {
    const costs = latencies.map(([quorum, ms]) => (ms === '-' ? { quorum, latencies: [null] } : { quorum, forecastMs: ms }));
    const answer = computeTradeoffs({ source: 'model', followers: 5, costs, store });
    if (answer === null) return 'no choice';
    const found = recommend(answer);
    return [
      `recommended: ${found?.chosen.quorum ?? 'none'}`,
      ...(found?.alike ?? []).map(({ quorum }) => `about as fast: ${quorum}`),
      ...answer.quorums.flatMap(({ quorum, more }) =>
        more === null ? [] : `from ${more.than} to ${quorum}: ${more.verdict}, ${Number(more.ms.toPrecision(3))} ms`,
      ),
    ].join('\n');
  },
});

const slowFollowerCommand = command({
  args: { delays: text },
  run: ({ delays }) => FOLLOWERS.map((_, i) => slowFollower(i + 1, recordedDelays(delays), FOLLOWERS) ?? 'none').join(', '),
});

goldenTests(import.meta, () => ({ commands: { recommend: recommendCommand, 'slow-follower': slowFollowerCommand } }));
