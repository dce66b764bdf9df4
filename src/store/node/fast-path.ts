/**
 * The most frequent calls: `PUT /kv/:key`, and the replication of writes as a request or as a stream (replication-stream.ts). They do without Koa: even
 * as the first middleware of its application, a write would cost the leader more CPU time.
 * A write gets the same checks here as in operation-routes.ts, which serves it instead if it has a condition in a header.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { decodeReplicate, FROM_HEADER, INTERNAL_PATHS, MAX_ROWS_BYTES, STREAM_PROTOCOL } from '../api/internal.ts';
import { encodeStreamResponse } from '../api/internal-responses.ts';
import { KEY_PREFIX, keyInUrl } from '../api/key.ts';
import { conditionHeaders } from '../api/misplaced-conditions.ts';
import { OPERATIONS } from '../api/operations.ts';
import { checkQuery, checkValueBody, withIgnored } from '../api/request.ts';
import { maxBodyBytes } from '../api/value.ts';
import type { Direction } from '../core/network.ts';
import { withAddress } from './addressed.ts';
import { errorFor, fail, type NodeContext } from './context.ts';
import { send, sendError } from './response.ts';
import { respondToPeer } from './routes/internal.ts';
import { requestedWrite, serverTiming, writeError, writeHeaders, writeResponse } from './routes/write.ts';

const REPLICATE = INTERNAL_PATHS.replicate;

/** Handles a request if it is for one of its routes, and returns true if so. */
export type RouteHandler = (request: IncomingMessage, response: ServerResponse) => boolean;

/** A follower closes a replication stream after this time without a line, in ms. A leader sends heartbeats much more often. */
const STREAM_IDLE_MS = 65_000;

const STREAM_ACCEPTED = `HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: ${STREAM_PROTOCOL}\r\n\r\n`;

export function fastPathRoutes({
  config,
  nodeName,
  runtime,
  authorize,
  checkReceiver,
  bodies,
  peerBodies,
  log,
}: NodeContext): RouteHandler {
  const maxBody = maxBodyBytes(config.maxValueBytes);
  const optionsIn = (query: string) => requestedWrite(checkQuery(OPERATIONS.putKey, query).value);
  const defaultOptions = optionsIn('');

  const put = (request: IncomingMessage, response: ServerResponse, url: string) => {
    const key = keyInUrl(url);
    const query = url.indexOf('?');
    const options = query === -1 ? defaultOptions : optionsIn(url.slice(query + 1));
    bodies.read(request, maxBody, (text, error) => {
      try {
        if (error !== null) throw error;
        const { value, ignored } = checkValueBody(text, config.maxValueBytes);
        const write = { key, value, ...options };
        runtime.put(write, response, (result) => {
          if (!result.ok) return sendError(response, writeError(result));
          const headers = writeHeaders(write, result.version, serverTiming(result));
          send(response, 200, withIgnored(writeResponse(nodeName(), write, result), ignored), headers);
        });
      } catch (thrown) {
        fail(response, thrown, log);
      }
    });
  };

  const replicate = (request: IncomingMessage, response: ServerResponse) => {
    authorize(request);
    const from = String(request.headers[FROM_HEADER]);
    if (runtime.replica.network.dropIfCut('in', from)) {
      request.destroy();
      return;
    }
    peerBodies.read(request, MAX_ROWS_BYTES, (text, error) => {
      try {
        if (error !== null) throw error;
        const message = withAddress(decodeReplicate(text), request);
        checkReceiver(request);
        runtime.request(message, (answer) => {
          // The request was read to its end, so only destroying the response closes the connection.
          if (runtime.replica.network.dropIfCut('out', from)) response.destroy();
          else respondToPeer(response, answer);
        });
      } catch (thrown) {
        fail(response, thrown, log);
      }
    });
  };

  return (request, response) => {
    const url = request.url ?? '';
    try {
      if (isPlainPut(request) && url.startsWith(KEY_PREFIX)) put(request, response, url);
      else if (request.method === 'POST' && (url === REPLICATE || url.startsWith(`${REPLICATE}?`))) replicate(request, response);
      else return false;
    } catch (thrown) {
      fail(response, thrown, log);
    }
    return true;
  };
}

export function isPlainPut({ method, headers }: IncomingMessage): boolean {
  return method === 'PUT' && conditionHeaders(headers).length === 0;
}

/** Returns true if the request asks for a replication stream. */
export function isForStream({ url, headers }: IncomingMessage): boolean {
  return url === REPLICATE && headers.upgrade === STREAM_PROTOCOL;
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
