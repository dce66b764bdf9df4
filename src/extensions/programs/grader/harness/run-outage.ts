/**
 * Stops followers, writes meanwhile, starts them again, and records what leader and followers show. First it stops as many as the
 * quorum allows, then one more. Four checks judge the record (checks/outage.ts); this file judges nothing.
 */

import { pollFor } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { LabRead, Reply } from '../../labs/api/client.ts';
import type { LabNode } from '../../labs/servers.ts';
import type { ProbeResult } from './calibrate.ts';
import { type Expected, type Mismatch, mapConcurrently, type SystemUnderTest } from './system-under-test.ts';

export interface Outage {
  /** The error that ended the outage early, so that all later results are missing; null if there was none. */
  readonly errorMessage: string | null;
  readonly stopped: readonly LabNode[];
  /** Writes while the quorum could be met; null if this quorum needs every follower. */
  readonly withQuorum: Attempt | null;
  /** Writes while the quorum could not be met. */
  readonly withoutQuorum: Attempt | null;
  /** The keys of those writes, as the leader and the followers that stayed up show them in the end. */
  readonly indeterminate: readonly IndeterminateKey[];
  /**
   * What the stopped followers had and lacked some time after they were started again; null if nothing was written while they were down.
   */
  readonly recovery: Recovery | null;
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
  readonly atLeader: LabRead;
  readonly atFollowers: readonly LabRead[];
}

