/** Carries out the steps of a plan on an existing database. Closing the database removes what the run wrote. */

import { parityTotals } from '../../../cluster/model/replica-diff.ts';
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { SettingLatency } from '../../../databases/advice/topology.ts';
import { type ExternalDatabase, type Lags, type Review, requireWritable } from '../../../databases/existing.ts';
import { formatDelays } from '../../../lib/delay-plan.ts';
import type { Distribution } from '../../../lib/distribution.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { Prng } from '../../../lib/prng.ts';
import { count } from '../../../lib/text.ts';
import type { Ms } from '../../../lib/units.ts';
import type { LoadClient, LoadResponse } from '../../../store/client/load-client.ts';
import { latencyOf, measured, type Sample } from '../../../store/client/sample.ts';
import type { PlanRun, StepOutcome, Testbed } from '../../execute/execute-plan.ts';
import type { ClusterFacts } from '../../execute/recorder.ts';
import { atQuorum, forecast, type ObservedWrite, traceFromLag, waitFor } from '../../measure/forecast-from-lag.ts';
import type { QuorumResult, RunResult } from '../../measure/result-schema.ts';
import { summarizeRow } from '../../measure/summarize-row.ts';
import { connectionsOf, durationOf, isOpenLoop, totalWrites } from '../../plan/load.ts';
import { RequestMix } from '../../plan/mix.ts';
import type { Step } from '../../plan/plan.ts';
import { mean, summarise } from '../../stats/statistics.ts';
import { type LoadOutcome, runLoad } from '../../workload/load-generator.ts';
import { estimate, type Observation, withoutTimes } from './estimate.ts';
import { type DatabaseParity, parityAfterLoad, parityOfLastWrite } from './parity.ts';
import { basisOf, type DatabasePlan, type DatabaseStep, forecastsFromLag, isOneByOne, MAX_SPACE, OBSERVED_WRITES } from './plan.ts';
import { type Level, levelOf, withDatabase } from './result.ts';

/** How much further a replica may fall behind during a load, because other clients need it, too. */
const MAX_BEHIND_BYTES = 16 * 1024 * 1024;
const HEALTH_POLL_MS = 500;
/** Number of consecutive failures, each of which may have taken seconds, that ends a level of `synchronous_commit` or the run. */
const MAX_CONSECUTIVE_FAILURES = 3;
/** The least latency that is assumed when choosing how many connections an open loop opens in advance. */
const ASSUMED_LATENCY_MS: Ms = 20;

export class DatabaseTestbed implements Testbed {
  readonly isDisposable = false;
  readonly #plan: DatabasePlan;
  readonly #database: ExternalDatabase;
  readonly #levels: Level[] = [];
  /** Aborts when the user interrupts the run, or when the server rejects a request. */
  #signal: AbortSignal;
  /** The writes that waited for no replica, with the time until each replica had stored them. */
  #observedWrites: readonly ObservedWrite[] = [];
  readonly #rows = new Map<number, SettingLatency>();
  /** The replicas that had the last write which was followed to all of them; null until one was. */
  #storing: readonly string[] | null = null;
  /** Null until the run may have written. */
  #review: Review | null = null;
  #writeCount = 0;
  #isOpen = true;

  constructor(plan: DatabasePlan, database: ExternalDatabase) {
    this.#plan = plan;
    this.#database = database;
    this.#signal = database.refusal.signal;
  }

  async prepare({ recorder, signal }: PlanRun): Promise<void> {
    this.#signal = AbortSignal.any([signal, this.#database.refusal.signal]);
    recorder.cluster = this.#clusterFacts();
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
    try {
      await this.#executeStep(this.#databaseStep(step), run);
    } catch (thrown) {
      if (thrown instanceof KvctlError) throw thrown;
      throw new KvctlError('unreachable', `the database stopped responding: ${(thrown as Error).message}`, {}, thrown);
    }
    this.#database.refusal.signal.throwIfAborted();
    return { isMet: true, detail: '' };
  }

