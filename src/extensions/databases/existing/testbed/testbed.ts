/**
 * Carries out the steps of a plan on an existing database. Each step sends its writes (writes.ts) by its `MeasuringMethod` (plan.ts), and
 * records a row (rows.ts). Closing the database removes what the run wrote.
 *
 * `database.unreplicated` is set if a write was not replicated as the server's settings say, which ends the run.
 */

import type { RunResult } from '../../../../bench/analysis/schemas/result-schema.ts';
import { type Finding, runFinding } from '../../../../bench/analysis/verdict/finding.ts';
import type { PlanRun, StepOutcome, Testbed } from '../../../../bench/execute/execute-plan.ts';
import { isOpenLoop } from '../../../../bench/plan/load.ts';
import type { Step } from '../../../../bench/plan/plan.ts';
import { type MachineTimes, othersBusyBetween, readMachineTimes } from '../../../../bench/testbeds/cluster/machine-load.ts';
import type { LoadOutcome } from '../../../../bench/workload/load-generator.ts';
import { parityTotals } from '../../../../cluster/model/replica-diff.ts';
import { measureStalls } from '../../../../io/suspension.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { LoadClient } from '../../../../store/client/load-client.ts';
import { measured, type Sample } from '../../../../store/client/sample.ts';
import type { SettingLatency } from '../../../../traits/advice/topology.ts';
import { type ExternalDatabase, type Lags, type Review, requireWritable } from '../existing.ts';
import { type EstimateInput, estimate, withoutTimes } from './estimate.ts';
import { atQuorum, type ObservedWrite } from './forecast-from-lag.ts';
import { type DatabaseParity, parityAfterLoad } from './parity.ts';
import { type DatabasePlan, type DatabaseStep, forecastsFromLag, isOneByOne, latencyBasisOf, OBSERVED_WRITES } from './plan.ts';
import { type CommitLevelResult, summarizeLevel, withDatabase } from './result.ts';
import {
  type Circumstances,
  clusterFacts,
  forecastRow,
  type RowData,
  sequentialLoad,
  summarizeDatabaseRow,
  withUnappliedAtTimeout,
  writeLatencies,
} from './rows.ts';
import { type DatabaseStepContext, MAX_CONSECUTIVE_FAILURES, sendLoad, withPut, withWrites, writeOneByOne } from './writes.ts';

export class DatabaseTestbed implements Testbed {
  readonly isDisposable = false;
  readonly #plan: DatabasePlan;
  readonly #database: ExternalDatabase;
  readonly #levels: CommitLevelResult[] = [];
  /** Aborts when the user interrupts the run, or when the server rejects a request. */
  #signal: AbortSignal;
  /** The writes that waited for no replica, with the time until each replica had stored them. */
  #observedWrites: readonly ObservedWrite[] = [];
  /** The longest stall of kvctl during these writes. The estimates of all rows come from them. */
  #observedStallMs: Ms = 0;
  readonly #latencyByQuorum = new Map<number, SettingLatency>();
  /** The replicas that stored the last write for which kvctl waited at all replicas; null until it has waited for one. */
  #storingReplicas: readonly string[] | null = null;
  /**
   * The result of the check that the replicas still replicate. It is null until `prepare` permits writes, and then empty until `close`
   * makes the check. If it is still null, the run has written nothing, and `close` skips the check.
   */
  #review: Review | null = null;
  #machineAtStart: MachineTimes | null = null;
  #stepBeganMs: Ms = 0;
  #writeCount = 0;
  #isOpen = true;

  constructor(plan: DatabasePlan, database: ExternalDatabase) {
    this.#plan = plan;
    this.#database = database;
    this.#signal = database.refusal.signal;
  }

