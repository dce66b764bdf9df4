/**
 * Words the values of one metric for the rows of a run, as in `Failed writes: none at quorums 1 and 2, 20 of 20 at quorum 3.` It never adds
 * up rows, because their sum describes no configuration.
 *
 * A *line* is a set of rows that differ in one value: those of a sweep, or all loads that belong to no sweep. Of a step in which
 * several parameters vary, a sentence gives only the extremes.
 */
import { count, list } from '../../../lib/text.ts';
import { withBound } from '../../analysis/metrics/bound.ts';
import type { MetricValue } from '../../analysis/metrics/measurement.ts';
import type { ShownMetric } from '../../analysis/metrics/metric.ts';
import type { Parameter } from '../../analysis/schemas/result-schema.ts';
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

interface ValueAt {
  /** Like ` at delay 50 ms and quorum 2`. */
  readonly where: string;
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
 * Returns one sentence with the lowest and the highest value of a step in which several parameters vary, and the first row that has each.
 * @param step like ` in "crash"`, or empty
 */
export function explainExtremes(metric: ShownMetric, step: string, rows: readonly ValueAt[]): string {
  const subject = metric.title + step;
  const ranked = rows.flatMap(({ where, found }) => {
    if (found === null) return [];
    return { where, text: withMarks(valueText(metric, found), found), rank: metric.words?.indexOf(`${found.value}`) ?? rankOf(found) };
  });
  if (ranked.length === 0) return `${subject}: not measured.`;
  const ranks = ranked.map(({ rank }) => rank);
  const [lowest, highest] = [Math.min(...ranks), Math.max(...ranks)].map((extreme) => {
    const [first, ...others] = ranked.filter(({ rank }) => rank === extreme);
    return `${first?.text}${first?.where}${others.length === 0 ? '' : ` (and in ${count(others.length, 'more row')})`}`;
  });
  return lowest === highest ? `${subject}: ${lowest}.` : `${subject}: lowest ${lowest}, highest ${highest}.`;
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
  if (metric.unit === 'count' && counts !== undefined) return `${withBound(`${value}`, bound ?? null)} of ${counts.trials}`;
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
