/**
 * Sends many writes to one node, each on a connection that is free at that moment. It checks the node and reports errors as
 * `KvClient.put` does, but uses undici, which takes a fraction of got's CPU time.
 */
import { buildConnector, Client } from 'undici';
import { writeResponse } from '../api/api.ts';
import { DIALECT_HEADER, NATIVE } from '../api/dialect-header.ts';
import { NewProcessError, VerifiedConnections } from '../handshake/connections.ts';
import { MAX_RESPONSE_BYTES } from './body.ts';
import { type Access, expectedAt, needsHandshake, sendsToken } from './handshake-agent.ts';
import { callTimeoutMs, IDLE_CONNECTION_MS, type WriteOptions, writePath } from './kv-client.ts';
import { type Call, failureOf, parseResponse } from './response.ts';

const HEADERS = [DIALECT_HEADER, NATIVE, 'content-type', 'application/json'];

/** A busy node accepts one connection per turn of its event loop, so hundreds of new ones would run into their timeout. */
const MAX_OPENING = 16;

export class BulkWriter {
  readonly #url: string;
  readonly #options: WriteOptions;
  readonly #clientOptions: Client.Options;
  readonly #verified: VerifiedConnections | null;
  readonly #authorization: () => string | null;
  /** The pool of undici would search all its connections for each request. */
  readonly #idle: Client[] = [];
  #isClosed = false;

  constructor(url: string, access: Access, options: WriteOptions) {
    this.#url = url;
    this.#options = options;
    const call: Call = { method: 'PUT', url, path: '/kv/' };
    const timeout = callTimeoutMs(options.timeoutMs);
    const connect = buildConnector({ timeout, allowH2: false });
    const isProven = needsHandshake(access, call);
    // Over HTTPS, the certificate identifies the node.
    const verified =
      isProven && url.startsWith('http:') ? new VerifiedConnections(connect, expectedAt(url, access.token ?? '', access, timeout)) : null;
    this.#verified = verified;
    this.#authorization = () => {
      if (!isProven || !sendsToken(access, call)) return null;
      return verified === null ? `Bearer ${access.token}` : verified.authorization;
    };
    this.#clientOptions = {
      connect: fewAtATime(verified?.connect ?? connect),
      headersTimeout: timeout,
      bodyTimeout: timeout,
      keepAliveTimeout: IDLE_CONNECTION_MS,
      keepAliveMaxTimeout: IDLE_CONNECTION_MS,
      maxResponseSize: MAX_RESPONSE_BYTES,
    };
  }

  /** Resolves when the write is acknowledged, and throws only KvctlErrors. `valueText` is the value as JSON text. */
  async put(key: string, valueText: string): Promise<void> {
    const call: Call = { method: 'PUT', url: this.#url, path: writePath(key, this.#options) };
    const client = this.#idle.pop() ?? new Client(new URL(this.#url).origin, this.#clientOptions);
    try {
      const { status, body } = await this.#send(client, call.path, `{"value":${valueText}}`);
      parseResponse(call, status, body, writeResponse);
    } catch (error) {
      throw failureOf(call, error);
    } finally {
      this.#idle.push(client);
      if (this.#isClosed) this.close();
    }
  }

  /** Writes that are under way still get their responses. */
  close(): void {
    this.#isClosed = true;
    this.#verified?.close();
    for (const client of this.#idle.splice(0)) void client.destroy();
  }

  #send(client: Client, path: string, body: string): Promise<{ readonly status: number; readonly body: string }> {
    const authorization = this.#authorization();
    const headers = authorization === null ? HEADERS : [...HEADERS, 'authorization', authorization];
    return new Promise((resolve, reject) => {
      const chunks: Buffer[] = [];
      let status = 0;
      client.dispatch(
        { method: 'PUT', path, body, headers },
        {
          onRequestStart: () => undefined,
          onResponseStart: (_controller, code) => {
            status = code;
          },
          onResponseData: (_controller, chunk) => void chunks.push(chunk),
          onResponseEnd: () => resolve({ status, body: Buffer.concat(chunks).toString() }),
          onResponseError: (_controller, error) => {
            // The request was not written then.
            if (error instanceof NewProcessError) queueMicrotask(() => resolve(this.#send(client, path, body)));
            else reject(error);
          },
        },
      );
    });
  }
}

/** If a connection fails, so do those that wait for their turn. At a paused node, each few of them would take another timeout. */
function fewAtATime(connect: buildConnector.connector): buildConnector.connector {
  const waiting: Parameters<buildConnector.connector>[] = [];
  let opening = 0;
  const open: buildConnector.connector = (options, callback) => {
    if (opening === MAX_OPENING) return void waiting.push([options, callback]);
    opening += 1;
    connect(options, (...result) => {
      opening -= 1;
      const [error] = result;
      if (error !== null) for (const [, fail] of waiting.splice(0)) fail(error, null);
      const next = waiting.shift();
      if (next !== undefined) open(...next);
      callback(...result);
    });
  };
  return open;
}
