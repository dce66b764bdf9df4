/**
 * Sends one write to the leader and polls every follower until it shows the value, and once more at the moment of the leader's answer.
 * inference/timed-write.ts explains what can be concluded from that.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { Reply } from '../../labs/api/client.ts';
import { shows } from '../../labs/api/client.ts';
import type { LabExchange } from '../../labs/api/exchange.ts';
import type { LabNode } from '../../labs/servers.ts';
import type { ArrivalWindow, TimedWrite } from '../inference/timed-write.ts';
import type { SystemUnderTest } from './system-under-test.ts';

export interface WatchedWrite extends TimedWrite {
  readonly key: string;
  readonly value: string;
  readonly reply: Reply;
  /** For each follower the last read without the value and the first one with it. */
  readonly reads: readonly { readonly last: LabExchange | null; readonly first: LabExchange | null }[];
}

export async function watchWrite(subject: SystemUnderTest): Promise<WatchedWrite> {
  const { api, leader, followers, pace, quorum, signal } = subject;
  const [key, value] = [subject.newKey('timed'), subject.newValue()];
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
    quorum,
    answerMs: reply.outcome === 'success' ? reply.endMs - startMs : null,
    arrivals: watched.map(({ arrival }) => arrival),
    reads: watched.map(({ last, first }) => ({ last, first })),
  };
}
