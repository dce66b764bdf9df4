/**
 * Sentences about latency: the conclusion of a sweep, and why the latency rises with the quorum.
 *
 * They word the `SweepFacts` of sweep-analysis.ts:
 * - `measured` are the rows in which a write succeeded. `compared` are those of them with a reliable mean, or all if fewer than two have
 *   one.
 * - `ends` are the rows of the lowest and the highest quorum. `changeMs` is the difference of their means, and `noiseMs` its uncertainty.
 * - `trend` is the direction of that change; it is `undecided` if the noise is too large to tell.
 * - `exception` is a pair of neighbouring rows that contradicts the trend.
 */

import { capitalised } from '../../../lib/text.ts';
import { NEARLY_EQUAL } from '../../analysis/metrics/noise.ts';
import { isUntimed } from '../../analysis/rows/row-values.ts';
import { latencyText, ms, msRange } from '../format.ts';
import type { MeasuredRow, SweepFacts } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../tables/table.ts';

/**
 * Returns how the latency changes with the quorum, and then the exception that limits this statement.
 * @param sampleOption the setting that makes the means more precise
 * @param place words like `in "slow"`, if the run has other sweeps
 */
export function explainConclusion(facts: SweepFacts, sampleOption = '--writes', place = ''): readonly [string, ...string[]] {
  const { rows, trend } = facts;
  // An unreliable row has its own advice.
  const advice =
    trend === 'undecided' && rows.every(({ caveats }) => caveats.length === 0)
      ? `: increase ${facts.isSeries ? '--runs' : sampleOption}`
      : '';
  const statement = conclusion(facts);
  return [capitalised(`${place === '' ? '' : `${place}, `}${statement}${advice}.`), ...exceptionText(facts)];
}

/** Returns the conclusion as the title of a plot. */
export function describeTrend(facts: SweepFacts): string {
  return capitalised(conclusion(facts));
}

/** Returns a sentence about the rows that contradict what the first and the last row show; nothing if all rows agree. */
function exceptionText({ exception, name }: SweepFacts): string[] {
  if (exception === null) return [];
  const [from, to] = exception;
  const changeMs = to.avg_latency_ms - from.avg_latency_ms;
  return [`However, at ${name([to])} a write takes ${ms(Math.abs(changeMs))} ${changeMs > 0 ? 'more' : 'less'} than at ${name([from])}.`];
}

/** Returns the conclusion, which begins with a small letter. It names no cause, because a mean does not show one. */
function conclusion(facts: SweepFacts): string {
  const { ends, compared, trend, noiseMs, name } = facts;
  const [only] = compared;
  const meanText = (row: MeasuredRow): string => latencyText(row.avg_latency_ms) + (row.verdict === 'ok' ? '' : ` (${CAVEAT_MARK})`);
  const meanAt = (row: MeasuredRow): string => `${meanText(row)} at ${name([row])}`;
  if (facts.rows.length > 0 && facts.rows.every(({ requests }) => requests === 0)) return 'no write was made';
  if (facts.isSeries && facts.rows.every(isUntimed)) return 'the writes were not timed: the report of each run says why';
  if (only === undefined) return 'no write succeeded at any quorum';
  if (ends === null) return `at ${name([only])} a write takes ${meanText(only)} on average`;
  const span = `from ${meanAt(ends[0])} to ${meanAt(ends[1])}`;
  switch (trend) {
    case 'rising':
      return `the mean latency rises ${span}`;
    case 'falling':
      return `the mean latency falls ${span}`;
    case 'flat':
      // A rise beyond the noise also counts as flat if it is far smaller than the rise that the delays predict.
      if (Math.abs(facts.changeMs) > noiseMs) return `the mean latency hardly rises ${span}${predictedChangeClause(facts)}`;
      return `the mean latency is the same within the noise${predictedChangeClause(facts)}: ${ends.map(meanAt).join(' and ')}`;
    default:
      return `${facts.isSeries ? 'these runs do' : 'this run does'} not show whether the mean latency changes ${span}`;
  }
}

/**
 * Returns a clause with the change that the delays predict, for a run whose latency was flat. It is empty unless the predicted change is
 * notable, and differs from the measured change by more than the noise.
 */
