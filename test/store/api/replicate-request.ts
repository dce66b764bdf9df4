import type { ReplicateRequest, VoteRequest } from '../../../src/store/core/message.ts';

/** Returns a request of n1 without records, with the given fields replaced. */
export function replicateRequest(more: Partial<ReplicateRequest> = {}): ReplicateRequest {
  const zero = { epoch: 0, seq: 0 };
  const ids = { from: 'n1', lineage: 'l', epoch: 1, incarnation: 'i', start: 1, members: [], order: 1 };
  const versions = { head: zero, committedThrough: zero };
  return {
    t: 'replicate',
    ...ids,
    ...versions,
    quorum: { quorum: 1, setAt: zero },
    kMin: 1,
    records: [],
    peers: null,
    page: null,
    history: null,
    ...more,
  };
}

/** Returns how n1 asks to be followed in epoch 1, with the given fields replaced. */
export function voteRequest(more: Partial<VoteRequest> = {}): VoteRequest {
  const ids = { from: 'n1', lineage: 'l', epoch: 1, incarnation: null, start: null, members: [] };
  return { t: 'vote', ...ids, peers: new Map(), isBootstrap: false, ...more };
}
