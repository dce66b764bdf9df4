/**
 * The one list of columns for the tables of loads. To add a column, add an entry that names the tables in which it appears.
 *
 * *Sampling* is how far the delays that a run drew are from the model. A narrow terminal leaves out the columns with the lowest `priority`,
 * and a phone shows only the brief ones. `tradeoff.more` is the increase of the mean over the quorum before.
 */

import { percent } from '../../../lib/units.ts';
import { greatestLag } from '../../analysis/followers/lag.ts';
import { lostIn } from '../../analysis/loads.ts';
import { withBound } from '../../analysis/metrics/bound.ts';
import { toMeasurement } from '../../analysis/metrics/measurement.ts';
import { REPORTED_METRICS, type ReportedMetricName } from '../../analysis/metrics/reported-metrics.ts';
import { halfInterval, mayHaveStaleReads, requestsPerSecond, throughputIn } from '../../analysis/rows/row-values.ts';
import type { LossCount, QuorumTradeoffs, ReadResult } from '../../analysis/schemas/result-schema.ts';
import { lagWithNode, latencyCell, signed } from '../format.ts';
import { metricCell, stalePercentageCell } from '../metric-text.ts';
import type { SweptRow } from '../sweep.ts';
import { lagCellNotes } from './metric-notes.ts';
import type { ColumnDefinition, ColumnNote } from './table.ts';

/**
 * What one line of a table is made from: the measured `row`, and what its quorum costs and protects (`tradeoff`). The forecast of --dry-run
 * has no row, and only a sweep of several quorums has tradeoffs.
 */
export interface QuorumEntry {
  readonly row?: SweptRow | undefined;
  readonly tradeoff?: QuorumTradeoffs['quorums'][number] | undefined;
  /** True if the mean of this quorum or of the one before is not reliable. */
  readonly isIncreaseUnreliable?: boolean;
}

/** `latency` is on the first screen, and `forecast` is what --dry-run prints in its place. */
export type TableId = 'latency' | 'details' | 'failover' | 'forecast' | 'series';

/** What decides whether a table has a column. */
export interface TableFacts {
  readonly entries: readonly QuorumEntry[];
  /** False for a user's own program, whose rules and single delays kvctl does not know. */
  readonly hasKnownRules: boolean;
  /** True if the copies and the followers that may be down follow from the quorum of each row. */
  readonly showsProtection: boolean;
  /** True if no other table of the first screen has the reads. */
  readonly showsReads?: boolean;
  /** The metrics that differ between the rows, or whose equal values are a result. */
  readonly notable?: readonly ReportedMetricName[];
  /** The metrics whose values the headline gives. */
  readonly named?: readonly ReportedMetricName[];
  /** True if a fault began, or the leader changed, during a load. */
  readonly isDisturbed: boolean;
}

interface QuorumColumn extends ColumnDefinition<QuorumEntry> {
  readonly tables: readonly TableId[];
  readonly isShown?: (facts: TableFacts) => boolean;
  /** It always appears, even in a narrow terminal, if the headline names one of these metrics. */
  readonly neededBy?: readonly ReportedMetricName[];
}

const COUNT = { isNumber: true } as const;
const MS = { isNumber: true, unit: 'ms' } as const;

/** Shared by the columns of the reads and of the lag. */
const OF_READS = { isNumber: true, wrapAt: 6, tables: ['latency', 'series'] } as const;

const MAY_BE_DOWN: Omit<QuorumColumn, 'heading'> = {
  ...COUNT,
  wrapAt: 14,
  tables: ['latency', 'forecast'],
  priority: 'low',
  value: ({ row, tradeoff }) => {
    const followers = (row ?? tradeoff)?.may_be_away;
    return followers?.toString() ?? null;
  },
};

