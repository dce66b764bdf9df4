/**
 * Stops followers, writes meanwhile, starts them again, and records what leader and followers show. First it stops as many as the
 * quorum allows, then one more. Four checks judge the record (checks/outage.ts); this file judges nothing.
 */

import { pollFor } from '../../io/wait.ts';
import type { Reading, Reply } from '../../labs/api/client.ts';
import type { LabNode } from '../../labs/servers.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';
import type { ProbeResult } from './calibrate.ts';
import { type Expected, type Mismatch, mapConcurrently, type SystemUnderTest } from './system-under-test.ts';

export interface Outage {
  /** What could not be done, so that all later results are missing; null if everything worked. */
  readonly trouble: string | null;
  readonly stopped: readonly LabNode[];
  /** Writes while the quorum could be met; null if this quorum needs every follower. */
  readonly met: Attempt | null;
  /** Writes while the quorum could not be met. */
  readonly unmet: Attempt | null;
  /** The keys of those writes, as the leader and the followers that stayed up show them in the end. */
  readonly doubtful: readonly IndeterminateKey[];
  /**
   * What the stopped followers had and lacked some time after they were started again; null if nothing was written while they were down.
   */
  readonly return: ReturnOfNodes | null;
}

export interface Attempt {
  /** null if the quorum is not known. */
  readonly quorum: number | null;
  /** How many followers were up. */
  readonly alive: number;
  readonly replies: readonly Reply[];
}

export interface IndeterminateKey {
  readonly key: string;
  /** The value before the write; null if there was none. */
  readonly before: unknown;
  readonly tried: unknown;
  readonly reply: Reply;
  /** What the leader and the followers that stayed up show in the end. */
  readonly atLeader: Reading;
  readonly atFollowers: readonly Reading[];
}

export interface ReturnOfNodes {
  /** How long after the start command the last of them had everything, or how long that was waited for. */
  readonly waitedMs: Ms;
  /** Missing copies of what was written while they were down. */
  readonly missed: readonly Mismatch[];
  /** Missing copies of what they had before. */
  readonly forgotten: readonly Mismatch[];
  /** Copies that they still had of keys that were deleted while they were down. */
  readonly undeleted: readonly Mismatch[];
  readonly deletes: readonly Reply[];
  /** The writes of what they missed, and of what they had before. */
  readonly writes: readonly Reply[];
  /** How many keys were written and deleted while they were down. */
  readonly counts: { readonly missed: number; readonly deleted: number };
}

const KEPT_KEYS = 4;
const MISSED_KEYS = 8;
const REWRITTEN_KEYS = 4;
const DELETED_KEYS = 3;
/**
 * How many writes are tried without a quorum. The first is sent alone, because a server that gives up on its quorum after
 * one time-out would answer the next ones with success.
 */
const UNMET_WRITES = 3;

export async function causeOutage(subject: SystemUnderTest, probe: ProbeResult): Promise<Outage> {
  const { followers } = subject;
  await subject.useQuorum(Math.ceil(followers.length / 2));
  const [first, then] = whomToStop(followers, subject.quorum);
  const outage: Recording = { trouble: null, stopped: [...first, ...then], met: null, unmet: null, doubtful: [], return: null };
  try {
    await carryOut(outage, first, subject, probe);
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    outage.trouble = error.message;
  } finally {
    await subject.startStopped();
  }
  return outage;
}

/**
 * Returns which followers to stop first, so that the quorum can still be met, and which ones then, so that it cannot. Those that share a
 * container stop together, so there may be none to stop first. With every follower down no quorum can be met, whatever it is.
 */
export function whomToStop(followers: readonly LabNode[], quorum: number | null): readonly [first: LabNode[], then: LabNode[]] {
  if (quorum === null) return [[], [...followers]];
  const spare = followers.length - quorum;
  const [first, then]: [LabNode[], LabNode[]] = [[], []];
  for (const together of Map.groupBy(followers, ({ name, container }) => container ?? name).values()) {
    if (first.length + together.length <= spare) first.push(...together);
    else if (first.length + then.length <= spare) then.push(...together);
  }
  return [first, then];
}

type Recording = { -readonly [Member in keyof Outage]: Outage[Member] };

