/**
 * The Koa application of a node and of a database's gateway: errors, the token, unknown routes, and the operations. The server refuses
 * invalid HTTP and foreign domains before any middleware runs.
 *
 * A middleware chooses the handlers of `/kv/KEY`, and @koa/router chooses all others. The router tests every path for each request, which
 * would add about a fifth to the CPU time of a write to the memory store. The handlers of keys send their responses themselves, so a
 * middleware must set its headers before it calls `next`.
 */
import Router, { type RouterContext } from '@koa/router';
import Koa from 'koa';
import { KvctlError } from '../../lib/errors.ts';
import { KEY_PREFIX } from '../api/key.ts';
import { KEY_PATH, needsToken } from '../api/operations.ts';
import { type Handlers, operationRoutes, type RequestRules, type Route } from './operation-routes.ts';
import { type ErrorFormat, replyWithError } from './response.ts';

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
  /** Runs before the token is checked, so it may serve routes that need none. What it throws becomes an error response. */
  readonly beforeRoutes?: readonly Koa.Middleware[];
  /** Turns what a route has thrown into the error for the client. */
  readonly errorFor: (thrown: unknown) => KvctlError;
  /** The format of the errors for an unknown path or method. */
  readonly formatRouteError?: ErrorFormat;
  /** Returns the advice for an unknown path. */
  readonly hintFor?: (path: string) => string;
}

export function createApiApp(handlers: Handlers, options: ApiAppOptions): Koa {
  const aboutApi: Handlers = {
    getIndex: () => ({ service: SERVICE, routes: MAIN_ROUTES, more: options.hintFor?.('/') ?? ROUTE_HINT }),
    getOpenApi: async (_, { host, headers }) => {
      const { describeApi } = await import('../api/openapi.ts');
      const scheme = headers['x-forwarded-proto'] === 'https' ? 'https' : 'http';
      // Postman does not resolve a relative address.
      return JSON.stringify(describeApi(host === '' ? '/' : `${scheme}://${host}`));
    },
  };
  const routes = operationRoutes({ ...aboutApi, ...handlers }, options);
  const router = routerOf(routes);
  options.addInternalRoutes?.(router);
  const app = new Koa();
  app.silent = true;
  app.use((context, next) => next().catch((thrown) => replyWithError(context, options.errorFor(thrown))));
  for (const middleware of options.beforeRoutes ?? []) app.use(middleware);
  app.use(keyShortcut(routes));
  app.use((context, next) => {
    if (needsToken(context.path)) options.authorize(context.req);
    return next();
  });
  app.use(router.routes());
  app.use((context) => replyWithError(context, unknownRouteError(context as RouterContext, options), options.formatRouteError));
  return app;
}

/** A placeholder at the end of a path, as in `/kv/{key}`, also matches slashes. Its handler decodes it. */
export function routerOf(routes: readonly Route[]): Router {
  const router = new Router({ strict: true, sensitive: true });
  for (const { method, path, serve } of routes) {
    const [prefix = '', placeholder] = path.split('{');
    const verb = method.toLowerCase() as Lowercase<Route['method']>;
    router[verb](placeholder === undefined ? path : new RegExp(`^${RegExp.escape(prefix)}`), serve);
  }
  return router;
}

/** Chooses the route of a request for a key, because the router would test all paths first. The router has these routes, too. */
function keyShortcut(routes: readonly Route[]): Koa.Middleware {
  const byMethod = new Map<string, Koa.Middleware>(
    routes.filter(({ path }) => path === KEY_PATH).map(({ method, serve }) => [method, serve]),
  );
  return (context, next) => {
    const serve = context.path.startsWith(KEY_PREFIX) ? byMethod.get(context.method) : undefined;
    return serve === undefined ? next() : serve(context, next);
  };
}

/** Returns the error for a request that no route has served. `matched` has the routes of all routers that have its path. */
function unknownRouteError({ method, path, matched = [] }: RouterContext, { hintFor }: ApiAppOptions): KvctlError {
  if (matched.length === 0) return new KvctlError('not_found', `no such path: ${path}; ${hintFor?.(path) ?? ROUTE_HINT}`, { path });
  const allow = [...new Set(matched.flatMap(({ methods }) => methods))].join(', ');
  return new KvctlError('method_not_allowed', `expected ${allow} for ${path}, got ${method}`, { allow });
}
