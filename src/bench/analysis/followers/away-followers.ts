/** Marks the greatest lag of a follower that was down, paused or cut off, so that it is not taken for the lag of the followers that work. */
import type { Ms } from '../../../lib/units.ts';
import type { BenchResult, Mark, Row, RunResult } from '../schemas/result-schema.ts';
import type { PeakLag } from './lag.ts';

/** A part of the run with one leader. */
interface Period {
  readonly fromMs: Ms;
  readonly toMs: Ms;
  readonly leader: string;
}

/** Adds `away` if a fault kept the follower from the leader at some time of the period. */
export function withAway(peak: PeakLag, marks: readonly Mark[], { fromMs, toMs, leader }: Period): PeakLag {
  const faults = marks.filter(({ at_ms: beganMs, until_ms: untilMs }) => untilMs !== null && beganMs < toMs && untilMs > fromMs);
  const ownKinds = faults.filter(({ nodes }) => nodes.includes(peak.node)).map(({ kind }) => kind);
  if (ownKinds.includes('kill')) return { ...peak, away: 'down' };
  if (ownKinds.includes('pause')) return { ...peak, away: 'paused' };
  return faults.some((fault) => separates(fault, peak.node, leader)) ? { ...peak, away: 'cut off' } : peak;
}

/** Marks the lags of all rows. Those of phases are marked in timeline.ts. */
export function addAwayFollowers(result: RunResult): RunResult {
  const markRow = (row: Row, { cluster }: BenchResult): Row => {
    if (row.lag === undefined) return row;
    const period = { fromMs: row.began_ms, toMs: row.ended_ms, leader: row.leaders?.at(-1) ?? cluster.leader };
    // A follower of a running cluster may have been down before the run.
    const downAtStart = row.conditions.down?.split(/, | and /) ?? [];
    const lag = row.lag.map((peak): PeakLag => {
      const marked = withAway(peak, result.marks, period);
      return marked.away !== 'paused' && downAtStart.includes(peak.node) ? { ...peak, away: 'down' } : marked;
    });
    return { ...row, lag };
  };
  return { ...result, sweeps: result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map((row) => markRow(row, sweep)) })) };
}

function separates({ kind, nodes, groups = [] }: Mark, node: string, leader: string): boolean {
  if (kind !== 'partition') return false;
  if (groups.length < 2) return nodes.includes(node) !== nodes.includes(leader);
  // Nodes in no group keep their connections.
  const [own, leaders] = [node, leader].map((id) => groups.find((group) => group.split(',').includes(id)));
  return own !== undefined && leaders !== undefined && own !== leaders;
}
