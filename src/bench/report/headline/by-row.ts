/**
 * Words the values of one metric for the rows of a run, as in `Failed writes: none at quorums 1 and 2, 20 of 20 at quorum 3.` It never adds
 * up the rows of a line, because their sum describes no configuration.
 *
 * A *line* is a set of rows that differ in one value: those of a sweep, or all loads that belong to no sweep. Of a step in which
 * several parameters vary, a sentence gives only the range.
 */

import { count, list } from '../../../lib/text.ts';
import type { MetricValue } from '../../analysis/metrics/measurement.ts';
import type { ShownMetric } from '../../analysis/metrics/metric.ts';
import type { Parameter } from '../../analysis/schemas/result-schema.ts';
import { countText } from '../format.ts';
import { type LabelledLoad, whereClause } from '../loads/labels.ts';
import { valueText, withMarks } from '../metric-text.ts';
import { nameValues } from '../sweep.ts';

/** Each text begins with a space, unless it is empty. */
export interface Place {
  /** Like ` at delay 50 ms in "far"`. */
  readonly line: string;
  /** What tells the row from the others of its line. */
  readonly value: string;
  /** Names several rows of the line, like ` at quorums 1 to 3`. */
  readonly name: (values: readonly string[]) => string;
}

export interface PlacedValue {
  readonly place: Place;
  readonly found: MetricValue | null;
}

interface PlacedText {
  readonly place: Place;
  readonly text: string;
  /** Without it, a sentence lists all rows of the line, however many they are. */
  readonly rank?: number | undefined;
}

/** Of a line with more different values, a sentence gives the lowest and the highest. The table has all values. */
const MAX_VALUES = 4;

export function placeOf({ step, swept }: Pick<LabelledLoad, 'step' | 'swept'>): Place {
  const fixed = Object.entries(swept);
  const [parameter, value] = fixed.pop() ?? [];
  if (parameter === undefined) return { line: '', value: step, name: (steps) => step && ` in ${list(steps.map((each) => `"${each}"`))}` };
  const line = whereClause({ step, swept: Object.fromEntries(fixed) });
  return { line, value: `${value}`, name: (values) => ` at ${nameValues(parameter as Parameter, values)}` };
}

/** Returns one sentence; nothing without rows. */
export function explainMetric(metric: ShownMetric, rows: readonly PlacedValue[]): string[] {
  const texts = rows.map(({ place, found }) => ({ place, text: textOf(metric, found), rank: rankOf(found) }));
  return rows.length === 0 ? [] : [`${metric.title}${describeRows(texts)}.`];
}

/**
 * Returns one sentence with the range of the values of a step in which several parameters vary. The range has the marks and the bounds of
 * all values, also of those between its ends.
 * @param step like ` in "crash"`, or empty
 */
export function explainRange(metric: ShownMetric, step: string, values: readonly (MetricValue | null)[]): string {
  const found = values.filter((value) => value !== null);
  if (found.length === 0) return `${metric.title}${step}: not measured.`;
  const ranked = found.filter(({ words }) => words === undefined);
  const inWords = new Set(found.flatMap(({ words }) => words ?? []));
  const range = [...(ranked.length === 0 ? [] : [rangeText(metric, ranked)]), ...inWords].join(', or ');
  const marks = { isThin: found.some(({ isThin }) => isThin), isUnreliable: found.some(({ isUnreliable }) => isUnreliable) };
  return `${metric.title}${step}: ${withMarks(range, marks)}.`;
}

