/**
 * The value columns of a table of loads. `columnOf` makes the column of any metric, and `PLANNED` is the list of a run without the field
 * `metrics`, with the few columns that no threshold names.
 *
 * A narrow terminal leaves out the planned columns with the lowest `priority`, from the right: the median, p99, the increase and the
 * throughput go first. A phone shows only the brief columns.
 */

import { marksOf } from '../../analysis/metrics/marks.ts';
import type { MetricValue } from '../../analysis/metrics/measurement.ts';
import { latencyNoiseMs } from '../../analysis/metrics/noise.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { coveringMetric, isAmong, REQUEST_RATE, ROW_METRICS, rowMetric, UNENDED_OUTAGE } from '../../analysis/metrics/row-metrics.ts';
import { termsIn } from '../../analysis/metrics/threshold.ts';
import { hasOnlyFailures } from '../../analysis/rows/row-values.ts';
import type { LossCount, Outage, RunResult } from '../../analysis/schemas/result-schema.ts';
import { unacceptedFindings } from '../../analysis/verdict/decide.ts';
import type { Finding } from '../../analysis/verdict/finding.ts';
import { latencyCell, ms, secondsText, signed } from '../format.ts';
import { shownColumn } from '../metric-text.ts';
import { ESTIMATE_MARK } from '../tables/advice-tables.ts';
import { metricNotes } from '../tables/metric-notes.ts';
import { extremeColumns, intervalColumns } from '../tables/spread.ts';
import type { ColumnDefinition } from '../tables/table.ts';
import { type Exposure, exposureOf, hasReads, hasWrites } from './exposure.ts';
import { isOneOfRows, isSteady, type LabelledLoad } from './labels.ts';
import type { LoadMeasurement } from './load-measurements.ts';

/** A line of the table. */
export interface Line extends LoadMeasurement {
  /** The line above, if it is the previous row of the same sweep, and neither row had actions. */
  readonly above?: LoadMeasurement | undefined;
  /** True for a quorum at which kvctl could not write to an existing database. */
  readonly isEstimate?: boolean;
}

/** The optional groups of columns that the kind of report asks for. */
export type ColumnGroup = 'reads' | 'increase' | 'protection' | 'model' | 'phases';

interface Plan {
  readonly lines: readonly Line[];
  readonly loads: readonly LabelledLoad[];
  readonly exposure: Exposure;
  readonly writes: boolean;
  readonly reads: boolean;
}

export interface LoadColumn extends ColumnDefinition<Line> {
  readonly metric?: RowMetric;
  /** Returns the value of its metric, which the cell shows. */
  readonly read?: (line: Line) => MetricValue | null;
  /** What follows it in a series: the 95 % `interval`, or `all`, which adds the lowest and the highest run. */
  readonly spread?: 'interval' | 'all';
  readonly group?: ColumnGroup;
  readonly isShown?: (plan: Plan) => boolean;
  readonly notesOn?: (lines: readonly Line[]) => string[];
}

const NUMBER = { isNumber: true, wrapAt: 6 } as const;
const OF_READS = { group: 'reads', priority: 'high', isBrief: false } as const;
const MINOR = { priority: 'medium', isBrief: false } as const;
const MAY_BE_DOWN = {
  isNumber: true,
  wrapAt: 14,
  group: 'protection',
  priority: 'lowest',
  value: ({ wholeRow }: Line) => wholeRow?.may_be_away?.toString() ?? null,
} as const;

const GAP = rowMetric('gap');
const READ_PARAMETERS = ['read_share', 'read_after', 'min_version', 'read_from', 'read_quorum'] as const;
const NOISE_MARK = '~';
const NOISE_NOTE = `${NOISE_MARK} the mean differs from that of the line above by no more than noise`;

/** The writes of a single load that later steps lost. */
const LOST_LATER = columnOf({ ...rowMetric('lost'), heading: 'lost later' }, (line) => ({ ...line, lost: lostLater(line) }));

const POOLED_GAP = columnOf(GAP);

