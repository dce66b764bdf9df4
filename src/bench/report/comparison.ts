/**
 * The tables of `kvctl compare`, and the sentences that it ends with. analysis/compare/runs.ts decides what counts as a change.
 *
 * It compares run `a` with run `b`. A `MetricComparison` is one metric (stored as `figure`) of one row, such as the mean at quorum 3, with
 * its `change` from a to b. The unit `share` is a fraction, which is shown in %. An *observation* is a difference that is only reported,
 * with both values.
 */

import { capitalised, count, list } from '../../lib/text.ts';
import type { LimitResult } from '../analysis/compare/limits.ts';
import { OBSERVED_METRICS, type ObservedDifference, type ObservedValue } from '../analysis/compare/observations.ts';
import type { FollowerCounts, ParityChange } from '../analysis/compare/parity.ts';
import { COMPARED_FRACTIONS, type MetricComparison } from '../analysis/compare/runs.ts';
import type { RowMetric } from '../analysis/metrics/row-metric.ts';
import { WHOLE_RUN } from '../analysis/verdict/finding.ts';
import { decimalsFor, msRange, signed } from './format.ts';
import { valueText, withMarks } from './metric-text.ts';
import { type ColumnDefinition, type Table, tableOf } from './tables/table.ts';

const COMPARISON_COLUMNS: readonly ColumnDefinition<MetricComparison>[] = [
  { heading: 'row', value: ({ row }) => row },
  {
    heading: 'metric',
    isLabel: true,
    value: ({ figure: metric, unit }) => `${findFractionMetric(metric)?.name ?? metric} ${unit === 'share' ? '%' : unit}`,
  },
  { heading: 'a', isNumber: true, priority: 'high', value: (change) => comparedValueText(change, change.a) },
  { heading: 'b', isNumber: true, priority: 'high', value: (change) => comparedValueText(change, change.b) },
  {
    heading: 'change',
    isNumber: true,
    value: ({ unit, change }) => (change === null ? null : signed(unit === 'share' ? change * 100 : change)),
  },
  { heading: '95 % interval', isNumber: true, value: intervalText },
  {
    heading: 'verdict',
    value: ({ verdict, is_doubted: isUnreliable }) => (isUnreliable && verdict === 'inconclusive' ? 'unreliable' : verdict),
  },
];

/** Returns one row per metric of each row. `differences` are sentences about what else differs between the runs. */
export function comparisonTable(changes: readonly MetricComparison[], differences: readonly string[]): Table {
  const paired = [...new Set(changes.filter((change) => change.is_paired).map(({ row }) => row))];
  const note = `Both runs used the same seed at ${list(paired)}, so each write is compared with the same write of the other run.`;
  const timeoutNotes = changes.some(restsOnTimeouts) ? [TIMEOUT_NOTE] : [];
  return tableOf(COMPARISON_COLUMNS, changes, [...differences, ...(paired.length === 0 ? [] : [note]), ...timeoutNotes]);
}

const TIMEOUT_NOTE = '"at least" counts the time that failed writes waited. The other columns have only the successful writes.';

/** Returns true if timeouts show that a latency grew, and by more than the interval of the successful writes does. */
function restsOnTimeouts({ unit, change, at_least: atLeast, ci95_low: low }: MetricComparison): boolean {
  if (unit !== 'ms' || change === null || atLeast === null || atLeast <= 0) return false;
  return low === null || atLeast > low;
}

/** Words the size of some changes. The change of the successful writes alone can even have the other sign than one with timeouts. */
function sizeText(some: readonly MetricComparison[]): string {
  if (some.some(restsOnTimeouts)) return `at least ${msRange(some.map(({ at_least: atLeast }) => atLeast ?? 0))}`;
  return msRange(some.map(({ change }) => Math.abs(change ?? 0)));
}

/** Formats a value with as many decimals as the larger of the two values needs, so that both can be compared by eye. */
function comparedValueText({ unit, a, b }: MetricComparison, value: number | null): string | null {
  const scale = unit === 'share' ? 100 : 1;
  if (value === null) return null;
  return value === 0 ? '0' : (value * scale).toFixed(decimalsFor(Math.max(a ?? 0, b ?? 0) * scale));
}

