/** Sends writes that are not part of a measured load to the user's own program. */
import { randomBytes } from 'node:crypto';
import { Api, type Reply } from '../labs/api/client.ts';
import type { Lab } from '../labs/lab.ts';

/** A write, with its times by performance.now(). */
export interface LabWrite {
  /** The name of the key at the servers. */
  readonly key: string;
  readonly value: string;
  /**
   * The program has no versions, but a comparison of the replicas names writes by them. So the acknowledged writes are numbered in kvctl's
   * form `epoch.seq`: 1.1, 1.2 and so on. Null if the write failed.
   */
  readonly version: string | null;
  readonly sentMs: number;
  readonly answeredMs: number;
  readonly ok: boolean;
}

export type PlannedWrite = Pick<LabWrite, 'key' | 'value'>;

/** Returns a prefix for keys that no earlier write has used. */
export function freshPrefix(): string {
  return `bench${randomBytes(3).toString('hex')}`;
}

/** Sends writes to the leader, and keeps them. Its methods throw if they are interrupted. */
export class LabWriter {
  /** In the order of their responses. */
  readonly writes: LabWrite[] = [];
  /** Null if no write failed. */
  lastFailure: Reply | null = null;
  readonly #api: Api;
  readonly #leader: Lab['servers']['leader'];
  #acknowledged = 0;

  constructor({ servers }: Pick<Lab, 'servers'>, signal: AbortSignal) {
    this.#api = new Api(servers, signal);
    this.#leader = servers.leader;
  }

  async write({ key, value }: PlannedWrite): Promise<LabWrite> {
    const reply = await this.#api.write(this.#leader, key, value);
    const { outcome, sentMs, endMs: answeredMs } = reply;
    const ok = outcome === 'success';
    if (ok) this.#acknowledged += 1;
    else this.lastFailure = reply;
    // The version is made up; see `LabWrite.version`.
    const write = { key, value, version: ok ? `1.${this.#acknowledged}` : null, sentMs, answeredMs, ok };
    this.writes.push(write);
    return write;
  }

  /** Sends the writes in their order, `concurrency` at a time. */
  async writeAll(planned: readonly PlannedWrite[], concurrency: number, onWrite?: (done: number) => void): Promise<void> {
    const queue = planned.values();
    const client = async (): Promise<void> => {
      for (const next of queue) {
        await this.write(next);
        onWrite?.(this.writes.length);
      }
    };
    await Promise.all(Array.from({ length: concurrency }, client));
  }
}
