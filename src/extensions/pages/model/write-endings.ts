/**
 * How a write has ended for its client.
 *
 * Invariant: an ending comes only from the leader's trace, or from the response to a request of the observer itself. A leader that fails
 * takes the end of its trace with it, so the last writes of other clients keep an unknown outcome.
 */

import { quantileOf } from '../../../lib/distribution.ts';
import type { Ms } from '../../../lib/units.ts';
import type { ShownCluster, ShownWrite } from './dashboard-protocol.ts';
import { ageAt } from './write-evidence.ts';

/** What the observer knows of a write that it has sent itself, as soon as it knows the version. */
export interface OwnWriteReport {
  readonly version: string;
  /** True for the write of the action `write`. */
  readonly isSingle: boolean;
  /** Null while the observer waits for it. */
  readonly response: OwnResponse | null;
}

export interface OwnResponse {
  readonly atMs: Ms;
  /** The code of the error; null if the write was acknowledged. */
  readonly error: string | null;
}

/** Added to the quorum timeout, for a node to detect it. */
const TIMEOUT_MARGIN_MS: Ms = 1_000;
/** Added to the longest delay, for an ack to arrive and be noticed. */
const ACK_MARGIN_MS: Ms = 500;
/** The quantile of a delay distribution that counts as its maximum, because a lognormal delay is unbounded. */
const MAX_DELAY_QUANTILE = 0.999;

/** Returns the age at which a write normally has the acks of all followers. */
export function longestAckMs({ nodes }: ShownCluster): Ms {
  return ACK_MARGIN_MS + Math.max(0, ...nodes.map(({ delay }) => (delay === null ? 0 : quantileOf(delay, MAX_DELAY_QUANTILE))));
}

/** Returns the age up to which a write is looked up in the trace. */
export function tracedForMs(cluster: ShownCluster): Ms {
  return Math.max(cluster.quorumTimeoutMs + TIMEOUT_MARGIN_MS, longestAckMs(cluster));
}

/** Returns the write with the ending of this response, or the same object if the trace agrees with it. Its times are more exact. */
export function withResponse(write: ShownWrite, { atMs, error }: OwnResponse): ShownWrite {
  if (write.ended !== null && (write.ended === 'ok') === (error === null)) return write;
  const failure = error === 'quorum_not_met' ? error : 'error';
  return { ...write, ended: error === null ? 'ok' : failure, endedMs: Math.max(0, ageAt(write, atMs)) };
}
