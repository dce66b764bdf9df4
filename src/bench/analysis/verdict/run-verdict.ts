/** Concludes a run after its last step: collects its findings, has decide.ts judge them, and words the reason for the verdict. */

import { count, list } from '../../../lib/text.ts';
import { isDisturbed, type Run, withLoads } from '../loads.ts';
import { withBound } from '../metrics/bound.ts';
import type { Scope } from '../metrics/metric.ts';
import { findRowMetric, ROW_METRICS } from '../metrics/row-metrics.ts';
import { LOSS_TOTAL_METRICS, PARITY_METRICS, STALE_METRICS, uncomparedAt } from '../metrics/step-metrics.ts';
import { termNamed, termsIn } from '../metrics/threshold.ts';
import type { ExpectationResult, RunResult } from '../schemas/result-schema.ts';
import { keepsSync } from '../step-kinds.ts';
import { chaosFindings, describeChaosLosses } from './chaos-findings.ts';
import {
  decide,
  decidingFindings,
  isVoidedBy,
  isWriteLatency,
  type JudgedThreshold,
  omittedFailures,
  type Policy,
  unacceptedFindings,
  worstFirst,
} from './decide.ts';
import { describeFinding, type Finding, type FindingPlace, findingAt, runFinding, WHOLE_RUN, wholeStep } from './finding.ts';
import { lateCrashFindings } from './late-crash-findings.ts';
import { lateReadFindings } from './late-read-findings.ts';
import { hasHelpfulCaveat, loadFindings } from './load-findings.ts';
import { checkingStepOf, describeMet, statedExpectations } from './step-checks.ts';

export interface Ending {
  readonly isInterrupted: boolean;
  /** The error that ended the run early; null if it was completed or interrupted. */
  readonly error: { readonly message: string } | null;
}

/** The problems that the plan tolerates. */
export interface Accepted {
  /** True for a scenario and for chaos, in which requests may fail on purpose. */
  readonly failures: boolean;
  readonly inconclusive: boolean;
  /** A missed threshold that depends on the speed of the machine is inconclusive. */
  readonly slowMachine?: boolean;
}

export type Conclusion = Required<Pick<RunResult, 'verdict' | 'reason' | 'findings'>>;
export type Unconcluded = Omit<RunResult, keyof Conclusion>;
type UnconcludedRun = Run<Unconcluded>;

/** @param recorded the findings of the steps that the other data of the run do not show */
export function conclude(result: Unconcluded, ending: Ending, accepted: Accepted, recorded: readonly Finding[] = []): Conclusion {
  const run = withLoads(result);
  const ofLoads = run.loads.flatMap(loadFindings);
  // True for a remark whose text a load has already reported for the same step or row.
  const isDuplicateRemark = ({ kind, row, text }: Finding): boolean =>
    kind === 'unchecked' && ofLoads.some((each) => each.text === text && (each.step === row || each.row === row));
  const ofThresholds = run.expectations.flatMap((expectation) => thresholdFindings(expectation, run));
  const policy = policyOf(run, accepted);
  const found = [
    ...endingFindings(ending),
    ...(run.chaos === null ? [] : chaosFindings(run.chaos)),
    ...durabilityFindings(run),
    ...parityFindings(run),
    ...programFindings(run),
    ...ofLoads,
    ...ofThresholds,
    ...lateCrashFindings(run),
    ...run.loads.flatMap((load) => lateReadFindings(load, policy.thresholds)),
    ...uncomparedFindings(run, ofThresholds),
    ...recorded.filter((finding) => !isDuplicateRemark(finding)),
  ];
  const decision = decide(found, policy);
  const { verdict } = decision;
  const findings = [...decision.findings, ...omittedFailures(decision, policy)];
  const [first, ...others] = decidingFindings(findings);
  if (first === undefined) return { verdict, reason: describeSuccess(run), findings };
  const more = others.length === 0 ? '' : `, and ${count(others.length, 'similar finding')}`;
  return { verdict, reason: describeFinding(first) + more, findings };
}

