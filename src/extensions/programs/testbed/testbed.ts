/**
 * The testbed for the user's own program: it carries out each step of a plan by setting the quorum, sending the load, and comparing the
 * replicas.
 */

import { reliabilityOf } from '../../../bench/analysis/rows/caveats.ts';
import { summarizeRow } from '../../../bench/analysis/rows/summarize-row.ts';
import type { BenchResult, RowValues, RunResult } from '../../../bench/analysis/schemas/result-schema.ts';
import { runFinding } from '../../../bench/analysis/verdict/finding.ts';
import type { PlanRun, StepOutcome, Testbed } from '../../../bench/execute/execute-plan.ts';
import type { ClusterFacts } from '../../../bench/execute/recorder.ts';
import type { MeasureStep, Step } from '../../../bench/plan/plan.ts';
import { requestLimitOf } from '../../../bench/plan/request-limit.ts';
import { othersBusyBetween, readMachineTimes } from '../../../bench/testbeds/cluster/machine-load.ts';
import { parityTotals } from '../../../cluster/model/replica-diff.ts';
import type { LabResult } from '../../../extensions/programs/schema.ts';
import { sleep } from '../../../io/wait.ts';
import { formatDistribution } from '../../../lib/distribution.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { latencyOf, measured } from '../../../store/client/sample.ts';
import { MIN_ROWS, type SingleWrites } from '../analysis/infer-fan-out.ts';
import { judgedByCurve } from '../analysis/program-curve.ts';
import { judgedByEffect } from '../analysis/requested-quorum.ts';
import { describeMapping } from '../labs/api/recognise-api.ts';
import type { Lab } from '../labs/lab.ts';
import { repeatAfterSuspension } from '../labs/repeat-after-suspension.ts';
import { foundMissing } from '../report/program-differences.ts';
import { type CauseExperiment, findCause } from './cause-experiment.ts';
import { failedWriteOf } from './failed-write.ts';
import { delaysOf, sendLoad } from './load.ts';
import { doubtAfter, type SettledReplicas, settle, withoutDoubtfulMatches } from './settle.ts';
import { writeSingly } from './single-writes.ts';
import type { LabWrite } from './writes.ts';

/** How long the CPU usage of other programs is sampled before each load. */
const IDLE_SAMPLE_MS = 600;

export interface LabTestbedOptions {
  readonly name: string;
  readonly isSubmission: boolean;
  /** The arguments of `kvctl check` for this program; null for servers that were already running. */
  readonly checkArgs: readonly string[] | null;
  readonly seed: number;
}

export class LabTestbed implements Testbed {
  readonly isDisposable = true;
  readonly #options: LabTestbedOptions;
  readonly #lab: Lab;
  readonly #differences: LabResult['differences'][number][] = [];
  readonly #experiments: CauseExperiment[] = [];
  #singleWrites: SingleWrites | undefined;
  #warmUpWrites = 0;
  #connections: LabResult['connections'];
  #failedWrite: LabResult['failed_write'];
  /** That of the lab, until a comparison refutes it. */
  #whyUnreadable: string | null;
  #hasReportedDoubt = false;
  #isOpen = true;

  constructor(options: LabTestbedOptions, lab: Lab) {
    this.#options = options;
    this.#lab = lab;
    this.#whyUnreadable = lab.whyUnreadable;
  }

  async prepare({ recorder }: PlanRun): Promise<void> {
    recorder.cluster = this.#clusterFacts();
  }

