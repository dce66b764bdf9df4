import { expect, test } from 'vitest';
import { ROW_METRICS } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import { parseThresholdWithUnits } from '../../../src/bench/analysis/metrics/threshold-units.ts';
import { parseRowLimit } from '../../../src/cli/options/fail-on.ts';

/** Returns the suggestion in a scenario file, and that of `bench --expect`. */
function suggestionsFor(threshold: string): (string | null)[] {
  return [parseThresholdWithUnits(threshold, ROW_METRICS), parseRowLimit(threshold, '--expect')].map((result) => {
    if (result.ok) throw new Error(`${threshold} was accepted`);
    return /\(Did you mean (.*)\?\)$/.exec(result.message)?.[1] ?? null;
  });
}

test.each([
  ['outage<4s', 'gap'],
  ['write outage < 4s', 'gap'],
  ['in_sync==3', 'level'],
  ['all_in_sync_after<1s', 'settle'],
  ['max_lag<1s', 'lag_max'],
  ['lag<1s', 'lag_max'],
  ['writes/s>100', 'rate'],
  ['stale_reads<5%', 'reads_stale_share'],
  ['mean<2*read_mean', 'reads_mean'],
])('%s uses the heading of a column, so it is refused, and %s is suggested', (threshold, name) => {
  expect(suggestionsFor(threshold)).toEqual([name, name]);
});

test.each(['speed>3', 'parity<lag', 'mean<5%', 'mean'])('%s gets no suggestion', (threshold) => {
  expect(suggestionsFor(threshold)).toEqual([null, null]);
});
