/**
 * The connections of an undici pool to one node. Each begins with an introduction (handshake.ts), so no request reaches a
 * program that does not know the token.
 *
 * undici takes the headers of a request before it connects. If they do not fit the process that answers, as after a restart of
 * the node, the request fails with a `NewProcessError` before anything is sent. It can be repeated at once on the same
 * connection.
 */
import type { Socket } from 'node:net';
import type { buildConnector } from 'undici';
import { type ExpectedNode, handshake } from './handshake.ts';

export class NewProcessError extends Error {}

export class VerifiedConnections {
  /** The header Authorization for the next request; null before the first connection. */
  authorization: string | null = null;
  readonly #open: buildConnector.connector;
  readonly #expected: ExpectedNode;
  /** Connections whose first request had the wrong headers. The next requests use them. */
  #spare: Socket[] = [];

  constructor(open: buildConnector.connector, expected: ExpectedNode) {
    this.#open = open;
    this.#expected = expected;
  }

  /** The option `connect` of the pool. */
  readonly connect: buildConnector.connector = (options, callback) => {
    const spare = this.#spare.pop();
    if (spare?.readable && spare.writable) {
      // undici does not write the request if the connection is there at once.
      queueMicrotask(() => callback(null, spare));
      return;
    }
    const sent = this.authorization;
    this.#open(options, (error, socket) => {
      if (error !== null) {
        callback(error, null);
        return;
      }
      this.#introduce(socket as Socket).then(
        () => {
          if (this.authorization === sent) callback(null, socket);
          else {
            this.#spare.push(socket as Socket);
            callback(new NewProcessError('another process answers than before'), null);
          }
        },
        (reason: Error) => {
          socket.destroy();
          callback(reason, null);
        },
      );
    });
  };

  close(): void {
    for (const socket of this.#spare) socket.destroy();
    this.#spare = [];
  }

  async #introduce(socket: Socket): Promise<void> {
    this.authorization = await handshake(socket, this.#expected);
  }
}
