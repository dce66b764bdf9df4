/**
 * Writes and parses the HTTP requests of a dialect. `kvctl check`, which tests other implementations, writes them, and a node parses them.
 *
 * Invariant: a request that was rendered for a call matches the same call, with the same key, value and quorum.
 */
import { KvctlError } from '../../../lib/errors.ts';
import { decodeKey } from '../key.ts';
import { parseQuery } from '../query.ts';
import { parseBody } from '../value.ts';
import type { DialectCall, Placeholder, Template } from './dialect.ts';
import { asText, type Bindings } from './template.ts';

/**
 * Returns the values of the path's placeholders, still percent-encoded, or null
 * if the path does not match. A placeholder at the end also matches slashes.
 */
export function matchPath(template: string, path: string): ReadonlyMap<Placeholder, string> | null {
  const found = new Map<Placeholder, string>();
  const wanted = template.split('/');
  const got = path.split('/');
  if (got.length < wanted.length) return null;
  for (const [index, segment] of wanted.entries()) {
    const isLast = index === wanted.length - 1;
    const text = isLast ? got.slice(index).join('/') : (got[index] as string);
    const name = /^\{(.*)\}$/.exec(segment)?.[1] as Placeholder | undefined;
    if (name !== undefined) found.set(name, text);
    else if (text !== segment) return null;
  }
  return found;
}

/**
 * Returns the values of the placeholders in a request whose method and
 * path match the call. Throws `bad_request` if query or body do not match.
 *
 * `query` is the text after `?`, and `body` is the text of the body, if the call has one.
 * A key in the path has been checked (api/key.ts); a key from the query or body has not.
 */
export function matchRequest(
  call: DialectCall,
  request: { readonly path: string; readonly query: string; readonly body: string },
): Bindings {
  const inPath = [...(matchPath(call.path, request.path) ?? [])].map(([name, raw]) => [name, decodeKey(raw)]);
  const inQuery = matchQuery(call, request.query);
  const inBody = call.body === undefined ? {} : matchBody(call, request.body);
  return { ...Object.fromEntries(inPath), ...inQuery, ...inBody };
}

/** Returns the body that a kvctl node sends on success. It also has the members that the lab's program sends without documenting them. */
export function successTemplate({ ok: { body }, more }: DialectCall): Template {
  return more === undefined ? body : { ...(body as object | null), ...more };
}

function matchQuery(call: DialectCall, text: string): Bindings {
  const templates = call.query ?? {};
  const given = parseQuery(text, Object.keys(templates));
  const missing = Object.keys(templates).find((name) => given[name] === undefined);
  if (missing !== undefined) throw new KvctlError('bad_request', `expected ${callText(call)}, got no ${missing} in the query`);
  return bind(templates, given);
}

function matchBody({ body }: DialectCall, text: string): Bindings {
  const templates = body as Readonly<Record<string, string>>;
  return bind(templates, parseBody(text, Object.keys(templates), asText(body)));
}

/** Returns the values of the placeholders. In the labs' requests each member is a placeholder, like `{ key: '{key}' }`. */
function bind(templates: Readonly<Record<string, string>>, given: Readonly<Record<string, unknown>>): Bindings {
  return Object.fromEntries(Object.entries(templates).map(([name, template]) => [template.slice(1, -1), given[name]]));
}

/** Returns the call for people, for example `GET /read?key={key}`. */
export function callText({ method, path, query = {} }: DialectCall): string {
  const parameters = Object.entries(query).map(([name, template]) => `${name}=${template}`);
  return `${method} ${path}${parameters.length === 0 ? '' : `?${parameters.join('&')}`}`;
}
