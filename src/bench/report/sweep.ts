/**
 * The rows of a sweep, by the value that distinguishes them: the write quorum, or another parameter of the cluster or of the load. This
 * file has the names of these parameters, the order of the rows, and their positions on an axis.
 *
 * The values are unique: a second row with the value 5 is named `5 (2)`.
 *
 * A `BenchResult` is one sweep. Its `results` are the rows, and its field `sweep` has the swept `parameter`, the `values`, and in `fixed`
 * the values of the other parameters that the same step sweeps.
 */

import { formatDelays, parseDelays } from '../../lib/delay-plan.ts';
import { list } from '../../lib/text.ts';
import { exactPercent } from '../../lib/units.ts';
import { bySettingParameter, CONDITIONS, readPlaceText } from '../analysis/conditions.ts';
import type { Load } from '../analysis/loads.ts';
import type { BenchResult, Parameter, Row } from '../analysis/schemas/result-schema.ts';
import { quorums } from './format.ts';
import type { ColumnDefinition } from './tables/table.ts';

export type SweptRow = Row & {
  /** Position on the axis: a number if all values of the sweep are numbers, else a text. A delay is in ms. */
  readonly x: number | string;
};

/** What a sweep of a series knows besides its pooled rows. */
interface SeriesFacts {
  /** The same sweep in each run that has it. */
  readonly runs: readonly BenchResult[];
  /** The number of runs that have measured anything. */
  readonly size: number;
  /** What every caption adds, like `5 runs from seed 10`. */
  readonly caption: readonly string[];
}

export type PooledSweep = BenchResult & { readonly series?: SeriesFacts };

/** Returns undefined for the sweep of a single run. */
export function seriesOf(sweep: PooledSweep | undefined): SeriesFacts | undefined {
  return sweep?.series;
}

interface ParameterWords {
  readonly noun: string;
  readonly unit?: string;
  readonly axis: string;
  /** True if the value counts things, so that texts say `3 followers` instead of `followers 3`. */
  readonly isCount?: true;
}

/** How texts and axes name what was swept. */
export const PARAMETERS: Readonly<Record<Parameter | 'load', ParameterWords>> = {
  quorum: { ...CONDITIONS.quorum, axis: 'write quorum k: followers that must hold a write before it is acknowledged' },
  delay: { ...CONDITIONS.delay, axis: 'simulated delay of replication, ms' },
  loss: { ...CONDITIONS.loss, axis: 'probability that a replication message is lost' },
  down: { noun: 'followers down', axis: 'followers that are down', isCount: true },
  followers: { ...CONDITIONS.followers, axis: 'followers', isCount: true },
  store: { ...CONDITIONS.store, axis: 'store of the nodes' },
  concurrency: { ...CONDITIONS.concurrency, axis: 'concurrency: requests in flight' },
  rate: { ...CONDITIONS.rate, axis: 'requests per second' },
  keys: { ...CONDITIONS.keys, axis: 'keys that are written', isCount: true },
  writes: { ...CONDITIONS.writes, axis: 'writes of the load', isCount: true },
  value_bytes: { ...CONDITIONS.value_bytes, axis: 'bytes of each value' },
  read_share: { ...CONDITIONS.read_share, axis: 'fraction of the requests that are reads' },
  read_after: { ...CONDITIONS.read_after, axis: 'time from the acknowledgement of a write to its read, ms' },
  min_version: { ...CONDITIONS.min_version, axis: 'whether a read waits for the version of its write' },
  read_from: { ...CONDITIONS.read_from, axis: 'nodes that get the reads' },
  read_quorum: { ...CONDITIONS.read_quorum, axis: 'read quorum: nodes that one read asks' },
  failover: { ...CONDITIONS.failover, axis: 'how long the leader must be silent before another node takes over' },
  ...bySettingParameter((name) => ({ noun: name, axis: name })),
  from: { noun: 'time', axis: 'time since the load began' },
  // Charts compare the loads that belong to no sweep by their names.
  load: { noun: 'load', axis: 'load' },
};

const NUMBER = /^[+-]?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i;
const TIME_WITH_UNIT = /\d *m?s/;

/** Returns the rows in the order in which they ran, which is that of the tables. */
export function rowsInRunOrder({ results, sweep }: BenchResult): readonly SweptRow[] {
  const values = numberRepetitions(results.map(({ value }) => value));
  const positions = numberRepetitions(results.map(({ value }) => withoutUnit(sweep.parameter, value)));
  const isNumeric = positions.every((position) => NUMBER.test(position));
  return results.map((row, i): SweptRow => {
    const position = positions[i] as string;
    return { ...row, value: values[i] as string, x: isNumeric ? Number(position) : position };
  });
}

