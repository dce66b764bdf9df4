/**
 * The trace of a database for the dashboard: the writes that passed the gateway, and when each follower had them.
 *
 * A database does not report that, so the followers are polled, and only while a dashboard asks for the trace. The times are
 * therefore late by up to `POLL_MS`. A write appears when it has ended, because its version is not known before.
 *
 * `seq` is the number of a write. `need` is the quorum of a write. The numbers of each epoch begin at a multiple of `EPOCH_SIZE`.
 */
import { SYSTEM_TIME, type Time } from '../../../../io/wait.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { TraceItem } from '../../../../store/api/api.ts';
import { EPOCH_SIZE, formatSeq } from '../engine.ts';

export interface TracedFollower {
  readonly id: string;
  readonly delayMs: Ms;
  /** Returns the number of the newest write that it shows. */
  readonly head: () => Promise<number>;
}

/** Notes the result of a write; `seq` is null if it has none. */
export type EndOfWrite = (seq: number | null, isAcknowledged: boolean) => void;

interface EndedWrite {
  readonly seq: number;
  readonly atMs: Ms;
  readonly endMs: Ms;
  readonly need: number;
  readonly isAcknowledged: boolean;
  readonly followers: readonly TracedFollower[];
}

/** When a follower was first seen with this head. */
interface HeadSighting {
  readonly head: number;
  readonly atMs: Ms;
}

const POLL_MS = 20;
/** The pause after a slow answer is this many times as long, so that polling takes little of a server's time. */
const PAUSE_PER_RESPONSE_TIME = 3;
/** Writes are traced for this long after the last request for the trace, and kept for this long. */
const KEPT_MS = 10_000;
/** Sightings are kept longer than writes, because a follower may show a write long before that write ends. */
const SIGHTING_KEPT_MS = 3 * KEPT_MS;
/** How long an acknowledged write is held back until the followers that acknowledged it have applied it. */
const APPLY_MS = 500;

export class GatewayTrace {
  #writes: EndedWrite[] = [];
  /** The writes that are under way, the oldest first. */
  readonly #writesInFlight = new Set<{ readonly atMs: Ms }>();
  readonly #sightings = new Map<string, HeadSighting[]>();
  readonly #followersBeingPolled = new Set<string>();
  #lastRequestAt = Number.NEGATIVE_INFINITY;
  #newestSeq = 0;
  readonly #time: Time;

  constructor(time = SYSTEM_TIME) {
    this.#time = time;
  }

  begin(need: number, followersOf: () => readonly TracedFollower[]): EndOfWrite {
    const atMs = this.#time.now();
    if (atMs - this.#lastRequestAt > KEPT_MS) return () => undefined;
    const open = { atMs };
    const followers = followersOf();
    this.#writesInFlight.add(open);
    for (const follower of followers) void this.#poll(follower);
    return (seq, isAcknowledged) => {
      this.#writesInFlight.delete(open);
      if (seq === null) return;
      this.#newestSeq = Math.max(this.#newestSeq, seq);
      this.#writes.push({ seq, atMs, endMs: this.#time.now(), need, isAcknowledged, followers });
    };
  }

  /** Returns the writes after `since` whose number in their epoch is a multiple of `stride`, the oldest first. */
  sample(since: number, stride: number): TraceItem[] {
    const nowMs = this.#time.now();
    this.#lastRequestAt = nowMs;
    this.#writes = this.#writes.filter(({ endMs }) => nowMs - endMs < KEPT_MS);
    const wanted = this.#writes.filter(({ seq }) => seq > since && (seq % EPOCH_SIZE) % stride === 0).sort((a, b) => a.seq - b.seq);
    // The dashboard ignores a write that arrives after a newer one. So a write is held back while an earlier one is still under way.
    const [oldest] = this.#writesInFlight;
    const items: TraceItem[] = [];
    for (const write of wanted) {
      const acks = write.followers.map(({ id }) => this.#msUntilSeen(id, write));
      // A poll shows a write later than the follower has acknowledged it. So a write also waits briefly until its quorum was seen.
      const isQuorumUnseen = write.isAcknowledged && acks.filter(Number.isFinite).length < write.need;
      const waitsForQuorum = isQuorumUnseen && nowMs - write.endMs < APPLY_MS;
      const followsWriteInFlight = write.atMs > (oldest?.atMs ?? nowMs);
      if (waitsForQuorum || followsWriteInFlight) break;
      items.push(estimateTimes(write, acks));
    }
    return items;
  }

  /** Returns the time from the start of the write until the follower was first seen with it; Infinity if it was not. */
  #msUntilSeen(id: string, { seq, atMs }: EndedWrite): Ms {
    const first = this.#sightings.get(id)?.find(({ head }) => head >= seq);
    // A follower with writes of a later epoch may have given this one up.
    const isSameEpoch = first !== undefined && Math.floor(first.head / EPOCH_SIZE) === Math.floor(seq / EPOCH_SIZE);
    return isSameEpoch ? Math.max(0, first.atMs - atMs) : Number.POSITIVE_INFINITY;
  }

  /** Returns true if a follower with this head may lack a write, and a dashboard has recently asked for the trace. */
  #needsPoll(head: number): boolean {
    const mayLackWrite = this.#writesInFlight.size > 0 || head < this.#newestSeq;
    return mayLackWrite && this.#time.now() - this.#lastRequestAt < KEPT_MS;
  }

