/** Laws over all entries of ROW_METRICS, so that a new metric cannot forget its bound or the failed requests that it leaves out. */
import { expect, test } from 'vitest';
import { withLoads } from '../../../src/bench/analysis/loads.ts';
import { boundSideOfMetric, doubtsAbout } from '../../../src/bench/analysis/metrics/metric.ts';
import type { RowEvidence, RowMetric } from '../../../src/bench/analysis/metrics/row-metric.ts';
import { ROW_METRICS } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import { type Threshold, termNamed } from '../../../src/bench/analysis/metrics/threshold.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { conclude, describeGot } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { runRows } from '../../../src/bench/report/exports/csv.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { parityOfRuns } from '../../../src/bench/report/tables/parity-table.ts';
import { uncheckedLines } from '../../../src/bench/report/verdict.ts';
import { parseRowLimit } from '../../../src/cli/options/fail-on.ts';
import { orUsage } from '../../../src/cli/options/parsers.ts';
import { makeBenchRun } from '../report/run-fixture.ts';

const BENCH = makeBenchRun({ quorums: [3], readShare: 0.5 });
const SWEEP = BENCH.result.sweeps[0]!;
const EXACT = SWEEP.results[0]!;
const UNJUDGED_READS = { ...EXACT.reads!, requests: 100, successes: 100, stale: 73, unjudged: 5 };
/** Every value that can be a bound is one, and has a number that no other cell has. */
const BOUNDED: Row = {
  ...EXACT,
  lost: 7_001,
  gap: { ms: 7_002, at_ms: 0, is_over: false },
  settle_ms: 973,
  parity_method: { source: 'read', read_after_ms: 973, waited_ms: 973 },
  reads: UNJUDGED_READS,
  lag: [{ node: 'n2', max_ms: 17, has_gaps: false, poll_ms: 100 }],
};

const named = (metrics: readonly RowMetric[]) => metrics.map((metric) => ({ name: metric.names[0], metric }));
const evidenceOf = (row: Row): RowEvidence => ({ row, latencies: [], atLastAck: [], settled: [] });
const runWith = (row: Row): RunResult => ({ ...BENCH.result, sweeps: [{ ...SWEEP, results: [row] }] });
const thresholdOf = (text: string): Threshold => orUsage(parseRowLimit(text, '--expect')).threshold;

function concluded(run: RunResult): RunResult {
  return { ...run, ...conclude(run, { isInterrupted: false, error: null }, { failures: true, inconclusive: false }) };
}

test.each(named(ROW_METRICS.filter(({ bound, column }) => bound && column)))(
  'a bound of $name stays one in CSV, tables and expectations',
  ({ name, metric }) => {
    const found = metric.value(evidenceOf(BOUNDED), 0) as number | { atLeast: number };
    const value = typeof found === 'number' ? found : found.atLeast;
    const bound = metric.bound?.(evidenceOf(BOUNDED));
    const [line] = runRows(runWith(BOUNDED));
    expect(line?.[metric.column!]).toBe(value);
    expect(`${line?.[`${bound?.side}_bounds`]}`.split(' ')).toContain(metric.column);

    const kill = { kind: 'kill', nodes: ['n2'], text: 'kill n2', step: EXACT.row, at_ms: EXACT.began_ms, until_ms: EXACT.ended_ms };
    const report = JSON.stringify(documentOf({ ...BENCH.input, result: { ...runWith(BOUNDED), marks: [kill] } }));
    // A table gives no length of an outage that did not end.
    expect(report).toMatch(name === 'gap' ? /"to the end"/ : new RegExp(`"[≥>≤] ?${value}\\b`));
    expect(report).not.toMatch(new RegExp(`"${value} (%|ms)`));

    const threshold = thresholdOf(`${name}==${value}`);
    const side = boundSideOfMetric(threshold, ROW_METRICS, evidenceOf(BOUNDED));
    expect(describeGot({ step: EXACT.row, threshold: threshold.text, got: value, bound: side, is_met: true })).toMatch(/^[≥≤]/);
    expect(doubtsAbout(threshold, ROW_METRICS, evidenceOf(BOUNDED))).toEqual([bound]);
  },
);

test.each([
  ['reads_stale<75%', 1],
  ['reads_stale<79%', 0],
  ['lag_max<40', 1],
  ['lag_max<2s', 0],
  ['lag_max>10', 0],
  ['lost>0', 0],
  ['settle<2s', 0],
])('the met threshold %s leaves %i doubts', (text, doubts) => {
  expect(doubtsAbout(thresholdOf(text), ROW_METRICS, evidenceOf(BOUNDED))).toHaveLength(doubts);
});

