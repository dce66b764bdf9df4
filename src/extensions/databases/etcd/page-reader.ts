/**
 * Reads a range of keys from one member, page by page.
 *
 * For each page, etcd counts all keys up to the end of the requested range, so requests for the whole rest would take quadratic time.
 * Larger pages are no remedy: etcd cannot limit their bytes, and loads the values even for `keys_only`. Instead, a request ends with
 * a prefix that the keys of an earlier page had in common. These prefixes affect only the cost, so unrelated reads may share a reader.
 */
import type { EtcdClient } from './client.ts';

/** Key and value are in base64. */
export interface KeyValue {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision: string;
}

interface PageRequest {
  /** The first key and the exclusive end of the range, in base64. */
  readonly key: string;
  readonly range_end: string;
  readonly limit: number;
  /** By default the latest. */
  readonly revision?: string | undefined;
}

interface Page {
  readonly header: { readonly revision: string };
  /** Absent if the range is empty. */
  readonly kvs?: readonly KeyValue[];
  /** The number of keys in the requested range. */
  readonly count?: string;
  readonly more?: boolean;
}

/** Counting this many keys costs etcd less than another request. */
const FEW_KEYS = 2_000;

export class PageReader {
  readonly #client: EtcdClient;
  /** Each is longer than the one before. A character stands for a byte. */
  #prefixes: readonly string[] = [];

  constructor(client: EtcdClient) {
    this.#client = client;
  }

  /** Returns the first keys of the range: at least one if it has any, but not always as many as the limit allows. */
  async read(request: PageRequest): Promise<Pick<Page, 'header' | 'kvs'>> {
    const from = atob(request.key);
    const prefixes = this.#prefixes.filter((prefix) => from.startsWith(prefix) && endOf(prefix) < atob(request.range_end));
    for (;;) {
      const prefix = prefixes.at(-1);
      const end = prefix === undefined ? request.range_end : btoa(endOf(prefix));
      const page = await this.#client.call<Page>('kv/range', { ...request, range_end: end, serializable: true });
      const { kvs = [], count, more } = page;
      if (!more) prefixes.pop();
      else if (Number(count) > FEW_KEYS) prefixes.push(...sharedPrefixes(from, kvs).filter(({ length }) => length > (prefix ?? '').length));
      this.#prefixes = prefixes;
      if (kvs.length > 0 || prefix === undefined) return page;
    }
  }
}

function endOf(prefix: string): string {
  return `${prefix}\xff`;
}

/** Returns what the keys of a page have in common with the start of their range, and then with each other, if that is more. */
function sharedPrefixes(from: string, kvs: readonly KeyValue[]): string[] {
  const first = atob(kvs[0]?.key ?? '');
  const last = atob(kvs.at(-1)?.key ?? '');
  return [...new Set([commonPrefix(from, last), commonPrefix(first, last)])];
}

function commonPrefix(a: string, b: string): string {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length += 1;
  return a.slice(0, length);
}