function predictedChangeClause({ changeMs, noiseMs, expectedChangeMs, ends }: SweepFacts): string {
  if (expectedChangeMs === null || Math.abs(expectedChangeMs - changeMs) <= noiseMs) return '';
  const isNotable = Math.abs(expectedChangeMs) > NEARLY_EQUAL * (ends?.[0].avg_latency_ms ?? 0);
  return isNotable ? `, although the delays predict a change of ${ms(Math.abs(expectedChangeMs))}` : '';
}

/**
 * Explains the model of a sweep of the quorum. Returns null unless the rows have a model with delays. A disturbance only adds to a latency,
 * so a mean below its floor shows that the leader does not wait as the model says.
 */
export function explainModel(facts: SweepFacts): string | null {
  const { isQuorumSweep, measured } = facts;
  if (!isQuorumSweep || measured.length < 2 || !measured.some(({ model_ms: model }) => (model ?? 0) > 0)) return null;
  if (measured.some(({ overhead_ms: overhead }) => overhead !== null && overhead.mean < 0)) return null;
  return (
    'The leader sends a write to all followers at once, and acknowledges it when k of them have stored it. ' +
    `So at quorum k, a write waits for the k-th smallest of its simulated delays.${slopeText(facts)}` +
    (isTooDisturbed(facts) ? ' This run was too disturbed to confirm the model.' : '')
  );
}

/** Returns true if the simulated delays are the cause of a rise: each mean must be at least its floor, which the drawn delays alone cost. */
export function risesByDelays(facts: SweepFacts): boolean {
  const { trend, expectsRise, compared, isQuorumSweep } = facts;
  const areAllAtLeastFloor = compared.every(({ overhead_ms: overhead }) => overhead !== null && overhead.mean >= 0);
  return isQuorumSweep && trend === 'rising' && expectsRise && areAllAtLeastFloor && !isTooDisturbed(facts);
}

/** A busy machine adds to each write, but the means still confirm the model while they follow it, and consist mostly of the delays. */
function isTooDisturbed({ isUnreliable, compared, trend, expectsRise }: SweepFacts): boolean {
  const areMostlyDelays = compared.every(({ fails, floor_ms: drawn, avg_latency_ms: mean }) => fails === 0 && (drawn ?? 0) > mean / 2);
  return isUnreliable && !(areMostlyDelays && (trend === 'rising') === expectsRise);
}

/**
 * Explains the slope of the model if all followers have the same uniform delay. With 0-600 ms and 5 followers, the model is 100 ms at
 * quorum 1, 200 ms at quorum 2, and so on. Returns an empty text for other delays.
 */
function slopeText({ compared, followers, result }: SweepFacts): string {
  // A delay that is no plain range like `0-600` makes the step NaN, so that no quorum above 0 is on the line.
  const [low = Number.NaN, high = Number.NaN] = result.cluster.delay.split('-').map(Number);
  const stepMs = (high - low) / (followers + 1);
  const isOnLine = ({ quorum, model_ms: model }: MeasuredRow): boolean =>
    quorum === 0 || Math.abs((model ?? 0) - low - quorum * stepMs) < stepMs / 100;
  if (followers < 2 || !compared.every(isOnLine)) return '';
  return ` On average, ${followers} random delays divide ${low} to ${high} ms into ${followers + 1} equal steps, so the model adds ${ms(stepMs)} per follower.`;
}

/** Says that replication took equally long at every quorum. Returns null unless all rows show that. */
export function explainReplication({ rows, isQuorumSweep }: SweepFacts): string | null {
  if (!isQuorumSweep || rows.length < 2) return null;

  // The mean of a row is incomplete if a follower had not yet acknowledged a write when the trace was read (`replication_unacked`).
  const means = rows.flatMap((row) => (row.replication_ms === null || row.replication_unacked > 0 ? [] : [row.replication_ms.mean]));
  if (means.length < rows.length) return null;

  const [least, most] = [Math.min(...means), Math.max(...means)];
  if (most - least > NEARLY_EQUAL * most) return null;
  return `Replication to a follower took ${msRange(means)} on average at every quorum.`;
}

export function explainQuorumZero({ measured, isQuorumSweep }: SweepFacts): string | null {
  if (!isQuorumSweep || !measured.some((row) => row.quorum === 0)) return null;
  return 'Quorum 0 is asynchronous replication: a write that only the leader has is lost if the leader fails.';
}