test('followers that could not be compared are not counted as 0, in a run and in a series', () => {
  const row = { ...EXACT, parity_at_last_ack: { ...EXACT.parity_at_last_ack, match: 0, lag: 0, unknown: 5 } };
  expect(termNamed(ROW_METRICS, 'level')?.value(evidenceOf(row), 0)).toBeNull();
  const cells = { replicas_match_at_last_ack: null, replicas_lag_at_last_ack: null, replicas_mismatch_at_last_ack: null };
  expect(runRows(runWith(row))).toMatchObject([cells]);
  const parity = BENCH.result.parity.map((each) => ({ ...each, rows: each.rows.map((node) => ({ ...node, status: 'unknown' as const })) }));
  const series = parityOfRuns(withLoads({ ...runWith(row), parity }).loads);
  expect([...series.values()]).toMatchObject([{ followers: 5, fewestInSync: null, mostInSync: null, comparedRuns: 0 }]);
});

test('the followers of a load that ended without a leader are not counted as 0, in a run and in a series', () => {
  const totals = { ...EXACT.parity_at_last_ack, match: 0, lag: 0, unreachable: 5 };
  const row = { ...EXACT, parity_at_last_ack: totals, load: { ...EXACT.load, ended_without_leader: true } };
  const cells = { replicas_match_at_last_ack: null, replicas_lag_at_last_ack: null, replicas_mismatch_at_last_ack: null };
  expect(runRows(runWith(row))).toMatchObject([cells]);
  const parity = BENCH.result.parity.map((each) => ({ ...each, rows: [{ ...each.rows[0]!, node: 'n1', status: 'unreachable' as const }] }));
  const series = parityOfRuns(withLoads({ ...runWith(row), parity }).loads);
  expect([...series.values()]).toMatchObject([{ followers: 5, fewestInSync: null, mostInSync: null, comparedRuns: 0 }]);
});

test('no follower is in sync if the leader responds and all followers are down', () => {
  const row = { ...EXACT, parity_at_last_ack: { ...EXACT.parity_at_last_ack, match: 0, lag: 0, unreachable: 5 } };
  expect(runRows(runWith(row))).toMatchObject([{ replicas_match_at_last_ack: 0 }]);
});

test('the counts stay if the quorum proves some followers in sync and the others are unknown, as on an existing database', () => {
  const row = { ...EXACT, parity_at_last_ack: { ...EXACT.parity_at_last_ack, match: 3, lag: 0, unknown: 2 } };
  const cells = { replicas_match_at_last_ack: 3, replicas_lag_at_last_ack: 0, replicas_mismatch_at_last_ack: 0 };
  expect(runRows(runWith(row))).toMatchObject([cells]);
});

test('unjudged reads are listed as not checked, and change no verdict', () => {
  const run = concluded(runWith({ ...EXACT, reads: UNJUDGED_READS }));
  expect([run.verdict, uncheckedLines(run)]).toEqual(['ok', [expect.stringContaining('whether more reads were stale')]]);
});

test('a metric that has no value once all its requests have failed declares that it leaves them out', () => {
  const noLatency = { avg_latency_ms: null, median_latency_ms: null, p95_latency_ms: null, p99_latency_ms: null };
  const failedRows = {
    reads: { ...BOUNDED, reads: { requests: 9, successes: 0, fails: 9, ...noLatency } },
    writes: { ...BOUNDED, ...noLatency, successes: 0, max_latency_ms: null, overhead_ms: null, floor_ms: null },
  };
  for (const [requests, row] of Object.entries(failedRows)) {
    const vanished = ROW_METRICS.filter(({ value }) => value(evidenceOf(BOUNDED), 50) !== null && value(evidenceOf(row), 50) === null);
    expect(new Set(vanished.map(({ omitsFailed }) => omitsFailed))).toEqual(new Set([requests]));
  }
});

test.each(named(ROW_METRICS.filter(({ omitsFailed }) => omitsFailed)))(
  'a met limit on $name hides no failed request',
  ({ name, metric }) => {
    const failures = metric.omitsFailed === 'reads' ? { reads: { ...EXACT.reads!, fails: 20 } } : { fails: 20 };
    const row = { ...EXACT, ...failures, load: { ...EXACT.load, has_actions: true } };
    const threshold = metric.hasArgument ? `${name}(50)<9000` : `${name}<9000`;
    const run = concluded({ ...runWith(row), expectations: [{ step: row.row, threshold, got: 0, is_met: true }] });
    expect(run.verdict).toBe(metric.isLatency ? 'inconclusive' : 'ok');
    expect([run.reason, ...uncheckedLines(run)].join()).toMatch(new RegExp(`20 of \\d+ ${metric.omitsFailed} failed`));
  },
);
