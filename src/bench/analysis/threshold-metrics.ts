/**
 * Defines the figures that the thresholds of a scenario may name. There is one vocabulary for each thing that can have thresholds: a
 * measured row, a point of a stale-reads step, a parity check, and a step that waits. threshold-meanings.ts describes each name.
 */

import type { ParityRow } from '../../cluster/model/parity-schema.ts';
import { parityTotals } from '../../cluster/model/replica-diff.ts';
import type { WriteTrace } from '../../cluster/model/write-trace.ts';
import { percentile } from '../../lib/quantile.ts';
import { mean } from '../stats/statistics.ts';
import { hasOnlyFailures, METRICS } from './metrics.ts';
import type { QuorumResult, StalePoint, StaleReads } from './result-schema.ts';
import { figuresIn, judge, type Lookup, type Threshold, type Vocabulary } from './threshold.ts';

const STATUSES = ['match', 'lag', 'mismatch', 'unreachable', 'unknown'] as const;

/** The data from which the figures of a measured row are taken. */
export interface RowEvidence {
  readonly row: QuorumResult;
  /** Latencies in ms of the successful writes after the warm-up, in any order. Any percentile can be computed from them. */
  readonly latencies: readonly number[];
  /** How long each failed write took until its response, in ms. */
  readonly failures?: readonly number[];
  /** The replicas when the last write was acknowledged, and after they had time to catch up. */
  readonly atLastAck: readonly ParityRow[];
  readonly settled: readonly ParityRow[];
}

type RowFigures = Readonly<Record<string, (evidence: RowEvidence) => ReturnType<Lookup>>>;

const ROW_NUMBERS: RowFigures = {
  ...Object.fromEntries(
    METRICS.flatMap(({ names = [], needsWrites, value }) =>
      names.map((name) => [name, ({ row }: RowEvidence) => (needsWrites && row.requests === 0 ? null : value(row))]),
    ),
  ),
  failed_max: longestFailureMs,
  min: ({ latencies }) => (latencies.length === 0 ? null : latencies.reduce((a, b) => Math.min(a, b))),
  gap: longestOutageMs,
  level: ({ row, atLastAck }) => (atLastAck.length === 0 ? null : row.parity_at_last_ack.match),
  reads: ({ row }) => row.reads?.requests ?? 0,
  reads_failed: ({ row }) => row.reads?.fails ?? (row.requests === 0 ? null : 0),
  reads_mean: ({ row }) => row.reads?.avg_latency_ms ?? null,
  reads_p95: ({ row }) => row.reads?.p95_latency_ms ?? null,
};
const ROW_WORDS: RowFigures = {
  parity: ({ settled }) => parityWord(settled),
  parity_at_last_ack: ({ atLastAck }) => parityWord(atLastAck),
  // A row in which every write failed has no mean to mark, so its stored verdict can be `ok`.
  verdict: ({ row }) => (hasOnlyFailures(row) ? 'inconclusive' : row.verdict),
};

export const ROW_METRICS: Vocabulary = {
  numbers: Object.keys(ROW_NUMBERS),
  functions: ['p'],
  words: { parity: STATUSES, parity_at_last_ack: STATUSES, verdict: ['ok', 'inconclusive'] },
};

/** Returns the metrics that the threshold of a row, of stale reads or of a parity step names. */
export function metricsIn(threshold: string): string[] {
  return figuresIn(threshold, ROW_METRICS);
}

function longestOutageMs({ row: { gap } }: RowEvidence): ReturnType<Lookup> {
  if (gap == null) return null;
  return gap.is_over ? gap.ms : { atLeast: gap.ms };
}

function longestFailureMs({ row, failures = [] }: RowEvidence): number | null {
  const isMeasured = row.requests > 0 && (row.fails === 0 || failures.length > 0);
  return isMeasured ? failures.reduce((a, b) => Math.max(a, b), 0) : null;
}

export function rowMetrics(evidence: RowEvidence): Lookup {
  const sorted = Float64Array.from(evidence.latencies).sort();
  return (name, argument) => {
    if (name === 'p') return sorted.length === 0 ? null : percentile(sorted, argument as number);
    return (ROW_NUMBERS[name] ?? ROW_WORDS[name])?.(evidence) ?? null;
  };
}

/** `distance` is between the measured and the predicted share of stale reads. Scenarios may also call it `gap`. */
export const STALE_METRICS: Vocabulary = {
  numbers: ['reads', 'stale', 'share', 'model', 'distance', 'gap', 'failed', 'failed_share', 'reads_failed'],
  functions: [],
  words: {},
};

/** Figures of a parity check: how many replicas have each status, and as `parity` the worst status of all. */
export const PARITY_METRICS: Vocabulary = {
  numbers: [...STATUSES, 'missing', 'stale'],
  functions: [],
  words: { parity: STATUSES },
};

export function staleMetrics(point: StalePoint, { writes = 0, failed = 0 }: Pick<StaleReads, 'writes' | 'failed'>): Lookup {
  const { reads, stale, share, model } = point;
  const distance = share === null || model === null ? null : Math.abs(share - model);
  const values: Readonly<Record<string, number | null>> = {
    reads,
    stale: reads === 0 ? null : stale,
    share,
    model,
    distance,
    gap: distance,
    failed,
    failed_share: writes === 0 ? null : failed / writes,
    reads_failed: point.reads_failed ?? null,
  };
  return (name) => values[name] ?? null;
}

