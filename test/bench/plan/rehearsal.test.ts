import { expect, test } from 'vitest';
import { planExperiment } from '../../../src/bench/plan/command-plans.ts';
import { LAB_LOAD } from '../../../src/bench/plan/load.ts';
import { isSteady } from '../../../src/bench/plan/rehearsal.ts';
import { warmUpOf } from '../../../src/bench/plan/warm-up.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';

test.each([
  { of: 'lab-4', maxWrites: 51_500 },
  { of: 'a fifth of lab-4', load: { writes: 2_000 }, maxWrites: 11_500 },
  { of: 'a short run', load: { writes: 900 }, maxWrites: 1_500 },
  { of: 'a very long run', load: { writes: 1_000_000 }, maxWrites: 101_500 },
  { of: 'five rows of 2 s', load: { executor: 'constant-vus' as const, writes: null, durationMs: 2_000 }, maxWrites: 11_500 },
  { of: 'the default delays', cluster: { delay: '0-1000' }, maxWrites: 1_500 },
  { of: 'a sweep in which only quorum 1 has a short delay', cluster: { delay: '100,n2=0' }, maxWrites: 11_500 },
  { of: 'twenty values of 1 MB', load: { writes: 20, valueBytes: 1_000_000 }, maxWrites: 17 },
  { of: 'many values of 100 KB', load: { valueBytes: 100_000 }, maxWrites: 168 },
  { of: 'a database', cluster: { store: 'redis' }, maxWrites: 2_000 },
  { of: 'an explicit --initial-warmup', given: { initialWarmUp: 1_500 }, maxWrites: 1_500 },
])('the warm-up of $of has at most $maxWrites writes', ({ cluster, load, given, maxWrites }) => {
  const spec = parseSpec({ name: 'test', delay: '0.1-1.0', ...cluster });
  const options = { quorums: null, delay: null, seed: 1, load: { ...LAB_LOAD, writes: 10_000, concurrency: 20, ...load } };
  const planned = planExperiment({ cluster: { kind: 'temporary', spec }, ...options });
  expect(planned.ok && warmUpOf({ ...planned.value, ...given }).maxWrites).toBe(maxWrites);
});

test.each([
  { of: 'the default delays', compilesAhead: true },
  { of: 'the delays of a lab', cluster: { delay: '10-150' }, load: { concurrency: 12 }, compilesAhead: true },
  { of: 'a sweep in which quorum 1 has a short delay', cluster: { delay: '100,n2=0' }, compilesAhead: false },
  { of: 'a load that keeps the processors busy', cluster: { delay: '100' }, load: { concurrency: 500 }, compilesAhead: false },
  { of: 'a load with reads', load: { readShare: 0.5 }, compilesAhead: false },
  { of: 'a database', cluster: { store: 'redis' }, compilesAhead: false },
  { of: 'an explicit --initial-warmup', given: { initialWarmUp: 1_500 }, compilesAhead: false },
])('the cluster of $of compiles ahead: $compilesAhead', ({ cluster, load, given, compilesAhead }) => {
  const spec = parseSpec({ name: 'test', ...cluster });
  const planned = planExperiment({
    cluster: { kind: 'temporary', spec },
    quorums: null,
    delay: null,
    seed: 1,
    load: { ...LAB_LOAD, ...load },
  });
  expect(planned.ok ? (warmUpOf({ ...planned.value, ...given }).rehearsal?.compilesAhead ?? false) : planned).toBe(compilesAhead);
});

test.each([
  { rates: [100, 100, 100], steady: false },
  { rates: [100, 90, 102, 101], steady: true },
  { rates: [100, 110, 90, 90], steady: false },
  { rates: [100, 102, 104, 106, 108], steady: false },
])('the rates $rates are steady: $steady', ({ rates, steady }) => {
  expect(isSteady(rates)).toBe(steady);
});
