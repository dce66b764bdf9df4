/** What a request of another node says about who leads, compared with what this node has promised. */
import type { InstallRequest, ReplicateRequest } from './message.ts';
import type { DurableState, SerialRequest } from './promise.ts';
import type { HardState } from './record.ts';

/** Returns true for a request that only the leader of an epoch sends. */
export function isOfLeader(message: SerialRequest): message is ReplicateRequest | InstallRequest {
  return message.t === 'replicate' || message.t === 'install';
}

/** Returns true if the sender leads an epoch for which this node can follow it. */
export function canBeFollowed(message: ReplicateRequest | InstallRequest, hard: HardState | null): boolean {
  return hard === null || (hard.lineage === message.lineage && message.epoch >= hard.promisedEpoch);
}

/**
 * Returns true if the sender leads or opens an epoch that ends the leadership of this node, or its attempt to lead.
 * @param wantedEpoch the epoch that this node is promising to itself. It counts already: no node with an older epoch can lead this one.
 */
export function isOfNewerLeader(message: SerialRequest, { hard, position }: DurableState, wantedEpoch: number): boolean {
  if (hard?.lineage !== message.lineage) return false;
  const promisedEpoch = Math.max(hard.promisedEpoch, wantedEpoch);
  if (message.epoch !== promisedEpoch) return message.epoch > promisedEpoch;
  // This node wanted the epoch for itself, and the sender won it.
  return isOfLeader(message) && message.from !== hard.promisedTo && position.watermark.epoch !== message.epoch;
}

/**
 * Returns true if the sender is opening an epoch with the promise of this node. It has time for that: it gets more when it proceeds, but
 * not for repeating its request.
 */
export function isOfNewCandidate(message: SerialRequest, hard: HardState | null): boolean {
  if (hard === null) return false;
  if (message.t === 'vote') return hard.lineage === message.lineage && message.epoch > hard.promisedEpoch;
  return message.t === 'rows' && hard.promisedTo === message.from && hard.promisedEpoch === message.epoch;
}

/** Returns true if the sender leads an epoch that is open, and that this node can follow. */
export function showsOpenEpoch(message: SerialRequest, hard: HardState | null): message is ReplicateRequest {
  if (hard === null || message.t !== 'replicate' || !canBeFollowed(message, hard)) return false;
  return message.committedThrough.epoch === message.epoch;
}
