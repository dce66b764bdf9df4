/** Sentences about latency: the conclusion of a sweep, and why the latency rises with the quorum. */

import { capitalised, count, list } from '../../../lib/text.ts';
import { ms, msRange } from '../format.ts';
import { type Facts, type MeasuredRow, NEARLY_EQUAL, type SweepStep } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../table.ts';

interface Wording {
  /** Begins the first sentence, like `with n4 down`; may be empty. */
  readonly context: string;
  /** The advice if the run is too short to show a change. */
  readonly moreWrites: string;
  /** False if another sentence has the number of failed writes. */
  readonly countsFailures: boolean;
}

const OF_BENCH: Wording = { context: '', moreWrites: 'increase --writes', countsFailures: true };

/** Returns how the latency changes, and then what limits that statement: failed writes and exceptions. */
export function explainConclusion(
  facts: Facts,
  { context, moreWrites, countsFailures }: Wording = OF_BENCH,
): readonly [string, ...string[]] {
  const { rows, measured, isUnreliable } = facts;
  const [fails, requests] = [rows.reduce((sum, row) => sum + row.fails, 0), rows.reduce((sum, row) => sum + row.requests, 0)];
  const text = `${context === '' ? '' : `${context}, `}${conclusion(facts, moreWrites)}`;
  return [
    isUnreliable ? `Inconclusive: ${text}` : capitalised(text),
    ...(!countsFailures || fails === 0 || measured.length === 0 ? [] : [`${fails} of ${count(requests, 'write')} failed.`]),
    ...exceptionText(facts),
    ...quorumText(facts),
  ];
}

/** Says if the rows of another sweep have different quorums, as with fewer followers than the quorum asks for. */
function quorumText({ measured, isQuorumSweep, name }: Facts): string[] {
  const groups = [...Map.groupBy(measured, ({ quorum }) => quorum)];
  if (isQuorumSweep || groups.length < 2) return [];
  return [`The write quorum is not the same: ${list(groups.map(([quorum, rows]) => `${quorum} with ${name(rows)}`))}.`];
}

/** Returns a sentence about the rows that contradict what the first and the last row show; nothing if all rows agree. */
function exceptionText({ exception, name }: Facts): string[] {
  if (exception === null) return [];
  const [from, to] = exception;
  const changeMs = to.avg_latency_ms - from.avg_latency_ms;
  return [`However, at ${name([to])} a write takes ${ms(Math.abs(changeMs))} ${changeMs > 0 ? 'more' : 'less'} than at ${name([from])}.`];
}

/** Returns the conclusion, which begins with a small letter. It names no cause, because a mean does not show one. */
function conclusion(facts: Facts, moreWrites: string): string {
  const { ends, isQuorumSweep, compared, trend, noiseMs, name } = facts;
  const [only] = compared;
  if (facts.rows.length > 0 && facts.rows.every(({ requests }) => requests === 0)) return 'no write was made.';
  if (only === undefined) return `no write succeeded ${isQuorumSweep ? 'at any quorum' : 'in any row'}.`;
  if (ends === null) return `at ${name([only])} a write takes ${ms(only.avg_latency_ms)} on average.`;
  const span = `from ${meanText(facts, ends[0])} to ${meanText(facts, ends[1])}`;
  switch (trend) {
    case 'rising':
    case 'falling': {
      const direction = trend === 'rising' ? 'rises' : 'falls';
      return `the mean latency ${typeof ends[0].x === 'string' ? 'ranges' : direction} ${span}.`;
    }
    case 'flat':
      return Math.abs(facts.changeMs) > noiseMs
        ? `the mean latency hardly rises ${span}${expectation(facts)}.`
        : `the mean latency is the same within the noise${expectation(facts)}: ${ends.map((row) => meanText(facts, row)).join(' and ')}.`;
    default: {
      // An unreliable row has its own advice.
      const advice = facts.rows.some(({ caveats }) => caveats.length > 0) ? '' : `: ${moreWrites}`;
      return `this run does not show whether the mean latency changes ${span}${advice}.`;
    }
  }
}

