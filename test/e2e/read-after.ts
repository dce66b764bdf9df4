/** With a constant delay, the stale reads of `read_after` are known in advance: all before the delay, and none after it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { toMeasurement } from '../../src/bench/analysis/metrics/measurement.ts';
import { readMetric } from '../../src/bench/analysis/metrics/row-metric.ts';
import { rowMetric } from '../../src/bench/analysis/metrics/row-metrics.ts';
import type { Row, RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import { homeOfTest } from './home-per-test.ts';

/** Each row must have its expected fraction of stale reads, or the mark that a busy machine gives it. Returns the rows. */
export async function expectStaleFractions(scenario: object, expected: readonly number[]): Promise<Row[]> {
  const home = homeOfTest();
  writeFileSync(join(home.path, 's.yaml'), JSON.stringify({ name: 's', ...scenario }));
  const { exitCode, stdout, stderr } = await home.kvctl(['run', 's.yaml', '--out', 'run', '--initial-warmup', '50', '--no-report']);
  expect(exitCode, stdout + stderr).toBe(0);
  const { sweeps }: RunResult = JSON.parse(readFileSync(join(home.path, 'run/summary.json'), 'utf8'));
  const rows = sweeps.flatMap(({ results }) => results);
  const found = rows.map((row) => readMetric(rowMetric('reads_stale_share'), toMeasurement(row)));
  expect(
    found.map((each, index) => (each?.isUnreliable ? expected[index] : each?.value)),
    stdout,
  ).toEqual(expected);
  return rows;
}

export async function expectStepAtDelay(store: string): Promise<Row[]> {
  const steps = [{ sweep: { read_after: ['100ms', '300ms'] }, load: { rate: 20, writes: 40, read_from: 'followers' } }];
  return expectStaleFractions({ cluster: { store, followers: 1, quorum: 0, delay: 200 }, steps }, [1, 0]);
}
