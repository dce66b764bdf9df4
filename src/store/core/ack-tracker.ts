/**
 * Counts the acks of the leader's writes, and responds to their clients.
 *
 * A write succeeds when the leader's own store and as many followers as its quorum have the record. A write whose client has received an
 * error is not cancelled: it is still replicated, and may be committed later. Acks are counted per write, not by a match index as in
 * Raft, because followers receive writes in any order.
 */
import { FROZEN_NETWORK } from '../../lib/delay-clock.ts';
import type { Ms } from '../../lib/units.ts';
import type { Link } from './link.ts';
import type { Host } from './message.ts';
import type { PendingWrite, PendingWrites } from './pending-writes.ts';
import type { KvRecord } from './record.ts';
import type { Trace } from './trace.ts';
import { formatVersion, type Version } from './version.ts';

interface AckContext {
  /** See `LeaderLimits`. */
  readonly limits: { readonly failEarlyMs: Ms };
  readonly host: Host;
}

export class AckTracker {
  readonly #writes: PendingWrites;
  readonly #trace: Trace;
  /** The version at which the leader's epoch began; all newer versions were written in it. */
  readonly #epochStart: Version;
  readonly #links: readonly Link[];
  readonly #host: Host;
  readonly #deadlines: Deadlines;
  /** Number of links that are up. */
  #upLinks = 0;

  constructor(writes: PendingWrites, trace: Trace, links: readonly Link[], { limits, host }: AckContext) {
    this.#writes = writes;
    this.#trace = trace;
    this.#epochStart = trace.opening;
    this.#links = links;
    this.#host = host;
    this.#deadlines = new Deadlines(limits.failEarlyMs);
  }

  get areAllUp(): boolean {
    return this.#upLinks === this.#links.length;
  }

  /** Returns the next deadline of a waiting client, or Infinity if none is waiting. */
  get nextAt(): Ms {
    return this.#deadlines.next()?.at ?? Number.POSITIVE_INFINITY;
  }

  /** Returns true if fewer followers are up than this quorum. */
  lacksFollowers(quorum: number): boolean {
    return this.#upLinks < quorum;
  }

  /** Starts the deadline of a new write. Returns true if too few followers are up for its quorum. */
  admit(write: PendingWrite, now: Ms): boolean {
    this.#deadlines.add(write);
    const lacksFollowers = this.lacksFollowers(write.record.quorum);
    if (lacksFollowers) this.#deadlines.markUnmeetable(write, now);
    return lacksFollowers;
  }

  /** The client of this request has disconnected. */
  onClientDisconnect(id: number, now: Ms): void {
    const write = this.#writes.waitingFor(id);
    if (write === null) return;
    this.#trace.clientLeft(write.record.version.seq, now);
    this.#giveUp(write);
  }

