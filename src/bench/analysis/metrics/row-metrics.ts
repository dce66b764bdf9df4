/**
 * The metrics of a row of a load, in the order of their columns. The entries of the metrics that reports show are in reported-metrics.ts.
 *
 * Thresholds use the `names` of an entry. metric.ts and row-metric.ts explain its other fields.
 *
 * To add a metric, compute it in summarize-row.ts, store it in an optional field of the row in sweep-schema.ts, and append an entry.
 * Its `column` puts it into summary.csv, and its `compared…` field into `compare`. `npm run test:update test/docs/readme` adds it to the
 * manual.
 *
 * The replicas are compared at the last acknowledgement (`atLastAck`), and again after they had time to catch up (`settled`).
 */

import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import { percentile } from '../../../lib/quantile.ts';
import { count } from '../../../lib/text.ts';
import { measured, type Sample } from '../../../store/client/sample.ts';
import type { Trials } from '../../stats/confidence-intervals.ts';
import { summarise } from '../../stats/statistics.ts';
import { staleBound } from '../followers/staleness.ts';
import { totalOf } from '../loads.ts';
import { followersWith, hasOnlyFailures } from '../rows/row-values.ts';
import type { RowValues } from '../schemas/result-schema.ts';
import type { Bound } from './bound.ts';
import type { Scope } from './metric.ts';
import { REPORTED_METRICS } from './reported-metrics.ts';
import { FAILURES, hasWrites, LATENCY, READ_FAILURES, READ_LATENCY, type RowEvidence, type RowMetric, STALE_READS } from './row-metric.ts';
import { STATUSES, uncomparedAt, worstStatus } from './step-metrics.ts';

const SIMULATED_LATENCY = { isLatency: true, omitsFailed: 'writes', better: 'neither' } as const;
const NEEDS_TRACE = { needs: "kvctl's own store, and one leader that runs until the end of the load", needsOneLeader: true } as const;
const REPLICATION_TIME = { ...NEEDS_TRACE, needsWait: true, whenSlow: 'higher', whyPartial: missingConfirmations } as const;

const SETTLE_UPPER_BOUND: Bound = { side: 'upper', doubt: 'whether the followers were in sync before kvctl read them' };

