/**
 * The HTTP client of benchmarks: one keep-alive connection that sends one
 * request at a time, and measures the time from the call to the parsed response.
 *
 * It neither retries nor pipelines, because a request that waits behind another one on the same socket would measure that one, too. The
 * connection handles undici's events itself, to keep the client's own cost low. undici waits for one turn of the event loop before it uses
 * a socket again, which is included in the measured times.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { Client, type Dispatcher } from 'undici';
import { parseJson } from '../../lib/text.ts';
import { DIALECT_HEADER, NATIVE } from '../api/dialect-header.ts';
import { plainSuccessIn } from '../api/plain-success.ts';
import type { Sample } from './sample.ts';

/** The result of one request. `startMs` and `endMs` are times of `performance.now()`. */
export type LoadResponse = Omit<Sample, 'quorum' | 'index' | 'phase' | 'op' | 'key' | 'intendedMs' | 'afterMs' | 'lateMs'>;

// Only kvctl's own API returns version and acks of every write, so it is requested even if the node serves another one.
const HEADERS = [DIALECT_HEADER, NATIVE];
const JSON_HEADERS = [...HEADERS, 'content-type', 'application/json'];
/**
 * Longest response, in bytes; a longer one counts as no response. A
 * response repeats the value, and values of benchmarks have at most 1 MiB.
 */
const MAX_BYTES = 2 * 2 ** 20;

/** How long a node waits for the version that a read names. It must give up before the client does, which waits 5 s for a read. */
const VERSION_TIMEOUT_MS = 4_000;

/** Nothing writes this key. */
const ABSENT_KEY = 'kvctl_bench_absent';

/** The largest number of requests in flight in an open loop. Each needs a socket here and at the node. */
export const MAX_OPEN_LOOP_REQUESTS = 2_000;

/** A connection for a load, to a node or to a database. It makes one request at a time. No call rejects. */
export interface LoadClient {
  /** The id of the node that gets the next request, in a cluster of kvctl. */
  readonly node?: string;
  /** Makes the connection, so that the first measured request does not have to. */
  open(): Promise<void>;
  /** The quorum is null for that of the cluster. */
  put(key: string, valueText: string, quorum: number | null): Promise<LoadResponse>;
  /** Only kvctl's own nodes take a `minVersion`, and then wait until they have that write. */
  get(key: string, minVersion?: string): Promise<LoadResponse>;
  /** A request that is under way ends as unanswered. */
  close(): Promise<void>;
}

export class LoadConnection implements LoadClient {
  readonly #client: Client;
  readonly #handler: Dispatcher.DispatchHandler;
  readonly #readQuery: string;
  #resolve: ((answer: LoadResponse) => void) | null = null;
  #startMs = 0;
  #status = 0;
  #serverTiming = '';
  #chunks: Buffer[] = [];

