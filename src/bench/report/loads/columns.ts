/**
 * The one list of the value columns in a table of loads. To add a column, add an entry.
 *
 * The plan decides which columns a table has, and exposure.ts has the only exception. A narrow terminal leaves out the columns with the
 * lowest `priority`, from the right: the median, p99, the increase and the throughput go first. A phone shows only the brief columns.
 */
import { withBound } from '../../analysis/metrics/bound.ts';
import { latencyNoiseMs } from '../../analysis/metrics/noise.ts';
import { REPORTED_METRICS } from '../../analysis/metrics/reported-metrics.ts';
import { isThinPercentile } from '../../analysis/rows/row-reliability.ts';
import { requestsPerSecond, throughputIn } from '../../analysis/rows/row-values.ts';
import type { LossCount, Outage, RowValues } from '../../analysis/schemas/result-schema.ts';
import { durationText, latencyCell, secondsText, signed } from '../format.ts';
import { metricCell } from '../metric-text.ts';
import { hasCurve } from '../sweep.ts';
import { type ColumnDefinition, NOISE_MARK } from '../tables/table.ts';
import { type Exposure, exposureOf, hasReads, hasWrites } from './exposure.ts';
import { isOneOfRows, isSteady, type LabelledLoad } from './labels.ts';
import { beginsLoad, type LoadMeasurement } from './load-measurements.ts';

/** A line of the table. */
export interface Line extends LoadMeasurement {
  readonly above?: LoadMeasurement | undefined;
}

/** The optional groups of columns that the kind of report asks for. */
export type ColumnGroup = 'reads' | 'increase' | 'protection' | 'model' | 'phases';

interface Plan {
  readonly loads: readonly LabelledLoad[];
  readonly exposure: Exposure;
  readonly writes: boolean;
  readonly reads: boolean;
}

export interface LoadColumn extends ColumnDefinition<Line> {
  readonly group?: ColumnGroup;
  readonly isShown?: (plan: Plan) => boolean;
  /** True if a phase has no value. */
  readonly isOfWholeLoad?: true;
  /** True if the table of a series has it, too. */
  readonly isPooled?: true;
}

const NUMBER = { isNumber: true, wrapAt: 6 } as const;
const FAILURE = { ...NUMBER, isBrief: true } as const;
const LATENCY = { isNumber: true, isBrief: true } as const;
const OF_READS = { ...NUMBER, group: 'reads', isPooled: true } as const;
const MAY_BE_DOWN = {
  isNumber: true,
  wrapAt: 14,
  group: 'protection',
  priority: 'lowest',
  value: ({ wholeRow }: Line) => wholeRow?.may_be_away?.toString() ?? null,
} as const;

/** The stored length of such an outage includes the wait for the last timeouts, and so can exceed the duration of its load. */
const UNENDED_OUTAGE = 'to the end';

