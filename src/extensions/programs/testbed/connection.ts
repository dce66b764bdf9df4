/**
 * The connection of a load to the leader of the user's own program. Each request opens a new connection, because small servers close
 * idle ones without notice, and answer late on those that are used again.
 */

import type { LoadClient, LoadResponse } from '../../../store/client/load-client.ts';
import { Api, type LabRead, type Reply } from '../labs/api/client.ts';
import type { Lab } from '../labs/lab.ts';

export class LabConnection implements LoadClient {
  /** The response to the last write; null before the first. */
  lastReply: Reply | null = null;
  readonly #api: Api;
  readonly #leader: Lab['servers']['leader'];
  readonly #nameOf: (key: string) => string;
  readonly #ending = new AbortController();

  /** `nameOf` returns the name that a key of the load has at the servers. */
  constructor(servers: Lab['servers'], nameOf: (key: string) => string) {
    this.#api = new Api(servers, this.#ending.signal);
    this.#leader = servers.leader;
    this.#nameOf = nameOf;
  }

  async open(): Promise<void> {}

  async put(key: string, valueText: string): Promise<LoadResponse> {
    const value: unknown = JSON.parse(valueText);
    const write = async (): Promise<Reply> => {
      this.lastReply = await this.#api.write(this.#leader, this.#nameOf(key), value);
      return this.lastReply;
    };
    return this.#toLoadResponse(write(), ({ outcome }) => outcome === 'success');
  }

  async get(key: string): Promise<LoadResponse> {
    const isRead = ({ outcome }: LabRead) => outcome === 'value' || outcome === 'absent';
    return this.#toLoadResponse(this.#api.read(this.#leader, this.#nameOf(key)), isRead);
  }

  async close(): Promise<void> {
    this.#ending.abort();
  }

  async #toLoadResponse<T extends Reply | LabRead>(request: Promise<T>, isSuccess: (answer: T) => boolean): Promise<LoadResponse> {
    const startMs = performance.now();
    const unknown = { version: null, acks: null, storeMs: null, quorumMs: null, floorMs: null };
    try {
      const answer = await request;
      const { status, sentMs, endMs } = answer;
      const failure = status === null ? 'unreachable' : `http_${status}`;
      const error = isSuccess(answer) ? null : failure;
      return { ...unknown, startMs: sentMs, endMs, ok: error === null, status: status ?? 0, error };
    } catch {
      // The load was interrupted.
      return { ...unknown, startMs, endMs: performance.now(), ok: false, status: 0, error: 'unreachable' };
    }
  }
}
