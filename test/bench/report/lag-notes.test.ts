import { expect, test } from 'vitest';
import type { PeakLag } from '../../../src/bench/analysis/followers/lag.ts';
import { NO_REQUESTS } from '../../../src/bench/analysis/metrics/measurement.ts';
import { rowMetric } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import { metricNotes } from '../../../src/bench/report/tables/metric-notes.ts';

test('a lag of ≥0 ms is explained, and an exact lag, a longer one or that of a dead node is not', () => {
  const notesOn = (lag: PeakLag): string[] => metricNotes(rowMetric('lag_max'), [{ ...NO_REQUESTS, lag }]);
  const polled = { node: 'n2', max_ms: 0, has_gaps: false, poll_ms: 100 };
  expect(notesOn(polled)).toEqual([expect.stringContaining('≥0 ms means that no poll saw a lag')]);
  expect(notesOn({ ...polled, max_ms: 40, away: 'down' })).toEqual([]);
  expect(notesOn({ node: 'n2', max_ms: 0, has_gaps: false })).toEqual([]);
});
