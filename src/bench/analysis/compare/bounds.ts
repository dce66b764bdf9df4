/**
 * Decides what the latencies of a row prove about an undisturbed run. A disturbance only adds time, and no write is faster than its
 * simulated delay (its floor), so the undisturbed latency lies between the floor and the measurement.
 */

import { VARYING_FRACTION } from '../metrics/noise.ts';
import type { Caveat } from '../rows/caveats.ts';
import { judgeRow, MANY_OTHERS } from '../rows/row-reliability.ts';
import type { Row } from '../schemas/result-schema.ts';

export interface LatencyDoubt {
  /** The part of each write's time above its floor that another run might not have, from 0 to 1. */
  readonly overheadShare: number;
  /** True if the true latencies may be higher by any amount, for example because the slowest writes are missing. */
  readonly isOpenAbove: boolean;
  readonly isOpenBelow: boolean;
  /** True if the run itself marked the row with `?`. */
  readonly isMarked: boolean;
}

export const NO_DOUBT: LatencyDoubt = { overheadShare: 0, isOpenAbove: false, isOpenBelow: false, isMarked: false };

type Effect = 'disturbed' | 'own overhead' | 'writes missing' | 'other conditions';

const EFFECTS: Readonly<Record<Caveat['code'], Effect>> = {
  machine_busy: 'disturbed',
  generator_stalled: 'disturbed',
  throttled: 'disturbed',
  above_curve: 'disturbed',
  slow_disk: 'disturbed',
  short_delays: 'own overhead',
  generator_busy: 'own overhead',
  leader_busy: 'own overhead',
  no_writes: 'writes missing',
  failed_writes: 'writes missing',
  dropped_requests: 'writes missing',
  interrupted: 'writes missing',
  quorum_unconfirmed: 'other conditions',
  quorum_changed: 'other conditions',
  network_changed: 'other conditions',
  followers_returned: 'other conditions',
  followers_left: 'other conditions',
  leader_changed: 'other conditions',
  late_fault: 'other conditions',
  recorded: 'other conditions',
};

export function latencyDoubtOf(row: Row): LatencyDoubt {
  const effects = new Set(codedCaveats(row).map(({ code }) => EFFECTS[code]));
  return {
    overheadShare: doubtedOverhead(row, effects),
    isOpenAbove: effects.has('writes missing') || effects.has('other conditions'),
    isOpenBelow: effects.has('other conditions'),
    isMarked: row.verdict === 'inconclusive',
  };
}

export function hadBusyMachine(row: Row): boolean {
  return (row.others_busy ?? 0) > MANY_OTHERS;
}

function doubtedOverhead(row: Row, effects: ReadonlySet<Effect>): number {
  // A row with faults or lost messages has no overhead: its time above the floor is what it measures.
  if (effects.has('disturbed') || (hadBusyMachine(row) && row.overhead_ms !== null)) return 1;
  if (!effects.has('own overhead')) return 0;
  const wasIdle = row.others_busy != null && !hadBusyMachine(row);
  return wasIdle ? VARYING_FRACTION : 1;
}

/** Older versions stored reasons without codes. The figures of the row give the codes again, unless it had further reasons. */
function codedCaveats(row: Row): readonly Caveat[] {
  const coded = row.caveats.filter(({ code }) => code !== 'recorded');
  if (coded.length === row.caveats.length) return coded;
  const { caveats } = judgeRow(row, coded);
  return caveats.length < row.caveats.length ? row.caveats : caveats;
}
