/**
 * Decides the verdict of a run from its findings (finding.ts).
 *
 * A rule can *accept* a finding. For example, 3 failed writes are accepted if the scenario expects `failed<5`. `CONSEQUENCES` lists the
 * rules for each kind of finding, and `RULES` defines them. The worst finding that no rule accepts gives the verdict.
 *
 * The `threshold` rule is that example: a met threshold covers the findings of its own kind, as `failed<5` covers failed writes.
 */
import { canHaveHelped, limitDirection } from '../metrics/direction.ts';
import type { Metric } from '../metrics/metric.ts';
import { MAX_FAILED_SHARE } from '../rows/row-reliability.ts';
import type { RunResult } from '../schemas/result-schema.ts';
import { type Acceptance, FINDING_KINDS, type Finding, type FindingKind, type FindingPlace, findingAt, WHOLE_RUN } from './finding.ts';

export type RunVerdict = RunResult['verdict'];

export interface JudgedThreshold extends FindingPlace {
  readonly text: string;
  /** The metrics that it names. */
  readonly metrics: readonly Metric[];
  readonly isMet: boolean;
  /** True for a threshold on a latency of the writes that may be met only because of the cause of a mark (direction.ts). */
  readonly isHelped?: boolean;
}

/** The options and thresholds of the user that decide which findings are accepted. */
export interface Policy {
  /** False for `bench`, where every failed request is an error. */
  readonly isScenario: boolean;
  readonly acceptsInconclusive: boolean;
  readonly thresholds: readonly JudgedThreshold[];
  /** The loads that had actions, or a new leader. */
  readonly disturbedSteps: readonly string[];
  /** The findings of failed requests that the first metric of the scenario asks for. */
  readonly askedFor?: readonly Pick<Finding, 'kind' | 'row'>[];
}

export interface Decision {
  readonly verdict: RunVerdict;
  /** The worst first, each with the rule that accepts it. */
  readonly findings: readonly Finding[];
}

interface Consequence {
  readonly verdict: RunVerdict;
  /** The verdict of a scenario, if it is another one. */
  readonly inScenario?: RunVerdict;
  readonly acceptedBy: readonly Acceptance[];
}

/** In a scenario, failed requests are only inconclusive, because its author may have intended them without stating a threshold. */
const FAILED_REQUESTS: Consequence = {
  verdict: 'failed',
  inScenario: 'inconclusive',
  acceptedBy: ['threshold', 'first_metric', 'expected_failures', 'during', 'tolerance'],
};

/** A test compares docs/exit-codes.md with this table. */
export const CONSEQUENCES: Readonly<Record<FindingKind, Consequence>> = {
  wrong_data: { verdict: 'violation', acceptedBy: [] },
  lost_writes: { verdict: 'violation', acceptedBy: ['threshold', 'unprotected'] },
  interrupted: { verdict: 'interrupted', acceptedBy: [] },
  error: { verdict: 'failed', acceptedBy: [] },
  missed_threshold: { verdict: 'threshold', acceptedBy: [] },
  broken_cluster: { verdict: 'failed', acceptedBy: [] },
  failed_writes: FAILED_REQUESTS,
  failed_reads: FAILED_REQUESTS,
  slow_machine: { verdict: 'inconclusive', acceptedBy: [] },
  dropped_requests: { verdict: 'inconclusive', acceptedBy: ['threshold'] },
  undecided: { verdict: 'inconclusive', acceptedBy: [] },
  missed_fault: { verdict: 'inconclusive', acceptedBy: ['accept_inconclusive'] },
  late_reads: { verdict: 'inconclusive', acceptedBy: ['accept_inconclusive'] },
  unreliable_mean: { verdict: 'inconclusive', acceptedBy: ['no_latency_threshold', 'limit', 'accept_inconclusive'] },
  unchecked: { verdict: 'ok', acceptedBy: [] },
};

