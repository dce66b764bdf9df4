/** What all calls of a node work with, whatever API they belong to. */

import type { Log } from '../../io/log.ts';
import type { KvctlError } from '../../lib/errors.ts';
import type { MemberChange } from '../api/members.ts';
import type { CheckReceiver } from './addressed.ts';
import type { Authorize } from './auth.ts';
import type { Bodies } from './body.ts';
import type { NodeConfig } from './config.ts';
import type { Metrics } from './metrics.ts';
import { asKvctlError } from './response.ts';
import type { Runtime } from './runtime.ts';
import type { Streams } from './streams.ts';

/** What the process is, which main.ts puts together. */
export interface NodeParts {
  readonly config: NodeConfig;
  /** Returns the name that clients see: NODE_ID if it was set, otherwise the name by which the other nodes know this one. */
  readonly nodeName: () => string;
  readonly incarnation: string;
  readonly notices: readonly string[];
  readonly memberChange: MemberChange | null;
  /** Returns true while a changed WRITE_QUORUM is not in force yet. */
  readonly isQuorumPending: () => boolean;
  readonly runtime: Runtime;
  readonly metrics: Metrics;
  readonly log: Log;
}

export interface NodeContext extends NodeParts {
  readonly authorize: Authorize;
  readonly checkReceiver: CheckReceiver;
  readonly bodies: Bodies;
  /** Other nodes have a limit of their own, so that requests of clients cannot stop the replication. */
  readonly peerBodies: Bodies;
  readonly streams: Streams;
}

/** Returns the thrown value as the error for the caller. If it is a bug, the log has what was thrown. */
export function errorFor(thrown: unknown, log: Log): KvctlError {
  const error = asKvctlError(thrown);
  if (error.code === 'internal') log.error({ err: thrown }, 'request failed');
  return error;
}
