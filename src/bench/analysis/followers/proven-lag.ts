/**
 * Computes the lag of the followers in each phase of a load. All times count from the beginning of the load.
 *
 * Polls of the leader can miss a peak, so stale reads and the leader's trace count as evidence, too. Each proves that a follower lacked a
 * write for some time. For example, a write was acknowledged at 1,000 ms, and a read that was sent at 1,300 ms missed it: the lag was at
 * least 300 ms. The lag of a phase is the greatest that is proven in it. It is exact if the evidence is complete (`isComplete`), and
 * otherwise a lower bound.
 *
 * A *poll* asks the leader for the present lag of its followers.
 */
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Sample } from '../../../store/client/sample.ts';
import { type LagSample, lagInPart, sortKnownLags } from './lag.ts';
import type { AcknowledgedWrite } from './staleness.ts';

export interface LagPoll extends LagSample {
  /** Set if the leader has not reached the follower yet, and so cannot report its lag. The number is the epoch of that leader. */
  readonly unreachedIn?: number | undefined;
}

/** A follower lacked a write from `fromMs` to `toMs`. The leader had that write at `writtenMs`, or earlier. */
export interface MissedWrite {
  readonly node: string;
  readonly writtenMs: Ms;
  readonly fromMs: Ms;
  readonly toMs: Ms;
  /** True if the follower may have lacked an older write, too. */
  readonly isBound?: true | undefined;
}

/** A write of the trace, for one follower. */
export interface TracedWrite {
  readonly node: string;
  readonly writtenMs: Ms;
  /** Null if the trace has no confirmation, because the follower still lacks the write, or got it by catching up. */
  readonly confirmedMs: Ms | null;
}

interface Traced {
  readonly writes: readonly TracedWrite[];
  /** True if the trace has every write of the load. */
  readonly coversLoad: boolean;
}

interface LagEvidence {
  readonly polls: readonly LagPoll[];
  /** The longest time between two polls. */
  readonly pollMs: Ms;
  /** What the stale reads have missed. */
  readonly missedByReads: readonly MissedWrite[];
  readonly traced: Traced;
  readonly writes: readonly AcknowledgedWrite[];
  /** When each phase of the load begins, in ascending order. */
  readonly startsMs: readonly Ms[];
}

/** A poll is dated when its response arrives. So the time of a write that follows from a poll may be this much later than in the trace. */
export const POLL_TOLERANCE_MS: Ms = 100;

/** Returns the polls, and a further sample wherever they missed the peak of a follower in a phase. */
export function provenLag({ polls, pollMs, missedByReads, traced, writes, startsMs }: LagEvidence): LagSample[] {
  const missedByNode = Map.groupBy([...missedByReads, ...traced.writes.flatMap(missedUntilConfirmed)], ({ node }) => node);
  const samples = [...Map.groupBy(polls, ({ node }) => node)].flatMap(([node, pollsOfNode]) => {
    const missedByThisNode = missedByNode.get(node) ?? [];
    const polled = fillUnreachedPolls(pollsOfNode, missedByThisNode, writes);
    const missed = [...missedByThisNode, ...polled.flatMap(missedBeforePoll)];
    const lastPollMs = pollsOfNode.at(-1)?.atMs ?? 0;
    const peaks = startsMs.flatMap((startMs, phase) => {
      // A phase ends 1 ms before the next one begins, and at the last poll at the latest.
      const nextStartMs = startsMs[phase + 1] ?? Number.POSITIVE_INFINITY;
      const endMs = Math.min(lastPollMs, Math.ceil(nextStartMs) - 1);
      const peak = peakBetween(Math.ceil(startMs), endMs, missed);
      const pollsOfPhase = lagInPart(polled, startsMs, phase);
      const greatestPolledMs = sortKnownLags(pollsOfPhase).at(-1)?.lagMs ?? 0;
      return peak.lagMs > greatestPolledMs ? [{ node, ...peak }] : [];
    });
    return [...polled, ...peaks];
  });
  samples.sort((a, b) => a.atMs - b.atMs);
  // A sample has `pollMs` only if a greater lag may lie between two polls. That marks the peak as a lower bound.
  return isComplete(traced, samples) ? samples : samples.map((sample) => ({ ...sample, pollMs }));
}

/**
 * The evidence is complete if it shows for every write how long each follower lacked it: until its confirmation, or until the follower
 * was last observed. Otherwise, a peak may lie between two polls.
 */
function isComplete({ writes, coversLoad }: Traced, samples: readonly LagSample[]): boolean {
  const lastByNode = new Map(samples.map((sample) => [sample.node, sample]));
  const isLackedToTheEnd = ({ node, writtenMs }: TracedWrite): boolean => {
    const last = lastByNode.get(node);
    // The lag of the last sample dates the oldest write that the follower still lacked. It covers this write unless this write is older.
    return last !== undefined && missedBeforePoll(last).some((oldest) => oldest.writtenMs <= writtenMs + POLL_TOLERANCE_MS);
  };
  return coversLoad && writes.every((write) => write.confirmedMs !== null || isLackedToTheEnd(write));
}

