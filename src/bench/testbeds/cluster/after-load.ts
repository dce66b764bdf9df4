/**
 * The stages of a row after its last response (measure-step.ts): reads the replicas and the leader's trace, enters the writes in the ledger
 * that counts lost writes, and records the row. They also allow for other clients, and for a leader that has changed during the load.
 *
 * `step.during` has the planned actions.
 */

import { hasCaughtUp } from '../../../cluster/model/replica-diff.ts';
import { toWriteTrace, type WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { Sample } from '../../../store/client/sample.ts';
import { withQuorumsInForce } from '../../analysis/quorums/quorum-in-force.ts';
import type { RowValues } from '../../analysis/schemas/result-schema.ts';
import { longestDelayMs, restartsNode } from '../../plan/follower-waits.ts';
import type { MeasureStep } from '../../plan/plan.ts';
import { observeAwayNodes } from './away-nodes.ts';
import { hasFault } from './follower-faults.ts';
import { measureFollowers } from './follower-metrics.ts';
import type { LagObserver } from './lag-observer.ts';
import { lateActionFindings } from './late-actions.ts';
import type { OpenRow } from './open-row.ts';
import { ownTrace } from './other-clients.ts';
import type { StepComparison } from './parity-step.ts';
import { type LoadObservations, recordRow } from './record-row.ts';
import { comparisonForStep, rowParity } from './row-parity.ts';
import type { RowSettings } from './row-settings.ts';
import { readStateAfter, type StateAfter, type StateBefore, withChanges } from './row-state.ts';
import { isBeyondModel, type StepContext } from './step-context.ts';
import type { TimedLoad } from './timed-load.ts';

/** What the preparation of a row has left for its later stages. */
export interface Preparation {
  /** The requests of the load's `warmup`. */
  readonly warmUp: readonly Sample[];
  /** The report notes if the warm-up has filled fewer keys than the load reads, or if keys have values of another size. */
  readonly keys: LoadObservations['keys'];
  /** Returns the nodes that have led so far, in order. */
  readonly leadersSoFar: () => readonly string[];
}

/** A load that has had its last response. Its actions may still be under way. */
export interface SentLoad extends Preparation {
  readonly settings: RowSettings;
  readonly before: StateBefore;
  readonly load: TimedLoad;
  readonly observer: LagObserver;
  /** The nodes that have led until the last response, in order. */
  readonly leaders: readonly string[];
}

export interface MeasuredRow {
  readonly row: RowValues;
  /** The result of a `parity` step, if one follows directly. */
  readonly forParityStep: StepComparison;
  /** What the step has found, for people. */
  readonly detail: string;
}

type Replicas = Pick<LoadObservations, 'after' | 'trace' | 'parity' | 'leaders' | 'away' | 'isBeyondModel' | 'wasCutShort'> &
  Pick<MeasuredRow, 'forParityStep'>;

/** Compares the followers with the leader at once, and again when they have caught up, if the row waits for that. */
export async function readReplicasAfter(row: OpenRow, sent: SentLoad): Promise<Replicas> {
  const { context, step, settings } = row;
  const state = await readStateAfter(context, step, sent).catch(async (error: unknown) => {
    // The row has failed, but its writes still belong in the ledger, and its raw data are stored. There is no trace for them.
    const { samples, lag } = await judgeLoad(context, step, sent, { trace: [], wasCutShort: false });
    row.rawData = [{ row: step.step, samples: [...sent.warmUp, ...samples], lag }];
    throw error;
  });
  // Other users cause the faults of a running cluster, so only the nodes can show why a follower has not caught up.
  const { found, followers } = context.cluster;
  const haveCaughtUp = state.readings.final?.rows.every(hasCaughtUp) ?? true;
  const observed = {
    leaders: sent.leadersSoFar(),
    away: found === undefined || haveCaughtUp ? {} : await observeAwayNodes(found),
    isBeyondModel: isBeyondModel(context, settings),
  };
  const healthy = followers.map(({ id }) => id).filter((id) => !hasFault(context, id));
  const compared = compareReplicas(context, step, sent, state);
  return { ...observed, ...compared, wasCutShort: isCutShort(step, compared, healthy) };
}

/** Turns the samples into a row of the result. */
export async function record(row: OpenRow, sent: SentLoad, { forParityStep, ...replicas }: Replicas): Promise<MeasuredRow> {
  const { context, step, settings } = row;
  const { load, keys, warmUp } = sent;
  const { samples, lag } = await judgeLoad(context, step, sent, replicas);
  if (!load.isInterrupted) context.recorder.recordFindings(lateActionFindings(step, load.elapsedMs));
  // A planned action can replace the leader after the last response. The row reports that change, too, because the action belongs to it.
  const hasNewLeader = step.during.length > 0 ? replicas.leaders.length > 1 : hasLeaderChangedDuringLoad(sent);
  const recorded = recordRow(context, step, { ...replicas, keys, samples: [...warmUp, ...samples], lag, hasNewLeader, settings, load });
  row.rawData = recorded.data;
  return { row: recorded.row, forParityStep, detail: `${load.acknowledged} of ${load.endedWrites} writes acknowledged` };
}

function hasLeaderChangedDuringLoad({ leaders }: SentLoad): boolean {
  return leaders.length > 1;
}

/**
 * Combines the readings of the replicas with the trace. Call it before `judgeLoad`: the parity counts a key that a follower lacks as
 * missing only if the ledger has no earlier write of it, and as stale otherwise.
 */
function compareReplicas(
  context: StepContext,
  step: MeasureStep,
  sent: SentLoad,
  state: StateAfter,
): Pick<LoadObservations, 'after' | 'trace' | 'parity'> & Pick<MeasuredRow, 'forParityStep'> {
  const { otherClients } = context;
  const { settings, before, load, warmUp } = sent;
  const ofAllClients = state.trace.map(toWriteTrace);
  const trace = otherClients === null ? ofAllClients : ownTrace(ofAllClients, [...warmUp, ...load.samples]);
  const changesByOtherClients = otherClients?.changesIn({ step, settings, network: before.network, trace }) ?? [];
  // `trace` is that of the present leader. After a change of the leader it may lack a part of the load, so it is not checked for
  // missing writes, and the changes of the settings that were found with it are not reported.
  const isTraceOfWholeLoad = !hasLeaderChangedDuringLoad(sent);
  const after = isTraceOfWholeLoad ? withChanges(state, changesByOtherClients) : state;
  if (isTraceOfWholeLoad) warnOfShortTrace(context, step, trace, load);
  const evidence = { load, ...after.readings, trace: restartsNode(step) ? [] : trace };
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
  await observer.stop();
  const samples = withQuorumsInForce(load.samples, load.beganMs, recorder.events.list(nowMs()));
  const hasAllActions = load.done.length === step.during.length;
  const writes = await audit.addLoad(context, step, { samples, beganMs: load.beganMs, hasAllActions });
  // A follower that is still catching up can reach a greater lag later, by up to its delay.
  const unobservedMs = wasCutShort ? longestDelayMs(sent.settings.delays) : null;
  return measureFollowers(context, { load: { ...load, samples }, writes, observer, trace, unobservedMs });
}

/** Returns true if kvctl has stopped observing while writes may still have been on their way to one of the `healthy` followers. */
function isCutShort(
  { skipsWait }: MeasureStep,
  { trace, after }: Pick<LoadObservations, 'trace' | 'after'>,
  healthy: readonly string[],
): boolean {
  if (!skipsWait) return false;
  const { first, final } = after.readings;
  const lagging = (final ?? first).rows.filter(({ status }) => status === 'lag').map(({ node }) => node);
  // The message of an overwritten write can still be on its way to a follower that is in sync.
  const isUnconfirmed = (id: string): boolean => trace.some(({ followers }) => followers[id]?.ackedMs === null);
  return healthy.some((id) => lagging.includes(id) || isUnconfirmed(id));
}

function warnOfShortTrace(context: StepContext, { label }: MeasureStep, trace: readonly WriteTrace[], { acknowledged }: TimedLoad): void {
  if (trace.length === 0 || trace.length >= acknowledged) return;
  const last = `the last ${trace.length} of ${acknowledged} writes`;
  context.warn(
    `${label}: the leader kept the trace of ${last}, so the replication times, the overhead and the forecasts describe only these`,
  );
}