export function parityMetrics(rows: readonly ParityRow[]): Lookup {
  const { match, unreachable, unknown = 0, lag, mismatch, missing, stale } = parityTotals(rows);
  // If no replica was compared, the differences are unknown, not 0.
  const differences = rows.some(isCompared) ? { lag, mismatch, missing, stale } : {};
  const totals: Readonly<Record<string, number>> = rows.length === 0 ? {} : { match, unreachable, unknown, ...differences };
  return (name) => (name === 'parity' ? parityWord(rows) : (totals[name] ?? null));
}

export function isCompared({ status }: ParityRow): boolean {
  return status !== 'unreachable' && status !== 'unknown';
}

function parityWord(rows: readonly ParityRow[]): ReturnType<Lookup> {
  const word = worstOf(rows);
  return word === null || rows.some(isCompared) ? word : { word, mayHide: ['lag', 'mismatch'] };
}

/** Returns the worst status of all replicas: mismatch, then unreachable, unknown, lag, match. Returns null without replicas. */
export function worstOf(rows: readonly ParityRow[]): ParityRow['status'] | null {
  const worstFirst = ['mismatch', 'unreachable', 'unknown', 'lag', 'match'] as const;
  return worstFirst.find((status) => rows.some((row) => row.status === status)) ?? null;
}

/**
 * Figures that a step can wait for, as the leader reports them for the followers that the step names: `lag_records` and `lag_ms` of the
 * follower that is furthest behind, and how many of them are `up` and `streaming`.
 */
export const WAIT_METRICS: Vocabulary = {
  numbers: ['lag_records', 'lag_ms', 'up', 'streaming', 'waiting_writes'],
  functions: [],
  words: { leader: ['open', 'looking', 'fencing', 'installing', 'deposed', 'none'] },
};

export type WaitMetrics = Readonly<Record<'lag_records' | 'lag_ms' | 'up' | 'streaming' | 'waiting_writes', number | null>> & {
  readonly leader: string;
};

export function waitMetrics(figures: WaitMetrics): Lookup {
  const values: Readonly<Record<string, number | string | null>> = figures;
  return (name) => values[name] ?? null;
}

const HIGHER_WHEN_SLOW = [
  ...['mean', 'avg', 'med', 'median', 'min', 'max', 'p', 'overhead', 'overhead_p99', 'replication', 'replication_p95'],
  ...['settle', 'failed_max', 'gap', 'reads_mean', 'reads_p95', 'distance'],
];
/** A read that is sent late is less often stale. */
const LOWER_WHEN_SLOW = ['rate', 'share'];

/** What a slow machine may have added to a figure, from 0.001 to about a million in steps of 2 %. */
const SLOWDOWNS = Array.from({ length: 1_050 }, (_, step) => 0.001 * 1.02 ** step);

/**
 * Returns the figures of a row on a machine that takes no time, which the simulated delays and the load dictate; null where none is known.
 * @param trace empty if it is not known which delays the single writes had
 * @param offeredRate of an open loop, per second
 */
export function idealMetrics(row: QuorumResult, trace: readonly WriteTrace[], offeredRate: number | null): Lookup {
  const delays = trace.map(({ followers }) => Float64Array.from(Object.values(followers), ({ delayMs }) => delayMs).sort());
  const floors = Float64Array.from(trace, ({ need }, index) => delays[index]?.[need - 1] ?? 0).sort();
  const all = Float64Array.from(delays.flatMap((each) => [...each])).sort();
  const floorMs = row.floor_ms ?? 0;
  const figures: Readonly<Record<string, number | null | undefined>> = {
    mean: floorMs,
    avg: floorMs,
    min: floors[0],
    max: floors.at(-1) ?? floorMs,
    replication: all.length === 0 ? null : mean([...all]),
    replication_p95: all.length === 0 ? null : percentile(all, 95),
    // By Little's law, the rate of a closed loop grows as its latency shrinks.
    rate: offeredRate ?? (floorMs === 0 ? null : (row.writes_per_s * (row.avg_latency_ms ?? 0)) / floorMs),
  };
  return (name, argument) =>
    ['p', 'med', 'median'].includes(name) && floors.length > 0 ? percentile(floors, argument ?? 50) : (figures[name] ?? null);
}

/** Returns true if a faster machine could have met the threshold. No figure gets better than `ideal`, and a time without an end stays so. */
export function isMetWhenFaster(threshold: Threshold, lookup: Lookup, ideal: Lookup = () => null): boolean {
  return SLOWDOWNS.some((slowdown) => {
    const faster: Lookup = (name, argument) => {
      const value = lookup(name, argument);
      if (typeof value !== 'number') return value;
      const best = name === 'share' ? 1 : ideal(name, argument);
      if (HIGHER_WHEN_SLOW.includes(name)) return value - upTo(slowdown, value - Number(best ?? 0));
      if (LOWER_WHEN_SLOW.includes(name)) return value + upTo(slowdown, Number(best ?? Number.POSITIVE_INFINITY) - value);
      return value;
    };
    return judge(threshold, faster).isMet;
  });
}

/** Limits an improvement to the room between a figure and its best value. */
function upTo(improvement: number, room: number): number {
  return Math.min(improvement, Math.max(0, room));
}
