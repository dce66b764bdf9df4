/**
 * The records that a link still has to send to its follower. In a stream, a record leaves when its simulated delay is over, even if the
 * leader's own disk does not have it yet.
 *
 * While the link streams, every record that the follower did not get by pages is in this queue or was sent. Otherwise the queue
 * is a backlog: it holds back records whose delays are not over or that are not durable, and the link reads everything older from
 * the store.
 */
import TinyQueue from 'tinyqueue';
import { Queue } from '../../lib/queue.ts';
import type { Ms } from '../../lib/units.ts';
import { type KvRecord, sizeOf } from './record.ts';
import { compareVersions, isNewer, maxVersion, type Version, ZERO } from './version.ts';

export interface QueueLimits {
  /** Largest number of records in one request. */
  readonly batchMax: number;
  /** Approximate largest size of one request or page, in bytes. */
  readonly batchBytes: number;
  /** Largest number of records in the queue. When there are more, the link reads them from the store. */
  readonly queueRecords: number;
  readonly queueBytes: number;
}

/**
 * Records of a stream wait for the end of their delays, then for the next request. A record that is lost in the simulated network
 * is due again later. Records that are due together are sent in the order of their versions, so that the follower has no gaps.
 */
export class SendQueue {
  readonly #limits: QueueLimits;
  readonly #drawRetransmitAt: (record: KvRecord, now: Ms) => Ms | null;
  readonly #backlog = new Backlog();
  /** Records of the stream whose delays are not over. */
  #waiting = new TinyQueue<QueuedRecord>([], byDueTime);
  /** Records of the stream that can be sent, in the order in which they became due. */
  readonly #ready = new Queue<QueuedRecord>();
  /** The approximate size of `#waiting` and `#ready`. */
  #bytes = 0;
  #isStreaming = false;
  #newest: Version;
  /**
   * The newest record that was sent in a stream. The follower may not have it: the request may have failed, and a follower that
   * restarts forgets which records above its watermark it has.
   */
  #streamedTo: Version = ZERO;

  /**
   * @param drawRetransmitAt draws whether an attempt to send a record is lost, and returns when the next one is due, or null if this one
   * succeeds
   */
  constructor(head: Version, limits: QueueLimits, drawRetransmitAt: (record: KvRecord, now: Ms) => Ms | null) {
    this.#limits = limits;
    this.#newest = head;
    this.#drawRetransmitAt = drawRetransmitAt;
  }

  get size(): number {
    return this.#backlog.size + this.#waiting.length + this.#ready.size;
  }

  /** Returns the version of the newest accepted record. */
  get newest(): Version {
    return this.#newest;
  }

  /** Returns true if the stream has a record to send. */
  get isReady(): boolean {
    return this.#ready.size > 0;
  }

  /** Returns false if the queue is too long, so that the stream must end and the follower be caught up from the store. */
  admit(record: KvRecord, dueAt: Ms, now: Ms): boolean {
    const entry = { record, dueAt };
    this.#newest = record.version;
    if (!this.#isStreaming) {
      this.#backlog.push(entry);
      this.#limitBacklog();
      return true;
    }
    this.#bytes += sizeOf(record);
    if (dueAt <= now) this.#attemptTransmit(entry, now);
    else this.#waiting.push(entry);
    return this.size <= this.#limits.queueRecords && this.#bytes <= this.#limits.queueBytes;
  }

