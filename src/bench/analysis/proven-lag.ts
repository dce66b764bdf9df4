/**
 * Completes the polls of a load with the lag that its other data prove: the leader's trace, stale reads, and the writes of a leader that
 * has never reached a follower. All times count from the beginning of the load.
 */
import type { WriteTrace } from '../../cluster/model/write-trace.ts';
import type { Ms } from '../../lib/units.ts';
import type { Sample } from '../../store/client/sample.ts';
import { knownByLag, type LagSample, lagInPart } from './lag.ts';
import type { AcknowledgedWrite } from './staleness.ts';

export interface LagPoll extends LagSample {
  /** The epoch of the leader, if it has not reached the follower yet, and so cannot report its lag. */
  readonly unreachedIn?: number | undefined;
}

/** A follower lacked a write from `fromMs` to `toMs`. The leader had that write at `writtenMs`, or earlier. */
export interface MissedWrite {
  readonly node: string;
  readonly writtenMs: Ms;
  readonly fromMs: Ms;
  readonly toMs: Ms;
}

interface LagEvidence {
  readonly polls: readonly LagPoll[];
  readonly missed: readonly MissedWrite[];
  readonly writes: readonly AcknowledgedWrite[];
  /** When each phase of the load begins, in ascending order. */
  readonly startsMs: readonly Ms[];
}

/** Returns the polls, and a further sample wherever they missed the peak of a follower in a phase. */
export function provenLag({ polls, missed, writes, startsMs }: LagEvidence): LagSample[] {
  const missedByNode = Map.groupBy(missed, ({ node }) => node);
  const samples = [...Map.groupBy(polls, ({ node }) => node)].flatMap(([node, ownPolls]) => {
    const ownMissed = missedByNode.get(node) ?? [];
    const polled = withUnreached(ownPolls, ownMissed, writes);
    const lastPollMs = ownPolls.at(-1)?.atMs ?? 0;
    const peaks = startsMs.flatMap((startMs, phase) => {
      const endMs = Math.min(lastPollMs, Math.ceil(startsMs[phase + 1] ?? Number.POSITIVE_INFINITY) - 1);
      const peak = peakBetween(Math.ceil(startMs), endMs, ownMissed);
      const polledMs = knownByLag(lagInPart(polled, startsMs, phase)).at(-1)?.lagMs ?? 0;
      return peak.lagMs > polledMs ? [{ node, ...peak }] : [];
    });
    return [...polled, ...peaks];
  });
  return samples.sort((a, b) => a.atMs - b.atMs);
}

function peakBetween(startMs: Ms, endMs: Ms, missed: readonly MissedWrite[]): { atMs: Ms; lagMs: Ms } {
  let peak = { atMs: startMs, lagMs: 0 };
  for (const { writtenMs, fromMs, toMs } of missed) {
    const atMs = Math.min(toMs, endMs);
    const lagMs = Math.round(atMs - writtenMs);
    if (atMs >= Math.max(fromMs, startMs) && lagMs > peak.lagMs) peak = { atMs: Math.round(atMs), lagMs };
  }
  return peak;
}

/** Until a leader has reached a follower, the follower lacks all writes of that leader, and those that its reads miss meanwhile. */
function withUnreached(polls: readonly LagPoll[], missed: readonly MissedWrite[], writes: readonly AcknowledgedWrite[]): LagSample[] {
  return [...Map.groupBy(polls, ({ unreachedIn }) => unreachedIn)].flatMap(([epoch, own]): LagSample[] => {
    if (epoch === undefined) return own.map(({ node, atMs, lagMs }) => ({ node, atMs, lagMs }));
    const firstMs = own[0]?.atMs ?? 0;
    const lastMs = own.at(-1)?.atMs ?? 0;
    const ofLeader = writes.filter(({ version, loss }) => version.epoch === epoch && loss === undefined);
    const meanwhile = missed.filter(({ toMs }) => firstMs <= toMs && toMs <= lastMs);
    const times = [...ofLeader.map(({ acknowledgedMs }) => acknowledgedMs), ...meanwhile.map(({ writtenMs }) => writtenMs)];
    const oldestMs = times.reduce((oldest, ms) => Math.min(oldest, ms), Number.POSITIVE_INFINITY);
    return own.map(({ node, atMs }) => {
      if (atMs <= oldestMs) return { node, atMs, lagMs: null };
      return { node, atMs, lagMs: Math.round(atMs - oldestMs), isBound: true };
    });
  });
}

interface TracedLag {
  readonly missed: readonly MissedWrite[];
  /** True if no peak can have been missed. */
  readonly isComplete: boolean;
}

/** A follower lacks each write from its admission until the follower confirms it. */
export function tracedLag(trace: readonly WriteTrace[], samples: readonly Sample[]): TracedLag {
  const admissions = new Map(trace.map(({ version, admittedAtMs }) => [version, admittedAtMs]));
  const writes = samples.filter(({ op }) => op === 'put');
  const acknowledged = writes.filter(({ ok }) => ok);
  const offsets = acknowledged.flatMap(({ version, startMs }) => {
    const admittedAtMs = admissions.get(version ?? '');
    return admittedAtMs === undefined ? [] : startMs - admittedAtMs;
  });
  if (offsets.length === 0) return { missed: [], isComplete: writes.length === 0 };
  // The write that reached the leader fastest relates the two clocks best.
  const offsetMs = offsets.reduce((greatest, ms) => Math.max(greatest, ms));
  const missed = trace.flatMap(({ admittedAtMs = 0, followers }) => {
    const writtenMs = admittedAtMs + offsetMs;
    return Object.entries(followers).flatMap(([node, { ackedMs }]) =>
      ackedMs === null ? [] : { node, writtenMs, fromMs: writtenMs, toMs: writtenMs + ackedMs },
    );
  });
  return { missed, isComplete: offsets.length === acknowledged.length };
}
