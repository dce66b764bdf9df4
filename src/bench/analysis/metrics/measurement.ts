/** The measurements from which metrics are read. Reports treat all of them alike. A field that is absent was not measured. */
import type { Trials } from '../../stats/confidence-intervals.ts';
import { greatestLag } from '../followers/lag.ts';
import { lostIn } from '../loads.ts';
import { withBatchInterval } from '../rows/method-limits.ts';
import type { LossCount, Phase, RowValues } from '../schemas/result-schema.ts';
import type { Bound } from './bound.ts';

type RequestCounts = Pick<Phase, 'writes' | 'failed' | 'reads' | 'reads_failed' | 'reads_stale' | 'reads_unjudged'>;

export interface Measurement extends RequestCounts, Partial<Pick<Phase, 'quorum' | 'mean_ms' | 'ci95_ms' | 'lag'>> {
  /** The mean latency beyond the simulated delays, without waits for row locks; absent if it is not known. */
  readonly overheadMs?: number | undefined;
  readonly isMeanUnreliable?: boolean;
  /** The longest time without an acknowledged write, or the one that had not ended. */
  readonly outage?: { readonly ms: number; readonly is_over: boolean } | null | undefined;
  readonly lost?: LossCount | undefined;
  /** For the metrics that only a whole row has, such as its rate. */
  readonly wholeRow?: RowValues | undefined;
}

/** The value of a metric in one measurement. */
export interface MetricValue<Of extends Measurement = Measurement> {
  readonly measurement: Of;
  readonly value: number;
  /** Null if the value is exact. */
  readonly bound: Bound | null;
  /** The requests behind a fraction. */
  readonly counts?: Trials;
  readonly isUnreliable?: boolean | undefined;
}

export const NO_REQUESTS: Measurement = { writes: 0, failed: 0, reads: 0, reads_failed: 0 };

export function toMeasurement(row: RowValues): Measurement & Required<Pick<Phase, 'quorum' | 'mean_ms'>> {
  return {
    quorum: row.quorum,
    writes: row.requests,
    failed: row.fails,
    mean_ms: row.avg_latency_ms,
    // A row with correlated latencies has no `ci95_ms`, and without an interval it would never count as slower than another row. So the
    // interval of its batch means is used.
    ci95_ms: withBatchInterval(row).ci95_ms,
    overheadMs: row.overhead_ms === null ? undefined : row.overhead_ms.mean - (row.row_locks_ms ?? 0),
    isMeanUnreliable: row.verdict !== 'ok',
    ...readCounts(row.reads),
    lag: greatestLag(row.lag),
    outage: row.gap,
    lost: lostIn(row),
    wholeRow: row,
  };
}

export function readCounts(reads: RowValues['reads']): Omit<RequestCounts, 'writes' | 'failed'> {
  return { reads: reads?.requests ?? 0, reads_failed: reads?.fails ?? 0, reads_stale: reads?.stale, reads_unjudged: reads?.unjudged };
}