  /** Records each new head of a follower. At most one such loop runs for each follower. */
  async #poll({ id, head: headOf }: TracedFollower): Promise<void> {
    if (this.#followersBeingPolled.has(id)) return;
    this.#followersBeingPolled.add(id);
    let last = 0;
    while (this.#needsPoll(last)) {
      const polledAt = this.#time.now();
      const head = await headOf().catch(() => last);
      const atMs = this.#time.now();
      const kept = (this.#sightings.get(id) ?? []).filter((sighting) => atMs - sighting.atMs < SIGHTING_KEPT_MS);
      if (head !== last) this.#sightings.set(id, [...kept, { head, atMs }]);
      last = head;
      await this.#time.delay(Math.max(POLL_MS, PAUSE_PER_RESPONSE_TIME * (atMs - polledAt)));
    }
    this.#followersBeingPolled.delete(id);
  }
}

/**
 * Polls see an acknowledgement late, so two facts correct their times. The `need` fastest followers acknowledged before the write ended,
 * and the leader stored the write at least one delay before any follower acknowledged it.
 */
function estimateTimes({ seq, atMs, endMs, need, isAcknowledged, followers }: EndedWrite, acks: readonly Ms[]): TraceItem {
  const endedMs = endMs - atMs;
  // This is when the last of the `need` fastest followers was seen. With quorum 2 and sightings after 30, 50 and 90 ms, it is 50 ms.
  // If that write ended after 40 ms, the times become 30, 40 and 90 ms.
  const lastNeededMs = isAcknowledged ? (acks.toSorted((a, b) => a - b)[need - 1] ?? 0) : 0;
  const times = followers.map(({ id, delayMs }, index) => {
    const seenMs = acks[index] as Ms;
    const ackedMs = Number.isFinite(seenMs) && seenMs <= lastNeededMs ? Math.min(seenMs, endedMs) : seenMs;
    return { id, delayMs, ackedMs };
  });
  // The end of a failed write shows only how long it has waited.
  const storedAtLatestMs = isAcknowledged ? endedMs : 0;
  const storedMs = Math.max(0, Math.min(storedAtLatestMs, ...times.map(({ delayMs, ackedMs }) => ackedMs - delayMs)));
  const entries = times.map(({ id, delayMs, ackedMs }) => {
    const knownMs = Number.isFinite(ackedMs) ? ackedMs : null;
    // A poll does not show when the write was sent to the follower, so `sent_ms` repeats the time of the acknowledgement.
    return [id, { delay_ms: delayMs, sent_ms: knownMs, acked_ms: knownMs }] as const;
  });
  return {
    version: formatSeq(seq),
    at_ms: atMs,
    need,
    stored_ms: storedMs,
    ended: isAcknowledged ? 'ok' : 'quorum_not_met',
    ended_ms: endedMs,
    followers: Object.fromEntries(entries),
  };
}
