/**
 * Finds a fault of the leader in `after` that came too late to lose the writes that were on their way. With a delay of 500 ms, a kill that
 * takes effect 700 ms after the last response finds every write replicated, so `lost` is 0 even at quorum 0.
 */
import { hasEffect } from '../../cluster/model/action.ts';
import { recordedDelays } from '../../lib/delay-plan.ts';
import { type Distribution, quantileOf } from '../../lib/distribution.ts';
import type { Ms } from '../../lib/units.ts';
import { separates } from './followers/away-followers.ts';
import type { Load, Run } from './loads.ts';
import { followersOf } from './rows/row-values.ts';
import type { Mark, RunResult } from './schemas/result-schema.ts';

export interface LateCrash {
  /** Like `kill n1`. */
  readonly action: string;
  /** From the last response until the fault had taken effect. */
  readonly lateMs: Ms;
}

/** Stands for the longest delay of a distribution without an upper end. */
const NEARLY_ALL = 0.999;

/** Returns undefined if the fault came in time, or if the writes of the load could not have been lost in any case. */
export function lateCrashOf(load: Load, { loads, marks }: Run<Pick<RunResult, 'marks'>>): LateCrash | undefined {
  const { lastRow: row, after } = load;
  const { began_ms: fromMs = null, ended_ms: toMs = null } = after[0] ?? {};
  if (fromMs === null || toMs === null) return undefined;
  const fault = marks.find((mark) => isBetween(mark, fromMs, toMs) && takesLeaderAway(mark, load));
  if (fault === undefined) return undefined;

  const nextLoadMs = loads.find(({ rows: [first] }) => first.began_ms > row.ended_ms)?.rows[0].began_ms ?? Infinity;
  const isForced = marks.some((mark) => mark.is_forced && isBetween(mark, fromMs, nextLoadMs));
  const { all, perNode } = recordedDelays(row.delay);
  const longestDelayMs = Math.max(0, ...[...(all === null ? [] : [all]), ...perNode.values()].map(longestOf));
  const couldLose = longestDelayMs > 0 && row.quorum < followersOf(row) && (row.quorum === 0 || isForced);
  // A restart is done only when its node runs again. If the time of its stop is unknown, that was its beginning at the earliest.
  const effectMs = hasEffect(fault, 'starts') ? (fault.stopped_ms ?? fromMs) : fault.at_ms;
  const lateMs = effectMs - row.ended_ms;
  return couldLose && lateMs > longestDelayMs ? { action: fault.text, lateMs } : undefined;
}

function isBetween({ at_ms: atMs }: Mark, fromMs: Ms, toMs: Ms): boolean {
  return fromMs <= atMs && atMs <= toMs;
}

function takesLeaderAway(mark: Mark, { lastRow, firstLeader, sweep }: Load): boolean {
  const leader = lastRow.leaders?.at(-1) ?? firstLeader;
  if (hasEffect(mark, 'stops', 'pauses')) return mark.nodes.includes(leader);
  return sweep.cluster.nodes.every(({ id }) => id === leader || separates(mark, id, leader));
}

function longestOf(delay: Distribution): Ms {
  const longest = quantileOf(delay, 1);
  return Number.isFinite(longest) ? longest : quantileOf(delay, NEARLY_ALL);
}
