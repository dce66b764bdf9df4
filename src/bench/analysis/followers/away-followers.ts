/**
 * A follower that was down, paused or cut off has a large lag, which says nothing about the followers that work. So its greatest lag gets
 * the field `away`, from the events of the run.
 */
import { hasEffect, leavesDown } from '../../../cluster/model/action.ts';
import type { Ms } from '../../../lib/units.ts';
import type { BenchResult, Row, RunEvent, RunResult } from '../schemas/result-schema.ts';
import type { PeakLag } from './lag.ts';

/** A part of the run with one leader. */
interface LeaderPeriod {
  readonly fromMs: Ms;
  readonly toMs: Ms;
  readonly leader: string;
}

/** Adds `away` if a fault kept the follower from the leader at some time of the period. */
export function withAwayReason(peak: PeakLag, events: readonly RunEvent[], { fromMs, toMs, leader }: LeaderPeriod): PeakLag {
  // An event with an `until_ms` is a fault that lasted from `at_ms` until then.
  const faults = events.filter(({ at_ms: beganMs, until_ms: untilMs }) => untilMs !== null && beganMs < toMs && untilMs > fromMs);
  const atFollower = faults.filter(({ nodes }) => nodes.includes(peak.node));
  if (atFollower.some(leavesDown)) return { ...peak, away: 'down' };
  if (atFollower.some((fault) => hasEffect(fault, 'pauses'))) return { ...peak, away: 'paused' };
  return faults.some((fault) => separates(fault, peak.node, leader)) ? { ...peak, away: 'cut off' } : peak;
}

/** Adds `away` to the lags of all rows. timeline.ts does that for the phases. */
export function addAwayFollowers(result: RunResult): RunResult {
  const addAwayToRow = (row: Row, { cluster }: BenchResult): Row => {
    if (row.lag === undefined) return row;
    const period = { fromMs: row.began_ms, toMs: row.ended_ms, leader: row.leaders?.at(-1) ?? cluster.leader };
    // A follower of a running cluster may have been down before the run. The condition is a text like `n2, n3 and n4`.
    const downAtStart = row.conditions.down?.split(/, | and /) ?? [];
    const lag = row.lag.map((peak): PeakLag => {
      const withFaults = withAwayReason(peak, result.marks, period);
      // The condition `down` also lists paused nodes, so a pause that the events show is the more exact reason.
      if (withFaults.away === 'paused') return withFaults;
      return downAtStart.includes(peak.node) ? { ...peak, away: 'down' } : withFaults;
    });
    return { ...row, lag };
  };
  return { ...result, sweeps: result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map((row) => addAwayToRow(row, sweep)) })) };
}

/** Returns true if the event is a partition between these two nodes. */
export function separates({ kind, nodes, groups = [] }: RunEvent, node: string, leader: string): boolean {
  if (kind !== 'partition') return false;
  // A partition with a single group separates its `nodes` from all others.
  if (groups.length < 2) return nodes.includes(node) !== nodes.includes(leader);
  // Nodes in no group keep their connections.
  const groupOf = (id: string): string | undefined => groups.find((group) => group.split(',').includes(id));
  const nodeGroup = groupOf(node);
  const leaderGroup = groupOf(leader);
  return nodeGroup !== undefined && leaderGroup !== undefined && nodeGroup !== leaderGroup;
}
