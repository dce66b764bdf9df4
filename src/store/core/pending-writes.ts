/**
 * The leader's writes that are not committed yet.
 *
 * For each key with a pending write, the table has the last committed record, the newest pending one, and those with waiting
 * clients. A key leaves the table when its newest record is committed: the store has that, and no client waits for an older one.
 * Committing a version also settles the older ones of the key, except those with waiting clients, which need their own acks.
 */
import { assert } from '../../lib/assert.ts';
import { Numbered } from '../../lib/numbered.ts';
import type { Ms } from '../../lib/units.ts';
import type { CommittedRecord, Rows } from './message.ts';
import type { AckSet } from './quorum.ts';
import type { KvRecord } from './record.ts';
import { isNewer, type Version } from './version.ts';

export interface PendingWrite {
  /** Identifies the client's request. */
  readonly id: number;
  readonly record: KvRecord;
  /** See `WriteSuccess`. */
  readonly clusterQuorum: number;
  readonly admittedAt: Ms;
  /** See `WriteSuccess`. */
  readonly floorMs: Ms;
  /** After this time the request fails with `quorum_not_met`. */
  readonly timeoutMs: Ms;
  /** True if the client set no timeout. The request then fails earlier if too few followers are up. */
  readonly mayFailEarly: boolean;
  /** The followers that hold the record. */
  readonly acks: AckSet;
  /** When the leader's own store had the record; null if it does not have it yet. */
  storedAt: Ms | null;
  /** True while the client waits for a reply. */
  isWaiting: boolean;
  /** True if the key had a value before this write, pending writes included. This is known once the write is stored. */
  existed: boolean;
  /** Since when too few followers have acked the write or are up to ack it; null while there are enough. */
  unmeetableSince: Ms | null;
  /** The lowest seq that counts as committed when this write is: its own, or that of a pending write that it replaced. */
  settles: number;
}

interface KeyState {
  /** The pending writes of the key, in ascending order of their versions. */
  readonly pending: PendingWrite[];
  /** The newest committed record; null if none is known. */
  committed: KvRecord | null;
  /** False until a write is committed, or the store has reported the row before the pending writes. */
  isCommittedKnown: boolean;
  /** Reads that wait for `committed`. */
  readers: ((committed: KvRecord | null) => void)[];
}

/** Approximate memory of a record besides its characters. */
const OVERHEAD_BYTES = 200;

export class PendingWrites {
  readonly #keys = new Map<string, KeyState>();
  readonly #bySeq = new Numbered<PendingWrite>();
  /** The pending writes by their `settles`. The lowest key is the first seq that is not committed. */
  readonly #unsettled = new Numbered<PendingWrite>();
  /** The writes whose clients are waiting, by the id of the request. */
  readonly #waiting = new Numbered<PendingWrite>();
  #bytes = 0;

  get waiting(): number {
    return this.#waiting.size;
  }

  waitingFor(id: number): PendingWrite | null {
    return this.#waiting.get(id) ?? null;
  }

  /** Returns the approximate size of all records in the table. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Returns every write in the table, the oldest first. */
  all(): Iterable<PendingWrite> {
    return this.#bySeq.values();
  }

  /** Returns Infinity if the table is empty. */
  get oldestSeq(): number {
    return this.#bySeq.first ?? Number.POSITIVE_INFINITY;
  }

  has(seq: number): boolean {
    return this.get(seq) !== null;
  }

  get(seq: number): PendingWrite | null {
    return this.#bySeq.get(seq) ?? null;
  }

  /**
   * Returns the newest version up to which every write is committed or replaced by a committed one.
   * @param head the newest accepted version
   */
  committedThrough(head: Version): Version {
    const oldest = this.#unsettled.first;
    return oldest === undefined ? head : { epoch: head.epoch, seq: oldest - 1 };
  }

  /** Adds a new write. Returns true if the store must be asked for the previous row of the key. */
  admit(write: PendingWrite): boolean {
    const { key } = write.record;
    const seq = write.record.version.seq;
    let state = this.#keys.get(key);
    const isNew = state === undefined;
    if (state === undefined) {
      state = { pending: [], committed: null, isCommittedKnown: false, readers: [] };
      this.#keys.set(key, state);
    }
    const previous = newestOf(state);
    if (previous !== null) write.existed = previous.value !== null;
    state.pending.push(write);
    this.#bySeq.set(seq, write);
    this.#unsettled.set(seq, write);
    this.#waiting.set(write.id, write);
    this.#bytes += bytesOf(write.record);
    this.#dropReplaced(state, write);
    return isNew;
  }

  /**
   * The leader's store holds the write.
   * @param previousRows the rows before the commit, of the keys for which the store was asked
   */
  stored(write: PendingWrite, previousRows: Rows, now: Ms): void {
    const { key } = write.record;
    write.storedAt = now;
    const state = this.#keys.get(key);
    if (state === undefined || state.isCommittedKnown || !previousRows.has(key)) return;
    const previous = previousRows.get(key) ?? null;
    write.existed = previous !== null && previous.value !== null;
    this.#setCommitted(state, previous);
  }

