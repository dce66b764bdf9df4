/**
 * Detects a leader that acknowledges too early only while writes overlap, as one with a single counter of confirmations does.
 *
 * The watched writes of measure-timing.ts do not overlap on a slow machine, because polling is expensive. Here each follower is read only
 * once, after the acknowledgement. A slow read can hide an early acknowledgement, but cannot make a correct one look early.
 */
import { type LabRead, type Reply, shows } from '../../labs/api/client.ts';
import { provesEarly } from '../inference/quorum-timing.ts';
import type { SystemUnderTest } from './system-under-test.ts';

export interface EarlyWhileOverlapping {
  readonly quorum: number;
  /** How many writes were sent, `OVERLAPPING_WRITES` at a time. */
  readonly writes: number;
  readonly early: readonly CheckedWrite[];
}

interface CheckedWrite {
  readonly reply: Reply;
  /** The reads that were sent after the acknowledgement, and did not return the value. */
  readonly lacking: readonly LabRead[];
}

/** More writes would make the reads wait for each other. */
export const OVERLAPPING_WRITES = 5;
/** The overlap is the cause if none of this many writes is early when it is sent alone. */
export const SINGLE_WRITES = 20;
const ROUNDS = 8;
/** After this time, no round begins. A leader may handle one write at a time. */
const MAX_MS = 15_000;

/** Uses the quorum that is in force; the higher it is, the longer an early acknowledgement can be seen. Returns null for other leaders. */
export async function findEarlyWhileOverlapping(subject: SystemUnderTest): Promise<EarlyWhileOverlapping | null> {
  const { quorum } = subject;
  if (quorum === null) return null;
  const isEarly = ({ lacking }: CheckedWrite): boolean => subject.followers.length - lacking.length < quorum;
  const together = await writeTogether(subject);
  const early = together.filter(isEarly);
  if (!provesEarly(early.length, together.length)) return null;
  let hasMessagesInFlight = true;
  for (let count = 0; count < SINGLE_WRITES; count++) {
    // Otherwise, the confirmations of the previous write could count for this one.
    if (hasMessagesInFlight) await subject.waitForMessagesInFlight();
    if (isEarly(await writeAndRead(subject))) return null;
    hasMessagesInFlight = quorum < subject.followers.length;
  }
  return { quorum, writes: together.length, early };
}

async function writeTogether(subject: SystemUnderTest): Promise<CheckedWrite[]> {
  subject.onDetail('sending writes at the same time');
  const endMs = performance.now() + MAX_MS;
  const writes: CheckedWrite[] = [];
  for (let round = 0; round < ROUNDS && performance.now() < endMs; round++)
    writes.push(...(await Promise.all(Array.from({ length: OVERLAPPING_WRITES }, () => writeAndRead(subject)))));
  return writes;
}

async function writeAndRead(subject: SystemUnderTest): Promise<CheckedWrite> {
  const { api, leader, followers } = subject;
  const key = subject.newKey('overlap');
  const value = subject.newValue();
  const reply = await api.write(leader, key, value);
  if (reply.outcome !== 'success') return { reply, lacking: [] };
  const readings = await Promise.all(followers.map((peer) => api.read(peer, key)));
  // A read that failed proves nothing.
  const answered = readings.filter(({ outcome }) => outcome === 'absent' || outcome === 'value');
  return { reply, lacking: answered.filter((reading) => !shows(reading, value)) };
}
