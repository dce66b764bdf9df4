/**
 * The HTTP server of a node. A request goes to the first of three handlers that has its route: the API of a lab assignment (a "dialect",
 * dialect.ts), the fast path for the two most frequent routes (fast-path.ts), or a Koa application.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import Router from '@koa/router';
import Koa from 'koa';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { DIALECTS } from '../api/labs/all.ts';
import { PROOF_PATH, Prover } from '../handshake/proof.ts';
import { receiverCheck } from './addressed.ts';
import { authorizer, hostChecker, needsToken, proofFor } from './auth.ts';
import { Bodies, mediaTypeError } from './body.ts';
import { BrokenRequests } from './broken-requests.ts';
import { fail, type NodeContext, type NodeParts } from './context.ts';
import { DialectRoutes, isNative } from './dialect.ts';
import { fastPathRoutes, isForStream, maxBodyBytes, streamReceiver } from './fast-path.ts';
import { inOrder } from './in-order.ts';
import { asKvctlError, nativeErrorFormat, sendError } from './response.ts';
import { adminRoutes, faultRoutes } from './routes/admin.ts';
import { internalRoutes } from './routes/internal.ts';
import { kvRoutes } from './routes/kv.ts';
import { promoteRoutes } from './routes/promote.ts';
import { statusRoutes } from './routes/status.ts';
import { Streams } from './streams.ts';

/** Largest body that Koa parses. Requests of administrators and other nodes are small. */
const MAX_CONTROL_BODY = '64kb';
/**
 * How many bytes of request bodies may be in memory at once, counted separately for clients
 * and for other nodes. The limit is higher if the settings allow a single body that is larger.
 */
const MIN_BODY_BUDGET_BYTES = 64 * 1024 * 1024;
const MAX_HEADER_BYTES = 16 * 1024;
const KEEP_ALIVE_TIMEOUT_MS = 65_000;
/** How often Node checks the connections for expired timeouts. */
const TIMEOUT_CHECK_INTERVAL_MS = 500;

export function createApp(parts: NodeParts): Server {
  const { config, runtime, log } = parts;
  const { window, batchBytes } = config.limits;
  const bodyBudgetBytes = Math.max(MIN_BODY_BUDGET_BYTES, 4 * maxBodyBytes(config), 4 * window * batchBytes);
  const prover = config.token === null ? null : new Prover(config.token);
  const node: NodeContext = {
    ...parts,
    authorize: authorizer(config.token, prover, config.managedCluster),
    checkReceiver: receiverCheck(runtime, log),
    bodies: new Bodies(bodyBudgetBytes),
    peerBodies: new Bodies(bodyBudgetBytes),
    streams: new Streams(config.requestTimeoutMs),
  };
  const dialect = config.dialect === null ? null : new DialectRoutes(config.dialect, node);
  const formatError = dialect?.formatError ?? nativeErrorFormat;
  const brokenRequests = new BrokenRequests(formatError);
  const checkHost = hostChecker(config, () => runtime.replica.members);
  const serveWithKoa = koaApp(node, prover, dialect).callback();
  const serveFastPath = fastPathRoutes(node);
  const serveNow = (request: IncomingMessage, response: ServerResponse) => {
    response.on('timeout', closeIfResponseUnread);
    const { url = '' } = request;
    const target = originForm(url);
    // An absolute URL names a host, too, which must pass the same check as the Host header.
    const isAbsoluteUrl = target !== url;
    const hostError = checkHost(request.headers.host) ?? (isAbsoluteUrl ? checkHost(authorityOf(url)) : null);
    request.url = target;
    if (hostError !== null) return sendError(response, hostError, isNative(request) ? nativeErrorFormat : formatError);
    // Koa would cut off the part after `#`, so the three handlers would see different keys.
    if (target.includes('#'))
      return sendError(response, new KvctlError('bad_request', 'expected a path without # (# itself is %23)'), formatError);
    const isHandled = dialect?.serve(request, response) || serveFastPath(request, response);
    if (!isHandled) void serveWithKoa(request, response);
  };
  const serve = inOrder(brokenRequests, serveNow, arePuts);
  const server = createServer(
    {
      requestTimeout: config.requestTimeoutMs,
      headersTimeout: config.requestTimeoutMs,
      keepAliveTimeout: KEEP_ALIVE_TIMEOUT_MS,
      connectionsCheckingInterval: TIMEOUT_CHECK_INTERVAL_MS,
      maxHeaderSize: MAX_HEADER_BYTES,
      // `checkHost` checks the Host header instead, so that the error has the format of all other errors.
      requireHostHeader: false,
      // By default, Node would ignore a second header Host.
      joinDuplicateHeaders: true,
      shouldUpgradeCallback: isForStream,
    },
    serve,
  );
  // The socket timeout is longer than the HTTP parser's timeouts, because only those lead to an error response.
  server.timeout = config.requestTimeoutMs + 2 * TIMEOUT_CHECK_INTERVAL_MS;
  server.on('clientError', (error, socket) => brokenRequests.refuse(socket, httpParserError(error)));
  server.on('connect', (_request, socket) =>
    brokenRequests.refuse(socket, new KvctlError('bad_request', 'expected a request for a path, got CONNECT: a node is not a proxy')),
  );
  // Node 24.0 to 24.8 lacks `shouldUpgradeCallback`, so it accepts no replication stream. The leader then sends ordinary requests.
  if (!/^24\.[0-8]\./.test(process.versions.node)) server.on('upgrade', upgradeHandler(node, checkHost, brokenRequests));
  // Unknown expectations are ignored (RFC 9110, 10.1.1).
  server.on('checkExpectation', serve);
  return server;
}

