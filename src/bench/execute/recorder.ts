/**
 * Collects the results of all steps, judges each by the expectations of the plan, and makes the document of the run. The document is
 * complete at any time, so that a run may end early.
 *
 * A sweep is a table of the report, and a row is one load in it. In plans and results, the members `step` and `row` are names, such as
 * `quorum=3`; a row has the name of the step that measured it. The subject of an expectation is such a name, too.
 */

import type { ParityRow } from '../../cluster/model/parity-schema.ts';
import type { WriteTrace } from '../../cluster/model/write-trace.ts';
import { formatDelays } from '../../lib/delay-plan.ts';
import type { Ms } from '../../lib/units.ts';
import { reliabilityOf } from '../analysis/caveats.ts';
import { counterfactual } from '../analysis/counterfactual.ts';
import { type DurabilityTrial, durabilityOf, PROMOTION_MODES } from '../analysis/durability.ts';
import { needsLatency } from '../analysis/metrics.ts';
import type {
  BenchCluster,
  BenchResult,
  ChaosResult,
  Counterfactual,
  DurabilityResult,
  ExpectationResult,
  ParityColumn,
  QuorumResult,
  RunResult,
  StaleReads,
  StepResult,
  Workload,
} from '../analysis/result-schema.ts';
import { overlappingQuorums } from '../analysis/row-reliability.ts';
import { conclude, type Ending, INTERRUPTED } from '../analysis/run-verdict.ts';
import { judge, type Lookup, type Threshold } from '../analysis/threshold.ts';
import {
  idealMetrics,
  isMetWhenFaster,
  metricsIn,
  parityMetrics,
  type RowEvidence,
  rowMetrics,
  staleMetrics,
} from '../analysis/threshold-metrics.ts';
import { type Finding, failedRequests, findingAt, wholeStep } from '../analysis/verdict/finding.ts';
import { durationOf, isOpenLoop, type LoadOptions, totalWrites } from '../plan/load.ts';
import { type DurabilityStep, type Expectation, type ExperimentPlan, type MeasureStep, rowsOf, type Step } from '../plan/plan.ts';
import { Marks } from './marks.ts';

/** The cluster as it was when a row was measured. */
export interface ClusterFacts extends BenchCluster {
  readonly leaderUrl: string;
}

/** The results of one row, from which its figures are computed. */
export interface RowMeasurements extends RowEvidence {
  readonly cluster: ClusterFacts;
  readonly trace: readonly WriteTrace[];
  /** When the replicas were compared: right after the last ack, and when the followers had caught up. */
  readonly comparedAtMs: { readonly atLastAck: Ms; readonly settled: Ms };
}

/** A segment begins when its change of the settings does, so its first requests may still have the old settings. */
export interface SegmentEvidence extends RowEvidence {
  /** The same without the requests that were sent before the change had taken effect. */
  readonly afterChange?: RowEvidence;
}

interface SweepData {
  cluster: ClusterFacts | null;
  readonly rows: QuorumResult[];
  readonly counterfactuals: Counterfactual[];
  parity: readonly ParityRow[];
}

/** For a run that ended before its cluster was known. */
const NO_CLUSTER: ClusterFacts = {
  name: '',
  followers: 0,
  store: 'sqlite',
  delay: '0',
  loss: 0,
  nodes: [],
  leader: '',
  leaderUrl: '',
};

interface StepEnd {
  readonly status: 'done' | 'failed';
  readonly beganMs: Ms;
  readonly endedMs: Ms;
  readonly detail: string;
}

export class Recorder {
  readonly marks = new Marks();
  readonly #plan: ExperimentPlan;
  readonly #sweeps: readonly SweepData[];
  readonly #steps: StepResult[] = [];
  readonly #parity: ParityColumn[] = [];
  readonly #staleReads: StaleReads[] = [];
  readonly #expectations: ExpectationResult[] = [];
  /** The expectations of the plan that have been judged, by `expectationKey`. */
  readonly #judged = new Set<string>();
  /** What each row would show on a machine that takes no time, by its name. */
  readonly #ideals = new Map<string, Lookup>();
  readonly #trials: DurabilityTrial[] = [];
  readonly #findings: Finding[] = [];
  #chaos: ChaosResult | null = null;
  /** Null if the testbed has no warm-up. */
  #warmUpWrites: number | null = null;
  /** The cluster before the first step. */
  cluster: ClusterFacts;

