/**
 * Clients that keep writing and reading on real nodes whatever happens, and report all they see to an independent judge. Each waits for
 * its response before the next request. After a failure it looks for the leader again.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished } from 'vitest';
import type { KvctlError } from '../../src/lib/errors.ts';
import { KvClient } from '../../src/store/client/kv-client.ts';
import { until } from '../cluster/sandbox.ts';
import { type RealNode, TOKEN } from '../support/real-node.ts';
import { IndependentJudge, parseVersion } from './independent-judge.ts';
import { areEqual } from './shown.ts';

interface LoadOptions {
  readonly writers?: number;
  readonly readers?: number;
  readonly keys?: number;
  readonly valueBytes?: number;
  /** After this time a client gives up, and the outcome of its request is unknown. */
  readonly timeoutMs?: number;
}

/** A client waits this long after a failure, so that it does not flood a node that is starting. */
const BACKOFF_MS = 100;

/** Each load has its own keys, so that one cluster can serve several tests. */
let loads = 0;

export class JudgedLoad {
  acknowledged = 0;
  reads = 0;
  /** The codes with which writes have failed. */
  readonly errors = new Set<string>();
  readonly #judge = new IndependentJudge();
  readonly #nodes: readonly RealNode[];
  readonly #keys: readonly string[];
  readonly #valueBytes: number;
  readonly #client: KvClient;
  readonly #clients: Promise<unknown>;
  #leader: RealNode;
  #isStopping = false;
  #values = 0;

  /** Starts the clients. They stop at the end of the test at the latest. */
  constructor(nodes: readonly RealNode[], leader: RealNode, options: LoadOptions = {}) {
    const { writers = 8, readers = 1, keys = 10, valueBytes = 16, timeoutMs = 30_000 } = options;
    loads += 1;
    this.#nodes = nodes;
    this.#leader = leader;
    this.#keys = Array.from({ length: keys }, (_, index) => `load${loads}-${index}`);
    this.#valueBytes = valueBytes;
    this.#client = new KvClient({ token: TOKEN, timeoutMs });
    onTestFinished(() => this.stop());
    this.#clients = Promise.all([
      ...Array.from({ length: writers }, () => this.#write()),
      ...Array.from({ length: readers }, () => this.#read()),
    ]);
  }

  async moreWrites(count: number): Promise<void> {
    const goal = this.acknowledged + count;
    await until(`${count} more writes are acknowledged`, () => this.acknowledged >= goal, 60_000);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#clients;
  }

  /** Stops, waits until all nodes are in sync, and checks their data against what the clients were told. */
  async expectNoViolation(): Promise<void> {
    await this.stop();
    await areEqual(this.#nodes);
    const client = new KvClient({ token: TOKEN });
    for (const { id, url } of this.#nodes) {
      const { rows } = await client.dump(url);
      this.#judge.checkNode(id, (key) => rows.get(key));
    }
    expect(this.#judge.violations).toEqual([]);
  }

  async #write(): Promise<void> {
    while (!this.#isStopping) {
      const number = this.#values++;
      const key = this.#keys[number % this.#keys.length] as string;
      const value = JSON.stringify(`${number}-`.padEnd(this.#valueBytes, 'x'));
      this.#judge.onAttempt(key, value);
      try {
        const { version } = await this.#client.put(this.#leader.url, key, value);
        this.#judge.onAcknowledged(key, value, parseVersion(version));
        this.acknowledged += 1;
      } catch (error) {
        const { code, definite } = error as KvctlError;
        this.errors.add(code);
        if (definite) this.#judge.onRejected(key, value);
        await this.#findLeader();
      }
    }
  }

  /** The reads are linearizable, because a deposed leader may respond to a committed read with old data. */
  async #read(): Promise<void> {
    while (!this.#isStopping) {
      const key = this.#keys[this.reads % this.#keys.length] as string;
      const endRead = this.#judge.beginRead(key);
      try {
        const { value, version } = await this.#client.get(this.#leader.url, key, { read: 'linearizable' });
        endRead({ value: JSON.stringify(value), version: parseVersion(version) });
      } catch (error) {
        if ((error as KvctlError).code === 'key_not_found') endRead(null);
        else await this.#findLeader();
      }
      this.reads += 1;
    }
  }

  /** Takes the first node that accepts writes, without waiting for one that is paused. */
  async #findLeader(): Promise<void> {
    await delay(BACKOFF_MS);
    const ifOpen = async (node: RealNode) => ((await node.status())?.phase === 'open' ? node : Promise.reject(new Error('not open')));
    this.#leader = await Promise.any(this.#nodes.map(ifOpen)).catch(() => this.#leader);
  }
}