  /** Returns the newest record of the key, committed or not; null if the key has no pending write. */
  newest(key: string): KvRecord | null {
    const state = this.#keys.get(key);
    return state === undefined ? null : newestOf(state);
  }

  /** Returns the pending writes of the key up to this version, the oldest first. */
  heldWith(key: string, version: Version): readonly PendingWrite[] {
    const pending = this.#keys.get(key)?.pending;
    if (pending === undefined) return [];
    // Most keys have one pending write.
    if (pending.length === 1) return isNewer((pending[0] as PendingWrite).record.version, version) ? [] : [pending[0] as PendingWrite];
    return pending.filter((each) => !isNewer(each.record.version, version));
  }

  /** The quorum rule: the leader has stored the write, and so have as many followers as its quorum. */
  isCommitted(write: PendingWrite): boolean {
    return write.storedAt !== null && write.acks.count >= write.record.quorum;
  }

  /** Removes a committed write, and the older ones of its key whose clients are not waiting. */
  settle(write: PendingWrite): void {
    assert(this.isCommitted(write), 'only a write with its quorum and its own durable copy is committed');
    const state = this.#keys.get(write.record.key);
    assert(state !== undefined, 'a write that is not settled has its key in the table');
    this.stopWaiting(write);
    if (state.committed === null || isNewer(write.record.version, state.committed.version)) this.#setCommitted(state, write.record);
    for (const older of this.heldWith(write.record.key, write.record.version)) {
      if (older === write || !older.isWaiting) this.#remove(state, older);
    }
    this.#dropSettled(state, write.record.key);
  }

  /** The client has received an error, or has disconnected. The record stays pending unless a newer one of its key exists. */
  giveUp(write: PendingWrite): void {
    this.stopWaiting(write);
    const state = this.#keys.get(write.record.key);
    const newest = state?.pending.at(-1);
    if (state === undefined || newest === undefined) return;
    const isSuperseded = state.committed !== null && isNewer(state.committed.version, write.record.version);
    if (isSuperseded) this.#remove(state, write);
    else this.#dropReplaced(state, newest);
    this.#dropSettled(state, write.record.key);
  }

  stopWaiting(write: PendingWrite): void {
    if (!write.isWaiting) return;
    write.isWaiting = false;
    this.#waiting.take(write.id);
  }

  /**
   * Calls back with the newest committed record of the key. This happens at once or, if the row before the pending writes is not known
   * yet, when the store has reported it.
   */
  committed(key: string, then: (record: CommittedRecord) => void): void {
    const state = this.#keys.get(key);
    if (state === undefined) then('in-store');
    else if (state.isCommittedKnown) then(state.committed);
    else state.readers.push(then);
  }

  /** Returns what `committed` would call back with at once, and null also if the store has not reported it yet. */
  committedNow(key: string): CommittedRecord {
    const state = this.#keys.get(key);
    return state === undefined ? 'in-store' : state.committed;
  }

  /** Returns the keys of the table. The store may have another record of them than the committed one. */
  pendingKeys(): Iterable<string> {
    return this.#keys.keys();
  }

  /** Returns the version of the newest write of the key that waits for its quorum; null if none does. */
  pendingVersion(key: string): Version | null {
    return this.#keys.get(key)?.pending.at(-1)?.record.version ?? null;
  }

  #setCommitted(state: KeyState, record: KvRecord | null): void {
    if (state.committed !== null) this.#bytes -= bytesOf(state.committed);
    state.committed = record;
    state.isCommittedKnown = true;
    if (record !== null) this.#bytes += bytesOf(record);
    const readers = state.readers;
    state.readers = [];
    for (const reader of readers) reader(record);
  }

  /** Removes the older pending writes of the key whose clients are not waiting: `newest` replaces them. */
  #dropReplaced(state: KeyState, newest: PendingWrite): void {
    if (state.pending.length < 2) return;
    for (const older of [...state.pending]) {
      if (older === newest || older.isWaiting) continue;
      // The removed write must hold back `committedThrough` until `newest` is committed, so `newest` inherits its seq.
      if (older.settles < newest.settles) {
        this.#unsettled.take(newest.settles);
        this.#unsettled.set(older.settles, newest);
        newest.settles = older.settles;
      }
      this.#remove(state, older);
    }
  }

  /** Forgets the key if it has no pending writes left. */
  #dropSettled(state: KeyState, key: string): void {
    if (state.pending.length > 0) return;
    this.#keys.delete(key);
    if (state.committed !== null) this.#bytes -= bytesOf(state.committed);
  }

  #remove(state: KeyState, write: PendingWrite): void {
    state.pending.splice(state.pending.indexOf(write), 1);
    this.#bySeq.take(write.record.version.seq);
    if (this.#unsettled.get(write.settles) === write) this.#unsettled.take(write.settles);
    this.#bytes -= bytesOf(write.record);
  }
}

function newestOf({ pending, committed }: KeyState): KvRecord | null {
  const last = pending.at(-1)?.record ?? null;
  if (last === null || committed === null) return last ?? committed;
  return isNewer(committed.version, last.version) ? committed : last;
}

function bytesOf(record: KvRecord): number {
  return OVERHEAD_BYTES + record.key.length * 2 + (record.value?.length ?? 0) * 2;
}