/** Adds an interrupt that came after the run was concluded. */
export function withLateInterrupt(run: RunResult): RunResult {
  const interrupt = runFinding('interrupted', `the run had already ended as "${run.verdict}"`);
  const findings = [...(run.findings ?? []), interrupt].sort(worstFirst);
  const isWorst = decidingFindings(findings).includes(interrupt);
  return isWorst ? { ...run, verdict: 'interrupted', reason: interrupt.text, findings } : { ...run, findings };
}

function policyOf(run: UnconcludedRun, accepted: Accepted): Policy {
  return {
    // Only `bench` accepts no failures.
    isScenario: accepted.failures,
    acceptsInconclusive: accepted.inconclusive,
    // Suppose the scenario expects `failed<5`, and 20 writes time out only because the machine slept (`was_suspended`). The threshold
    // counts as met here, so that decide.ts accepts these failed writes. `thresholdFindings` still makes the run inconclusive.
    thresholds: run.expectations.map((each) => resolveThreshold(each.was_suspended ? { ...each, is_met: true } : each, run)),
    disturbedSteps: run.loads.filter(isDisturbed).map(({ name }) => name),
    askedFor: failuresAskedFor(run),
  };
}

/** Requests that timed out during a suspension of kvctl are not those that the scenario asks for. */
function failuresAskedFor({ metrics: [first = ''] = [], loads, stale_reads: steps }: UnconcludedRun): Pick<Finding, 'kind' | 'row'>[] {
  const [ofLoads, ofSteps] = [findRowMetric(first)?.asksFor, termNamed(STALE_METRICS, first)?.asksFor];
  const rows = loads.flatMap((load) => load.rows).filter((row) => !(ofLoads === 'failed_reads' ? row.reads : row)?.suspended_fails);
  const rowsOfSteps = steps.flatMap(({ name, points }) => [name, ...points.map(({ row }) => row)]);
  return [
    ...(ofLoads === undefined ? [] : rows.map(({ row }) => ({ kind: ofLoads, row }))),
    ...(ofSteps === undefined ? [] : rowsOfSteps.map((row) => ({ kind: ofSteps, row }))),
  ];
}

/** Finds the place and the metrics of an expectation. Its subject is the run, a point of stale reads, a parity step, a load or a row. */
export function resolveThreshold(
  { step: subject, threshold: text, is_met: isMet }: ExpectationResult,
  run: UnconcludedRun,
): JudgedThreshold {
  const judged = { ...wholeStep(subject), text, isMet };
  if (subject === WHOLE_RUN) return { ...judged, metrics: termsIn(text, LOSS_TOTAL_METRICS) };
  const reads = run.stale_reads.find(({ points }) => points.some(({ row }) => row === subject));
  if (reads !== undefined) return { ...judged, step: reads.name, metrics: termsIn(text, STALE_METRICS) };
  // `looked` is the stored name for a comparison of the replicas that is a step of its own, and not the end of a load.
  const isParityStep = run.parity.some(({ step, moment }) => step === subject && moment === 'looked');
  if (isParityStep) return { ...judged, metrics: termsIn(text, PARITY_METRICS) };
  const row = run.loads.flatMap(({ rows }) => rows).find((each) => each.row === subject);
  const metrics = termsIn(text, ROW_METRICS);
  const isHelped = row !== undefined && metrics.some(isWriteLatency) && hasHelpfulCaveat(row, text);
  return { ...judged, step: row?.load.name ?? subject, metrics, isHelped };
}

/** Returns true for a met threshold that makes the run inconclusive. */
export function provesNothing(expectation: ExpectationResult, run: Run): boolean {
  const threshold = resolveThreshold(expectation, run);
  return unacceptedFindings(run.findings ?? []).some((finding) => isVoidedBy(finding, threshold, run.kind === 'run'));
}

function endingFindings({ isInterrupted, error }: Ending): Finding[] {
  if (isInterrupted) return [runFinding('interrupted', 'the results are incomplete')];
  return error === null ? [] : [runFinding('error', error.message)];
}

function durabilityFindings({ durability }: UnconcludedRun): Finding[] {
  const rows = (durability?.results ?? []).filter(({ verdict }) => verdict !== 'ok');
  return rows.flatMap(({ verdict, reasons }) =>
    reasons.map((text) => runFinding(verdict === 'violation' ? 'wrong_data' : 'undecided', text)),
  );
}

