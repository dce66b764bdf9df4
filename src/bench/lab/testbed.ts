/** Carries out the steps of a plan on the user's own program: sets each quorum, sends the load, and compares the replicas. */
import { parityTotals } from '../../cluster/watch/comparison.ts';
import { pause } from '../../io/wait.ts';
import type { Lab } from '../../labs/lab.ts';
import { describeMapping } from '../../labs/recognise-api.ts';
import { formatDistribution } from '../../lib/distribution.ts';
import { KvctlError } from '../../lib/errors.ts';
import { latencyOf, measured, type Sample } from '../../store/client/sample.ts';
import { lookAtMachine, othersBetween } from '../machine-load.ts';
import { expectedKth } from '../measure/order-statistic.ts';
import type { LabResult, QuorumResult, RunResult } from '../measure/result.ts';
import { summariseQuorum } from '../measure/summary.ts';
import { MANY_OTHERS, OTHERS_ARE_BUSY } from '../measure/verdict.ts';
import type { MeasureStep, Step } from '../plan/plan.ts';
import type { ClusterFacts } from '../recorder.ts';
import type { Run, StepOutcome, Testbed } from '../run.ts';
import { delaysOf, sendLoad, settle } from './load.ts';

/** How long to look what else keeps the machine busy, before each load. */
const QUIET_MS = 600;
/** If a mean is further from the model than this fraction, other programs on the machine may be the reason. */
const FAR = 0.2;

export interface LabTestbedOptions {
  readonly name: string;
  readonly isSubmission: boolean;
  readonly seed: number;
}

export class LabTestbed implements Testbed {
  readonly isDisposable = true;
  readonly #options: LabTestbedOptions;
  readonly #lab: Lab;
  readonly #differences: LabResult['differences'][number][] = [];
  #connections: LabResult['connections'];
  #isOpen = true;

  constructor(options: LabTestbedOptions, lab: Lab) {
    this.#options = options;
    this.#lab = lab;
  }

  async prepare({ recorder }: Run): Promise<void> {
    recorder.cluster = this.#facts();
  }

  async carryOut(step: Step, run: Run): Promise<StepOutcome | null> {
    if (step.kind !== 'measure') throw new Error('expected a plan that only measures');
    const { quorum } = step;
    run.progress({ phase: 'acting', text: `setting quorum ${quorum}` });
    const set = await this.#lab.setQuorum(quorum);
    if (run.signal.aborted) return null;
    const row = set.ok ? await this.#measure(step, run) : this.#notSet(step, run, set.message);
    if (row === null) return null;
    return { isMet: true, detail: row.not_set ?? `${row.successes} of ${row.requests} writes acknowledged` };
  }

  complete(result: RunResult): RunResult {
    const { servers, delay, remarks } = this.#lab;
    const { name, isSubmission: is_submission } = this.#options;
    const lab: LabResult = {
      name,
      is_submission,
      api: describeMapping(servers.mapping),
      has_known_delays: delay !== null,
      remarks: [...remarks],
      ...(this.#connections === undefined ? {} : { connections: this.#connections }),
      differences: [...this.#differences],
    };
    return { ...result, lab };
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

  async #measure(step: MeasureStep, run: Run): Promise<QuorumResult | null> {
    const { quorum } = step;
    const others = await othersInQuiet(run.signal);
    const beganMs = run.nowMs();
    const options = { quorum, load: step.load, seed: this.#options.seed, signal: run.signal, progress: run.progress };
    const { writes, ...outcome } = await sendLoad(this.#lab, options);
    const acknowledged = measured(outcome.samples, 'put').filter(({ ok }) => ok);
    if (run.signal.aborted && acknowledged.length === 0) return null;
    const atLastAck = run.nowMs();
    const replicas = await settle(this.#lab, writes, options);
    const lookedMs = { atLastAck, settled: run.nowMs() };
    if (replicas.difference !== null) this.#differences.push({ row: step.step, ...replicas.difference });
    await this.#countConnections(acknowledged.length);
    const facts = this.#facts();
    const summary = summariseQuorum({
      ...outcome,
      row: step.step,
      quorum,
      beganMs,
      trace: [],
      delay: facts.delay,
      distributions: delaysOf(this.#lab),
      followersUp: this.#lab.servers.followers.map(({ name }) => name),
      isSteady: true,
      isBeyondModel: false,
      changes: this.#disturbance(acknowledged, step, others),
      parityAtLastAck: parityTotals(replicas.atLastAck),
      settleMs: replicas.settleMs,
      generatorBusy: outcome.busy,
      leaderBusy: null,
      othersBusy: others,
    });
    const latencies = acknowledged.map(latencyOf);
    const row: QuorumResult = { ...summary, ...(replicas.method === null ? {} : { parity_method: replicas.method }) };
    run.recorder.row(step, { row, cluster: facts, trace: [], latencies, ...replicas, lookedMs });
    await run.keep({ row: step.step, samples: outcome.samples });
    return row;
  }

  /** Records that the program does not take this quorum. */
  #notSet(step: MeasureStep, run: Run, why: string): QuorumResult {
    const facts = this.#facts();
    const { followers } = this.#lab.servers;
    const summary = summariseQuorum({
      ...NO_LOAD,
      row: step.step,
      quorum: step.quorum,
      beganMs: run.nowMs(),
      delay: facts.delay,
      distributions: [],
      followersUp: followers.map(({ name }) => name),
      parityAtLastAck: parityTotals([]),
    });
    const row: QuorumResult = { ...summary, verdict: 'ok', reasons: [], not_set: why };
    const lookedMs = { atLastAck: run.nowMs(), settled: run.nowMs() };
    run.recorder.row(step, { row, cluster: facts, trace: [], latencies: [], atLastAck: [], settled: [], lookedMs });
    return row;
  }

  async #countConnections(writes: number): Promise<void> {
    const closed = await this.#lab.closedConnections().catch(() => null);
    if (closed !== null) this.#connections = { closed, writes };
  }

  /** Returns why the mean of a row is not reliable; nothing if it is, or if it is near the model anyway. */
  #disturbance(writes: readonly Sample[], { quorum }: MeasureStep, others: number | null): string[] {
    const delays = delaysOf(this.#lab);
    const modelMs = quorum > delays.length ? 0 : expectedKth(delays, quorum);
    const meanMs = writes.reduce((sum, sample) => sum + latencyOf(sample), 0) / writes.length;
    return (others ?? 0) > MANY_OTHERS && meanMs > (1 + FAR) * modelMs ? [OTHERS_ARE_BUSY] : [];
  }

  #facts(): ClusterFacts {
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
  stillMs: 0,
  elapsedMs: 0,
  offeredMs: null,
  dropped: 0,
} as const;

/** Returns the share of the machine's processors that are busy while no load is sent; null if that is not known. */
async function othersInQuiet(signal: AbortSignal): Promise<number | null> {
  const before = await lookAtMachine({ nodes: [], isHere: true });
  await pause(QUIET_MS, signal);
  return othersBetween(before, await lookAtMachine({ nodes: [], isHere: true }));
}
