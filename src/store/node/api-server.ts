/** The HTTP server of a node and of a database's gateway: limits, host names, and requests that are not valid HTTP. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Log } from '../../io/log.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';
import type { CheckHost } from './auth.ts';
import { BrokenRequests } from './broken-requests.ts';
import { inOrder, isRead } from './in-order.ts';
import { type ErrorFormat, nativeErrorFormat, sendError } from './response.ts';

const MAX_HEADER_BYTES = 16 * 1024;
const KEEP_ALIVE_TIMEOUT_MS = 65_000;
/** How often Node checks the connections for expired timeouts. */
const TIMEOUT_CHECK_INTERVAL_MS = 500;
/**
 * How long the connection of a long response may accept no data. The system's buffers hold megabytes, and accept more only after the client
 * has read one or two of them. A client that reads 20 KB per second therefore looks like a stopped one for more than a minute.
 */
const STALLED_READER_MS: Ms = 120_000;

interface ApiServerOptions {
  /** Gets requests for a known host, with a path in `url`. */
  readonly serve: (request: IncomingMessage, response: ServerResponse) => void;
  readonly checkHost: CheckHost;
  /** How long a request may take to arrive whole. */
  readonly requestTimeoutMs: Ms;
  readonly brokenRequests?: BrokenRequests;
  readonly formatErrorOf?: (request: IncomingMessage) => ErrorFormat;
  /** By default, the requests of one connection are served one at a time. */
  readonly mayOverlap?: (earlier: IncomingMessage, request: IncomingMessage) => boolean;
  readonly isUpgrade?: (request: IncomingMessage) => boolean;
}

export function createApiServer(options: ApiServerOptions): Server {
  const { checkHost, requestTimeoutMs, formatErrorOf, brokenRequests = new BrokenRequests(nativeErrorFormat) } = options;
  const serveNow = (request: IncomingMessage, response: ServerResponse): void => {
    response.on('timeout', closeIfResponseUnread);
    // A cache would hide a new value or leader. It keeps the responses of other methods only if they ask for that.
    if (isRead(request)) response.setHeader('cache-control', 'no-store');
    const { url = '' } = request;
    const target = originForm(url);
    // An absolute URL names a host, too, which must pass the same check as the Host header.
    const isAbsoluteUrl = target !== url;
    const hostError = checkHost(request.headers.host) ?? (isAbsoluteUrl ? checkHost(authorityOf(url)) : null);
    request.url = target;
    // Koa would cut off the part after `#`, so that handlers would see different keys.
    const error = hostError ?? (target.includes('#') ? new KvctlError('bad_request', 'expected a path without # (# itself is %23)') : null);
    if (error === null) options.serve(request, response);
    else sendError(response, error, formatErrorOf?.(request));
  };
  const serve = inOrder(brokenRequests, serveNow, options.mayOverlap);
  const server = createServer(
    {
      requestTimeout: requestTimeoutMs,
      headersTimeout: requestTimeoutMs,
      keepAliveTimeout: KEEP_ALIVE_TIMEOUT_MS,
      connectionsCheckingInterval: TIMEOUT_CHECK_INTERVAL_MS,
      maxHeaderSize: MAX_HEADER_BYTES,
      // `checkHost` checks the Host header instead, so that the error has the format of all other errors.
      requireHostHeader: false,
      // By default, Node would ignore a second header Host.
      joinDuplicateHeaders: true,
      shouldUpgradeCallback: options.isUpgrade ?? (() => false),
    },
    serve,
  );
  // The socket timeout is longer than the HTTP parser's timeouts, because only those lead to an error response.
  server.timeout = requestTimeoutMs + 2 * TIMEOUT_CHECK_INTERVAL_MS;
  server.on('clientError', (error, socket) => brokenRequests.refuse(socket, httpParserError(error)));
  server.on('connect', (_request, socket) =>
    brokenRequests.refuse(socket, new KvctlError('bad_request', 'expected a request for a path, got CONNECT: a node is not a proxy')),
  );
  // Unknown expectations are ignored (RFC 9110, 10.1.1).
  server.on('checkExpectation', serve);
  return server;
}

/**
 * Handles a socket timeout: closes the connection if the client does not read its response. A connection whose client still waits for the
 * response stays open.
 */
function closeIfResponseUnread(socket: Socket): void {
  if (socket.writableLength > 0) socket.destroy();
}

/** Gives the client of a long response, such as a dump, more time than the server's timeout, and logs its disconnection. */
export function waitForSlowReader(response: ServerResponse, log: Pick<Log, 'warn'>, stalledMs: Ms = STALLED_READER_MS): void {
  // This listener runs after `closeIfResponseUnread`.
  response.setTimeout(stalledMs).on('timeout', (socket: Socket) => {
    if (socket.destroyed) log.warn({ url: response.req.url, stalled_ms: stalledMs }, 'disconnected a client that has stopped reading');
  });
}

const SCHEME_AND_AUTHORITY = /^[a-z][a-z0-9+.-]*:\/\/([^/?#]*)/i;

/** Returns the path and query of a request. A server must accept absolute URLs, too (RFC 9112, 3.2.2). */
function originForm(target: string): string {
  if (target.startsWith('/')) return target;
  const path = target.replace(SCHEME_AND_AUTHORITY, '');
  return path === target || path.startsWith('/') ? path : `/${path}`;
}

function authorityOf(target: string): string | undefined {
  return SCHEME_AND_AUTHORITY.exec(target)?.[1];
}

/** Turns an error of Node's HTTP parser into a KvctlError. */
function httpParserError({ code, message }: NodeJS.ErrnoException): KvctlError {
  if (code === 'HPE_HEADER_OVERFLOW')
    return new KvctlError('headers_too_large', `expected at most ${MAX_HEADER_BYTES} bytes of headers, got more`);
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT')
    return new KvctlError('request_timeout', 'expected the whole request in time, got only a part of it');
  return new KvctlError('bad_request', `expected an HTTP/1.1 request, got something else (${code ?? message})`);
}
