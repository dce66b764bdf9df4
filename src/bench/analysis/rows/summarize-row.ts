/**
 * Computes one row of a benchmark's table from the requests of one quorum and the leader's trace of them.
 *
 * The floor of a write with quorum k is the k-th smallest of the delays that were drawn for it: no system could have acknowledged it
 * sooner.
 * Its overhead is the latency minus the floor: what the software and the machine took.
 */

import type { ParityTotals } from '../../../cluster/model/parity-schema.ts';
import { replicationTimes, type WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { Distribution } from '../../../lib/distribution.ts';
import { compareNodeIds } from '../../../lib/node-order.ts';
import { percentile } from '../../../lib/quantile.ts';
import type { Ms } from '../../../lib/units.ts';
import { latencyOf, measured, type Sample } from '../../../store/client/sample.ts';
import { expectedKth } from '../../stats/order-statistic.ts';
import { lockWait } from '../../stats/row-locks.ts';
import { type LatencySummary, mean, summarise } from '../../stats/statistics.ts';
import { type LagSample, peakLags } from '../followers/lag.ts';
import { reorderingOf } from '../followers/reordering.ts';
import { countStale, countUnjudged } from '../followers/staleness.ts';
import { awaitedFollower } from '../quorums/slow-follower.ts';
import type { ReadResult, RowValues } from '../schemas/result-schema.ts';
import { longestGap } from '../write-outage.ts';
import type { Caveat } from './caveats.ts';
import { correlatedInterval, isMostlyRampDown } from './method-limits.ts';
import { judgeRow, LATENCY_PERCENTILES, thinFields } from './row-reliability.ts';
import { toleratedOutagesIn } from './row-values.ts';

interface RowInput {
  /** The name of the row, for example `quorum=3`. */
  readonly row: string;
  readonly quorum: number;
  /** The same as `distributions`, in the notation of --delay. */
  readonly delay: string;
  /** Beginning of the load, counted from the beginning of the run. */
  readonly beganMs: Ms;
  /** All requests, including those of the warm-up, which are not counted. */
  readonly samples: readonly Sample[];
  /** The planned share of reads. With 1, the load plans no write. */
  readonly readShare?: number;
  /** Trace of all writes, including those of the warm-up, read when the followers had caught up: it has late acks as well. */
  readonly trace: readonly WriteTrace[];
  /** Absent if the lag of the followers was not observed. */
  readonly lag?: readonly LagSample[];
  /** True if the trace is that of kvctl's own store, whose messages can overtake each other. */
  readonly hasOwnTrace?: boolean;
  /** Distribution of the delay of each follower that was up when the load began. */
  readonly distributions: readonly Distribution[];
  readonly followersUp: readonly string[];
  /** False if quorum, network or followers were changed during the load, so that no single model fits the row. */
  readonly isSteady: boolean;
  /** When the planned actions were due, counted from `beganMs`. */
  readonly actionsMs?: readonly Ms[];
  /** What else makes the row unreliable, such as a change by another user during the load. */
  readonly changes?: readonly Caveat[];
  /** True if messages were lost or a disk was slowed: the model has one network delay per follower, and neither of these. */
  readonly isBeyondModel: boolean;
  readonly parityAtLastAck: ParityTotals;
  readonly cutOff?: RowValues['cut_off'];
  readonly parityMethod?: RowValues['parity_method'];
  /** Time from the last answer until all replicas were equal; null if that took too long. */
  readonly settleMs: Ms | null;
  readonly reachableSettleMs?: number | undefined;
  /** Share of the time in which the event loop of the load generator was busy, 0 to 1. */
  readonly generatorBusy: number;
  /** The same for the leader; null if it could not be asked. */
  readonly leaderBusy: number | null;
  /** Share of this machine's processors that other programs took; null if it is not known. */
  readonly othersBusy: number | null;
  /** See `judgeRow`. */
  readonly slowDisk?: Caveat | null;
  /** The longest time in which the load generator did not run at all. */
  readonly longestStallMs: Ms;
  /** Time from the first intended start to the last answer, without the warm-up. */
  readonly elapsedMs: Ms;
  /** Time during which an open loop sent requests; null for a closed loop. */
  readonly offeredMs: Ms | null;
  /** Number of writes in flight on a database that locks rows; absent without locks, and where that number changes. */
  readonly lockedInFlight?: number;
  /** The leaders during the load, in order, and the number of acknowledged writes that were lost; absent if that was not checked. */
  readonly leaders?: readonly string[] | undefined;
  readonly hasNewLeader?: boolean;
  readonly losses?: Pick<RowValues, 'lost' | 'lost_unprotected'>;
  /** Number of requests of an open loop that were due but never sent, because too many waited for their answers. */
  readonly dropped: number;
}

export function summarizeRow(run: RowInput): RowValues {
  const writes = measured(run.samples, 'put');
  const acknowledged = writes.filter((sample) => sample.ok).sort((a, b) => a.startMs - b.startMs);
  const latencies = acknowledged.map(latencyOf);
  const latency = summarise(latencies);
  const isRampDown = run.isSteady && run.offeredMs === null && acknowledged.length === writes.length && isMostlyRampDown(run.samples);
  const floors = floorsOf(run, acknowledged);
  const hasOverhead = run.isSteady && !run.isBeyondModel;
  const overhead = hasOverhead ? summarise(floors.map(({ sample, floorMs }) => latencyOf(sample) - floorMs)) : null;
  const measuredTrace = withoutWarmUp(run.trace, run.samples);
  // The trace is that of the last leader, so it lacks the writes before a change.
  const replication = replicationTimes(run.hasNewLeader ? [] : measuredTrace);
  const replicated = summarise(replication.ackedMs);
  const gap = longestGap(writes, run.actionsMs);
  const reordering = run.hasOwnTrace ? reorderingOf(run.samples, run.trace) : undefined;
  const failures = writes.filter((sample) => !sample.ok);
  const failuresByCode = Map.groupBy(failures, ({ error }) => error ?? 'unknown');
  const messages = [...failuresByCode].flatMap(([code, failed]) => {
    const message = failed.find(({ serverMessage }) => serverMessage !== undefined)?.serverMessage;
    return message === undefined ? [] : [[code, message] as const];
  });
  const cutOff = run.cutOff ? { cut_off: run.cutOff } : {};
  const figures = {
    quorum: run.quorum,
    ...requestCounts(writes),
    dropped: run.dropped,
    model_ms: modelLatencyMs(run),
    overhead_ms: overhead === null ? null : { mean: overhead.mean, p99: overhead.p99 },
    ...estimateRowLockWait(run, writes, floors),
    generator_busy: run.generatorBusy,
    leader_busy: run.leaderBusy,
    others_busy: run.othersBusy,
    still_ms: run.longestStallMs,
    errors: Object.fromEntries([...failuresByCode].map(([code, failed]) => [code, failed.length])),
    ...(messages.length > 0 && { server_messages: Object.fromEntries(messages) }),
  };
  const inFlight = run.offeredMs === null ? latencies.reduce((sum, ms) => sum + ms, 0) / run.elapsedMs : null;
  const reliability = judgeRow({ ...figures, inFlight, plansOnlyReads: run.readShare === 1 }, run.changes, run.slowDisk);
  // A fault during the load makes slow writes follow each other by design, and an unreliable mean already has its note.
  const isOrdinary = run.isSteady && reliability.verdict === 'ok';
  const correlated = isOrdinary ? correlatedInterval(latencies, latency?.ci95 ?? null) : null;
  return {
    row: run.row,
    delay: run.delay,
    began_ms: run.beganMs,
    ended_ms: run.beganMs + run.elapsedMs,
    ...figures,
    ...reliability,
    ...latencyFields(latency),
    ci95_ms: latency?.ci95 ?? null,
    ...correlated,
    ...(isRampDown && { is_ramp_down: true }),
    max_latency_ms: latency?.max ?? null,
    writes_per_s: throughputOf(run, acknowledged),
    gap: gap === null ? null : { ...gap, at_ms: run.beganMs + gap.at_ms },
    ...(run.leaders === undefined ? {} : { leaders: run.leaders }),
    ...run.losses,
    floor_ms: floors.length === 0 ? null : mean(floors.map(({ floorMs }) => floorMs)),
    replication_ms:
      replicated === null ? null : { mean: replicated.mean, median: replicated.median, p95: replicated.p95, p99: replicated.p99 },
    ...(run.trace.length === 0 ? {} : { waited_for: awaitedFollower(measuredTrace, run.quorum) }),
    ...(reordering && { reordering }),
    parity_at_last_ack: run.parityAtLastAck,
    ...(run.parityMethod === undefined ? {} : { parity_method: run.parityMethod }),
    ...cutOff,
    // The number of followers that may be down while writes still succeed.
    may_be_away: toleratedOutagesIn({ quorum: run.quorum, parity_at_last_ack: run.parityAtLastAck, ...cutOff }),
    settle_ms: run.settleMs,
    ...(run.reachableSettleMs !== undefined && { reachable_settle_ms: run.reachableSettleMs }),
    // The names of the percentiles that rest on too few samples to be reliable.
    thin: [
      ...thinFields(LATENCY_PERCENTILES, latency?.n),
      ...thinFields({ 'overhead_ms.p99': 99 }, overhead?.n),
      ...thinFields({ 'replication_ms.median': 50, 'replication_ms.p95': 95, 'replication_ms.p99': 99 }, replicated?.n),
    ],
    unreplicated: failures.filter(({ isUnreplicated }) => isUnreplicated).length,
    replication_samples: replication.ackedMs.length,
    replication_unacked: replication.unacked,
    ...summarizeReads(run.samples),
    ...(run.lag && { lag: peakLags(run.lag) }),
  };
}

/**
 * Returns the successful writes per second. In an open loop the wait for the last answers is not counted, because it would make the rate
 * of a short load too low: the time ends with the last request or, if the cluster fell behind, when the last write would have been answered
 * without its simulated delay.
 */
function throughputOf({ elapsedMs, offeredMs }: RowInput, acknowledged: readonly Sample[]): number {
  const servedMs = () => acknowledged.reduce((last, { endMs, floorMs }) => Math.max(last, endMs - (floorMs ?? 0)), 0);
  const periodMs = offeredMs === null ? elapsedMs : Math.max(offeredMs, servedMs());
  return periodMs > 0 ? (acknowledged.length / periodMs) * 1000 : 0;
}

function summarizeReads(samples: readonly Sample[]): Pick<RowValues, 'reads' | 'reads_by_node'> {
  const reads = measured(samples, 'get');
  if (reads.length === 0) return { reads: null };
  const groups = [...Map.groupBy(reads, ({ node }) => node)];
  const byNode = groups.flatMap(([node, own]) => (node === undefined ? [] : { node, ...readFigures(own) }));
  byNode.sort((a, b) => compareNodeIds(a.node, b.node));
  return { reads: readFigures(reads), ...(byNode.length > 0 && { reads_by_node: byNode }) };
}

function readFigures(reads: readonly Sample[]): ReadResult {
  const latency = summarise(reads.filter((sample) => sample.ok).map(latencyOf));
  const stale = countStale(reads);
  const spanMs = reads.reduce((last, { intendedMs }) => Math.max(last, intendedMs), 0);
  const unjudged = countUnjudged(reads);
  const withoutValue = reads.filter(({ version, isStale, isUnjudged }) => version === null && isStale === false && !isUnjudged).length;
  return {
    ...requestCounts(reads),
    ...latencyFields(latency),
    ...(stale !== undefined && { stale, span_ms: spanMs, without_value: withoutValue }),
    ...(unjudged > 0 && { unjudged }),
  };
}

function requestCounts(samples: readonly Sample[]): Pick<RowValues, 'requests' | 'successes' | 'fails' | 'suspended_fails'> {
  const successes = samples.filter((sample) => sample.ok).length;
  const suspended = samples.filter((sample) => sample.wasSuspended).length;
  return { requests: samples.length, successes, fails: samples.length - successes, ...(suspended > 0 && { suspended_fails: suspended }) };
}

function latencyFields(latency: LatencySummary | null): Record<keyof typeof LATENCY_PERCENTILES | 'avg_latency_ms', number | null> {
  return {
    avg_latency_ms: latency?.mean ?? null,
    median_latency_ms: latency?.median ?? null,
    p95_latency_ms: latency?.p95 ?? null,
    p99_latency_ms: latency?.p99 ?? null,
    p999_latency_ms: latency?.p999 ?? null,
  };
}

/**
 * Estimates how long writes waited for row locks. A write without contention takes the simulated delays plus the database's overhead,
 * for which the 10th percentile of all overheads is used.
 */
function estimateRowLockWait(run: RowInput, writes: readonly Sample[], floors: readonly Floor[]): Pick<RowValues, 'row_locks_ms'> {
  const modelMs = modelLatencyMs(run);
  if (run.lockedInFlight === undefined || modelMs === null || floors.length === 0) return {};
  const overheads = floors.map(({ sample, floorMs }) => latencyOf(sample) - floorMs).sort((a, b) => a - b);
  const keys = writes.toSorted((a, b) => a.startMs - b.startMs).map(({ key }) => key);
  return { row_locks_ms: lockWait({ keys, inFlight: run.lockedInFlight, writeMs: modelMs + percentile(overheads, 10) }) };
}

/** Returns the mean latency that the delays predict; null if the model does not apply. */
function modelLatencyMs({ quorum, distributions, isBeyondModel, isSteady }: RowInput): Ms | null {
  return isBeyondModel || !isSteady || quorum > distributions.length ? null : expectedKth(distributions, quorum);
}

interface Floor {
  readonly sample: Sample;
  readonly floorMs: Ms;
}

function floorsOf(run: RowInput, acknowledged: readonly Sample[]): Floor[] {
  return withFloors(acknowledged, run).flatMap((sample) => (sample.floorMs === null ? [] : [{ sample, floorMs: sample.floorMs }]));
}

/**
 * Returns the requests with their floors. The leader's floor counts all followers. If some were down, it is computed again from
 * the trace, over those that could acknowledge the write.
 */
export function withFloors(
  samples: readonly Sample[],
  { trace, followersUp, isSteady }: Pick<RowInput, 'trace' | 'followersUp' | 'isSteady'>,
): readonly Sample[] {
  const [first] = trace;
  const someAreDown = first !== undefined && Object.keys(first.followers).some((id) => !followersUp.includes(id));
  if (!someAreDown || !isSteady) return samples;
  const traced = new Map(trace.map((write) => [write.version, write]));
  return samples.map((sample) => {
    const write = sample.ok && sample.op === 'put' ? traced.get(sample.version ?? '') : undefined;
    return write === undefined ? sample : { ...sample, floorMs: floorAmong(write, followersUp) };
  });
}

function floorAmong({ need: quorum, followers }: WriteTrace, ids: readonly string[]): Ms | null {
  const delays = ids.flatMap((id) => followers[id]?.delayMs ?? []).sort((a, b) => a - b);
  return quorum === 0 ? 0 : (delays[quorum - 1] ?? null);
}

/** Writes of the warm-up are recognised by their version. One that failed has no version in the samples, and stays in the trace. */
function withoutWarmUp(trace: readonly WriteTrace[], samples: readonly Sample[]): readonly WriteTrace[] {
  const warmUp = new Set(samples.filter((sample) => sample.phase === 'warmup').map((sample) => sample.version));
  return trace.filter((write) => !warmUp.has(write.version));
}
