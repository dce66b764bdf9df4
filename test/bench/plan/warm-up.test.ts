import { expect, test } from 'vitest';
import { type ClusterExperiment, rowsOf } from '../../../src/bench/plan/plan.ts';
import { fillingOf, warmUpOf } from '../../../src/bench/plan/warm-up.ts';
import { loadScenario } from '../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';

function planOf(step: object | object[], initialWarmUp?: number): ClusterExperiment {
  const loaded = loadScenario(JSON.stringify({ name: 'plan', steps: [step].flat() }));
  const planned = loaded.ok ? planScenario(loaded.value, { clusterName: 'plan', target: null, seed: null }) : loaded;
  if (!planned.ok) throw new Error(planned.message);
  return { ...planned.value, ...(initialWarmUp !== undefined && { initialWarmUp }) };
}

const READS = { read_share: 0.5 };

test.each([
  { of: 'writes alone', step: { load: { keys: 300 } }, writes: 1_500, filledKeys: 0 },
  { of: 'reads', step: { load: { ...READS, keys: 300 } }, writes: 1_500, filledKeys: 300 },
  { of: 'a rising sweep of keys', step: { load: READS, sweep: { keys: [5, 100] } }, writes: 1_500, filledKeys: 100 },
  { of: 'reads in the second row', step: { load: {}, sweep: { read_share: [0, 0.5] } }, writes: 1_500, filledKeys: 10 },
  { of: 'very many keys', step: { load: { ...READS, keys: 9_000 } }, writes: 1_500, filledKeys: 1_500 },
  { of: 'a few large values', step: { load: { ...READS, value_bytes: 100_000 } }, writes: 168, filledKeys: 10 },
  { of: 'many large values', step: { load: { ...READS, keys: 500, value_bytes: 100_000 } }, writes: 500, filledKeys: 500 },
  { of: 'over 256 MiB', step: { load: { ...READS, keys: 500, value_bytes: 1_000_000 } }, writes: 268, filledKeys: 268 },
  {
    of: 'a later large size',
    step: { load: { ...READS, keys: 500 }, sweep: { value_bytes: [0, 1_000_000] } },
    writes: 1_500,
    filledKeys: 268,
  },
  { of: '7 given writes', step: { load: { ...READS, keys: 300 } }, given: 7, writes: 7, filledKeys: 7 },
  { of: '9000 given writes', step: { load: { ...READS, keys: 5_000 } }, given: 9_000, writes: 9_000, filledKeys: 5_000 },
])('the warm-up for $of has $writes writes, which fill $filledKeys keys', ({ step, given, writes, filledKeys }) => {
  expect(warmUpOf(planOf(step, given))).toMatchObject({ maxWrites: writes, filledKeys });
});

test.each([
  { next: { parity: 'now' }, compilesAhead: true },
  { next: { kill: 'n2' }, compilesAhead: undefined },
  { next: { 'stale-reads': { writes: 5 } }, compilesAhead: undefined },
])('a load and then $next compiles ahead: $compilesAhead', ({ next, compilesAhead }) => {
  expect(warmUpOf(planOf([{ load: {} }, next])).rehearsal?.compilesAhead).toBe(compilesAhead);
});

test('the rounds of every cluster have the small values for which their number was chosen', () => {
  const plan = planOf({ load: { writes: 5 }, sweep: { value_bytes: [16, 1_000_000], followers: [1, 2] } });
  const rebuilds = plan.steps.filter((step) => step.kind === 'cluster');
  expect(new Set(rebuilds.map((rebuild) => warmUpOf(plan, rebuild).rehearsal?.round.load.valueBytes))).toEqual(new Set([16]));
});

function fillings(step: object, initialWarmUp?: number) {
  const plan = planOf(step, initialWarmUp);
  return rowsOf(plan).map((row) => fillingOf(plan, row));
}

test('only a row that reads in a sweep of the value size writes its keys again', () => {
  expect(fillings({ load: {}, sweep: { value_bytes: [1, 2], read_share: [0, 0.5] } }).map(({ refill }) => refill)).toEqual([
    null,
    { keys: 10, valueBytes: 1, followsOtherSize: false },
    null,
    { keys: 10, valueBytes: 2, followsOtherSize: true },
  ]);
  expect(fillings({ load: READS, sweep: { keys: [1, 2] } }).map(({ refill }) => refill)).toEqual([null, null]);
});

test('a row knows if the default warm-up fills too few of its keys', () => {
  const step = { load: READS, sweep: { keys: [1_500, 1_501] } };
  expect(fillings(step).map(({ limitedTo }) => limitedTo)).toEqual([undefined, 1_500]);
  expect(fillings(step, 7).map(({ limitedTo }) => limitedTo)).toEqual([undefined, undefined]);
});

test.each([
  { load: { writes: 50, concurrency: 50 }, warning: undefined },
  { load: { writes: 50, concurrency: 51 }, warning: 'concurrency 51 cannot be reached, because the load has only 50 writes' },
  { load: { writes: 50, concurrency: 100, ...READS }, warning: undefined },
  { load: { writes: 50, concurrency: 101, ...READS }, warning: 'the load has only about 100 requests' },
  { load: { writes: 1, concurrency: 100, executor: 'per-vu-iterations' }, warning: undefined },
  { load: { writes: 5, executor: 'ramping-vus', stages: [{ duration: '1s', target: 6 }] }, warning: 'concurrency 6 cannot be reached' },
  { load: { writes: 5 }, warning: undefined },
])('the plan of $load warns: $warning', ({ load, warning }) => {
  expect(planOf({ load }).warnings ?? []).toEqual(warning === undefined ? [] : [expect.stringContaining(warning)]);
});
