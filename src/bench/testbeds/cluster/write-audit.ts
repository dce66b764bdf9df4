/**
 * Accounts for the acknowledged writes of a scenario, on all its clusters. It changes no verdict.
 *
 * After the leader was killed, restarted or replaced, the audit reads the leader: before the next step that could overwrite a lost write,
 * when a `get` misses a write, and at the end. It sends no request while the leader stays the same.
 */
import type { ClusterControl } from '../../../cluster/faults/control.ts';
import { askNodes, leaderOf } from '../../../cluster/inspect/leader-rules.ts';
import { traitsOf } from '../../../databases/traits.ts';
import { until } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { count } from '../../../lib/text.ts';
import type { Ms } from '../../../lib/units.ts';
import type { StoreName } from '../../../store/api/store.ts';
import type { Sample } from '../../../store/client/sample.ts';
import { acknowledgedAmong, type JudgedWrite, type LostWrites } from '../../analysis/lost-writes.ts';
import type { Contradiction, LossAccount, Mark, RunResult } from '../../analysis/result-schema.ts';
import { beginningOf } from '../../analysis/timeline.ts';
import type { LoadHistory } from '../../analysis/unprotected-writes.ts';
import { type Finding, findingAt, runFinding, wholeStep } from '../../analysis/verdict/finding.ts';
import { type LedgerTotals, type LedgerWrite, WriteLedger } from '../../analysis/write-ledger.ts';
import type { PlanRun } from '../../execute/execute-plan.ts';
import type { DataStep, ExperimentPlan, Step } from '../../plan/plan.ts';
import type { ExperimentCluster } from './open-cluster.ts';

export const LEADER_UNREAD = 'whether the leader has all acknowledged writes: it did not respond';
const NO_LEADER = 'whether acknowledged writes were lost: the cluster ended without a leader';

/** The actions by which a cluster can lose writes. */
const LOSING_ACTIONS: readonly string[] = ['kill', 'restart', 'promote'];
/** How long a leader may take to accept writes at the end, besides the time of a failover. */
const OPENING_MS: Ms = 3_000;
/** An election begins after up to twice its timeout, and may have to be repeated. */
const TIMEOUTS_PER_FAILOVER = 3;
const MAX_FAILOVER_MS: Ms = 10_000;
const STATUS_TIMEOUT_MS: Ms = 2_000;
const POLL_MS: Ms = 50;

/** The part of a step's context that the audit needs. */
interface AuditedRun extends PlanRun {
  readonly cluster: ExperimentCluster;
  readonly control: ClusterControl;
}

/** A write that a step has sent itself, and that has just been acknowledged. */
export interface StepWrite extends Pick<LedgerWrite, 'key' | 'version' | 'sentMs' | 'isDelete'> {
  readonly node: string;
  readonly quorum: number;
}

export class WriteAudit {
  /** One for each audited cluster. */
  readonly #ledgers: WriteLedger[] = [];
  /** Null if the present cluster is not audited, or was closed. */
  #ledger: WriteLedger | null = null;
  /** The leader after the changes that the ledger has, and the time up to which it has them. */
  #known = { leader: '', untilMs: 0 };
  /** Failovers between two steps, which the run does not mark. */
  readonly #takeovers: Mark[] = [];
  /** What the loads have left open. */
  readonly #doubts: Finding[] = [];
  readonly #contradictions = new Map<string, Contradiction>();
  #hasChange = false;
  #hasEndedWithoutLeader = false;
  #isComplete = false;

  /** Call it when a cluster is ready for its first step. Without a use for them, the writes of a long run would only fill the memory. */
  open({ plan, cluster }: AuditedRun): void {
    const mayFailOver = cluster.mayChangeLeader || electsLeader(cluster.store);
    const hasUse = mayFailOver || plan.steps.some((step) => step.kind === 'get' || mayLoseWrites(step));
    if (!isScenario(plan) || !hasUse) return;
    this.#ledger = new WriteLedger(traitsOf(cluster.store));
    this.#ledgers.push(this.#ledger);
    this.#known.leader = cluster.leader.id;
  }