const COLUMNS: readonly QuorumColumn[] = [
  { heading: 'ok', ...COUNT, tables: ['details'], priority: 'lowest', value: fromRow(({ successes }) => `${successes}`) },
  {
    heading: 'writes',
    ...COUNT,
    tables: ['latency'],
    priority: 'high',
    isShown: hasUnplannedCount,
    value: fromRow(({ requests }) => `${requests}`),
  },
  {
    heading: 'failed',
    ...COUNT,
    tables: ['latency', 'details', 'series'],
    isBrief: true,
    isShown: ({ entries }) => entries.some(({ row }) => (row?.fails ?? 0) > 0),
    value: fromRow(({ fails }) => `${fails}`),
  },
  {
    heading: 'unreplicated',
    ...COUNT,
    tables: ['latency'],
    isShown: ({ entries }) => entries.some(({ row }) => row?.unreplicated),
    value: fromRow(({ unreplicated = 0 }) => `${unreplicated}`),
  },
  {
    heading: 'longest outage',
    ...MS,
    wrapAt: 7,
    tables: ['latency'],
    isShown: ({ isDisturbed }) => isDisturbed,
    value: fromRow(outageCell),
  },
  {
    heading: 'took over',
    wrapAt: 4,
    tables: ['latency'],
    priority: 'high',
    isShown: hasNewLeaderOrLoss,
    // The first of `leaders` led at the start of the load, so only the others took over.
    value: fromRow(({ leaders = [] }) => leaders.slice(1).join(' ') || null),
  },
  { heading: 'lost', ...COUNT, tables: ['latency'], isShown: hasNewLeaderOrLoss, value: fromRow((row) => lostCell(lostIn(row))) },
  {
    heading: 'lost later',
    ...COUNT,
    tables: ['latency'],
    isShown: ({ entries }) => entries.some(({ row }) => row?.lost_writes?.later.lost),
    value: fromRow((row) => lostCell(row.lost_writes?.later)),
  },
  {
    heading: 'mean',
    ...MS,
    tables: ['latency', 'details', 'forecast'],
    isBrief: true,
    value: ({ row, tradeoff }) => (row === undefined ? (tradeoff?.ms ?? null) : latencyCell(row.avg_latency_ms)),
    isUnreliable: ({ row }) => row?.verdict === 'inconclusive',
  },
  { heading: '±95 %', ...MS, tables: ['details'], priority: 'medium', isBrief: true, value: fromRow(halfInterval) },
  { heading: 'median', ...MS, tables: ['latency'], priority: 'high', isBrief: true, value: latency('median_latency_ms') },
  { heading: 'p95', ...percentile('p95_latency_ms'), tables: ['latency'], priority: 'high', isBrief: true },
  { heading: 'p99', ...percentile('p99_latency_ms'), tables: ['latency'], priority: 'medium', isBrief: true },
  { heading: 'p99.9', ...percentile('p999_latency_ms'), tables: ['details'], priority: 'wide' },
  { heading: 'max', ...MS, tables: ['details'], priority: 'wide', value: latency('max_latency_ms') },
  {
    heading: 'writes',
    ...COUNT,
    unit: '/s',
    tables: ['latency'],
    priority: 'medium',
    neededBy: ['throughput'],
    value: fromRow(throughputIn),
  },
  {
    heading: 'requests',
    ...COUNT,
    unit: '/s',
    tables: ['latency'],
    priority: 'high',
    neededBy: ['requests'],
    isShown: isNotable('requests'),
    value: fromRow(requestsPerSecond),
  },
  {
    heading: 'reads',
    ...OF_READS,
    neededBy: ['failedReads'],
    priority: 'medium',
    isShown: hasReads(),
    value: fromReads(({ requests }) => `${requests}`),
  },
  {
    heading: 'failed reads',
    ...OF_READS,
    isShown: hasReads(({ reads }) => Boolean(reads?.fails)),
    value: fromReads(({ fails }) => `${fails}`),
  },
  {
    heading: 'read mean',
    neededBy: ['readLatency'],
    ...OF_READS,
    priority: 'high',
    isShown: hasReads(),
    value: fromReads((reads) => latencyCell(reads.avg_latency_ms)),
  },
  {
    heading: 'stale reads',
    ...OF_READS,
    neededBy: ['stale'],
    isBrief: true,
    isShown: hasReads(mayHaveStaleReads),
    value: fromReads(stalePercentageCell),
  },
  {
    heading: 'max lag',
    ...OF_READS,
    priority: 'high',
    neededBy: ['lag'],
    isShown: showsLag,
    value: fromRow((row) => metricCell(REPORTED_METRICS.lag, toMeasurement(row))),
  },
  {
    heading: 'increase',
    ...MS,
    tables: ['details', 'forecast'],
    priority: 'high',
    isShown: ({ entries }) => entries.some(({ tradeoff }) => tradeoff?.more != null),
    value: ({ tradeoff }) => (tradeoff?.more == null ? null : signed(tradeoff.more.ms)),
    isUnreliable: ({ isIncreaseUnreliable = false }) => isIncreaseUnreliable,
  },
  {
    heading: '95 % interval of the increase',
    ...MS,
    wrapAt: 15,
    tables: ['details'],
    priority: 'lowest',
    isShown: ({ entries }) => entries.some(({ tradeoff }) => tradeoff?.more?.ci95_ms != null),
    value: increaseInterval,
  },
  { heading: 'model', ...MS, tables: ['details'], priority: 'high', isBrief: true, isShown: hasKnownRules, value: latency('model_ms') },
  // The first table of a user's own program has the model, too, because the distance from it shows how that program replicates.
  { heading: 'model', ...MS, tables: ['latency'], priority: 'high', isShown: (facts) => !hasKnownRules(facts), value: latency('model_ms') },
  { heading: 'sampling', ...MS, tables: ['details'], priority: 'medium', isShown: hasKnownRules, value: fromRow(samplingCell) },
  {
    heading: 'overhead',
    ...MS,
    tables: ['details'],
    priority: 'medium',
    isShown: hasKnownRules,
    value: fromRow((row) => row.overhead_ms?.mean ?? null),
  },
  {
    heading: 'overhead p99',
    ...MS,
    tables: ['details'],
    priority: 'wide',
    isShown: hasKnownRules,
    value: fromRow((row) => row.overhead_ms?.p99 ?? null),
    isThin: isThin('overhead_ms.p99'),
  },
  {
    heading: 'replication',
    ...MS,
    tables: ['details'],
    priority: 'lowest',
    isShown: hasKnownRules,
    value: fromRow((row) => row.replication_ms?.mean ?? null),
  },
  {
    heading: 'replication p95',
    ...MS,
    tables: ['details'],
    priority: 'wide',
    isShown: hasKnownRules,
    value: fromRow((row) => row.replication_ms?.p95 ?? null),
    isThin: isThin('replication_ms.p95'),
  },
  {
    heading: 'max lag',
    ...COUNT,
    tables: ['details'],
    priority: 'low',
    isShown: ({ entries }) => entries.some(({ row }) => greatestLag(row?.lag)),
    value: fromRow(({ lag }) => lagWithNode(greatestLag(lag))),
  },
  { heading: 'copies', ...COUNT, tables: ['latency', 'forecast'], priority: 'low', isShown: hasProtectionColumns, value: copiesCell },
  { heading: 'followers that may be down', ...MAY_BE_DOWN, isShown: (facts) => hasProtectionColumns(facts) && !lacksFollowers(facts) },
  { heading: 'more followers that may fail', ...MAY_BE_DOWN, isShown: (facts) => hasProtectionColumns(facts) && lacksFollowers(facts) },
  {
    heading: 'nodes that may fail, with the leader',
    ...COUNT,
    wrapAt: 21,
    tables: ['failover'],
    value: ({ tradeoff }) => tradeoff?.survives?.toString() ?? null,
  },
  {
    heading: 'followers that must respond',
    ...COUNT,
    wrapAt: 14,
    tables: ['failover'],
    value: ({ tradeoff }) => `${tradeoff?.takeover_needs ?? 'not safe'}`,
  },
  {
    heading: 'lost by an unsafe promotion',
    ...COUNT,
    wrapAt: 16,
    tables: ['failover'],
    value: ({ tradeoff }) => (tradeoff === undefined ? null : percent(tradeoff.lost_alone)),
  },
];

