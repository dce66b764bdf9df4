/**
 * Measures one row on a cluster of kvctl. `measureRow` connects to the leader, warms up, and sends the load with its planned actions. It
 * then compares the replicas, fetches the leader's trace, enters the writes in the ledger that counts lost writes, and records the row.
 *
 * `step.during` has the planned actions.
 */
import { hasEffect } from '../../../cluster/model/action.ts';
import { hasCaughtUp } from '../../../cluster/model/replica-diff.ts';
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { Sample } from '../../../store/client/sample.ts';
import { withQuorumsInForce } from '../../analysis/quorums/quorum-in-force.ts';
import type { RowValues } from '../../analysis/schemas/result-schema.ts';
import type { StepData } from '../../execute/execute-plan.ts';
import { longestDelayMs } from '../../plan/follower-waits.ts';
import type { MeasureStep } from '../../plan/plan.ts';
import type { Filling } from '../../plan/warm-up.ts';
import type { LoadConnections } from '../../workload/load-connections.ts';
import { observeAwayNodes } from './away-nodes.ts';
import { connectToLeader, readSettingsWhenConnected } from './connect-to-leader.ts';
import { measureFollowers } from './follower-metrics.ts';
import { LagObserver } from './lag-observer.ts';
import { lateActionFindings } from './late-actions.ts';
import { withObservedFaults } from './observed-faults.ts';
import { ownTrace } from './other-clients.ts';
import type { StepComparison } from './parity-step.ts';
import { prepareRow } from './prepare-row.ts';
import { type LoadObservations, recordRow } from './record-row.ts';
import { comparisonForStep, rowParity } from './row-parity.ts';
import type { Delays, RowSettings } from './row-settings.ts';
import { readStateAfter, reseedAndReadState, type StateBefore, withChanges } from './row-state.ts';
import { hasFault, isBeyondModel, type StepContext } from './step-context.ts';
import { connectionsFor, prepareForActions, runTimedLoad, type TimedLoad } from './timed-load.ts';

/** What the earlier rows and the warm-up have left for a row. `Filling` says whether its keys must be written again before it. */
export interface RowPast extends Filling {
  /** The delays that the sweep has replaced since its previous row. If one was lowered, the row waits for the messages that still have it. */
  readonly earlierDelays: readonly Delays[];
}

/** A load that has had its last response. Its actions may still be under way. */
interface SentLoad {
  readonly settings: RowSettings;
  readonly before: StateBefore;
  readonly load: TimedLoad;
  readonly observer: LagObserver;
  /** The nodes that have led until the last response, in order. */
  readonly leaders: readonly string[];
}

function hasLeaderChangedDuringLoad({ leaders }: SentLoad): boolean {
  return leaders.length > 1;
}

export interface MeasuredRow {
  readonly row: RowValues;
  /** The result of a `parity` step, if one follows directly. */
  readonly forParityStep: StepComparison;
}

/**
 * Returns the values of the whole load, or null if the run was interrupted before any write was acknowledged. The raw data are
 * stored even if a later part of the measurement fails.
 */
export async function measureRow(context: StepContext, step: MeasureStep, past: RowPast): Promise<MeasuredRow | null> {
  const settings = await withObservedFaults(context, await readSettingsWhenConnected(context));
  const observer = new LagObserver(context);
  const watching = new AbortController();
  const emptyData = { row: step.step, samples: [], trace: [], lag: [] };
  let connections: LoadConnections | null = null;
  // The raw data that `finally` stores. Each stage replaces them with more complete ones.
  let dataSoFar: readonly StepData[] = [emptyData];
  try {
    const { connect, leadersSoFar } = await connectToLeader(context, step, settings, watching.signal);
    await prepareForActions(context, step, settings);
    connections = await connectionsFor(context, step.load, settings, connect);
    const warmUp = await prepareRow(context, { ...past, settings, warmUp: { load: step.load, target: connect }, connections });
    dataSoFar = [{ ...emptyData, samples: warmUp.samples }];

    const before = await reseedAndReadState(context, settings);
    await context.audit.beforeLoad(context, step);
    const load = await runTimedLoad(context, step, settings, { connections, lag: observer });
    dataSoFar = [{ ...emptyData, samples: [...warmUp.samples, ...load.samples] }];
    if (load.isInterrupted) {
      // No action may still be under way when the cluster is removed.
      await load.actions;
      if (countAcknowledged(load.samples) === 0) return null;
    }

    const sent = { settings, before, load, observer, leaders: leadersSoFar() };
    const observed = await observeAfter(context, step, sent, warmUp.samples).catch(async (error: unknown) => {
      // The row has failed, but its writes still belong in the ledger, and its raw data are stored. There is no trace for them.
      const { samples, lag } = await judgeLoad(context, step, sent, { trace: [], wasCutShort: false });
      dataSoFar = [{ ...emptyData, samples: [...warmUp.samples, ...samples], lag }];
      throw error;
    });
    const wasCutShort = isCutShort(context, step, observed);
    const { samples, lag } = await judgeLoad(context, step, sent, { trace: observed.trace, wasCutShort });
    if (!load.isInterrupted) context.recorder.recordFindings(lateActionFindings(step, load.elapsedMs));

    const leaders = leadersSoFar();
    // A planned action can replace the leader after the last response. The row reports that change, too, because the action belongs to it.
    const hasNewLeader = step.during.length > 0 ? leaders.length > 1 : hasLeaderChangedDuringLoad(sent);
    // The report notes if the warm-up has filled fewer keys than the load reads (`limitedTo`), or if keys have values of another size.
    const keys = { filledKeys: past.limitedTo, olderValues: warmUp.olderValues };
    const judged = { samples: [...warmUp.samples, ...samples], lag };
    // Other users cause the faults of a running cluster, so only the nodes can show why a follower has not caught up.
    const { found } = context.cluster;
    const away = found === undefined || observed.parity.settled.every(hasCaughtUp) ? {} : await observeAwayNodes(found);
    const { row, data } = recordRow(context, step, {
      ...observed,
      ...judged,
      away,
      settings,
      load,
      keys,
      leaders,
      hasNewLeader,
      wasCutShort,
    });
    dataSoFar = data;
    return { row, forParityStep: observed.forParityStep };
  } finally {
    watching.abort();
    await connections?.close();
    await observer.stop();
    // A row is beyond the model of the latency if it has simulated loss or a slow disk.
    for (const data of dataSoFar) await context.keep(isBeyondModel(context, settings) ? withoutFloors(data) : data);
  }
}

