/**
 * The metrics of a row of a load. metric.ts explains the members of an entry.
 *
 * To add a metric, compute it in summarize-row.ts, store it in an optional member of the row in sweep-schema.ts, and append an entry.
 * Its `column` puts it into summary.csv, and its `compared…` member into `compare`. `npm run test:update test/docs/readme` adds it to the manual.
 */

import type { ParityRow } from '../../../cluster/model/parity-schema.ts';
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import { percentile } from '../../../lib/quantile.ts';
import { count } from '../../../lib/text.ts';
import { measured, type Sample } from '../../../store/client/sample.ts';
import type { Trials } from '../../stats/confidence-intervals.ts';
import { summarise } from '../../stats/statistics.ts';
import type { Bound } from '../bound.ts';
import { greatestLag, lagBound } from '../lag.ts';
import { totalOf } from '../loads.ts';
import type { RowFigures } from '../result-schema.ts';
import { hasOnlyFailures, throughputIn } from '../row-figures.ts';
import { foundFewValues, staleBound } from '../staleness.ts';
import { termNamed } from '../threshold.ts';
import type { Metric, Scope } from './metric.ts';
import { STATUSES, uncomparedAt, worstStatus } from './step-metrics.ts';

/** A row, and the raw data that only its thresholds get. */
export interface RowEvidence {
  readonly row: RowFigures;
  /** How long each successful write took, and each failed one, in ms and in any order. */
  readonly latencies: readonly number[];
  readonly failures?: readonly number[];
  /** The replicas when the last write was acknowledged, and after they had time to catch up. */
  readonly atLastAck: readonly ParityRow[];
  readonly settled: readonly ParityRow[];
  /** Has the simulated delays of the single writes, if they are known. */
  readonly trace?: readonly WriteTrace[];
  /** The requests per second of an open loop. */
  readonly offeredRate?: number | null;
}

/** `compare` needs an interval of each change, which it can compute for a latency of the writes, and for a share of the requests. */
export interface RowMetric extends Metric<RowEvidence> {
  /** Its name in CSV and NDJSON, which are made from stored rows: `value` may then use only `row`. */
  readonly column?: string;
  /**
   * Set if the clients measure it alone: by counting their writes, or by timing commits that really waited. An existing database has
   * rows with nothing else, to which only limits on such metrics apply.
   */
  readonly source?: 'counts' | 'commits';
  /** `figure` is the name in `compare`, and `statistic` the mean or a percentile. Its interval needs `minWrites` successful writes. */
  readonly comparedLatencies?: readonly { readonly figure: string; readonly statistic: 'mean' | number; readonly minWrites: number }[];
  /** `noun` completes "run b has more …". `count` gets the requests of a row, and the row unless the run ended before it had one. */
  readonly comparedShare?: { readonly noun: string; readonly count: (requests: readonly Sample[], row?: RowFigures) => Trials };
}

const FAILURES = { covers: 'failed_writes', isMeasured: hasWrites } as const;
const LATENCY = { isLatency: true, omitsFailed: 'writes', whenSlow: 'higher' } as const;
const READ_LATENCY = { isLatency: true, omitsFailed: 'reads', whenSlow: 'higher' } as const;
const SIMULATED_LATENCY = { isLatency: true, omitsFailed: 'writes', better: 'neither' } as const;
const OF_TRACE = { needs: "kvctl's own store, and one leader that runs until the end of the load", needsOneLeader: true } as const;
const REPLICATION_TIME = { ...OF_TRACE, whenSlow: 'higher', whyPartial: missingConfirmations } as const;
const READ_FAILURES = {
  covers: 'failed_reads',
  isMeasured: ({ row }) => row.reads !== null || row.requests > 0,
  whyPartial: ({ rows }) => (rows.length > 0 && rows.every(({ reads }) => reads === null) ? 'is met because the load has no reads' : null),
} satisfies Partial<RowMetric>;
const STALE_READS = {
  needs: 'successful reads',
  omitsFailed: 'reads',
  whyPartial: ({ rows }) => (rows.some(foundFewValues) ? 'says little, because most reads found no value, and so count as fresh' : null),
} satisfies Partial<RowMetric>;

export const MORE_LOST: Bound = { side: 'lower', doubt: 'whether more writes are lost: a later write of its key can hide a loss' };
const LONGER_GAP: Bound = { side: 'lower', doubt: 'how long the outage lasted after the end of the load' };
const SETTLED_SOONER: Bound = { side: 'upper', doubt: 'whether the followers were in sync before kvctl read them' };

