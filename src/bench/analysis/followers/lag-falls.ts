/**
 * Dates the falls of the lag. Two samples show that a follower has caught up, but only the trace shows when. For example, the lag is
 * 4,000 ms at 6.0 s and 50 ms at 6.5 s, and the follower has confirmed its backlog at 6.1 s: the lag fell from 4,100 ms at that moment.
 *
 * No metric reads a fall. A fall stays undated if the trace lacks a confirmation of a write in it, or does not agree with the samples.
 */
import { countBefore } from '../../../lib/bisection.ts';
import type { Ms } from '../../../lib/units.ts';
import type { LagSample } from './lag.ts';
import { POLL_TOLERANCE_MS, type TracedWrite } from './proven-lag.ts';

type Fall = NonNullable<LagSample['falls']>[number];

/** A confirmation of the oldest write that the follower lacked. From then on, the oldest one is that of `nextWrittenMs`. */
interface Advance {
  readonly atMs: Ms;
  readonly writtenMs: Ms;
  /** Infinity after the last write. */
  readonly nextWrittenMs: Ms;
}

interface FollowerTrace {
  readonly advances: readonly Advance[];
  /** When the writes without a confirmation were written, in ascending order. */
  readonly unconfirmedMs: readonly Ms[];
}

/** A backlog arrives in several batches. Confirmations within this time are one fall. */
const ONE_FALL_MS: Ms = 50;
/** Between two samples of a long load, confirmations are merged until there are at most this many falls. */
const MAX_FALLS = 10;
/** The time and the lag of a sample are each rounded to whole ms. */
const ROUNDING_MS: Ms = 1;

/** Takes the samples in the order of their times. Adds `falls` to each one whose lag is less than in the follower's previous sample. */
export function withFalls(samples: readonly LagSample[], writes: readonly TracedWrite[]): LagSample[] {
  const traces = new Map([...Map.groupBy(writes, ({ node }) => node)].map(([node, ofNode]) => [node, followerTrace(ofNode)]));
  const latest = new Map<string, LagSample>();
  return samples.map((sample) => {
    const [previous, trace] = [latest.get(sample.node), traces.get(sample.node)];
    latest.set(sample.node, sample);
    const falls = previous === undefined || trace === undefined ? [] : fallsBetween(previous, sample, trace);
    return falls.length === 0 ? sample : { ...sample, falls };
  });
}

function followerTrace(writes: readonly TracedWrite[]): FollowerTrace {
  const awaited: Omit<Advance, 'nextWrittenMs'>[] = [];
  const unconfirmedMs: Ms[] = [];
  for (const { writtenMs, confirmedMs } of writes.toSorted((a, b) => a.writtenMs - b.writtenMs)) {
    if (confirmedMs === null) unconfirmedMs.push(writtenMs);
    // A write that has overtaken an older one is never the oldest that the follower lacks.
    else if (confirmedMs > (awaited.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY)) awaited.push({ atMs: confirmedMs, writtenMs });
  }
  const advances = awaited.map((each, index) => ({ ...each, nextWrittenMs: awaited[index + 1]?.writtenMs ?? Number.POSITIVE_INFINITY }));
  return { advances, unconfirmedMs };
}

function fallsBetween(before: LagSample, after: LagSample, { advances, unconfirmedMs }: FollowerTrace): Fall[] {
  if (before.lagMs === null || after.lagMs === null || after.lagMs >= before.lagMs) return [];
  // The lag of a sample dates the oldest write that the follower lacked then.
  const [oldestBeforeMs, oldestAfterMs] = [before.atMs - before.lagMs, after.atMs - after.lagMs];
  const unconfirmed = unconfirmedMs[countBefore(unconfirmedMs, (ms) => ms >= oldestBeforeMs - POLL_TOLERANCE_MS)];
  if (unconfirmed !== undefined && unconfirmed < oldestAfterMs - POLL_TOLERANCE_MS) return [];
  const between = advances.slice(
    countBefore(advances, ({ nextWrittenMs }) => nextWrittenMs > oldestBeforeMs + ROUNDING_MS),
    countBefore(advances, ({ atMs }) => atMs > after.atMs),
  );
  if (between[0] === undefined || Math.abs(between[0].writtenMs - oldestBeforeMs) > POLL_TOLERANCE_MS) return [];

  const mergedMs = Math.max(ONE_FALL_MS, (after.atMs - before.atMs) / MAX_FALLS);
  const falls: Fall[] = [];
  for (const { atMs, writtenMs, nextWrittenMs } of between) {
    const last = falls.at(-1);
    const leastMs = last?.toLagMs ?? before.lagMs;
    if (leastMs <= after.lagMs) break;
    const toLagMs = Math.round(Math.max(0, atMs - nextWrittenMs));
    if (toLagMs >= leastMs) continue;
    if (last !== undefined && atMs - last.atMs <= mergedMs) falls[falls.length - 1] = { ...last, toLagMs };
    // A poll is dated when its response arrives, which can be after a confirmation that it does not know yet.
    else falls.push({ atMs: Math.max(before.atMs, Math.round(atMs)), fromLagMs: Math.round(atMs - writtenMs), toLagMs });
  }
  return falls;
}
