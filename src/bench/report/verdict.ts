/**
 * Words the stored verdict of a run and its findings. Nothing is decided here.
 *
 * An expectation is *stated* if the user wrote it, unlike the own check of a step. The *deciding* findings are those of the worst kind that
 * the user has not accepted.
 */
import { count, list } from '../../lib/text.ts';
import { type Load, withLoads } from '../analysis/loads.ts';
import { ROW_METRICS } from '../analysis/metrics/row-metrics.ts';
import type { ExpectationResult, RunResult } from '../analysis/schemas/result-schema.ts';
import { decidingFindings } from '../analysis/verdict/decide.ts';
import { describeFinding, type Finding, WHOLE_RUN } from '../analysis/verdict/finding.ts';
import { resolveThreshold } from '../analysis/verdict/run-verdict.ts';
import { describeMet, statedExpectations } from '../analysis/verdict/step-checks.ts';
import type { Block, Headline, TonedLine } from './document.ts';
import { CAVEAT_MARK } from './tables/table.ts';

const MAX_NAMED_THRESHOLDS = 3;

export const VERDICT_TONES = {
  ok: 'good',
  violation: 'bad',
  failed: 'bad',
  threshold: 'bad',
  inconclusive: 'doubtful',
  interrupted: 'doubtful',
} as const;

export function verdictLine(result: RunResult): TonedLine {
  const { verdict } = result;
  const isDoubtfulSuccess = verdict === 'ok' && unexpectedLosses(result) > 0;
  return { text: withVerdict(verdict, reasonWithRemarks(result)), tone: isDoubtfulSuccess ? 'doubtful' : VERDICT_TONES[verdict] };
}

/** Returns a line like `ok: …`. The verdict `threshold` is shown as "not as expected", because scenario files speak of expectations. */
export function withVerdict(verdict: RunResult['verdict'], reason: string): string {
  return `${verdict === 'threshold' ? 'not as expected' : verdict}: ${reason}`;
}

function reasonWithRemarks(result: RunResult): string {
  const reason = shownReason(result);
  if (result.verdict === 'ok') return `${reason}${lossClause(result)}`;
  if (result.verdict !== 'inconclusive') return reason;
  const omission = uncountedLossWarning(result);
  return expectationsClause(result) + (omission === null ? reason : `${reason}\n${omission}`);
}

/** Returns the loads that have a met threshold on `lost`. */
function loadsWithMetLostThreshold(result: RunResult): Load[] {
  const run = withLoads(result);
  const met = run.expectations.map((each) => resolveThreshold(each, run)).filter(({ isMet }) => isMet);
  const onLost = met.filter(({ metrics }) => metrics.some(({ covers }) => covers === 'lost_writes'));
  return run.loads.filter(({ name }) => onLost.some(({ step }) => step === name));
}

/**
 * Returns the number of lost writes that the scenario file does not expect. A file expects a loss with `lost_total`, with `lost` for the
 * load that has counted it, or with a `get` that expects it.
 */
function unexpectedLosses(result: RunResult): number {
  const isOfLostWrite = (name: string): boolean =>
    result.steps.some(({ step, contradiction }) => step === name && (contradiction === 'lost' || contradiction === 'lost_delete'));
  // A threshold on all steps, such as one on `lost_total`, is stored with the step `WHOLE_RUN`.
  const coversAllLosses = statedExpectations(result).some(({ step }) => step === WHOLE_RUN || isOfLostWrite(step));
  if (coversAllLosses) return 0;
  const covered = loadsWithMetLostThreshold(result).reduce((sum, { lastRow }) => sum + (lastRow.lost ?? 0), 0);
  return Math.max(0, (result.lost_writes?.lost ?? 0) - covered);
}

/**
 * The threshold `lost` counts only the writes that a load lost while it ran. So `lost==0` can be met although a later step lost 20 of them.
 * Returns a warning in that case, and otherwise null.
 */
function uncountedLossWarning(result: RunResult): string | null {
  const lost = unexpectedLosses(result);
  if (lost === 0 || loadsWithMetLostThreshold(result).length === 0) return null;
  return `\`lost\` leaves out ${count(lost, 'lost write')}; to check all steps, add\n  expect: { all: [lost_total==0] }`;
}

/** Returns what the verdict `ok` adds about lost writes. Their number is in the headline. */
function lossClause(result: RunResult): string {
  const omission = uncountedLossWarning(result);
  if (omission !== null) return `, but ${omission}`;
  if (unexpectedLosses(result) > 0) return '; lost writes do not fail this run';
  const { lost_writes: total } = result;
  // `is_undisturbed` says that the leader was not killed, restarted or replaced after a write, so that no write was at risk.
  return total?.is_exact && total.lost === 0 && !total.is_undisturbed ? '; no acknowledged write was lost' : '';
}

/** Says whether the expectations are met, before the reason why the run is inconclusive. */
function expectationsClause(result: RunResult): string {
  // The expectation of `chaos`, that the replicas become equal, is built in, and is not a threshold of the user.
  const stated = result.chaos === null ? statedExpectations(result) : [];
  const missed = stated.filter(({ is_met: isMet }) => !isMet);
  if (stated.length === 0) return '';
  return missed.length === 0 ? `${describeMet(stated.length)}, but ` : `${describeMissed(missed)}: `;
}

