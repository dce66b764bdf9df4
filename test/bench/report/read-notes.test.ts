import { expect, test } from 'vitest';
import type { ReadResult, Workload } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { readNotes } from '../../../src/bench/report/tables/read-notes.ts';
import { makeBenchRun } from './run-fixture.ts';

const { result } = makeBenchRun({ quorums: [1], readShare: 0.5 });
const SWEEP = result.sweeps[0]!;
const ROW = SWEEP.results[0]!;

test.each<[string, Partial<ReadResult>, Partial<Workload>, string[]]>([
  ['a long load with a rate', {}, {}, []],
  ['a load whose reads mostly found no value', { without_value: 51 }, {}, ['--warmup']],
  ['a load that lasts twice its lag', { span_ms: 1_000 }, {}, ['--duration']],
  ['a load without a rate', {}, { loop: 'closed' }, ['--rate']],
  ['a short load without a rate that reads at the leader', { span_ms: 1_000 }, { loop: 'closed', read_from: 'leader' }, []],
])('the notes on %s name what to change', (_, ofReads, ofWorkload, options) => {
  const reads = { ...ROW.reads!, successes: 100, stale: 10, span_ms: 10_000, ...ofReads };
  const row = { ...ROW, reads, reads_by_node: [{ ...reads, node: 'n2' }], lag: [{ node: 'n2', max_ms: 500, has_gaps: false }] };
  const workload: Workload = { ...SWEEP.workload, loop: 'open', read_from: 'followers', ...ofWorkload };
  const conditions = { ...ROW.conditions, read_from: workload.read_from };
  const notes = readNotes({ ...result, sweeps: [{ ...SWEEP, workload, results: [{ ...row, conditions }] }] });
  expect(notes).toEqual(options.map((option) => expect.stringContaining(option)));
});

test('the reads of own writes that a failover has lost get no advice on keys', () => {
  const reads = { ...ROW.reads!, successes: 8, stale: 0, without_value: 8, late: 0 };
  const row = { ...ROW, reads, lost: 8, load: { ...ROW.load, has_actions: true } };
  expect(readNotes({ ...result, sweeps: [{ ...SWEEP, results: [row] }] })).toEqual([expect.stringMatching(/^A read of a lost write/)]);
});
