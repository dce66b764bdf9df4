/** What a node tells of itself, and of its followers while it leads. The numbers and times are those of one moment. */

import type { ContactStatus } from './contact-meter.ts';
import type { FailoverStatus } from './election-timer.ts';
import type { Link } from './link.ts';
import type { NodeId, WriteFailure } from './message.ts';
import type { Lag } from './progress.ts';
import type { Member } from './record.ts';
import type { Version } from './version.ts';

export type Phase = 'looking' | 'fencing' | 'installing' | 'open' | 'deposed' | 'following';

/** Why a node does not serve. */
export type Wait = Pick<WriteFailure, 'message' | 'finding' | 'next'>;

export interface Status {
  readonly role: 'leader' | 'follower';
  readonly phase: Phase;
  /** Says why this node does not serve, and which nodes are missing; null if it does. */
  readonly waitingFor: string | null;
  /** Why the store failed; null if it works. */
  readonly storageFailure: string | null;
  /** True once the node takes no new writes, because it is shutting down. */
  readonly isDraining: boolean;
  readonly isBlank: boolean;
  /** True if the node is known to hold less than it had stored, and no leader has called it since; see `Position.changes`. */
  readonly isOutdated: boolean;
  /** True if the node has reached the epoch that it promised, and counts. */
  readonly hasReachedEpoch: boolean;
  readonly epoch: number;
  readonly lineage: string | null;
  readonly members: readonly Member[];
  /** The node that this one has promised to follow. */
  readonly leaderId: NodeId | null;
  /** Null if this node leads, or if that leader has not reached it since its start. */
  readonly contact: ContactStatus | null;
  readonly head: Version;
  readonly watermark: Version;
  readonly committedThrough: Version;
  /** The write quorum in force, as far as this node knows. */
  readonly quorum: number | null;
  readonly kMin: number | null;
  /** The newest epoch that was opened although acknowledged writes may have been lost; null if none was. */
  readonly forcedEpoch: number | null;
  /** Null if another node takes over only when an operator says so. */
  readonly failover: FailoverStatus | null;
  /** Null unless this node leads an epoch. */
  readonly leading: { readonly quorum: number; readonly waitingWrites: number; readonly followers: readonly FollowerStatus[] } | null;
}

export type FollowerStatus = Lag & Pick<Link, 'node' | 'state' | 'isBlank' | 'watermark' | 'inFlight' | 'queued'>;
