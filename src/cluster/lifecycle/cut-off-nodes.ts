/**
 * Decides when a start does not wait for nodes that a partition separates.
 *
 * A follower that is restarted alone behind a partition is not ready until a `heal`, so its start waits, and fails after its timeout. But
 * `restart all` must not fail because of one such follower. So a start accepts a cut if it has started the processes at both ends, or
 * completes their start, as `restart` does after a `restart n1` that lacked a majority. The field `starting` of the state file lists them.
 */
import { traitsOf } from '../../traits/traits.ts';
import { type ClusterState, GATEWAY } from '../state/cluster-state.ts';

/** Returns the processes that enforce the cuts of these nodes. */
export function enforcersOf({ spec }: ClusterState, ids: readonly string[]): readonly string[] {
  return traitsOf(spec.store).hasGateway ? [GATEWAY] : ids;
}

/** Returns true if a start does not wait for a `heal` of a cut between these nodes. */
export function acceptsCut(state: ClusterState, a: string, b: string): boolean {
  return enforcersOf(state, [a, b]).every((id) => state.starting?.includes(id));
}

/** Returns the state after these nodes have become ready. */
export function withoutStarting(state: ClusterState, ids: readonly string[]): ClusterState {
  const ready = enforcersOf(state, ids);
  const { starting = [], ...others } = state;
  const remaining = starting.filter((id) => !ready.includes(id));
  return remaining.length === 0 ? others : { ...others, starting: remaining };
}