/** Returns the Koa application, which serves all routes except those of the fast path and of a lab's API. */
function koaApp(node: NodeContext, prover: Prover | null, dialect: DialectRoutes | null): Koa {
  const formatError = dialect?.formatError ?? nativeErrorFormat;
  const router = new Router({ strict: true, sensitive: true });
  const app = new Koa();
  app.silent = true;
  app.use(async (context, next) => {
    try {
      await next();
    } catch (thrown) {
      context.respond = false;
      fail(context.res, bodyParserError(thrown), node.log, (error) =>
        (isUnknownRouteError(error) ? formatError : nativeErrorFormat)(error),
      );
    }
  });
  app.use(async (context, next) => {
    if (needsToken(context.path)) node.authorize(context.req);
    const routeError = unknownRouteError(router, context, dialect);
    if (routeError !== null) throw routeError;
    if (context.method === 'POST') {
      const typeError = mediaTypeError(context.req);
      if (typeError !== null) throw typeError;
    }
    await next();
  });
  app.use(adminBodyParser());
  addProofRoute(router, prover, node);
  statusRoutes(router, node);
  kvRoutes(router, node);
  adminRoutes(router, node);
  if (node.config.hasFaultInjection) faultRoutes(router, node);
  promoteRoutes(router, node);
  internalRoutes(router, node);
  app.use(router.routes());
  return app;
}

/** Returns the handler for HTTP upgrades, which turns a leader's connection into a replication stream. */
function upgradeHandler(node: NodeContext, checkHost: ReturnType<typeof hostChecker>, brokenRequests: BrokenRequests) {
  const receiveStream = streamReceiver(node);
  return (request: IncomingMessage, socket: Duplex, head: Buffer): void => {
    try {
      const hostError = checkHost(request.headers.host);
      if (hostError !== null) throw hostError;
      receiveStream(request, socket as Socket, head);
    } catch (thrown) {
      brokenRequests.refuse(socket, asKvctlError(thrown));
    }
  };
}

/** Adds the route by which this node proves that it knows the token. A request that is addressed to another node is rejected. */
function addProofRoute(router: Router, prover: Prover | null, { runtime, checkReceiver }: NodeContext): void {
  const { replica } = runtime;
  router.get(PROOF_PATH, (context) => {
    context.type = 'application/json';
    context.body = proofFor(prover, context.querystring, (addressedAs) => {
      // Only a request with the token may give a node its name. Until then, it accepts any name.
      if (replica.isUnnamed) return addressedAs ?? replica.nodeId;
      checkReceiver(context.req, addressedAs);
      return replica.nodeId;
    });
  });
}

