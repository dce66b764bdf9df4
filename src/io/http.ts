/**
 * Sends a single HTTP or HTTPS request with got. Nothing is tried again, no redirect is followed, and no proxy variable is read.
 *
 * Invariant: the path and the names of headers are sent exactly as given. Errors are those of the socket or the agent, without got's
 * wrapper, which contains the request and so its token.
 */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import got, { type Agents, type Method, type PlainResponse, RequestError } from 'got';
import type { Ms } from '../lib/units.ts';
import { afterAwake } from './suspension.ts';

type Headers = Readonly<Record<string, string>>;

export interface HttpRequest {
  readonly method: Method;
  /** Path and query. */
  readonly path: string;
  readonly headers: Headers;
  readonly body?: string | undefined;
  readonly agent: Agents;
  /** `request` counts until the end of the response, and `socket` until its next data. Neither counts a suspension of this process. */
  readonly timeout: { readonly request: Ms } | { readonly socket: Ms };
  readonly signal?: AbortSignal | undefined;
  /** Accepts the small mistakes of hand-written servers, like a line feed without a carriage return, or surplus bytes. */
  readonly isLenient?: boolean;
  /** Returns headers that depend on the connection. The request is then not written before the agent has one. */
  readonly headersOn?: ((socket: Socket) => Headers) | undefined;
}

/** A response whose body has yet to be read. */
export interface HttpResponse {
  readonly statusCode: number;
  readonly headers: http.IncomingHttpHeaders;
  /** A stream, so that the reader can limit its size. */
  readonly body: AsyncIterable<Uint8Array>;
  /** Ends a response that is not read to its end. */
  readonly close: () => void;
}

const client = got.extend({
  retry: { limit: 0 },
  followRedirect: false,
  throwHttpErrors: false,
  decompress: false,
  // Node reports a response that ends early, as a connection that was reset.
  strictContentLength: false,
  headers: { 'user-agent': undefined },
});

/** Resolves when the response begins. If the timeout or the signal comes later, reading the body fails. */
export async function sendRequest(origin: string, request: HttpRequest): Promise<HttpResponse> {
  const { method, headers, body, agent, timeout, signal } = request;
  const stream = client.stream(origin, {
    method,
    headers: body === undefined ? headers : { ...headers, 'content-length': `${Buffer.byteLength(body)}` },
    agent,
    signal,
    allowGetBody: body !== undefined,
    request: (url, options) => open(url, options, request),
  });
  // The reader of the body receives the error, too. Without this handler, an error before that would end the process.
  stream.on('error', () => undefined);
  let stopTimer = startTimer(stream, timeout);
  for (const event of ['end', 'error', 'close']) stream.once(event, () => stopTimer());
  // The body is written to the stream, because got's option `body` loads Node's own copy of undici to test for `FormData`.
  // got ends a GET without a body by itself.
  if (body !== undefined || method !== 'GET') stream.end(body);
  const [response] = (await once(stream, 'response').catch(throwCause)) as [PlainResponse];
  async function* chunks(): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of stream) {
        if ('socket' in timeout) stopTimer();
        yield chunk;
        if ('socket' in timeout) stopTimer = startTimer(stream, timeout);
      }
    } catch (error) {
      throwCause(error);
    } finally {
      stopTimer();
    }
  }
  return { statusCode: response.statusCode, headers: response.headers, body: chunks(), close: () => void stream.destroy() };
}

/** Returns the function that stops the timer. The timers of got would expire during a suspension. */
function startTimer(stream: Duplex, timeout: HttpRequest['timeout']): () => void {
  const ms = 'socket' in timeout ? timeout.socket : timeout.request;
  const expire = (): void =>
    void stream.destroy(Object.assign(new Error(`no response within ${ms} ms`), { name: 'TimeoutError', code: 'ETIMEDOUT' }));
  return afterAwake(ms, expire, { keepsAlive: false });
}

/** Undoes what got normalises: a URL removes dots from a path, which turns one key into another, and small servers expect `Content-Length`. */
function open(url: URL, options: http.RequestOptions, request: HttpRequest): http.ClientRequest | Promise<http.ClientRequest> {
  const names = ['Content-Length', ...Object.keys(request.headers)];
  const asGiven = (name: string) => names.find((given) => given.toLowerCase() === name) ?? name;
  const opened = (url.protocol === 'https:' ? https : http).request(url, {
    ...options,
    path: request.path,
    headers: Object.fromEntries(Object.entries(options.headers ?? {}).map(([name, value]) => [asGiven(name), value])),
    insecureHTTPParser: request.isLenient ?? false,
  });
  if (request.isLenient) ignoreSurplusBytes(opened);
  const { headersOn } = request;
  if (headersOn === undefined) return opened;
  // got does not listen to a request that it has given up meanwhile.
  opened.on('error', () => undefined);
  return once(opened, 'socket').then(([socket]) => opened.setHeaders(new Map(Object.entries(headersOn(socket)))));
}

/** Node parses bytes after a complete response as another one, and reports an error. got would then discard the first. */
function ignoreSurplusBytes(request: http.ClientRequest): void {
  let response: http.IncomingMessage | undefined;
  request.once('response', (begun) => {
    response = begun;
  });
  const emit = request.emit.bind(request) as (event: string | symbol, ...args: unknown[]) => boolean;
  request.emit = (event: string | symbol, ...args: unknown[]) => (event === 'error' && response?.complete) || emit(event, ...args);
}

function throwCause(error: unknown): never {
  if (!(error instanceof RequestError)) throw error;
  throw error.cause instanceof Error ? error.cause : Object.assign(new Error(error.message), { code: error.code });
}
