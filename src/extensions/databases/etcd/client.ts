/** The JSON API of one member of an etcd. */
import { Pool } from 'undici';
import { parseJson, visible } from '../../../lib/text.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Session } from '../engines/engine.ts';

/** An error that etcd reported, with its gRPC status code. */
export class EtcdError extends Error {
  readonly code: number;

  constructor(message: string, code: number) {
    super(message);
    this.code = code;
  }
}

interface Options {
  /** Null if etcd asks for no password. */
  readonly user: string | null;
  readonly password: string;
  /** How long a response may take to begin. */
  readonly timeoutMs: Ms;
  readonly session?: Session | undefined;
  readonly connect?: Pool.Options['connect'];
}

/** A token expires when it is not used, with each change of the users, and when etcd ends. Without a valid one there is no user name. */
const EXPIRED = /invalid auth token|user name is empty|revision of auth store is old/;
/** How many characters an error repeats of a response that is not JSON. */
const MAX_DETAIL = 200;
const WRITES = ['kv/put', 'kv/txn', 'kv/deleterange'];
/** The time of these requests grows with the data, so they have a longer timeout. */
const SLOW = ['kv/compaction', 'maintenance/defragment'];
const SLOW_MS: Ms = 600_000;
/** How often `staySignedIn` uses the token. By default, a member forgets a token after five minutes without use. */
const REFRESH_MS: Ms = 10_000;
/** The cheapest body for `kv/range`. */
export const PROBE = { key: encode('\0'), count_only: true };

export class EtcdClient {
  readonly #pool: Pool;
  readonly #options: Options;
  readonly #session: Session;
  /** Until this time, the token counts as valid without a check. */
  #trustedUntil: Ms = 0;
  #isSigningIn = false;

  constructor(origin: string, options: Options) {
    const { connect, timeoutMs } = options;
    this.#options = options;
    this.#session = options.session ?? { token: null };
    this.#pool = new Pool(origin, { ...(connect === undefined ? {} : { connect }), headersTimeout: timeoutMs, bodyTimeout: timeoutMs });
    // The member may have restarted.
    this.#pool.on('connect', () => {
      this.#trustedUntil = 0;
    });
  }

  async signIn(): Promise<void> {
    const { user, password } = this.#options;
    if (user === null) return;
    // Without a token, because etcd rejects every request with an old one, also this one.
    this.#session.token = (await this.#send<{ token: string }>('auth/authenticate', { name: user, password }, null)).token;
  }

  /** Throws EtcdError with the message of etcd, and the error of the connection. Signs in again if the token has expired. */
  async call<T>(path: string, body: object = {}, signal?: AbortSignal): Promise<T> {
    try {
      return await this.#send<T>(path, body, this.#session.token, signal);
    } catch (error) {
      if (this.#options.user === null || !isExpired(error as NodeJS.ErrnoException, path)) throw error;
      await this.signIn();
      return this.#send<T>(path, body, this.#session.token, signal);
    }
  }

  /** Like `call`, but returns null instead of signing in, which waits for a majority. */
  async callIfAuthorized<T>(path: string, body: object = {}): Promise<T | null> {
    try {
      return await this.#send<T>(path, body, this.#session.token);
    } catch (error) {
      if (!isExpired(error as NodeJS.ErrnoException, path)) throw error;
      this.#trustedUntil = 0;
      return null;
    }
  }

  /** Returns true if the member accepts the token. Regular calls keep it from expiring, even without a majority. */
  async staySignedIn(): Promise<boolean> {
    if (performance.now() < this.#trustedUntil) return true;
    if (this.#session.token === null || (await this.callIfAuthorized('kv/range', { ...PROBE, serializable: true })) === null) return false;
    this.#trustedUntil = performance.now() + REFRESH_MS;
    return true;
  }

  /** Like `signIn`, but never rejects, and does nothing while an earlier attempt is under way. */
  async trySignIn(): Promise<void> {
    if (this.#isSigningIn) return;
    this.#isSigningIn = true;
    await this.signIn().catch(() => undefined);
    this.#isSigningIn = false;
  }

  /** Returns the version, which etcd tells everybody; null if it does not respond. */
  async version(): Promise<string | null> {
    const answer = await this.#pool
      .request({ path: '/version', method: 'GET' })
      .then(({ body }) => body.text())
      .catch(() => '');
    return (parseJson(answer) as { etcdserver?: string } | null)?.etcdserver ?? null;
  }

  /** Returns the metrics by their names, which include the labels; none if this member does not report them. */
  async metrics(): Promise<ReadonlyMap<string, number>> {
    const text = await this.#pool
      .request({ path: '/metrics', method: 'GET' })
      .then(({ body }) => body.text())
      .catch(() => '');
    return new Map(text.matchAll(/^(etcd_\S+) (\S+)$/gm).map(([, name = '', value]) => [name, Number(value)]));
  }

  async close(): Promise<void> {
    await this.#pool.destroy();
  }

  async #send<T>(path: string, body: object, token: string | null, signal?: AbortSignal): Promise<T> {
    const response = await this.#pool.request({
      path: `/v3/${path}`,
      method: 'POST',
      headers: { 'content-type': 'application/json', ...(token === null ? {} : { authorization: token }) },
      body: JSON.stringify(body),
      headersTimeout: SLOW.includes(path) ? SLOW_MS : this.#options.timeoutMs,
      ...(signal === undefined ? {} : { signal }),
    });
    const text = await response.body.text();
    if (response.statusCode === 200) return JSON.parse(text) as T;
    throw errorOf(text, response.statusCode);
  }
}

/** etcd 3.4 may close the connection instead of reporting an expired token. A write is not repeated then, because it may be committed. */
function isExpired({ code, message }: NodeJS.ErrnoException, path: string): boolean {
  return EXPIRED.test(message) || (code === 'UND_ERR_SOCKET' && !WRITES.includes(path));
}

/** Returns the error that the text describes; that of the HTTP status if the text does not come from etcd. */
function errorOf(text: string, status: number): EtcdError {
  const { error, message, code = 0 } = (parseJson(text) ?? {}) as { error?: string; message?: string; code?: number };
  const unknown =
    status === 404
      ? 'it has no JSON API: add `enable-grpc-gateway: true` to its configuration file, or name a port of --listen-client-http-urls'
      : `HTTP ${status}${detailOf(text)}`;
  return new EtcdError(message ?? error ?? unknown, code);
}

/** With authentication, the JSON API rejects a client certificate that has a common name, which `etcdctl` may use. */
function detailOf(text: string): string {
  const line = visible(text.trim().split('\n', 1)[0]?.slice(0, MAX_DETAIL) ?? '');
  const advice = /CommonName/.test(line) ? '; use a certificate without a common name, with ETCDCTL_USER and ETCDCTL_PASSWORD' : '';
  return line === '' ? '' : `, ${line}${advice}`;
}

/** The API has keys and values in base64. */
export function encode(text: string): string {
  return Buffer.from(text).toString('base64');
}