  /** Call it when `context` has the present leader. It does not wait for a leader, because the step may be meant to find none. */
  async beforeStep(context: AuditedRun, step: Step): Promise<void> {
    this.#noteChanges(context);
    if (this.#mayHideLoss(step)) await this.#read(context, 0);
  }

  /** Call it after the last step on a cluster. */
  async close(context: AuditedRun): Promise<void> {
    const ledger = this.#ledger;
    if (ledger === null) return;
    const { cluster, control } = context;
    await findLeader(context);
    this.#noteChanges(context);
    const plannedMs = Math.min(TIMEOUTS_PER_FAILOVER * cluster.failoverMs, MAX_FAILOVER_MS);
    const failoverMs = electsLeader(cluster.store) ? MAX_FAILOVER_MS : plannedMs;
    const staysDown = failoverMs === 0 && control.faults.unavailable.has(cluster.leader.id);
    await this.#read(context, staysDown ? 0 : OPENING_MS + failoverMs);
    // Ctrl-C has ended the wait, so there may be a leader.
    if (context.signal.aborted) return;
    if (ledger.needsReading) ledger.settleByVersions(this.#marksOf(context));
    this.#hasEndedWithoutLeader ||= ledger.needsReading;
    this.#ledger = null;
  }

  /** Call it after the last step of a run that did not end early. */
  async finish(context: AuditedRun): Promise<void> {
    await this.close(context);
    this.#isComplete = !context.signal.aborted;
  }

  /** @param lost the writes that the load has counted as lost */
  addLoad(context: AuditedRun, { samples, beganMs }: Pick<LoadHistory, 'samples' | 'beganMs'>, lost: readonly Sample[]): void {
    if (this.#ledger === null) return;
    const lostRequests = new Set(lost.map(requestOf));
    const writes = acknowledgedAmong(samples).flatMap((sample): LedgerWrite[] => {
      const { key, version, quorum, startMs, endMs } = sample;
      if (version === null) return [];
      const isWarmUp = sample.phase === 'warmup';
      // The warm-up has a clock of its own, and ends before the load begins.
      const [sentMs, acknowledgedMs] = isWarmUp ? [beganMs, beganMs] : [beganMs + startMs, beganMs + endMs];
      return [{ key, version, sentMs, acknowledgedMs, hasQuorum: quorum > 0, isWarmUp, isLost: lostRequests.has(requestOf(sample)) }];
    });
    this.#ledger.add(writes);
    this.#noteChanges(context);
    this.#ledger.closeCountedLosses(this.#marksOf(context));
  }

  addWrite({ cluster, control, nowMs }: AuditedRun, { node, quorum, ...write }: StepWrite): void {
    const acknowledgedMs = nowMs();
    this.#ledger?.add([{ ...write, acknowledgedMs, hasQuorum: quorum > 0 && quorum >= control.settings.quorum }]);
    const isOfReplacedLeader = node !== cluster.leader.id;
    if (isOfReplacedLeader) this.#addChange(acknowledgedMs, acknowledgedMs, false);
  }

  addFailedDelete(key: string): void {
    this.#ledger?.addDeleteAttempt(key);
  }

  /** Lists a doubt about the writes of a load under "Not checked", unless the audit finds that no write was lost. */
  addDoubt(step: string, text: string): void {
    this.#doubts.push(findingAt(wholeStep(step), 'unchecked', text));
  }

  /** @param version what the step has read; null if it found no value */
  async judgeRead(context: AuditedRun, { step, key }: DataStep, version: string | null): Promise<void> {
    if (this.#ledger?.contradictionOf(key, version) === 'stale_or_lost') await this.#read(context, 0);
    const contradiction = this.#ledger?.contradictionOf(key, version) ?? null;
    if (contradiction !== null) this.#contradictions.set(step, contradiction);
  }

  findings(): Finding[] {
    const { lost, is_exact: isExact } = this.#account();
    if (isExact && lost === 0) return [];
    const doubt = this.#ownDoubt();
    return doubt === null ? this.#doubts : [...this.#doubts, runFinding('unchecked', doubt)];
  }

  /** Adds the account of the writes, and what the `get` steps have contradicted. */
  complete(result: RunResult): RunResult {
    const steps = result.steps.map((step) => {
      const contradiction = this.#contradictions.get(step.step);
      return contradiction === undefined ? step : { ...step, contradiction };
    });
    const account = this.#account();
    const isReported = account.lost > 0 || (this.#isComplete && this.#hasChange);
    return isReported ? { ...result, steps, lost_writes: account } : { ...result, steps };
  }

  #account(): LossAccount {
    const { acknowledged, lost, hidden, faults } = this.#totals();
    const isAudited = this.#isComplete && this.#ledgers.length > 0;
    return { acknowledged, lost, is_exact: isAudited && !this.#hasEndedWithoutLeader && hidden === 0, after: faults };
  }

  #totals(): LedgerTotals {
    const all = this.#ledgers.map(({ totals }) => totals);
    const sumOf = (member: 'acknowledged' | 'lost' | 'hidden'): number => all.reduce((sum, totals) => sum + totals[member], 0);
    const faults = [...new Set(all.flatMap((totals) => totals.faults))];
    return { acknowledged: sumOf('acknowledged'), lost: sumOf('lost'), hidden: sumOf('hidden'), faults };
  }

  #ownDoubt(): string | null {
    const isSaidByLoad = this.#doubts.some(({ text }) => text === LEADER_UNREAD);
    if (this.#hasEndedWithoutLeader) return isSaidByLoad ? null : NO_LEADER;
    const { lost, hidden } = this.#totals();
    // A count of losses says "at least" instead.
    if (hidden === 0 || lost > 0) return null;
    return `whether the change of the leader lost any of ${count(hidden, 'write')} whose keys were written again: use more \`keys\``;
  }

  /** An `undo` writes nothing, but its actions would be taken for the faults that preceded a loss. */
  #mayHideLoss(step: Step): boolean {
    if (step.kind === 'put' || step.kind === 'del') return this.#ledger?.has(step.key) ?? false;
    return step.kind === 'measure' || step.kind === 'stale-reads' || step.kind === 'undo';
  }

  #marksOf({ recorder, nowMs }: AuditedRun): Mark[] {
    return [...recorder.marks.list(nowMs()), ...this.#takeovers].sort((a, b) => a.at_ms - b.at_ms);
  }

  /** Passes the changes of the leader since the last call to the ledger. */
  #noteChanges({ cluster, recorder, nowMs }: AuditedRun): void {
    const untilMs = nowMs();
    let { leader } = this.#known;
    for (const mark of recorder.marks.list(untilMs).filter(({ at_ms: atMs }) => atMs > this.#known.untilMs)) {
      const { kind, nodes } = mark;
      const isReplaced = kind === 'promote' || kind === 'takeover';
      const isStopped = (kind === 'kill' || kind === 'restart') && nodes.includes(leader);
      if (isReplaced || isStopped) this.#addChange(beginningOf(mark), mark.at_ms, kind === 'restart');
      if (isReplaced) leader = nodes[0] ?? leader;
    }
    const { id } = cluster.leader;
    if (id !== leader && this.#ledger !== null) {
      this.#takeovers.push({ kind: 'takeover', text: `${id} took over`, nodes: [id], at_ms: untilMs, until_ms: null });
      this.#addChange(untilMs, untilMs, false);
    }
    this.#known = { leader: id, untilMs };
  }

  #addChange(beganMs: Ms, doneMs: Ms, isRestart: boolean): void {
    this.#ledger?.addChange({ beganMs, doneMs, isRestart });
    this.#hasChange ||= this.#ledger?.needsReading ?? false;
  }

  /** Settles the ledger with the data of the leader, if it needs that, and if a leader accepts writes within this time. */
  async #read(context: AuditedRun, withinMs: Ms): Promise<void> {
    const ledger = this.#ledger;
    if (!ledger?.needsReading) return;
    const { cluster, control, signal, nowMs } = context;
    const trySettle = async (): Promise<true | null> => {
      const leader = leaderOf(await askNodes(control.faults.responsive(cluster.nodes), { timeoutMs: STATUS_TIMEOUT_MS, signal }));
      // A leader that is not open yet may still collect writes from its followers.
      if (leader?.phase !== 'open' || ledger.isOutdated(leader.epoch)) return null;
      if (leader.node !== cluster.leader.id) await findLeader(context);
      this.#noteChanges(context);
      if (leader.node !== cluster.leader.id || !(await hasAppliedLog(context))) return null;
      const judge = ledger.judge();
      const epoch = await readLeader(context, judge);
      if (epoch === null) return null;
      ledger.settle(judge, { atMs: nowMs(), epoch, marks: this.#marksOf(context) });
      return true;
    };
    await until(trySettle, { withinMs, everyMs: POLL_MS, signal });
  }
}

export function mayLoseWrites(step: Step): boolean {
  const kinds = step.kind === 'measure' ? step.during.map(({ action }) => action.kind) : [step.kind];
  return kinds.some((kind) => LOSING_ACTIONS.includes(kind));
}

/** Passes all rows of the leader to the judge, and returns its epoch; null if it did not send them all. */
export async function readLeader({ cluster: { client, leader } }: AuditedRun, judge: LostWrites<JudgedWrite>): Promise<number | null> {
  try {
    const { batches, epoch } = await client.openDump(leader.url);
    for await (const batch of batches) for (const row of batch) judge.add(row);
    return epoch;
  } catch {
    return null;
  }
}

/** A new leader that fails while it gets its settings must not fail the run. The reading that follows then finds no leader. */
async function findLeader({ control }: AuditedRun): Promise<void> {
  try {
    await control.leadership.refresh();
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
  }
}

/** A database that elects its leader may report it before it has applied its log. A committed read waits for that, and a dump does not. */
async function hasAppliedLog({ cluster: { client, leader, store } }: AuditedRun): Promise<boolean> {
  if (!electsLeader(store)) return true;
  try {
    await client.get(leader.url, 'any', { read: 'committed', timeoutMs: STATUS_TIMEOUT_MS });
    return true;
  } catch (error) {
    return error instanceof KvctlError && error.code === 'key_not_found';
  }
}

function electsLeader(store: StoreName): boolean {
  return traitsOf(store).successor === 'elected';
}

function isScenario({ kind, comparesEngines }: ExperimentPlan): boolean {
  return kind === 'run' && !comparesEngines;
}

function requestOf({ phase, index, key }: Sample): string {
  return `${phase} ${index} ${key}`;
}
