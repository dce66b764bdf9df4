/** The connections of KvClient for what only a program that knows the cluster's token may get. */

import http from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { afterAwake } from '../../io/suspension.ts';
import { type ExpectedNode, handshake } from '../handshake/handshake.ts';
import type { Call } from './response.ts';

/** A node that kvctl started. */
export interface KnownNode {
  readonly id: string;
  readonly url: string;
}

/** What a client knows of the cluster. */
export interface Access {
  /** The cluster's token, or null if there is none. */
  readonly token?: string | null;
  /** The nodes, if kvctl started them. At the address of each, only a program that proves to be this node is accepted. */
  readonly nodes?: readonly KnownNode[] | undefined;
  /** The addresses of nodes that are down. They get no request, because another program may have their ports. */
  readonly stoppedUrls?: readonly string[] | undefined;
  /** True if the gateway of a database responds for the nodes. */
  readonly isGateway?: boolean | undefined;
  /** The protocol of the nodes, if it is known. If it is not that of this kvctl, they get no administrative call. */
  readonly protocol?: number | undefined;
}

/**
 * Admin calls always need the handshake. A write needs it only in a cluster that kvctl started: a user who names a node by its URL has
 * chosen the receiver, and may write without a token.
 */
export function needsHandshake(access: Access, call: Call): boolean {
  const { token = null, nodes } = access;
  const isWrite = call.method === 'PUT' || call.method === 'DELETE';
  return token !== null && (sendsToken(access, call) || (isWrite && nodes !== undefined));
}

/** The gateway of a database shows the values of applications only to a client with the token. */
export function sendsToken({ isGateway }: Access, { path }: Call): boolean {
  return path.startsWith('/admin/') || (isGateway === true && /^\/(kv|dump)\b/.test(path));
}

/** Returns what `handshake` needs to know about the node at the URL. */
export function expectedAt(url: string, token: string, { nodes = [] }: Access, timeoutMs: number): ExpectedNode {
  const node = nodes.find((each) => each.url === url);
  const isKnown = node !== undefined;
  return { token, url, node: node?.id ?? null, mayLackToken: !isKnown, timeoutMs };
}

export class HandshakeAgent extends http.Agent {
  readonly #expected: ExpectedNode;
  readonly #authorizations = new WeakMap<Duplex, string | null>();

  constructor(expected: ExpectedNode, options: http.AgentOptions) {
    super(options);
    this.#expected = expected;
  }

  /** Returns the header Authorization for requests on this connection; null for none. */
  authorizationOn(socket: Duplex): string | null {
    return this.#authorizations.get(socket) ?? null;
  }

  override createConnection(
    options: http.ClientRequestArgs,
    callback: (error: Error | null, stream: Duplex) => void = () => {},
  ): undefined {
    const socket = super.createConnection(options) as Socket;
    const fail = (error: Error) => {
      socket.destroy();
      callback(error, socket);
    };
    socket.once('error', fail);
    const stopTimer = afterAwake(this.#expected.timeoutMs, () => socket.destroy(new Error('no answer in time')), { keepsAlive: false });
    socket.once('close', stopTimer);
    socket.once('connect', () => {
      stopTimer();
      handshake(socket, this.#expected).then((authorization) => {
        socket.off('error', fail);
        this.#authorizations.set(socket, authorization);
        callback(null, socket);
      }, fail);
    });
  }
}