function intervalText(comparison: MetricComparison): string | null {
  const { unit, change, ci95_low: low, ci95_high: high } = comparison;
  if (change === null) return null;
  if (restsOnTimeouts(comparison)) return `at least ${signed(comparison.at_least ?? 0)}`;
  const scale = unit === 'share' ? 100 : 1;
  return low === null || high === null ? 'too little data' : `${signed(low * scale)} to ${signed(high * scale)}`;
}

/** Longest list of rows in the sentence. */
const MAX_LISTED_ROWS = 3;

/** Returns the conclusion: which run is slower or loses more, and where they cannot be distinguished. */
export function comparisonSentence(changes: readonly MetricComparison[]): string {
  const means = changes.filter(({ figure: metric }) => metric === 'mean');
  const clauses = [...changes.flatMap(changedFractionClauses), ...judgedMeanClauses(means)];
  // The verdict `inconclusive` covers both a change within the noise and a change that could not be judged at all.
  const inconclusive = means.filter(({ verdict }) => verdict === 'inconclusive');
  const noise = inconclusive.filter((change) => whyNotJudged(change) === null);
  if (noise.length === means.length) {
    // Durability runs measure no latency, and neither do runs in which every write failed.
    const what = means.length === 0 ? 'difference' : 'difference of the mean latency';
    if (clauses.length === 0) clauses.push(`no ${what} is significant`);
  } else if (noise.length > 0) {
    clauses.push(`the difference is not significant at ${rowsText(noise, means)}`);
  }

  const conclusion = clauses.length === 0 ? [] : [list(clauses)];
  const sentences = [...conclusion, ...unjudgedMeanSentences(inconclusive, means), ...worsePercentiles(changes, means)];
  return sentences.map((text) => `${capitalised(text)}.`).join(' ');
}

/** Says in which rows the mean latency is worse, better or the same. */
function judgedMeanClauses(means: readonly MetricComparison[]): string[] {
  const { worse, better, same } = Object.groupBy(means, ({ verdict }) => verdict);
  const clauses: string[] = [];
  if (worse) clauses.push(`run b is slower by ${sizeText(worse)} on average at ${rowsText(worse, means)}`);
  if (better) clauses.push(`run b is faster by ${sizeText(better)} on average at ${rowsText(better, means)}`);
  if (same) clauses.push(`the mean latency is the same at ${rowsText(same, means)}`);
  return clauses;
}

/** Returns a sentence for each reason why means could not be judged. Changes within the noise have no such reason, and are left out. */
function unjudgedMeanSentences(inconclusive: readonly MetricComparison[], means: readonly MetricComparison[]): string[] {
  return [...Map.groupBy(inconclusive, whyNotJudged)].flatMap(([why, some]) => {
    if (why === null) return [];
    const where = some.length === means.length ? '' : ` at ${rowsText(some, means)}`;
    return [`the mean latency has no verdict${where}, because ${why}`];
  });
}

function changedFractionClauses({ figure: metric, row, verdict, change }: MetricComparison): string[] {
  const fraction = findFractionMetric(metric);
  if (fraction === undefined || change === null || verdict === 'same' || verdict === 'inconclusive') return [];
  const direction = change > 0 ? 'more' : 'fewer';
  return [`run b has ${direction} ${fraction.noun} at ${row}`];
}

/** Names the percentiles that got worse in rows whose mean did not. */
function worsePercentiles(changes: readonly MetricComparison[], means: readonly MetricComparison[]): string[] {
  const rows = means.filter(({ verdict }) => verdict !== 'worse').map(({ row }) => row);
  const worse = changes.filter(({ row, unit, verdict }) => unit === 'ms' && verdict === 'worse' && rows.includes(row));
  const parts = [...Map.groupBy(worse, ({ figure: metric }) => metric)].map(
    ([metric, some]) => `${metric} is higher by ${sizeText(some)} at ${rowsText(some, means)}`,
  );
  return parts.length === 0 ? [] : [`in run b, ${list(parts)}`];
}

/** Returns the line for a limit that is broken or undecided. */
export function limitWarning({ limit, change, verdict, fails }: LimitResult): string {
  const start = `limit ${verdict}: ${limit} in ${change.row}`;
  if (verdict !== 'undecided') return start;
  if (!fails) return `${start} passes, because the measured change is within it, although ${whyNotJudged(change) ?? whyTooWide(change)}`;
  return `${start} could not be checked, because ${whyNotJudged(change) ?? whyTooWide(change)}`;
}