function missedUntilConfirmed({ node, writtenMs, confirmedMs }: TracedWrite): MissedWrite[] {
  return confirmedMs === null ? [] : [{ node, writtenMs, fromMs: writtenMs, toMs: confirmedMs }];
}

/** A follower with a lag has lacked its oldest missing write ever since that was written. */
function missedBeforePoll({ node, atMs, lagMs, isBound }: LagSample): MissedWrite[] {
  if (lagMs === null || lagMs === 0) return [];
  const writtenMs = atMs - lagMs;
  return [{ node, writtenMs, fromMs: writtenMs, toMs: atMs, isBound }];
}

type Peak = Pick<LagSample, 'atMs' | 'isBound'> & { readonly lagMs: Ms };

/** Returns the greatest lag that the missed writes prove between two times. */
function peakBetween(startMs: Ms, endMs: Ms, missed: readonly MissedWrite[]): Peak {
  let peak: Peak = { atMs: startMs, lagMs: 0 };
  for (const { writtenMs, fromMs, toMs, isBound } of missed) {
    // The lag grows while a write is missing, so it is greatest at the last moment of the period at which that is proven.
    const atMs = Math.min(toMs, endMs);
    const lagMs = Math.round(atMs - writtenMs);
    const isInPeriod = atMs >= Math.max(fromMs, startMs);
    if (isInPeriod && lagMs > peak.lagMs) {
      peak = { atMs: Math.round(atMs), lagMs };
      if (isBound) peak = { ...peak, isBound };
    }
  }
  return peak;
}

/**
 * Gives a lag to the polls of a new leader that has not reached the follower yet, and so reports none. The follower lacks all writes of
 * that leader, and those that its reads miss meanwhile. The age of the oldest of them is a lower bound of the lag.
 */
function fillUnreachedPolls(polls: readonly LagPoll[], missed: readonly MissedWrite[], writes: readonly AcknowledgedWrite[]): LagSample[] {
  return [...Map.groupBy(polls, ({ unreachedIn }) => unreachedIn)].flatMap(([epoch, group]): LagSample[] => {
    const hasReachedFollower = epoch === undefined;
    if (hasReachedFollower) return group.map(({ node, atMs, lagMs }) => ({ node, atMs, lagMs }));
    const firstPollMs = group[0]?.atMs ?? 0;
    const lastPollMs = group.at(-1)?.atMs ?? 0;
    // A write with a `loss` is or may be lost. It proves no lag, because the leader itself may no longer have it.
    const writesOfLeader = writes.filter(({ version, loss }) => version.epoch === epoch && loss === undefined);
    const meanwhile = missed.filter(({ toMs }) => firstPollMs <= toMs && toMs <= lastPollMs);
    const times = [...writesOfLeader.map(({ acknowledgedMs }) => acknowledgedMs), ...meanwhile.map(({ writtenMs }) => writtenMs)];
    const oldestLackedMs = times.reduce((oldest, ms) => Math.min(oldest, ms), Number.POSITIVE_INFINITY);
    return group.map(({ node, atMs }) => {
      // Until the follower provably lacks a write, its lag stays unknown.
      if (atMs <= oldestLackedMs) return { node, atMs, lagMs: null };
      return { node, atMs, lagMs: Math.round(atMs - oldestLackedMs), isBound: true };
    });
  });
}

/** Moves the writes of the trace to the clock of the load. */
export function tracedWrites(trace: readonly WriteTrace[], samples: readonly Sample[]): Traced {
  const admissions = new Map(trace.map(({ version, admittedAtMs }) => [version, admittedAtMs]));
  const writes = samples.filter(({ op }) => op === 'put');
  const acknowledged = writes.filter(({ ok }) => ok);
  const offsets = acknowledged.flatMap(({ version, startMs }) => {
    const admittedAtMs = admissions.get(version ?? '');
    return admittedAtMs === undefined ? [] : startMs - admittedAtMs;
  });
  if (offsets.length === 0) return { writes: [], coversLoad: writes.length === 0 };
  // Each offset is the true difference of the two clocks minus the time that the write took to reach the leader. So the greatest offset,
  // which is that of the fastest write, is closest to the true difference.
  const offsetMs = offsets.reduce((greatest, ms) => Math.max(greatest, ms));
  const traced = trace.flatMap(({ admittedAtMs = 0, followers }) => {
    const writtenMs = admittedAtMs + offsetMs;
    return Object.entries(followers).map(([node, { ackedMs }]) => {
      const confirmedMs = ackedMs === null ? null : writtenMs + ackedMs;
      return { node, writtenMs, confirmedMs };
    });
  });
  return { writes: traced, coversLoad: offsets.length === acknowledged.length };
}
