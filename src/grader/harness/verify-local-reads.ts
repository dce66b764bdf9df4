/**
 * Makes sure that followers are read from their own data. One that answers a read by asking the leader shows each value at once, so the
 * checks would take the leader for its replicas.
 *
 * A follower has data of its own if it lacks a value that the leader has shown before, or the other way round. With delays, the first write
 * shows that. Otherwise the leader is stopped, if possible, and the followers are read without it.
 */
import { mean } from '../../bench/stats/statistics.ts';
import { shows } from '../../labs/api/client.ts';
import { readFound, readsToTry } from '../../labs/api/follower-reads.ts';
import type { LabNode } from '../../labs/servers.ts';
import type { SourceFile } from '../../labs/submission/source-settings.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { TimedWrite } from '../inference/timed-write.ts';
import type { GradedServers } from './graded-servers.ts';
import { SystemUnderTest } from './system-under-test.ts';
import { type WatchedWrite, watchWrite } from './watch-write.ts';

const WRITES = 10;
/**
 * If writes are answered so much later than all followers show them, on average in ms, their messages or the responses are delayed. Followers
 * without delays were seen to have a write after the answer, also on a busy machine.
 */
const DELAYED_MS = 15;
/** The most that one write counts in that average, in either direction, so that a single stall does not decide it. */
const MAX_GAP_MS = 100;

type Witnesses = Pick<GradedServers, 'followers' | 'asksLeader'>;

/**
 * Returns the followers with a read of their own data, or `asksLeader` if none is found. `texts` are the documentation and the sources, which
 * may name such a read; null if the user has described the reads. `subject` is only for this: its nodes may be stopped and started.
 */
export async function verifyLocalReads(subject: SystemUnderTest, texts: readonly SourceFile[] | null): Promise<Witnesses> {
  const { followers, control } = subject;
  const seen = followers.length === 0 ? null : await lookForDifference(subject);
  if (seen === null) return { followers };
  if (control === null) return { followers, asksLeader: seen.isDelayed };
  try {
    return await readWithoutLeader(subject, seen, texts);
  } catch (error) {
    // The leader may share its container with others, so that it cannot be stopped alone.
    if (!(error instanceof KvctlError)) throw error;
    return { followers, asksLeader: seen.isDelayed };
  }
}

interface SeenTogether {
  /** The last write, which every follower shows. */
  readonly key: string;
  readonly value: string;
  /** True if the writes were answered so late that their messages were delayed, though every follower showed them at once. */
  readonly isDelayed: boolean;
}

/** Returns null as soon as a follower differs from the leader, or if writes fail. */
async function lookForDifference({ target, leader, followers, signal }: SystemUnderTest): Promise<SeenTogether | null> {
  // The leader is watched like a follower.
  const all = new SystemUnderTest({ ...target, followers: [leader, ...followers] }, null, signal);
  const writes: WatchedWrite[] = [];
  while (writes.length < WRITES) {
    const write = await watchWrite(all);
    if (write.answerMs === null || differs(write)) return null;
    writes.push(write);
  }
  const { key, value } = writes.at(-1) as WatchedWrite;
  return { key, value, isDelayed: areAnsweredLate(writes) };
}

/** Returns true if the writes were answered clearly later than all nodes showed them. */
export function areAnsweredLate(writes: readonly TimedWrite[]): boolean {
  const gapsMs = writes.map(({ answerMs, arrivals }) => (answerMs ?? 0) - Math.max(...arrivals.map(({ byMs }) => byMs)));
  return mean(gapsMs.map((ms) => Math.max(-MAX_GAP_MS, Math.min(MAX_GAP_MS, ms)))) >= DELAYED_MS;
}

/** Returns true if a node still lacked the write after another one had shown it. */
function differs({ arrivals }: WatchedWrite): boolean {
  return (
    Math.max(...arrivals.map(({ afterMs }) => afterMs)) > Math.min(...arrivals.map(({ byMs }) => byMs)) ||
    arrivals.some(({ byMs }) => byMs === Infinity)
  );
}

async function readWithoutLeader(
  subject: SystemUnderTest,
  { key, value }: SeenTogether,
  texts: readonly SourceFile[] | null,
): Promise<Witnesses> {
  const { api, leader, followers, signal } = subject;
  const [first] = followers as [LabNode, ...LabNode[]];
  try {
    await subject.stop([leader]);
    if (shows(await api.read(first, key), value)) return { followers };
    const calls = texts === null ? [] : readsToTry(api.mapping, texts);
    const found = await readFound(followers, calls, { key, value }, signal);
    return found === null ? { followers, asksLeader: true } : { followers: found };
  } finally {
    // Followers that know a leader from before may not follow one that begins again.
    await subject.revive([leader]);
  }
}
