/** What a table of a series has besides the columns of one run: the spread of a metric, and the notes on how its values are pooled. */
import { list } from '../../../lib/text.ts';
import type { MetricValue } from '../../analysis/metrics/measurement.ts';
import type { ShownMetric } from '../../analysis/metrics/metric.ts';
import { shownColumn } from '../metric-text.ts';
import type { ColumnDefinition } from './table.ts';

type Read<Row> = (row: Row) => MetricValue | null;

/** A note names at most this many rows. */
const MAX_NAMED_ROWS = 3;

/** Returns the two ends of the 95 % interval; nothing if no row has one. */
export function intervalColumns<Row>(metric: ShownMetric, read: Read<Row>, rows: readonly Row[]): ColumnDefinition<Row>[] {
  if (!rows.some((row) => read(row)?.interval)) return [];
  const end =
    (index: 0 | 1) =>
    ({ interval, bound }: MetricValue): MetricValue | undefined =>
      interval ? { value: interval[index], bound } : undefined;
  return [derivedColumn('95 % from', metric, read, end(0)), derivedColumn('95 % to', metric, read, end(1))];
}

/** Returns the lowest and the highest value of a run; nothing unless a row has several numbers. */
export function extremeColumns<Row>(metric: ShownMetric, read: Read<Row>, rows: readonly Row[]): ColumnDefinition<Row>[] {
  if (metric.unit === 'word' || !rows.some((row) => (read(row)?.runs?.length ?? 0) > 1)) return [];
  // An outage in words has not ended, and so is longer than any other. Of equal values, a lower bound may be the higher one.
  const ascending = (a: MetricValue, b: MetricValue): number =>
    Number(a.words !== undefined) - Number(b.words !== undefined) ||
    Number(a.value) - Number(b.value) ||
    Number(!!a.bound) - Number(!!b.bound);
  const lowest = ({ runs = [] }: MetricValue): MetricValue | undefined => runs.toSorted(ascending)[0];
  // If the value of any run is a lower bound, that run may be the highest.
  const highest = ({ runs = [], bound }: MetricValue): MetricValue | undefined =>
    runs
      .toSorted(ascending)
      .map((run) => ({ ...run, bound }))
      .at(-1);
  return [derivedColumn('lowest run', metric, read, lowest), derivedColumn('highest run', metric, read, highest)];
}

/** The column of the pooled value has the unit of a latency, the marks, and the highlighting of failures. */
function derivedColumn<Row>(
  heading: string,
  metric: ShownMetric,
  read: Read<Row>,
  derive: (pooled: MetricValue) => MetricValue | undefined,
): ColumnDefinition<Row> {
  const { value, bound = () => null } = shownColumn(metric, (row: Row) => {
    const pooled = read(row);
    return (pooled && derive(pooled)) ?? null;
  });
  return { heading, isNumber: true, wrapAt: 5, value, bound };
}

/** Says how the values of these metrics follow from those of the runs. */
export function poolingNote(metrics: readonly ShownMetric[]): string {
  const headingsOf = (isPooledSo: (metric: ShownMetric) => boolean): string[] => [
    ...new Set(metrics.filter(isPooledSo).map(({ heading }) => `"${heading}"`)),
  ];
  const exceptions = Object.entries({
    'the highest': headingsOf(({ pooledAs }) => pooledAs === 'greatest'),
    'the lowest': headingsOf(({ pooledAs }) => pooledAs === 'least'),
    'the worst': headingsOf(({ unit }) => unit === 'word'),
    'of all requests together': headingsOf(({ unit }) => unit === 'share'),
  }).flatMap(([what, headings]) => (headings.length === 0 ? [] : `${list(headings)} (${what})`));
  return `A value is the mean of the runs${exceptions.length === 0 ? '' : `, except ${list(exceptions)}`}.`;
}

export interface PooledLine {
  readonly name: string;
  /** The runs that have this row. */
  readonly runs: number;
  /** For the heading of each column, the runs that have a value. */
  readonly values: ReadonlyMap<string, number>;
}

/** Says how many runs have a value, for each cell of which some of the `size` runs have none. An empty cell needs no note. */
export function lackingNotes(lines: readonly PooledLine[], size: number): string[] {
  const cases = lines.flatMap(({ name, runs, values }) => {
    const partial = Map.groupBy(values, ([, having]) => having);
    const ofColumns = [...partial].flatMap(([having, columns]) =>
      having > 0 && having < runs ? { having, what: list(columns.map(([heading]) => `"${heading}"`)) } : [],
    );
    return [...(runs < size ? [{ having: runs, what: 'values' }] : []), ...ofColumns].map(({ having, what }) => {
      return { name, start: `Only ${having} of ${size} runs ${having === 1 ? 'has' : 'have'} ${what}` };
    });
  });
  return [...Map.groupBy(cases, ({ start }) => start)].map(([start, same]) => {
    const isAll = same.length === lines.length && same.length > MAX_NAMED_ROWS;
    return `${start} ${isAll ? 'in each row' : `at ${list(same.map(({ name }) => name))}`}.`;
  });
}
