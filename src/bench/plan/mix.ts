/**
 * Decides what request i of a load does: whether it writes or reads, which key, and which value.
 *
 * Request i depends only on its index and the seed, not on the order in which requests are sent. So every quorum of a benchmark gets the
 * same requests, whatever its latencies are.
 */
import type { Prng } from '../../lib/prng.ts';
import type { LoadOptions } from './load.ts';

interface MixSpec extends Pick<LoadOptions, 'keys' | 'valueBytes' | 'readShare'> {
  /** Becomes part of every value, to distinguish the loads of a benchmark, for example `q3`. ASCII without quotes and backslashes. */
  readonly label: string;
  /** The beginning of the name of each key. */
  readonly keyPrefix?: string;
  /** Makes the requests take the keys in turn, from the one with this number on. */
  readonly firstKey?: number | null;
}

/** `valueText` is JSON text. */
export type PlannedRequest =
  { readonly op: 'put'; readonly key: string; readonly valueText: string } | { readonly op: 'get'; readonly key: string };

export class RequestMix {
  readonly #spec: MixSpec;
  readonly #keys: Prng;
  /**
   * Reads draw their keys from a stream of their own. Every load of a run has the same seed, so with the stream of the writes, a read would
   * always ask for a key that an earlier load has written.
   */
  readonly #readKeys: Prng;
  readonly #readTimes: Prng;
  readonly #ops: Prng;

  constructor(spec: MixSpec, prng: Prng) {
    this.#spec = spec;
    this.#keys = prng.fork('keys');
    this.#readKeys = prng.fork('read-keys');
    this.#readTimes = prng.fork('read-times');
    this.#ops = prng.fork('ops');
  }

  isWrite(index: number): boolean {
    return this.#spec.readShare === 0 || this.#ops.fork(`${index}`).next() >= this.#spec.readShare;
  }

  /**
   * Returns the fraction of an interval by which a request of an open loop is early: 0 for a write, and random for a read. At 10 requests
   * per second, a read would otherwise always come at least 100 ms after a write, and never see a lag of 50 ms.
   */
  advanceOf(index: number): number {
    return this.isWrite(index) ? 0 : this.#readTimes.fork(`${index}`).next();
  }

  /** Returns request number `index`, an integer from 0. The same index always gives the same request. */
  at(index: number): PlannedRequest {
    const isWrite = this.isWrite(index);
    const { keyPrefix = '', firstKey = null, keys: count } = this.#spec;
    const draws = isWrite ? this.#keys : this.#readKeys;
    const name = firstKey === null ? keyOf(index, count, draws) : keyNamed((firstKey + index) % count);
    const key = keyPrefix + name;
    if (!isWrite) return { op: 'get', key };
    return { op: 'put', key, valueText: valueTextOf(this.#spec.label, index, this.#spec.valueBytes) };
  }
}

/**
 * The keys of writes that are read back. They take turns, but a key is not written again until its reads have ended, because the later
 * write would change what they find, and wait for the lock of the row. If all keys are in use, another one is added.
 */
export class FreeKeys {
  readonly #prefix: string;
  readonly #count: number;
  /** In the order in which they were released. */
  readonly #released = new Set<string>();
  #used = 0;

  constructor(prefix: string, count: number) {
    this.#prefix = prefix;
    this.#count = count;
  }

  take(): string {
    const [oldest] = this.#released;
    if (this.#used < this.#count || oldest === undefined) return this.#prefix + keyNamed(this.#used++);
    this.#released.delete(oldest);
    return oldest;
  }

  release(key: string): void {
    this.#released.add(key);
  }
}

/**
 * Returns one of `key0` to `key<count-1>`, all with the same probability. `keys` is the random generator; its `fork` gives a generator that
 * depends only on the seed and the given name, here the index. If there are fewer keys than requests in flight, writes of the same key are
 * concurrent.
 */
export function keyOf(index: number, count: number, keys: Prng): string {
  return keyNamed(keys.fork(`${index}`).int(count));
}

function keyNamed(number: number): string {
  return `key${number}`;
}

/**
 * Returns the JSON text of a string of `bytes` ASCII characters, without counting the quotes. It contains the label and the index, so
 * that all values differ as long as both fit in.
 */
export function valueTextOf(label: string, index: number, bytes: number): string {
  const name = `${label}.${index.toString(36)}`;
  // What does not fit is cut from the left, because the index distinguishes requests better than the label.
  const value = bytes === 0 ? '' : name.slice(-bytes).padStart(bytes, '-');
  return JSON.stringify(value);
}
