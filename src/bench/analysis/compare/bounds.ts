/**
 * For `kvctl compare` and the limits of `bench`: decides how far the latencies of a row may be from those of an undisturbed run.
 *
 * A disturbance only adds time, and no write is faster than its floor. So if a write with a floor of 100 ms took 130 ms on a busy machine,
 * it would have taken 100 to 130 ms on an idle one. The caveats of a row say which kind of doubt applies.
 */
import { VARYING_FRACTION } from '../metrics/noise.ts';
import type { Caveat } from '../rows/caveats.ts';
import { hadBusyMachine } from '../rows/row-reliability.ts';
import { hasOnlyFailures } from '../rows/row-values.ts';
import type { Row } from '../schemas/result-schema.ts';

export interface LatencyDoubt {
  /** The part of each write's time above its floor that another run might not have, from 0 to 1. */
  readonly overheadFraction: number;
  /** True if the true latencies may be higher by any amount, for example because the slowest writes are missing. */
  readonly mayBeSlower: boolean;
  /** Present if only timeouts are missing, so that the percentiles below them are known. */
  readonly lacksOnlyTimeouts?: true;
  /** True if they may be lower by any amount, because the row was measured under other conditions. */
  readonly mayBeFaster: boolean;
  /** True if the run itself reported the mean of the row as unreliable. */
  readonly isMeanUnreliable: boolean;
}

export const NO_DOUBT: LatencyDoubt = { overheadFraction: 0, mayBeSlower: false, mayBeFaster: false, isMeanUnreliable: false };

/**
 * How a caveat affects the measured latencies.
 * - `disturbed`: something outside of kvctl, such as another program, added time.
 * - `kvctl overhead`: kvctl's load generator or leader added a large part of the time.
 * - `writes missing`: some writes have no latency, and they may be the slowest.
 * - `other settings`: the quorum or the network was not the one that the row names, or may not have been.
 * - `other nodes`: a follower left or returned, or the leader changed.
 * - `other conditions`: something else was not as planned, or it is not known what.
 */
export type CaveatEffect = 'disturbed' | 'kvctl overhead' | 'writes missing' | 'other settings' | 'other nodes' | 'other conditions';

export const EFFECTS: Readonly<Record<Caveat['code'], CaveatEffect>> = {
  machine_busy: 'disturbed',
  generator_stalled: 'disturbed',
  throttled: 'disturbed',
  above_curve: 'disturbed',
  slow_disk: 'disturbed',
  short_delays: 'kvctl overhead',
  generator_busy: 'kvctl overhead',
  leader_busy: 'kvctl overhead',
  no_writes: 'writes missing',
  failed_writes: 'writes missing',
  dropped_requests: 'writes missing',
  interrupted: 'writes missing',
  quorum_unconfirmed: 'other settings',
  quorum_changed: 'other settings',
  network_changed: 'other settings',
  followers_returned: 'other nodes',
  followers_left: 'other nodes',
  leader_changed: 'other nodes',
  late_fault: 'other conditions',
  recorded: 'other conditions',
};

/** `timeouts` is the number of the row's failed writes that are timeouts. */
export function latencyDoubtOf(row: Row, timeouts = 0): LatencyDoubt {
  const codes = row.caveats.map(({ code }) => code);
  const effects = new Set(codes.map((code) => EFFECTS[code]));
  const hadOtherConditions = effects.has('other settings') || effects.has('other nodes') || effects.has('other conditions');
  const lacksOnlyFailedWrites = codes.every((code) => code === 'failed_writes' || EFFECTS[code] !== 'writes missing');
  const lacksOnlyTimeouts = timeouts > 0 && timeouts === row.fails && lacksOnlyFailedWrites && !hadOtherConditions;
  return {
    overheadFraction: overheadFractionInDoubt(row, effects),
    // A row in which every write failed has no caveat.
    mayBeSlower: effects.has('writes missing') || hadOtherConditions || hasOnlyFailures(row),
    ...(lacksOnlyTimeouts && { lacksOnlyTimeouts }),
    mayBeFaster: hadOtherConditions,
    isMeanUnreliable: row.verdict === 'inconclusive',
  };
}

/** Returns the `overheadFraction` of a row. */
function overheadFractionInDoubt(row: Row, effects: ReadonlySet<CaveatEffect>): number {
  // A busy machine puts all overhead in doubt, even if it is too small for a caveat.
  const hasOverhead = row.overhead_ms !== null;
  if (effects.has('disturbed') || (hadBusyMachine(row) && hasOverhead)) return 1;
  if (!effects.has('kvctl overhead')) return 0;
  // The overhead is that of kvctl itself. On an idle machine, only a part of it varies between runs. `others_busy` is the fraction of the
  // processors that other programs used.
  const wasIdle = row.others_busy != null && !hadBusyMachine(row);
  return wasIdle ? VARYING_FRACTION : 1;
}
