/**
 * Says from which followers a promoted node has first taken writes. kvctl takes this step also for a database, which would not take it by
 * itself, so a reader could otherwise conclude that the promotion of a lagging follower loses nothing.
 */

import { list } from '../../../lib/text.ts';
import type { RunEvent, RunResult } from '../../analysis/schemas/result-schema.ts';

/** Returns the promotions that have gathered writes. Those that only restore the leader for the next row do not count. */
export function gatheringsOf({ marks: events, steps }: Pick<RunResult, 'marks' | 'steps'>): RunEvent[] {
  const undoSteps = steps.filter(({ kind }) => kind === 'undo');
  const isInUndo = ({ at_ms: atMs }: RunEvent): boolean =>
    undoSteps.some(({ began_ms: beganMs, ended_ms: endedMs }) => beganMs !== null && beganMs <= atMs && atMs <= (endedMs ?? atMs));
  return events.filter((event) => event.gathered_from !== undefined && !isInUndo(event));
}

/** Returns a sentence without its period. */
export function describeGathering({ nodes, gathered_from: sources = [] }: RunEvent): string {
  return `The new leader ${list(nodes)} first took writes from ${list(sources)}`;
}
