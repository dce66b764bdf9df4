/**
 * The store in memory. It keeps the same contract as the store on disk, but its data are lost when the process ends.
 *
 * A commit is done when the call returns; only its promise resolves later. Invariant: `#byKey`, `#byVersion` and `#keys` contain the same
 * rows, one for each key. Records are never changed, so a dump only needs references to them.
 */
import sortedBtree from 'sorted-btree';
import type { Commit, RecordPage, ScanRange } from '../../core/message.ts';
import { type Content, EMPTY_POSITION, type KvRecord, type Position } from '../../core/record.ts';
import { compareVersions, formatVersion, isNewer, maxVersion, type Version, ZERO } from '../../core/version.ts';
import { ContentDigest, type Hash } from './digest.ts';
import { compareKeys } from './key-order.ts';
import { cutPage, takeRows } from './page.ts';
import {
  type DumpView,
  type Listing,
  type ListRange,
  newestPerKey,
  type Persisted,
  type RolledBack,
  type Store,
  withoutRepeats,
} from './store.ts';
import { reasonOf, StoreError } from './store-error.ts';

const BTree = sortedBtree.default;

export class MemoryStore implements Store {
  readonly #byKey = new Map<string, KvRecord>();
  readonly #byVersion = new BTree<Version, KvRecord>(undefined, compareVersions);
  readonly #keys = new BTree<string, undefined>(undefined, compareKeys);
  readonly #digest: ContentDigest;
  #position: Position = EMPTY_POSITION;
  #rolledBack: RolledBack[] = [];
  #unseenRollbacks = new Set<string>();
  #failure: StoreError | null = null;

  constructor(hash: Hash) {
    this.#digest = new ContentDigest(hash);
  }

  async commit(batch: Commit): Promise<Persisted> {
    return this.apply(batch);
  }

  /** Does the same as `commit`, but synchronously. */
  apply(batch: Commit): Persisted {
    if (this.#failure !== null) throw this.#failure;
    try {
      return this.#apply(batch);
    } catch (error) {
      this.#failure = error instanceof StoreError ? error : new StoreError(reasonOf(error), error);
      throw this.#failure;
    }
  }

  position(): Position {
    return this.#position;
  }

  head(): Version {
    return maxVersion(this.#byVersion.maxKey() ?? ZERO, this.#position.watermark);
  }

  get(key: string): KvRecord | null {
    return this.#byKey.get(key) ?? null;
  }

  scan(range: ScanRange): RecordPage {
    return cutPage(range, this.head(), this.#between(range));
  }

  list(range: ListRange): Listing {
    return takeRows(range, this.#live(range));
  }

  dump(options: { tombstones: boolean }): DumpView {
    const kept: KvRecord[] = [];
    for (const record of this.#fromKey('')) {
      if (options.tombstones || record.value !== null) kept.push(record);
    }
    const content = this.content();
    return { position: this.#position, head: this.head(), content, rows: () => kept, close: () => {} };
  }

  count(): number {
    return this.#byKey.size;
  }

  rolledBack(): AsyncIterable<RolledBack> {
    return withoutRepeats(this.#rolledBack);
  }

  unseenRollbacks(): number {
    return this.#unseenRollbacks.size;
  }

  async markRollbacksSeen(count: number): Promise<void> {
    this.#unseenRollbacks = new Set([...this.#unseenRollbacks].slice(count));
  }

  content(): Content {
    return this.#digest.content;
  }

  async close(): Promise<void> {}

  *#live({ prefix, after }: ListRange): Generator<KvRecord, void, undefined> {
    for (const record of this.#fromKey(compareKeys(prefix, after) > 0 ? prefix : after)) {
      if (!record.key.startsWith(prefix)) return;
      if (record.value !== null && record.key !== after) yield record;
    }
  }

  #apply(batch: Commit): Persisted {
    const previous = new Map<string, KvRecord | null>();
    for (const key of batch.previousOf ?? []) previous.set(key, this.get(key));
    for (const { key, record, rolledBack, mayLoseAcknowledged } of batch.replacements ?? []) {
      this.#rolledBack.push({ record: rolledBack, instead: record?.version ?? null, mayLoseAcknowledged });
      if (mayLoseAcknowledged) this.#unseenRollbacks.add(formatVersion(rolledBack.version));
      this.#remove(key);
      if (record !== null) this.#put(record);
    }
    for (const record of newestPerKey(batch.records)) this.#put(record);
    this.#position = batch.position ?? this.#position;
    return { previous };
  }

  #remove(key: string): void {
    const held = this.get(key);
    if (held === null) return;
    this.#byKey.delete(key);
    this.#byVersion.delete(held.version);
    this.#keys.delete(key);
    this.#digest.replace(held, null);
  }

  /** Stores the record if it is newer than the row of its key. */
  #put(record: KvRecord): void {
    const held = this.get(record.key);
    if (held !== null && !isNewer(record.version, held.version)) return;
    if (held === null) this.#keys.set(record.key, undefined);
    else this.#byVersion.delete(held.version);
    this.#byKey.set(record.key, record);
    this.#digest.replace(held, record);
    if (this.#byVersion.set(record.version, record, false)) return;
    throw new StoreError(`expected one key per version, but ${formatVersion(record.version)} came with two: restart the node`);
  }

  /** Yields the rows with versions in (since, until], the oldest first. */
  *#between({ since, until }: ScanRange): Generator<KvRecord, void, undefined> {
    for (const [version, record] of this.#byVersion.entries(since)) {
      if (isNewer(version, until)) return;
      if (isNewer(version, since)) yield record;
    }
  }

  *#fromKey(first: string): Generator<KvRecord, void, undefined> {
    for (const key of this.#keys.keys(first)) yield this.#byKey.get(key) as KvRecord;
  }
}
