/**
 * The metrics of a measured row: their names in CSV files and thresholds. A new metric is added here and to the schema in
 * sweep-schema.ts. report/columns.ts has the columns of the printed tables.
 */

import type { ParityTotals } from '../../cluster/model/parity-schema.ts';
import { toleratedOutages } from '../../lib/majority.ts';
import { notBelowZero } from '../stats/statistics.ts';
import type { QuorumResult } from './result-schema.ts';
import { LATENCY_PERCENTILES, thinFields } from './row-reliability.ts';

export interface Metric {
  /** The member of a flat row, in CSV and NDJSON. The order of the table is that of the file, so new ones come last. */
  readonly csv?: string;
  readonly names?: readonly string[];
  /** True if it is also a metric of the reads. */
  readonly isOfReads?: true;
  /** True if it says nothing without a write, although it is 0 then. */
  readonly needsWrites?: true;
  /** True if thresholds of it need a reliable latency. */
  readonly isLatency?: true;
  readonly value: (row: QuorumResult) => number | string | null;
}

export const METRICS: readonly Metric[] = [
  { csv: 'quorum', value: (row) => row.quorum },
  { csv: 'requests', names: ['n'], isOfReads: true, value: (row) => row.requests },
  { csv: 'successes', names: ['ok'], isOfReads: true, needsWrites: true, value: (row) => row.successes },
  { csv: 'fails', names: ['failed'], isOfReads: true, needsWrites: true, value: (row) => row.fails },
  { names: ['failed_share'], needsWrites: true, value: (row) => row.fails / row.requests },
  {
    csv: 'avg_latency_ms',
    names: ['mean', 'avg'],
    isLatency: true,
    isOfReads: true,
    value: (row) => row.avg_latency_ms,
  },
  { csv: 'ci95_low_ms', value: (row) => notBelowZero(row.ci95_ms)?.[0] ?? null },
  { csv: 'ci95_high_ms', value: (row) => row.ci95_ms?.[1] ?? null },
  {
    csv: 'median_latency_ms',
    names: ['med', 'median'],
    isLatency: true,
    isOfReads: true,
    value: (row) => row.median_latency_ms,
  },
  { csv: 'p95_latency_ms', isOfReads: true, value: (row) => row.p95_latency_ms },
  { csv: 'p99_latency_ms', isOfReads: true, value: (row) => row.p99_latency_ms },
  { csv: 'p999_latency_ms', isOfReads: true, value: (row) => row.p999_latency_ms ?? null },
  { csv: 'max_latency_ms', names: ['max'], isLatency: true, value: (row) => row.max_latency_ms },
  { csv: 'writes_per_s', names: ['rate'], needsWrites: true, value: throughputIn },
  { csv: 'model_ms', names: ['model'], isLatency: true, value: (row) => row.model_ms },
  { csv: 'floor_ms', names: ['floor'], isLatency: true, value: (row) => row.floor_ms },
  {
    csv: 'overhead_mean_ms',
    names: ['overhead'],
    isLatency: true,
    value: (row) => row.overhead_ms?.mean ?? null,
  },
  {
    csv: 'overhead_p99_ms',
    names: ['overhead_p99'],
    isLatency: true,
    value: (row) => row.overhead_ms?.p99 ?? null,
  },
  {
    csv: 'replication_mean_ms',
    names: ['replication'],
    value: (row) => row.replication_ms?.mean ?? null,
  },
  { csv: 'replication_median_ms', value: (row) => row.replication_ms?.median ?? null },
  {
    csv: 'replication_p95_ms',
    names: ['replication_p95'],
    value: (row) => row.replication_ms?.p95 ?? null,
  },
  { csv: 'replication_p99_ms', value: (row) => row.replication_ms?.p99 ?? null },
  // Without a trace the number of missing acks is unknown, not 0.
  { names: ['unacked'], value: (row) => (row.replication_samples + row.replication_unacked === 0 ? null : row.replication_unacked) },
  { csv: 'replicas_match_at_last_ack', value: (row) => row.parity_at_last_ack.match },
  { csv: 'replicas_lag_at_last_ack', value: (row) => row.parity_at_last_ack.lag },
  { csv: 'replicas_mismatch_at_last_ack', value: (row) => row.parity_at_last_ack.mismatch },
  { csv: 'settle_ms', names: ['settle'], value: (row) => row.settle_ms },
  { csv: 'generator_busy', value: (row) => row.generator_busy },
  { csv: 'leader_busy', value: (row) => row.leader_busy },
  { csv: 'dropped', names: ['dropped'], value: (row) => row.dropped },
  { csv: 'verdict', value: (row) => row.verdict },
  { csv: 'reasons', value: (row) => row.reasons.join('; ') },
  { csv: 'thin', value: (row) => row.thin.join(' ') },
  { csv: 'gap_ms', value: (row) => row.gap?.ms ?? null },
  { csv: 'leaders', value: (row) => row.leaders?.join(' ') ?? null },
  { csv: 'lost', names: ['lost'], value: (row) => row.lost ?? null },
  // 0 where the gap was not over, and would have been longer in a longer load.
  { csv: 'gap_is_over', value: (row) => (row.gap == null ? null : Number(row.gap.is_over)) },
  { csv: 'may_be_away', value: toleratedOutagesIn },
];

const LATENCY_NAMES = ['min', 'p', ...METRICS.flatMap(({ isLatency, names = [] }) => (isLatency ? names : []))];

/** Returns true if a threshold with these metrics needs reliable latencies of writes, and settings that do not change. */
export function needsLatency(metrics: readonly string[]): boolean {
  return metrics.some((name) => LATENCY_NAMES.includes(name));
}

/** Returns the row of the reads, whose metrics are among those of the writes. */
export function rowOfReads(row: QuorumResult): QuorumResult | null {
  return row.reads === null ? null : { ...row, ...row.reads, thin: thinFields(LATENCY_PERCENTILES, row.reads.successes) };
}

/** Returns the distance from the mean to the upper end of its 95 % interval, in ms, because the lower end may be cut at zero. */
export function halfInterval({ ci95_ms: interval, avg_latency_ms: mean }: Pick<QuorumResult, 'ci95_ms' | 'avg_latency_ms'>): number | null {
  return interval === null || mean === null ? null : interval[1] - mean;
}

/** Returns true for a row of an existing database whose writes succeeded, and whose times are left out. */
export function isUntimed(row: QuorumResult): boolean {
  return row.successes > 0 && row.avg_latency_ms === null;
}

export function hasOnlyFailures({ requests, successes }: QuorumResult): boolean {
  return requests > 0 && successes === 0;
}

/** Returns the writes per second; null if they are not known. The member of the row is always a number. */
export function throughputIn(row: QuorumResult): number | null {
  return isUntimed(row) ? null : row.writes_per_s;
}

/** Returns how many more followers can fail without stopping writes. */
export function toleratedOutagesIn(row: Pick<QuorumResult, 'quorum' | 'parity_at_last_ack' | 'cut_off' | 'may_be_away'>): number {
  return row.may_be_away ?? toleratedOutages(row.quorum, followersOf(row) - row.parity_at_last_ack.unreachable - (row.cut_off ?? 0));
}

/** Returns the number of followers of the row's cluster, including those that were down. */
export function followersOf({ parity_at_last_ack: totals }: { readonly parity_at_last_ack: ParityTotals }): number {
  const { match, lag, mismatch, unreachable, unknown = 0 } = totals;
  return match + lag + mismatch + unreachable + unknown;
}
