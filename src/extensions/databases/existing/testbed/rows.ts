/**
 * Computes the rows of a run on an existing database: from a load that was sent, or as a forecast from single writes that waited for no
 * replica.
 *
 * `levelLags` are the times until what PostgreSQL's `synchronous_commit` waits for, and `applyLags` those until a replica applied the
 * write.
 */

import { reliabilityOf } from '../../../../bench/analysis/rows/caveats.ts';
import { summarizeRow } from '../../../../bench/analysis/rows/summarize-row.ts';
import type { RowValues } from '../../../../bench/analysis/schemas/result-schema.ts';
import type { ClusterFacts } from '../../../../bench/execute/recorder.ts';
import { mean, summarise } from '../../../../bench/stats/statistics.ts';
import type { LoadOutcome } from '../../../../bench/workload/load-generator.ts';
import type { WriteTrace } from '../../../../cluster/model/write-trace.ts';
import { formatDelays } from '../../../../lib/delay-plan.ts';
import type { Distribution } from '../../../../lib/distribution.ts';
import type { Ms } from '../../../../lib/units.ts';
import { latencyOf, measured, type Sample } from '../../../../store/client/sample.ts';
import { WRITE_MS } from '../../engines/client-timeouts.ts';
import type { ExternalDatabase, FoundDatabase, Lags } from '../existing.ts';
import { ackLags, forecast, type ObservedWrite, traceFromLag, waitFor } from './forecast-from-lag.ts';
import { type DatabaseParity, parityAfterLoad, parityOfLastWrite } from './parity.ts';
import type { DatabaseStep } from './plan.ts';

/** The database may run on this machine, and then counts among the other programs. So only a machine with little idle time is busy. */
const BUSY_FRACTION = 0.8;
/** A busy machine hardly changes a latency of which this fraction is the wait for replicas. */
const WAITING_FRACTION = 0.8;

export interface RowData {
  readonly samples: readonly Sample[];
  readonly trace: readonly WriteTrace[];
  readonly parity: DatabaseParity;
  readonly load: Pick<LoadOutcome, 'busy' | 'elapsedMs' | 'offeredMs' | 'dropped'>;
}

export interface Circumstances {
  readonly database: ExternalDatabase;
  readonly observed: readonly ObservedWrite[];
  readonly beganMs: Ms;
  /** The longest stall of kvctl during the writes on which the row rests. */
  readonly longestStallMs: Ms;
  /** The fraction of the processors that other programs have used during the run; null if it is not known. */
  readonly othersBusy: number | null;
}

/** Returns the observed writes as they would have ended if each had waited for this quorum. */
export function forecastRow(found: FoundDatabase, writes: readonly ObservedWrite[], quorum: number): RowData {
  const observed = writes.map((write) => ({ ...write, levelLags: write.levelLags && withUnappliedAtTimeout(write.lags, write.levelLags) }));
  const isTimed = found.untimed === undefined;
  const samples = forecast(isTimed ? observed : observed.map(withoutLagTimes), quorum);
  const row = { samples, trace: traceFromLag(timedWrites(found, writes)), load: sequentialLoad(samples) };
  if (isTimed) return { ...row, parity: parityOfLastWrite(found.replicas, observed, quorum) };
  const reachedQuorum = samples.at(-1)?.ok ? quorum : 0;
  return { ...row, parity: untimedParity(found, observed.at(-1), reachedQuorum) };
}

/**
 * Without the times of the replicas, it is unknown which of them had the last write when it was acknowledged. So the parity is computed as
 * after a load: `reachedQuorum` replicas count as in sync, which is 0 if the write failed.
 */
function untimedParity({ replicas }: FoundDatabase, lastWrite: ObservedWrite | undefined, reachedQuorum: number): DatabaseParity {
  const { lags, applyLags } = lastWrite ?? {};
  const allLags = [...(lags?.values() ?? []), ...(applyLags?.values() ?? [])];
  // The wait until all lags of the last write were known is the longest of these lags. A lag is null after a timeout, and is left out.
  const waitedMs = Math.max(0, ...allLags.map((ms) => ms ?? 0));
  // The server has not counted the `acks` of this write.
  return parityAfterLoad(replicas, { quorum: reachedQuorum, acks: null, lags, applyLags, waitedMs });
}

/**
 * Returns the time of each replica at the level of `synchronous_commit`. If a replica has stored the write but not applied it in time, the
 * write has not failed. That replica gets the timeout (`WRITE_MS`) as its time, so that a threshold on the latency is missed. The report
 * shows no latency for such a row (estimate.ts).
 */