export const ROW_METRICS: readonly RowMetric[] = [
  { names: ['n'], meaning: 'number of writes', source: 'counts', column: 'requests', better: 'more', value: ({ row }) => row.requests },
  {
    names: ['failed'],
    meaning: 'number of failed writes',
    source: 'counts',
    column: 'fails',
    share: 'failed_share',
    ...FAILURES,
    value: ({ row }) => row.fails,
    comparedShare: { noun: 'failed writes', count: failedOrDropped },
  },
  {
    names: ['failed_share'],
    meaning: 'fraction of the writes that failed',
    isShare: true,
    source: 'counts',
    ...FAILURES,
    value: ({ row }) => row.fails / row.requests,
  },
  {
    names: ['ok'],
    meaning: 'number of acknowledged writes',
    source: 'counts',
    column: 'successes',
    ...FAILURES,
    better: 'more',
    value: ({ row }) => row.successes,
  },
  {
    names: ['mean', 'avg'],
    meaning: 'mean latency',
    source: 'commits',
    column: 'avg_latency_ms',
    ...LATENCY,
    value: ({ row }) => row.avg_latency_ms,
    ideal: ({ row }) => row.floor_ms,
    comparedLatencies: [{ figure: 'mean', statistic: 'mean', minWrites: 20 }],
  },
  {
    names: ['med', 'median'],
    meaning: 'median latency',
    source: 'commits',
    column: 'median_latency_ms',
    ...LATENCY,
    value: ({ row }) => row.median_latency_ms,
    ideal: (data) => percentileOf(floorsOf(data), 50),
  },
  {
    names: ['min'],
    meaning: 'lowest latency',
    source: 'commits',
    ...LATENCY,
    value: ({ latencies }) => lowestOf(latencies),
    ideal: (data) => lowestOf(floorsOf(data)),
  },
  {
    names: ['max'],
    meaning: 'highest latency',
    source: 'commits',
    column: 'max_latency_ms',
    ...LATENCY,
    value: ({ row }) => row.max_latency_ms,
    ideal: (data) => percentileOf(floorsOf(data), 100) ?? data.row.floor_ms,
  },
  {
    names: ['p'],
    hasArgument: true,
    meaning: 'a percentile of the latency, for example `p(99.9)`',
    source: 'commits',
    ...LATENCY,
    value: ({ latencies }, rank) => percentileOf(latencies, rank),
    ideal: (data, rank) => percentileOf(floorsOf(data), rank),
    comparedLatencies: [
      { figure: 'p(50)', statistic: 50, minWrites: 20 },
      { figure: 'p(95)', statistic: 95, minWrites: 20 },
      { figure: 'p(99)', statistic: 99, minWrites: 100 },
    ],
  },
  {
    names: ['rate'],
    meaning: 'acknowledged writes per second',
    source: 'commits',
    column: 'writes_per_s',
    better: 'more',
    whenSlow: 'lower',
    isMeasured: hasWrites,
    value: ({ row }) => throughputIn(row),
    ideal: idealRate,
  },
  {
    names: ['model'],
    meaning: 'mean latency that the distributions of the delays predict',
    column: 'model_ms',
    ...SIMULATED_LATENCY,
    value: ({ row }) => row.model_ms,
  },
  {
    names: ['floor'],
    meaning: 'mean latency that the sampled delays alone cause',
    column: 'floor_ms',
    ...SIMULATED_LATENCY,
    value: ({ row }) => row.floor_ms,
  },
  {
    names: ['overhead'],
    meaning: "mean of the writes' overheads",
    column: 'overhead_mean_ms',
    ...LATENCY,
    value: ({ row }) => row.overhead_ms?.mean ?? null,
  },
  {
    names: ['overhead_p99'],
    meaning: "99th percentile of the writes' overheads",
    column: 'overhead_p99_ms',
    ...LATENCY,
    value: ({ row }) => row.overhead_ms?.p99 ?? null,
  },
  {
    names: ['replication'],
    meaning: 'mean replication time, from the moment when the leader accepts a write until a follower confirms it',
    column: 'replication_mean_ms',
    ...REPLICATION_TIME,
    value: ({ row }) => row.replication_ms?.mean ?? null,
    ideal: ({ trace = [] }) => summarise(trace.flatMap(delaysOf))?.mean ?? null,
  },
  {
    names: ['replication_p95'],
    meaning: '95th percentile of the replication times',
    column: 'replication_p95_ms',
    ...REPLICATION_TIME,
    value: ({ row }) => row.replication_ms?.p95 ?? null,
    ideal: ({ trace = [] }) => percentileOf(trace.flatMap(delaysOf), 95),
  },
  {
    names: ['unacked'],
    meaning: "number of followers' confirmations that the leader had not received when kvctl stopped waiting; one write can lack several",
    ...OF_TRACE,
    isMeasured: ({ row }) => row.replication_samples + row.replication_unacked > 0,
    value: ({ row }) => row.replication_unacked,
  },
  {
    names: ['settle'],
    meaning: 'time after the load until all followers were in sync',
    column: 'settle_ms',
    whenSlow: 'higher',
    value: ({ row }) => row.settle_ms,
    bound: ({ row: { parity_method: method } }) => (method?.source === 'trace' && !method.is_settle_bound ? null : SETTLED_SOONER),
  },
  {
    names: ['dropped'],
    meaning: 'number of requests of the whole load that were never sent, because the cluster did not keep up with `rate`',
    column: 'dropped',
    covers: 'dropped_requests',
    value: ({ row }) => row.dropped,
  },
  {
    names: ['lost'],
    meaning: 'number of acknowledged writes of the whole load that are [known to be lost](verdicts.md#lost-writes) at its end',
    column: 'lost',
    covers: 'lost_writes',
    needs:
      "a leader at the end of the load, no fault in a later step, and after a fault kvctl's own store. `all: [lost_total==0]` covers all steps on every store",
    value: ({ row }) => row.lost ?? null,
    bound: ({ row }) => (row.lost ? MORE_LOST : null),
    whyPartial: ({ rowsOfLoad }) => (totalOf(rowsOfLoad, 'successes') === 0 ? 'says nothing, because no write was acknowledged' : null),
  },
  {
    names: ['failed_max'],
    meaning: 'longest time until a failed write got its response; 0 if none failed',
    ...FAILURES,
    whenSlow: 'higher',
    value: ({ row, failures = [] }) => percentileOf(failures, 100) ?? (row.fails === 0 ? 0 : null),
  },
  {
    names: ['gap'],
    meaning: 'longest time without a successful write',
    source: 'commits',
    column: 'gap_ms',
    whenSlow: 'higher',
    value: ({ row: { gap } }) => (gap?.is_over === false ? { atLeast: gap.ms } : (gap?.ms ?? null)),
    bound: ({ row }) => (row.gap?.is_over === false ? LONGER_GAP : null),
  },
  {
    names: ['level'],
    meaning: 'number of followers that were in sync at the last acknowledgement',
    column: 'replicas_match_at_last_ack',
    better: 'more',
    isMeasured: ({ atLastAck }) => atLastAck.length > 0,
    value: ({ row }) => row.parity_at_last_ack.match,
  },
  {
    names: ['reads'],
    meaning: 'number of reads',
    source: 'commits',
    column: 'reads_requests',
    better: 'more',
    value: ({ row }) => row.reads?.requests ?? 0,
  },
  {
    names: ['reads_failed'],
    meaning: 'number of failed reads',
    source: 'commits',
    column: 'reads_fails',
    share: 'reads_failed_share',
    ...READ_FAILURES,
    value: ({ row }) => row.reads?.fails ?? 0,
  },
  {
    names: ['reads_failed_share'],
    meaning: 'fraction of the reads that failed',
    source: 'commits',
    isShare: true,
    ...READ_FAILURES,
    value: ({ row: { reads } }) => (reads?.requests ? reads.fails / reads.requests : 0),
  },
  {
    names: ['reads_mean'],
    meaning: 'mean latency of reads',
    source: 'commits',
    column: 'reads_avg_latency_ms',
    ...READ_LATENCY,
    value: ({ row }) => row.reads?.avg_latency_ms ?? null,
  },
  {
    names: ['reads_p95'],
    meaning: '95th percentile of the latency of reads',
    source: 'commits',
    column: 'reads_p95_latency_ms',
    ...READ_LATENCY,
    value: ({ row }) => row.reads?.p95_latency_ms ?? null,
  },
  {
    names: ['parity'],
    meaning: 'the worst status of all followers, after the wait',
    words: STATUSES,
    value: ({ settled }) => worstStatus(settled),
    whyPartial: uncomparedAt('settled'),
  },
  {
    names: ['parity_at_last_ack'],
    meaning: 'the worst status of all followers, at the last acknowledgement',
    words: STATUSES,
    value: ({ atLastAck }) => worstStatus(atLastAck),
    whyPartial: uncomparedAt('last ack'),
  },
  {
    names: ['verdict'],
    meaning: 'whether the mean is reliable',
    words: ['ok', 'inconclusive'],
    // A row in which every write failed has no mean to mark, so its stored verdict can be `ok`.
    value: ({ row }) => (hasOnlyFailures(row) ? 'inconclusive' : row.verdict),
  },
  {
    names: ['unreplicated'],
    meaning: 'number of failed writes that a database reported as committed without their copies',
    column: 'unreplicated',
    isMeasured: hasWrites,
    value: ({ row }) => row.unreplicated ?? null,
  },
  {
    names: ['reads_stale'],
    meaning: 'number of [stale reads](scenarios.md#read-at-followers)',
    column: 'reads_stale',
    share: 'reads_stale_share',
    ...STALE_READS,
    value: ({ row }) => row.reads?.stale ?? null,
    bound: ({ row }) => staleBound(row.reads?.unjudged),
  },
  {
    names: ['reads_stale_share'],
    meaning: 'fraction of the successful reads that were stale',
    isShare: true,
    ...STALE_READS,
    value: ({ row: { reads } }) => (reads?.stale === undefined || reads.successes === 0 ? null : reads.stale / reads.successes),
    bound: ({ row: { reads } }) => {
      const bound = staleBound(reads?.unjudged);
      return bound && reads && { ...bound, within: (reads.unjudged ?? 0) / reads.successes };
    },
  },
  {
    names: ['lag_max'],
    meaning: 'greatest age of a write that any follower lacked, even one that was down; it can be a [lower bound](#reads-and-lag)',
    column: 'lag_max_ms',
    needs: 'followers, and a leader that reports their lag during the whole load',
    whenSlow: 'higher',
    worstNode: ({ rows }) => greatestLag(rows.flatMap(({ lag = [] }) => lag))?.node,
    value: ({ row }) => {
      const greatest = greatestLag(row.lag);
      return greatest?.has_gaps ? { atLeast: greatest.max_ms } : (greatest?.max_ms ?? null);
    },
    bound: ({ row }) => lagBound(greatestLag(row.lag)),
  },
];

