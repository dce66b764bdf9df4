/**
 * The metrics of the steps `stale-reads`, `parity` and `wait`, and of a whole scenario.
 *
 * Besides its names and its value, an entry says how a threshold on the metric affects the verdict of a run:
 * - `covers` names the problem that a met threshold makes acceptable. Failed writes do not fail a run that meets `failed<5`.
 * - `omitsFailed` says that the value leaves out failed requests, so that a met threshold must not hide these failures.
 * - `whenSlow` says in which direction a slow machine moves the value, and `ideal` is the value on a machine that takes no time.
 *
 * The field `share` of a count names the metric that has the same quantity as a fraction: `failed_share` for `failed`.
 */
import type { ParityRow, ParityTotals } from '../../../cluster/model/parity-schema.ts';
import { parityTotals } from '../../../cluster/model/replica-diff.ts';
import { list } from '../../../lib/text.ts';
import { isCompared } from '../rows/row-values.ts';
import type { LossCount, LossTotal, ParityColumn, StalePoint, StaleReads } from '../schemas/result-schema.ts';
import type { Bound } from './bound.ts';
import type { Metric, Scope, ShownMetric } from './metric.ts';
import type { TermValue } from './threshold.ts';

const MODEL_NEEDS = 'successful reads at followers that the leader reaches, and neither simulated loss nor a slow disk';

export type StaleMetric = ShownMetric<StalePoint & Pick<StaleReads, 'writes' | 'failed'>>;

// A slow machine sends a read late, when the follower more often has the write. On a faster machine, up to all reads could be stale.
export const STALE_SHARE: StaleMetric = {
  names: ['share'],
  heading: 'share',
  title: 'Stale reads',
  axis: 'reads that missed the write',
  isClientFailure: true,
  meaning: 'fraction of the reads that were stale',
  unit: 'share',
  omitsFailed: 'reads',
  whenSlow: 'lower',
  ideal: () => 1,
  value: ({ share }) => share,
};

/** The metrics of a `stale-reads` step, for the reads that were due at one time after their writes. */
export const STALE_METRICS: readonly StaleMetric[] = [
  {
    names: ['reads'],
    heading: 'reads',
    title: 'Successful reads',
    unit: 'count',
    meaning: 'number of successful reads',
    better: 'more',
    value: ({ reads }) => reads,
  },
  {
    names: ['stale'],
    heading: 'stale',
    title: 'Stale reads',
    unit: 'count',
    isClientFailure: true,
    meaning: 'number of reads that returned an older value than the acknowledged one',
    share: 'share',
    omitsFailed: 'reads',
    whenSlow: 'lower',
    ideal: ({ reads }) => reads,
    value: ({ reads, stale }) => (reads === 0 ? null : stale),
  },
  STALE_SHARE,
  {
    names: ['model'],
    heading: 'model',
    title: 'Predicted stale reads',
    meaning: 'the fraction that the delays predict; unknown if a follower that is read is cut off, paused or down',
    unit: 'share',
    needs: MODEL_NEEDS,
    better: 'neither',
    value: ({ model }) => model,
  },
  {
    names: ['distance', 'gap'],
    heading: 'distance',
    title: 'Distance of the stale reads from the model',
    meaning: 'absolute difference between `share` and `model`',
    unit: 'share',
    omitsFailed: 'reads',
    needs: MODEL_NEEDS,
    whenSlow: 'higher',
    value: ({ share, model }) => (share === null || model === null ? null : Math.abs(share - model)),
  },
  {
    names: ['failed'],
    heading: 'failed',
    title: 'Failed writes',
    unit: 'count',
    isClientFailure: true,
    meaning: 'number of failed writes of the step',
    share: 'failed_share',
    covers: 'failed_writes',
    asksFor: 'failed_writes',
    value: ({ failed = 0 }) => failed,
  },
  {
    names: ['failed_share'],
    heading: 'writes that failed',
    title: 'Failed writes',
    isClientFailure: true,
    meaning: 'fraction of the writes of the step that failed',
    unit: 'share',
    covers: 'failed_writes',
    asksFor: 'failed_writes',
    value: ({ failed = 0, writes }) => (writes ? failed / writes : null),
  },
  {
    names: ['reads_failed'],
    heading: 'failed reads',
    title: 'Failed reads',
    unit: 'count',
    isClientFailure: true,
    meaning: 'number of failed reads',
    share: 'reads_failed_share',
    covers: 'failed_reads',
    asksFor: 'failed_reads',
    value: (point) => point.reads_failed ?? null,
  },
  {
    names: ['reads_failed_share'],
    heading: 'reads that failed',
    title: 'Failed reads',
    isClientFailure: true,
    meaning: 'fraction of the reads that failed',
    unit: 'share',
    covers: 'failed_reads',
    asksFor: 'failed_reads',
    value: ({ reads, reads_failed: failed }) => (failed === undefined || reads + failed === 0 ? null : failed / (reads + failed)),
  },
];

