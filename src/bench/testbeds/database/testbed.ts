/** Carries out the steps of a plan on an existing database. Closing the database removes what the run wrote. */

import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import { type ExternalDatabase, type Lags, requireWritable } from '../../../databases/existing.ts';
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
import { summariseQuorum } from '../../measure/summarize-row.ts';
import { connectionsOf, durationOf, isOpenLoop, totalWrites } from '../../plan/load.ts';
import { RequestMix } from '../../plan/mix.ts';
import type { Step } from '../../plan/plan.ts';
import { mean, summarise } from '../../stats/statistics.ts';
import { type LoadOutcome, runLoad } from '../../workload/load-generator.ts';
import { type DatabaseParity, parityAfterLoad, parityOfLastWrite } from './parity.ts';
import { type DatabasePlan, type DatabaseStep, forecastsFromLag, MAX_SPACE, OBSERVED_WRITES } from './plan.ts';
import { databaseResult, type Level, levelOf } from './result.ts';

/** How much further a replica may fall behind during a load, because other clients need it, too. */
const MAX_BEHIND_BYTES = 16 * 1024 * 1024;
const LOOK_MS = 500;
/** Number of consecutive failures, each of which may have taken seconds, that ends a level of `synchronous_commit` or the run. */
const MAX_FAILED = 3;
const COST_MS: Ms = 20;

export class DatabaseTestbed implements Testbed {
  readonly isDisposable = false;
  readonly #plan: DatabasePlan;
  readonly #database: ExternalDatabase;
  readonly #levels: Level[] = [];
  /** Aborts when the user interrupts the run, or when the server rejects a request. */
  #signal: AbortSignal;
  /** The writes that waited for no replica, with the time until each replica had stored them. */
  #observedWrites: readonly ObservedWrite[] = [];
  /** Null until the server was asked. */
  #notApplying: readonly string[] | null = null;
  #written = 0;
  #isOpen = true;

  constructor(plan: DatabasePlan, database: ExternalDatabase) {
    this.#plan = plan;
    this.#database = database;
    this.#signal = database.refusal.signal;
  }

  async prepare({ recorder, signal }: PlanRun): Promise<void> {
    this.#signal = AbortSignal.any([signal, this.#database.refusal.signal]);
    recorder.cluster = this.#facts();
    // The server may have changed since the run was planned.
    requireWritable(this.#database.found);
    await this.#database.prepare?.();
  }

  /** What was measured before Ctrl-C is enough to compute the other quorums. */
  isComputed(step: Step): boolean {
    return this.#planned(step).method === 'forecast' && this.#observedWrites.length > 0;
  }

  async execute(step: Step, run: PlanRun): Promise<StepOutcome | null> {
    try {
      await this.#executeStep(this.#planned(step), run);
    } catch (thrown) {
      if (thrown instanceof KvctlError) throw thrown;
      throw new KvctlError('unreachable', `the database stopped responding: ${(thrown as Error).message}`, {}, thrown);
    }
    this.#database.refusal.signal.throwIfAborted();
    return { isMet: true, detail: '' };
  }

  complete(result: RunResult): RunResult {
    return {
      ...result,
      database: databaseResult(this.#plan, this.#database, {
        noted: this.#observedWrites,
        levels: this.#levels,
        notApplying: this.#notApplying ?? [],
      }),
    };
  }

  async close(): Promise<readonly string[]> {
    if (!this.#isOpen) return [];
    this.#isOpen = false;
    return this.#database.close();
  }

  /** Returns the step with the members that only the plan of a database has. */
  #planned({ step: name }: Step): DatabaseStep {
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
          if (this.#observedWrites.length > 0) await this.#forecast(step, run, beganMs);
        }
        return;
      case 'forecast':
        return this.#forecast(step, run, beganMs);
      case 'observed':
      case 'waited':
        // The times of single writes are known only without others beside them.
        if (forecastsFromLag(step) && this.#database.lags !== undefined)
          await this.#observeSingleWrites({ ...step, load: { ...step.load, writes: OBSERVED_WRITES, durationMs: null } }, run);
        return this.#load(step, run);
      case 'level':
        return this.#measureLevel(step, run);
    }
  }

