/** Refuses the requests of nodes with another protocol, and those with which a student's program replicates. */
import type { Middleware } from 'koa';
import { KvctlError } from '../../lib/errors.ts';
import { FROM_HEADER, INTERNAL_PREFIX, NODE_NAME } from '../api/internal.ts';
import { describeOtherProtocol } from '../api/protocol.ts';
import type { NodeContext } from './context.ts';

/** Limit for the number of senders that are remembered, because a caller can make up more names. */
const MAX_REPORTED = 100;

const FROM_LAB =
  "expected a message of another node of kvctl, got a request that a lab's own program sends: " +
  "a lab's own program cannot be mixed with kvctl's nodes in one cluster; run every node of the cluster with kvctl, or none";

export function refuseOtherProtocols({ authorize, log }: NodeContext): Middleware {
  /** The senders that are in the log already. Each repeats its request again and again. */
  const reported = new Set<string>();
  const refusalOf = (sender: string): KvctlError => {
    const message = describeOtherProtocol(sender);
    if (!reported.has(sender) && reported.size < MAX_REPORTED) {
      reported.add(sender);
      log.warn(message);
    }
    return new KvctlError('not_found', message);
  };
  return ({ req }, next) => {
    const { url = '', headers } = req;
    const sender = headers[FROM_HEADER];
    const isFromNode = typeof sender === 'string' && NODE_NAME.test(sender);
    if (isFromNode ? url.startsWith(INTERNAL_PREFIX) : url !== '/replicate') return next();
    authorize(req);
    throw isFromNode ? refusalOf(sender) : new KvctlError('bad_request', FROM_LAB);
  };
}