/** `first` are the followers that can be down while the quorum is met. */
async function carryOut(
  outage: Recording,
  first: readonly LabNode[],
  subject: SystemUnderTest,
  { lost, unreadable }: ProbeResult,
): Promise<void> {
  const isReadable = unreadable.length === 0;
  const { api, leader, followers, quorum } = subject;
  const kept = subject.keys('kept', KEPT_KEYS);
  const rewritten = subject.keys('rewritten', REWRITTEN_KEYS);
  const deleted = api.mapping.remove === undefined ? [] : subject.keys('deleted', DELETED_KEYS);
  const unmetKey = subject.key('doubtful');
  const { written: before, replies: writesBefore } = await subject.writeAll([...kept, ...rewritten, ...deleted, unmetKey]);
  if (isReadable && lost.length === 0) await subject.mismatches(before, followers, subject.pace.settleMs);

  let written: Expected = new Map();
  let writes = writesBefore;
  let deletes: readonly Reply[] = [];
  if (first.length > 0) {
    await subject.stop(first);
    subject.onDetail('writing while followers are down and the quorum can be met');
    const missed = await subject.writeAll([...subject.keys('missed', MISSED_KEYS), ...rewritten]);
    written = missed.written;
    writes = [...missed.replies, ...writesBefore];
    outage.met = { quorum, alive: followers.length - first.length, replies: missed.replies };
    deletes = await mapConcurrently(deleted, 4, (key) => api.remove(leader, key));
  }

  let attempts: readonly UnmetWrite[] = [];
  if (quorum !== 0) {
    await subject.stop(outage.stopped.slice(first.length));
    subject.onDetail('writing while the quorum cannot be met');
    attempts = await writeUnmet(subject, unmetKey, before.get(unmetKey) ?? null);
    outage.unmet = { quorum, alive: followers.length - outage.stopped.length, replies: attempts.map(({ reply }) => reply) };
  }

  const startedMs = performance.now();
  await subject.start();
  const gone = new Map(deleted.filter((_, index) => deletes[index]?.outcome === 'success').map((key) => [key, null]));
  const had = new Map(kept.map((key) => [key, before.get(key)]));
  if (isReadable && written.size > 0)
    outage.return = await watchReturn(subject, outage.stopped, { written, had, gone, deletes, writes }, startedMs);
  const stayed = isReadable ? followers.filter((peer) => !outage.stopped.includes(peer)) : [];
  outage.doubtful = await Promise.all(attempts.map((write) => readBackUnmet(subject, stayed, write)));
}

type UnmetWrite = Omit<IndeterminateKey, 'atLeader' | 'atFollowers'>;

/** Writes a key that has the value `before`, and then some new ones. */
async function writeUnmet(subject: SystemUnderTest, unmetKey: string, before: unknown): Promise<UnmetWrite[]> {
  const attempt = async (key: string, was: unknown): Promise<UnmetWrite> => {
    const tried = subject.value();
    return { key, before: was, tried, reply: await subject.api.write(subject.leader, key, tried) };
  };
  const first = await attempt(unmetKey, before);
  return [first, ...(await Promise.all(subject.keys('doubtful', UNMET_WRITES - 1).map((key) => attempt(key, null))))];
}

async function watchReturn(
  subject: SystemUnderTest,
  stopped: readonly LabNode[],
  { written, had, gone, deletes, writes }: { written: Expected; had: Expected; gone: Expected } & Pick<ReturnOfNodes, 'deletes' | 'writes'>,
  startedMs: Ms,
): Promise<ReturnOfNodes> {
  subject.onDetail('waiting until the followers have caught up');
  const lacking = await subject.mismatches(new Map([...written, ...had, ...gone]), stopped, subject.pace.catchUpMs);
  const waitedMs = performance.now() - startedMs;
  const of = (expected: Expected) => lacking.filter(({ key }) => expected.has(key));
  return {
    waitedMs,
    missed: of(written),
    forgotten: of(had),
    undeleted: of(gone),
    deletes,
    writes,
    counts: { missed: written.size, deleted: gone.size },
  };
}

/** Waits until the leader and the followers that stayed up agree, at most as long as replication may take. */
async function readBackUnmet(subject: SystemUnderTest, stayed: readonly LabNode[], write: UnmetWrite): Promise<IndeterminateKey> {
  const { api, leader, pace } = subject;
  const look = async () => {
    const atLeader = await api.read(leader, write.key);
    return { ...write, atLeader, atFollowers: await Promise.all(stayed.map((peer) => api.read(peer, write.key))) };
  };
  const isSettled = ({ atLeader, atFollowers }: IndeterminateKey) => atFollowers.every((reading) => isSame(reading, atLeader));
  return pollFor(look, isSettled, subject.pollOptions(pace.settleMs));
}

export function isSame(a: Reading, b: Reading): boolean {
  return a.outcome === b.outcome && JSON.stringify(a.value) === JSON.stringify(b.value);
}