/** The statuses of a follower, from the best to the worst. */
export const STATUSES = ['match', 'lag', 'unknown', 'unreachable', 'mismatch'] as const;

type ParityMetric = Metric<readonly ParityRow[]>;

/** The metrics of a `parity` step, which compares the followers with the leader. Results store that comparison as `looked`. */
export const PARITY_METRICS: readonly ParityMetric[] = [
  { ...countMetric('match', 'number of followers that are in sync'), better: 'more' },
  differenceMetric('lag', 'number of followers that lack only writes which may still arrive'),
  differenceMetric('mismatch', 'number of followers with wrong data'),
  countMetric('unreachable', 'number of followers that did not respond'),
  countMetric('unknown', 'number of followers whose state could not be established'),
  differenceMetric('missing', 'number of keys that followers lack'),
  differenceMetric('stale', 'number of keys of which followers have an older value'),
  {
    names: ['parity'],
    meaning: 'the worst status of all followers',
    words: STATUSES,
    value: worstStatus,
    whyPartial: uncomparedAt('looked'),
  },
];

function countMetric(name: keyof ParityTotals, meaning: string): ParityMetric {
  return { names: [name], meaning, isMeasured: (rows) => rows.length > 0, value: (rows) => parityTotals(rows)[name] ?? 0 };
}

/** A difference is known only for the replicas that were compared. */
function differenceMetric(name: keyof ParityTotals, meaning: string): ParityMetric {
  return { ...countMetric(name, meaning), isMeasured: (rows) => rows.some(isCompared), whyPartial: uncomparedAt('looked') };
}

export function worstStatus(rows: readonly ParityRow[]): TermValue {
  const word = STATUSES.findLast((status) => rows.some((row) => row.status === status));
  if (word === undefined) return null;
  // If no follower could be compared, any of them may lag or have wrong data, so `parity!=mismatch` must not be met.
  return rows.some(isCompared) ? word : { word, mayHide: ['lag', 'mismatch'] };
}

/**
 * Returns a function that names the followers which a comparison of the replicas could not read. `moment` selects the comparison: at the
 * last acknowledgement of a load, after the wait that follows it (`settled`), or in a `parity` step (`looked`).
 */
export function uncomparedAt(moment: ParityColumn['moment']): (scope: Scope) => string | null {
  return ({ comparisons }) => {
    const rows = comparisons.find((each) => each.moment === moment)?.rows ?? [];
    const missing = rows.filter((row) => !isCompared(row)).map(({ node }) => node);
    return missing.length === 0 ? null : `leaves out the data of ${list(missing)}, which kvctl could not compare`;
  };
}

/** What the leader reports about the followers that a `wait` step names. */
export type WaitMetrics = Readonly<Record<'lag_records' | 'lag_ms' | 'up' | 'streaming' | 'waiting_writes', number | null>> & {
  readonly leader: string;
};

const LEADER_PHASES = ['open', 'looking', 'fencing', 'installing', 'deposed', 'none'];

export const WAIT_METRICS: readonly Metric<WaitMetrics>[] = [
  {
    names: ['lag_records'],
    meaning: 'replication lag in writes: how many writes the slowest follower is behind',
    value: (reported) => reported.lag_records,
  },
  {
    names: ['lag_ms'],
    meaning: 'replication lag in ms: the age of the oldest write that a follower lacks',
    value: (reported) => reported.lag_ms,
  },
  { names: ['up'], meaning: 'number of followers that respond to the leader', better: 'more', value: (reported) => reported.up },
  {
    names: ['streaming'],
    meaning: 'number of followers that receive each new write at once',
    better: 'more',
    value: (reported) => reported.streaming,
  },
  { names: ['waiting_writes'], meaning: 'number of writes that wait for their quorum', value: (reported) => reported.waiting_writes },
  { names: ['leader'], meaning: 'the phase of the leader', words: LEADER_PHASES, value: (reported) => reported.leader },
];

const LOST_LOWER_BOUND: Bound = { side: 'lower', doubt: 'whether more writes were lost' };

export const LOST_COUNT_NEEDS =
  'a leader at the end. It may be only a lower bound if a load writes a key again after the leader has changed, unless that was a promotion of PostgreSQL, MariaDB or Redis';

/** The value of `lost` and `lost_total`. A lower bound meets only the thresholds that hold for every greater count. */
export function lostValue(count: LossCount | undefined): TermValue {
  if (count === undefined) return null;
  return count.is_exact ? count.lost : { atLeast: count.lost };
}

export function lostBound(count: LossCount | undefined): Bound | null {
  return count?.is_exact === false ? LOST_LOWER_BOUND : null;
}

export const LOSS_TOTAL_METRICS: readonly Metric<LossTotal>[] = [
  {
    names: ['lost_total'],
    meaning: 'number of acknowledged writes of all steps that [were lost](lost-writes.md)',
    covers: 'lost_writes',
    needs: LOST_COUNT_NEEDS,
    value: lostValue,
    bound: lostBound,
  },
];
