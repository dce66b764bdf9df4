/**
 * Makes the first measurements, with which the later ones are planned: which nodes answer and how fast, and how long writes take
 * to reach the followers. It judges nothing.
 */

import { percentile } from '../../../../lib/quantile.ts';
import type { Ms } from '../../../../lib/units.ts';
import { isRouteMissing, type Reply } from '../../labs/api/client.ts';
import type { LabExchange } from '../../labs/api/exchange.ts';
import { findSplitNode, type SplitNode } from '../../labs/api/split-node.ts';
import { choosePace } from '../../labs/polling-intervals.ts';
import type { LabNode } from '../../labs/servers.ts';
import { isComplete } from '../inference/timed-write.ts';
import { type Mismatch, mapConcurrently, type SystemUnderTest } from './system-under-test.ts';
import { seeminglyUnreadable, type Unreadable } from './unreadable-followers.ts';
import { type WatchedWrite, watchWrite } from './watch-write.ts';

export interface ProbeResult {
  readonly silent: readonly LabNode[];
  readonly unreadable: readonly Unreadable[];
  /** The first writes, if none of them was answered with success; then nothing else is tried. */
  readonly refused: RefusedWrites | null;
  /** A node that does not agree with itself; then nothing else is tried. */
  readonly split?: SplitNode;
  /** What followers lacked, some time later, of a few plain writes that were answered with success. */
  readonly lost: readonly Mismatch[];
  /** The quorum at which plain writes reach every follower: 1, else that of all followers; null if writes get lost there, too. */
  readonly safeQuorum: number | null;
  readonly writes: readonly WatchedWrite[];
}

export interface RefusedWrites {
  readonly replies: readonly Reply[];
  /** Nodes that show all of these writes although they were not answered with success. */
  readonly arrivedAt: readonly LabNode[];
  /** Reads that show this, one of each node. */
  readonly reads: readonly LabExchange[];
}

const READS = 20;
const PLAIN_WRITES = 3;
const WRITES = 8;
const WRITES_AT_ONCE = 4;
/** How long a follower is watched for the first write, in ms. */
const FIRST_WATCH_MS = 2_000;
/** How long a node may take to answer the first read, in ms. */
const CONNECT_MS = 5_000;
/** How long a write that was not answered with success may take to reach a follower, in ms. */
const ARRIVAL_MS = 3_000;
/** How long a follower whose read endpoint is doubtful may take to show a write, in ms: several times the longest delay of kvctl. */
const SHOWN_MS = 5_000;

/** Also sets `subject.pace`, which says how often and how long the checks read the followers. */
export async function probeServers(subject: SystemUnderTest): Promise<ProbeResult> {
  const { followers } = subject;
  const isAlive = await Promise.all(followers.map((peer) => subject.waitForLiveness(peer, true, CONNECT_MS)));
  const silent = followers.filter((_, index) => isAlive[index] === false);
  const answering = followers.filter((_, index) => isAlive[index] === true);
  await subject.useQuorum(1);
  // The reads of these followers look wrong. A follower counts as unreadable only if it also fails to show a write.
  const suspects = await seeminglyUnreadable(subject, answering);
  const probe = { silent, unreadable: [], refused: null, lost: [], safeQuorum: 1, writes: [] };

  // These writes are not timed, because programs and connections are still cold.
  const refused = await tryPlainWrites(subject, answering);
  if (refused !== null) return { ...probe, refused, unreadable: suspects.filter(({ peer }) => !refused.arrivedAt.includes(peer)) };
  const unreadable = subject.target.asksLeader === true ? followers.map(askingLeader) : await confirmUnreadable(subject, suspects);
  const readable = answering.filter((peer) => !unreadable.some((each) => each.peer === peer));
  const split = await findSplitNode({ ...subject.target, followers: readable }, subject.signal);
  if (split !== null) return { ...probe, unreadable, split };
  if (silent.length > 0 || unreadable.length > 0 || followers.length === 0) return { ...probe, unreadable };

  const writes = await measurePace(subject);
  const lost = await findLost(subject, writes);
  return { ...probe, writes, lost, safeQuorum: lost.length === 0 ? 1 : await findLosslessQuorum(subject) };
}

/**
 * Times some reads and writes, sets `subject.pace` from their times, and returns the writes. Watching a write needs a pace already, so
 * the first writes use a preliminary one.
 */
async function measurePace(subject: SystemUnderTest): Promise<WatchedWrite[]> {
  const readTimes = { followers: subject.followers.length, ...(await timeReads(subject)) };
  subject.pace = { ...choosePace({ ...readTimes, longestMs: 100, isSerial: true }), watchMs: FIRST_WATCH_MS };
  const writes: WatchedWrite[] = [];
  let longestMs = 1;
  for (let index = 0; index < WRITES; index++) {
    const write = await watchWrite(subject);
    writes.push(write);
    longestMs = Math.max(longestMs, ...timesOf(write));
    // If writes miss a follower, the next ones are watched only briefly. `findLost` waits for all of them together.
    if (!isComplete(write)) subject.pace = { ...subject.pace, watchMs: 2 * longestMs + 100 };
  }
  subject.pace = choosePace({ ...readTimes, longestMs, isSerial: await isSerial(subject, writes) });
  return writes;
}