const PLANNED: readonly LoadColumn[] = [
  { heading: 'done', unit: 's', ...NUMBER, group: 'phases', value: ({ phase }) => (phase?.index ? secondsText(phase.done_ms) : '') },
  { heading: 'leader', group: 'phases', value: ({ phase }) => phase?.leader ?? '' },
  planned('n', { ...MINOR, isShown: ({ loads }) => loads.filter(hasWrites).some(needsCountOfWrites) }),
  planned('failed', { isShown: ({ exposure }) => exposure.failed }),
  planned('unreplicated', { isShown: ({ lines }) => lines.some(({ unreplicated }) => unreplicated) }),
  planned('lost', { isShown: ({ exposure, lines }) => exposure.lost || lines.some(hasLost) }),
  { ...LOST_LATER, isShown: ({ lines }) => lines.some(hasLostLater) },
  {
    heading: GAP.heading,
    metric: GAP,
    ...NUMBER,
    isBrief: true,
    isShown: ({ exposure }) => exposure.outage,
    isUnreliable: (line) => marksOf(GAP, line).isUnreliable === true,
    // The outages of several runs cannot be matched with each other, so a series has the longest time without a successful write.
    read: (line) => (line.runs?.some(outageCell) ? readMetric(GAP, line) : null),
    value: (line) => (line.runs?.some(outageCell) ? POOLED_GAP.value(line) : outageCell(line)),
    bound: (line) => (line.runs?.some(outageCell) ? POOLED_GAP.bound?.(line) : null),
  },
  planned('mean', {
    spread: 'all',
    value: ({ mean_ms: meanMs, isEstimate }) => (isEstimate ? ESTIMATE_MARK + latencyCell(meanMs) : latencyCell(meanMs)),
  }),
  planned('median', { priority: 'lowest' }),
  planned('p95'),
  planned('p99', { priority: 'low' }),
  planned('rate', { ...MINOR, isShown: ({ writes }) => writes }),
  {
    ...columnOf(REQUEST_RATE),
    ...MINOR,
    // With a higher fraction of reads, the same clients make fewer writes, so `writes/s` alone would suggest a slower cluster.
    isShown: ({ loads }) => loads.some((load) => !hasWrites(load) || 'read_share' in load.swept),
  },
  {
    heading: 'increase',
    isNumber: true,
    group: 'increase',
    priority: 'medium',
    isShown: ({ lines, writes }) => writes && lines.some(({ above }) => above),
    isUnreliable: isIncreaseUnreliable,
    value: increaseCell,
    notesOn: (lines) => (lines.some(isIncreaseNoise) ? [NOISE_NOTE] : []),
  },
  planned('model', { group: 'model', priority: 'high', isBrief: false }),
  planned('lag_max', { ...OF_READS, isShown: ({ exposure }) => exposure.lag }),
  { heading: 'lag of', group: 'phases', value: ({ lag }) => (lag?.max_ms ? lag.node : null) },
  planned('reads', { ...OF_READS, isShown: ({ reads }) => reads }),
  planned('reads_mean', { ...OF_READS, isShown: ({ reads, writes }) => reads && writes }),
  planned('reads_failed', { group: 'reads', isShown: ({ exposure }) => exposure.failedReads }),
  planned('reads_stale_share', { group: 'reads', spread: 'interval', isShown: ({ exposure }) => exposure.stale }),
  {
    heading: 'copies',
    isNumber: true,
    group: 'protection',
    priority: 'lowest',
    // Without an acknowledged write there is no copy to count.
    value: ({ wholeRow }) => (wholeRow?.successes ? `${wholeRow.quorum + 1}` : null),
  },
  { heading: 'followers that may be down', ...MAY_BE_DOWN, isShown: (plan) => !lacksFollowers(plan) },
  { heading: 'more followers that may fail', ...MAY_BE_DOWN, isShown: lacksFollowers },
];

/** The cell of a phase is empty if only a whole load has a value. */
function columnOf(metric: RowMetric, measurementOf = (line: Line): Line => line): LoadColumn {
  const read = (line: Line): MetricValue | null => readMetric(metric, measurementOf(line));
  const column = shownColumn(metric, read);
  return {
    ...column,
    metric,
    read,
    isBrief: true,
    value: (line) => (line.phase && !metric.isOfPhases ? '' : column.value(line)),
    notesOn: (lines) => metricNotes(metric, lines),
  };
}

