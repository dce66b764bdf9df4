import { expect, test } from 'vitest';
import { poolRuns } from '../../../src/bench/analysis/pool-runs.ts';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { type Spread, seriesSpread } from '../../../src/bench/report/exports/series-rows.ts';
import { makeBenchRun } from '../report/run-fixture.ts';

function runWith(override: (row: Row) => Partial<Row>, quorums = [1, 3]): RunResult {
  return makeBenchRun({ quorums, writes: 20, readShare: 0.5, override }).result;
}

function spreadOfRuns(runs: readonly RunResult[]): Spread[] {
  return seriesSpread(poolRuns(runs));
}

const CUT_SHORT = reliabilityOf([{ code: 'interrupted' }]);

test('runs that differ are compared by their means, row by row', () => {
  const runs = [10, 20, 30].map((mean) => runWith(() => ({ avg_latency_ms: mean, verdict: mean === 10 ? 'inconclusive' : 'ok' })));
  const [first, second] = spreadOfRuns(runs);
  // The mean is 20, the standard deviation 10 and t 4.30265, so the interval is 20 ± 4.30265 * 10 / sqrt(3).
  const high = expect.closeTo(44.8414, 3);
  expect(first).toMatchObject({ row: 'quorum=1', means_ms: [10, 20, 30], mean_ms: 20, lowest_ms: 10, highest_ms: 30, inconclusive: 1 });
  expect(first).toMatchObject({ ci95_ms: [0, high], ci95_low_ms: 0, ci95_high_ms: high });
  expect(second?.row).toBe('quorum=3');
});

test('failures are added up by their errors', () => {
  const runs = [3, 5].map((fails) => runWith(() => ({ requests: 20, successes: 20 - fails, fails, errors: { quorum_not_met: fails } })));
  expect(spreadOfRuns(runs)[0]).toMatchObject({ requests: 40, successes: 32, fails: 8, errors: { quorum_not_met: 8 } });
});

test('an interrupted row is left out, and the complete rows of its run are kept', () => {
  const complete = [1260, 1262].map((mean) => runWith(() => ({ avg_latency_ms: mean })));
  const interrupted = runWith(({ quorum }) => (quorum === 1 ? { avg_latency_ms: 1264 } : { avg_latency_ms: 505, ...CUT_SHORT }));
  expect(spreadOfRuns([...complete, interrupted])).toMatchObject([
    { mean_ms: 1262, runs: 3, runs_left_out: 0, runs_compared: 3 },
    { mean_ms: 1261, runs: 2, runs_left_out: 1, runs_compared: 2, inconclusive: 0 },
  ]);
});

test('an interrupted row that no run has completed stays, and is marked', () => {
  const interrupted = runWith(() => ({ avg_latency_ms: 505, ...CUT_SHORT }));
  expect(spreadOfRuns([interrupted])[0]).toMatchObject({ mean_ms: 505, runs_left_out: 0, inconclusive: 1 });
});

test.each<[string, stale: number[], unjudged: number, share: number, low: number | null, high: number | null]>([
  // 0.3 ± 4.30265 * 0.1 / sqrt(3)
  ['that of Student’s t for runs that differ', [20, 30, 40], 0, 0.3, 0.0516, 0.5484],
  // 3.8415 / (300 + 3.8415)
  ['Wilson’s for runs without a stale read', [0, 0, 0], 0, 0, 0, 0.0126],
  ['higher by the reads that were not judged', [20, 30, 40], 10, 0.3, 0.0516, 0.6484],
  ['unknown for one run', [20], 0, 0.2, null, null],
])('the interval of the stale share is %s', (_, counts, unjudged, share, low, high) => {
  const runs = counts.map((stale) => runWith(({ reads }) => ({ reads: { ...reads!, requests: 100, successes: 100, stale, unjudged } })));
  expect(spreadOfRuns(runs)[0]).toMatchObject({
    stale_share: share,
    stale_share_ci95_low: low === null ? null : expect.closeTo(low, 4),
    stale_share_ci95_high: high === null ? null : expect.closeTo(high, 4),
    lower_bounds: unjudged === 0 ? '' : 'reads_stale stale_share',
  });
});
