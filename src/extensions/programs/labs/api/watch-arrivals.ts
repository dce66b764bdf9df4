/** Sends one write to the leader and polls every follower until it shows the value, and once more at the moment of the leader's answer. */
import { setTimeout as delay } from 'node:timers/promises';
import type { GradingPace } from '../polling-intervals.ts';
import type { LabNode } from '../servers.ts';
import { type Api, type Reply, shows } from './client.ts';
import type { LabExchange } from './exchange.ts';

/** Bounds of the time at which a follower got a write, in ms since the write was sent. */
export interface ArrivalWindow {
  /** When the last read that did not show the write was sent; 0 if the first read showed it. */
  readonly afterMs: number;
  /** When the first read that showed the write ended; Infinity if none did while it was observed. */
  readonly byMs: number;
}

export interface WatchedArrivals {
  readonly key: string;
  readonly value: string;
  readonly reply: Reply;
  /** When the answer arrived; null if it was not a success. */
  readonly answerMs: number | null;
  /** One element per follower, always in the same order. */
  readonly arrivals: readonly ArrivalWindow[];
  /** For each follower the last read without the value and the first one with it. */
  readonly reads: readonly { readonly last: LabExchange | null; readonly first: LabExchange | null }[];
}

interface Watcher {
  readonly api: Api;
  readonly leader: LabNode;
  readonly followers: readonly LabNode[];
  readonly pace: Pick<GradingPace, 'pollMs' | 'watchMs'>;
  readonly signal: AbortSignal;
}

export async function watchArrivals(
  { api, leader, followers, pace, signal }: Watcher,
  key: string,
  value: string,
): Promise<WatchedArrivals> {
  const startMs = performance.now();
  let answeredMs = Infinity;
  const answered = api.write(leader, key, value).finally(() => {
    answeredMs = performance.now();
  });
  const watch = async (
    peer: LabNode,
    index: number,
  ): Promise<{ arrival: ArrivalWindow; last: LabExchange | null; first: LabExchange | null }> => {
    let last: LabExchange | null = null;
    // The followers are not all read at the same moment.
    await delay((pace.pollMs * index) / followers.length, undefined, { signal });
    for (;;) {
      const reading = await api.read(peer, key);
      const afterMs = last === null ? 0 : last.sentMs - startMs;
      if (shows(reading, value)) return { arrival: { afterMs, byMs: reading.endMs - startMs }, last, first: reading };
      // Only an answered read can say that the value is not there; a failed one says nothing.
      if (reading.outcome === 'absent' || reading.outcome === 'value') last = reading;
      // The quorum promises something about the moment of the answer, and a read sent before that
      // moment says nothing about it, so read again at once.
      if (reading.sentMs < answeredMs && answeredMs < Infinity) continue;
      const nextMs = reading.sentMs + pace.pollMs;
      if (Math.max(nextMs, performance.now()) > answeredMs + pace.watchMs)
        return { arrival: { afterMs: last === null ? 0 : last.sentMs - startMs, byMs: Infinity }, last, first: null };
      const pause = delay(Math.max(1, nextMs - performance.now()), undefined, { signal });
      await (answeredMs < Infinity ? pause : Promise.race([pause, answered]));
    }
  };
  const [reply, ...watched] = await Promise.all([answered, ...followers.map(watch)]);
  return {
    key,
    value,
    reply,
    answerMs: reply.outcome === 'success' ? reply.endMs - startMs : null,
    arrivals: watched.map(({ arrival }) => arrival),
    reads: watched.map(({ last, first }) => ({ last, first })),
  };
}