/** The title of a planned table has the unit of its latencies. */
function planned(name: string, layout: Partial<LoadColumn> = {}): LoadColumn {
  return { ...columnOf(rowMetric(name)), unit: '', ...layout };
}

/** Adds to the named columns those of the failed requests and lost writes that occurred, and of what changes the exit code. */
export function namedColumns(lines: readonly Line[], named: readonly RowMetric[], findings: readonly Finding[]): LoadColumn[] {
  const open = new Set(unacceptedFindings(findings).map(({ kind }) => kind));
  if (lines.some(({ failed }) => failed > 0)) open.add('failed_writes');
  if (lines.some(({ reads_failed: failed }) => failed > 0)) open.add('failed_reads');
  if (lines.some(hasLost)) open.add('lost_writes');
  const ofFindings = [...open].flatMap((kind) => (kind === 'unreliable_mean' ? rowMetric('mean') : (coveringMetric(kind) ?? [])));
  const added = ofFindings.filter((metric) => !isAmong(metric, named));
  const columns = [...named, ...added].map((metric, index): LoadColumn => ({ ...columnOf(metric), ...(index === 0 && { spread: 'all' }) }));
  return lines.some(hasLostLater) ? [...columns, LOST_LATER] : columns;
}

/** Adds the metrics that have a column because a threshold names them. */
export function withJudgedColumns(columns: readonly LoadColumn[], { expectations }: Pick<RunResult, 'expectations'>): LoadColumn[] {
  const judged = new Set(expectations.flatMap(({ threshold }) => termsIn(threshold, ROW_METRICS)));
  const added = [...judged].filter((each) => each.isShownIfJudged && !columns.some(({ metric }) => metric === each));
  return [...columns, ...added.map((metric) => columnOf(metric))];
}

/** Adds the columns that show how far the runs of a series are apart. A narrow terminal keeps those of the first metric. */
export function withSpreadColumns(columns: readonly LoadColumn[], lines: readonly Line[]): LoadColumn[] {
  return columns.flatMap((column) => {
    const { metric, read, spread } = column;
    if (metric === undefined || read === undefined || spread === undefined) return column;
    const interval = intervalColumns(metric, read, lines);
    if (spread === 'interval') return [column, ...interval.map((each): LoadColumn => ({ ...each, priority: 'high' }))];
    return [column, ...interval.map((each) => ({ ...each, isBrief: true })), ...extremeColumns(metric, read, lines)];
  });
}

export function plannedColumns(lines: readonly Line[], groups: readonly ColumnGroup[]): LoadColumn[] {
  const loads = [...new Set(lines.map(({ load }) => load))];
  const plan = { lines, loads, exposure: exposureOf(loads), writes: loads.some(hasWrites), reads: loads.some(hasReads) };
  const shown = PLANNED.filter(({ group, isShown }) => (group === undefined || groups.includes(group)) && (isShown?.(plan) ?? true));
  // Beside the columns of failures, a phone has no room for the median and p99.
  const hasFailures = Object.values(plan.exposure).includes(true);
  return shown.map((column) => (hasFailures && column.priority !== undefined ? { ...column, isBrief: false } : column));
}

/** A percentile of too few requests is only the slowest request. If no line has more, its column needs --wide, and so does its note. */
export function withoutThinColumns(columns: readonly LoadColumn[], lines: readonly Line[]): LoadColumn[] {
  const isThin = ({ metric, value, isThin: isThinIn }: LoadColumn): boolean =>
    metric?.percentile !== undefined && lines.every((line) => isThinIn?.(line) || !value(line));
  return columns.map((column) => (isThin(column) ? { ...column, priority: 'hidden' } : column));
}