export const ROW_METRICS: readonly RowMetric[] = [
  {
    names: ['n'],
    headings: ['writes'],
    meaning: 'number of writes',
    needsOnly: 'write counts',
    column: 'requests',
    better: 'more',
    value: ({ row }) => row.requests,
  },
  {
    names: ['failed'],
    headings: ['failed'],
    meaning: 'number of failed writes',
    needsOnly: 'write counts',
    column: 'fails',
    share: 'failed_share',
    ...FAILURES,
    value: ({ row }) => row.fails,
    comparedShare: { noun: 'failed writes', count: failedOrDropped },
  },
  REPORTED_METRICS.failed,
  {
    names: ['ok'],
    headings: ['ok'],
    meaning: 'number of acknowledged writes',
    needsOnly: 'write counts',
    column: 'successes',
    ...FAILURES,
    better: 'more',
    value: ({ row }) => row.successes,
  },
  REPORTED_METRICS.latency,
  {
    names: ['med', 'median'],
    headings: ['median'],
    meaning: 'median latency',
    needsOnly: 'timed requests',
    column: 'median_latency_ms',
    ...LATENCY,
    value: ({ row }) => row.median_latency_ms,
    ideal: (data) => percentileOf(floorsOf(data), 50),
  },
  {
    names: ['min'],
    meaning: 'lowest latency',
    needsOnly: 'timed requests',
    ...LATENCY,
    value: ({ latencies }) => lowestOf(latencies),
    ideal: (data) => lowestOf(floorsOf(data)),
  },
  {
    names: ['max'],
    headings: ['max'],
    meaning: 'highest latency',
    needsOnly: 'timed requests',
    column: 'max_latency_ms',
    ...LATENCY,
    value: ({ row }) => row.max_latency_ms,
    // Without a trace, the single floors are unknown. Their mean is then used, because the highest latency cannot be below it.
    ideal: (data) => percentileOf(floorsOf(data), 100) ?? data.row.floor_ms,
  },
  {
    names: ['p'],
    headings: ['p95', 'p99', 'p99.9'],
    hasArgument: true,
    meaning: 'a percentile of the latency, for example `p(99.9)`',
    needsOnly: 'timed requests',
    ...LATENCY,
    value: ({ latencies }, rank) => percentileOf(latencies, rank),
    ideal: (data, rank) => percentileOf(floorsOf(data), rank),
    comparedLatencies: [
      { figure: 'p(50)', statistic: 50, minWrites: 20 },
      { figure: 'p(95)', statistic: 95, minWrites: 20 },
      { figure: 'p(99)', statistic: 99, minWrites: 100 },
    ],
  },
  REPORTED_METRICS.throughput,
  {
    names: ['model'],
    headings: ['model'],
    meaning: 'mean latency that the distributions of the delays predict',
    column: 'model_ms',
    ...SIMULATED_LATENCY,
    value: ({ row }) => row.model_ms,
  },
  {
    names: ['floor'],
    meaning: 'mean latency that the delays of this run cause, without any overhead',
    column: 'floor_ms',
    ...SIMULATED_LATENCY,
    value: ({ row }) => row.floor_ms,
  },
  {
    names: ['overhead'],
    headings: ['overhead'],
    meaning: "mean of the writes' overheads",
    column: 'overhead_mean_ms',
    ...LATENCY,
    value: ({ row }) => row.overhead_ms?.mean ?? null,
  },
  {
    names: ['overhead_p99'],
    headings: ['overhead p99'],
    meaning: "99th percentile of the writes' overheads",
    column: 'overhead_p99_ms',
    ...LATENCY,
    value: ({ row }) => row.overhead_ms?.p99 ?? null,
  },
  {
    names: ['replication'],
    headings: ['replication'],
    meaning: 'mean replication time, from the moment when the leader accepts a write until a follower confirms it',
    column: 'replication_mean_ms',
    ...REPLICATION_TIME,
    value: ({ row }) => row.replication_ms?.mean ?? null,
    ideal: ({ trace = [] }) => summarise(trace.flatMap(drawnDelays))?.mean ?? null,
  },
  {
    names: ['replication_p95'],
    headings: ['replication p95'],
    meaning: '95th percentile of the replication times',
    column: 'replication_p95_ms',
    ...REPLICATION_TIME,
    value: ({ row }) => row.replication_ms?.p95 ?? null,
    ideal: ({ trace = [] }) => percentileOf(trace.flatMap(drawnDelays), 95),
  },
  {
    names: ['unacked'],
    meaning: "number of followers' confirmations that the leader had not received when kvctl stopped waiting; one write can lack several",
    ...NEEDS_TRACE,
    needsWait: true,
    isMeasured: ({ row }) => row.replication_samples + row.replication_unacked > 0,
    value: ({ row }) => row.replication_unacked,
  },
  {
    names: ['settle'],
    headings: ['all in sync after'],
    meaning: 'time from the end of the load until all followers were in sync',
    column: 'settle_ms',
    needsWait: true,
    whenSlow: 'higher',
    value: ({ row }) => row.settle_ms,
    bound: ({ row: { parity_method: method } }) => {
      // The leader's trace has the exact time, unless it lacks an acknowledgement (`is_settle_bound`). Reading the replicas shows only
      // that they were in sync by then.
      const isExact = method?.source === 'trace' && !method.is_settle_bound;
      return isExact ? null : SETTLE_UPPER_BOUND;
    },
  },
  {
    names: ['dropped'],
    meaning: 'number of requests of the whole load that were never sent, because the cluster did not keep up with `rate`',
    column: 'dropped',
    covers: 'dropped_requests',
    value: ({ row }) => row.dropped,
  },
  REPORTED_METRICS.lost,
  {
    names: ['failed_max'],
    meaning: 'longest time until a failed write got its response; 0 if none failed',
    ...FAILURES,
    whenSlow: 'higher',
    value: ({ row, failures = [] }) => percentileOf(failures, 100) ?? (row.fails === 0 ? 0 : null),
  },
  REPORTED_METRICS.outage,
  {
    names: ['level'],
    headings: ['in sync'],
    meaning: 'number of followers that were in sync at the last acknowledgement',
    column: 'replicas_match_at_last_ack',
    better: 'more',
    isMeasured: ({ atLastAck }) => atLastAck.length > 0,
    value: ({ row, endedWithoutLeader = false }) => followersWith('match', row.parity_at_last_ack, endedWithoutLeader),
  },
  {
    names: ['reads'],
    headings: ['reads'],
    meaning: 'number of reads',
    needsOnly: 'timed requests',
    column: 'reads_requests',
    better: 'more',
    value: ({ row }) => row.reads?.requests ?? 0,
  },
  {
    names: ['reads_failed'],
    headings: ['failed reads'],
    meaning: 'number of failed reads',
    needsOnly: 'timed requests',
    column: 'reads_fails',
    share: 'reads_failed_share',
    ...READ_FAILURES,
    value: ({ row }) => row.reads?.fails ?? 0,
  },
  REPORTED_METRICS.failedReads,
  REPORTED_METRICS.readLatency,
  {
    names: ['reads_p95'],
    meaning: '95th percentile of the latency of reads',
    needsOnly: 'timed requests',
    column: 'reads_p95_latency_ms',
    ...READ_LATENCY,
    value: ({ row }) => row.reads?.p95_latency_ms ?? null,
  },
  {
    names: ['parity'],
    meaning: 'the worst status of all followers, after the wait',
    needsWait: true,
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
    headings: ['unreplicated'],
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
  REPORTED_METRICS.stale,
  REPORTED_METRICS.lag,
];

function percentileOf(values: readonly number[], rank: number): number | null {
  return values.length === 0 ? null : percentile(Float64Array.from(values).sort(), rank);
}

function lowestOf(values: readonly number[]): number | null {
  return Float64Array.from(values).sort()[0] ?? null;
}

function drawnDelays({ followers }: WriteTrace): number[] {
  return Object.values(followers).map(({ delayMs }) => delayMs);
}

/** The floor of a write with quorum k is the k-th smallest of its delays. */
function floorsOf({ trace = [] }: RowEvidence): number[] {
  return trace.map((write) => {
    const quorum = write.need;
    const ascending = drawnDelays(write).sort((a, b) => a - b);
    // Quorum 0 waits for no follower, so its floor is 0.
    return ascending[quorum - 1] ?? 0;
  });
}

/**
 * Counts the writes that were due (`trials`), and those of them that failed or were never sent (`hits`). A dropped request has no sample
 * that says whether it was a write. So if 80 % of the sent requests were writes, 80 % of the dropped ones count as writes, too.
 */
function failedOrDropped(requests: readonly Sample[], row?: RowValues): Trials {
  const writes = measured(requests, 'put');
  const writeFraction = writes.length / Math.max(1, writes.length + measured(requests, 'get').length);
  const due = writes.length + Math.ceil((row?.dropped ?? 0) * writeFraction);
  return { hits: due - writes.filter(({ ok }) => ok).length, trials: due };
}

function missingConfirmations({ rows }: Scope): string | null {
  const missing = totalOf(rows, 'replication_unacked');
  return missing === 0 ? null : `leaves out ${count(missing, 'confirmation')} that never came`;
}
