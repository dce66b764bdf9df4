/**
 * Runs a chaos test: clients record all their requests while faults happen. Then all faults are undone, and once the replicas are equal,
 * every key is read on every node. At the end the lost writes are counted, and the recorded history is judged.
 *
 * Reads at followers have their own, *local* history.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { retryUntilLeading } from '../../../cluster/inspect/retry-until-leading.ts';
import { describeAction } from '../../../cluster/model/action.ts';
import { type Parity, tryCheckParity } from '../../../cluster/parity/check-parity.ts';
import { judgeLocalReads } from '../../../history/local-reads.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { count } from '../../../lib/text.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Sample } from '../../../store/client/sample.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { ChaosLosses, ChaosResult } from '../../analysis/schemas/result-schema.ts';
import { judgeInThread } from '../../checker/judge-thread.ts';
import { storeConditions } from '../../execute/setting-conditions.ts';
import type { ChaosStep } from '../../plan/plan.ts';
import { RUN_FILES } from '../../run-folder/layout.ts';
import { Clients, HistoryFile, OPERATIONS, type OperationName, type RequestOutcome, startClock } from './chaos-clients.ts';
import { ChaosAudit } from './chaos-losses.ts';
import { Nemesis } from './nemesis.ts';
import { readRowSettings } from './row-settings.ts';
import type { StepContext } from './step-context.ts';

/** How long the replicas may take to become equal after the last fault was undone. */
const SETTLE_MS = 20_000;

/** Returns a sentence about the results, or null if the run was interrupted. Results are recorded even if a KvctlError ends the step. */
export async function runChaosStep(context: StepContext, step: ChaosStep): Promise<string | null> {
  const { cluster, plan, recorder, signal } = context;
  if (plan.testbed.kind !== 'temporary') throw new Error('chaos needs a temporary cluster');
  const { followers, quorum, delay } = plan.testbed.spec;
  const files = { history: join(context.folder, RUN_FILES.history), local: join(context.folder, RUN_FILES.localReads) };
  const { facts } = await readRowSettings(cluster, context.control.faults.unavailable);
  const audit = await ChaosAudit.open(context);
  // The histories, the clients and the nemesis count time from the start of this step. `context.nowMs` is the time of the whole run.
  const clockNs = startClock();
  const beganMs = context.nowMs();
  const nowMs = () => clockNs() / 1e6;
  const history = new HistoryFile(files.history, clockNs);
  const localHistory = new HistoryFile(files.local, clockNs);
  const clients = new Clients({
    ...step.load,
    leader: () => cluster.leader,
    nodes: cluster.nodes,
    // Linearizable reads are sent only to kvctl's own nodes, and not to the gateway of a database.
    sendsLinearizableReads: !traitsOf(cluster.store).hasGateway,
    history,
    localHistory,
    nowMs,
    signal,
  });
  const watching = new AbortController();
  if (step.hasFailover) watchTakeovers(context, history, watching.signal);
  const nemesis = createNemesis(context, step, history, nowMs);
  let parity: Parity | null = null;
  let losses: ChaosLosses | undefined;
  let error: unknown = null;
  try {
    parity = await runFaultsAndCompare(context, step, clients, nemesis);
    if (parity !== null && !signal.aborted) {
      // `settleMs` is how long the replicas took to become equal; null if they did not. The final reads assume that the followers have
      // the leader's data, so in that case only the leader is read.
      const areInSync = parity.settleMs !== null;
      await clients.readFinally(areInSync ? cluster.nodes : [cluster.leader]);
      losses = await audit.count(clients.outcomes, beganMs, areInSync);
    }
  } catch (thrown) {
    // After a KvctlError or an interruption, the results so far are still recorded below. Any other error is thrown at once.
    const keepsResults = thrown instanceof KvctlError || signal.aborted;
    if (!keepsResults) throw thrown;
    error = thrown;
  } finally {
    watching.abort();
    await clients.close();
    history.close();
    localHistory.close();
  }
  await context.keep({ row: step.step, samples: toSamples(clients.outcomes) });
  const faults = nemesis.faults.toSorted((a, b) => a.planned_ms - b.planned_ms);
  const judged = await judgeUnlessAborted(context, files, step.judgeTimeoutMs);
  recorder.recordChaos({
    for_ms: step.forMs,
    followers,
    write_quorum: quorum,
    delay,
    conditions: storeConditions(facts, plan, step),
    clients: step.load.clients,
    keys: step.load.keys,
    rate: step.load.rate,
    began_ms: beganMs,
    operations: OPERATIONS.map((name) => countOutcomes(name, clients.outcomes)),
    faults,
    ...(step.namedKinds !== null && { named_kinds: step.namedKinds }),
    promotes_alone: step.promotesAlone,
    settle_ms: parity?.settleMs ?? null,
    ...(losses !== undefined && { lost_writes: losses }),
    local_reads: judged?.local ?? null,
    judgement: judged?.judgement ?? null,
  });
  if (signal.aborted) return null;
  if (error !== null) throw error;
  expectParity(context, step, parity);
  return `${faults.filter((fault) => fault.took_effect).length} of ${count(faults.length, 'fault')} took effect`;
}

