import { expect, test } from 'vitest';
import { toMeasurement } from '../../../src/bench/analysis/metrics/measurement.ts';
import { readMetric } from '../../../src/bench/analysis/metrics/row-metric.ts';
import { rowMetric } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import { poolRuns } from '../../../src/bench/analysis/pool-runs.ts';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import { makeRun, singleLoad } from '../report/run-fixture.ts';

const runOn = (machine: string) => {
  const override = () => reliabilityOf(machine === 'busy' ? [{ code: 'machine_busy' }] : []);
  return makeRun({ sweeps: [singleLoad('one', { followers: 2, values: ['1'], writes: 5, override })] }).result;
};

test.each([
  [['idle', 'idle'], false],
  [['idle', 'busy'], true],
  [['busy', 'idle'], true],
])('the values of a series on machines that were %j have the mark of an unreliable value: %s', (machines, isUnreliable) => {
  const [pooled] = poolRuns(machines.map(runOn)).rows;
  const values = ['mean', 'max'].map((name) => readMetric(rowMetric(name), toMeasurement(pooled!.row!)));
  expect(values).toMatchObject([{ isUnreliable }, { isUnreliable }]);
});