const COLUMNS: readonly LoadColumn[] = [
  {
    heading: 'done',
    unit: 's',
    ...NUMBER,
    group: 'phases',
    value: ({ phase }) => (phase?.index ? secondsText(phase.done_ms) : null),
  },
  { heading: 'leader', group: 'phases', value: ({ phase }) => phase?.leader ?? null },
  {
    heading: 'writes',
    ...NUMBER,
    priority: 'medium',
    isShown: ({ loads }) => loads.filter(hasWrites).some(needsCountOfWrites),
    value: ({ writes }) => `${writes}`,
  },
  {
    heading: 'failed',
    ...FAILURE,
    isPooled: true,
    isShown: ({ exposure }) => exposure.failed,
    isBad: ({ failed }) => failed > 0,
    value: ({ failed }) => `${failed}`,
  },
  {
    heading: 'unreplicated',
    ...FAILURE,
    isShown: ({ loads }) => loads.some(({ rows }) => rows.some(({ unreplicated }) => unreplicated)),
    value: ({ unreplicated = 0 }) => `${unreplicated}`,
  },
  { ...lossColumn('lost', ({ lost }) => lost), isShown: ({ exposure }) => exposure.lost },
  {
    ...lossColumn('lost later', ({ load }) => lostLater(load)),
    isShown: ({ loads }) => loads.some((load) => lostLater(load)?.lost),
  },
  { heading: 'write outage', ...FAILURE, isShown: ({ exposure }) => exposure.outage, value: outageCell },
  { heading: 'mean', ...LATENCY, isUnreliable: ({ isMeanUnreliable = false }) => isMeanUnreliable, value: latency('mean_ms') },
  { heading: 'median', ...LATENCY, priority: 'lowest', value: latency('median_ms') },
  { heading: 'p95', ...LATENCY, isThin: isThin(95), value: latency('p95_ms') },
  { heading: 'p99', ...LATENCY, priority: 'low', isThin: isThin(99), value: latency('p99_ms') },
  {
    heading: 'writes',
    unit: '/s',
    isNumber: true,
    priority: 'medium',
    isOfWholeLoad: true,
    isShown: ({ writes }) => writes,
    value: throughput(throughputIn),
  },
  {
    heading: 'requests',
    unit: '/s',
    isNumber: true,
    priority: 'medium',
    isOfWholeLoad: true,
    // With a higher fraction of reads, the same clients make fewer writes, so `writes/s` alone would suggest a slower cluster.
    isShown: ({ loads }) => loads.some((load) => !hasWrites(load) || 'read_share' in load.swept),
    value: throughput(requestsPerSecond),
  },
  { heading: 'increase', isNumber: true, group: 'increase', priority: 'medium', isShown: ({ writes }) => writes, value: increaseCell },
  { heading: 'model', isNumber: true, group: 'model', priority: 'high', value: ({ wholeRow }) => latencyCell(wholeRow?.model_ms) },
  {
    heading: 'max lag',
    ...OF_READS,
    priority: 'high',
    isShown: ({ exposure }) => exposure.lag,
    value: (line) => metricCell(REPORTED_METRICS.lag, line),
  },
  { heading: 'lag of', group: 'phases', value: ({ lag }) => (lag?.max_ms ? lag.node : null) },
  { heading: 'reads', ...OF_READS, priority: 'high', isShown: ({ reads }) => reads, value: ({ reads }) => `${reads}` },
  {
    heading: 'read mean',
    ...OF_READS,
    priority: 'high',
    isOfWholeLoad: true,
    isShown: ({ reads, writes }) => reads && writes,
    isUnreliable: ({ writes, isMeanUnreliable = false }) => writes === 0 && isMeanUnreliable,
    value: ({ wholeRow }) => latencyCell(wholeRow?.reads?.avg_latency_ms),
  },
  {
    heading: 'failed reads',
    ...OF_READS,
    isBrief: true,
    isShown: ({ exposure }) => exposure.failedReads,
    isBad: (line) => line.reads_failed > 0,
    value: (line) => `${line.reads_failed}`,
  },
  {
    heading: 'stale reads',
    ...OF_READS,
    isBrief: true,
    isShown: ({ exposure }) => exposure.stale,
    value: (line) => metricCell(REPORTED_METRICS.stale, line),
  },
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

export function valueColumns(loads: readonly LabelledLoad[], groups: readonly ColumnGroup[]): LoadColumn[] {
  const plan = { loads, exposure: exposureOf(loads), writes: loads.some(hasWrites), reads: loads.some(hasReads) };
  const shown = COLUMNS.filter(({ group, isShown }) => (group === undefined || groups.includes(group)) && (isShown?.(plan) ?? true));
  // Beside the columns of failures, a phone has no room for the median and p99.
  const hasFailures = Object.values(plan.exposure).includes(true);
  return shown.map((column) => ({
    ...column,
    ...(hasFailures && column.priority !== undefined && { isBrief: false }),
    value: (line) => (column.isOfWholeLoad && line.phase ? '' : column.value(line)),
  }));
}

function latency(field: 'mean_ms' | 'median_ms' | 'p95_ms' | 'p99_ms'): LoadColumn['value'] {
  return (line) => latencyCell(line[field]);
}

/** The throughput of a split load is that of its rows, each weighted with its duration. */
function throughput(rateOf: (row: RowValues) => number | null): LoadColumn['value'] {
  return ({ wholeRow, load: { rows } }) => {
    if (wholeRow !== undefined) return rateOf(wholeRow);
    const parts = rows.map((row) => ({ rate: rateOf(row) ?? Number.NaN, ms: row.ended_ms - row.began_ms }));
    const mean = parts.reduce((sum, { rate, ms }) => sum + rate * ms, 0) / parts.reduce((sum, { ms }) => sum + ms, 0);
    return Number.isNaN(mean) ? null : mean;
  };
}

function isThin(percentile: number): (line: Line) => boolean {
  return ({ writes, failed, reads, reads_failed: failedReads }) =>
    isThinPercentile(percentile, writes > 0 ? writes - failed : reads - failedReads);
}

/** Returns false if the title or a note gives the number of writes of this load, and the load has sent as many. */
function needsCountOfWrites(load: LabelledLoad): boolean {
  const { writes, writes_per_client: perClient, concurrency, duration_s: durationS } = load.conditions;
  const planned = perClient == null ? Number(writes) : Number(perClient) * Number(concurrency);
  return !isSteady(load) || hasReads(load) || durationS != null || planned !== load.row.requests;
}

function lossColumn(heading: string, countIn: (line: Line) => LossCount | undefined): LoadColumn {
  return {
    heading,
    ...FAILURE,
    isOfWholeLoad: true,
    isBad: (line) => line.phase === undefined && Boolean(countIn(line)?.lost),
    value: (line) => lostCell(countIn(line)),
  };
}

/** The rows of a sweep cannot be compared by this count, because only the last one has met the later step. */
function lostLater(load: LabelledLoad): LossCount | undefined {
  return isOneOfRows(load) ? undefined : load.lastRow.lost_writes?.later;
}

export function lostCell(losses: LossCount | undefined): string | null {
  return losses === undefined ? null : withBound(`${losses.lost}`, losses.is_exact ? null : { side: 'lower' });
}

/** An outage has its length in the line in which it began. A later phase shows `continues` if the outage lasted through all of it. */
function outageCell({ load: { timeline, hasFault }, phase, isTotal, outage: longestGap }: Line): string | null {
  if (isTotal) return '';
  // A benchmark has no timeline. If a fault hit one of its loads, the longest time without an acknowledged write stands for its outages.
  if (timeline === undefined) {
    if (!hasFault || longestGap == null) return null;
    return longestGap.is_over ? durationText(longestGap.ms) : UNENDED_OUTAGE;
  }
  // `began_in` and `ended_in` are indexes of phases.
  const begun = timeline.outages.filter(({ began_in: first }) => phase === undefined || first === phase.index);
  if (begun.length > 0) return begun.map(({ ms, ended_in: last }) => (last === null ? UNENDED_OUTAGE : durationText(ms))).join(', ');
  const coversPhase = ({ began_in: first, ended_in: last }: Outage): boolean =>
    phase !== undefined && first < phase.index && (last === null || last > phase.index);
  return timeline.outages.some(coversPhase) ? 'continues' : null;
}

/** The first row of a sweep begins a new comparison. Without an interval of both means, it is unknown whether their difference is noise. */
function increaseCell(line: Line): string | null {
  const { above, load } = line;
  const beginsSweep = beginsLoad(line) && hasCurve(load.sweep) && above?.load.sweep !== load.sweep;
  if (above === undefined || line.isTotal || beginsSweep) return '';
  const noiseMs = latencyNoiseMs(above, line);
  if (above.mean_ms == null || line.mean_ms == null || !Number.isFinite(noiseMs)) return null;
  const increaseMs = line.mean_ms - above.mean_ms;
  return Math.abs(increaseMs) <= noiseMs ? NOISE_MARK : signed(increaseMs);
}

/** True if a follower was unreachable or partitioned from the leader in any row. The heading then speaks of *more* followers. */
function lacksFollowers({ loads }: Plan): boolean {
  return loads.some(({ row }) => row.parity_at_last_ack.unreachable + (row.cut_off ?? 0) > 0);
}