  /**
   * Releases the records whose delays are over. Those of a stream can be sent; those of a backlog can be read from the store once
   * durable.
   */
  release(now: Ms, durable: Version): void {
    if (!this.#isStreaming) return this.#backlog.release(now, durable);
    for (let next = this.#waiting.peek(); next !== undefined && next.dueAt <= now; next = this.#waiting.peek()) {
      this.#waiting.pop();
      this.#attemptTransmit(next, now);
    }
  }

  /** Returns the records of the next stream request: at least one, if any is ready. */
  nextBatch(): KvRecord[] {
    const { batchMax, batchBytes } = this.#limits;
    const batch: KvRecord[] = [];
    let bytes = 0;
    for (let next = this.#ready.peek(); next !== undefined && batch.length < batchMax; next = this.#ready.peek()) {
      const size = sizeOf(next.record);
      if (batch.length > 0 && bytes + size > batchBytes) break;
      this.#ready.shift();
      bytes += size;
      batch.push(next.record);
      this.#streamedTo = maxVersion(this.#streamedTo, next.record.version);
    }
    this.#bytes -= bytes;
    return batch;
  }

  /** Returns when the next record of the stream is due, or Infinity. */
  streamDueAt(): Ms {
    return this.#waiting.peek()?.dueAt ?? Number.POSITIVE_INFINITY;
  }

  /** Returns when the first record of the backlog is due, or Infinity. */
  backlogDueAt(): Ms {
    return this.#backlog.firstDueAt();
  }

  /** Returns the version before the first one in the backlog, or null if the backlog is empty. */
  before(epoch: number): Version | null {
    return this.#backlog.before(epoch);
  }

  /**
   * Turns the backlog into a stream. Returns false if the follower needs more pages first. No record is sent before the next
   * `release`.
   * @param cursor how far the follower has been caught up by pages
   */
  startStream(cursor: Version): boolean {
    // Pages must go as far as an earlier stream did. Otherwise a record that was lost there could be older than the first of the new
    // stream, and would never be sent.
    if (!this.#backlog.isWhole || isNewer(this.#streamedTo, cursor)) return false;
    this.#isStreaming = true;
    for (const entry of this.#backlog.takeAll()) {
      this.#bytes += sizeOf(entry.record);
      this.#waiting.push(entry);
    }
    return true;
  }

  /** Turns what is queued for the stream into a backlog. */
  stopStream(): void {
    if (!this.#isStreaming) return;
    this.#isStreaming = false;
    const all = this.#waiting.data;
    for (let next = this.#ready.shift(); next !== undefined; next = this.#ready.shift()) all.push(next);
    this.#waiting = new TinyQueue([], byDueTime);
    this.#bytes = 0;
    for (const entry of all.sort((a, b) => compareVersions(a.record.version, b.record.version))) this.#backlog.push(entry);
    this.#limitBacklog();
  }

  #attemptTransmit(entry: QueuedRecord, now: Ms): void {
    const dueAt = this.#drawRetransmitAt(entry.record, now);
    if (dueAt === null) this.#ready.push(entry);
    else this.#waiting.push({ record: entry.record, dueAt });
  }

  #limitBacklog(): void {
    if (this.#backlog.size > this.#limits.queueRecords || this.#backlog.bytes > this.#limits.queueBytes) this.#backlog.collapse();
  }
}

interface QueuedRecord {
  readonly record: KvRecord;
  readonly dueAt: Ms;
}

function byDueTime(a: QueuedRecord, b: QueuedRecord): number {
  return a.dueAt - b.dueAt || compareVersions(a.record.version, b.record.version);
}

/** A summary of consecutive records that were dropped from the backlog to save memory. */
interface CollapsedRange {
  readonly firstSeq: number;
  readonly last: Version;
  readonly dueAt: Ms;
}

/**
 * Records that must not be sent yet, in the order of their versions.
 *
 * If they become too many, `collapse` replaces them by their range of versions and the latest of their due times. The link then
 * reads them from the store. This may send some of them later than necessary, and never earlier.
 */
export class Backlog {
  /**
   * Older than all entries, the oldest first. A single summary that grew with each overflow would never be due under a load that
   * overflows often.
   */
  readonly #collapsed = new Queue<CollapsedRange>();
  readonly #entries = new Queue<QueuedRecord>();
  #bytes = 0;

  get size(): number {
    return this.#entries.size;
  }

  /** Returns the approximate size of the entries in bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Returns true if no records were dropped, so that the backlog can become a stream. */
  get isWhole(): boolean {
    return this.#collapsed.size === 0;
  }

  push(entry: QueuedRecord): void {
    this.#entries.push(entry);
    this.#bytes += sizeOf(entry.record);
  }

  /** Returns the version before the first one in the backlog, or null if the backlog is empty. */
  before(epoch: number): Version | null {
    const first = this.#collapsed.peek()?.firstSeq ?? this.#entries.peek()?.record.version.seq;
    return first === undefined ? null : { epoch, seq: first - 1 };
  }

  /** Returns when the oldest record is due, or Infinity. */
  firstDueAt(): Ms {
    return this.#collapsed.peek()?.dueAt ?? this.#entries.peek()?.dueAt ?? Number.POSITIVE_INFINITY;
  }

  /** Drops the oldest records that are due and durable. The link can read them from the store. */
  release(now: Ms, durable: Version): void {
    for (let oldest = this.#collapsed.peek(); oldest !== undefined; oldest = this.#collapsed.peek()) {
      if (oldest.dueAt > now || isNewer(oldest.last, durable)) return;
      this.#collapsed.shift();
    }
    for (let first = this.#entries.peek(); first !== undefined; first = this.#entries.peek()) {
      if (first.dueAt > now || isNewer(first.record.version, durable)) return;
      this.#entries.shift();
      this.#bytes -= sizeOf(first.record);
    }
  }

  takeAll(): QueuedRecord[] {
    const all: QueuedRecord[] = [];
    for (let first = this.#entries.shift(); first !== undefined; first = this.#entries.shift()) all.push(first);
    this.#bytes = 0;
    return all;
  }

  collapse(): void {
    const all = this.takeAll();
    const first = all[0];
    const last = all.at(-1);
    if (first === undefined || last === undefined) return;
    const dueAt = all.reduce((latest, entry) => Math.max(latest, entry.dueAt), Number.NEGATIVE_INFINITY);
    this.#collapsed.push({ firstSeq: first.record.version.seq, last: last.record.version, dueAt });
  }
}