  async execute(step: Step, run: PlanRun): Promise<StepOutcome | null> {
    if (step.kind !== 'measure') throw new Error('expected a plan that only measures');
    const { quorum } = step;
    run.progress({ phase: 'acting', text: `setting quorum ${quorum}` });
    const set = await this.#lab.setQuorum(quorum);
    if (run.signal.aborted) return null;
    const row = set.ok ? await this.#measure(step, run) : this.#recordQuorumRejected(step, run, set.message);
    if (row === null) return null;
    if (row.successes > 0) await this.#investigate(step, run);
    // Each new row can change which rows are reliable. The first check asks whether the latencies show that the quorums were in force, and
    // the second whether a row is far above the curve that the rows fit.
    run.recorder.reviseRows(step, ({ results }) => judgedByEffect(this.#labResult(), results));
    run.recorder.reviseRows(step, (sweep: BenchResult) => judgedByCurve(this.#labResult(), sweep));
    return { isMet: true, detail: row.not_set ?? `${row.successes} of ${row.requests} writes acknowledged` };
  }

  complete(result: RunResult): RunResult {
    return { ...result, lab: this.#labResult() };
  }

  async close(): Promise<readonly string[]> {
    if (!this.#isOpen) return [];
    this.#isOpen = false;
    try {
      await this.#lab.close();
      return [];
    } catch (error) {
      if (error instanceof KvctlError) return [`its containers may still be there: ${error.message}`];
      throw error;
    }
  }

  #labResult(): LabResult {
    const { servers, delay, setWith, remarks } = this.#lab;
    const { name, isSubmission, checkArgs } = this.#options;
    return {
      name,
      is_submission: isSubmission,
      api: describeMapping(servers.mapping),
      has_known_delays: delay !== null,
      ...(checkArgs === null ? {} : { check_args: checkArgs }),
      set_with: setWith,
      ...(this.#lab.isQuorumAssumed ? { is_quorum_assumed: true } : {}),
      ...(this.#failedWrite === undefined ? {} : { failed_write: this.#failedWrite }),
      warm_up_writes: this.#warmUpWrites,
      ...(this.#singleWrites === undefined ? {} : { single_writes: this.#singleWrites }),
      ...(this.#experiments.length === 0 ? {} : { experiments: [...this.#experiments] }),
      remarks: [...remarks],
      ...(this.#connections === undefined ? {} : { connections: this.#connections }),
      differences: [...this.#differences],
    };
  }

  /** Makes the writes that explain a row. They come after its load and its comparison, so that they change neither. */
  async #investigate({ step, quorum }: MeasureStep, { plan, signal, progress }: PlanRun): Promise<void> {
    try {
      const canFitCurve = this.#lab.delay !== null && plan.steps.length >= MIN_ROWS;
      // A run makes the single writes only once, after the first row that waits for a follower.
      const areSingleWritesDue = this.#singleWrites === undefined && quorum > 0;
      if (canFitCurve && areSingleWritesDue) {
        progress({ phase: 'acting', text: 'making single writes' });
        const lab = { servers: this.#lab.servers, whyUnreadable: this.#whyUnreadable };
        this.#singleWrites = await repeatAfterSuspension(() => writeSingly(lab, quorum, signal));
      }
      const hasDifferences = this.#differences.at(-1)?.row === step;
      if (hasDifferences && this.#needsExperiment(quorum)) {
        progress({ phase: 'acting', text: 'looking for the cause of the differences' });
        this.#experiments.push(await repeatAfterSuspension(() => findCause(this.#lab, quorum, signal)));
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** Returns true if kvctl should make more writes to find out why followers stay different (cause-experiment.ts). */
  #needsExperiment(quorum: number): boolean {
    // A run has at most two experiments.
    const [first, second] = this.#experiments;
    if (first === undefined) return true;
    if (second !== undefined) return false;
    // A leader may wrongly stop sending a write once its quorum is reached. That cannot happen at the quorum of all
    // followers, so a first experiment at that quorum could not show the mistake.
    const fullQuorum = this.#lab.servers.followers.length;
    if (first.quorum === fullQuorum) return true;
    // If the first experiment found missing writes, a second one shows whether they are also missing where that mistake has no effect.
    return quorum === fullQuorum && foundMissing(first);
  }

  async #measure(step: MeasureStep, run: PlanRun): Promise<RowValues | null> {
    const { quorum } = step;
    const othersBusy = await measureBackgroundLoad(run.signal);
    const beganMs = run.nowMs();
    const limit = requestLimitOf(run, step);
    const options = { quorum, load: step.load, limit, seed: this.#options.seed, signal: run.signal, progress: run.progress };
    const { writes, lastFailure, ...outcome } = await sendLoad(this.#lab, options);
    this.#warmUpWrites += outcome.samples.filter(({ phase }) => phase === 'warmup').length;
    const acknowledged = measured(outcome.samples, 'put').filter(({ ok }) => ok);
    if (run.signal.aborted && acknowledged.length === 0) return null;
    if (acknowledged.length === 0 && lastFailure !== null) this.#failedWrite ??= await failedWriteOf(this.#lab, lastFailure);
    const atLastAck = run.nowMs();
    run.progress({ phase: 'settling', text: 'waiting until the replicas are in sync' });
    const { example, method, differences: _, ...replicas } = await this.#compare(writes, run);
    const comparedAtMs = { atLastAck, settled: run.nowMs() };
    if (example !== null) this.#differences.push({ row: step.step, ...example });
    await this.#countConnections(acknowledged.length);
    const facts = this.#clusterFacts();
    const summary = summarizeRow({
      ...outcome,
      readShare: step.load.readShare,
      row: step.step,
      quorum,
      beganMs,
      trace: [],
      delay: facts.delay,
      distributions: delaysOf(this.#lab),
      followersUp: this.#lab.servers.followers.map(({ name }) => name),
      // kvctl changes no setting during this load, and neither drops messages nor slows a disk, so the model of the latency applies.
      isSteady: true,
      isBeyondModel: false,
      parityAtLastAck: parityTotals(replicas.atLastAck),
      settleMs: replicas.settleMs,
      generatorBusy: outcome.busy,
      leaderBusy: null,
      othersBusy,
    });
    const latencies = acknowledged.map(latencyOf);
    const row: RowValues = { ...summary, ...(method === null ? {} : { parity_method: method }) };
    // A comparison has an entry for the leader only if the leader could not be read.
    const endedWithoutLeader = replicas.atLastAck.some(({ node }) => node === facts.leader);
    run.recorder.recordRow(step, { row, cluster: facts, trace: [], latencies, ...replicas, comparedAtMs, endedWithoutLeader });
    await run.keep({ row: step.step, samples: outcome.samples });
    return row;
  }

  async #compare(writes: readonly LabWrite[], { recorder, signal }: PlanRun): Promise<SettledReplicas> {
    const replicas = await settle(this.#lab, writes, signal);
    this.#whyUnreadable = doubtAfter(replicas, this.#whyUnreadable);
    if (this.#whyUnreadable !== null && !this.#hasReportedDoubt) {
      recorder.recordFindings([runFinding('unchecked', `parity: ${this.#whyUnreadable}`)]);
      this.#hasReportedDoubt = true;
    }
    return withoutDoubtfulMatches(replicas, this.#whyUnreadable);
  }

  /** Records that the program does not take this quorum. */
  #recordQuorumRejected(step: MeasureStep, run: PlanRun, why: string): RowValues {
    const facts = this.#clusterFacts();
    const { followers } = this.#lab.servers;
    const summary = summarizeRow({
      ...NO_LOAD,
      row: step.step,
      quorum: step.quorum,
      beganMs: run.nowMs(),
      delay: facts.delay,
      distributions: [],
      followersUp: followers.map(({ name }) => name),
      parityAtLastAck: parityTotals([]),
    });
    const row: RowValues = { ...summary, ...reliabilityOf([]), not_set: why };
    const comparedAtMs = { atLastAck: run.nowMs(), settled: run.nowMs() };
    run.recorder.recordRow(step, { row, cluster: facts, trace: [], latencies: [], atLastAck: [], settled: [], comparedAtMs });
    return row;
  }

  async #countConnections(writes: number): Promise<void> {
    const closed = await this.#lab.closedConnections().catch(() => null);
    if (closed !== null) this.#connections = { closed, writes };
  }

  #clusterFacts(): ClusterFacts {
    const { servers, delay } = this.#lab;
    const { leader, followers } = servers;
    return {
      name: this.#options.name,
      followers: followers.length,
      store: 'lab',
      delay: delay === null ? '0' : formatDistribution(delay),
      loss: 0,
      nodes: [leader, ...followers].map(({ name: id, url }) => ({ id, url })),
      leader: leader.name,
      leaderUrl: leader.url,
      // If the program's delays are unknown, this removes the '0' above from the conditions of the row.
      conditions: delay === null ? { delay: undefined } : {},
    };
  }
}

const NO_LOAD = {
  samples: [],
  trace: [],
  isSteady: true,
  isBeyondModel: true,
  settleMs: null,
  generatorBusy: 0,
  leaderBusy: null,
  othersBusy: null,
  longestStallMs: 0,
  elapsedMs: 0,
  offeredMs: null,
  dropped: 0,
} as const;

/** Returns the fraction of the machine's processors that are busy while no load is sent; null if that is not known. */
async function measureBackgroundLoad(signal: AbortSignal): Promise<number | null> {
  // The empty list stands for the statuses of kvctl's own nodes, of which this run has none.
  const before = readMachineTimes([]);
  await sleep(IDLE_SAMPLE_MS, signal);
  return othersBusyBetween(before, readMachineTimes([]));
}