export function withUnappliedAtTimeout(stored: Lags, atLevel: Lags): Lags {
  return new Map([...stored].map(([id, ms]) => [id, atLevel.get(id) ?? (ms === null ? null : WRITE_MS)]));
}

export function summarizeDatabaseRow(
  step: DatabaseStep,
  { samples, trace, parity, load }: RowData,
  circumstances: Circumstances,
): RowValues {
  const { database, observed, beganMs, longestStallMs, othersBusy } = circumstances;
  const row = summarizeRow({
    ...load,
    samples,
    trace,
    beganMs,
    longestStallMs,
    row: step.step,
    readShare: step.load.readShare,
    quorum: step.quorum,
    delay: clusterFacts(database.found, observed).delay,
    // The delays of real replicas have no distribution that is known beforehand.
    distributions: [],
    followersUp: database.found.replicas.map(({ id }) => id),
    isSteady: true,
    isBeyondModel: false,
    parityAtLastAck: parity.totals,
    parityMethod: parity.method,
    settleMs: parity.settleMs,
    generatorBusy: load.busy,
    leaderBusy: null,
    // `summarizeRow` would take a database on this machine for other programs.
    othersBusy: null,
  });
  const waitMs = meanReplicaWaitMs(circumstances, step.quorum);
  const isMachineBusy = (othersBusy ?? 0) > BUSY_FRACTION;
  const dependsOnMachine = (waitMs ?? 0) < WAITING_FRACTION * (row.avg_latency_ms ?? 0);
  const withModel = { ...row, model_ms: waitMs, others_busy: othersBusy };
  return isMachineBusy && dependsOnMachine ? { ...withModel, ...reliabilityOf([...row.caveats, { code: 'machine_busy' }]) } : withModel;
}

/**
 * Mean time that the replicas of this quorum took. Null if the server does not report it, and for Redis, where the polling
 * interval is longer than a write takes.
 */
function meanReplicaWaitMs({ database, observed }: Circumstances, quorum: number): Ms | null {
  const doesServerReportReplicaTimes = database.stages !== undefined;
  if (!doesServerReportReplicaTimes) return null;
  if (quorum === 0) return 0;
  const waits = timedWrites(database.found, observed)
    .map((write) => waitFor(write, quorum))
    .filter((ms) => ms !== null);
  return waits.length === 0 ? null : mean(waits);
}

export function clusterFacts(found: FoundDatabase, observed: readonly ObservedWrite[]): ClusterFacts {
  const { address, engine: store, version, settings, replicas } = found;
  // The median lag of each replica takes the place of a simulated delay.
  const medians = new Map<string, Distribution>();
  for (const { id } of replicas) {
    const lags = timedWrites(found, observed).map((write) => ackLags(write).get(id));
    const median = summarise(lags.filter((ms) => ms != null))?.median;
    if (median !== undefined) medians.set(id, { kind: 'constant', value: Number(median.toFixed(1)) });
  }
  return {
    name: address,
    followers: replicas.length,
    store,
    engine: { version, settings },
    delay: medians.size === 0 ? '0' : formatDelays({ all: null, perNode: medians }),
    loss: 0,
    nodes: [{ id: 'n1', url: address }, ...replicas.map(({ id, name }) => ({ id, url: name }))],
    leader: 'n1',
    leaderUrl: address,
  };
}

/** Returns none if the lags show only whether a replica has a write, and not when. */
function timedWrites({ untimed }: FoundDatabase, observed: readonly ObservedWrite[]): readonly ObservedWrite[] {
  return untimed === undefined ? observed : [];
}

/** Keeps only whether each replica has the write: its lag becomes 0 if it does, and stays null otherwise. */
function withoutLagTimes({ sample, lags }: ObservedWrite): ObservedWrite {
  return { sample, lags: new Map([...lags].map(([id, ms]) => [id, ms === null ? null : 0])) };
}

export function sequentialLoad(samples: readonly Sample[]): RowData['load'] {
  return { busy: 0, elapsedMs: (samples.at(-1)?.endMs ?? 0) - (samples[0]?.startMs ?? 0), offeredMs: null, dropped: 0 };
}

export function writeLatencies(samples: readonly Sample[]): readonly Ms[] {
  return measured(samples, 'put')
    .filter(({ ok }) => ok)
    .map(latencyOf);
}
