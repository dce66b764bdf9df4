/** Small stores with an API of any form, on real sockets. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { onTestFinished, vi } from 'vitest';
import type { Mapping } from '../../../../src/store/api/labs/dialect.ts';

export interface Request {
  /** Method and path, for example `PUT /kv/a`. */
  readonly call: string;
  /** The last segment of the path, decoded. */
  readonly name: string;
  readonly query: URLSearchParams;
  /** The parsed JSON, or the text if it is not JSON. */
  readonly body: unknown;
  /** Names and values as they were sent, one after the other. */
  readonly headers: readonly string[];
}

/** A body is sent as JSON, unless it is text or bytes. null: the connection ends without an answer. */
export type Answer = readonly [status: number, body?: unknown, headers?: Readonly<Record<string, string>>] | null;
export type Store = (request: Request, data: Map<string, unknown>) => Answer | Promise<Answer>;

let nowMs = 0;

/**
 * Stops the clock for the current test, so that no result depends on the speed of the machine. Time passes only by `pass`, and by two
 * seconds whenever a store gets a request again. So a client that waits in vain gives up after a few requests.
 */
export function stopClock(): void {
  nowMs = Math.ceil(performance.now());
  // Events keep their order.
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 1e-9));
  onTestFinished(() => clock.mockRestore());
}

export function pass(ms: number): void {
  nowMs += ms;
}

/** Starts a store for the duration of the current test. Like many small servers, it closes each connection without notice. */
export async function startStore(store: Store, { name = 'leader', port = 0, data = new Map<string, unknown>(), againMs = 2_000 } = {}) {
  const seen = new Set<string>();
  const server = createServer(async (incoming, outgoing) => {
    const { method, url = '', rawHeaders: headers, socket } = incoming;
    const text = Buffer.concat(await incoming.toArray().catch(() => [])).toString();
    if (seen.has(method + url + text)) pass(againMs);
    seen.add(method + url + text);
    const { pathname, searchParams: query } = new URL(url, 'http://store');
    const last = decodeURIComponent(pathname.split('/').at(-1) ?? '');
    const answer = await store({ call: `${method} ${pathname}`, name: last, query, body: parsed(text), headers }, data);
    if (answer === null) return void socket.destroy();
    const [status, body = {}, own = {}] = answer;
    outgoing
      .writeHead(status, own)
      .end(typeof body === 'string' || body instanceof Buffer ? body : JSON.stringify(body), () => socket.end());
  });
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return { name, url: `http://127.0.0.1:${(server.address() as { port: number }).port}` };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** Stores the key and value of a request, and returns the answer. */
export const write = (data: Map<string, unknown>, key: unknown, value: unknown, answer: Answer = [200]): Answer => {
  if (typeof key !== 'string' || value === undefined) return [422, { detail: 'expected a key and a value' }];
  data.set(key, value);
  return answer;
};
export const read = (data: Map<string, unknown>, key: string | null, show: (value: unknown) => unknown): Answer =>
  key !== null && data.has(key) ? [200, show(data.get(key))] : [404];
export const member = (body: unknown, name: string) => (body as Record<string, unknown> | null)?.[name];

export const USUAL: Mapping = {
  write: { method: 'POST', path: '/write', body: { key: '{key}', value: '{value}' }, ok: { status: 200, body: null } },
  read: { method: 'GET', path: '/read', query: { key: '{key}' }, ok: { status: 200, body: { value: '{value}' } } },
};
/** A store with that API. */
export const usual: Store = ({ call, query, body }, data) => {
  if (call === 'POST /write') return write(data, member(body, 'key'), member(body, 'value'));
  return call === 'GET /read' ? read(data, query.get('key'), (value) => ({ value })) : [404, { error: 'no such path' }];
};

/** Starts two stores, and returns the names of their addresses in a play. */
export async function placesOfStores() {
  const [leader, follower] = [new URL((await startStore(usual)).url), new URL((await startStore(usual)).url)];
  return { $LEADER: leader.host, $FOLLOWER: follower.host, $PORT: leader.port };
}
