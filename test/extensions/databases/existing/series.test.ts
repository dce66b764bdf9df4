/** A series of runs on an existing database. */
import { expect, test } from 'vitest';
import { poolRuns } from '../../../../src/bench/analysis/pool-runs.ts';
import { INTERRUPTED, type RunResult } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { seriesSpread } from '../../../../src/bench/report/exports/series-rows.ts';
import { withFacts } from '../../../../src/bench/report/kinds/run-kind.ts';
import { DATABASE_RUN } from '../../../../src/extensions/databases/existing/run-kind.ts';
import { makeBenchRun } from '../../../bench/report/run-fixture.ts';

test('the levels of synchronous_commit of an existing database follow the quorums, without an interrupted one', () => {
  const runs = [4, 6, 1].map((avg_latency_ms): RunResult => {
    const result = makeBenchRun({ quorums: [1], writes: 20 }).result;
    const level = { level: 'on', requests: 20, successes: 19, avg_latency_ms, ci95_ms: null, median_latency_ms: 5, p95_latency_ms: 8 };
    const about = { address: 'db1', version: 'PostgreSQL 18', replicas: [], forecast: [1], compared: [], limits: [] };
    const step = { ...result.steps[0]!, step: 'synchronous_commit=on', detail: avg_latency_ms === 1 ? INTERRUPTED : '' };
    return { ...result, steps: [...result.steps, step], database: { ...about, commit_levels: [level] } };
  });
  const spread = seriesSpread(poolRuns(runs.map((run) => withFacts(run, DATABASE_RUN))));
  expect(spread.map(({ row }) => row)).toEqual(['quorum=1', 'synchronous_commit=on']);
  expect(spread[1]).toMatchObject({
    means_ms: [4, 6],
    mean_ms: 5,
    lowest_ms: 4,
    highest_ms: 6,
    inconclusive: 0,
    fails: 2,
    runs_left_out: 1,
  });
});
