/** The follower's end of a replication stream (replication-stream.ts). After the upgrade, the connection no longer speaks HTTP. */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { decodeReplicate, FROM_HEADER, INTERNAL_PATHS, MAX_ROWS_BYTES, STREAM_PROTOCOL } from '../api/internal.ts';
import { encodeStreamResponse } from '../api/internal-responses.ts';
import type { Direction } from '../core/network.ts';
import { withAddress } from './addressed.ts';
import { errorFor, type NodeContext } from './context.ts';

/** A follower closes a replication stream after this time without a line, in ms. A leader sends heartbeats much more often. */
const STREAM_IDLE_MS = 65_000;

const STREAM_ACCEPTED = `HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: ${STREAM_PROTOCOL}\r\n\r\n`;

/** Returns true if the request asks for a replication stream. */
export function isForStream({ url, headers }: IncomingMessage): boolean {
  return url === INTERNAL_PATHS.replicate && headers.upgrade === STREAM_PROTOCOL;
}

/**
 * Returns a function that makes the connection of a request a replication stream. It throws if the sender may not replicate to this node.
 */
export function streamReceiver({ runtime, authorize, checkReceiver, peerBodies, log }: NodeContext) {
  return (request: IncomingMessage, socket: Socket, head: Buffer): void => {
    authorize(request);
    checkReceiver(request);
    const from = String(request.headers[FROM_HEADER]);
    const closeIfCut = (direction: Direction) => {
      const isCut = runtime.replica.network.dropIfCut(direction, from);
      if (isCut) socket.destroy();
      return isCut;
    };
    if (closeIfCut('in') || closeIfCut('out')) return;
    addAbortSignal(runtime.stopped, socket);
    for (const event of ['end', 'error', 'timeout']) socket.on(event, () => socket.destroy());
    socket.setTimeout(STREAM_IDLE_MS);
    socket.write(STREAM_ACCEPTED);
    socket.unshift(head);
    const take = (text: string) => {
      if (closeIfCut('in')) return;
      const message = withAddress(decodeReplicate(text), request);
      runtime.request(message, (answer) => {
        // Collecting several responses for one system call saves no CPU time, and costs 20 % with 64 clients.
        if (!closeIfCut('out')) socket.write(`${encodeStreamResponse(message.order, answer)}\n`);
      });
    };
    peerBodies.readLines(socket, MAX_ROWS_BYTES, take, (thrown) => {
      socket.end(`${JSON.stringify(errorFor(thrown, log).toBody())}\n`);
    });
  };
}