export function firstRowOf({ sweep, rows: [first] }: Load): SweptRow {
  return rowsInRunOrder(sweep)[sweep.results.indexOf(first)] as SweptRow;
}

/** Returns the first column of a sweep's tables. */
export function sweptColumn<Entry>(sweep: BenchResult, rowOf: (entry: Entry) => Pick<Row, 'value'>): ColumnDefinition<Entry> {
  const { parameter } = sweep.sweep;
  const { noun, unit = '' } = PARAMETERS[parameter];
  return {
    value: (entry) => withoutUnit(parameter, rowOf(entry).value),
    heading: parameter === 'quorum' ? 'quorum' : noun,
    unit,
    isNumber: rowsInRunOrder(sweep).every(({ x }) => typeof x === 'number'),
  };
}

/** Returns the rows in the order of charts and sentences: ascending if all values are numbers, else as they ran. */
export function rowsInAxisOrder(result: BenchResult): readonly SweptRow[] {
  const rows = rowsInRunOrder(result);
  return rows.every((row) => typeof row.x === 'number') ? rows.toSorted((a, b) => Number(a.x) - Number(b.x)) : rows;
}

/** Names rows in a sentence, like `quorums 1 to 3 and 5`, `delay 0-10 and 0-100 ms` or `1 and 3 followers`. */
export function nameRows(parameter: Parameter, rows: readonly SweptRow[]): string {
  const values = rows.map((row) => row.value);
  return nameValues(parameter, values);
}

export function nameValues(parameter: Parameter, texts: readonly string[]): string {
  if (parameter === 'quorum' && texts.every((text) => NUMBER.test(text))) return quorums(texts.map(Number));
  if (parameter === 'read_from') return list(texts.map(readPlaceText));
  const { noun, unit = '', isCount } = PARAMETERS[parameter];
  const values = list(texts.map((text) => shownValue(parameter, text)));
  if (isCount) return values === '1' ? `1 ${noun.replace(/s\b/, '')}` : `${values} ${noun}`;
  const name = parameter === 'quorum' ? 'quorum' : noun;
  return unit === '' ? `${name} ${values}` : `${name} ${values} ${unit}`;
}

/** Returns a swept value as sentences, charts and matrices show it: a delay in ms, and a loss as a percentage. */
export function shownValue(parameter: Parameter, value: string): string {
  return parameter === 'loss' && NUMBER.test(value) ? exactPercent(Number(value)) : withoutUnit(parameter, value);
}

/** Converts a delay like `1s` to ms, because axes and sentences add that unit. Other values stay as they were written. */
export function withoutUnit(parameter: Parameter, value: string): string {
  if (PARAMETERS[parameter].unit !== 'ms' || !TIME_WITH_UNIT.test(value)) return value;
  const delays = parseDelays(value);
  return delays.ok ? formatDelays(delays.value) : value;
}

/** Makes repeated values distinct: `5, 7, 5` becomes `5, 7, 5 (2)`. */
function numberRepetitions(values: readonly string[]): string[] {
  const occurrences = new Map<string, number>();
  return values.map((value) => {
    const times = (occurrences.get(value) ?? 0) + 1;
    occurrences.set(value, times);
    return times === 1 ? value : `${value} (${times})`;
  });
}

/**
 * Returns false for a single load. Results store it as a sweep of one quorum. If its settings changed on the way, they store it as a
 * split sweep.
 */
export function isSwept({ is_split: isSplit, sweep: { parameter, values, fixed } }: BenchResult): boolean {
  if (isSplit) return false;
  // A single quorum still belongs to a sweep if its step sweeps other parameters, whose values are in `fixed`.
  const isLoneQuorum = parameter === 'quorum' && values.length <= 1 && fixed === undefined;
  return !isLoneQuorum;
}

/** Returns true for a sweep that plans several rows, and so is a line in a chart. */
export function hasCurve(sweep: BenchResult): boolean {
  return !sweep.is_split && sweep.sweep.values.length > 1;
}

/** Returns true if the quorum alone identifies a row of these sweeps. */
export function isOneQuorumSweep(sweeps: readonly BenchResult[]): boolean {
  return sweeps.length === 1 && sweeps[0]?.sweep.parameter === 'quorum';
}