function parityFindings({ parity }: UnconcludedRun): Finding[] {
  const mismatches = parity.flatMap(({ rows }) => rows).filter(({ status }) => status === 'mismatch');
  const nodes = [...new Set(mismatches.map(({ node }) => node))];
  return nodes.length === 0 ? [] : [runFinding('wrong_data', `${nodes.join(', ')} had other data than the leader`)];
}

/**
 * The step `parity: now` passes even if a follower is down. Returns a remark that names such followers, unless a threshold of
 * the step has already caused a remark.
 */
function uncomparedFindings(run: UnconcludedRun, ofThresholds: readonly Finding[]): Finding[] {
  const steps = run.steps.filter(({ kind, status }) => kind === 'parity' && status === 'done');
  return steps.flatMap(({ step }) => {
    const place = wholeStep(step);
    // Names the followers that the comparison of this step (stored as `looked`) could not read; null if it read all.
    const omission = uncomparedAt('looked')(scopeOf(place, run));
    const hasRemark = ofThresholds.some((each) => each.step === step && each.kind === 'unchecked');
    if (omission === null || hasRemark) return [];
    return [findingAt(place, 'unchecked', `the step ${omission}`)];
  });
}

/** The user's own program may refuse a quorum, which is only remarked, unless it refuses all. `not_set` of a row says why. */
function programFindings({ loads }: UnconcludedRun): Finding[] {
  const unmeasured = loads.filter(({ lastRow }) => lastRow.not_set !== undefined);
  const firstReason = unmeasured[0]?.lastRow.not_set;
  if (firstReason !== undefined && unmeasured.length === loads.length) return [runFinding('broken_cluster', firstReason)];
  return unmeasured.map(({ name }) => findingAt(wholeStep(name), 'unchecked', 'nothing was measured, because the quorum could not be set'));
}

function thresholdFindings(expectation: ExpectationResult, run: UnconcludedRun): Finding[] {
  const { metrics, isMet, step, row } = resolveThreshold(expectation, run);
  const place = { step, row };
  if (isMet) {
    // `whyPartial` says what a value leaves out, such as followers that could not be compared.
    const omissions = new Set(metrics.flatMap(({ whyPartial }) => whyPartial?.(scopeOf(place, run)) ?? []));
    return [...omissions].map((omission) => findingAt(place, 'unchecked', `${expectation.threshold} ${omission}`));
  }
  const text = describeMiss(expectation, run);
  if (expectation.is_inconclusive) return [findingAt(place, 'slow_machine', text + slowMachineClause(expectation))];
  // Chaos always requires that the replicas become equal. That is not a threshold of the user.
  return [findingAt(place, run.chaos === null ? 'missed_threshold' : 'broken_cluster', text)];
}

/** Says why the machine may be the cause of a missed threshold. */
export function slowMachineClause({ was_suspended: wasSuspended }: ExpectationResult): string {
  return wasSuspended ? ', because kvctl was suspended while requests waited' : '; this machine may be too slow or too busy';
}

/** For a threshold on one metric, such as `lag_max<500`, returns the node that had the worst value. */
export function worstNodeOf(expectation: ExpectationResult, run: UnconcludedRun): string | undefined {
  const { metrics, ...place } = resolveThreshold(expectation, run);
  return metrics.length === 1 ? metrics[0]?.worstNode?.(scopeOf(place, run)) : undefined;
}

function scopeOf({ step, row }: FindingPlace, { loads, parity }: UnconcludedRun): Scope {
  const rowsOfLoad = loads.find(({ name }) => name === step)?.rows ?? [];
  const isWholeStep = row === step;
  const rows = isWholeStep ? rowsOfLoad : rowsOfLoad.filter((each) => each.row === row);
  return { rows, rowsOfLoad, comparisons: parity.filter((each) => each.step === step) };
}

/** Returns false if the run has nothing to draw. */
export function hasMeasurements({ steps, sweeps, durability, chaos }: RunResult): boolean {
  const isMeasured = sweeps.some(({ results }) => results.length > 0) || (durability?.results.length ?? 0) > 0 || chaos !== null;
  return isMeasured || steps.some(({ status, kind }) => status === 'done' && kind !== 'durability');
}

