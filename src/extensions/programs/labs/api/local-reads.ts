/**
 * Makes sure that followers are read from their own data. One that answers a read by asking the leader shows each value at once, so a
 * comparison would take the leader for its replicas.
 *
 * A follower has data of its own if it lacks a value that the leader has shown before, or the other way round. With delays, the first write
 * shows that. Otherwise the leader is stopped, if possible, and the followers are read without it.
 */
import type { Result } from '../../../../lib/result.ts';
import { FIRST_PACE } from '../polling-intervals.ts';
import type { LabNode, Servers } from '../servers.ts';
import type { SourceFile } from '../submission/source-settings.ts';
import { Api, freshText, shows } from './client.ts';
import { readFound, readsToTry } from './follower-reads.ts';
import { type WatchedArrivals, watchArrivals } from './watch-arrivals.ts';

const WRITES = 10;
/**
 * If writes are answered so much later than all followers show them, on average in ms, their messages or the responses are delayed. Followers
 * without delays were seen to have a write after the answer, also on a busy machine.
 */
const DELAYED_MS = 15;
/** The most that one write counts in that average, in either direction, so that a single stall does not decide it. */
const MAX_GAP_MS = 100;

export const FORWARDS_READS =
  'the followers seem to forward reads to the leader; name a read of their own data as `followerRead` in a mapping file';

/**
 * Stops the leader for the duration of `work`. Afterwards it starts all nodes again, because followers that know a leader from before may
 * not follow one that begins again. Fails if the leader cannot be stopped alone, for example because it shares its container.
 */
export type WithoutLeader = <T>(work: () => Promise<T>) => Promise<Result<T>>;

export interface LocalReads extends Pick<Servers, 'followers' | 'mapping'> {
  /** True if the followers seem to ask the leader, and no other read was found. */
  readonly asksLeader: boolean;
}

/**
 * Returns the followers and the mapping with a read of the followers' own data.
 * @param withoutLeader null if the leader cannot be stopped
 * @param texts the documentation and the sources, which may name such a read; null if the user has described the reads
 */
export async function verifyLocalReads(
  servers: Servers,
  withoutLeader: WithoutLeader | null,
  texts: readonly SourceFile[] | null,
  signal: AbortSignal,
): Promise<LocalReads> {
  const { followers, mapping } = servers;
  const api = new Api(servers, signal);
  const seen = followers.length === 0 ? null : await lookForDifference(api, servers, signal);
  if (seen === null) return { followers, mapping, asksLeader: false };
  const byTimes = { followers, mapping, asksLeader: seen.isDelayed };
  if (withoutLeader === null) return byTimes;
  const findRead = async (): Promise<readonly LabNode[] | null> => {
    if (shows(await api.read(followers[0] as LabNode, seen.key), seen.value)) return followers;
    return readFound(followers, texts === null ? [] : readsToTry(mapping, texts), seen, signal);
  };
  const result = await withoutLeader(findRead);
  if (!result.ok) return byTimes;
  const found = result.value;
  const followerRead = found?.[0]?.read;
  return { followers: found ?? followers, mapping: { ...mapping, ...(followerRead && { followerRead }) }, asksLeader: found === null };
}

interface SeenTogether {
  /** The last write, which every follower shows. */
  readonly key: string;
  readonly value: string;
  /** True if the writes were answered so late that their messages were delayed, though every follower showed them at once. */
  readonly isDelayed: boolean;
}

/** Returns null as soon as a follower differs from the leader, or if writes fail. */
async function lookForDifference(api: Api, { leader, followers }: Servers, signal: AbortSignal): Promise<SeenTogether | null> {
  // The leader is watched like a follower.
  const watcher = { api, leader, followers: [leader, ...followers], pace: FIRST_PACE, signal };
  const writes: WatchedArrivals[] = [];
  while (writes.length < WRITES) {
    const write = await watchArrivals(watcher, freshText('key'), freshText('value'));
    if (write.answerMs === null || differs(write)) return null;
    writes.push(write);
  }
  const { key, value } = writes.at(-1) as WatchedArrivals;
  return { key, value, isDelayed: areAnsweredLate(writes) };
}

/** Returns true if the writes were answered clearly later than all nodes showed them. */
export function areAnsweredLate(writes: readonly Pick<WatchedArrivals, 'answerMs' | 'arrivals'>[]): boolean {
  const gapsMs = writes.map(({ answerMs, arrivals }) => (answerMs ?? 0) - Math.max(...arrivals.map(({ byMs }) => byMs)));
  const totalMs = gapsMs.reduce((sum, ms) => sum + Math.max(-MAX_GAP_MS, Math.min(MAX_GAP_MS, ms)), 0);
  return totalMs >= DELAYED_MS * writes.length;
}

/** Returns true if a node still lacked the write after another one had shown it. */
function differs({ arrivals }: WatchedArrivals): boolean {
  return (
    Math.max(...arrivals.map(({ afterMs }) => afterMs)) > Math.min(...arrivals.map(({ byMs }) => byMs)) ||
    arrivals.some(({ byMs }) => byMs === Infinity)
  );
}
