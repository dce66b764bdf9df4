import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { withLoads } from '../../../src/bench/analysis/loads.ts';
import { format3Schema } from '../../../src/bench/run-folder/migration/format-3.ts';
import { migrateSummary } from '../../../src/bench/run-folder/migration/from-format-3.ts';
import { readRun } from '../../../src/bench/run-folder/reader.ts';
import { lookOf, makeRun, makeStale, quorumSweep, singleLoad } from '../report/run-fixture.ts';

test('a phase of a run of the first release begins at the time in its scenario, and not when its action had finished', async () => {
  const { result } = await readRun(join(packageRoot, 'test/released/testdata/runs/scenario'));
  expect(result.timelines?.[0]?.phases.map((phase) => phase.from_ms)).toEqual([0, 200]);
});

test('an older run gets the facts of its loads from names, leaders, comparisons and its plan', () => {
  const { result } = makeRun({
    sweeps: [
      quorumSweep({ name: 'ramp', parameter: 'from', values: ['0s', '2s'], each: () => ({}) }),
      singleLoad('moved', { override: () => ({ leaders: ['n1', 'n2'] }) }),
      singleLoad('dead'),
    ],
    parity: [lookOf('dead quorum=3', 'last ack', 0, [{ node: 'n1', status: 'unreachable' }])],
    staleReads: [makeStale({ name: 'reads quorum=1' }).stale],
  });
  const older = format3Schema.parse({
    ...result,
    sweeps: result.sweeps.map(({ step, is_split, ...sweep }) => ({
      ...sweep,
      results: sweep.results.map(({ value, load, ...row }) => row),
    })),
    stale_reads: result.stale_reads.map(({ step, ...reads }) => reads),
  });
  const run = withLoads(migrateSummary(older, { steps: [{ step: 'ramp', during: [{ atMs: 2000, action: { kind: 'quorum' } }] }] }));
  expect(run.loads).toMatchObject([
    { name: 'ramp', rows: [{ value: '0s' }, { value: '2s' }], has_actions: true, has_new_leader: false, ended_without_leader: false },
    { name: 'moved quorum=3', rows: [{ value: '3' }], has_actions: true, has_new_leader: true, ended_without_leader: false },
    { name: 'dead quorum=3', has_actions: false, has_new_leader: false, ended_without_leader: true },
  ]);
  expect(run.stale_reads).toMatchObject([{ step: 'reads' }]);
});

test.each([
  ['the code that its values explain', 0.9, { code: 'leader_busy' }],
  ['no code if its values explain none', 0.1, { code: 'recorded', text: 'the leader was busy' }],
])('a reason that was stored as a sentence gets %s', (_, busy, caveat) => {
  const override = () => ({ leader_busy: busy, reasons: ['the leader was busy'], caveats: [] });
  const { result } = makeRun({ sweeps: [singleLoad('busy', { override })] });
  expect(migrateSummary(result).sweeps[0]?.results[0]?.caveats).toEqual([caveat]);
});

test('the requests of a load get the quorum that its action had set', async () => {
  const { samples } = await readRun(join(packageRoot, 'test/released/testdata/runs/108c129-scenario'));
  expect([...samples.values()].flat().map(({ quorum }) => quorum)).toEqual([1, 1, 1, 1, 1, 2, 2, 2, 2, 2]);
});

test('a mean that the rule `mean_not_needed` has accepted stays accepted', () => {
  const finding = { kind: 'unreliable_mean', step: 'a', row: 'a', count: 1, text: 'busy' };
  const stored = format3Schema.parse({ ...makeRun().result, findings: [{ ...finding, accepted_by: 'mean_not_needed' }] });
  expect(migrateSummary(stored).findings).toEqual([{ ...finding, accepted_by: 'no_latency_threshold' }]);
});