/** Names each threshold once, even if several rows have missed it. */
function describeMissed(missed: readonly ExpectationResult[]): string {
  const thresholds = [...new Set(missed.map(({ threshold }) => threshold))];
  if (thresholds.length > MAX_NAMED_THRESHOLDS) return `${thresholds.length} different expectations are not met`;
  return `${list(thresholds)} ${thresholds.length === 1 ? 'is' : 'are'} not met`;
}

/** Names the missed expectations, and counts the steps whose built-in check failed, such as a `get` with an unexpected response. */
function describeFailures(result: RunResult): string {
  const stated = statedExpectations(result);
  const missed = result.expectations.filter((each) => !each.is_met && !each.is_inconclusive);
  const missedStated = missed.filter((each) => stated.includes(each));
  const failedSteps = missed.length - missedStated.length;
  const ofExpectations = missedStated.length > 0 ? [describeMissed(missedStated)] : [];
  const ofSteps = failedSteps > 0 ? [`${count(failedSteps, 'step')} failed`] : [];
  return [...ofExpectations, ...ofSteps].join(', and ');
}

export function violationHeadline(reason: string): Headline {
  return { text: `Violation: ${reason}.`, reason: '', isBad: true };
}

/** Returns null for a run that is `ok` and has no finding. */
export function loadVerdict(result: RunResult): TonedLine | null {
  const { verdict, findings = [] } = result;
  return verdict === 'ok' && findings.length === 0 ? null : verdictLine(result);
}

/** Returns true for a benchmark of a cluster whose rows have the error codes of their failed writes. */
function hasFailureCodes({ kind, database, lab, sweeps }: RunResult): boolean {
  const isOfCluster = kind === 'bench' && database === undefined && lab === undefined;
  return isOfCluster && sweeps.some(({ results }) => results.some(({ errors = {} }) => Object.keys(errors).length > 0));
}

/** Missed thresholds, unreliable means and the failed writes of a benchmark are only counted, because the report lists them above. */
function shownReason(result: RunResult): string {
  const deciding = decidingFindings(result.findings ?? []);
  // A comparison of engines is stored with the kind of a scenario, `run`.
  const isScenario = result.kind === 'run' && !result.compares_engines;
  switch (deciding[0]?.kind) {
    case 'missed_threshold':
      return describeFailures(result);
    case 'unreliable_mean': {
      const next = isScenario ? 'to accept that, add `accept_inconclusive: true`' : 'the reason is below the latency table';
      return `the latencies that are marked ${CAVEAT_MARK} are not reliable; ${next}`;
    }
    case 'failed_writes':
      if (isScenario) return reasonWithExpectLine(result, deciding);
      return hasFailureCodes(result) ? 'writes failed; the reason is below the latency table' : result.reason;
    case 'failed_reads':
      return isScenario ? reasonWithExpectLine(result, deciding) : result.reason;
    default:
      return result.reason;
  }
}

function reasonWithExpectLine(result: RunResult, findings: readonly Finding[]): string {
  return `${result.reason}; to expect that, add\n  ${expectLine(result, findings)}`;
}

/** Returns the line of a scenario file that covers these findings, which are of one kind. */
export function expectLine({ sweeps }: RunResult, findings: readonly Finding[]): string {
  const steps = new Set(findings.map(({ step }) => step));
  // Each row of a sweep is a step of its own. If all have a finding, the name of the sweep selects them.
  const wholeSweeps = sweeps.filter(({ results }) => results.every(({ row }) => steps.has(row)));
  const entries = findings.map(({ kind, step }) => {
    const selector = wholeSweeps.find(({ results }) => results.some(({ row }) => row === step))?.name ?? step;
    const key = /^[\w .=-]+$/.test(selector) ? selector : JSON.stringify(selector);
    const metric = ROW_METRICS.find(({ covers }) => covers === kind);
    return `${key}: [${metric?.names[0]}>0]`;
  });
  return `expect: { ${[...new Set(entries)].join(', ')} }`;
}

/** Returns what the exit code does not cover. Equal lines of several rows are merged. */
export function uncheckedLines({ findings = [], expectations }: RunResult): string[] {
  // A `slow_machine` finding says that a missed threshold was put down to the speed of the machine. It is left out if kvctl was suspended
  // during that row, as by Ctrl-Z, because the suspension is then the reason.
  const wasSuspended = ({ kind, row }: Finding): boolean =>
    kind === 'slow_machine' && expectations.some((each) => each.step === row && each.was_suspended);
  const relevant = findings.filter((finding) => !wasSuspended(finding));
  return [...Map.groupBy(relevant, whatIsUnchecked)].flatMap(([text, [first, ...others]]) => {
    if (text === null || first === undefined) return [];
    const row = others.length === 0 ? first.row : `${first.row} and ${others.length} more`;
    return [describeFinding({ ...first, row, text })];
  });
}

function whatIsUnchecked({ kind, text, accepted_by: rule }: Finding): string | null {
  if (kind === 'unchecked') return text;
  if (kind === 'slow_machine') return 'whether a faster machine would meet the threshold, as `accept_slow_machine` assumes';
  // An unreliable mean has its mark in the table.
  if (rule === 'accept_inconclusive' && kind !== 'unreliable_mean') return `${text} (accepted by \`accept_inconclusive\`)`;
  return null;
}

export function uncheckedBlocks(...results: readonly RunResult[]): Block[] {
  const lines = [...new Set(results.flatMap(uncheckedLines))].map((text): TonedLine => ({ text, tone: 'doubtful' }));
  return lines.length === 0 ? [] : [{ kind: 'list', title: 'Not checked', lines }];
}
