/**
 * A read is stale if a newer write of its key was acknowledged before the read was sent. A failed write makes no read stale. Neither does
 * a write before a change of the leader, because it may be lost.
 *
 * Loads and the step `stale-reads` apply this rule to their samples, afterwards.
 */

import { isNewer, versionOf } from '../../cluster/model/key-verdict.ts';
import type { Ms } from '../../lib/units.ts';
import type { DumpedRow } from '../../store/api/api.ts';
import type { Sample } from '../../store/client/sample.ts';
import type { Bound } from './bound.ts';
import { partAt } from './boundary.ts';

type Version = DumpedRow['version'];
/** A read of a missing key has no version, and is older than any write. */
const MISSING = '0.0';

type Request = Pick<Sample, 'op' | 'key' | 'ok' | 'version' | 'startMs' | 'endMs' | 'node'>;

export interface LeaderChange {
  /** When the change began, on the clock of the requests. */
  readonly atMs: Ms;
  readonly leader: string;
}

interface History {
  /** The newest version of each key that the first leader had acknowledged before these requests. */
  readonly earlier?: ReadonlyMap<string, Version>;
  /** In the order of their times. */
  readonly changes?: readonly LeaderChange[];
}

export function staleReadsAmong(requests: readonly Request[], { earlier, changes = [] }: History = {}): Set<Request> {
  const startsMs = [0, ...changes.map(({ atMs }) => atMs)];
  const successful = requests.filter(({ ok }) => ok);
  const stale = new Set<Request>();
  for (const [part, own] of Map.groupBy(successful, ({ endMs }) => partAt(startsMs, endMs))) {
    const change = changes[part - 1];
    const acknowledged = new Map(change === undefined ? earlier : []);
    for (const request of own.sort((a, b) => momentOf(a) - momentOf(b))) {
      const version = versionOf(request.version ?? MISSING);
      const newest = acknowledged.get(request.key) ?? versionOf(MISSING);
      // The old leader may acknowledge writes until the change is done.
      const isAtLeader = change === undefined || request.node === change.leader;
      if (request.op === 'put' && isAtLeader && isNewer(version, newest)) acknowledged.set(request.key, version);
      if (request.op === 'get' && isNewer(newest, version)) stale.add(request);
    }
  }
  return stale;
}

/** Returns the samples of a load, with `isStale` for each successful read. */
export function withStaleness(samples: readonly Sample[], history: History): readonly Sample[] {
  const stale = staleReadsAmong(samples, history);
  return samples.map((sample) => (sample.op === 'get' && sample.ok ? { ...sample, isStale: stale.has(sample) } : sample));
}

/** Returns undefined if no read was judged: all failed, or the run is of an older version, an existing database or a user's program. */
export function countStale(reads: readonly Pick<Sample, 'isStale'>[]): number | undefined {
  return reads.some(({ isStale }) => isStale !== undefined) ? reads.filter(({ isStale }) => isStale).length : undefined;
}

export function countUnjudged(reads: readonly Pick<Sample, 'isUnjudged'>[]): number {
  return reads.filter(({ isUnjudged }) => isUnjudged).length;
}

/** Returns null if a count of stale reads is exact. */
export function staleBound(unjudged = 0): Bound | null {
  if (unjudged === 0) return null;
  return { side: 'lower', within: unjudged, doubt: 'whether more reads were stale: some missed a write that may be lost' };
}

function momentOf({ op, startMs, endMs }: Request): Ms {
  return op === 'put' ? endMs : startMs;
}