/** Returns the planned columns that become a matrix: the means of the requests that the step is about, and each failure that occurred. */
export function matrixColumns(lines: readonly Line[]): LoadColumn[] {
  const loads = lines.map(({ load }) => load);
  const isAboutReads = loads.some((load) => !hasWrites(load) || (hasReads(load) && READ_PARAMETERS.some((name) => name in load.swept)));
  const means = [...(loads.some(hasWrites) ? [planned('mean')] : []), ...(isAboutReads ? [planned('reads_mean')] : [])];
  const columns = plannedColumns(lines, ['reads']).filter((column) => ROW_METRICS.some((each) => each === column.metric));
  const hasOccurred = ({ metric, value }: LoadColumn): boolean => {
    if (metric === GAP) return lines.some(value);
    return metric?.isClientFailure === true && lines.some((line) => readMetric(metric, line)?.value);
  };
  return [...means, ...columns.filter(hasOccurred)];
}

/** Returns false if the title or a note gives the number of writes of this load, and the load has sent as many. */
function needsCountOfWrites(load: LabelledLoad): boolean {
  const { writes, writes_per_client: perClient, concurrency, duration_s: durationS } = load.conditions;
  const planned = perClient == null ? Number(writes) : Number(perClient) * Number(concurrency);
  return !isSteady(load) || hasReads(load) || durationS != null || planned !== load.row.requests;
}

/** The rows of a sweep cannot be compared by this count, because only the last one has met the later step. */
function lostLater({ load, phase }: Line): LossCount | undefined {
  return phase || isOneOfRows(load) ? undefined : load.lastRow.lost_writes?.later;
}

/** In a series, `lost` includes these writes, so that it has their spread. */
function hasLostLater(line: Line): boolean {
  return line.runs === undefined && Boolean(lostLater(line)?.lost);
}

function hasLost(line: Line): boolean {
  return Boolean(readMetric(rowMetric('lost'), line)?.value);
}

/** An outage has its length in the line in which it began. A later phase shows `continues` if the outage lasted through all of it. */
function outageCell({ load: { timeline, hasFault }, phase, wholeRow }: Line): string | null {
  if (wholeRow !== undefined && hasOnlyFailures(wholeRow)) return UNENDED_OUTAGE;
  // A benchmark has no timeline. If a fault hit one of its loads, the longest time without an acknowledged write stands for its outages.
  if (timeline === undefined) {
    if (!hasFault || wholeRow?.gap == null) return null;
    return wholeRow.gap.is_over ? ms(wholeRow.gap.ms) : UNENDED_OUTAGE;
  }
  // `began_in` and `ended_in` are indexes of phases.
  const begun = timeline.outages.filter(({ began_in: first }) => phase === undefined || first === phase.index);
  if (begun.length > 0) return begun.map((outage) => (outage.ended_in === null ? UNENDED_OUTAGE : ms(outage.ms))).join(', ');
  const coversPhase = ({ began_in: first, ended_in: last }: Outage): boolean =>
    phase !== undefined && first < phase.index && (last === null || last > phase.index);
  return timeline.outages.some(coversPhase) ? 'continues' : null;
}

function increaseCell(line: Line): string | null {
  if (line.above === undefined) return '';
  if (line.above.mean_ms == null || line.mean_ms == null) return null;
  return signed(line.mean_ms - line.above.mean_ms) + (isIncreaseNoise(line) ? NOISE_MARK : '');
}

function isIncreaseUnreliable(line: Line): boolean {
  return [line, line.above].some((each) => each !== undefined && marksOf(rowMetric('mean'), each).isUnreliable);
}

/** If a mean is unreliable, or has no interval, it is unknown whether the difference is noise. */
function isIncreaseNoise(line: Line): boolean {
  const { above, mean_ms: meanMs } = line;
  if (above?.mean_ms == null || meanMs == null || isIncreaseUnreliable(line)) return false;
  const noiseMs = latencyNoiseMs(above, line);
  return Number.isFinite(noiseMs) && Math.abs(meanMs - above.mean_ms) <= noiseMs;
}

/** True if a follower was unreachable or partitioned from the leader in any row. The heading then speaks of *more* followers. */
function lacksFollowers({ loads }: Plan): boolean {
  return loads.some(({ row }) => row.parity_at_last_ack.unreachable + (row.cut_off ?? 0) > 0);
}
