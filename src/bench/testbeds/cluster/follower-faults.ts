/** Says what the faults of a plan mean for the messages between the leader and one follower. */
import type { ClusterControl } from '../../../cluster/faults/control.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { ExperimentCluster } from './open-cluster.ts';

interface Context {
  readonly cluster: ExperimentCluster;
  readonly control: ClusterControl;
}

/** Returns true if a fault of the plan keeps this follower from the leader. */
export function hasFault({ cluster: { leader }, control: { faults, settings } }: Context, id: string): boolean {
  return faults.cannotFollow(id) || settings.isCut(leader.id, id) || settings.isCut(id, leader.id);
}

/**
 * The connection of a paused follower keeps what the leader sends. The delays of a database are kept in its gateway, which goes on sending
 * while the leader is paused.
 */
export function canReceive({ cluster: { leader, store }, control: { faults, settings } }: Context, id: string): boolean {
  const isSending = !faults.unavailable.has(leader.id) || (faults.isPaused(leader.id) && traitsOf(store).hasGateway);
  return isSending && !settings.isCut(leader.id, id) && (faults.isPaused(id) || !faults.cannotFollow(id));
}