async function timeReads(subject: SystemUnderTest): Promise<Record<'quickReadMs' | 'readMs' | 'slowReadMs', Ms>> {
  const { api, peers } = subject;
  const times: Ms[] = [];
  for (let index = 0; index < READS; index++) {
    const { sentMs, endMs } = await api.read(peers[index % peers.length] as LabNode, subject.newKey('probe'));
    times.push(endMs - sentMs);
  }
  times.sort((a, b) => a - b);
  return { quickReadMs: percentile(times, 25), readMs: percentile(times, 50), slowReadMs: percentile(times, 90) };
}

function askingLeader(peer: LabNode): Unreadable {
  return { peer, why: 'shows each write as soon as the leader does, and seems to ask it' };
}

/** Writes a value, and returns those followers that do not show it for as long as a write may take. */
async function confirmUnreadable(subject: SystemUnderTest, suspects: readonly Unreadable[]): Promise<readonly Unreadable[]> {
  if (suspects.length === 0) return [];
  // At this quorum, also leaders that cancel the rest send a write to every follower.
  await subject.useQuorum(subject.followers.length);
  const { written } = await subject.writeAll([subject.newKey('shown')]);
  const peers = suspects.map(({ peer }) => peer);
  const missing = await subject.pollForMismatches(written, peers, SHOWN_MS);
  await subject.useQuorum(1);
  return suspects.filter(({ peer }) => missing.some((item) => item.peer === peer));
}

/** Returns the quorum of all followers if plain writes reach every follower there, else null. */
async function findLosslessQuorum(subject: SystemUnderTest): Promise<number | null> {
  const { followers, canSetQuorum, pace } = subject;
  if (!canSetQuorum) return null;
  await subject.useQuorum(followers.length);
  const { written } = await subject.writeAll(subject.newKeys('all', WRITES));
  const lost = written.size < WRITES || (await subject.pollForMismatches(written, followers, pace.watchMs)).length > 0;
  return lost ? null : subject.quorum;
}

/** Returns why no check that writes can be run, or null if they can. */
export function writesMissing({ refused }: ProbeResult): string | null {
  if (refused === null) return null;
  const [first] = refused.replies as [Reply];
  if (!refused.replies.every(isRouteMissing)) return 'Not tried, because plain writes fail: see round-trip.';
  const { method, url, status } = first;
  return `Not tested: the leader has no ${method} ${new URL(url).pathname} (it answered ${status}): is that how it is called?`;
}

/** Returns what followers lack of writes that were answered with success, after at most `boundMs`. */
export async function findLost(
  subject: SystemUnderTest,
  writes: readonly WatchedWrite[],
  boundMs: Ms = subject.pace.settleMs,
): Promise<Mismatch[]> {
  const answered = writes.filter(({ answerMs }) => answerMs !== null);
  const lost = await Promise.all(
    subject.followers.map((peer, index) => {
      const missing = answered.filter(({ arrivals }) => arrivals[index]?.byMs === Infinity);
      return subject.pollForMismatches(new Map(missing.map(({ key, value }) => [key, value])), [peer], boundMs);
    }),
  );
  return lost.flat();
}

/** Sends a few plain writes. Returns null if one of them is answered with success, else what happened to them. */
async function tryPlainWrites(subject: SystemUnderTest, answering: readonly LabNode[]): Promise<RefusedWrites | null> {
  const { api, leader } = subject;
  const tried = new Map<string, string>();
  const replies: Reply[] = [];
  for (let index = 0; index < PLAIN_WRITES; index++) {
    const [key, value] = [subject.newKey('plain'), subject.newValue()];
    tried.set(key, value);
    replies.push(await api.write(leader, key, value));
  }
  if (replies.some(({ outcome }) => outcome === 'success')) return null;
  if (replies.every(isRouteMissing)) return { replies, arrivedAt: [], reads: [] };
  const peers = [leader, ...answering];
  const missing = await subject.pollForMismatches(tried, peers, ARRIVAL_MS);
  const [key] = tried.keys() as Iterable<string> as [string];
  const reads = await Promise.all(peers.map((peer) => api.read(peer, key)));
  return {
    replies,
    arrivedAt: peers.filter((peer) => !missing.some((item) => item.peer === peer)),
    reads,
  };
}

/** Returns how long the write took to be answered and to arrive at each follower. Followers that it never reached are left out. */
function timesOf({ answerMs, arrivals }: WatchedWrite): number[] {
  return [answerMs ?? 0, ...arrivals.map(({ byMs }) => byMs).filter(Number.isFinite)];
}

/** Returns true if the leader handles one write at a time: then several writes at once take clearly longer than one. */
async function isSerial(subject: SystemUnderTest, alone: readonly WatchedWrite[]): Promise<boolean> {
  const longest = Math.max(...alone.map(({ answerMs }) => answerMs ?? 0));
  const startMs = performance.now();
  await mapConcurrently(Array.from({ length: WRITES_AT_ONCE }), WRITES_AT_ONCE, () =>
    subject.api.write(subject.leader, subject.newKey('probe'), subject.newValue()),
  );
  return performance.now() - startMs > 2 * longest;
}
