/**
 * The HTTP server of a node. It handles the two most frequent routes itself
 * (fast-path.ts), those of a lab by dialect.ts, and all others by a Koa application.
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
const MIN_BODIES_BYTES = 64 * 1024 * 1024;
const MAX_HEADER_BYTES = 16 * 1024;
const IDLE_MS = 65_000;
const CHECK_MS = 500;

export function createApp(parts: NodeParts): Server {
  const { config, runtime, log } = parts;
  const { window, batchBytes } = config.limits;
  const bodiesBytes = Math.max(MIN_BODIES_BYTES, 4 * maxBodyBytes(config), 4 * window * batchBytes);
  const prover = config.token === null ? null : new Prover(config.token);
  const node: NodeContext = {
    ...parts,
    authorize: authorizer(config.token, prover, config.managedCluster),
    checkReceiver: receiverCheck(runtime, log),
    bodies: new Bodies(bodiesBytes),
    peerBodies: new Bodies(bodiesBytes),
    streams: new Streams(config.requestTimeoutMs),
  };
  const dialect = config.dialect === null ? null : new DialectRoutes(config.dialect, node);
  const formatError = dialect?.formatError ?? nativeErrorFormat;
  const broken = new BrokenRequests(formatError);
  const checkHost = hostChecker(config, () => runtime.replica.members);
  const callback = koaApp(node, prover, dialect).callback();
  const hot = fastPathRoutes(node);
  const serveNow = (request: IncomingMessage, response: ServerResponse) => {
    response.on('timeout', endUnread);
    const { url = '' } = request;
    const target = originForm(url);
    const wrongHost = checkHost(request.headers.host) ?? (target === url ? null : checkHost(authorityOf(url)));
    request.url = target;
    if (wrongHost !== null) sendError(response, wrongHost, isNative(request) ? nativeErrorFormat : formatError);
    // Koa would cut off the part after `#`, so the key would not be the same everywhere.
    else if (target.includes('#'))
      sendError(response, new KvctlError('bad_request', 'expected a path without # (# itself is %23)'), formatError);
    else if (!dialect?.serve(request, response) && !hot(request, response)) void callback(request, response);
  };
  const serve = inOrder(broken, serveNow, arePuts);
  const server = createServer(
    {
      requestTimeout: config.requestTimeoutMs,
      headersTimeout: config.requestTimeoutMs,
      keepAliveTimeout: IDLE_MS,
      connectionsCheckingInterval: CHECK_MS,
      maxHeaderSize: MAX_HEADER_BYTES,
      // The router checks the header Host, so that the error has the usual form.
      requireHostHeader: false,
      // By default, Node would ignore a second header Host.
      joinDuplicateHeaders: true,
      shouldUpgradeCallback: isForStream,
    },
    serve,
  );
  // The parser's own limits come first, because they lead to an error response.
  server.timeout = config.requestTimeoutMs + 2 * CHECK_MS;
  server.on('clientError', (error, socket) => broken.refuse(socket, parserError(error)));
  server.on('connect', (_request, socket) =>
    broken.refuse(socket, new KvctlError('bad_request', 'expected a request for a path, got CONNECT: a node is not a proxy')),
  );
  // An older Node cannot ignore some upgrades and accept others. Its leaders then send ordinary requests only.
  if (!/^24\.[0-8]\./.test(process.versions.node)) server.on('upgrade', upgrader(node, checkHost, broken));
  // Unknown expectations are ignored (RFC 9110, 10.1.1).
  server.on('checkExpectation', serve);
  return server;
}

/** Returns the application that has all calls but those of fast-path.ts and of a lab's API. */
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
      fail(context.res, translate(thrown), node.log, (error) => (isOfNoCall(error) ? formatError : nativeErrorFormat)(error));
    }
  });
  app.use(async (context, next) => {
    if (needsToken(context.path)) node.authorize(context.req);
    const missing = noRoute(router, context, dialect?.methodsAt(context.req, context.path) ?? [], dialect?.title);
    if (missing !== null) throw missing;
    if (context.method === 'POST') {
      const refusal = mediaTypeError(context.req);
      if (refusal !== null) throw refusal;
    }
    await next();
  });
  app.use(adminBodies());
  proofRoute(router, prover, node);
  statusRoutes(router, node);
  kvRoutes(router, node);
  adminRoutes(router, node);
  if (node.config.hasFaultInjection) faultRoutes(router, node);
  promoteRoutes(router, node);
  internalRoutes(router, node);
  app.use(router.routes());
  return app;
}

/** Returns what turns the connection of a leader into a stream of records. */
function upgrader(node: NodeContext, checkHost: ReturnType<typeof hostChecker>, broken: BrokenRequests) {
  const receiveStream = streamReceiver(node);
  return (request: IncomingMessage, socket: Duplex, head: Buffer): void => {
    try {
      const wrongHost = checkHost(request.headers.host);
      if (wrongHost !== null) throw wrongHost;
      receiveStream(request, socket as Socket, head);
    } catch (thrown) {
      broken.refuse(socket, asKvctlError(thrown));
    }
  };
}