export interface Recovery {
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
const WRITES_WITHOUT_QUORUM = 3;

export async function causeOutage(subject: SystemUnderTest, probe: ProbeResult): Promise<Outage> {
  const { followers } = subject;
  await subject.useQuorum(Math.ceil(followers.length / 2));
  const [first, second] = chooseFollowersToStop(followers, subject.quorum);
  const outage: Recording = {
    errorMessage: null,
    stopped: [...first, ...second],
    withQuorum: null,
    withoutQuorum: null,
    indeterminate: [],
    recovery: null,
  };
  try {
    await recordOutage(outage, first, subject, probe);
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    outage.errorMessage = error.message;
  } finally {
    await subject.startStopped();
  }
  return outage;
}

/**
 * Returns which followers to stop first, so that the quorum can still be met, and which ones then, so that it cannot. Those that share a
 * container stop together, so there may be none to stop first. With every follower down no quorum can be met, whatever it is.
 */
export function chooseFollowersToStop(followers: readonly LabNode[], quorum: number | null): readonly [first: LabNode[], then: LabNode[]] {
  if (quorum === null) return [[], [...followers]];
  const spare = followers.length - quorum;
  const first: LabNode[] = [];
  const second: LabNode[] = [];
  for (const together of Map.groupBy(followers, ({ name, container }) => container ?? name).values()) {
    if (first.length + together.length <= spare) first.push(...together);
    else if (first.length + second.length <= spare) second.push(...together);
  }
  return [first, second];
}

type Recording = { -readonly [Member in keyof Outage]: Outage[Member] };

/**
 * Performs the outage, and fills in `outage` step by step, so that the results before an error are kept. `first` are the followers that can
 * be down while the quorum is met.
 */
async function recordOutage(
  outage: Recording,
  first: readonly LabNode[],
  subject: SystemUnderTest,
  { lost, unreadable, split }: ProbeResult,
): Promise<void> {
  const isReadable = unreadable.length === 0 && split === undefined;
  const { api, leader, followers, quorum } = subject;
  const kept = subject.newKeys('kept', KEPT_KEYS);
  const rewritten = subject.newKeys('rewritten', REWRITTEN_KEYS);
  const deleted = api.mapping.remove === undefined ? [] : subject.newKeys('deleted', DELETED_KEYS);
  const indeterminateKey = subject.newKey('doubtful');
  const { written: before, replies: writesBefore } = await subject.writeAll([...kept, ...rewritten, ...deleted, indeterminateKey]);
  if (isReadable && lost.length === 0) await subject.pollForMismatches(before, followers, subject.pace.settleMs);

  let written: Expected = new Map();
  let writes = writesBefore;
  let deletes: readonly Reply[] = [];
  if (first.length > 0) {
    await subject.stop(first);
    subject.onDetail('writing while followers are down and the quorum can be met');
    const missed = await subject.writeAll([...subject.newKeys('missed', MISSED_KEYS), ...rewritten]);
    written = missed.written;
    writes = [...missed.replies, ...writesBefore];
    outage.withQuorum = { quorum, alive: followers.length - first.length, replies: missed.replies };
    deletes = await mapConcurrently(deleted, 4, (key) => api.remove(leader, key));
  }

  let attempts: readonly WriteWithoutQuorum[] = [];
  if (quorum !== 0) {
    await subject.stop(outage.stopped.slice(first.length));
    subject.onDetail('writing while the quorum cannot be met');
    attempts = await writeWithoutQuorum(subject, indeterminateKey, before.get(indeterminateKey) ?? null);
    outage.withoutQuorum = { quorum, alive: followers.length - outage.stopped.length, replies: attempts.map(({ reply }) => reply) };
  }

  const startedMs = performance.now();
  await subject.startStoppedAndWait();
  const gone = new Map(deleted.filter((_, index) => deletes[index]?.outcome === 'success').map((key) => [key, null]));
  const had = new Map(kept.map((key) => [key, before.get(key)]));
  if (isReadable && written.size > 0)
    outage.recovery = await watchRecovery(subject, outage.stopped, { written, had, gone, deletes, writes }, startedMs);
  const stillUp = isReadable ? followers.filter((peer) => !outage.stopped.includes(peer)) : [];
  outage.indeterminate = await Promise.all(attempts.map((write) => readBackIndeterminate(subject, stillUp, write)));
}

type WriteWithoutQuorum = Omit<IndeterminateKey, 'atLeader' | 'atFollowers'>;

/** Writes a key that has the value `before`, and then some new ones. */
async function writeWithoutQuorum(subject: SystemUnderTest, indeterminateKey: string, before: unknown): Promise<WriteWithoutQuorum[]> {
  const attempt = async (key: string, previousValue: unknown): Promise<WriteWithoutQuorum> => {
    const tried = subject.newValue();
    return { key, before: previousValue, tried, reply: await subject.api.write(subject.leader, key, tried) };
  };
  const first = await attempt(indeterminateKey, before);
  return [first, ...(await Promise.all(subject.newKeys('doubtful', WRITES_WITHOUT_QUORUM - 1).map((key) => attempt(key, null))))];
}

async function watchRecovery(
  subject: SystemUnderTest,
  stopped: readonly LabNode[],
  { written, had, gone, deletes, writes }: { written: Expected; had: Expected; gone: Expected } & Pick<Recovery, 'deletes' | 'writes'>,
  startedMs: Ms,
): Promise<Recovery> {
  subject.onDetail('waiting until the followers have caught up');
  const lacking = await subject.pollForMismatches(new Map([...written, ...had, ...gone]), stopped, subject.pace.catchUpMs);
  const waitedMs = performance.now() - startedMs;
  const lackingAmong = (expected: Expected) => lacking.filter(({ key }) => expected.has(key));
  return {
    waitedMs,
    missed: lackingAmong(written),
    forgotten: lackingAmong(had),
    undeleted: lackingAmong(gone),
    deletes,
    writes,
    counts: { missed: written.size, deleted: gone.size },
  };
}

/** Waits until the leader and the followers that stayed up agree, at most as long as replication may take. */
async function readBackIndeterminate(
  subject: SystemUnderTest,
  stillUp: readonly LabNode[],
  write: WriteWithoutQuorum,
): Promise<IndeterminateKey> {
  const { api, leader, pace } = subject;
  const readEverywhere = async () => {
    const atLeader = await api.read(leader, write.key);
    return { ...write, atLeader, atFollowers: await Promise.all(stillUp.map((peer) => api.read(peer, write.key))) };
  };
  const isSettled = ({ atLeader, atFollowers }: IndeterminateKey) => atFollowers.every((reading) => isSameReading(reading, atLeader));
  return pollFor(readEverywhere, isSettled, subject.pollOptions(pace.settleMs));
}

export function isSameReading(a: LabRead, b: LabRead): boolean {
  return a.outcome === b.outcome && JSON.stringify(a.value) === JSON.stringify(b.value);
}
