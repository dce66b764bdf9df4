/** Decides whether the faults around an outage can explain it. */

import { isFault } from '../../cluster/model/action.ts';
import type { Ms } from '../../lib/units.ts';
import { beginningOf } from './event-times.ts';
import { separates } from './followers/away-followers.ts';
import type { Load } from './loads.ts';
import type { Outage, RunEvent } from './schemas/result-schema.ts';

/**
 * Returns true if no write failed in the phases of an outage, the leader stayed, and no fault affected the leader or more followers than
 * the quorum can spare. An example is the kill of one of two followers at quorum 1.
 */
export function hadIntactQuorum({ timeline, rows, sweep }: Load, outage: Outage, events: readonly RunEvent[]): boolean {
  const { phases = [] } = timeline ?? {};
  const before = phases[outage.began_in - 1];
  if (before === undefined || outage.ended_in === null || before.failed_later) return false;
  const during = phases.slice(outage.began_in, outage.ended_in + 1);
  const fromMs: Ms = rows[0].began_ms + outage.from_ms;
  const isInForce = (event: RunEvent): boolean =>
    event.until_ms !== null && beginningOf(event) <= fromMs + outage.ms && event.until_ms > fromMs;
  const faults = events.filter(isInForce);
  const { leader } = before;
  const affects = (fault: RunEvent, id: string): boolean =>
    fault.kind === 'partition' ? separates(fault, id, leader) : fault.nodes.includes(id) || fault.nodes.includes(leader);
  const unaffected = sweep.cluster.nodes.filter(({ id }) => !faults.some((fault) => affects(fault, id)));
  const followers = unaffected.filter(({ id }) => id !== leader).length;
  // Another action, such as a longer delay, can stall writes without any fault.
  const beganWithFault = during[0]?.events.every(isFault) ?? false;
  const isLeaderIntact = unaffected.some(({ id }) => id === leader) && during.every((phase) => phase.leader === leader);
  return beganWithFault && isLeaderIntact && during.every(({ failed, quorum }) => failed === 0 && followers >= quorum);
}
