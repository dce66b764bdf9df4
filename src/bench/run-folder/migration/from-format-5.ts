/**
 * Up to format 5, the network never stood still, and no row stored `late_crash`. A count of lost writes had the mark `?` if the first entry
 * of `after` was a fault of the leader that took effect later than the longest delay. Such a row keeps its mark, and no other row gets one.
 */
import { hasEffect } from '../../../cluster/model/action.ts';
import {
  couldLoseWrites,
  type FindLateCrash,
  isBetween,
  longestDelayOf,
  takesLeaderAway,
  withLateCrashes,
} from '../../analysis/late-crash.ts';
import type { RunResult } from '../../analysis/schemas/result-schema.ts';

export const FORMAT_5 = 5;

const findLateFirstEntry: FindLateCrash = (load, run) => {
  const { began_ms: fromMs = null, ended_ms: toMs = null } = load.after[0] ?? {};
  if (fromMs === null || toMs === null) return undefined;
  const fault = run.marks.find((event) => isBetween(event, fromMs, toMs) && takesLeaderAway(event, load));
  if (fault === undefined || !couldLoseWrites(load, run)) return undefined;
  // A restart is done only when its node runs again. If the time of its stop is unknown, that was its beginning at the earliest.
  const effectMs = hasEffect(fault, 'starts') ? (fault.stopped_ms ?? fromMs) : fault.at_ms;
  const ranMs = effectMs - load.lastRow.ended_ms;
  return ranMs > longestDelayOf(load.lastRow) ? { fault: fault.text, cause: 'network_ran', ms: ranMs } : undefined;
};

export function migrateFormat5(result: RunResult): RunResult {
  return withLateCrashes(result, findLateFirstEntry);
}