/** Returns a body parser for the admin routes. It is loaded on first use, because it takes 15 MB and most nodes never need it. */
function adminBodyParser(): Koa.Middleware {
  let parser: Koa.Middleware | null = null;
  return async (context, next) => {
    if (context.method !== 'POST' || !context.path.startsWith('/admin/')) return next();
    if (parser === null) {
      const { default: bodyParser } = await import('koa-bodyparser');
      // A member called `__proto__` is ordinary data here. The option is missing in the types of the package.
      const options = { enableTypes: ['json'], jsonLimit: MAX_CONTROL_BODY, strict: true, onProtoPoisoning: 'ignore' };
      parser = bodyParser(options);
    }
    return parser(context, next);
  };
}

/** Turns an error of the body parser into a KvctlError. */
function bodyParserError(thrown: unknown): unknown {
  const { status, message, type } = thrown as { status?: number; message?: string; type?: string };
  if (thrown instanceof KvctlError || status === undefined) return thrown;
  if (status === 413) return new KvctlError('too_large', `expected a body of at most ${MAX_CONTROL_BODY}, got more`);
  if (status === 415) return new KvctlError('unsupported_media_type', `expected a body of JSON in UTF-8 (${message})`);
  if (status === 400) return new KvctlError('bad_request', `expected a JSON object or array as body (${type ?? message})`);
  return thrown;
}

/** Returns true if neither kvctl's API nor the lab's has the path. The error then has the lab's form. */
function isUnknownRouteError({ code }: KvctlError): boolean {
  return code === 'not_found' || code === 'method_not_allowed';
}

/**
 * Returns the error for a path or method that does not exist, or null if both exist.
 * @param dialect the lab's API that this node serves, if any
 */
function unknownRouteError(router: Router, { method, path, req }: Koa.Context, dialect: DialectRoutes | null): KvctlError | null {
  const labMethods = dialect?.methodsAt(req, path) ?? [];
  const allowed = router.stack.filter((layer) => layer.match(path)).flatMap((layer) => layer.methods);
  // The router does not know the two routes of the fast path.
  if (/^\/kv\//.test(path)) allowed.push('PUT');
  if (path === '/replicate') allowed.push('POST');
  allowed.push(...labMethods, ...(labMethods.includes('GET') ? ['HEAD'] : []));
  const hint = dialect === null ? "kvctl's docs/http.md lists the calls" : `this node answers ${dialect.routeList}`;
  if (allowed.length === 0)
    return new KvctlError('not_found', `no such path: ${path}; ${hint}${dialectHint(path, dialect?.name)}`, { path });
  if (allowed.includes(method)) return null;
  const allow = [...new Set(allowed)].join(', ');
  return new KvctlError('method_not_allowed', `expected ${allow} for ${path}, got ${method}`, { allow });
}

/** Names the lab assignments whose API has a path that this node lacks. */
function dialectHint(path: string, servedDialect?: string): string {
  const matches = (pattern: string) => (pattern.includes('{') ? path.startsWith(pattern.slice(0, pattern.indexOf('{'))) : path === pattern);
  const names = [...DIALECTS.values()]
    .filter(({ name, write, read, dump }) => name !== servedDialect && [write, read, dump].some((call) => call && matches(call.path)))
    .map(({ name }) => name);
  if (names.length === 0) return '';
  return `. This path exists with DIALECT=${names.join(' or ')}: ${suggest(`up --set DIALECT=${names[0]}`)}`;
}

/**
 * Handles a socket timeout: closes the connection if the client does not read its response. A connection whose client still waits for the
 * response stays open.
 */
function closeIfResponseUnread(socket: Socket): void {
  if (socket.writableLength > 0) socket.destroy();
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

/** Pipelined PUTs may overlap, because each gets its version as soon as its body has arrived, which keeps them in order. */
function arePuts(earlier: IncomingMessage, request: IncomingMessage): boolean {
  return earlier.method === 'PUT' && request.method === 'PUT';
}

/** Turns an error of Node's HTTP parser into a KvctlError. */
function httpParserError({ code, message }: NodeJS.ErrnoException): KvctlError {
  if (code === 'HPE_HEADER_OVERFLOW')
    return new KvctlError('headers_too_large', `expected at most ${MAX_HEADER_BYTES} bytes of headers, got more`);
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT')
    return new KvctlError('request_timeout', 'expected the whole request in time, got only a part of it');
  return new KvctlError('bad_request', `expected an HTTP/1.1 request, got something else (${code ?? message})`);
}