  async prepare({ recorder, signal }: PlanRun): Promise<void> {
    this.#signal = AbortSignal.any([signal, this.#database.refusal.signal]);
    recorder.cluster = clusterFacts(this.#database.found, []);
    this.#machineAtStart = readMachineTimes([]);
    // The server may have changed since the run was planned.
    requireWritable(this.#database.found);
    this.#review = { stopped: [] };
    await this.#database.prepare?.();
  }

  /** True for a step that sends no requests. It can run even after Ctrl-C, from the writes that were observed until then. */
  isComputed(step: Step): boolean {
    return this.#databaseStep(step).method === 'forecast' && this.#observedWrites.length > 0;
  }

  async execute(step: Step, run: PlanRun): Promise<StepOutcome | null> {
    this.#stepBeganMs = run.nowMs();
    try {
      await this.#executeStep({ plan: this.#plan, step: this.#databaseStep(step), run, database: this.#database, signal: this.#signal });
    } catch (thrown) {
      if (thrown instanceof KvctlError) throw thrown;
      throw new KvctlError('unreachable', `the database stopped responding: ${(thrown as Error).message}`, {}, thrown);
    }
    this.#database.refusal.signal.throwIfAborted();
    return { isMet: true, detail: '' };
  }

  findings(): Finding[] {
    return (this.#review?.stopped ?? []).map(({ text }) => runFinding('broken_cluster', text));
  }

  complete(result: RunResult): RunResult {
    const collected = {
      levels: this.#levels,
      rows: this.#latencyByQuorum,
      storing: this.#storingReplicas,
      review: this.#review ?? { stopped: [] },
    };
    return withDatabase(result, this.#plan, { ...this.#estimateInput(), database: this.#database, ...collected });
  }

  async close(): Promise<readonly string[]> {
    if (!this.#isOpen) return [];
    this.#isOpen = false;
    if (this.#review !== null) {
      const failedReview = ({ message }: Error): Review => ({
        stopped: [{ text: `could not check that replication still runs (${message}): check the replicas` }],
      });
      this.#review = await this.#database.review(this.#signal).catch(failedReview);
    }
    return [...(this.#review?.stopped ?? []).map(({ text }) => text), ...(await this.#database.close())];
  }

  #estimateInput(): EstimateInput {
    const isConcurrent = this.#plan.steps.some(({ load }) => load.concurrency > 1 || isOpenLoop(load));
    return { database: this.#database, writes: this.#observedWrites, isConcurrent };
  }

  /** Returns the step with the fields that only the plan of a database has. */
  #databaseStep({ step: name }: Step): DatabaseStep {
    const planned = this.#plan.steps.find(({ step }) => step === name);
    if (planned === undefined) throw new Error(`the plan has no step ${name}`);
    return planned;
  }

  async #executeStep(context: DatabaseStepContext): Promise<void> {
    const { step, database } = context;
    const recordForecast = (): Promise<void> => this.#recordRow(context, forecastRow(database.found, this.#observedWrites, step.quorum));
    switch (step.method) {
      case 'single':
        // What was measured before an error is a result, too.
        return this.#observeSingleWrites(context).finally(async () => {
          if (this.#observedWrites.length > 0) await recordForecast();
        });
      case 'forecast':
        return recordForecast();
      case 'observed':
      case 'waited':
        // The replication lag of a single write can be measured only without concurrent writes, so that is done before the load.
        if (forecastsFromLag(step) && database.lags !== undefined) await this.#observeSingleWrites(withWrites(context, OBSERVED_WRITES));
        return this.#measureLoad(context);
      case 'level':
        return this.#measureLevel(context);
    }
  }

  /** Makes one write at a time, each when all replicas have stored the one before, so that the times belong to a single write. */
  async #observeSingleWrites(context: DatabaseStepContext): Promise<void> {
    const { database, signal } = context;
    const observed: ObservedWrite[] = [];
    this.#observedWrites = observed;
    const endStallMeasurement = measureStalls();
    try {
      for await (const sample of writeOneByOne(context, this.#withVersions(database.writer(0)))) {
        let lags: Lags = new Map();
        let levelLags: Lags | undefined;
        if (sample.ok) [lags, levelLags] = await Promise.all([this.#awaitAllReplicas(), database.levelLags?.(signal)]);
        // An absent `applyLags` means that a replica applies a write when it stores it, and an empty one that the time was not measured.
        // That time is measured only for the last successful write, after this loop.
        const applyLags = database.applyLags === undefined ? undefined : new Map();
        if (sample.phase === 'load' && !signal.aborted) observed.push({ sample, lags, levelLags, applyLags });
      }
    } finally {
      this.#observedStallMs = endStallMeasurement();
    }
    const lastOkIndex = observed.findLastIndex(({ sample }) => sample.ok);
    const lastOk = observed[lastOkIndex];
    if (lastOk !== undefined) observed[lastOkIndex] = { ...lastOk, applyLags: await this.#awaitApplied() };
    // If the server stopped waiting for its replicas, the writes until then are only those that happened to be fast enough.
    if (database.unreplicated !== undefined) this.#observedWrites = [];
  }

  /** Returns how long each replica took to store the last write; empty if the server does not report that. */
  async #awaitAllReplicas(): Promise<Lags> {
    if (this.#database.lags === undefined) return new Map();
    const lags = await this.#database.lags(this.#signal);
    if (!this.#signal.aborted) this.#storingReplicas = [...lags.keys()].filter((id) => lags.get(id) !== null);
    return lags;
  }

  /**
   * Returns how long the replicas that have stored the last write took to apply it. The result is empty if that is unknown, and undefined
   * for a database whose replicas apply a write when they store it.
   */
  async #awaitApplied(): Promise<Lags | undefined> {
    if (this.#database.applyLags === undefined) return undefined;
    const lags = this.#signal.aborted ? null : await this.#database.applyLags(this.#signal, this.#storingReplicas ?? []).catch(() => null);
    return lags === null || this.#signal.aborted ? new Map() : lags;
  }

  async #measureLoad(context: DatabaseStepContext): Promise<void> {
    const load = await sendLoad(context, () => this.#connect(context.step));
    await this.#recordRow(
      context,
      { samples: load.samples, trace: [], parity: await this.#parityAfter(context.step, load), load },
      load.longestStallMs,
    );
  }

  /** Waits until the replicas have the writes of the load, if the server reports that. */
  async #parityAfter({ quorum, load }: DatabaseStep, { samples, elapsedMs }: LoadOutcome): Promise<DatabaseParity> {
    const lastAck = samples.findLast(({ op, ok }) => op === 'put' && ok);
    const beganMs = performance.now();
    const canAsk = lastAck !== undefined && !this.#signal.aborted;
    const lags = canAsk ? await this.#awaitAllReplicas().catch(() => undefined) : undefined;
    const applyLags = await this.#awaitApplied();
    const isSequential = load.concurrency === 1 && !isOpenLoop(load);
    // `acks` is the number of replicas that had all writes at the last acknowledgement. The last response gives that number only in a
    // sequential load, where its write is certainly the newest one.
    const acks = isSequential ? (lastAck?.acks ?? null) : null;
    return parityAfterLoad(this.#database.found.replicas, {
      // Without `acks`, as many replicas as the quorum count as in sync. That is known only if a write was acknowledged.
      quorum: lastAck === undefined ? 0 : quorum,
      acks,
      lags: this.#signal.aborted ? undefined : lags,
      applyLags,
      // The wait counts from the last acknowledgement, so it includes the rest of the load after it.
      waitedMs: performance.now() - beganMs + elapsedMs - (lastAck?.endMs ?? elapsedMs),
    });
  }

  /**
   * Returns a connection for the load. With the method `observed`, the server cannot wait for a quorum itself. The client then writes
   * asynchronously, and counts the write as acknowledged when the server reports that enough replicas have it.
   */
  #connect({ method, quorum }: DatabaseStep): LoadClient {
    const writer = this.#withVersions(this.#database.writer(method === 'observed' ? 0 : quorum));
    if (method !== 'observed' || quorum === 0) return writer;
    return withPut(writer, async (...request) => {
      const response = await writer.put(...request);
      // If the server does not report the replicas, the write counts as stored by none.
      const lags = response.ok ? await this.#awaitQuorum(quorum).catch(() => undefined) : undefined;
      const acknowledged = atQuorum(response, lags ?? new Map(), quorum);
      return acknowledged.ok ? acknowledged : { ...acknowledged, endMs: performance.now() };
    });
  }

  async #awaitQuorum(quorum: number): Promise<Lags | undefined> {
    const [stored, atLevel] = await Promise.all([
      this.#database.lags?.(this.#signal, quorum),
      this.#database.levelLags?.(this.#signal, quorum),
    ]);
    return stored && atLevel ? withUnappliedAtTimeout(stored, atLevel) : stored;
  }

  /**
   * The analysis identifies and orders writes by their versions, which a database does not have. So this numbers them: 1.1, 1.2 and so on.
   */
  #withVersions(writer: LoadClient): LoadClient {
    return withPut(writer, async (key, valueText) => {
      const response = await writer.put(key, valueText, null);
      return response.ok ? { ...response, version: `1.${++this.#writeCount}` } : response;
    });
  }

  /** Measures real commits with the settings of the server, at one level of PostgreSQL's `synchronous_commit`. */
  async #measureLevel(context: DatabaseStepContext): Promise<void> {
    const { step, run, database } = context;
    const endStallMeasurement = measureStalls();
    const load = await this.#commitAtLevel(context);
    const longestStallMs = endStallMeasurement();
    const { samples } = load;
    // If an application's commits at this level would take another time than kvctl's, the run keeps neither samples nor latencies.
    const whyUntimed = database.whyLevelIsUntimed?.(step.value);
    await run.keep({ row: step.step, samples: whyUntimed === undefined ? samples : [] });
    if (database.unreplicated !== undefined) return;
    this.#levels.push(summarizeLevel(step.value, measured(samples, 'put'), whyUntimed));
    const parity = { atLastAck: [], settled: [], totals: parityTotals([]), settleMs: null, method: undefined };
    const row = summarizeDatabaseRow(step, { samples, trace: [], parity, load }, this.#circumstances(longestStallMs));
    const times = whyUntimed === undefined ? { row, latencies: writeLatencies(samples) } : { row: withoutTimes(row), latencies: [] };
    run.recorder.judgeLoad(step.step, { ...parity, ...times });
  }

  /**
   * Makes the commits of a level. A concurrent load begins with a few single commits as a trial. If one of them fails, they are the result
   * and the load is left out, so that it does not pile up commits that hang.
   */
  async #commitAtLevel(context: DatabaseStepContext): Promise<RowData['load'] & Pick<RowData, 'samples'>> {
    const { step, database, signal } = context;
    const connect = (): LoadClient => {
      if (database.writerAt === undefined) throw new Error(`expected a database with the level ${step.value}`);
      return this.#withVersions(database.writerAt(step.value));
    };
    const hasOnlySingles = isOneByOne(step.load);
    const singles = await commitOneByOne(hasOnlySingles ? context : withWrites(context, 1), connect());
    const hasFailure = singles.some(({ ok }) => !ok);
    if (hasOnlySingles || hasFailure || signal.aborted) return { ...sequentialLoad(singles), samples: singles };
    return sendLoad(context, connect);
  }

  /** Records the row of a quorum. If a write was not replicated, or the run ended before any success, only the raw data are kept. */
  async #recordRow({ step, run }: DatabaseStepContext, data: RowData, loadStallMs: Ms = 0): Promise<void> {
    const { samples, trace, parity } = data;
    const { found, unreplicated } = this.#database;
    const wasStoppedBeforeAnyAck = this.#signal.aborted && !measured(samples, 'put').some(({ ok }) => ok);
    if (unreplicated !== undefined || wasStoppedBeforeAnyAck) {
      await run.keep({ row: step.step, samples, trace });
      return;
    }
    const { quorum } = step;
    const summary = summarizeDatabaseRow(step, data, this.#circumstances(Math.max(loadStallMs, this.#observedStallMs)));
    // The latency of this quorum comes from real `commits`, from the `lags` of the replicas, or from nothing (`none`).
    const basis = latencyBasisOf(found, quorum);
    const estimated =
      basis === 'commits' ? null : estimate(this.#estimateInput(), { quorum, replicas: found.replicas.map(({ id }) => id) });
    // An estimate is *withheld* if its method does not hold, as when a replica stalls. The samples are then not kept. The row keeps its
    // times until `complete` removes them, so that such a replica still makes a threshold on the latency fail.
    const isWithheld = estimated?.ms === null && summary.successes > 0;
    this.#latencyByQuorum.set(quorum, isWithheld ? estimated : { ms: summary.avg_latency_ms });
    const row = basis === 'none' ? withoutTimes(summary) : summary;
    const latencies = basis === 'none' ? [] : writeLatencies(samples);
    const comparedAtMs = { atLastAck: run.nowMs(), settled: run.nowMs() };
    run.recorder.recordRow(step, {
      row,
      cluster: clusterFacts(found, this.#observedWrites),
      trace,
      latencies,
      atLastAck: parity.atLastAck,
      settled: parity.settled,
      comparedAtMs,
    });
    await run.keep({ row: step.step, samples: isWithheld ? [] : samples, trace });
  }

  #circumstances(longestStallMs: Ms): Circumstances {
    const othersBusy = othersBusyBetween(this.#machineAtStart, readMachineTimes([]));
    return { database: this.#database, observed: this.#observedWrites, beganMs: this.#stepBeganMs, longestStallMs, othersBusy };
  }
}

/** Makes one commit at a time, and stops if too many fail in a row. Returns the measured commits and the failures of the warm-up. */
async function commitOneByOne(context: DatabaseStepContext, writer: LoadClient): Promise<Sample[]> {
  const samples: Sample[] = [];
  let consecutiveFailures = 0;
  for await (const sample of writeOneByOne(context, writer)) {
    // Failures of the warm-up count too: without its synchronous standbys, the server fails every write, and the load never begins.
    if (sample.phase === 'load' || !sample.ok) samples.push({ ...sample, phase: 'load' });
    consecutiveFailures = sample.ok ? 0 : consecutiveFailures + 1;
    if (consecutiveFailures === MAX_CONSECUTIVE_FAILURES) break;
  }
  return samples;
}
