/**
 * Measures one row of a table, in this order:
 * 1. Read the write quorum and the network from the leader. The row's model uses the delays that are really in force.
 * 2. Prepare the row (prepare-row.ts), and send the load while the planned actions happen and the lag of the followers is observed.
 * 3. Compare the replicas at once, and again when they are in sync (row-parity.ts).
 * 4. Fetch the leader's trace, and compute the row from the samples and the trace.
 *
 * The *model* is the mean latency that the distributions of the simulated delays predict. The *floor* of one write is the latency that
 * its own delays cause: the k-th smallest delay of the followers that were up.
 */

import { askNodes } from '../../../cluster/inspect/leader-rules.ts';
import { retryUntilLeading } from '../../../cluster/inspect/retry-until-leading.ts';
import { toWriteTrace, type WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { NodeAddress } from '../../../cluster/state/cluster-state.ts';
import { traitsOf } from '../../../databases/traits.ts';
import { pollFor } from '../../../io/wait.ts';
import { KvctlError, NOT_LEADING_ERRORS } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import type { NetworkResponse, NodeStatus } from '../../../store/api/api.ts';
import { latencyOf, measured, type Sample } from '../../../store/client/sample.ts';
import type { Caveat } from '../../analysis/caveats.ts';
import { type LagSample, lagInPart } from '../../analysis/lag.ts';
import type { RowEvidence } from '../../analysis/metrics/row-metrics.ts';
import { withQuorumsInForce } from '../../analysis/quorum-in-force.ts';
import type { RowFigures } from '../../analysis/result-schema.ts';
import { summarizeRow, withFloors } from '../../analysis/summarize-row.ts';
import { cutLoad, shifted } from '../../analysis/timeline.ts';
import { parityFromTrace } from '../../analysis/trace-parity.ts';
import type { StepData } from '../../execute/execute-plan.ts';
import { isOpenLoop } from '../../plan/load.ts';
import { changesSettings, type MeasureStep, nameSegment } from '../../plan/plan.ts';
import type { Filling } from '../../plan/warm-up.ts';
import { type Connect, connectorOf, MovingTarget } from '../../workload/connect.ts';
import type { LoadConnections } from '../../workload/load-connections.ts';
import { countLost, type Losses } from './count-lost.ts';
import { followerFigures, forgetLostWrites } from './follower-figures.ts';
import { LagObserver } from './lag-observer.ts';
import { lateActions, lateFaults } from './late-actions.ts';
import { busyBetween, type MachineTimes, othersBetween, readMachineTimes, throttlingBetween } from './machine-load.ts';
import { withObservedFaults } from './observed-faults.ts';
import type { ExperimentCluster } from './open-cluster.ts';
import { ownTrace } from './other-clients.ts';
import { FAILOVER_TIMEOUT_MS, type PreparedRow, prepareRow } from './prepare-row.ts';
import { type FinalReading, type ReplicaReading, type RowParity, readReplicas, readWhenInSync, rowParity } from './row-parity.ts';
import { changesSince, cutPeers, type Delays, type RowSettings, readRowSettings, settingsFor } from './row-settings.ts';
import { detectSlowDisk } from './slow-disk.ts';
import { forcesQuorum, hasFault, isBeyondModel, type StepContext } from './step-context.ts';
import { type ChangedSettings, connectionsFor, prepareForActions, runTimedLoad, type TimedLoad } from './timed-load.ts';

/** Interval of the polls for a new leader during a load without planned faults. It is long, so that the polls do not disturb the load. */
const IDLE_WATCH_INTERVAL_MS: Ms = 500;
/** How long to wait for the leader to reach a follower before the load. Its probes are up to 1.5 s apart. */
const RECONNECT_TIMEOUT_MS: Ms = 5_000;
const STATUS_TIMEOUT_MS: Ms = 5_000;
const POLL_MS: Ms = 50;

/** The raw data of a row, as the run folder stores them. */
interface RowData {
  readonly row: string;
  readonly samples: readonly Sample[];
  readonly trace: readonly WriteTrace[];
}

/** The phases of a load between two changes of the quorum or the network. A segment has a row of its own. */
interface Segment extends RowData, ChangedSettings {
  readonly value: string;
  readonly fromMs: Ms;
  readonly toMs: Ms;
  readonly lag: readonly LagSample[];
}

/** The state right before the load, to be compared with that after it. */
interface StateBefore {
  readonly leader: NodeAddress;
  readonly network: NetworkResponse;
  readonly machine: MachineTimes | null;
  readonly status: NodeStatus;
}

interface StateAfter {
  /** What other clients or a failover have changed during the load. */
  readonly changes: readonly Caveat[];
  /** The followers that a partition separated from the leader when the load ended. */
  readonly partitioned: readonly string[];
  /** Has an entry if a CPU quota slowed the load. */
  readonly throttling: readonly Caveat[];
  readonly slowDisk: Caveat | null;
  readonly readings: { readonly first: ReplicaReading; readonly final: FinalReading };
  /** The fractions of the time in which the leader's event loop, and other programs of the machine, were busy. */
  readonly busy: { readonly leaderBusy: number | null; readonly othersBusy: number | null };
}

/** What the earlier rows and the warm-up have left for a row. */
export interface RowPast extends Filling {
  /** The delays before each change that the sweep has made since its previous row. */
  readonly earlierDelays: readonly Delays[];
}

/** Everything that was observed for a row. */
interface Observations {
  readonly prepared: PreparedRow;
  readonly settings: RowSettings;
  /** The nodes that have led since the warm-up began, in order. */
  readonly leaders: readonly string[];
  /** True if the leader had changed by the end of the load and its actions. */
  readonly hasNewLeader: boolean;
  readonly load: TimedLoad;
  readonly after: StateAfter;
  readonly parity: RowParity;
  readonly lost: Losses;
}

/**
 * Returns the figures of the whole load, or null if the run was interrupted before any write was acknowledged. The raw data are
 * stored even if a later phase fails.
 */
export async function measureRow(context: StepContext, step: MeasureStep, past: RowPast): Promise<RowFigures | null> {
  const measurement = new RowMeasurement(context, step, past);
  const watching = new AbortController();
  try {
    return await measurement.measure(watching.signal);
  } finally {
    watching.abort();
    await measurement.close();
    for (const data of measurement.rawData()) await context.keep(data);
  }
}

class RowMeasurement {
  readonly #lagObserver: LagObserver;
  readonly #context: StepContext;
  readonly #step: MeasureStep;
  readonly #past: RowPast;
  #connections: LoadConnections | null = null;
  /** The requests of the warm-up and of the load. */
  #samples: readonly Sample[] = [];
  #trace: readonly WriteTrace[] = [];
  #lag: readonly LagSample[] = [];
  /** The same data split by row, if the settings changed during the load. Empty otherwise. */
  #segments: readonly RowData[] = [];
  #isBeyondModel = false;

  constructor(context: StepContext, step: MeasureStep, past: RowPast) {
    this.#past = past;
    this.#context = context;
    this.#step = step;
    this.#lagObserver = new LagObserver(context);
  }

  async close(): Promise<void> {
    await this.#connections?.close();
    await this.#lagObserver.stop();
  }

  /** @param watching ends the watch for new leaders, which continues after the load */
  async measure(watching: AbortSignal): Promise<RowFigures | null> {
    const context = this.#context;
    const step = this.#step;
    const { cluster } = context;
    const settings = await withObservedFaults(context, await readSettingsWhenConnected(context));
    // `leaders` is live: a watcher appends each new leader to it.
    const { connect, leaders } = await connectToLeader(context, step, settings, watching);

    await prepareForActions(context, step, settings);
    const connections = await connectionsFor(context, step.load, settings, connect);
    this.#connections = connections;
    const prepared = await prepareRow(context, { ...this.#past, settings, warmUp: { load: step.load, target: connect }, connections });
    this.#samples = prepared.samples;
    const before = await reseedAndReadState(context, settings);
    if (step.load.readShare > 0) await forgetLostWrites(context, before.status.epoch);
    const load = await runTimedLoad(context, step, settings, { connections, lag: this.#lagObserver });
    this.#samples = [...this.#samples, ...load.samples];
    this.#isBeyondModel = isBeyondModel(context, settings);
    if (load.isInterrupted) {
      // No action may still be under way when the cluster is removed.
      await load.actions;
      if (countAcknowledged(load.samples) === 0) return null;
    }

    const hasNewLeader = leaders.length > 1;
    let after: StateAfter;
    try {
      after = await readStateAfter(context, step, { settings, leaders, before, load }).finally(() => this.#lagObserver.stop());
      this.#trace = await traceSince(cluster, before.status.head);
    } finally {
      await this.#addFollowers(load, before);
    }
    if (context.otherClients !== null) {
      this.#trace = ownTrace(this.#trace, this.#samples);
      const changes = context.otherClients.changesIn({ step, settings, network: before.network, trace: this.#trace });
      if (!hasNewLeader) after = withChanges(after, changes);
    }
    if (!hasNewLeader) warnOfShortTrace(context, step, this.#trace, load);
    this.#samples = withFloors(this.#samples, this.#traceFacts(settings, after));
    this.#samples = withQuorumsInForce(this.#samples, load.beganMs, context.recorder.marks.list(context.nowMs()));
    const lost = await countLost(context, step, { samples: this.#samples, beganMs: load.beganMs, quorum: settings.quorum, hasNewLeader });
    if (!load.isInterrupted) context.recorder.recordFindings(lateActions(step, load.elapsedMs));
    // The trace does not show the parity after a restart, because the node may have lost writes that it had acknowledged.
    const hasRestart = step.during.some(({ action }) => action.kind === 'restart');
    const traced = hasRestart ? null : parityFromTrace(this.#samples, this.#trace);
    const parity = rowParity(context, { load, ...after.readings, traced });
    context.writtenKeys.add(load.samples);

    // An action can replace the leader after the last response.
    const isReplacedByAction = step.during.length > 0 && leaders.length > 1;
    return this.#record({ prepared, settings, leaders, hasNewLeader: hasNewLeader || isReplacedByAction, load, after, parity, lost });
  }

  /** Adds the lag and the staleness of each read to the raw data. Both need the times of the actions. */
  async #addFollowers(load: TimedLoad, before: StateBefore): Promise<void> {
    const observed = { load, firstLeader: before.leader.id, observer: this.#lagObserver, trace: this.#trace };
    const { samples, lag } = await followerFigures(this.#context, observed);
    const ofWarmUp = this.#samples.filter(({ phase }) => phase === 'warmup');
    this.#samples = [...ofWarmUp, ...samples];
    this.#lag = lag;
  }

  /** Returns what has been measured so far. */
  rawData(): readonly StepData[] {
    const { step: name } = this.#step;
    // The lag belongs to the whole load.
    const whole = { row: name, lag: this.#lag };
    const rows: StepData[] =
      this.#segments.length > 0 ? [...this.#segments, whole] : [{ ...whole, samples: this.#samples, trace: this.#trace }];
    if (!this.#isBeyondModel) return rows;
    // A floor covers only the first network delay of a record. Retransmissions and a slow disk add others.
    return rows.map((data) => ({ ...data, samples: (data.samples ?? []).map((sample) => ({ ...sample, floorMs: null })) }));
  }

  #traceFacts({ up }: RowSettings, { changes }: StateAfter): { trace: readonly WriteTrace[]; followersUp: string[]; isSteady: boolean } {
    return { trace: this.#trace, followersUp: [...up.keys()], isSteady: this.#step.during.length === 0 && changes.length === 0 };
  }

  /** Computes the result of the whole load and of its segments, and passes them to the recorder. */
  #record(observed: Observations): RowFigures {
    const { settings, load, after, parity, lost } = observed;
    const step = this.#step;
    const row = summarizeRow({
      ...this.#commonInput(observed),
      ...this.#traceFacts(settings, after),
      ...settingsFor(settings),
      hasOwnTrace: !traitsOf(this.#context.cluster.store).hasGateway,
      row: step.step,
      beganMs: load.beganMs,
      actionsMs: step.during.map(({ atMs }) => atMs),
      samples: this.#samples,
      lag: this.#lag,
      elapsedMs: load.elapsedMs,
      offeredMs: load.offeredMs,
      dropped: load.dropped,
      changes: [...after.changes, ...after.throttling, ...lateFaults(step.during, load.elapsedMs)],
      losses: lost,
    });
    const segments = this.#cutAtChanges(observed);
    this.#segments = segments.map(({ row: name, samples, trace }) => ({ row: name, samples, trace }));
    const { atLastAck, settled, comparedAtMs } = parity;
    const shared = { cluster: settings.facts, atLastAck, settled, comparedAtMs, offeredRate: step.load.rate };
    const parts = segments.map((segment) => {
      const evidenceOf = (samples: readonly Sample[]): RowEvidence => {
        const result = this.#summarizeSegment(observed, { ...segment, samples }, segment === segments.at(-1));
        return { ...shared, ...writeLatencies(samples), row: result };
      };
      const sentAfterChange = segment.samples.filter(({ startMs }) => segment.fromMs + startMs >= segment.doneMs);
      return {
        ...evidenceOf(segment.samples),
        value: segment.value,
        cluster: segment.settings.facts,
        afterChange: evidenceOf(sentAfterChange),
      };
    });
    const leadership = { hasNewLeader: observed.hasNewLeader, endedWithoutLeader: after.readings.first.isWithoutLeader };
    const keys = { filledKeys: this.#past.limitedTo, olderValues: observed.prepared.olderValues };
    const whole = { ...shared, ...leadership, ...keys, ...writeLatencies(this.#samples), row, trace: this.#trace };
    this.#context.recorder.recordRow(step, whole, parts);
    return row;
  }

  /** Returns no segments unless a request was due after a change. */
  #cutAtChanges({ settings: initial, load }: Observations): Segment[] {
    if (load.settings.size === 0) return [];
    const settingsByTime = new Map([[0, { settings: initial, doneMs: 0 }], ...load.settings]);
    const changes = [...settingsByTime].map(([fromMs, change]) => ({ fromMs, ...change })).sort((a, b) => a.fromMs - b.fromMs);
    const all = cutLoad(this.#samples, changes);
    const reached = all.slice(0, all.findLastIndex(({ requests }) => requests.length > 0) + 1);
    if (reached.every(({ settings }) => settings === initial)) return [];
    const startsMs = reached.map(({ fromMs }) => fromMs);
    return reached.map(({ fromMs, doneMs, settings, requests }, index) => {
      const versions = new Set(requests.map(({ version }) => version));
      return {
        ...nameSegment(this.#step.step, fromMs),
        settings,
        fromMs,
        doneMs,
        toMs: reached[index + 1]?.fromMs ?? load.elapsedMs,
        samples: requests.map((request) => shifted(request, -fromMs)),
        lag: lagInPart(this.#lag, startsMs, index),
        trace: this.#trace.filter(({ version }) => versions.has(version)),
      };
    });
  }

  /** Dropped and lost writes are counted for the whole load, and are reported with its last segment. */
  #summarizeSegment(observed: Observations, segment: Segment, isLast: boolean): RowFigures {
    const { load, after, lost } = observed;
    const { row, settings, fromMs, toMs, samples, trace, lag } = segment;
    const step = this.#step;
    return summarizeRow({
      ...this.#commonInput(observed),
      ...settingsFor(settings),
      row,
      followersUp: [...settings.up.keys()],
      // The settings are constant within a segment, so its model holds unless a fault was injected.
      isSteady: step.during.every(({ action }) => changesSettings(action)),
      beganMs: load.beganMs + fromMs,
      actionsMs: step.during.map(({ atMs }) => atMs - fromMs),
      samples,
      trace,
      lag,
      changes: [...after.throttling, ...lateFaults(step.during, load.elapsedMs)],
      elapsedMs: toMs - fromMs,
      offeredMs: load.offeredMs === null ? null : Math.min(load.offeredMs, toMs) - fromMs,
      dropped: isLast ? load.dropped : 0,
      losses: isLast ? lost : {},
    });
  }

  /** Returns the input of `summarizeRow` that the whole load and its segments share. */
  #commonInput({ leaders, hasNewLeader, load, after, parity }: Observations) {
    return {
      readShare: this.#step.load.readShare,
      longestStallMs: load.longestStallMs,
      leaderBusy: after.busy.leaderBusy,
      othersBusy: after.busy.othersBusy,
      slowDisk: after.slowDisk,
      ...rowLocking(this.#context, this.#step),
      parityAtLastAck: parity.totals,
      cutOff: parity.atLastAck.filter(({ node, status }) => status !== 'unreachable' && after.partitioned.includes(node)).length,
      parityMethod: parity.method,
      settleMs: parity.settleMs,
      reachableSettleMs: parity.reachableSettleMs,
      isBeyondModel: this.#isBeyondModel,
      generatorBusy: load.busy,
      hasNewLeader,
      leaders: this.#step.during.length > 0 || hasNewLeader ? [...leaders] : undefined,
    };
  }
}

/** Comes before `measureRow`. */
export async function applySettings(context: StepContext, { set }: MeasureStep): Promise<void> {
  const { cluster, control } = context;
  if (set.quorum !== null) {
    if (set.quorum !== control.settings.quorum) await cluster.requireRestorable();
    await control.settings.setQuorum(set.quorum, forcesQuorum(context, set.quorum));
  }
  if (set.network !== null) await control.settings.setNetwork(set.network);
}

/**
 * Returns the settings once the leader reaches every follower that has no fault. Right after a heal or a promotion it reports such a
 * follower as down. The faults of a cluster that was running before are not known, so there nothing is waited for.
 */
function readSettingsWhenConnected(context: StepContext): Promise<RowSettings> {
  const { cluster, control, plan, signal } = context;
  const isConnected = ({ up }: RowSettings) => signal.aborted || cluster.followers.every(({ id }) => up.has(id) || hasFault(context, id));
  const withinMs = plan.testbed.kind === 'temporary' ? RECONNECT_TIMEOUT_MS : 0;
  const read = () => pollFor(() => readRowSettings(cluster, control.faults.unavailable), isConnected, { withinMs, everyMs: POLL_MS });
  return retryUntilLeading(read, { beforeRetry: () => control.leadership.refresh(), signal });
}

/**
 * Returns how the load connects to the leader, which follows each change of the leader. `leaders` grows with each change until
 * `watching` aborts, and is empty if the leader cannot change.
 */
async function connectToLeader(
  context: StepContext,
  step: MeasureStep,
  { quorum, up }: RowSettings,
  watching: AbortSignal,
): Promise<{ readonly connect: Connect; readonly leaders: readonly string[] }> {
  const { cluster, control, recorder } = context;
  const hasActions = step.during.length > 0;
  // A client of Redis asks for the quorum itself, so it must follow an action that changes it.
  const changing = {
    get quorum(): number {
      return hasActions ? control.settings.quorum : quorum;
    },
    delays: [],
  };
  const initial = hasActions ? changing : { quorum, delays: [...up.values()] };
  const target = new MovingTarget(await connectorOf(cluster, initial, { lacksQuorum: up.size < quorum }), cluster.leader.id);
  if (!hasActions && !cluster.mayChangeLeader) return { connect: target.connect, leaders: [] };
  const leaders = [cluster.leader.id];
  const onChange = async ({ id }: NodeAddress, isFailover: boolean) => {
    leaders.push(id);
    if (isFailover) recorder.marks.add({ kind: 'takeover', text: `${id} took over`, nodes: [id] }, context.nowMs());
    target.moveTo(await connectorOf(cluster, changing), id);
  };
  control.leadership.watch(watching, onChange, hasActions ? undefined : IDLE_WATCH_INTERVAL_MS);
  return { connect: target.connect, leaders };
}

async function reseedAndReadState(context: StepContext, settings: RowSettings): Promise<StateBefore> {
  const { cluster, plan } = context;
  const { client, leader } = cluster;
  // Setting the seed makes write i of every row draw the same delays. The warm-up must come before, because the order of its writes
  // varies.
  const network = await client.setNetwork(leader.url, { seed: plan.seed });
  const machine = readTimesIfLocal(cluster, await fetchStatuses(context, settings));
  return { leader, network, machine, status: await client.status(leader.url) };
}

/** Asks only nodes that are expected to respond, so that a slow one can be waited for. Of a remote cluster, that is the leader. */
function fetchStatuses({ cluster, control }: StepContext, { up }: RowSettings): Promise<NodeStatus[]> {
  const followers = cluster.place === 'unknown' ? [] : cluster.followers.filter(({ id }) => up.has(id));
  const nodes = traitsOf(cluster.store).hasGateway ? [] : [cluster.leader, ...followers];
  return askNodes(control.faults.responsive(nodes), { timeoutMs: STATUS_TIMEOUT_MS });
}

function readTimesIfLocal({ place }: ExperimentCluster, statuses: readonly NodeStatus[]): MachineTimes | null {
  return place === 'unknown' || statuses.length === 0 ? null : readMachineTimes(statuses);
}

/** Compares the replicas at once, and again when they are in sync. */
async function readStateAfter(
  context: StepContext,
  step: MeasureStep,
  { settings, leaders, before, load }: Pick<Observations, 'settings' | 'leaders' | 'load'> & { readonly before: StateBefore },
): Promise<StateAfter> {
  const { cluster } = context;
  const partitioned = partitionedFollowers(context, step, before);
  const unplannedChanges = async (): Promise<readonly Caveat[]> => {
    if (step.during.length > 0) return [];
    if (leaders.length > 1) return [{ code: 'leader_changed', nodes: leaders.slice(1) }];
    try {
      return await changesSince(cluster, settings, before.network, context.control.faults.unavailable);
    } catch (error) {
      if (!(error instanceof KvctlError)) throw error;
      // The leader has just been replaced, or is down.
      await context.control.leadership.refresh(NOT_LEADING_ERRORS.has(error.code) ? FAILOVER_TIMEOUT_MS : 0);
      return cluster.leader.id === before.leader.id ? [] : [{ code: 'leader_changed', nodes: [cluster.leader.id] }];
    }
  };
  // The requests are concurrent, because any wait would give the followers time to catch up before the first comparison.
  const [status, first, changes] = await Promise.all([
    cluster.client.status(before.leader.url).catch(() => null),
    readReplicas(context),
    unplannedChanges(),
  ]);
  warnOfUnloggedWrites(context, step, before.status, status);
  context.progress({ phase: 'settling', text: 'waiting until the replicas are in sync' });
  await load.actions;
  const final = await readWhenInSync(context, settings.delays);
  const statuses = await fetchStatuses(context, settings);
  const machine = readTimesIfLocal(cluster, statuses);
  return {
    changes,
    partitioned,
    throttling: throttlingBetween(before.machine, machine),
    slowDisk: detectSlowDisk(cluster, statuses, settings.facts),
    readings: { first, final },
    busy: {
      leaderBusy: status === null ? null : busyBetween(before.status.loop, status.loop),
      othersBusy: othersBetween(before.machine, machine),
    },
  };
}

function withChanges(after: StateAfter, found: readonly Caveat[]): StateAfter {
  const added = found.filter(({ code }) => !after.changes.some((known) => known.code === code));
  return { ...after, changes: [...after.changes, ...added] };
}

/** Only the leader knows the partitions that a running cluster had before the run. */
function partitionedFollowers(
  { cluster: { leader, followers }, control: { settings } }: StepContext,
  { during }: MeasureStep,
  { network }: StateBefore,
): string[] {
  const wasCut = (id: string): boolean => cutPeers(network).includes(id);
  const isCut = (id: string): boolean => settings.isCut(leader.id, id) || settings.isCut(id, leader.id);
  return followers.map(({ id }) => id).filter((id) => isCut(id) || (during.length === 0 && wasCut(id)));
}

function countAcknowledged(samples: readonly Sample[]): number {
  return samples.filter(({ op, ok }) => op === 'put' && ok).length;
}

function warnOfUnloggedWrites(context: StepContext, { label }: MeasureStep, before: NodeStatus, after: NodeStatus | null): void {
  const unlogged = (after?.unlogged_writes ?? 0) - (before.unlogged_writes ?? 0);
  if (unlogged <= 0) return;
  const limit = 'a node logs about 1,000 writes after its start, including those of the warm-up';
  context.warn(`${label}: the leader's log omits ${unlogged} of the measured writes, because ${limit}`);
}

function warnOfShortTrace(context: StepContext, { label }: MeasureStep, trace: readonly WriteTrace[], { samples }: TimedLoad): void {
  const acknowledged = countAcknowledged(samples);
  if (trace.length === 0 || trace.length >= acknowledged) return;
  const last = `the last ${trace.length} of ${acknowledged} writes`;
  context.warn(
    `${label}: the leader kept the trace of ${last}, so the replication times, the overhead and the forecasts describe only these`,
  );
}

/** An SQL database locks a row until its commit is acknowledged. The model then needs the number of writes in flight. */
function rowLocking({ cluster }: StepContext, { load }: MeasureStep): { readonly lockedInFlight?: number } {
  const isConcurrencyConstant = !isOpenLoop(load) && load.stages.length === 0;
  return traitsOf(cluster.store).locksRows && isConcurrencyConstant ? { lockedInFlight: load.concurrency } : {};
}

function writeLatencies(samples: readonly Sample[]): Pick<RowEvidence, 'latencies' | 'failures'> {
  const writes = measured(samples, 'put');
  return { latencies: writes.filter(({ ok }) => ok).map(latencyOf), failures: writes.filter(({ ok }) => !ok).map(latencyOf) };
}

/**
 * Returns the traces of all writes after version `since`, or none if the leader no longer has them. Call it when the followers have
 * caught up, so that the traces include late acks.
 */
export async function traceSince({ client, leader }: ExperimentCluster, since: string): Promise<WriteTrace[]> {
  return (await client.trace(leader.url, since).catch(() => [])).map(toWriteTrace);
}
