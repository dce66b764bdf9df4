/** The Koa middleware of a node and of a database's gateway: errors, the token, unknown routes, and the bodies of admin calls. */
import type { IncomingMessage } from 'node:http';
import type Router from '@koa/router';
import Koa from 'koa';
import { KvctlError } from '../../lib/errors.ts';
import { type Authorize, needsToken } from './auth.ts';
import { mediaTypeError } from './body.ts';
import { type ErrorFormat, nativeErrorFormat, sendError } from './response.ts';

/** Largest body that Koa parses. Requests of administrators and other nodes are small. */
const MAX_CONTROL_BODY = '64kb';

export const ROUTE_HINT = "kvctl's docs/http.md lists the calls";

const SERVICE = 'a node of kvctl, a replicated key-value store';
const MAIN_ROUTES = {
  'PUT /kv/KEY': 'write a key at the leader; the JSON body has the member value',
  'GET /kv/KEY': 'read a key',
  'DELETE /kv/KEY': 'delete a key at the leader',
  'GET /kv': 'list keys and values',
  'GET /status': 'show the role of this node, the leader and the write quorum',
  'POST /admin/quorum': 'set the write quorum at the leader; the JSON body has the member write_quorum',
};

interface ApiAppOptions {
  readonly authorize: Authorize;
  /** Turns what a route has thrown into the error for the client. */
  readonly errorFor: (thrown: unknown) => KvctlError;
  /** The format of the errors for an unknown path or method. */
  readonly formatRouteError?: ErrorFormat;
  /** Returns the methods that are served without the router. */
  readonly otherMethodsAt?: (request: IncomingMessage, path: string) => readonly string[];
  /** Returns the advice for an unknown path. */
  readonly hintFor?: (path: string) => string;
}

export function createApiApp(router: Router, options: ApiAppOptions): Koa {
  router.get('/', (context) => {
    context.body = { service: SERVICE, routes: MAIN_ROUTES, more: options.hintFor?.('/') ?? ROUTE_HINT };
  });
  const app = new Koa();
  app.silent = true;
  app.use(async (context, next) => {
    try {
      await next();
    } catch (thrown) {
      context.respond = false;
      const error = options.errorFor(bodyParserError(thrown));
      const isRouteError = error.code === 'not_found' || error.code === 'method_not_allowed';
      sendError(context.res, error, isRouteError ? options.formatRouteError : nativeErrorFormat);
    }
  });
  app.use(async (context, next) => {
    const isProtected = needsToken(context.path);
    if (isProtected) options.authorize(context.req);
    const error =
      unknownRouteError(router, context, options) ?? (isProtected && context.method === 'POST' ? mediaTypeError(context.req) : null);
    if (error !== null) throw error;
    await next();
  });
  app.use(adminBodyParser());
  app.use(router.routes());
  return app;
}

/** Returns the error for a path or method that does not exist, or null if both exist. */
function unknownRouteError(router: Router, { method, path, req }: Koa.Context, options: ApiAppOptions): KvctlError | null {
  const routed = router.stack.filter((layer) => layer.match(path)).flatMap((layer) => layer.methods);
  const allowed = [...routed, ...(options.otherMethodsAt?.(req, path) ?? [])];
  if (allowed.length === 0) return new KvctlError('not_found', `no such path: ${path}; ${options.hintFor?.(path) ?? ROUTE_HINT}`, { path });
  if (allowed.includes(method)) return null;
  const allow = [...new Set(allowed)].join(', ');
  return new KvctlError('method_not_allowed', `expected ${allow} for ${path}, got ${method}`, { allow });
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