  complete(result: RunResult): RunResult {
    const found = { levels: this.#levels, rows: this.#rows, storing: this.#storing, review: this.#review ?? { stopped: [] } };
    return withDatabase(result, this.#plan, { ...this.#observation(), database: this.#database, ...found });
  }

  async close(): Promise<readonly string[]> {
    if (!this.#isOpen) return [];
    this.#isOpen = false;
    this.#review &&= await this.#database.review(this.#signal).catch(
      ({ message }: Error): Review => ({
        stopped: [{ text: `could not check that replication still runs (${message}): check the replicas` }],
      }),
    );
    return [...(this.#review?.stopped ?? []).map(({ text }) => text), ...(await this.#database.close())];
  }

  #observation(): Observation {
    const isConcurrent = this.#plan.steps.some(({ load }) => load.concurrency > 1 || isOpenLoop(load));
    return { database: this.#database, writes: this.#observedWrites, isConcurrent };
  }

  /** The observed writes, if their lags are times of the replicas. */
  #timedWrites(): readonly ObservedWrite[] {
    return this.#database.found.untimed === undefined ? this.#observedWrites : [];
  }

  /** Returns the step with the members that only the plan of a database has. */
  #databaseStep({ step: name }: Step): DatabaseStep {
    const planned = this.#plan.steps.find(({ step }) => step === name);
    if (planned === undefined) throw new Error(`the plan has no step ${name}`);
    return planned;
  }

  async #executeStep(step: DatabaseStep, run: PlanRun): Promise<void> {
    const beganMs = run.nowMs();
    switch (step.method) {
      case 'single':
        try {
          await this.#observeSingleWrites(step, run);
        } finally {
          // What was measured before an error is a result, too.
          if (this.#observedWrites.length > 0) await this.#recordForecast(step, run, beganMs);
        }
        return;
      case 'forecast':
        return this.#recordForecast(step, run, beganMs);
      case 'observed':
      case 'waited':
        // The replication lag of a single write can be measured only without concurrent writes, so that is done before the load.
        if (forecastsFromLag(step) && this.#database.lags !== undefined)
          await this.#observeSingleWrites({ ...step, load: { ...step.load, writes: OBSERVED_WRITES, durationMs: null } }, run);
        return this.#runLoad(step, run);
      case 'level':
        return this.#measureLevel(step, run);
    }
  }

  /** Makes one write at a time, each when all replicas have stored the one before, so that the times belong to a single write. */
  async #observeSingleWrites(step: DatabaseStep, run: PlanRun): Promise<void> {
    const observed: ObservedWrite[] = [];
    this.#observedWrites = observed;
    await this.#writeSequentially(step, run, this.#database.writer(0), async (sample) => {
      const [lags, levelLags] = await Promise.all([
        this.#readLags(sample.ok),
        sample.ok ? this.#database.levelLags?.(this.#signal) : undefined,
      ]);
      if (sample.phase === 'load' && !this.#signal.aborted) observed.push({ sample, lags, levelLags });
      return true;
    });
    // The writes until then are only those that happened to be fast enough.
    if (this.#database.unreplicated !== undefined) this.#observedWrites = [];
  }

  async #readLags(isStored: boolean, count?: number): Promise<Lags> {
    if (!isStored || this.#database.lags === undefined) return new Map();
    const lags = await this.#database.lags(this.#signal, count);
    if (count === undefined && !this.#signal.aborted) this.#storing = [...lags.keys()].filter((id) => lags.get(id) !== null);
    return lags;
  }

  /** Sends the writes on one connection, those of the warm-up first. Each is passed to `take` before the next, until it returns false. */
  async #writeSequentially(
    { load }: DatabaseStep,
    { progress, recorder }: PlanRun,
    writer: LoadClient,
    onWrite: (sample: Sample) => Promise<boolean>,
  ): Promise<void> {
    const mix = new RequestMix(
      { label: 'q0', keys: load.keys, valueBytes: load.valueBytes, readShare: 0 },
      new Prng(this.#plan.seed).fork('load'),
    );
    const stop = () => void writer.close();
    this.#signal.addEventListener('abort', stop);
    try {
      await writer.open();
      const originMs = performance.now();
      const endMs = load.durationMs ?? Number.POSITIVE_INFINITY;
      const warmUp = this.#plan.initialWarmUp + load.warmup;
      let consecutiveUnreachable = 0;
      // Negative indexes are the warm-up: first that of the run, then that of this load.
      for (let i = -warmUp; i < (load.writes ?? Number.POSITIVE_INFINITY) && performance.now() - originMs < endMs; i++) {
        const request = mix.at(Math.max(0, i));
        if (request.op !== 'put') throw new Error('expected a load of writes');
        const response = this.#withVersion(await writer.put(request.key, request.valueText, null));
        if (this.#signal.aborted) return;
        consecutiveUnreachable = response.error === 'unreachable' ? consecutiveUnreachable + 1 : 0;
        if (consecutiveUnreachable === MAX_CONSECUTIVE_FAILURES)
          throw new Error(`no response to ${MAX_CONSECUTIVE_FAILURES} writes in a row`);
        const startMs = response.startMs - originMs;
        const respondedMs = response.endMs - originMs;
        const phase = i < 0 ? 'warmup' : 'load';
        if (i < -load.warmup) recorder.recordWarmUp(1);
        const about = { quorum: 0, index: Math.max(0, i), phase, op: 'put', key: request.key, intendedMs: startMs } as const;
        if (!(await onWrite({ ...about, ...response, startMs, endMs: respondedMs }))) return;
        progress({ phase, done: i < 0 ? i + warmUp + 1 : i + 1 });
      }
    } finally {
      this.#signal.removeEventListener('abort', stop);
      await writer.close();
    }
  }

  async #recordForecast(step: DatabaseStep, run: PlanRun, beganMs: Ms): Promise<void> {
    const { replicas, untimed } = this.#database.found;
    const { quorum } = step;
    const writes = untimed === undefined ? this.#observedWrites : this.#observedWrites.map(withoutLagTimes);
    const samples = forecast(writes, quorum);
    const lags = this.#observedWrites.at(-1)?.lags;
    const end = {
      quorum: samples.at(-1)?.ok ? quorum : 0,
      acks: null,
      lags,
      waitedMs: Math.max(0, ...[...(lags?.values() ?? [])].map(Number)),
    };
    await this.#recordRow(step, run, {
      samples,
      trace: traceFromLag(this.#timedWrites()),
      beganMs,
      parity: untimed === undefined ? parityOfLastWrite(replicas, writes, quorum) : parityAfterLoad(replicas, end),
      load: sequentialLoad(samples),
    });
  }

  async #runLoad(step: DatabaseStep, run: PlanRun): Promise<void> {
    const beganMs = run.nowMs();
    const outcome = await this.#sendLoad(step, run, () => this.#connect(step));
    const parity = await this.#parityAfter(step, outcome);
    await this.#recordRow(step, run, { samples: outcome.samples, trace: [], beganMs, parity, load: outcome });
  }

  #sendLoad({ load, quorum }: DatabaseStep, run: PlanRun, connect: () => LoadClient): Promise<LoadOutcome> {
    const spec = { quorum, requestQuorum: quorum, keys: load.keys, valueBytes: load.valueBytes, seed: this.#plan.seed };
    const warmUp = { ...spec, phase: 'warmup', writes: this.#plan.initialWarmUp + load.warmup, connections: load.concurrency } as const;
    const measured = {
      ...spec,
      phase: 'load',
      writes: totalWrites(load),
      durationMs: durationOf(load),
      rate: isOpenLoop(load) ? load.rate : null,
      readShare: load.readShare,
    } as const;
    const onSample = (done: number, dropped: number) => run.progress({ phase: 'load', done, dropped });
    return this.#withHealthChecks(quorum, async (signal) => {
      const { samples } = await runLoad(warmUp, connect, { signal });
      run.recorder.recordWarmUp(Math.min(samples.length, this.#plan.initialWarmUp));
      // A write that has to open its connection would include the login, so there are twice as many as usually needed.
      const latencyMs = Math.max(ASSUMED_LATENCY_MS, 2 * (summarise(samples.filter(({ ok }) => ok).map(latencyOf))?.median ?? 0));
      return runLoad({ ...measured, connections: connectionsOf(load, latencyMs) }, connect, { signal, onSample });
    });
  }

  /** Waits until the replicas have the writes of the load, if the server reports that. */
  async #parityAfter({ quorum, load }: DatabaseStep, { samples, elapsedMs }: LoadOutcome): Promise<DatabaseParity> {
    const lastAck = samples.findLast(({ op, ok }) => op === 'put' && ok);
    const beganMs = performance.now();
    const canAsk = lastAck !== undefined && !this.#signal.aborted;
    const lags = canAsk ? await this.#readLags(true).catch(() => undefined) : undefined;
    const isSequential = load.concurrency === 1 && !isOpenLoop(load);
    return parityAfterLoad(this.#database.found.replicas, {
      quorum: lastAck === undefined ? 0 : quorum,
      acks: isSequential ? (lastAck?.acks ?? null) : null,
      lags: this.#signal.aborted ? undefined : lags,
      waitedMs: performance.now() - beganMs + elapsedMs - (lastAck?.endMs ?? elapsedMs),
    });
  }

