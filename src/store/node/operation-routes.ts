/**
 * Binds the handlers of a node or a gateway to the table of operations (api/operations.ts).
 *
 * Invariant: a handler runs only after the whole request was read and checked, so a request that is refused here changes nothing.
 */
import type { Readable } from 'node:stream';
import type Koa from 'koa';
import type * as z from 'zod/mini';
import { KvctlError } from '../../lib/errors.ts';
import type { Preconditions } from '../api/conditions.ts';
import { keyInUrl } from '../api/key.ts';
import {
  ALL_OPERATIONS,
  KEY_PATH,
  type Operation,
  type OperationName,
  type Operations,
  type QueryOf,
  type SchemaName,
  type Schemas,
} from '../api/operations.ts';
import {
  type Checked,
  checkHeaders,
  checkJsonBody,
  checkQuery,
  checkUnusedBody,
  checkValueBody,
  IGNORED_HEADER,
  limitNames,
  withIgnored,
} from '../api/request.ts';
import { maxBodyBytes } from '../api/value.ts';
import { type Authorize, refuseForeignPost } from './auth.ts';
import { type Bodies, mediaTypeError } from './body.ts';

/** Largest body that koa-bodyparser reads. The requests of administrators are small. */
const MAX_JSON_BODY = '64kb';
/** Clients refuse a response with much longer headers. */
const MAX_HEADER_CHARACTERS = 2_000;

type BodyOf<Declared> = Declared extends { readonly body: { readonly schema: infer Name extends SchemaName } }
  ? z.infer<Schemas[Name]>
  : Declared extends { readonly body: 'value' }
    ? string
    : null;

/** A request that has passed all checks. */
export interface Input<Name extends OperationName> {
  /** Empty if the path has no key. */
  readonly key: string;
  readonly preconditions: Preconditions | null;
  readonly query: QueryOf<Operations[Name]>;
  /** For a write: the value as JSON text, or null if it is a delete. */
  readonly body: BodyOf<Operations[Name]>;
  /** The names of the parts of the request that have no effect. */
  readonly ignored: readonly string[];
}

/**
 * The body of the response. A string is sent as it is, so that stored JSON is not parsed again. A handler that has sent its response
 * itself, with the field `ignored`, returns undefined.
 */
type Output<Response> = string | undefined | (Response extends SchemaName ? z.infer<Schemas[Response]> : Readable);

/** A server has only the operations for which it has a handler. */
export type Handlers = {
  readonly [Name in OperationName]?: (
    input: Input<Name>,
    context: Koa.Context,
  ) => Output<Operations[Name]['response']> | Promise<Output<Operations[Name]['response']>>;
};

export interface RequestRules {
  readonly authorize: Authorize;
  readonly bodies: Bodies;
  readonly maxValueBytes: number;
}

export interface Route extends Pick<Operation, 'method' | 'path'> {
  readonly serve: Koa.Middleware;
}

export function operationRoutes(handlers: Handlers, rules: RequestRules): Route[] {
  return ALL_OPERATIONS.flatMap(([name, operation]) => {
    const handle = handlers[name] as ((input: object, context: Koa.Context) => unknown) | undefined;
    if (handle === undefined) return [];
    const { method, path } = operation;
    const emptyQuery = checkQuery(operation, '');
    const serve = async (context: Koa.Context): Promise<void> => {
      const { req, querystring } = context;
      refuseForeignPost(req, rules.authorize);
      const key = path === KEY_PATH ? keyInUrl(req.url) : '';
      const query = querystring === '' ? emptyQuery : checkQuery(operation, querystring);
      const headers = checkHeaders(operation, req.headers);
      const body = await readBody(operation, context, rules);
      const names = [...query.ignored, ...headers.ignored, ...body.ignored];
      const ignored = names.length === 0 ? names : limitNames([...new Set(names)]);
      const output = await handle({ key, preconditions: headers.value, query: query.value, body: body.value, ignored }, context);
      if (output !== undefined) respond(operation, context, output, ignored);
    };
    return [{ method, path, serve }];
  });
}

async function readBody(operation: Operation, context: Koa.Context, rules: RequestRules): Promise<Checked<unknown>> {
  const { body } = operation;
  const { bodies, maxValueBytes } = rules;
  const maxBytes = maxBodyBytes(maxValueBytes);
  if (body === undefined) return checkUnusedBody(operation, await bodies.unusedText(context.req, maxBytes));
  if (body === 'value') return checkValueBody(await bodies.text(context.req, maxBytes), maxValueBytes);
  const { text, parsed } = await parseJsonBody(context);
  if (body === 'empty') return checkUnusedBody(operation, text);
  return checkJsonBody(body, await import('../api/api.ts'), text, parsed);
}

/** koa-bodyparser is loaded on first use, because it takes 15 MB and most nodes never need it. */
async function parseJsonBody(context: Koa.Context): Promise<{ text: string; parsed: object }> {
  const refusal = mediaTypeError(context.req);
  if (refusal !== null) throw refusal;
  const { default: bodyParser } = await import('koa-bodyparser');
  const options = {
    // The parser's own test is stricter than `mediaTypeError`, and it takes a body that fails the test for `{}`.
    detectJSON: () => true,
    jsonLimit: MAX_JSON_BODY,
    // A member called `__proto__` is ordinary data here. The option is missing in the types of the package.
    onProtoPoisoning: 'ignore',
    onerror: throwParserError,
  };
  await bodyParser(options)(context, async () => undefined);
  const { rawBody, body } = context.request;
  // The context lives as long as the request waits.
  Object.assign(context.request, { rawBody: undefined, body: undefined });
  return { text: rawBody as string, parsed: body as object };
}

function throwParserError(error: Error & { readonly status?: number; readonly type?: string }): never {
  if (error.status === 413) throw new KvctlError('too_large', `expected a body of at most ${MAX_JSON_BODY}, got more`);
  throw new KvctlError('bad_request', `expected a JSON object or array as body (${error.type ?? error.message})`);
}

function respond({ response }: Operation, context: Koa.Context, output: unknown, ignored: readonly string[]): void {
  if (typeof response === 'string') {
    context.type = 'application/json';
    context.body = withIgnored(typeof output === 'string' ? output : JSON.stringify(output), ignored);
    return;
  }
  const names = ignored.map((name) => encodeURIComponent(name.toWellFormed()));
  if (names.length > 0) context.set(IGNORED_HEADER, names.join(', ').slice(0, MAX_HEADER_CHARACTERS));
  context.type ||= response.type;
  context.body = output;
}