export interface MetricReading {
  readonly value: number;
  /** Null if the value is exact. `withBound` adds its mark to a text. */
  readonly bound: Bound | null;
}

/** Returns a numeric metric of a stored row; null if the row does not have it. Only shares and metrics with a `column` follow from it. */
export function readMetric(name: string, row: RowFigures): MetricReading | null {
  const metric = termNamed(ROW_METRICS, name);
  if (metric === undefined || !(metric.column || metric.isShare)) throw new Error(`a row does not store the metric ${name}`);
  const evidence = { row, latencies: [], atLastAck: [], settled: [] };
  const found = metric.value(evidence, 0);
  const value = typeof found === 'object' && found !== null && 'atLeast' in found ? found.atLeast : found;
  return typeof value === 'number' ? { value, bound: metric.bound?.(evidence) ?? null } : null;
}

function hasWrites({ row }: RowEvidence): boolean {
  return row.requests > 0;
}

function percentileOf(values: readonly number[], rank: number): number | null {
  return values.length === 0 ? null : percentile(Float64Array.from(values).sort(), rank);
}

function lowestOf(values: readonly number[]): number | null {
  return Float64Array.from(values).sort()[0] ?? null;
}

function delaysOf({ followers }: WriteTrace): number[] {
  return Object.values(followers).map(({ delayMs }) => delayMs);
}

/** The floor of a write with quorum k is the k-th smallest of its delays. */
function floorsOf({ trace = [] }: RowEvidence): number[] {
  return trace.map((write) => delaysOf(write).sort((a, b) => a - b)[write.need - 1] ?? 0);
}

/** By Little's law, the rate of a closed loop grows as its latency shrinks. */
function idealRate({ row, offeredRate }: RowEvidence): number | null {
  if (offeredRate != null) return offeredRate;
  return row.floor_ms ? (row.writes_per_s * (row.avg_latency_ms ?? 0)) / row.floor_ms : null;
}

/** Dropped requests have no samples, so they are divided into writes and reads like those that were sent. */
function failedOrDropped(requests: readonly Sample[], row?: RowFigures): Trials {
  const writes = measured(requests, 'put');
  const writeShare = writes.length / Math.max(1, writes.length + measured(requests, 'get').length);
  const due = writes.length + Math.ceil((row?.dropped ?? 0) * writeShare);
  return { hits: due - writes.filter(({ ok }) => ok).length, trials: due };
}

function missingConfirmations({ rows }: Scope): string | null {
  const missing = totalOf(rows, 'replication_unacked');
  return missing === 0 ? null : `leaves out ${count(missing, 'confirmation')} that never came`;
}