export function describeMiss(expectation: ExpectationResult, run: UnconcludedRun, got = describeGot(expectation)): string {
  return `expected ${expectation.threshold}, got ${explainGot(expectation, run, got)}`;
}

/** Words the measured value of an expectation. Adds the cause of a missing value, or that only a bound of the value is known. */
export function explainGot(expectation: ExpectationResult, run: UnconcludedRun, got = describeGot(expectation)): string {
  const { metrics, step } = resolveThreshold(expectation, run);
  const hasNewLeader = run.loads.some((load) => load.name === step && load.has_new_leader);
  const isMissingAfterLeaderChange = expectation.got === null && hasNewLeader && metrics.some(({ needsOneLeader }) => needsOneLeader);
  if (expectation.is_undecided) return `${got}; the true value may meet it, but kvctl measured only a bound`;
  return isMissingAfterLeaderChange ? `${got}, because the leader changed during the load` : got;
}

export function describeGot({ got, bound: side }: ExpectationResult): string {
  if (got === null) return 'no measured value';
  if (typeof got === 'string') return got;
  return withBound(`${Number(got.toPrecision(6))}`, side === undefined ? null : { side });
}

function describeSuccess(run: UnconcludedRun): string {
  const { durability, chaos } = run;
  if (chaos !== null) {
    const done = chaos.faults.filter((fault) => fault.took_effect).length;
    return `${count(done, 'fault')} took effect, no answer was wrong, ${describeChaosLosses(chaos) ?? 'no read has shown a lost write'}, and the replicas are equal`;
  }
  if (durability !== null) {
    const safe = durability.results.reduce((sum, row) => sum + row.safe.trials, 0);
    // `alone` has the results of the unsafe promotions.
    const outside = durability.results.filter((row) => row.alone.is_expected === false).map(({ quorum }) => quorum);
    const start = `none of ${safe} safe promotions lost an acknowledged write; for unsafe promotions, the expected percentage of lost writes`;
    if (outside.length === 0) return `${start} lies within the 95 % interval at every quorum`;
    return `${start} lies outside the 95 % interval at quorum ${outside.join(', ')}, as it does in one row of twenty by chance`;
  }
  const stated = statedExpectations(run);
  if (stated.length > 0) return describeMet(stated.length);
  return list(passedChecks(run)) || 'the run has no expectations';
}

/** Returns what a run without expectations has checked, as clauses. */
function passedChecks(run: UnconcludedRun): string[] {
  // The kinds of the steps that have checked their own result, as a `put` checks that it is acknowledged.
  const kinds = new Set(run.expectations.map((each) => checkingStepOf(each, run)));
  const rows = run.loads.flatMap((load) => load.rows);
  const hasWrites = kinds.has('put') || kinds.has('del') || rows.some(({ requests }) => requests > 0);
  const hasFailedWrites = rows.some(({ fails }) => fails > 0) || run.stale_reads.some(({ failed = 0 }) => failed > 0);
  const clauses: string[] = [];
  // An acknowledgement is no success if the write was lost.
  if (hasWrites && !hasFailedWrites && !run.lost_writes?.lost) clauses.push('all writes were acknowledged');
  if (kinds.has('get')) clauses.push('each `get` returned a value');
  if (kinds.has('wait')) clauses.push('each `wait` ended in time');
  if (endsInSync(run)) clauses.push('the replicas came into sync');
  return clauses;
}

/** Returns true if a `parity` step has waited until the replicas were in sync, and no later step can have changed that. */
function endsInSync(run: UnconcludedRun): boolean {
  const lastCheck = run.expectations.findLast((each) => checkingStepOf(each, run) === 'parity');
  const hasComparedNothing = run.parity.some(({ step, rows }) => step === lastCheck?.step && rows.length === 0);
  if (lastCheck === undefined || hasComparedNothing) return false;
  const laterSteps = run.steps.slice(run.steps.findIndex(({ step }) => step === lastCheck.step) + 1);
  return laterSteps.every(keepsSync);
}
