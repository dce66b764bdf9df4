/**
 * The simulated delays are random, so their mean in one row (`floor_ms`) differs from the mean that their distributions predict
 * (`model_ms`). This file computes how unusual that difference is, so that a report can attribute it to chance.
 */
import { listDelays, recordedDelays } from '../../../lib/delay-plan.ts';
import { quantileKth } from '../../stats/order-statistic.ts';
import { mean } from '../../stats/statistics.ts';
import type { Row } from '../schemas/result-schema.ts';
import { followersOf, isInterruptedRow } from './row-values.ts';

/** The number of evenly spaced quantiles that stand for the distribution. They give its spread within 1 % for uniform delays. */
const QUANTILES = 100;
/** The leader rounds the delays that it reports, so a smaller distance is not chance. */
const MIN_DISTANCE_MS = 0.01;

/** The writes that failed, or that Ctrl-C cut off, are those with the longest delays. The others are then short, but not by chance. */
export function lacksSlowWrites(row: Row): boolean {
  return row.fails > 0 || isInterruptedRow(row);
}

/** Returns by how many standard errors `floor_ms` differs from `model_ms`; 0 without a model, or if the slowest writes are missing. */
export function samplingErrors(row: Row): number {
  const { model_ms: model, floor_ms: drawn, quorum } = row;
  if (model === null || drawn === null || lacksSlowWrites(row) || Math.abs(drawn - model) < MIN_DISTANCE_MS) return 0;
  // The standard deviation below assumes that all followers took part.
  if (row.parity_at_last_ack.unreachable > 0 || row.cut_off) return 0;
  const delays = listDelays(recordedDelays(row.delay), followersOf(row));
  if (quorum > delays.length) return 0;
  const quantiles = Array.from({ length: QUANTILES }, (_, index) => quantileKth(delays, quorum, (index + 0.5) / QUANTILES));
  const deviation = Math.sqrt(mean(quantiles.map((ms) => (ms - model) ** 2)));
  return deviation < MIN_DISTANCE_MS ? 0 : (Math.abs(drawn - model) / deviation) * Math.sqrt(row.successes);
}