  constructor(plan: ExperimentPlan, cluster: ClusterFacts = NO_CLUSTER) {
    this.#plan = plan;
    this.cluster = cluster;
    this.#sweeps = plan.sweeps.map(() => ({ cluster: null, rows: [], counterfactuals: [], parity: [] }));
  }

  /**
   * Records a load. If its settings changed, the table gets `segments` instead of the whole: one row for each segment.
   * Expectations about latencies are then judged for each segment, and all others for the whole load.
   */
  recordRow(step: MeasureStep, measurements: RowMeasurements, segments: readonly SegmentEvidence[] = []): void {
    const sweep = this.#sweeps[sweepIndex(step)] as SweepData;
    const { row: rowResult, cluster } = measurements;
    const stepName = step.step;
    sweep.cluster ??= cluster;
    const rows = segments.length === 0 ? [rowResult] : segments.map(rowOfSegment);
    const origin = step.quorumFrom === undefined ? {} : { quorum_from: step.quorumFrom };
    sweep.rows.push(...rows.map((row) => (row.quorum === step.quorum ? { ...row, ...origin } : row)));
    const loop = isOpenLoop(step.load) ? 'open' : 'closed';
    sweep.counterfactuals.push(counterfactual(rowResult.quorum, measurements.trace, cluster.followers, loop));
    sweep.parity = mergeParity(sweep.parity, measurements.settled);
    const addComparison = (moment: ParityColumn['moment'], at_ms: Ms, rows: readonly ParityRow[]) =>
      this.#parity.push({ step: stepName, moment, at_ms, rows: [...rows] });
    addComparison('last ack', measurements.comparedAtMs.atLastAck, measurements.atLastAck);
    addComparison('settled', measurements.comparedAtMs.settled, measurements.settled);
    if (this.#plan.accepted.slowMachine) {
      this.#ideals.set(stepName, idealMetrics(rowResult, measurements.trace, step.load.rate));
      for (const { row } of segments) this.#ideals.set(row.row, idealMetrics(row, [], step.load.rate));
    }
    this.#judge(stepName, rowMetrics(measurements), ({ text }) => segments.length === 0 || !isAboutLatency(text));
    for (const segment of segments) this.#judgeSegment(segment, rowResult);
  }

