/**
 * Checks that a request of another node is meant for this one, and finds the
 * sender's address. Both need the HTTP connection, which the core does not see.
 *
 * Invariant: no node's acks count twice. If two URLs in the leader's configuration lead to the same process, only requests with that node's
 * name are accepted. A follower that was started without a name takes the first name by which it is called, and keeps it in its hard state.
 */
import type { IncomingMessage } from 'node:http';
import type { Log } from '../../io/log.ts';
import { KvctlError } from '../../lib/errors.ts';
import { NODE_NAME, TO_HEADER } from '../api/internal.ts';
import type { PeerRequest } from '../core/message.ts';
import type { Runtime } from './runtime.ts';

/** Limit for the number of wrong names that are remembered, because any caller can make up more. */
const MAX_REPORTED = 100;

/** Matches the URL of a node that listens on every interface, at which others cannot reach it. */
const EVERYWHERE = /^(https?:\/\/)(?:0\.0\.0\.0|\[::\])(?=:|$)/;

/** Throws `bad_request` if the request is meant for another node. By default, the header says for which. */
export type CheckReceiver = (request: IncomingMessage, name?: IncomingMessage['headers'][string]) => void;

export function receiverCheck(runtime: Runtime, log: Log): CheckReceiver {
  const { replica } = runtime;
  /** Wrong names that are in the log already. A caller with a wrong name usually repeats it again and again. */
  const reported = new Set<string>();
  return (request, name = request.headers[TO_HEADER]) => {
    if ((name === replica.nodeId || name === undefined) && !replica.isUnnamed) return;
    if (typeof name !== 'string' || !NODE_NAME.test(name)) {
      const got = JSON.stringify(name ?? null);
      throw new KvctlError('bad_request', `expected the header ${TO_HEADER} to name the node that is meant, got ${got}`);
    }
    if (replica.isUnnamed) {
      runtime.drive({ t: 'named', nodeId: name });
      return;
    }
    const message =
      `expected a call for ${replica.nodeId}, which is this node, got one for ${name}: ` +
      "two addresses of the leader's list lead here, or one of them is another node's";
    if (!reported.has(name) && reported.size < MAX_REPORTED) {
      reported.add(name);
      log.warn(message);
    }
    throw new KvctlError('bad_request', message);
  };
}

/**
 * Returns the message with an address at which its sender can be reached. A leader that listens on every interface and has no PUBLIC_URL
 * sends `http://0.0.0.0:5000` as its address; it is replaced by the address from which the request came.
 */
export function withAddress<Message extends PeerRequest>(message: Message, request: IncomingMessage): Message {
  if (message.t === 'preVote' || message.t === 'rows') return message;
  const sender = message.members.find((member) => member.id === message.from);
  const address = request.socket.remoteAddress?.replace(/^::ffff:/, '');
  if (sender === undefined || address === undefined || !EVERYWHERE.test(sender.url)) return message;
  const host = address.includes(':') ? `[${address.replace(/%.*/, '')}]` : address;
  const url = sender.url.replace(EVERYWHERE, `$1${host}`);
  return { ...message, members: message.members.map((member) => (member === sender ? { id: member.id, url } : member)) };
}