/** If any value is a lower bound, the range may end higher, so its upper end gets `≥`. Likewise, its lower end gets `≤`. */
function rangeText(metric: ShownMetric, values: readonly MetricValue[]): string {
  const rank = (found: MetricValue): number => metric.words?.indexOf(`${found.value}`) ?? Number(found.value);
  const sorted = values.toSorted((a, b) => rank(a) - rank(b));
  const [lowest, highest] = [sorted[0], sorted.at(-1)] as [MetricValue, MetricValue];
  const boundOn = (side: 'lower' | 'upper'): MetricValue['bound'] => values.find(({ bound }) => bound?.side === side)?.bound;
  const low = valueText(metric, { value: lowest.value, bound: boundOn('upper') });
  const high = valueText(metric, { value: highest.value, bound: boundOn('lower') });
  if (valueText(metric, { value: lowest.value }) !== valueText(metric, { value: highest.value })) return `between ${low} and ${high}`;
  return boundOn('lower') ? high : low;
}

/**
 * Returns a sentence like `32 writes failed in 2 of 4 rows.` for a step in which several parameters vary; nothing if no request failed.
 * @param failures the number of failed requests in each row that has sent any
 */
export function explainTotal(noun: string, rows: readonly { readonly step: string }[], failures: readonly MetricValue[]): string[] {
  const failing = failures.filter(({ value }) => Number(value) > 0);
  if (failing.length === 0) return [];
  const total = failing.reduce((sum, { value }) => sum + Number(value), 0);
  const isUnreliable = failures.some((each) => each.isUnreliable);
  const requests = failing.some(({ runs }) => runs) ? `${countText(total)} ${noun}${total === 1 ? '' : 's'} per run` : count(total, noun);
  return [`${withMarks(requests, { isUnreliable })} failed${inRows(failing.length, rows.length, rows[0]?.step)}.`];
}

/** Returns words like ` in 2 of 4 rows`, or with the name of a step ` in 2 of 4 rows of "crash"`. */
export function inRows(affected: number, all: number, step = ''): string {
  return ` in ${affected === all ? 'all' : `${affected} of`} ${all} rows${step === '' ? '' : ` of "${step}"`}`;
}

/** An outage in words has not ended, and so is longer than any other. */
function rankOf(found: MetricValue | null): number {
  return found?.words === undefined ? Number(found?.value) : Number.MAX_VALUE;
}

function textOf(metric: ShownMetric, found: MetricValue | null): string {
  return found === null ? 'not measured' : withMarks(unmarkedText(metric, found), found);
}

function unmarkedText(metric: ShownMetric, found: MetricValue): string {
  const { value, bound, counts } = found;
  if (metric.isClientFailure && value === 0 && !bound) return 'none';
  if (metric.unit === 'count' && counts !== undefined) return `${valueText(metric, found)} of ${countText(counts.trials)}`;
  return valueText(metric, found);
}

/** Returns what follows the subject of the sentence, like `: 3 at quorum 1, none at quorum 2` or ` in "a": …; in "b": …`. */
export function describeRows(rows: readonly PlacedText[]): string {
  const lines = [...Map.groupBy(rows, ({ place }) => place.line)];
  const parts = lines.map(([line, ofLine], index) => {
    const values = describeLine(ofLine, line !== '');
    return line === '' && index > 0 ? ` ${values}` : `${line}: ${values}`;
  });
  return parts.join(';');
}

function describeLine(rows: readonly PlacedText[], hasName: boolean): string {
  const groups = [...Map.groupBy(rows, ({ text }) => text)].map(([text, same]) => {
    const [{ place, rank = Number.NaN }] = same as [PlacedText];
    return { text, rank, clause: text + place.name(same.map((row) => row.place.value)) };
  });
  if (hasName && groups.length === 1 && rows.length > 1) return `${groups[0]?.text}`;
  const ranked = groups.filter(({ rank }) => !Number.isNaN(rank)).sort((a, b) => a.rank - b.rank);
  if (ranked.length <= MAX_VALUES) return groups.map(({ clause }) => clause).join(', ');
  const [first, last] = groups.filter((group) => group === ranked[0] || group === ranked.at(-1));
  // "From … to …" would suggest a trend if the extremes lie between other rows.
  const areAtEnds = first === groups[0] && last === groups.at(-1);
  return areAtEnds ? `from ${first?.clause} to ${last?.clause}` : `between ${first?.clause} and ${last?.clause}`;
}