  /** A request without a response after `timeoutMs` counts as unanswered. This must be longer than the nodes' own quorum timeout. */
  constructor(url: string, timeoutMs: number, { readsLocally = false } = {}) {
    this.#readQuery = readsLocally ? '?read=local' : '';
    this.#client = new Client(url, {
      pipelining: 1,
      connectTimeout: timeoutMs,
      headersTimeout: timeoutMs,
      bodyTimeout: timeoutMs,
      maxResponseSize: MAX_BYTES,
    });
    this.#handler = {
      onRequestStart: () => undefined,
      onResponseStart: (_controller, status, headers) => this.#begin(status, headers),
      onResponseData: (_controller, chunk) => void this.#chunks.push(chunk),
      onResponseEnd: () => this.#settle(),
      onResponseError: (_controller, error) => this.#fail(error),
    };
  }

  /**
   * A connection for reads makes one, because a gateway connects to its database only then. A failure is ignored here, because the
   * measured requests will show it.
   */
  async open(): Promise<void> {
    await (this.#readQuery === '' ? this.send('GET', '/health', null) : this.get(ABSENT_KEY));
  }

  /** Writes a key, which must need no encoding. The value is JSON text; a quorum of null is that of the cluster. */
  put(key: string, valueText: string, quorum: number | null): Promise<LoadResponse> {
    return this.send('PUT', `/kv/${key}${quorum === null ? '' : `?quorum=${quorum}`}`, `{"value":${valueText}}`);
  }

  get(key: string, minVersion?: string): Promise<LoadResponse> {
    const path = `/kv/${key}${this.#readQuery}`;
    if (minVersion === undefined) return this.send('GET', path, null);
    return this.send('GET', `${path}${this.#readQuery === '' ? '?' : '&'}min_version=${minVersion}&timeout_ms=${VERSION_TIMEOUT_MS}`, null);
  }

  /** Sends a request and never rejects. The caller must wait for the result before it sends the next one. `path` is sent as it is. */
  send(method: 'GET' | 'PUT', path: string, body: string | null): Promise<LoadResponse> {
    return new Promise((resolve) => {
      this.#resolve = resolve;
      this.#status = 0;
      this.#serverTiming = '';
      this.#chunks = [];
      this.#startMs = performance.now();
      try {
        this.#client.dispatch(
          body === null ? { method, path, headers: HEADERS } : { method, path, body, headers: JSON_HEADERS },
          this.#handler,
        );
      } catch (error) {
        this.#fail(error);
      }
    });
  }

  async close(): Promise<void> {
    await this.#client.destroy();
  }

  #begin(status: number, headers: IncomingHttpHeaders): void {
    this.#status = status;
    const timing = headers['server-timing'];
    this.#serverTiming = typeof timing === 'string' ? timing : '';
  }

  #settle(): void {
    const only = this.#chunks.length === 1 ? this.#chunks[0] : undefined;
    const body = parseBody((only ?? Buffer.concat(this.#chunks)).toString());
    const endMs = performance.now();
    const error = errorOf(this.#status, body);
    const committed = error === null ? null : plainSuccessIn(body?.['detail']);
    this.#answer({
      startMs: this.#startMs,
      endMs,
      ok: error === null,
      status: this.#status,
      error,
      ...(error === 'storage_failed' && { serverMessage: `${body?.['message']}` }),
      ...(committed?.isUnreplicated && { isUnreplicated: true }),
      version: typeof body?.['version'] === 'string' ? body['version'] : (committed?.version ?? null),
      acks: typeof body?.['follower_acks'] === 'number' ? body['follower_acks'] : null,
      storeMs: durationIn(this.#serverTiming, 'store'),
      quorumMs: durationIn(this.#serverTiming, 'quorum'),
      floorMs: durationIn(this.#serverTiming, 'floor'),
    });
  }

  #fail(cause: unknown): void {
    const { code } = cause as NodeJS.ErrnoException;
    // Then it is this process that cannot open another connection; the node may be well.
    const isOutOfFiles = code === 'EMFILE' || code === 'ENFILE';
    this.#answer(unanswered(this.#startMs, isOutOfFiles ? 'too_many_open_files' : 'unreachable'));
  }

  #answer(answer: LoadResponse): void {
    const resolve = this.#resolve;
    this.#resolve = null;
    resolve?.(answer);
  }
}

/** Returns the result of a request that ends now, without a response. */
export function unanswered(startMs: number, error: string): LoadResponse {
  const unknown = { version: null, acks: null, storeMs: null, quorumMs: null, floorMs: null };
  return { startMs, endMs: performance.now(), ok: false, status: 0, error, ...unknown };
}

function parseBody(text: string): Record<string, unknown> | null {
  const body = parseJson(text) ?? null;
  return typeof body === 'object' ? (body as Record<string, unknown> | null) : null;
}

/** Returns the error code, or null for a success. A read of a key without a value is a success. */
function errorOf(status: number, body: Record<string, unknown> | null): string | null {
  if (status === 200 && body !== null) return null;
  const code = typeof body?.['error'] === 'string' ? body['error'] : `http_${status}`;
  return status === 404 && code === 'key_not_found' ? null : code;
}

/** Returns the duration `dur` of one metric of a Server-Timing header, for example `store;dur=0.412, quorum;dur=301.200`. */
export function durationIn(serverTiming: string, metric: string): number | null {
  const name = `${metric};dur=`;
  const at = serverTiming.indexOf(name);
  // The name must be at the beginning or after a comma, so that `store` is not found within `datastore`.
  if (at === -1 || (at > 0 && serverTiming[at - 1] !== ' ' && serverTiming[at - 1] !== ',')) return null;
  const value = Number.parseFloat(serverTiming.slice(at + name.length));
  return Number.isNaN(value) ? null : value;
}