  /** Makes one write at a time, each when all replicas have stored the one before, so that the times belong to a single write. */
  async #observeSingleWrites(step: DatabaseStep, run: PlanRun): Promise<void> {
    const observed: ObservedWrite[] = [];
    this.#observedWrites = observed;
    await this.#oneByOne(step, run, this.#database.writer(0), async (sample) => {
      const lags = await this.#lags(sample.ok);
      if (sample.phase === 'load' && !this.#signal.aborted) observed.push({ sample, lags });
      return true;
    });
    if (!this.#signal.aborted) this.#notApplying ??= (await this.#database.notApplying?.(this.#signal)) ?? [];
  }

  async #lags(isStored: boolean, count?: number): Promise<Lags> {
    return (isStored ? await this.#database.lags?.(this.#signal, count) : null) ?? new Map();
  }

  /** Sends the writes on one connection, those of the warm-up first. Each is passed to `take` before the next, until it returns false. */
  async #oneByOne(
    { load }: DatabaseStep,
    { progress, recorder }: PlanRun,
    writer: LoadClient,
    take: (sample: Sample) => Promise<boolean>,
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
      let unanswered = 0;
      for (let i = -warmUp; i < (load.writes ?? Number.POSITIVE_INFINITY) && performance.now() - originMs < endMs; i++) {
        const request = mix.at(Math.max(0, i));
        if (request.op !== 'put') throw new Error('expected a load of writes');
        const answer = this.#numbered(await writer.put(request.key, request.valueText, null));
        if (this.#signal.aborted) return;
        unanswered = answer.error === 'unreachable' ? unanswered + 1 : 0;
        if (unanswered === MAX_FAILED) throw new Error(`no response to ${MAX_FAILED} writes in a row`);
        const [startMs, answeredMs] = [answer.startMs - originMs, answer.endMs - originMs];
        const phase = i < 0 ? 'warmup' : 'load';
        if (i < -load.warmup) recorder.warmedUp(1);
        const about = { quorum: 0, index: Math.max(0, i), phase, op: 'put', key: request.key, intendedMs: startMs } as const;
        if (!(await take({ ...about, ...answer, startMs, endMs: answeredMs }))) return;
        progress({ phase, done: i < 0 ? i + warmUp + 1 : i + 1 });
      }
    } finally {
      this.#signal.removeEventListener('abort', stop);
      await writer.close();
    }
  }

  async #forecast(step: DatabaseStep, run: PlanRun, beganMs: Ms): Promise<void> {
    const samples = forecast(this.#observedWrites, step.quorum);
    await this.#keep(step, run, {
      samples,
      trace: traceFromLag(this.#observedWrites),
      beganMs,
      parity: parityOfLastWrite(this.#database.found.replicas, this.#observedWrites, step.quorum),
      load: { busy: 0, stillMs: 0, elapsedMs: samples.at(-1)?.endMs ?? 0, offeredMs: null, dropped: 0 },
    });
  }

  async #load(step: DatabaseStep, run: PlanRun): Promise<void> {
    const beganMs = run.nowMs();
    const { load, quorum } = step;
    const connect = () => this.#connect(step);
    const spec = { quorum, requestQuorum: quorum, keys: load.keys, valueBytes: load.valueBytes, seed: this.#plan.seed };
    const warmUp = { ...spec, phase: 'warmup', writes: this.#plan.initialWarmUp + load.warmup, connections: load.concurrency } as const;
    const measured = {
      ...spec,
      phase: 'load',
      writes: totalWrites(load),
      durationMs: durationOf(load),
      rate: isOpenLoop(load) ? load.rate : null,
      readShare: load.readShare,
      connections: connectionsOf(load, COST_MS),
    } as const;
    const onSample = (done: number, dropped: number) => run.progress({ phase: 'load', done, dropped });
    const outcome = await this.#guarded(quorum, async (signal) => {
      const { samples } = await runLoad(warmUp, connect, { signal });
      run.recorder.warmedUp(Math.min(samples.length, this.#plan.initialWarmUp));
      return runLoad(measured, connect, { signal, onSample });
    });
    const parity = await this.#parityAfter(step, outcome);
    await this.#keep(step, run, { samples: outcome.samples, trace: [], beganMs, parity, load: outcome });
  }

  /** Waits until the replicas have the writes of the load, if the server reports that. */
  async #parityAfter({ quorum, load }: DatabaseStep, { samples, elapsedMs }: LoadOutcome): Promise<DatabaseParity> {
    const lastAck = samples.findLast(({ op, ok }) => op === 'put' && ok);
    const beganMs = performance.now();
    const canAsk = lastAck !== undefined && !this.#signal.aborted;
    const lags = canAsk ? await this.#database.lags?.(this.#signal).catch(() => undefined) : undefined;
    const isSequential = load.concurrency === 1 && !isOpenLoop(load);
    return parityAfterLoad(this.#database.found.replicas, {
      quorum: lastAck === undefined ? 0 : quorum,
      acks: isSequential ? (lastAck?.acks ?? null) : null,
      lags: this.#signal.aborted ? undefined : lags,
      waitedMs: performance.now() - beganMs + elapsedMs - (lastAck?.endMs ?? elapsedMs),
    });
  }

  /** If the server cannot wait, a write is acknowledged when the server reports that enough replicas have stored it. */
  #connect({ method, quorum }: DatabaseStep): LoadClient {
    const writer = this.#database.writer(method === 'observed' ? 0 : quorum);
    const put = async (key: string, valueText: string) => {
      const answer = this.#numbered(await writer.put(key, valueText, null));
      if (method !== 'observed' || quorum === 0) return answer;
      // If the server does not report the replicas, the write counts as stored by none.
      const lags = await this.#lags(answer.ok, quorum).catch((): Lags => new Map());
      const acknowledged = atQuorum(answer, lags, quorum);
      return acknowledged.ok ? acknowledged : { ...acknowledged, endMs: performance.now() };
    };
    return { open: () => writer.open(), put, get: (key) => writer.get(key), close: () => writer.close() };
  }

  /** Gives a successful write the next version, because databases have none. */
  #numbered(answer: LoadResponse): LoadResponse {
    if (answer.ok) this.#written += 1;
    return answer.ok ? { ...answer, version: `1.${this.#written}` } : answer;
  }

  /** Ends the load if it affects other clients (a replica falls behind, space runs out), or if too few replicas are connected. */
  async #guarded<T>(quorum: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const before = await this.#database.status();
    const stop = new AbortController();
    const troubleOf = ({ connected, behindBytes, freeBytes }: Awaited<ReturnType<ExternalDatabase['status']>>): string | null => {
      if (connected !== null && connected < quorum)
        return `quorum ${quorum} needs ${count(quorum, 'connected replica')}, and there ${connected === 1 ? 'is' : 'are'} ${connected}`;
      if ((behindBytes ?? 0) > (before.behindBytes ?? 0) + MAX_BEHIND_BYTES)
        return (
          `a replica fell ${Math.round((behindBytes ?? 0) / 2 ** 20)} MiB behind: ` +
          'reduce the load with --rate, or run it when other clients write less'
        );
      const free = this.#database.found.space?.freeBytes;
      if (free !== undefined && freeBytes !== undefined && freeBytes < free * (1 - MAX_SPACE))
        return `the free space of the server shrank by more than a tenth during the run: write less with --writes or --value-bytes`;
      return null;
    };
    let trouble = troubleOf(before);
    if (trouble !== null) throw new KvctlError('not_ready', trouble);
    const look = async () => {
      trouble ??= troubleOf(await this.#database.status());
      if (trouble !== null) stop.abort();
    };
    const timer = setInterval(() => void look().catch(() => undefined), LOOK_MS);
    try {
      const done = await work(AbortSignal.any([this.#signal, stop.signal]));
      if (!this.#signal.aborted) await look().catch(() => undefined);
      if (trouble !== null) throw new KvctlError('not_ready', trouble);
      return done;
    } finally {
      clearInterval(timer);
    }
  }

  async #measureLevel(step: DatabaseStep, run: PlanRun): Promise<void> {
    const writer = this.#database.writerAt?.(step.value);
    if (writer === undefined) throw new Error(`expected a database with the level ${step.value}`);
    const samples: Sample[] = [];
    let failed = 0;
    await this.#oneByOne(step, run, writer, async (sample) => {
      failed = sample.ok ? 0 : failed + 1;
      // Without its synchronous standbys, the server fails every write after some seconds, and the level needs no more than these.
      if (sample.phase === 'load' || failed > 0) samples.push(sample);
      return failed < MAX_FAILED;
    });
    await run.keep({ row: step.step, samples });
    this.#levels.push(levelOf(step.value, samples));
  }

  async #keep(step: DatabaseStep, run: PlanRun, { parity, load, ...found }: DatabaseFinding): Promise<void> {
    const { samples, trace } = found;
    if (this.#signal.aborted && !measured(samples, 'put').some(({ ok }) => ok)) {
      await run.keep({ row: step.step, samples, trace });
      return;
    }
    const facts = this.#facts();
    const summary = summariseQuorum({
      ...load,
      ...found,
      row: step.step,
      quorum: step.quorum,
      delay: facts.delay,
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
    const row: QuorumResult = { ...summary, model_ms: this.#expectedWait(step.quorum) };
    const latencies = measured(samples, 'put')
      .filter(({ ok }) => ok)
      .map(latencyOf);
    const lookedMs = { atLastAck: run.nowMs(), settled: run.nowMs() };
    run.recorder.row(step, { row, cluster: facts, trace, latencies, atLastAck: parity.atLastAck, settled: parity.settled, lookedMs });
    await run.keep({ row: step.step, samples, trace });
  }

  /**
   * Mean time that the replicas of this quorum took. Null if the server does not report it, and for Redis, where polling is less
   * exact than a write is long.
   */
  #expectedWait(quorum: number): Ms | null {
    if (this.#database.stages === undefined) return null;
    if (quorum === 0) return 0;
    const waits = this.#observedWrites.map((write) => waitFor(write, quorum)).filter((ms) => ms !== null);
    return waits.length === 0 ? null : mean(waits);
  }

  #facts(): ClusterFacts {
    const { address, engine: store, version, settings, replicas } = this.#database.found;
    const medians = replicas.flatMap(({ id }) => {
      const median = summarise(this.#observedWrites.flatMap(({ lags }) => lags.get(id) ?? []))?.median;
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

interface DatabaseFinding {
  readonly samples: readonly Sample[];
  readonly trace: readonly WriteTrace[];
  readonly beganMs: Ms;
  readonly parity: DatabaseParity;
  readonly load: Pick<LoadOutcome, 'busy' | 'stillMs' | 'elapsedMs' | 'offeredMs' | 'dropped'>;
}