const RULES: Readonly<Record<Acceptance, (finding: Finding, policy: Policy, all: readonly Finding[]) => boolean>> = {
  threshold: isCovered,
  // All lost writes had quorum 0, or came before a forced promotion.
  unprotected: ({ count, unprotected }) => unprotected === count,
  first_metric: isAskedFor,
  expected_failures: accompaniesExpectedFailures,
  // The exit code of a scenario judges what its author has asked for.
  no_latency_threshold: (finding, policy) => policy.isScenario && !metricsAt(finding, policy).some(isWriteLatency),
  // `during` is the field in which a scenario plans faults during a load.
  during: isExpectedUnderFaults,
  // A scenario tolerates failed requests up to a small fraction (`share`) of those of the row.
  tolerance: ({ share = 1 }, { isScenario }) => isScenario && share <= MAX_FAILED_SHARE,
  accept_inconclusive: (_, { acceptsInconclusive }) => acceptsInconclusive,
  // The thresholds decide instead of the unreliable mean, unless one of them proves nothing. A missed one gives a worse finding anyway.
  limit: (finding, { thresholds, isScenario }) =>
    thresholds.length > 0 && finding.changed !== 'settings' && !thresholds.some((each) => isVoidedByMean(finding, each, isScenario)),
};

/**
 * Returns true if a met threshold says nothing about the row with this unreliable mean. A scenario asks that only of the thresholds on a
 * latency of the writes. For `bench`, every threshold is void if the row had another quorum or network. Other nodes only change how fast
 * requests are, so `bench --expect failed==0` still passes if a follower is killed.
 */
function isVoidedByMean(finding: Finding, threshold: JudgedThreshold, isScenario: boolean): boolean {
  if (!overlaps(threshold, finding)) return false;
  if (threshold.isHelped) return true;
  if (isScenario || finding.changed === undefined) return false;
  // A slow machine lowers only the throughput.
  return finding.changed === 'settings' || threshold.metrics.some(({ isLatency, whenSlow }) => isLatency || whenSlow === 'lower');
}

/** Returns true if a finding that gives the verdict `inconclusive` is the reason why a met threshold proves nothing. */
export function isVoidedBy(finding: Finding, threshold: JudgedThreshold, isScenario: boolean): boolean {
  if (finding.kind === 'unreliable_mean') return isVoidedByMean(finding, threshold, isScenario);
  if (!overlaps(threshold, finding)) return false;
  if (finding.kind === 'late_reads') return limitsStaleReads(threshold);
  const { metrics, text } = threshold;
  // A fault that comes too late loses too few writes.
  if (finding.kind === 'missed_fault')
    return metrics.some((metric) => metric.covers === 'lost_writes' && canHaveHelped('lower', limitDirection(text, metric)));
  return isScenario && metrics.some(({ isLatency, omitsFailed }) => isLatency && finding.kind === `failed_${omitsFailed}`);
}

/** Returns true if more stale reads could miss the threshold. */
export function limitsStaleReads({ text, metrics }: JudgedThreshold): boolean {
  return metrics.some((metric) => metric.countsStale && canHaveHelped('lower', limitDirection(text, metric)));
}

/** Returns the metrics of the thresholds that apply to this place. */
function metricsAt(place: FindingPlace, { thresholds }: Policy): Metric[] {
  return thresholds.filter((threshold) => overlaps(threshold, place)).flatMap(({ metrics }) => metrics);
}

export function isWriteLatency({ isLatency, omitsFailed }: Metric): boolean {
  return isLatency === true && omitsFailed === 'writes';
}

export function decide(found: readonly Finding[], policy: Policy): Decision {
  const findings = found.toSorted(worstFirst).map((finding) => {
    const rule = acceptingRule(finding, policy, found);
    return rule === undefined ? finding : { ...finding, accepted_by: rule };
  });
  const [worst] = decidingFindings(findings);
  if (worst === undefined) return { verdict: 'ok', findings };
  const { verdict, inScenario = verdict } = CONSEQUENCES[worst.kind];
  return { verdict: policy.isScenario ? inScenario : verdict, findings };
}

/** Returns the first rule that accepts a finding; undefined if none does. */
function acceptingRule(finding: Finding, policy: Policy, all: readonly Finding[]): Acceptance | undefined {
  // Writes that failed in one row can go on failing at the beginning of the next row, until its new quorum is in force. `continues` then
  // names the earlier row, whose thresholds accept these failures, too.
  const inEachRow = finding.continues === undefined ? [finding] : [finding, { ...finding, row: finding.continues }];
  return CONSEQUENCES[finding.kind].acceptedBy.find((name) => inEachRow.some((each) => RULES[name](each, policy, all)));
}

/** Returns the findings that keep a run from passing, the worst first. */
export function unacceptedFindings(findings: readonly Finding[]): Finding[] {
  return findings.filter(({ kind, accepted_by: rule }) => rule === undefined && CONSEQUENCES[kind].verdict !== 'ok').sort(worstFirst);
}

/** Returns the unaccepted findings of the worst kind. */
export function decidingFindings(findings: readonly Finding[]): Finding[] {
  const open = unacceptedFindings(findings);
  return open.filter(({ kind }) => kind === open[0]?.kind);
}

