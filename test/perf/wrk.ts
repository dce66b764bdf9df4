/** Loads on an HTTP server with `wrk`. Each connection waits for a response before its next request. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import type { DialectCall } from '../../src/store/api/labs/dialect.ts';

export const KEYS: readonly string[] = Array.from({ length: 10 }, (_, index) => `key${index}`);
export const MISSING_KEYS: readonly string[] = KEYS.map((key) => `no${key}`);
export const VALUE = 'value-of-16-byte';

/** Returns the requests per second. */
export type Load = (connections: number, seconds: number) => Promise<number>;

export interface HttpRequest {
  readonly method: DialectCall['method'];
  /** Path and query, percent-encoded. */
  readonly target: string;
  readonly body: string | null;
  readonly headers?: Readonly<Record<string, string>>;
}

export function getRequest(key: string): HttpRequest {
  return { method: 'GET', target: `/kv/${key}`, body: null };
}

export function putRequest(key: string): HttpRequest {
  return { method: 'PUT', target: `/kv/${key}`, body: JSON.stringify({ value: VALUE }) };
}

export function headersOf({ body, headers }: HttpRequest): Record<string, string> {
  return { ...(body !== null && { 'content-type': 'application/json' }), ...headers };
}

/**
 * Returns a load that sends the requests in turn. It fails unless all of them succeed, or with `isRefused`, unless all get an error status.
 * @param directory where the script for wrk is kept
 */
export function httpLoad(directory: string, url: string, requests: readonly HttpRequest[], isRefused = false): Load {
  const script = join(mkdtempSync(join(directory, 'wrk-')), 'load.lua');
  // JSON text of printable ASCII is also a string of Lua.
  const quote = JSON.stringify;
  const formats = requests.map((request) => {
    const headers = Object.entries(headersOf(request)).map(([name, value]) => `[${quote(name)}] = ${quote(value)}`);
    return `wrk.format(${quote(request.method)}, ${quote(request.target)}, {${headers}}, ${request.body === null ? 'nil' : quote(request.body)})`;
  });
  const lines = [
    'local requests, sent = {}, 0',
    `function init() requests = {${formats}} end`,
    'function request() sent = sent + 1; return requests[sent % #requests + 1] end',
  ];
  writeFileSync(script, lines.join('\n'));
  return async (connections, seconds) => {
    const { stdout } = await execa('wrk', ['-t1', `-c${connections}`, `-d${seconds}s`, '--timeout=10s', '-s', script, url]);
    const refused = Number(/^ *Non-2xx or 3xx responses: (\d+)/m.exec(stdout)?.[1] ?? 0);
    const expected = isRefused ? numberIn(stdout, /^ *(\d+) requests in /m) : 0;
    if (refused !== expected || stdout.includes('Socket errors'))
      throw new Error(`expected ${expected} errors for ${requests[0]?.method} ${requests[0]?.target}, but wrk says:\n${stdout}`);
    return numberIn(stdout, /^Requests\/sec: +([\d.]+)$/m);
  };
}

export function numberIn(output: string, pattern: RegExp): number {
  const [, text] = pattern.exec(output) ?? [];
  if (text === undefined) throw new Error(`expected a client to report its requests, got:\n${output}`);
  return Number(text);
}
