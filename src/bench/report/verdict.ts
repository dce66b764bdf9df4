/**
 * Words the stored verdict of a run and its findings. Nothing is decided here.
 *
 * An expectation is *stated* if the user wrote it, unlike the own check of a step. The *deciding* findings are those of the worst kind that
 * the user has not accepted.
 */
import { hasLateCrash } from '../analysis/late-crash.ts';
import { coveringMetric } from '../analysis/metrics/row-metrics.ts';
import type { RunResult } from '../analysis/schemas/result-schema.ts';
import { decidingFindings } from '../analysis/verdict/decide.ts';
import { describeFinding, type Finding, WHOLE_RUN } from '../analysis/verdict/finding.ts';
import { slowMachineClause } from '../analysis/verdict/run-verdict.ts';
import { describeMet, statedExpectations } from '../analysis/verdict/step-checks.ts';
import { isScenario } from './classify.ts';
import type { Block, Headline, TonedLine } from './document.ts';
import { countMissed, missedExpectations } from './expectations.ts';
import { CAVEAT_MARK } from './tables/table.ts';

export const VERDICT_TONES = {
  ok: 'good',
  violation: 'bad',
  failed: 'bad',
  threshold: 'bad',
  inconclusive: 'doubtful',
  interrupted: 'doubtful',
} as const;

export function verdictLine(result: RunResult): TonedLine {
  const line = { text: withVerdict(result.verdict, reasonWithRemarks(result)), tone: VERDICT_TONES[result.verdict] };
  const advice = expectAdvice(result);
  return advice === null ? line : { ...line, text: `${line.text}; ${advice}`, onPage: line.text };
}

/** Returns a line like `ok: …`. The verdict `threshold` is shown as "not as expected", because scenario files speak of expectations. */
export function withVerdict(verdict: RunResult['verdict'], reason: string): string {
  return `${verdict === 'threshold' ? 'not as expected' : verdict}: ${reason}`;
}

function reasonWithRemarks(result: RunResult): string {
  const reason = shownReason(result);
  if (result.verdict === 'ok') return `${reason}${lossClause(result)}`;
  return result.verdict === 'inconclusive' ? expectationsClause(result) + reason : reason;
}

/** Returns what the verdict `ok` adds if no write was lost. The number of lost writes is in the headline. */
export function lossClause(result: RunResult): string {
  const { lost_writes: total } = result;
  if (hasLateCrash(result)) return '';
  // `is_undisturbed` says that the leader was not killed, restarted or replaced after a write, so that no write was at risk.
  return total?.is_exact && total.lost === 0 && !total.is_undisturbed ? '; no acknowledged write was lost' : '';
}

/** Says that the expectations are met, before the reason why the run is inconclusive. */
function expectationsClause(result: RunResult): string {
  // The expectation of `chaos`, that the replicas become equal, is built in, and is not a threshold of the user.
  const stated = result.chaos === null ? statedExpectations(result) : [];
  return stated.length > 0 && stated.every(({ is_met: isMet }) => isMet) ? `${describeMet(stated.length)}, but ` : '';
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
  const missed = missedExpectations(result);
  switch (deciding[0]?.kind) {
    case 'missed_threshold': {
      const certain = missed.filter((each) => !each.is_inconclusive);
      return countMissed(certain, result);
    }
    case 'slow_machine':
      return countMissed(missed, result) + (missed.map(slowMachineClause)[0] ?? '');
    case 'unreliable_mean': {
      const next = isScenario(result) ? '; to accept that, add `accept_inconclusive: true`' : '';
      return `the latencies that are marked ${CAVEAT_MARK} are not reliable${next}`;
    }
    case 'failed_writes':
      return hasFailureCodes(result) ? 'writes failed; the reason is below the latency table' : result.reason;
    default:
      return result.reason;
  }
}

/** Returns null unless a threshold of the scenario could accept the deciding findings. */
function expectAdvice(result: RunResult): string | null {
  const deciding = decidingFindings(result.findings ?? []);
  const canBeExpected = isScenario(result) && deciding[0] !== undefined && coveringMetric(deciding[0].kind) !== undefined;
  return canBeExpected ? `to expect that, add\n  ${expectLine(result, deciding)}` : null;
}

/** Returns the line of a scenario file that covers these findings, which are of one kind. */
function expectLine({ sweeps }: RunResult, findings: readonly Finding[]): string {
  const steps = new Set(findings.map(({ step }) => step));
  // Each row of a sweep is a step of its own. If all have a finding, the name of the sweep selects them.
  const wholeSweeps = sweeps.filter(({ results }) => results.every(({ row }) => steps.has(row)));
  const entries = findings.map(({ kind, step }) => {
    // Only lost writes have a finding of the whole run that a threshold can cover.
    if (step === '') return `${WHOLE_RUN}: [lost_total>0]`;
    const selector = wholeSweeps.find(({ results }) => results.some(({ row }) => row === step))?.name ?? step;
    const key = /^[\w .=-]+$/.test(selector) ? selector : JSON.stringify(selector);
    return `${key}: [${coveringMetric(kind)?.names[0]}>0]`;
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