export function chooseColumns(table: TableId, facts: TableFacts): readonly ColumnDefinition<QuorumEntry>[] {
  const chosen: QuorumColumn[] = [];
  for (const column of COLUMNS) {
    if (!column.tables.includes(table)) continue;
    const isInHeadline = column.neededBy?.some((name) => facts.named?.includes(name));
    if (isInHeadline) chosen.push({ ...column, priority: 'essential' });
    else if (column.isShown === undefined || column.isShown(facts)) chosen.push(column);
  }
  return chosen;
}

function fromRow<Value>(value: (row: SweptRow) => Value): (entry: QuorumEntry) => Value | null {
  return ({ row }) => (row === undefined ? null : value(row));
}

function latency(field: keyof SweptRow & (`${string}_latency_ms` | 'model_ms')): (entry: QuorumEntry) => string | null {
  return ({ row }) => latencyCell(row?.[field]);
}

function percentile(field: 'p95_latency_ms' | 'p99_latency_ms' | 'p999_latency_ms'): Omit<QuorumColumn, 'heading' | 'tables'> {
  return { ...MS, value: latency(field), isThin: isThin(field) };
}

function isThin(field: string): (entry: QuorumEntry) => boolean {
  return ({ row }) => row?.thin.includes(field) ?? false;
}