/**
 * Reads the replicas and the trace after the load. Call it before `judgeLoad`: the parity counts a key that a follower lacks as missing
 * only if the ledger has no earlier write of it, and as stale otherwise.
 */
async function observeAfter(
  context: StepContext,
  step: MeasureStep,
  sent: SentLoad,
  warmUp: readonly Sample[],
): Promise<Pick<LoadObservations, 'after' | 'trace' | 'parity'> & Pick<MeasuredRow, 'forParityStep'>> {
  const { otherClients } = context;
  const { settings, before, load, observer } = sent;
  const state = await readStateAfter(context, step, sent).finally(() => observer.stop());
  const trace = otherClients === null ? state.trace : ownTrace(state.trace, [...warmUp, ...load.samples]);
  const changesByOtherClients = otherClients?.changesIn({ step, settings, network: before.network, trace }) ?? [];
  // `trace` is that of the present leader. After a change of the leader it may lack a part of the load, so it is not checked for
  // missing writes, and the changes of the settings that were found with it are not reported.
  const isTraceOfWholeLoad = !hasLeaderChangedDuringLoad(sent);
  const after = isTraceOfWholeLoad ? withChanges(state, changesByOtherClients) : state;
  if (isTraceOfWholeLoad) warnOfShortTrace(context, step, trace, load);
  // The trace does not show the parity after a restart, because the node may have lost writes that it had acknowledged.
  const hasRestart = step.during.some(({ action }) => hasEffect(action, 'starts'));
  const evidence = { load, ...after.readings, trace: hasRestart ? [] : trace };
  return {
    after,
    trace,
    parity: rowParity(context, evidence),
    forParityStep: comparisonForStep(context, evidence, step.parityWithinMs ?? null),
  };
}

/**
 * Enters the writes of the load in the ledger. Returns its requests with their quorums and their staleness, and the lag of the
 * followers. These depend on the times of the actions.
 */
async function judgeLoad(
  context: StepContext,
  step: MeasureStep,
  sent: SentLoad,
  { trace, wasCutShort }: Pick<LoadObservations, 'trace' | 'wasCutShort'>,
): Promise<Pick<LoadObservations, 'samples' | 'lag'>> {
  const { audit, recorder, nowMs } = context;
  const { load, observer } = sent;
  const samples = withQuorumsInForce(load.samples, load.beganMs, recorder.marks.list(nowMs()));
  const writes = await audit.addLoad(context, step, { samples, beganMs: load.beganMs });
  // A follower that is still catching up can reach a greater lag later, by up to its delay.
  const unobservedMs = wasCutShort ? longestDelayMs(sent.settings.delays) : null;
  return measureFollowers(context, { load: { ...load, samples }, writes, observer, trace, unobservedMs });
}

/** Returns true if kvctl has stopped observing while writes were still on their way to a follower without a fault. */
function isCutShort(
  context: StepContext,
  { skipsWait }: MeasureStep,
  { trace, after }: Pick<LoadObservations, 'trace' | 'after'>,
): boolean {
  if (!skipsWait) return false;
  const { rows } = after.readings.final ?? after.readings.first;
  const lagging = rows.filter(({ status }) => status === 'lag').map(({ node }) => node);
  // The message of an overwritten write can still be on its way to a follower that is in sync.
  const isUnconfirmed = (id: string): boolean => trace.some(({ followers }) => followers[id]?.ackedMs === null);
  return context.cluster.followers.some(({ id }) => !hasFault(context, id) && (lagging.includes(id) || isUnconfirmed(id)));
}

/** The floor of a write leaves out retransmissions and a slow disk, so it is not stored for a row that has those. */
function withoutFloors(data: StepData): StepData {
  return { ...data, samples: (data.samples ?? []).map((sample) => ({ ...sample, floorMs: null })) };
}

function countAcknowledged(samples: readonly Sample[]): number {
  return samples.filter(({ op, ok }) => op === 'put' && ok).length;
}

function warnOfShortTrace(context: StepContext, { label }: MeasureStep, trace: readonly WriteTrace[], { samples }: TimedLoad): void {
  const acknowledged = countAcknowledged(samples);
  if (trace.length === 0 || trace.length >= acknowledged) return;
  const last = `the last ${trace.length} of ${acknowledged} writes`;
  context.warn(
    `${label}: the leader kept the trace of ${last}, so the replication times, the overhead and the forecasts describe only these`,
  );
}
