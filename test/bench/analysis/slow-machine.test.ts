/** Which missed thresholds `accept_slow_machine` puts down to the machine. */
import { expect, test } from 'vitest';
import { isMetWhenFaster } from '../../../src/bench/analysis/metrics/metric.ts';
import { STALE_METRICS } from '../../../src/bench/analysis/metrics/step-metrics.ts';
import { parseThreshold } from '../../../src/bench/analysis/metrics/threshold.ts';
import type { StalePoint } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { orUsage } from '../../../src/cli/options/parsers.ts';

test.each([
  ['stale>10', true],
  ['share>0.5', true],
  ['stale>20', false],
  ['share>1', false],
  ['stale==0', false],
  ['share==0', false],
])('a slow machine reads late, which lowers the count of 2 stale reads among 20 as it lowers their fraction: %s', (text, isExcused) => {
  const point = { reads: 20, stale: 2, share: 0.1 } as StalePoint;
  expect(isMetWhenFaster(orUsage(parseThreshold(text, STALE_METRICS)), STALE_METRICS, { ...point, writes: 20 })).toBe(isExcused);
});
