/**
 * Measures one row of a table: applies its settings, warms up, sends the load while the planned actions happen, and compares the replicas
 * (row-parity.ts).
 *
 * The leader is asked for its delays right before the load, because the row's model must be computed from the delays that were really in
 * force.
 */

import { describeAction, TRAITS } from '../../../cluster/model/action.ts';
import { toWriteTrace, type WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { NodeAddress } from '../../../cluster/state/state-file.ts';
import { traitsOf } from '../../../databases/traits.ts';
import { formatMs, type Ms } from '../../../lib/units.ts';
import type { NetworkResponse, NodeStatus } from '../../../store/api/api.ts';
import { latencyOf, measured, type Sample } from '../../../store/client/sample.ts';
import { LostWrites } from '../../measure/lost-writes.ts';
import type { QuorumResult } from '../../measure/result-schema.ts';
import { summariseQuorum, withFloors } from '../../measure/summarize-row.ts';
import type { RowEvidence } from '../../measure/threshold-metrics.ts';
import { parityFromTrace } from '../../measure/trace-parity.ts';
import { isOpenLoop } from '../../plan/load.ts';
import { changesSettings, type MeasureStep, partName, type TimedAction } from '../../plan/plan.ts';
import { type Connect, connectorOf, MovingTarget } from '../../workload/connect.ts';
import { type LoadSegment, segmentsOf } from './load-segments.ts';
import { othersBetween, readMachineTimes, throttlingBetween } from './machine-load.ts';
import type { ExperimentCluster } from './open-cluster.ts';
import { type RowParity, readReplicas, readWhenInSync, rowParity } from './row-parity.ts';
import { type Conditions, changesSince, readConditions, settingsFor } from './settings-in-force.ts';
import type { StepContext } from './step-context.ts';
import { loadWith, type TimedLoad, warmUp } from './timed-load.ts';

/** How often every node is asked whether it leads now where no change is planned, because that must not cost what is measured. */
const WATCH_SELDOM_MS = 500;
/** How long a node may take to lead when the one before is gone. */
const TAKEOVER_MS = 10_000;

/**
 * Returns a sentence about the results, or null if the run was interrupted. The row then has the writes that were acknowledged until then.
 */
export async function measureRow(context: StepContext, step: MeasureStep): Promise<string | null> {
  const raw: RowData = { samples: [], trace: [], isBeyondModel: false, parts: [] };
  // Until the row is over, also when its load has ended, another node may lead.
  const watching = new AbortController();
  try {
    return await measure(context, step, raw, watching.signal);
  } finally {
    watching.abort();
    // The leader reports the first network delay of each record. A lost record and
    // a slow disk add others, so writes cannot be compared by it.
    const rows = raw.parts.length > 0 ? raw.parts : [{ row: step.step, samples: raw.samples, trace: raw.trace }];
    for (const { row, samples, trace } of rows) {
      const known = raw.isBeyondModel ? samples.map((sample) => ({ ...sample, floorMs: null })) : samples;
      await context.keep({ row, samples: known, trace });
    }
  }
}

interface RowData {
  samples: readonly Sample[];
  trace: readonly WriteTrace[];
  /** True if records were lost in the simulated network, or a disk was slowed. */
  isBeyondModel: boolean;
  /** The same data by row, if the load has several because its settings changed. */
  parts: readonly (Pick<RowData, 'samples' | 'trace'> & { readonly row: string })[];
}

async function measure(context: StepContext, step: MeasureStep, raw: RowData, watching: AbortSignal): Promise<string | null> {
  await applySettings(context, step);
  const target = await targetOf(context, step, watching);
  const measured = await sendLoad(context, step, target, raw);
  if (measured === null) return null;
  const after = await lookAfter(context, step, measured);
  const heard = await readTrace(context, step, { ...measured, after }, raw);
  const lost = await lostIn(context, step, measured, raw.samples);
  // A node that was restarted may have lost writes that it had acknowledged.
  const hasRestart = step.during.some(({ action }) => action.kind === 'restart');
  const traced = hasRestart ? null : parityFromTrace(raw.samples, raw.trace);
  const parity = rowParity(context, { load: measured.load, ...after.readings, traced });
  context.noteWrites(measured.load.samples);
  const { row, parts } = resultsOf(context, step, { ...measured, after, heard, lost, parity }, raw);
  raw.parts = parts.map((part) => ({ row: part.row.row, samples: part.samples, trace: part.trace }));
  const { atLastAck, settled, lookedMs } = parity;
  const shared = { cluster: target.found.facts, atLastAck, settled, lookedMs };
  context.recorder.row(
    step,
    { ...shared, ...timesOf(raw.samples), row, trace: raw.trace },
    parts.map((part) => ({ ...shared, ...timesOf(part.samples), row: part.row })),
  );
  return `${row.successes} of ${row.requests} writes acknowledged`;
}

/** The settings of a row, and the leader that its load is sent to. */
interface Target {
  readonly found: Conditions;
  readonly connect: Connect;
  /** The nodes that have led, in order. More are added while the row is measured. */
  readonly leaders: readonly string[];
}

async function targetOf(context: StepContext, step: MeasureStep, watching: AbortSignal): Promise<Target> {
  const { cluster, injector } = context;
  const found = await readConditions(cluster, injector.unavailable);
  const delays = step.during.length === 0 ? [...found.up.values()] : [];
  const moving = new MovingTarget(await connectorOf(cluster, { quorum: found.quorum, delays }));
  const moveOn = async () => moving.moveTo(await connectorOf(cluster, { quorum: found.quorum, delays: [] }));
  const mayMove = step.during.length > 0 || cluster.mayChangeLeader;
  return { found, connect: moving.connect, leaders: mayMove ? followLeader(context, step, moveOn, watching) : [] };
}

/**
 * Warms up and sends the load. `raw` gets the requests at once, so that they are kept if a later phase fails.
 * Returns null if the run was interrupted before any write was acknowledged.
 */
async function sendLoad(context: StepContext, step: MeasureStep, target: Target, raw: RowData): Promise<Measured | null> {
  const { cluster, injector } = context;
  const { found, connect, leaders } = target;
  raw.samples = await warmUp(context, step, found.quorum, connect);
  context.noteWrites(raw.samples);
  if (cluster.mayChangeLeader) await injector.noticeLeader(TAKEOVER_MS);
  const before = await lookBefore(context);
  const load = await loadWith(context, step, found, connect);
  raw.samples = [...raw.samples, ...load.samples];
  raw.isBeyondModel = found.facts.loss > 0 || injector.isDiskSlow;
  // No action may still be under way when the cluster is taken down.
  if (load.isInterrupted) await load.actions;
  const hasAcks = load.samples.some(({ op, ok }) => op === 'put' && ok);
  return load.isInterrupted && !hasAcks ? null : { found, leaders, isReplaced: leaders.length > 1, before, load };
}

/** Adds the leader's trace to `raw`, and the floors that follow from it. Returns what the trace says about the whole row. */
async function readTrace(context: StepContext, step: MeasureStep, seen: Measured & { readonly after: After }, raw: RowData) {
  const { found, isReplaced, before, load, after } = seen;
  raw.trace = await traceSince(context.cluster, before.status.head);
  if (!isReplaced) warnOfShortTrace(context, step, raw, load);
  const isSteady = step.during.length === 0 && after.changes.length === 0;
  const heard = { trace: raw.trace, followersUp: [...found.up.keys()], isSteady };
  // Writes are compared by these floors, too: no write could wait for a follower that was down.
  raw.samples = withFloors(raw.samples, heard);
  return heard;
}

/** Returns how many acknowledged writes are gone; undefined where nothing could lose one, or where it is unknown. */
async function lostIn({ cluster }: StepContext, { during }: MeasureStep, { isReplaced }: Measured, samples: readonly Sample[]) {
  const mayHaveLost = (during.length > 0 || isReplaced) && !traitsOf(cluster.store).hasGateway;
  return mayHaveLost ? countLost(cluster, samples) : undefined;
}

/** Everything that the results of a row are computed from, besides its writes. */
interface Findings extends Measured {
  readonly after: After;
  readonly heard: Awaited<ReturnType<typeof readTrace>>;
  readonly lost: number | undefined;
  readonly parity: RowParity;
}

/** Returns the result of the whole load and, if its settings changed meanwhile, of each part. */
function resultsOf(context: StepContext, step: MeasureStep, findings: Findings, raw: RowData) {
  const { found, leaders, isReplaced, load, after, heard, lost, parity } = findings;
  const reasons = [...after.throttling, ...lateFaults(step.during, load.elapsedMs)];
  const common = {
    ...load,
    ...after.measured,
    parityAtLastAck: parity.totals,
    parityMethod: parity.method,
    settleMs: parity.settleMs,
    isBeyondModel: raw.isBeyondModel,
    generatorBusy: load.busy,
    ...lockedBy(context, step),
    leaders: step.during.length > 0 || isReplaced ? [...leaders] : undefined,
  };
  const changes = [...after.changes, ...reasons];
  const row = summariseQuorum({ ...common, ...heard, ...settingsFor(found), row: step.step, samples: raw.samples, changes, lost });
  const parts = step.isSplit ? segmentsOf(found, load.settings, { ...raw, elapsedMs: load.elapsedMs }) : [];
  const resultOf = (part: LoadSegment<Conditions>): QuorumResult => {
    const isLast = part === parts.at(-1);
    return summariseQuorum({
      ...common,
      ...settingsFor(part.found),
      row: partName(step.step, plannedMs(part.fromMs, step)),
      followersUp: [...part.found.up.keys()],
      // Without faults the settings of a part are those of its model.
      isSteady: step.during.every(({ action }) => changesSettings(action)),
      beganMs: load.beganMs + part.fromMs,
      samples: part.samples,
      trace: part.trace,
      changes: reasons,
      elapsedMs: part.toMs - part.fromMs,
      offeredMs: load.offeredMs === null ? null : Math.min(load.offeredMs, part.toMs) - part.fromMs,
      dropped: isLast ? load.dropped : 0,
      lost: isLast ? lost : undefined,
    });
  };
  return { row, parts: parts.map((part) => ({ row: resultOf(part), samples: part.samples, trace: part.trace })) };
}

async function applySettings({ cluster, injector }: StepContext, { set }: MeasureStep): Promise<void> {
  if (set.quorum !== null) {
    if (set.quorum !== injector.quorum) await cluster.requireRestorable();
    await injector.setQuorum(set.quorum);
  }
  if (set.network !== null) await injector.setNetwork(set.network);
}

/** What is compared with the state after the load. */
interface Before {
  readonly leader: NodeAddress;
  readonly network: NetworkResponse;
  readonly machine: Awaited<ReturnType<typeof readMachineTimes>>;
  readonly status: NodeStatus;
}

async function lookBefore({ cluster, plan }: StepContext): Promise<Before> {
  const { client, leader } = cluster;
  // Setting the seed makes write i of every row draw the same delays. The warm-up must come before, because the order of its writes
  // varies.
  const network = await client.setNetwork(leader.url, { seed: plan.seed });
  const machine = await readMachineTimes(cluster);
  return { leader, network, machine, status: await client.status(leader.url) };
}

interface Measured {
  readonly found: Conditions;
  readonly leaders: readonly string[];
  /** True if another node had taken over by the end of the load. */
  readonly isReplaced: boolean;
  readonly before: Before;
  readonly load: TimedLoad;
}

type After = Awaited<ReturnType<typeof lookAfter>>;

/** Compares the replicas at once, and again when they have settled. */
async function lookAfter(context: StepContext, step: MeasureStep, { found, leaders, before, load }: Measured) {
  const { cluster } = context;
  const takeover = `another node took over meanwhile: ${leaders.slice(1).join(', ')}`;
  const changesMeanwhile = async (): Promise<readonly string[]> => {
    if (step.during.length > 0) return [];
    return leaders.length > 1 ? [takeover] : changesSince(cluster, found, before.network).catch(() => []);
  };
  // All requests are sent at the same time, because the replicas must be compared without any wait.
  const [status, first, changes] = await Promise.all([
    cluster.client.status(before.leader.url).catch(() => null),
    readReplicas(context),
    changesMeanwhile(),
  ]);
  context.progress({ phase: 'settling', text: 'waiting until the replicas are in sync' });
  await load.actions;
  const final = await readWhenInSync(context, found.delays);
  const machine = await readMachineTimes(cluster);
  return {
    changes,
    throttling: throttlingBetween(before.machine, machine),
    readings: { first, final },
    measured: {
      leaderBusy: status === null ? null : busyBetween(before.status.loop, status.loop),
      othersBusy: othersBetween(before.machine, machine),
    },
  };
}

function warnOfShortTrace(context: StepContext, { label }: MeasureStep, { trace }: RowData, { samples }: TimedLoad): void {
  const acknowledged = samples.filter(({ op, ok }) => op === 'put' && ok).length;
  if (trace.length === 0 || trace.length >= acknowledged) return;
  const last = `the last ${trace.length} of ${acknowledged} writes`;
  context.warn(`${label}: the leader kept the trace of ${last}, so the overhead and the forecasts describe only these`);
}

/** Returns how many writes are in flight on keys whose rows are locked meanwhile; nothing if that does not matter. */
function lockedBy({ cluster }: StepContext, { load }: MeasureStep): { readonly lockedInFlight?: number } {
  const isConstant = !isOpenLoop(load) && load.stages.length === 0;
  return traitsOf(cluster.store).locksRows && isConstant ? { lockedInFlight: load.concurrency } : {};
}

function timesOf(samples: readonly Sample[]): Pick<RowEvidence, 'latencies' | 'failures'> {
  const writes = measured(samples, 'put');
  const of = (isOk: boolean) => writes.filter((sample) => sample.ok === isOk).map(latencyOf);
  return { latencies: of(true), failures: of(false) };
}

/** Returns the time in the scenario of the change that took effect at `fromMs`. */
function plannedMs(fromMs: Ms, { during }: MeasureStep): Ms {
  return during.findLast(({ atMs, action }) => changesSettings(action) && atMs <= fromMs)?.atMs ?? 0;
}

/** Returns a reason for each fault that began after the last response: its row shows nothing of it. What ends a fault may come later. */
export function lateFaults(during: readonly TimedAction[], elapsedMs: Ms): string[] {
  const late = during.filter(({ atMs, action }) => atMs > elapsedMs && TRAITS[action.kind].endedBy.length > 0);
  return late.map(({ atMs, action }) => {
    const found = `the load had ended ${formatMs(atMs - elapsedMs)} before "${describeAction(action)}"`;
    return `${found}, so it does not show the effect: use a longer load`;
  });
}

/**
 * Returns the traces of all writes after version `since`, or none if the leader no longer has them. Call it when the followers have
 * caught up, so that the traces include late acks.
 */
export async function traceSince({ client, leader }: ExperimentCluster, since: string): Promise<WriteTrace[]> {
  return (await client.trace(leader.url, since).catch(() => [])).map(toWriteTrace);
}

/** Returns how many acknowledged writes the cluster lacks; undefined if its leader could not be read. */
async function countLost({ client, leader }: ExperimentCluster, samples: readonly Sample[]): Promise<number | undefined> {
  const lost = new LostWrites(samples);
  try {
    const { batches } = await client.openDump(leader.url);
    for await (const batch of batches) for (const row of batch) lost.add(row);
    return lost.count();
  } catch {
    return undefined;
  }
}

/** Calls `moveOn` whenever another node leads, until aborted. Returns the nodes that have led, in order, to which others are added. */
function followLeader(context: StepContext, step: MeasureStep, moveOn: () => Promise<void>, watching: AbortSignal): readonly string[] {
  const { cluster, injector, recorder } = context;
  const leaders = [cluster.leader.id];
  const onChange = async ({ id }: NodeAddress, isByItself: boolean) => {
    leaders.push(id);
    if (isByItself) recorder.marks.add({ kind: 'takeover', text: `${id} took over`, nodes: [id] }, context.nowMs());
    await moveOn();
  };
  injector.watchLeader(watching, onChange, step.during.length > 0 ? undefined : WATCH_SELDOM_MS);
  return leaders;
}

/**
 * Returns the share of the time, from 0 to 1, in which the event loop of a node was busy between two status reports. Null if the node was
 * restarted between them.
 */
function busyBetween(before: { active_ms: number; idle_ms: number }, after: { active_ms: number; idle_ms: number }): number | null {
  const active = after.active_ms - before.active_ms;
  const total = active + after.idle_ms - before.idle_ms;
  return total > 0 && active >= 0 ? active / total : null;
}