/** Adds the call by which a node proves that it knows the token. It is answered only to callers that mean this node. */
function proofRoute(router: Router, prover: Prover | null, { runtime, checkReceiver }: NodeContext): void {
  const { replica } = runtime;
  router.get(PROOF_PATH, (context) => {
    context.type = 'application/json';
    context.body = proofFor(prover, context.querystring, (calledBy) => {
      // Only a request with the token may give a node its name. Until then, it answers to any.
      if (replica.isUnnamed) return calledBy ?? replica.nodeId;
      checkReceiver(context.req, calledBy);
      return replica.nodeId;
    });
  });
}

/** Returns a body parser for the admin calls. It is loaded with the first call, because it takes 15 MB and most nodes never need it. */
function adminBodies(): Koa.Middleware {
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
function translate(thrown: unknown): unknown {
  const { status, message, type } = thrown as { status?: number; message?: string; type?: string };
  if (thrown instanceof KvctlError || status === undefined) return thrown;
  if (status === 413) return new KvctlError('too_large', `expected a body of at most ${MAX_CONTROL_BODY}, got more`);
  if (status === 415) return new KvctlError('unsupported_media_type', `expected a body of JSON in UTF-8 (${message})`);
  if (status === 400) return new KvctlError('bad_request', `expected a JSON object or array as body (${type ?? message})`);
  return thrown;
}

/** Returns true if neither kvctl's API nor the lab's has the path. The error then has the lab's form. */
function isOfNoCall({ code }: KvctlError): boolean {
  return code === 'not_found' || code === 'method_not_allowed';
}

/**
 * Returns the error for a path or method that does not exist, or null if both exist.
 * @param others further methods that exist at this path
 * @param title the calls of the lab's API that this node serves
 */
function noRoute(router: Router, { method, path }: Koa.Context, others: readonly string[], title?: string): KvctlError | null {
  const allowed = router.stack.filter((layer) => layer.match(path)).flatMap((layer) => layer.methods);
  if (/^\/kv\//.test(path)) allowed.push('PUT');
  if (path === '/replicate') allowed.push('POST');
  allowed.push(...others, ...(others.includes('GET') ? ['HEAD'] : []));
  const hint = title === undefined ? "kvctl's docs/http.md lists the calls" : `this node answers ${title}`;
  if (allowed.length === 0) return new KvctlError('not_found', `no such path: ${path}; ${hint}${dialectHint(path, title)}`, { path });
  if (allowed.includes(method)) return null;
  const allow = [...new Set(allowed)].join(', ');
  return new KvctlError('method_not_allowed', `expected ${allow} for ${path}, got ${method}`, { allow });
}

/** Names the lab assignments whose API has a path that this node lacks. */
function dialectHint(path: string, ownTitle?: string): string {
  const matches = (pattern: string) => (pattern.includes('{') ? path.startsWith(pattern.slice(0, pattern.indexOf('{'))) : path === pattern);
  const names = [...DIALECTS.values()]
    .filter(({ title, write, read, dump }) => title !== ownTitle && [write, read, dump].some((call) => call && matches(call.path)))
    .map(({ name }) => name);
  if (names.length === 0) return '';
  return `. This path exists with DIALECT=${names.join(' or ')}: ${suggest(`up --set DIALECT=${names[0]}`)}`;
}

/**
 * Closes a connection that was idle for too long if the client does not read
 * its response. A client that waits for its response may go on waiting.
 */
function endUnread(socket: Socket): void {
  if (socket.writableLength > 0) socket.destroy();
}

const BEFORE_PATH = /^[a-z][a-z0-9+.-]*:\/\/([^/?#]*)/i;

/** Returns the path and query of a request. A server must accept absolute URLs, too (RFC 9112, 3.2.2). */
function originForm(target: string): string {
  if (target.startsWith('/')) return target;
  const path = target.replace(BEFORE_PATH, '');
  return path === target || path.startsWith('/') ? path : `/${path}`;
}

function authorityOf(target: string): string | undefined {
  return BEFORE_PATH.exec(target)?.[1];
}

/** Turns an error of Node's HTTP parser into a KvctlError. */
/** A node gives a PUT its version as soon as its body is there. */
function arePuts(earlier: IncomingMessage, request: IncomingMessage): boolean {
  return earlier.method === 'PUT' && request.method === 'PUT';
}

function parserError({ code, message }: NodeJS.ErrnoException): KvctlError {
  if (code === 'HPE_HEADER_OVERFLOW')
    return new KvctlError('headers_too_large', `expected at most ${MAX_HEADER_BYTES} bytes of headers, got more`);
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT')
    return new KvctlError('request_timeout', 'expected the whole request in time, got only a part of it');
  return new KvctlError('bad_request', `expected an HTTP/1.1 request, got something else (${code ?? message})`);
}
