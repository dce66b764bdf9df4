/**
 * Runs after a load on a cluster: judges whether each read was stale or went back in time, and computes the replication lag of the followers from the polls of
 * the leader, the stale reads and the trace of the writes.
 */
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import { type Freeze, frozenMsBetween } from '../../../lib/delay-clock.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Sample } from '../../../store/client/sample.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { backwardReads } from '../../analysis/followers/backward-reads.ts';
import { type LagSample, thinLag } from '../../analysis/followers/lag.ts';
import { withFalls } from '../../analysis/followers/lag-falls.ts';
import { type MissedWrite, provenLag, tracedWrites } from '../../analysis/followers/proven-lag.ts';
import { type AcknowledgedWrite, ReadJudge } from '../../analysis/followers/staleness.ts';
import { eventTimes } from '../../analysis/timeline.ts';
import type { LagObserver } from './lag-observer.ts';
import type { StepContext } from './step-context.ts';
import { activeMsOf, type TimedLoad } from './timed-load.ts';

interface ObservedLoad {
  readonly load: TimedLoad;
  /** The writes of the load and of earlier steps. */
  readonly writes: readonly AcknowledgedWrite[];
  readonly observer: LagObserver;
  readonly trace: readonly WriteTrace[];
  /** By how much the lag can have grown after the last poll; null if the followers were observed until they had caught up. */
  readonly unobservedMs: Ms | null;
}

interface FollowerMetrics {
  /** The requests of the load, in which each successful read is judged. */
  readonly samples: readonly Sample[];
  readonly lag: readonly LagSample[];
}

export function measureFollowers({ cluster, recorder, nowMs }: StepContext, observed: ObservedLoad): FollowerMetrics {
  const { load, observer, trace, unobservedMs } = observed;
  const writes = skipFreezes(observed.writes, recorder.freezes, load.beganMs);
  const reads = judgeReads(load.samples, writes);
  // For a real database, the trace has only estimates, and so proves no lag.
  const traced = tracedWrites(traitsOf(cluster.store).hasGateway ? [] : trace, load.samples);
  // Events, such as a kill, divide the load into phases. `thinLag` drops samples of a long load, and keeps the peak of each phase.
  const startsMs = eventTimes(recorder.events.list(nowMs()), load.beganMs);
  const polls = observer.polls(activeMsOf(load));
  const pollMs = Math.max(observer.longestIntervalMs, Math.round(unobservedMs ?? 0));
  const coversLoad = traced.coversLoad && unobservedMs === null;
  const lag = provenLag({ polls, pollMs, missedByReads: reads.missed, traced: { ...traced, coversLoad }, writes, startsMs });
  return { samples: reads.samples, lag: withFalls(thinLag(lag, startsMs), traced.writes) };
}

/** Moves the writes of earlier steps forward by the freezes since then, because frozen time counts in no lag. */
function skipFreezes(writes: readonly AcknowledgedWrite[], freezes: readonly Freeze[], beganMs: Ms): readonly AcknowledgedWrite[] {
  return writes.map((write) => {
    const frozenMs = frozenMsBetween(freezes, beganMs + write.acknowledgedMs, beganMs);
    return frozenMs === 0 ? write : { ...write, acknowledgedMs: write.acknowledgedMs + frozenMs };
  });
}

function judgeReads(
  requests: readonly Sample[],
  writes: readonly AcknowledgedWrite[],
): { samples: readonly Sample[]; missed: MissedWrite[] } {
  const missed: MissedWrite[] = [];
  if (!requests.some(({ op }) => op === 'get')) return { samples: requests, missed };
  const judge = new ReadJudge(writes);
  const isJudged = ({ op, ok }: Sample): boolean => op === 'get' && ok;
  const backwards = backwardReads(requests.filter(isJudged));
  const samples = requests.map((request): Sample => {
    if (!isJudged(request)) return request;
    const sample: Sample = backwards.has(request) ? { ...request, isBackwards: true } : request;
    const freshness = judge.judge(sample);
    if (freshness.kind === 'unjudged') return { ...sample, isStale: false, isUnjudged: true };
    if (freshness.kind !== 'stale') return { ...sample, isStale: false };
    // The follower lacked the write from `fromMs` to `toMs`. A stale read proves that for a single moment: the start of the read.
    missed.push({ node: sample.node ?? '', writtenMs: freshness.sinceMs, fromMs: sample.startMs, toMs: sample.startMs });
    return { ...sample, isStale: true };
  });
  return { samples, missed };
}
