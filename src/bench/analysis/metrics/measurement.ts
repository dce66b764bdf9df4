/** The measurements from which metrics are read. Reports treat all of them alike. A field that is absent was not measured. */

import type { Interval, Trials } from '../../stats/confidence-intervals.ts';
import { greatestLag } from '../followers/lag.ts';
import { readsOwnWrites } from '../followers/late-reads.ts';
import { type Load, lostIn } from '../loads.ts';
import type { Caveat } from '../rows/caveats.ts';
import { withBatchInterval } from '../rows/method-limits.ts';
import { requestsPerSecond, throughputIn } from '../rows/row-values.ts';
import type { LossCount, Phase, Row, RowValues } from '../schemas/result-schema.ts';
import type { Bound } from './bound.ts';

type RequestCounts = Pick<Phase, 'writes' | 'failed' | 'reads' | 'reads_failed' | 'reads_stale' | 'reads_unjudged'>;
type OfPhase = Pick<Phase, 'quorum' | 'unreplicated' | 'mean_ms' | 'ci95_ms' | 'median_ms' | 'p95_ms' | 'p99_ms' | 'lag'>;

/**
 * A caveat of a row, a load that mostly waited for its last responses, a fault of the leader that came too late (last-write.ts), or reads of
 * `read_after` that may have come too late (late-reads.ts).
 */
export type Doubt = Caveat['code'] | 'ramp_down' | 'late_crash' | 'late_reads';

export interface Marks {
  readonly isUnreliable?: boolean | undefined;
  readonly isThin?: boolean | undefined;
}

export interface Measurement extends RequestCounts, Partial<OfPhase> {
  /** The mean latency beyond the simulated delays, without waits for row locks; absent if it is not known. */
  readonly overheadMs?: number | undefined;
  readonly doubts?: readonly Doubt[];
  /** For a row of a series, the same row in each of its runs. Its values are pooled from these. */
  readonly runs?: readonly Measurement[] | undefined;
  /** For each of these `runs`, its number from 1. */
  readonly run?: number | undefined;
  /** Only a whole load has these three counts. */
  readonly lost?: LossCount | undefined;
  readonly dropped?: number;
  readonly readsBackwards?: number | undefined;
  readonly writesPerS?: number | null;
  readonly requestsPerS?: number | null;
  /** For the metrics that only a whole row has. */
  readonly wholeRow?: (RowValues & Partial<Row>) | undefined;
  readonly load?: Pick<Load, 'atLastAck' | 'settled' | 'earlierWrites'> & Partial<Pick<Load, 'rows'>>;
}

/** What the entry of a metric finds in one measurement. */
export interface Reading {
  readonly value: number | string;
  /** Words that are shown in place of a number which would say nothing. */
  readonly words?: string;
  /** Absent or null if the value is exact. */
  readonly bound?: Pick<Bound, 'side'> | null | undefined;
  /** The requests behind a count or a fraction. */
  readonly counts?: Trials;
}

/** The value of a metric with its marks, as every output gets it. */
export interface MetricValue extends Reading, Marks {
  /** In a series, the values of the runs that have one, and the 95 % interval of the pooled value. */
  readonly runs?: readonly MetricValue[];
  readonly interval?: Interval | null;
}

export const NO_REQUESTS: Measurement = { writes: 0, failed: 0, reads: 0, reads_failed: 0 };

export function toMeasurement(
  row: RowValues & { readonly runs?: readonly Row[]; readonly run?: number },
): Measurement & Required<Pick<Phase, 'quorum' | 'mean_ms'>> {
  return {
    quorum: row.quorum,
    writes: row.requests,
    failed: row.fails,
    unreplicated: row.unreplicated,
    mean_ms: row.avg_latency_ms,
    median_ms: row.median_latency_ms,
    p95_ms: row.p95_latency_ms,
    p99_ms: row.p99_latency_ms,
    // A row with correlated latencies has no `ci95_ms`, and without an interval it would never count as slower than another row. So the
    // interval of its batch means is used.
    ci95_ms: withBatchInterval(row).ci95_ms,
    overheadMs: row.overhead_ms === null ? undefined : row.overhead_ms.mean - (row.row_locks_ms ?? 0),
    doubts: doubtsOf(row),
    runs: row.runs?.map(toMeasurement),
    run: row.run,
    ...readCounts(row.reads),
    lag: greatestLag(row.lag),
    writesPerS: throughputIn(row),
    requestsPerS: requestsPerSecond(row),
    lost: lostIn(row),
    dropped: row.dropped,
    wholeRow: row,
  };
}

export function doubtsOf(row: Pick<RowValues, 'caveats' | 'is_ramp_down' | 'late_crash' | 'reads'>): Doubt[] {
  const doubts: Doubt[] = row.caveats.map(({ code }) => code);
  if (row.is_ramp_down) doubts.push('ramp_down');
  if (row.late_crash !== undefined) doubts.push('late_crash');
  // Whatever makes a time unreliable can also have moved such a read against its write.
  if (readsOwnWrites(row) && (row.reads?.late || row.caveats.length > 0)) doubts.push('late_reads');
  return doubts;
}

export function readCounts(reads: RowValues['reads']): Omit<RequestCounts, 'writes' | 'failed'> & Pick<Measurement, 'readsBackwards'> {
  const { requests = 0, fails = 0, stale, unjudged, backwards } = reads ?? {};
  return { reads: requests, reads_failed: fails, reads_stale: stale, reads_unjudged: unjudged, readsBackwards: backwards };
}