/** Returns `86.0 ms at quorum 1`. */
function meanText(facts: Facts, row: MeasuredRow): string {
  return `${ms(row.avg_latency_ms)}${caveatSuffix(facts, [row])} at ${facts.name([row])}`;
}

/** Marks a figure of a quorum sweep that rests on an unreliable mean, unless the whole statement is called inconclusive. */
export function caveatSuffix({ isQuorumSweep, isUnreliable }: Facts, rows: readonly MeasuredRow[]): string {
  return isQuorumSweep && !isUnreliable && rows.some(({ verdict }) => verdict !== 'ok') ? ` (${CAVEAT_MARK})` : '';
}

/** Returns the change that the delays predict, if the run would have shown it. */
function expectation({ changeMs, noiseMs, expectedChangeMs, ends }: Facts): string {
  if (expectedChangeMs === null || Math.abs(expectedChangeMs - changeMs) <= noiseMs) return '';
  const isNotable = Math.abs(expectedChangeMs) > NEARLY_EQUAL * (ends?.[0].avg_latency_ms ?? 0);
  return isNotable ? `, although the delays predict a change of ${ms(Math.abs(expectedChangeMs))}` : '';
}

/** Returns a clause like `quorum 5 usually waits for n6, and takes 553 ms more than quorum 4`. */
export function describeStep({ from, to, changeMs, waitsFor }: SweepStep): string {
  return `quorum ${to} ${waitsFor === null ? '' : `usually waits for ${waitsFor}, and `}takes ${ms(changeMs)} more than quorum ${from}`;
}

/** Explains the rise by the order of the delays, if the latencies were those of the delays: at least their floor, and close to it. */
export function explainRise(facts: Facts): string | null {
  const { trend, expectsRise, compared, isQuorumSweep, isUnreliable } = facts;
  const followsDelays = compared.every(({ overhead_ms: overhead }) => overhead !== null && overhead.mean >= 0);
  // A busy machine adds to each write, but the delays still explain the rise while they are most of the latency.
  const isDistorted =
    isUnreliable && !compared.every(({ fails, floor_ms: drawn, avg_latency_ms: mean }) => fails === 0 && (drawn ?? 0) > mean / 2);
  if (!isQuorumSweep || trend !== 'rising' || !expectsRise || isDistorted || !followsDelays) return null;
  return (
    'The leader sends a write to all followers at once, and acknowledges it when k of them have stored it. ' +
    `So at quorum k, a write waits for the k-th smallest of its simulated delays.${slopeText(facts)}`
  );
}

/** Explains why the model is a straight line, if it is that of one uniform delay for all followers. */
function slopeText({ compared, followers, result }: Facts): string {
  const [low = Number.NaN, high = Number.NaN] = result.cluster.delay.split('-').map(Number);
  const stepMs = (high - low) / (followers + 1);
  const isOnLine = ({ quorum, model_ms: model }: MeasuredRow): boolean =>
    quorum === 0 || Math.abs((model ?? 0) - low - quorum * stepMs) < stepMs / 100;
  if (followers < 2 || !compared.every(isOnLine)) return '';
  return ` On average, ${followers} random delays divide ${low} to ${high} ms into ${followers + 1} equal steps, so the model adds ${ms(stepMs)} per follower.`;
}

export function explainReplication({ rows, isQuorumSweep }: Facts): string | null {
  const means = rows.flatMap((row) => (row.replication_ms === null || row.replication_unacked > 0 ? [] : [row.replication_ms.mean]));
  const [least, most] = [Math.min(...means), Math.max(...means)];
  if (!isQuorumSweep || means.length < Math.max(2, rows.length) || most - least > NEARLY_EQUAL * most) return null;
  return `Replication to a follower took ${msRange(means)} on average at every quorum.`;
}

export function explainQuorumZero({ measured, isQuorumSweep }: Facts): string | null {
  if (!isQuorumSweep || !measured.some((row) => row.quorum === 0)) return null;
  return 'Quorum 0 is asynchronous replication: a write that only the leader has is lost if the leader fails.';
}
