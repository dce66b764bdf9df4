/** The Koa application of a node and of a database's gateway: errors, the token, unknown routes, and the operations. */
import type { IncomingMessage } from 'node:http';
import Router from '@koa/router';
import Koa from 'koa';
import { KvctlError } from '../../lib/errors.ts';
import { needsToken } from '../api/operations.ts';
import { type Authorize, refuseForeignPost } from './auth.ts';
import { addOperations, type Handlers, type RequestRules } from './operation-routes.ts';
import { type ErrorFormat, nativeErrorFormat, sendError } from './response.ts';

export const ROUTE_HINT = "kvctl's docs/http.md lists the calls";

const SERVICE = 'a node of kvctl, a replicated key-value store';
const MAIN_ROUTES = {
  'PUT /kv/KEY': 'write a key at the leader; the JSON body has the field value',
  'GET /kv/KEY': 'read a key',
  'DELETE /kv/KEY': 'delete a key at the leader',
  'GET /kv': 'list keys and values',
  'GET /status': 'show the role of this node, the leader and the write quorum',
  'POST /admin/quorum': 'set the write quorum at the leader; the JSON body has the field write_quorum',
  'GET /openapi.json': 'describe all routes, for tools that read OpenAPI',
};

interface ApiAppOptions extends RequestRules {
  /** Adds the routes that are not public. */
  readonly addInternalRoutes?: (router: Router) => void;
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

export function createApiApp(handlers: Handlers, options: ApiAppOptions): Koa {
  const router = new Router({ strict: true, sensitive: true });
  const aboutApi: Handlers = {
    getIndex: () => ({ service: SERVICE, routes: MAIN_ROUTES, more: options.hintFor?.('/') ?? ROUTE_HINT }),
    getOpenApi: async (_, { host, headers }) => {
      const { describeApi } = await import('../api/openapi.ts');
      const scheme = headers['x-forwarded-proto'] === 'https' ? 'https' : 'http';
      // Postman does not resolve a relative address.
      return JSON.stringify(describeApi(host === '' ? '/' : `${scheme}://${host}`));
    },
  };
  addOperations(router, { ...aboutApi, ...handlers }, options);
  options.addInternalRoutes?.(router);
  const app = new Koa();
  app.silent = true;
  app.use(async (context, next) => {
    try {
      await next();
    } catch (thrown) {
      context.respond = false;
      const error = options.errorFor(thrown);
      const isRouteError = error.code === 'not_found' || error.code === 'method_not_allowed';
      sendError(context.res, error, isRouteError ? options.formatRouteError : nativeErrorFormat);
    }
  });
  app.use(async (context, next) => {
    if (needsToken(context.path)) options.authorize(context.req);
    const error = unknownRouteError(router, context, options);
    if (error !== null) throw error;
    refuseForeignPost(context.req, options.authorize);
    await next();
  });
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
