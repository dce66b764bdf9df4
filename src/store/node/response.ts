/** Sends JSON responses, and turns everything that is thrown into an error response. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Context } from 'koa';
import { type ErrorDetail, KvctlError } from '../../lib/errors.ts';
import { StoreError } from './store/store-error.ts';

const LAST: ReadonlySet<string> = new Set(['too_large', 'unauthorized', 'wrong_host']);

/** Largest part of an unwanted body that is read before the connection is closed, in bytes. */
const DROPPED_BYTES = 32 * 1024 * 1024;

/** Returns the thrown value as a KvctlError. Anything unexpected is a bug; it becomes `internal`, and the caller must log it. */
export function asKvctlError(thrown: unknown): KvctlError {
  if (thrown instanceof KvctlError) return thrown;
  if (thrown instanceof StoreError) return new KvctlError('storage_failed', thrown.message, {}, thrown);
  return new KvctlError(
    'internal',
    'kvctl failed on this request, which is a bug in kvctl; whether a write happened is not known',
    {},
    thrown,
  );
}

/** A missing key is an ordinary result of a read, so its error has no stack trace, which would take a tenth of the read's CPU time. */
export function keyNotFound(key: string, node: string, detail: ErrorDetail = {}): KvctlError {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const error = new KvctlError('key_not_found', `${JSON.stringify(key)} has no value on ${node}`, { key, ...detail });
  Error.stackTraceLimit = stackTraceLimit;
  return error;
}

/** Writes an error as a response: its status, and its body as JSON text. */
export type ErrorFormat = (error: KvctlError) => { readonly status: number; readonly body: string };

/** Writes errors in the form of kvctl's own API: `{error, message, definite, detail}`. dialect.ts has another form for each lab. */
export const nativeErrorFormat: ErrorFormat = (error) => ({ status: error.status, body: JSON.stringify(error.toBody()) });

/** Sends JSON text now. Koa would send `context.body` only after all middleware, and its setters take more CPU time. */
export function reply(context: Context, status: number, body: string, headers?: Record<string, string>): void {
  context.respond = false;
  send(context.res, status, body, headers);
}

export function replyWithError(context: Context, error: KvctlError, formatError?: ErrorFormat): void {
  context.respond = false;
  sendError(context.res, error, formatError);
}

export function sendError(response: ServerResponse, error: KvctlError, formatError: ErrorFormat = nativeErrorFormat): void {
  // After these errors, the rest of the request is not needed.
  const isLast = LAST.has(error.code) || (error.code === 'overloaded' && !response.req.complete);
  const allow = typeof error.detail.allow === 'string' ? { allow: error.detail.allow } : {};
  const challenge = error.code === 'unauthorized' ? { 'www-authenticate': 'Bearer' } : {};
  const { status, body } = formatError(error);
  const headers = { ...(isLast ? { connection: 'close' } : {}), ...challenge, ...allow };
  if (!isLast || response.req.complete) send(response, status, body, headers);
  else sendBeforeTheRest(response, status, body, headers);
}

export function send(response: ServerResponse, status: number, body: string, headers: Record<string, string> = {}): void {
  if (response.headersSent || response.destroyed) return;
  response.writeHead(status, headersOf(body, headers));
  response.end(body);
}

/**
 * Sends the whole response at once, but ends it only after the rest of the request, or 32 MiB of it, was read. Closing the
 * connection earlier would reset it, and the client might never see the response.
 */
function sendBeforeTheRest(response: ServerResponse, status: number, body: string, headers: Record<string, string>): void {
  if (response.headersSent || response.destroyed) return;
  response.writeHead(status, headersOf(body, headers));
  response.write(body);
  const request: IncomingMessage = response.req;
  let bytes = 0;
  request.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > DROPPED_BYTES) request.destroy();
  });
  request.once('close', () => response.end());
  request.resume();
}

function headersOf(body: string, more: Record<string, string>): Record<string, string | number> {
  return { 'content-type': 'application/json; charset=utf-8', 'content-length': Buffer.byteLength(body), ...more };
}
