/** Watches a write of a new key at every follower. inference/timed-write.ts explains what can be concluded from that. */
import { type WatchedArrivals, watchArrivals } from '../../labs/api/watch-arrivals.ts';
import type { TimedWrite } from '../inference/timed-write.ts';
import type { SystemUnderTest } from './system-under-test.ts';

export type WatchedWrite = TimedWrite & WatchedArrivals;

export async function watchWrite(subject: SystemUnderTest): Promise<WatchedWrite> {
  const { quorum } = subject;
  return { ...(await watchArrivals(subject, subject.newKey('timed'), subject.newValue())), quorum };
}
