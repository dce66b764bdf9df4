/**
 * Sends requests to nodes as curl, browsers and the usual libraries do: with header names like `Content-Length`, which servers on
 * bare sockets look for, and paths exactly as given. A missing answer is a result, not an exception.
 *
 * Redirects are followed only if they add or remove the slash at the end of the path, always to the same node. Such a server has
 * not handled the request yet, so no write is done twice.
 *
 * Every request opens a new connection. Small servers close idle connections without notice, which would lose a write sent at
 * that moment. Others answer 40 ms late on a reused connection, because they send an answer in two packets and wait for the first
 * to be acknowledged.
 */

import { promisify } from 'node:util';
import { brotliDecompress, gunzip, inflate } from 'node:zlib';
import { getStreamAsBuffer, MaxBufferError } from 'get-stream';
import { sendRequest } from '../../../../io/http.ts';
import { awakeNow } from '../../../../io/suspension.ts';
import { reasonOf } from '../../../../store/client/response.ts';
import type { LabNode } from '../servers.ts';
import type { LabExchange } from './exchange.ts';
import type { RenderedRequest } from './render-request.ts';

export interface NodeRequest extends Omit<RenderedRequest, 'method'> {
  readonly method: RenderedRequest['method'] | 'OPTIONS';
  /** Defaults to JSON. */
  readonly contentType?: string | undefined;
}

interface RawAnswer {
  readonly status: number;
  readonly text: string;
  readonly location: string | undefined;
}

const MAX_BYTES = 64 * 2 ** 20;
const REDIRECTS = [301, 302, 307, 308];
/** Some servers compress without being asked to. */
const DECODERS: Readonly<Record<string, (bytes: Buffer, options: { maxOutputLength: number }) => Promise<Buffer>>> = {
  gzip: promisify(gunzip),
  'x-gzip': promisify(gunzip),
  deflate: promisify(inflate),
  br: promisify(brotliDecompress),
};

/** Rejects only if `signal` is aborted. The URL of the result is the one that answered, after a redirect. */
export async function send(peer: LabNode, request: NodeRequest, timeoutMs: number, signal: AbortSignal): Promise<LabExchange> {
  const { method, body, contentType = 'application/json' } = request;
  const known = { node: peer.name, method, body, contentType, ...(request.headers === undefined ? {} : { headers: request.headers }) };
  const sentMs = performance.now();
  const deadlineMs = awakeNow() + timeoutMs;
  let { target } = request;
  try {
    let answer = await answerTo(peer, { ...request, contentType }, timeoutMs, signal);
    const redirected = REDIRECTS.includes(answer.status) ? otherSlash(target, answer.location) : null;
    if (redirected !== null) {
      target = redirected;
      answer = await answerTo(peer, { ...request, target, contentType }, Math.max(1, deadlineMs - awakeNow()), signal);
    }
    return { ...known, url: peer.url + target, status: answer.status, answer: answer.text, sentMs, endMs: performance.now() };
  } catch (error) {
    signal.throwIfAborted();
    return { ...known, url: peer.url + target, status: null, answer: reasonOf(error), sentMs, endMs: performance.now() };
  }
}

async function answerTo(
  peer: LabNode,
  { method, target, body, contentType, headers }: NodeRequest,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<RawAnswer> {
  const response = await sendRequest(peer.url, {
    method,
    path: target,
    headers: { Accept: '*/*', ...(body === null ? {} : { 'Content-Type': contentType ?? 'application/json' }), ...headers },
    body: body ?? undefined,
    agent: { http: false, https: false },
    isLenient: true,
    timeout: { request: timeoutMs },
    signal,
  });
  const bytes = await getStreamAsBuffer(response.body, { maxBuffer: MAX_BYTES }).catch((error: unknown) => {
    throw error instanceof MaxBufferError ? new Error(`more than ${MAX_BYTES / 2 ** 20} MiB`) : error;
  });
  const decode = DECODERS[response.headers['content-encoding']?.toLowerCase() ?? ''];
  const text = decode === undefined || bytes.length === 0 ? bytes : await decode(bytes, { maxOutputLength: MAX_BYTES });
  return { status: response.statusCode, text: text.toString(), location: response.headers.location };
}

/** Returns the target with or without a slash at the end of its path if that is where the redirect leads, else null. */
function otherSlash(target: string, location: string | undefined): string | null {
  const [, path = '', query = ''] = /^([^?]*)(.*)/s.exec(target) ?? [];
  const other = path.endsWith('/') ? path.slice(0, -1) : `${path}/`;
  const led = location?.replace(/^(https?:)?\/\/[^/?]*/i, '').replace(/[?#].*/s, '');
  return led === other && other !== '' ? other + query : null;
}