function fromReads(value: (reads: ReadResult) => string | null): (entry: QuorumEntry) => string | null {
  return ({ row }) => (row?.reads == null ? null : value(row.reads));
}

/** Returns a test of whether the table shows reads, and has a row with reads for which `holds` is true. */
function hasReads(holds: (row: SweptRow) => boolean = () => true): (facts: TableFacts) => boolean {
  return ({ entries, showsReads = false }) => showsReads && entries.some(({ row }) => row?.reads != null && holds(row));
}

/** Returns the notes that the column of the lag needs; none if the table lacks it. */
export function lagNotes({ entries }: TableFacts): ColumnNote[] {
  return lagCellNotes(entries.map(({ row }) => greatestLag(row?.lag)));
}

function showsLag(facts: TableFacts): boolean {
  return hasReads(mayHaveStaleReads)(facts) || isNotable('lag')(facts);
}

function isNotable(name: ReportedMetricName): (facts: TableFacts) => boolean {
  return ({ notable = [] }) => notable.includes(name);
}

/** True if a row sent another number of writes than its title or its label says. */
function hasUnplannedCount({ entries }: TableFacts): boolean {
  return entries.some(({ row }) => {
    // Conditions are stored as texts, so the counts are compared as texts.
    const { writes, writes_per_client: perClient, concurrency } = row?.conditions ?? {};
    const planned = perClient == null ? writes : `${Number(perClient) * Number(concurrency)}`;
    return planned != null && planned !== `${row?.requests}`;
  });
}

function hasKnownRules(facts: TableFacts): boolean {
  return facts.hasKnownRules;
}

/** True if a follower was unreachable or partitioned from the leader in any row. The heading then speaks of *more* followers. */
function lacksFollowers({ entries }: TableFacts): boolean {
  return entries.some(({ row }) => row !== undefined && row.parity_at_last_ack.unreachable + (row.cut_off ?? 0) > 0);
}

/**
 * True if the table shows the copies and the followers that may be down. After a change of the leader or a loss, it shows the columns
 * `took over` and `lost` instead.
 */
function hasProtectionColumns(facts: TableFacts): boolean {
  return facts.showsProtection && !hasNewLeaderOrLoss(facts);
}

/** A write can be lost without a new leader, for example if the leader restarts without its data. */
function hasNewLeaderOrLoss({ entries }: TableFacts): boolean {
  return entries.some(({ row }) => row?.load.has_new_leader || (row?.lost ?? 0) > 0);
}

export function lostCell(losses: LossCount | undefined): string | null {
  return losses === undefined ? null : withBound(`${losses.lost}`, losses.is_exact ? null : { side: 'lower' });
}

/** The stored length of such an outage includes the wait for the last timeouts, and so can exceed the duration of its load. */
export const UNENDED_OUTAGE = 'to the end';

/** `gap` is the stored name of the longest outage. */
function outageCell({ gap = null }: SweptRow): number | string | null {
  if (gap === null) return null;
  return gap.is_over ? gap.ms : UNENDED_OUTAGE;
}

/** Without an acknowledged write there is no copy to count. */
function copiesCell({ row, tradeoff }: QuorumEntry): string | null {
  const quorum = row?.quorum ?? tradeoff?.quorum;
  return quorum === undefined || row?.successes === 0 ? null : `${quorum + 1}`;
}

/** Returns how far the delays that were drawn lie from their expected mean. */
function samplingCell({ floor_ms: drawn, model_ms: model }: SweptRow): string | null {
  return drawn === null || model === null ? null : signed(drawn - model);
}

/** Returns `39 to 72`, or both ends with their signs if one is negative. */
function increaseInterval({ tradeoff }: QuorumEntry): string | null {
  if (tradeoff?.more?.ci95_ms == null) return null;
  const [low, high] = tradeoff.more.ci95_ms;
  const end = (value: number): string => (low < 0 ? signed(value) : signed(value).replace('+', ''));
  return `${end(low)} to ${end(high)}`;
}