function whyTooWide(change: MetricComparison): string {
  const { unit, at_most: atMost, ci95_high: high } = change;
  const isRaisedByTimeouts = unit === 'ms' && (restsOnTimeouts(change) || (atMost ?? -Infinity) > (high ?? Infinity));
  if (isRaisedByTimeouts) return 'writes failed, and the time that they waited counts, too';
  return `the change may be anything from ${intervalText(change)} ${unit === 'ms' ? 'ms' : 'points'}`;
}

/** Returns why a change has no verdict; null if only the width of its interval is the reason. */
function whyNotJudged({ a, b, ci95_low: low, doubted_run: run }: MetricComparison): string | null {
  if (a === null || b === null) return `no write of run ${a === null ? 'a' : 'b'} succeeded`;
  if (low === null) return 'there are too few writes or runs';
  if (run === null) return null;
  return run === 'both' ? 'both runs are unreliable' : `run ${run} is unreliable`;
}

/** Returns a sentence for each metric, about the row in which it differs most. */
export function observationSentences(differences: readonly ObservedDifference[]): string[] {
  const distance = ({ a, b }: ObservedDifference): number => Math.abs((b?.value ?? 0) - (a?.value ?? 0));
  return OBSERVED_METRICS.flatMap((metric) => {
    const ofMetric = differences.filter((each) => each.figure === metric.observedAs);
    const [largest, ...others] = ofMetric.toSorted((x, y) => distance(y) - distance(x));
    if (largest === undefined) return [];
    const further = others.length === 0 ? '' : ` (the largest difference of ${others.length + 1} rows)`;
    const place = largest.row === WHOLE_RUN ? 'of all steps' : `at ${largest.row}`;
    return `${metric.title} ${place}: ${observedText(largest.a, metric)} in a, ${observedText(largest.b, metric)} in b${further}.`;
  });
}

function observedText(observed: ObservedValue | null, metric: RowMetric): string {
  if (observed === null) return 'not measured';

  const bound = observed.bound && { side: observed.bound };
  return withMarks(valueText(metric, { value: observed.value, bound }), { isUnreliable: observed.is_unreliable });
}

const PARITY_COLUMNS: readonly ColumnDefinition<ParityChange>[] = [
  { heading: 'row', value: ({ row }) => row },
  { heading: 'followers in sync in a', isNumber: true, value: ({ a }) => countsText(a) },
  { heading: 'in b', isNumber: true, value: ({ b }) => countsText(b) },
];

function countsText({ in_sync: inSync, not_in_sync: others, unread }: FollowerCounts): string {
  if (inSync + others === 0) return 'not compared';
  return `${inSync} of ${inSync + others}${unread === 0 ? '' : ` (${count(unread, 'other')} not read)`}`;
}

/** Returns the followers that were in sync in the end, by row; null if all were, in both runs. */
export function parityComparisonTable(changes: readonly ParityChange[]): Table | null {
  return changes.every(({ a, b }) => areInSync(a) && areInSync(b)) ? null : tableOf(PARITY_COLUMNS, changes);
}

/**
 * Says whether the followers were in sync with the leader after each load. Returns null without rows, and if no follower was found to
 * differ but some could not be read.
 */
export function parityComparisonSentence(changes: readonly ParityChange[]): string | null {
  if (changes.length === 0) return null;
  if (changes.every(({ a, b }) => areInSync(a) && areInSync(b)))
    return 'In both runs, all followers were in sync with the leader after each load.';
  const places = (['a', 'b'] as const).flatMap((run) => {
    const some = changes.filter((change) => change[run].not_in_sync > 0);
    return some.length === 0 ? [] : [`in run ${run} at ${rowsText(some, changes)}`];
  });
  return places.length === 0 ? null : `Followers were not in sync with the leader after the load ${places.join(', and ')}.`;
}

function areInSync({ not_in_sync: others, unread }: FollowerCounts): boolean {
  return others + unread === 0;
}

function findFractionMetric(metric: string): (typeof COMPARED_FRACTIONS)[number] | undefined {
  return COMPARED_FRACTIONS.find((each) => each.figure === metric);
}

function rowsText(some: readonly Pick<MetricComparison, 'row'>[], all: readonly Pick<MetricComparison, 'row'>[]): string {
  if (some.length === all.length) return all.length === 1 ? `${all[0]?.row}` : 'every row';
  return some.length <= MAX_LISTED_ROWS ? list(some.map(({ row }) => row)) : `${some.length} of ${all.length} rows`;
}
