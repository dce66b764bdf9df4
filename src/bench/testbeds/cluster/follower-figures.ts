/** Collects the evidence on the followers of a load, and derives the staleness of each read and the lag from it. */
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import { traitsOf } from '../../../databases/traits.ts';
import type { Sample } from '../../../store/client/sample.ts';
import type { Version } from '../../../store/core/version.ts';
import { type LagSample, thinLag } from '../../analysis/lag.ts';
import { LostWrites } from '../../analysis/lost-writes.ts';
import { type MissedWrite, provenLag, tracedWrites } from '../../analysis/proven-lag.ts';
import { type AcknowledgedWrite, acknowledgedWrite, ReadJudge } from '../../analysis/staleness.ts';
import { eventTimes, leaderChanges } from '../../analysis/timeline.ts';
import { type LeaderRows, withLosses } from '../../analysis/write-survival.ts';
import type { LagObserver } from './lag-observer.ts';
import type { StepContext } from './step-context.ts';
import type { TimedLoad } from './timed-load.ts';

interface ObservedLoad {
  readonly load: TimedLoad;
  readonly firstLeader: string;
  readonly observer: LagObserver;
  readonly trace: readonly WriteTrace[];
}

interface FollowerFigures {
  /** The requests of the load, in which each successful read is judged. */
  readonly samples: readonly Sample[];
  readonly lag: readonly LagSample[];
}

/** Call it before a load with reads, which may write the keys again. `epoch` is that of the present leader. */
export async function forgetLostWrites(context: StepContext, epoch: number): Promise<void> {
  const { writtenKeys, recorder, nowMs } = context;
  const writes = writtenKeys.list();
  // Nodes that have all lost their data begin with the first epoch again.
  const hadRestart = recorder.marks.list(nowMs()).some(({ kind }) => kind === 'restart');
  const hadOtherLeader = writes.some(({ version }) => version.epoch !== epoch);
  if (hadRestart || hadOtherLeader) writtenKeys.keepSurvivors(await readLeaderRows(context, writes));
}

export async function followerFigures(context: StepContext, observed: ObservedLoad): Promise<FollowerFigures> {
  const { cluster, recorder, nowMs } = context;
  const { load, observer, trace } = observed;
  const writes = await acknowledgedWrites(context, observed);
  const reads = judgeReads(load.samples, writes);
  // The trace of a gateway has only estimates.
  const traced = tracedWrites(traitsOf(cluster.store).hasGateway ? [] : trace, load.samples);
  const startsMs = eventTimes(recorder.marks.list(nowMs()), load.beganMs);
  const polls = observer.polls(load.activeMs);
  const lag = provenLag({ polls, pollMs: observer.longestIntervalMs, missedByReads: reads.missed, traced, writes, startsMs });
  return { samples: reads.samples, lag: thinLag(lag, startsMs) };
}

function judgeReads(
  requests: readonly Sample[],
  writes: readonly AcknowledgedWrite[],
): { samples: readonly Sample[]; missed: MissedWrite[] } {
  const missed: MissedWrite[] = [];
  if (!hasReads(requests)) return { samples: requests, missed };
  const judge = new ReadJudge(writes);
  const samples = requests.map((sample): Sample => {
    if (sample.op !== 'get' || !sample.ok) return sample;
    const freshness = judge.judge(sample);
    if (freshness.kind === 'unjudged') return { ...sample, isStale: false, isUnjudged: true };
    if (freshness.kind !== 'stale') return { ...sample, isStale: false };
    missed.push({ node: sample.node ?? '', writtenMs: freshness.sinceMs, fromMs: sample.startMs, toMs: sample.startMs });
    return { ...sample, isStale: true };
  });
  return { samples, missed };
}

/** Returns the writes of the load and of earlier steps. Their losses are looked for only if a read could depend on them. */
async function acknowledgedWrites(context: StepContext, { load, firstLeader }: ObservedLoad): Promise<AcknowledgedWrite[]> {
  const { cluster, recorder, writtenKeys, nowMs } = context;
  const ofSamples = load.samples.map(acknowledgedWrite);
  const writes = [...writtenKeys.list(nowMs() - load.beganMs), ...ofSamples.filter((write) => write !== null)];
  const marks = recorder.marks.list(nowMs()).filter((mark) => mark.at_ms >= load.beganMs);
  const changes = leaderChanges(marks, load.beganMs, firstLeader);
  if (changes.length === 0 || !hasReads(load.samples)) return writes;
  // Only kvctl's own nodes continue the numbers of their writes in a new epoch.
  const lost = new Set(traitsOf(cluster.store).hasGateway ? [] : LostWrites.ofLoad(load.samples).provenByVersions());
  const replaced = new Set(load.samples.flatMap((sample, index) => (lost.has(sample) ? (ofSamples[index] ?? []) : [])));
  const doQuorumsProtect = !marks.some((mark) => mark.is_forced || mark.quorum === 0);
  return withLosses(writes, { changes, rows: await readLeaderRows(context, writes), replaced, doQuorumsProtect });
}

function hasReads(samples: readonly Sample[]): boolean {
  return samples.some(({ op }) => op === 'get');
}

async function readLeaderRows(
  { cluster: { client, leader }, signal }: StepContext,
  writes: readonly AcknowledgedWrite[],
): Promise<LeaderRows> {
  const keys = new Set(writes.map(({ key }) => key));
  const rows = new Map<string, { version: Version; isDeleted: boolean }>();
  try {
    const { batches } = await client.openDump(leader.url, signal);
    for await (const batch of batches) {
      for (const { key, version, value } of batch) if (keys.has(key)) rows.set(key, { version, isDeleted: value === null });
    }
    return rows;
  } catch {
    return null;
  }
}
