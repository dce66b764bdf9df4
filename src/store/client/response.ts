/**
 * Turns the response of a node into a typed value or a KvctlError. Every call of KvClient ends here.
 *
 * The response is untrusted, because any program may listen at the address. If there is no response, only a part of one, or one of another
 * program, the error is `unreachable`. It is indefinite: it is unknown whether a write has happened.
 */

import type * as z from 'zod/mini';
import { API_ERRORS, type ApiErrorCode, INTERNAL_ERRORS, type InternalErrorCode, KvctlError } from '../../lib/errors.ts';
import { decodePlans } from '../../lib/next-step.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { parseJson, shortened } from '../../lib/text.ts';
import { errorBody } from '../api/api.ts';
import { UnverifiedPeerError } from '../handshake/handshake.ts';

/** The call, as it is named in error messages. */
export interface Call {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** Base URL of the node, for example `http://127.0.0.1:8000`. */
  readonly url: string;
  readonly path: string;
  /** Ends a call that may wait for long. */
  readonly signal?: AbortSignal;
}

/** Returns the parsed body of a success. For any other status, throws the error that the node reported. */
export function parseResponse<T>(call: Call, status: number, body: string, schema: z.ZodMiniType<T>): T {
  if (status < 200 || status > 299) throw errorOf(call, status, body);
  const parsed = schema.safeParse(parseJson(body));
  if (parsed.success) return parsed.data;
  throw foreign(
    call,
    status,
    body,
    parseJson(body) === undefined ? 'not JSON' : (parsed.error.issues[0]?.message ?? 'not the expected document'),
  );
}

export function errorOf(call: Call, status: number, body: string): KvctlError {
  const parsed = errorBody.safeParse(parseJson(body));
  if (!parsed.success || !isKnownCode(parsed.data.error)) return foreign(call, status, body, 'not an error code of kvctl');
  const { message, finding = message, detail } = parsed.data;
  const next = decodePlans(parsed.data.next);
  // The node's own message has no commands that select this cluster.
  return new KvctlError(parsed.data.error, next.length === 0 ? { message, finding } : { finding, next }, detail);
}

/** Returns the error for a call without a response. `cause` is what the socket or the HTTP client threw. */
export function failureOf(call: Call, cause: unknown): KvctlError {
  if (cause instanceof KvctlError) return cause;
  if (cause instanceof UnverifiedPeerError) {
    const message = `${call.method} ${call.path}: ${cause.message}. Nothing was sent to it: ${suggest('status')} shows which nodes run.`;
    return new KvctlError('unreachable', message, { url: call.url, method: call.method, path: call.path }, cause);
  }
  const isOnlyV6 = /^https?:\/\/localhost[:/]/.test(`${call.url}/`) && (cause as { readonly address?: string } | null)?.address === '::1';
  const reason = `${reasonOf(cause)}${isOnlyV6 ? ' at ::1, the only address of localhost here (try 127.0.0.1)' : ''}`;
  return new KvctlError(
    'unreachable',
    `${call.method} ${call.path}: expected an answer from ${call.url}, got ${reason}. ${suggest('status')} shows whether the node runs.`,
    { url: call.url, method: call.method, path: call.path, reason },
    cause,
  );
}

/** Returns true if no node listens at the address. The request was then never sent, so a write certainly did not happen. */
export function isRefusedConnection({ code, cause }: KvctlError): boolean {
  return (
    code === 'unreachable' &&
    (cause instanceof UnverifiedPeerError || (cause as NodeJS.ErrnoException | undefined)?.code === 'ECONNREFUSED')
  );
}

/** Returns true if a server may still respond to the call: the connection was neither refused nor closed. */
export function isTimeout({ cause }: KvctlError): boolean {
  return (cause as NodeJS.ErrnoException | undefined)?.code === 'ETIMEDOUT';
}

function foreign(call: Call, status: number, body: string, why: string): KvctlError {
  const start = shortened(body, 80);
  return new KvctlError(
    'unreachable',
    `${call.method} ${call.path}: expected the answer of a kvctl node at ${call.url}, ` +
      `got HTTP ${status} ${JSON.stringify(start)} (${why}). Does another program listen there?`,
    { url: call.url, method: call.method, path: call.path, status },
  );
}

function isKnownCode(code: string): code is ApiErrorCode | InternalErrorCode {
  return Object.hasOwn(API_ERRORS, code) || Object.hasOwn(INTERNAL_ERRORS, code);
}

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'a connection that was reset',
  EPIPE: 'a connection that was closed',
  ENOTFOUND: 'no such host',
  EHOSTUNREACH: 'no route to the host',
  ETIMEDOUT: 'no answer in time',
  UND_ERR_SOCKET: 'a connection that was closed',
  UND_ERR_CONNECT_TIMEOUT: 'no connection in time',
  UND_ERR_HEADERS_TIMEOUT: 'no answer in time',
  UND_ERR_BODY_TIMEOUT: 'half an answer',
};

/** Returns a short reason for people from anything that was thrown. */
export function reasonOf(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause);
  if (cause.name === 'TimeoutError') return 'no answer in time';
  const code = (cause as NodeJS.ErrnoException).code;
  return (code === undefined ? undefined : REASONS[code]) ?? cause.message;
}
