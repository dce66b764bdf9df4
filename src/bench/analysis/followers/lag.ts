/**
 * The samples of the replication lag during a load, and their peaks. proven-lag.ts computes the samples; rows, phases and charts read them.
 * A time without an observation is a gap, and never a lag of 0.
 */
import { z } from 'zod';
import type { Document } from '../../../lib/document.ts';
import { compareNodeIds } from '../../../lib/node-order.ts';
import type { Ms } from '../../../lib/units.ts';
import { partAt } from '../boundary.ts';
import type { Bound } from '../metrics/bound.ts';

/** A line of lag.ndjson without the name of its load. The descriptions appear in the manual. */
export const lagSampleSchema = z.object({
  node: z.string().describe('the follower'),
  atMs: z.number().describe('when its lag was observed, counted from the start of the whole load'),
  lagMs: z.number().nullable().describe('the age of the oldest write that it lacked; null in a gap'),
  isBound: z.literal(true).optional().describe('present if the leader had not reached the follower, so that the lag may be greater'),
  pollMs: z
    .number()
    .optional()
    .describe('by how much a peak between two polls, or after the last one, can be greater; absent if there can be none'),
  falls: z
    .array(z.object({ atMs: z.number(), fromLagMs: z.number(), toLagMs: z.number() }))
    .optional()
    .describe(
      "how the lag has fallen since the follower's previous line: a list of `atMs`, `fromLagMs` and `toLagMs`; absent unless the trace shows it",
    ),
});
export type LagSample = Document<z.infer<typeof lagSampleSchema>>;

/** The samples of each load, by the name of the load. Each list is sorted by time. */
export type LagSamples = ReadonlyMap<string, readonly LagSample[]>;

/** The greatest lag of a follower in some time; null if it was never observed. It has `poll_ms` if a peak may lie between two polls. */
export const peakLagSchema = z.object({
  node: z.string(),
  max_ms: z.number().nullable(),
  has_gaps: z.boolean(),
  poll_ms: z.number().optional(),
  /** Present if a fault kept the follower from the leader in this time. */
  away: z.enum(['down', 'paused', 'cut off']).optional(),
});
export type PeakLag = Document<z.infer<typeof peakLagSchema>>;

/** A stored load is divided into this many intervals, and further at its events. */
const INTERVALS = 200;

/** Returns the greatest lag of each follower, in the order of the nodes. */
export function peakLags(samples: readonly LagSample[]): PeakLag[] {
  const byNode = [...Map.groupBy(samples, ({ node }) => node)].sort(([a], [b]) => compareNodeIds(a, b));
  return byNode.map(([node, ofNode]) => {
    const peak = {
      node,
      max_ms: sortKnownLags(ofNode).at(-1)?.lagMs ?? null,
      has_gaps: ofNode.some(({ lagMs, isBound }) => lagMs === null || isBound),
    };
    const pollMs = ofNode[0]?.pollMs;
    return pollMs === undefined ? peak : { ...peak, poll_ms: pollMs };
  });
}

/** Returns the greatest peak, which has gaps if any follower has; undefined if no lag was observed. */
export function greatestLag(peaks: readonly PeakLag[] = []): (PeakLag & { readonly max_ms: Ms }) | undefined {
  const [greatest] = peaks.toSorted((a, b) => (b.max_ms ?? -1) - (a.max_ms ?? -1));
  if (greatest?.max_ms == null) return undefined;
  return { ...greatest, max_ms: greatest.max_ms, has_gaps: peaks.some((peak) => peak.has_gaps) };
}

/** Returns null if a greatest lag is exact. */
export function lagBound(peak: PeakLag | undefined): Bound | null {
  if (peak?.has_gaps) return { side: 'lower', doubt: 'the lag of a follower while no leader reported it' };
  if (peak?.poll_ms === undefined) return null;
  return { side: 'lower', within: peak.poll_ms, doubt: 'whether the lag passed its limit between two polls, or after the last one' };
}

/** Returns the samples of one phase or segment of a load. `startsMs` lists when each part begins, and `part` is an index into it. */
export function lagInPart(samples: readonly LagSample[], startsMs: readonly Ms[], part: number): LagSample[] {
  return samples.filter(({ atMs }) => partAt(startsMs, atMs) === part);
}

/**
 * Limits the samples of a long load. Each follower keeps its least lag, its greatest lag and one gap in each interval, so the peaks of
 * the load and of its phases stay as they were observed.
 */
export function thinLag(samples: readonly LagSample[], eventsMs: readonly Ms[]): LagSample[] {
  const intervalMs = (samples.at(-1)?.atMs ?? 0) / INTERVALS;
  const startsMs = [0, ...eventsMs].sort((a, b) => a - b);
  const groups = Map.groupBy(samples, ({ node, atMs }) => `${node} ${Math.floor(atMs / intervalMs)} ${partAt(startsMs, atMs)}`);
  const extremes = [...groups.values()].flatMap((group) => {
    const known = sortKnownLags(group);
    return [known.at(0), known.at(-1), group.find(({ lagMs }) => lagMs === null)];
  });
  const kept = new Set(extremes);
  return samples.filter((sample) => kept.has(sample));
}

/** Returns the samples outside the gaps, from the least lag to the greatest. */
export function sortKnownLags(samples: readonly LagSample[]): (LagSample & { readonly lagMs: Ms })[] {
  const known = samples.filter((sample): sample is LagSample & { lagMs: Ms } => sample.lagMs !== null);
  return known.sort((a, b) => a.lagMs - b.lagMs);
}
