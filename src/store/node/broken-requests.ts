/**
 * Sends error responses for requests that Node's HTTP parser rejected (invalid, incomplete or too slow), for CONNECT, and for
 * refused replication streams.
 *
 * Invariant: each request gets one response, in the order of the requests. An earlier write on the same connection may still wait
 * for its quorum. If the error overtook its response, the client would believe that the write failed.
 */
import type { ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { KvctlError } from '../../lib/errors.ts';
import { type ErrorFormat, send } from './response.ts';

/**
 * How long a client has to read the error, in ms. A connection that is closed with unread data is reset, and the error may then be lost.
 */
const LINGER_MS = 1_000;

export class BrokenRequests {
  readonly #formatError: ErrorFormat;
  readonly #latest = new WeakMap<Duplex, ServerResponse>();
  readonly #refused = new WeakSet<Duplex>();

  constructor(formatError: ErrorFormat) {
    this.#formatError = formatError;
  }

  /**
   * Must be called for every request when it arrives. Returns the response to the previous request on the connection, or null if
   * that is complete.
   */
  began(response: ServerResponse): ServerResponse | null {
    const { socket } = response.req;
    const earlier = this.#latest.get(socket);
    this.#latest.set(socket, response);
    return earlier === undefined || earlier.writableFinished ? null : earlier;
  }

  /** Sends the error after the responses to earlier requests, and closes the connection. */
  refuse(socket: Duplex, error: KvctlError): void {
    if (!socket.writable) {
      socket.destroy();
      return;
    }
    // After an error, the parser reports another one for every further piece of data.
    if (this.#refused.has(socket)) return;
    this.#refused.add(socket);
    const { status, body } = this.#formatError(error);
    const latest = this.#latest.get(socket);
    if (latest !== undefined && !latest.req.complete) {
      if (latest.headersSent) socket.destroy();
      else send(latest, status, body, { connection: 'close' });
    } else if (latest === undefined || latest.writableFinished) sendByHand(socket, status, error.code, body);
    else latest.once('close', () => sendByHand(socket, status, error.code, body));
  }
}

/** Writes the response to the socket itself, because there is no response object for an invalid request. */
function sendByHand(socket: Duplex, status: number, reason: string, body: string): void {
  if (!socket.writable) return;
  const head =
    `HTTP/1.1 ${status} ${reason}\r\ncontent-type: ` +
    `application/json; charset=utf-8\r\ncontent-length: ${Buffer.byteLength(body)}\r\nconnection: close\r\n\r\n`;
  socket.end(head + body);
  setTimeout(() => socket.destroy(), LINGER_MS).unref();
}