  /**
   * Counts a follower's ack of one record.
   *
   * A row of a catch-up page also acks every older pending version of its key. Their simulated delays are over, because a page ends
   * before the first record whose delay is not. A streamed record acks only itself, because the delay of an older version may still be
   * running.
   * @param isFromPage true for a row of a catch-up page, false for a streamed record
   */
  acked(link: Link, record: KvRecord, isFromPage: boolean, now: Ms): void {
    if (record.version.epoch === this.#epochStart.epoch) this.#trace.acked(record.version.seq, link.index, now);
    if (isFromPage) {
      for (const write of this.#writes.heldWith(record.key, record.version)) this.#ack(write, link, now);
      return;
    }
    const write = record.version.epoch === this.#epochStart.epoch ? this.#writes.get(record.version.seq) : null;
    if (write !== null) this.#ack(write, link, now);
  }

  /** Counts a follower's ack of every write up to its watermark. */
  ackedThrough(link: Link, watermark: Version, now: Ms): void {
    const lastAckedSeq = link.ackedThrough.epoch === this.#epochStart.epoch ? link.ackedThrough.seq : this.#epochStart.seq;
    link.ackedThrough = watermark;
    this.#trace.ackedThrough(lastAckedSeq, watermark.seq, link.index, now);
    // The loop runs over seqs, not over the pending writes: with a slow follower there may be thousands of those below the range.
    for (let seq = Math.max(lastAckedSeq + 1, this.#writes.oldestSeq); seq <= watermark.seq; seq++) {
      const write = this.#writes.get(seq);
      if (write !== null) this.#ack(write, link, now);
    }
  }

  /** Responds to the client if the write is committed, and removes the write from the pending ones. */
  settleIfCommitted(write: PendingWrite, now: Ms): void {
    if (!this.#writes.isCommitted(write)) return;
    if (write.isWaiting) {
      const { version, quorum } = write.record;
      const timing = {
        storeMs: (write.storedAt ?? now) - write.admittedAt,
        quorumMs: now - write.admittedAt,
        floorMs: write.floorMs,
      };
      this.#host.emit({
        t: 'reply',
        id: write.id,
        result: {
          ok: true,
          version,
          acks: write.acks.count,
          quorum,
          clusterQuorum: write.clusterQuorum,
          existed: write.existed,
          ...timing,
        },
      });
      this.#trace.acknowledged(version.seq, write.acks.count, now);
      this.#deadlines.remove(write);
    } else this.#trace.committedLate(write.record.version.seq, write.acks.count, now);
    this.#writes.settle(write);
  }

  /** Fails the requests whose deadlines have passed with `quorum_not_met`. */
  expire(now: Ms, isFrozen: boolean): void {
    for (let next = this.#deadlines.next(); next !== null && next.at <= now; next = this.#deadlines.next()) {
      const { write } = next;
      const { quorum, version } = write.record;
      const needed = quorum === 1 ? '1 follower is needed' : `${quorum} followers are needed`;
      const acked = `${write.acks.count} acked within ${Math.round(write.timeoutMs)} ms`;
      const progress =
        now < write.admittedAt + write.timeoutMs
          ? `but ${this.#upLinks} ${this.#upLinks === 1 ? 'is' : 'are'} reachable`
          : `${acked}${write.storedAt === null ? ", and the leader's own disk has not taken it yet" : ''}`;
      const advice = `write ${formatVersion(version)} is still pending and may commit later. Read the key before you retry`;
      const missing = this.#links.filter(({ index }) => !write.acks.has(index)).map(({ node }) => node);
      this.#trace.quorumMissed(write.record, { acks: write.acks.count, quorum, missing }, now);
      this.#fail(write, 'quorum_not_met', `${needed}, ${progress}; ${isFrozen ? `${FROZEN_NETWORK}; ` : ''}${advice}`);
    }
  }

  /**
   * Called when a link went up or down. Marks the writes whose quorum cannot be met by the followers that have acked or are up, and
   * unmarks the others.
   */
  onLinkStateChange(now: Ms): void {
    const up = this.#links.filter((link) => link.isUp);
    if (up.length === this.#upLinks) return;
    this.#upLinks = up.length;
    for (const write of this.#writes.all()) {
      if (!write.isWaiting || !write.mayFailEarly) continue;
      const possibleAcks = write.acks.count + up.filter((link) => !write.acks.has(link.index)).length;
      if (possibleAcks >= write.record.quorum) this.#deadlines.clearUnmeetable(write);
      else if (write.unmeetableSince === null) this.#deadlines.markUnmeetable(write, now);
    }
  }

  /** Fails all waiting requests with `deposed`, because this node has stepped down. The outcome of their writes is unknown. */
  stop(message: string): void {
    for (const write of [...this.#writes.all()]) {
      if (!write.isWaiting) continue;
      this.#trace.deposed(write.record.version.seq, this.#host.now());
      this.#fail(write, 'deposed', message);
    }
  }

  #ack(write: PendingWrite, link: Link, now: Ms): void {
    if (!write.acks.add(link.index)) return;
    this.#trace.acked(write.record.version.seq, link.index, now);
    this.settleIfCommitted(write, now);
  }

  #fail(write: PendingWrite, code: 'quorum_not_met' | 'deposed', message: string): void {
    const detail = { follower_acks: write.acks.count, required: write.record.quorum, version: formatVersion(write.record.version) };
    this.#host.emit({ t: 'reply', id: write.id, result: { ok: false, code, message, detail } });
    this.#giveUp(write);
  }

  #giveUp(write: PendingWrite): void {
    this.#deadlines.remove(write);
    this.#writes.giveUp(write);
  }
}

/**
 * Tracks when waiting requests fail with `quorum_not_met`: at the deadline of their
 * write, or earlier if too few followers have been up for `failEarlyMs`.
 *
 * Writes with the same timeout expire in the order in which they were accepted. Few clients set a timeout of their own, so there are few
 * different ones.
 */
export class Deadlines {
  readonly #failEarlyMs: Ms;
  /** The waiting writes by their timeout, in the order in which they were accepted. */
  readonly #byTimeout = new Map<Ms, Set<PendingWrite>>();
  /** Writes with too few followers, in the order in which this was detected. */
  readonly #unmeetable = new Set<PendingWrite>();

  constructor(failEarlyMs: Ms) {
    this.#failEarlyMs = failEarlyMs;
  }

  add(write: PendingWrite): void {
    const sameTimeout = this.#byTimeout.get(write.timeoutMs);
    if (sameTimeout === undefined) this.#byTimeout.set(write.timeoutMs, new Set([write]));
    else sameTimeout.add(write);
  }

  remove(write: PendingWrite): void {
    this.clearUnmeetable(write);
    const sameTimeout = this.#byTimeout.get(write.timeoutMs);
    sameTimeout?.delete(write);
    if (sameTimeout?.size === 0) this.#byTimeout.delete(write.timeoutMs);
  }

  markUnmeetable(write: PendingWrite, now: Ms): void {
    if (!write.mayFailEarly) return;
    write.unmeetableSince = now;
    this.#unmeetable.add(write);
  }

  clearUnmeetable(write: PendingWrite): void {
    if (write.unmeetableSince === null) return;
    write.unmeetableSince = null;
    this.#unmeetable.delete(write);
  }

  /** Returns the write that expires next, and when; null if none is waiting. The caller must remove an expired write. */
  next(): { readonly write: PendingWrite; readonly at: Ms } | null {
    let next: { write: PendingWrite; at: Ms } | null = null;
    // Only the first write of each set can be the next to expire.
    for (const [timeoutMs, [write]] of this.#byTimeout) {
      if (write !== undefined && (next === null || write.admittedAt + timeoutMs < next.at))
        next = { write, at: write.admittedAt + timeoutMs };
    }
    const [unmeetable] = this.#unmeetable;
    if (unmeetable === undefined || unmeetable.unmeetableSince === null) return next;
    const at = unmeetable.unmeetableSince + this.#failEarlyMs;
    return next === null || at < next.at ? { write: unmeetable, at } : next;
  }
}