  /**
   * Returns a connection for the load. With the method `observed`, the server cannot wait for a quorum itself. The client then writes
   * asynchronously, and counts the write as acknowledged when the server reports that enough replicas have stored it.
   */
  #connect({ method, quorum }: DatabaseStep): LoadClient {
    const writer = this.#database.writer(method === 'observed' ? 0 : quorum);
    const put = async (key: string, valueText: string) => {
      const response = this.#withVersion(await writer.put(key, valueText, null));
      if (method !== 'observed' || quorum === 0) return response;
      // If the server does not report the replicas, the write counts as stored by none.
      const lags = await this.#readLags(response.ok, quorum).catch((): Lags => new Map());
      const acknowledged = atQuorum(response, lags, quorum);
      return acknowledged.ok ? acknowledged : { ...acknowledged, endMs: performance.now() };
    };
    return { open: () => writer.open(), put, get: (key) => writer.get(key), close: () => writer.close() };
  }

  /** Gives a successful write the next version, because databases have none. */
  #withVersion(response: LoadResponse): LoadResponse {
    if (response.ok) this.#writeCount += 1;
    return response.ok ? { ...response, version: `1.${this.#writeCount}` } : response;
  }

  /** Ends the load if it affects other clients (a replica falls behind, space runs out), or if too few replicas are connected. */
  async #withHealthChecks<T>(quorum: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const before = await this.#database.status();
    const stop = new AbortController();
    const whyUnhealthy = ({ connected, behindBytes, freeBytes }: Awaited<ReturnType<ExternalDatabase['status']>>): string | null => {
      if (connected !== null && connected < quorum)
        return `quorum ${quorum} needs ${count(quorum, 'connected replica')}, and there ${connected === 1 ? 'is' : 'are'} ${connected}`;
      if ((behindBytes ?? 0) > (before.behindBytes ?? 0) + MAX_BEHIND_BYTES)
        return (
          `a replica fell ${Math.round((behindBytes ?? 0) / 2 ** 20)} MiB behind: ` +
          'reduce the load with --rate, or run it when other clients write less'
        );
      const initialFreeBytes = this.#database.found.space?.freeBytes;
      if (initialFreeBytes !== undefined && freeBytes !== undefined && freeBytes < initialFreeBytes * (1 - MAX_SPACE))
        return `the free space of the server shrank by more than a tenth during the run: write less with --writes or --value-bytes`;
      return null;
    };
    let problem = whyUnhealthy(before);
    if (problem !== null) throw new KvctlError('not_ready', problem);
    const checkHealth = async () => {
      problem ??= whyUnhealthy(await this.#database.status());
      if (problem !== null) stop.abort();
    };
    const timer = setInterval(() => void checkHealth().catch(() => undefined), HEALTH_POLL_MS);
    try {
      const done = await work(AbortSignal.any([this.#signal, stop.signal]));
      if (!this.#signal.aborted) await checkHealth().catch(() => undefined);
      if (problem !== null) throw new KvctlError('not_ready', problem);
      return done;
    } finally {
      clearInterval(timer);
    }
  }

  /** Measures real commits with the settings of the server, at one level of PostgreSQL's `synchronous_commit`. */
  async #measureLevel(step: DatabaseStep, run: PlanRun): Promise<void> {
    const beganMs = run.nowMs();
    const connect = (): LoadClient => {
      const writer = this.#database.writerAt?.(step.value);
      if (writer === undefined) throw new Error(`expected a database with the level ${step.value}`);
      return writer;
    };
    const singles: Sample[] = [];
    let consecutiveFailures = 0;
    // Any other load begins with a few single commits, so that it does not pile up commits that hang.
    const probe = { ...step, load: { ...step.load, writes: 1, durationMs: null } };
    await this.#writeSequentially(isOneByOne(step.load) ? step : probe, run, connect(), async (sample) => {
      consecutiveFailures = sample.ok ? 0 : consecutiveFailures + 1;
      // Failures of the warm-up count too: without its synchronous standbys, the server fails every write, and the load never begins.
      if (sample.phase === 'load' || !sample.ok) singles.push({ ...sample, phase: 'load' });
      return consecutiveFailures < MAX_CONSECUTIVE_FAILURES;
    });
    const isDone = isOneByOne(step.load) || singles.some(({ ok }) => !ok) || this.#signal.aborted;
    const load = isDone ? { ...sequentialLoad(singles), samples: singles } : await this.#sendLoad(step, run, connect);
    const { samples } = load;
    await run.keep({ row: step.step, samples });
    if (this.#database.unreplicated !== undefined) return;
    this.#levels.push(levelOf(step.value, measured(samples, 'put')));
    const parity = { atLastAck: [], settled: [], totals: parityTotals([]), settleMs: null, method: undefined };
    const row = this.#summarize(step, { samples, trace: [], beganMs, parity, load });
    run.recorder.judgeLoad(step.step, { ...parity, row, latencies: latenciesOf(samples) });
  }

  #summarize(step: DatabaseStep, { parity, load, ...found }: RowData): QuorumResult {
    return summarizeRow({
      ...load,
      ...found,
      row: step.step,
      quorum: step.quorum,
      delay: this.#clusterFacts().delay,
      // The delays of real replicas have no distribution that is known beforehand.
      distributions: [],
      followersUp: this.#database.found.replicas.map(({ id }) => id),
      isSteady: true,
      isBeyondModel: false,
      parityAtLastAck: parity.totals,
      parityMethod: parity.method,
      settleMs: parity.settleMs,
      generatorBusy: load.busy,
      leaderBusy: null,
      othersBusy: null,
    });
  }

  async #recordRow(step: DatabaseStep, run: PlanRun, data: RowData): Promise<void> {
    const { samples, trace, parity } = data;
    const { found, unreplicated } = this.#database;
    if (unreplicated !== undefined || (this.#signal.aborted && !measured(samples, 'put').some(({ ok }) => ok))) {
      await run.keep({ row: step.step, samples, trace });
      return;
    }
    const { quorum } = step;
    const summary = { ...this.#summarize(step, data), model_ms: this.#meanReplicaWaitMs(quorum) };
    const basis = basisOf(found, quorum);
    const checked = basis === 'commits' ? null : estimate(this.#observation(), { quorum, replicas: found.replicas.map(({ id }) => id) });
    const isWithheld = checked?.ms === null && summary.successes > 0;
    this.#rows.set(quorum, isWithheld ? checked : { ms: summary.avg_latency_ms });
    // Limits see an estimate that `complete` removes, because a replica that stalls must not let them pass.
    const [row, latencies] = basis === 'none' ? [withoutTimes(summary), []] : [summary, latenciesOf(samples)];
    const comparedAtMs = { atLastAck: run.nowMs(), settled: run.nowMs() };
    run.recorder.recordRow(step, {
      row,
      cluster: this.#clusterFacts(),
      trace,
      latencies,
      atLastAck: parity.atLastAck,
      settled: parity.settled,
      comparedAtMs,
    });
    await run.keep({ row: step.step, samples: isWithheld ? [] : samples, trace });
  }

  /**
   * Mean time that the replicas of this quorum took. Null if the server does not report it, and for Redis, where the polling
   * interval is longer than a write takes.
   */
  #meanReplicaWaitMs(quorum: number): Ms | null {
    if (this.#database.stages === undefined) return null;
    if (quorum === 0) return 0;
    const waits = this.#timedWrites()
      .map((write) => waitFor(write, quorum))
      .filter((ms) => ms !== null);
    return waits.length === 0 ? null : mean(waits);
  }

  #clusterFacts(): ClusterFacts {
    const { address, engine: store, version, settings, replicas } = this.#database.found;
    const medians = replicas.flatMap(({ id }) => {
      const median = summarise(this.#timedWrites().flatMap(({ lags }) => lags.get(id) ?? []))?.median;
      return median === undefined ? [] : [[id, { kind: 'constant', value: Number(median.toFixed(1)) } satisfies Distribution] as const];
    });
    return {
      name: address,
      followers: replicas.length,
      store,
      engine: { version, settings },
      delay: medians.length === 0 ? '0' : formatDelays({ all: null, perNode: new Map(medians) }),
      loss: 0,
      nodes: [{ id: 'n1', url: address }, ...replicas.map(({ id, name }) => ({ id, url: name }))],
      leader: 'n1',
      leaderUrl: address,
    };
  }
}

function withoutLagTimes({ sample, lags }: ObservedWrite): ObservedWrite {
  return { sample, lags: new Map([...lags].map(([id, ms]) => [id, ms === null ? null : 0])) };
}

function sequentialLoad(samples: readonly Sample[]): RowData['load'] {
  return { busy: 0, longestStallMs: 0, elapsedMs: (samples.at(-1)?.endMs ?? 0) - (samples[0]?.startMs ?? 0), offeredMs: null, dropped: 0 };
}

function latenciesOf(samples: readonly Sample[]): readonly Ms[] {
  return measured(samples, 'put')
    .filter(({ ok }) => ok)
    .map(latencyOf);
}

interface RowData {
  readonly samples: readonly Sample[];
  readonly trace: readonly WriteTrace[];
  readonly beganMs: Ms;
  readonly parity: DatabaseParity;
  readonly load: Pick<LoadOutcome, 'busy' | 'longestStallMs' | 'elapsedMs' | 'offeredMs' | 'dropped'>;
}