/** Returns the runs that decide the verdict of their series; none if all passed. */
export function worstRuns<Run extends Pick<Decision, 'findings'>>(runs: readonly Run[]): Run[] {
  const deciding = new Set(decidingFindings(runs.flatMap(({ findings }) => findings)));
  return runs.filter(({ findings }) => findings.some((finding) => deciding.has(finding)));
}

export function worstFirst(a: Finding, b: Finding): number {
  return FINDING_KINDS.indexOf(a.kind) - FINDING_KINDS.indexOf(b.kind);
}

/** Returns true if two places have requests in common. A place is one row or a whole step (`row` equals `step`); `a` may be the run. */
function overlaps(a: FindingPlace, b: FindingPlace): boolean {
  if (a.step === WHOLE_RUN) return true;
  const isEitherWholeStep = a.row === a.step || b.row === b.step;
  return a.step === b.step && (a.row === b.row || isEitherWholeStep);
}

function isCovered(finding: Finding, { thresholds }: Policy): boolean {
  const met = thresholds.filter((threshold) => threshold.isMet && overlaps(threshold, finding));
  return met.some(({ metrics }) => metrics.some(({ covers }) => covers === finding.kind));
}

function isAskedFor(finding: Finding, policy: Policy): boolean {
  const isListed = policy.askedFor?.some(({ kind, row }) => kind === finding.kind && row === finding.row) ?? false;
  return isListed && !flattersLatency(finding, policy);
}

/** Returns the failed and the lost writes that a threshold covers, in the rows in which they began. */
function expectedFailures(policy: Policy, all: readonly Finding[]): Finding[] {
  const originals = all.filter(({ continues }) => continues === undefined);
  const ofWrites = originals.filter(({ kind }) => kind === 'failed_writes' || kind === 'lost_writes');
  return ofWrites.filter((finding) => isCovered(finding, policy));
}

/** The fault that makes a row's writes fail, or loses them, also makes its other requests fail. */
function accompaniesExpectedFailures(finding: Finding, policy: Policy, all: readonly Finding[]): boolean {
  const asked = all.filter((each) => each.kind === 'failed_writes' && isAskedFor(each, policy) && !flattersLatency(finding, policy));
  return [...expectedFailures(policy, all), ...asked].some((each) => overlaps(each, finding));
}

/** A load with planned faults is expected to have failed requests, so they are accepted if the row has any threshold. */
function isExpectedUnderFaults(finding: Finding, policy: Policy): boolean {
  if (!policy.isScenario || !policy.disturbedSteps.includes(finding.step)) return false;
  return !flattersLatency(finding, policy) && policy.thresholds.some((threshold) => overlaps(threshold, finding));
}

/** Returns true if a threshold limits a latency that leaves out these failed requests, and so would look too good. */
function flattersLatency({ kind, step }: Finding, policy: Policy): boolean {
  return limitsLatency(step, 'writes', policy) || (kind === 'failed_reads' && limitsLatency(step, 'reads', policy));
}

function limitsLatency(step: string, requests: Metric['omitsFailed'], { thresholds }: Policy): boolean {
  const metrics = thresholds.filter((threshold) => threshold.step === step).flatMap((threshold) => threshold.metrics);
  return metrics.some(({ isLatency, omitsFailed }) => isLatency && omitsFailed === requests);
}

/**
 * Returns a remark where failed requests were accepted without a threshold on them, and a met threshold is about a metric that leaves them
 * out. For example, `reads_stale==0` counts only the reads that succeeded.
 */
export function omittedFailures({ findings }: Decision, { thresholds }: Policy): Finding[] {
  const acceptedWithoutThreshold = findings.filter(
    ({ accepted_by: rule }) => rule === 'during' || rule === 'first_metric' || rule === 'expected_failures',
  );
  return acceptedWithoutThreshold.flatMap(({ kind, step, row, text }) => {
    const met = thresholds.filter((threshold) => threshold.isMet && overlaps(threshold, { step, row }));
    // `omitsFailed` is `writes` or `reads`, and the finding is of the kind `failed_writes` or `failed_reads`.
    const metric = met.flatMap(({ metrics }) => metrics).find(({ omitsFailed }) => kind === `failed_${omitsFailed}`);
    return metric === undefined ? [] : [findingAt({ step, row }, 'unchecked', `${text}, and \`${metric.names[0]}\` leaves them out`)];
  });
}