  /** The load's expectations about latency apply to each segment. A segment can also be the subject of expectations itself. */
  #judgeSegment(segment: SegmentEvidence, { row: step, lost, dropped }: QuorumResult): void {
    const name = segment.row.row;
    // Lost writes and dropped requests are counted only for the whole load.
    const metricsOf = (evidence: RowEvidence): Lookup => rowMetrics({ ...evidence, row: { ...evidence.row, lost, dropped } });
    const ofAll = metricsOf(segment);
    const afterChange = metricsOf(segment.afterChange ?? segment);
    for (const expectation of this.#plan.expectations) {
      const { subject, threshold } = expectation;
      const applies = subject === name || (subject === step && isAboutLatency(threshold.text));
      if (!applies) continue;
      const needsChange = !judge(threshold, ofAll).isMet && judge(threshold, afterChange).isMet;
      this.#judgeExpectation(expectation, needsChange ? afterChange : ofAll, name);
      const remark = `${threshold.text} leaves out the requests that were sent before the change had taken effect`;
      if (needsChange) this.recordFindings([findingAt({ step, row: name }, 'unchecked', remark)]);
    }
  }

  /** Judges a load that is in no table. */
  judgeLoad(step: string, evidence: RowEvidence): void {
    this.#judge(step, rowMetrics(evidence));
    this.recordFindings(failedRequests(wholeStep(step), 'write', evidence.row.fails, evidence.row.requests));
  }

  recordWarmUp(writes: number): void {
    this.#warmUpWrites = (this.#warmUpWrites ?? 0) + writes;
  }

  /** Replaces the rows of a step's table, for verdicts that depend on all of them. */
  reviseRows(step: MeasureStep, revise: (sweep: BenchResult) => readonly QuorumResult[]): void {
    const { rows } = this.#sweeps[sweepIndex(step)] as SweepData;
    rows.splice(0, rows.length, ...revise(this.#sweepResult(sweepIndex(step))));
  }

  recordParity(step: string, atMs: Ms, rows: readonly ParityRow[]): void {
    // In the results, `looked` marks a comparison that was a step of its own, and not the end of a load.
    this.#parity.push({ step, moment: 'looked', at_ms: atMs, rows: [...rows] });
    this.#judge(step, parityMetrics(rows));
  }

  recordStaleReads(found: StaleReads): void {
    this.#staleReads.push(found);
    for (const point of found.points) this.#judge(point.row, staleMetrics(point, found));
  }

  /** Records findings that do not follow from the other results. */
  recordFindings(findings: readonly Finding[]): void {
    this.#findings.push(...findings);
  }

  recordTrial(trial: DurabilityTrial): void {
    this.#trials.push(trial);
  }

  recordChaos(found: ChaosResult): void {
    this.#chaos = found;
  }

  /** Records the result of an expectation that belongs to the step itself, and not to the `expect` section of a scenario. */
  recordExpectation(step: string, threshold: string, got: number | string | null, isMet: boolean): void {
    this.#expectations.push({ step, threshold, got, is_met: isMet });
  }

  recordStepEnd({ step, kind, title }: Step, { status, beganMs, endedMs, detail }: StepEnd): void {
    this.#steps.push({ step, kind, title, status, began_ms: beganMs, ended_ms: endedMs, detail });
  }

  /** Returns the document of the run, as of `nowMs`. Expectations about something that was not measured count as not met. */
  result(nowMs: Ms, ending: Ending = { isInterrupted: true, error: null }, ofTestbed: readonly Finding[] = []): RunResult {
    const begun = new Set(this.#steps.map(({ step }) => step));
    const skipped = this.#plan.steps.filter(({ step }) => !begun.has(step));
    const unjudged = this.#plan.expectations.filter(({ subject, threshold }) => !this.#judged.has(expectationKey(subject, threshold)));
    // `shows` is the conclusion to report if all expectations are met. `accepted` says which failures the verdict tolerates.
    const { kind, name, why, shows, testbed, seed, accepted } = this.#plan;
    const measured = {
      schema_version: 1,
      kind,
      scenario: name,
      why,
      ...(shows === undefined ? {} : { shows }),
      ...(this.#plan.comparesEngines && { compares_engines: true }),
      target: testbed.kind === 'temporary' ? testbed.spec.target : 'running',
      seed,
      ...(this.#warmUpWrites === null ? {} : { initial_warmup_writes: this.#warmUpWrites }),
      sweeps: this.#sweeps.map((_, index) => this.#sweepResult(index)),
      stale_reads: [...this.#staleReads],
      durability: this.#durabilityResult(),
      chaos: this.#chaos,
      steps: [
        ...this.#steps,
        ...skipped.map(
          ({ step, kind, title }): StepResult => ({ step, kind, title, status: 'skipped', began_ms: null, ended_ms: null, detail: '' }),
        ),
      ],
      marks: this.marks.list(nowMs),
      parity: [...this.#parity],
      expectations: [
        ...this.#expectations,
        ...unjudged.map(({ subject, threshold }) => ({ step: subject, threshold: threshold.text, got: null, is_met: false })),
      ],
    } as const;
    return { ...measured, ...conclude(measured, ending, accepted, [...this.#findings, ...ofTestbed]) };
  }

  #durabilityResult(): DurabilityResult | null {
    const step = this.#plan.steps.find((each): each is DurabilityStep => each.kind === 'durability');
    if (step === undefined) return null;
    const { followers, store } = this.cluster;
    const trialsPerMode = step.trials.length / PROMOTION_MODES.length;
    return durabilityOf(this.#trials, trialsPerMode, { followers, store, delay: formatDelays(step.delay) });
  }

  #sweepResult(index: number): BenchResult {
    const { name, parameter, fixed, values, load } = this.#plan.sweeps[index] as ExperimentPlan['sweeps'][number];
    const { rows, parity, counterfactuals, cluster } = this.#sweeps[index] as SweepData;
    const { leaderUrl, ...facts } = cluster ?? this.cluster;
    // A load that was split where its settings changed is a sweep over the start times of its segments, a parameter named `from`.
    // The plan does not have these times, so they are taken from the names of the rows, which end in `from=<time>`.
    const isSegmented = parameter === 'from';
    const zoneOf = (id: string) => (this.#plan.zones === undefined ? {} : { zone: this.#plan.zones[id] });
    return {
      schema_version: 1,
      name,
      sweep: {
        parameter,
        values: isSegmented ? rows.map(({ row }) => row.slice(row.lastIndexOf('=') + 1)) : values,
        ...(fixed && { fixed }),
      },
      leader_url: leaderUrl,
      seed: this.#plan.seed,
      workload: workloadOf(load),
      cluster: { ...facts, nodes: facts.nodes.map((node) => ({ ...node, ...zoneOf(node.id) })) },
      results: rows.map((row) => this.#withInterruption(row)),
      parity,
      overlaps: parameter === 'quorum' ? overlappingQuorums(rows) : [],
      counterfactual: [...counterfactuals],
      plot: null,
    };
  }

  /**
   * Marks an interrupted row as inconclusive. The first writes to end are the fast ones, so the mean of a load that was cut short is too
   * low.
   */
  #withInterruption(row: QuorumResult): QuorumResult {
    const step = rowsOf(this.#plan).find((each) => each.step === row.row);
    const isInterrupted = this.#steps.some((each) => each.step === row.row && each.detail === INTERRUPTED);
    if (step === undefined || !isInterrupted) return row;
    const isComplete =
      row.requests >= (totalWrites(step.load) ?? Number.POSITIVE_INFINITY) ||
      row.ended_ms - row.began_ms >= (durationOf(step.load) ?? Number.POSITIVE_INFINITY);
    return isComplete ? row : { ...row, ...reliabilityOf([{ code: 'interrupted' }, ...row.caveats]) };
  }

  #judge(subject: string, lookup: Lookup, isSelected: (threshold: Threshold) => boolean = () => true): void {
    const own = this.#plan.expectations.filter((each) => each.subject === subject && isSelected(each.threshold));
    for (const expectation of own) this.#judgeExpectation(expectation, lookup, subject);
  }

  /** The result is reported under `name`. */
  #judgeExpectation({ subject, threshold }: Expectation, lookup: Lookup, name: string): void {
    const { got, isMet } = judge(threshold, lookup);
    this.#judged.add(expectationKey(subject, threshold));
    const isTooSlow = !isMet && this.#plan.accepted.slowMachine === true && isMetWhenFaster(threshold, lookup, this.#ideals.get(name));
    this.#expectations.push({ step: name, threshold: threshold.text, got, is_met: isMet, ...(isTooSlow && { is_inconclusive: true }) });
  }
}

function rowOfSegment({ row, afterChange }: SegmentEvidence): QuorumResult {
  const early = row.fails - (afterChange?.row ?? row).fails;
  return early === 0 ? row : { ...row, fails_before_change: early };
}

function isAboutLatency(threshold: string): boolean {
  return needsLatency(metricsIn(threshold));
}

function expectationKey(subject: string, threshold: Threshold): string {
  return `${subject}\n${threshold.text}`;
}

function workloadOf(load: LoadOptions): Workload {
  return {
    executor: load.executor,
    writes: load.writes,
    concurrency: load.concurrency,
    keys: load.keys,
    value_bytes: load.valueBytes,
    read_share: load.readShare,
    rate: load.rate,
    duration_ms: load.durationMs,
    warmup: load.warmup,
    loop: isOpenLoop(load) ? 'open' : 'closed',
  };
}

/** Returns the latest rows, but keeps each earlier mismatch: it remains an error, even if a later write has covered it. */
function mergeParity(earlier: readonly ParityRow[], latest: readonly ParityRow[]): readonly ParityRow[] {
  const mismatches = earlier.filter(({ status }) => status === 'mismatch');
  return [...mismatches, ...latest.filter(({ node }) => !mismatches.some((old) => old.node === node))];
}

function sweepIndex({ step: stepName, sweep: index }: MeasureStep): number {
  if (index === null) throw new Error(`${stepName} is not a row of a sweep`);
  return index;
}