function expectParity({ recorder }: StepContext, { step }: ChaosStep, parity: Parity | null): void {
  const notInSync = (parity?.rows ?? []).filter(({ status }) => status !== 'match').map(({ node, status }) => `${node} ${status}`);
  recorder.recordExpectation(step, 'parity==match', notInSync.join(', ') || 'match', notInSync.length === 0);
}

/** Notes each takeover in the history and in the report, until aborted. */
function watchTakeovers({ control, recorder, nowMs }: StepContext, history: HistoryFile, watching: AbortSignal): void {
  control.leadership.watch(watching, ({ id }) => {
    history.mark('takeover', id);
    recorder.events.add({ kind: 'takeover', text: `${id} took over`, nodes: [id] }, nowMs());
  });
}

/** Returns a nemesis that injects the faults of the schedule, and notes each action in the history and in the report. */
function createNemesis(context: StepContext, step: ChaosStep, history: HistoryFile, nowMs: () => Ms): Nemesis {
  const { cluster, control, recorder, signal } = context;
  return new Nemesis({
    cluster,
    control,
    schedule: step.schedule,
    // With automatic failover, the schedule assumes that the first node leads, and the nemesis redirects that node's faults to the present
    // leader. Without failover, the schedule always has the right leader.
    plannedLeader: step.hasFailover ? (cluster.nodes[0]?.id ?? null) : null,
    nowMs,
    signal,
    onAction: (action, { nodes, pairs }) => {
      const text = describeAction(action);
      // The text begins with the kind, as in `kill n2`. The history stores the two parts separately.
      const operands = text.slice(action.kind.length + 1);
      history.mark(action.kind, operands);
      recorder.events.add({ kind: action.kind, text, nodes, pairs, action }, context.nowMs());
      context.progress({ phase: 'acting', text });
    },
  });
}

/**
 * Injects the faults while the clients work, then undoes them and compares the
 * replicas. Returns null if the run was interrupted before that.
 */
async function runFaultsAndCompare(context: StepContext, step: ChaosStep, clients: Clients, nemesis: Nemesis): Promise<Parity | null> {
  const { cluster, recorder, signal } = context;
  context.progress({ phase: 'acting', text: 'clients begin' });
  clients.begin();
  try {
    await nemesis.run(step.forMs);
  } finally {
    await clients.end();
  }
  if (signal.aborted) return null;
  context.progress({ phase: 'acting', text: 'mending everything' });
  // A failover may replace the leader meanwhile, and then the next one gets the settings.
  await retryUntilLeading(() => context.control.faults.recoverAll(), { signal });
  context.progress({ phase: 'settling', text: 'comparing the replicas' });
  const parity = await tryCheckParity(cluster, { withinMs: SETTLE_MS, signal });
  recorder.recordParity(step.step, context.nowMs(), parity.rows);
  return parity;
}

interface HistoryPaths {
  readonly history: string;
  readonly local: string;
}

async function judgeUnlessAborted(context: StepContext, files: HistoryPaths, timeoutMs: number) {
  if (context.signal.aborted) return null;
  return judge(context, files, timeoutMs).catch((thrown: unknown) => {
    if (context.signal.aborted) return null;
    throw thrown;
  });
}

async function judge(context: StepContext, files: HistoryPaths, timeoutMs: number) {
  context.progress({ phase: 'acting', text: 'judging the history' });
  const answer = await judgeInThread({ bytes: readFileSync(files.history), only: null, timeoutMs }, context.signal);
  const lines = (file: string) => readFileSync(file, 'utf8').split('\n');
  const local = judgeLocalReads(lines(files.history), lines(files.local));
  if (answer.kind === 'judged' && local.ok) return { judgement: answer.judgement, local: local.value };
  const messages = [answer, local].flatMap((found) => ('message' in found ? found.message : []));
  throw new Error(`kvctl recorded an invalid history: ${messages[0]}`);
}

/** The outcome `fail` means that a request certainly had no effect, and `info` that its effect is unknown. */
function countOutcomes(operation: OperationName, outcomes: readonly RequestOutcome[]): ChaosResult['operations'][number] {
  const ofOperation = outcomes.filter((each) => each.operation === operation);
  const count = (outcome: RequestOutcome['outcome']) => ofOperation.filter((each) => each.outcome === outcome).length;
  const codes = ofOperation.flatMap(({ error }) => error ?? []);
  const byCode = Map.groupBy(codes, (code) => code);
  const errors = Object.fromEntries([...byCode].map(([code, occurrences]) => [code, occurrences.length]));
  return { operation, ok: count('ok'), fail: count('fail'), info: count('info'), errors };
}

/** Converts the requests for the charts. Reads at followers are left out, because faults of the leader do not affect them. */
function toSamples(outcomes: readonly RequestOutcome[]): Sample[] {
  const samples: Sample[] = [];
  for (const [index, { operation, key, atMs, latencyMs, outcome, error }] of outcomes.entries()) {
    if (operation === 'local read') continue;
    const op = operation.endsWith('read') ? 'get' : 'put';
    const time = { intendedMs: atMs, startMs: atMs, endMs: atMs + latencyMs };
    const unknown = { version: null, acks: null, storeMs: null, quorumMs: null, floorMs: null };
    // An outcome records neither the quorum nor the HTTP status, so both are 0 as placeholders.
    samples.push({ quorum: 0, index, phase: 'load', op, key, ...time, ok: outcome === 'ok', status: 0, error, ...unknown });
  }
  return samples;
}
