/** The sentences of a headline that a series words differently, because its runs can disagree. Each says in how many runs it holds. */
import { count, list } from '../../../lib/text.ts';
import { hasLateCrash } from '../../analysis/late-crash.ts';
import { allLostOf, type Run } from '../../analysis/loads.ts';
import { readMetric } from '../../analysis/metrics/row-metric.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { INTERRUPTED, type LossCount } from '../../analysis/schemas/result-schema.ts';
import { checkingStepOf } from '../../analysis/verdict/step-checks.ts';
import { isScenario } from '../classify.ts';
import { missedExpectations } from '../expectations.ts';
import { lostText } from '../format.ts';
import { inStep, isOneOfRows, type LabelledLoad } from '../loads/labels.ts';
import { wholeMeasurement } from '../loads/load-measurements.ts';
import { crossedSteps, withoutCrossedSteps } from '../loads/matrix.ts';
import { withMarks } from '../metric-text.ts';
import { explainMetric, explainRange } from './by-row.ts';
import { valuesOfLoads } from './requests.ts';
import type { Sentence } from './sentence.ts';

/** Returns words like `2 of 5 runs`. */
export function someRuns(some: number, all: number): string {
  return `${some} of ${count(all, 'run')}`;
}

export function failuresOfRuns(runs: readonly Run[]): Sentence[] {
  // After an error, expectations are missed only because they have no values.
  const missed = runs.map((run) =>
    missedExpectations(run).filter((each) => run.verdict !== 'failed' && !each.is_inconclusive && checkingStepOf(each, run) === null),
  );
  const thresholds = [...new Set(missed.flat().map(({ threshold }) => threshold))].sort();
  const missing = someRuns(missed.filter(({ length }) => length > 0).length, runs.length);
  const failing = runs.filter(({ steps }) => steps.some(({ status, detail }) => status === 'failed' && detail !== INTERRUPTED)).length;
  const text = `${thresholds.length === 1 ? 'Expectation' : 'Expectations'} not met in ${missing}: ${list(thresholds)}.`;
  return [
    ...(thresholds.length === 0 ? [] : [{ text, repeats: 'expectations' } as const]),
    ...(failing === 0 ? [] : [`A step failed in ${someRuns(failing, runs.length)}.`]),
  ];
}

/** Returns nothing only if no run has lost a write, or leaves that open. */
export function lossesOfRuns(runs: readonly Run[]): string[] {
  const counts = runs.map(lostInRun);
  const lost = counts.reduce((sum, each) => sum + each.lost, 0);
  const losing = counts.filter((each) => each.lost > 0).length;
  const unknown = counts.filter((each) => each.lost === 0 && !each.is_exact).length;
  if (lost === 0)
    return unknown === 0 ? [] : [`${someRuns(unknown, runs.length)} ${unknown === 1 ? 'does' : 'do'} not show whether writes were lost.`];
  const total = withMarks(lostText({ lost, is_exact: counts.every((each) => each.is_exact) }), { isUnreliable: runs.some(hasLateCrash) });
  const ofAll = `Acknowledged writes were lost in ${unknown === 0 ? '' : 'at least '}${someRuns(losing, runs.length)}, ${total} in all.`;
  return [ofAll, ...lossesAfterSweeps(runs)];
}

/** The rows of a sweep are compared by what each has lost itself, so the table lacks these writes. */
function lossesAfterSweeps(runs: readonly Run[]): string[] {
  const rows = runs.flatMap(({ loads }) => loads.filter(isOneOfRows)).map(({ lastRow }) => lastRow);
  const counts = rows.flatMap((row) => row.lost_writes?.later ?? []);
  const total = { lost: counts.reduce((sum, each) => sum + each.lost, 0), is_exact: counts.every((each) => each.is_exact) };
  const text = withMarks(lostText(total), { isUnreliable: rows.some((row) => row.late_crash) });
  return total.lost === 0 ? [] : [`Lost after the sweep, and counted in none of its rows: ${text}.`];
}

/** A benchmark counts only by row. A scenario without a total has ended early, so its other steps may have lost writes, too. */
function lostInRun(run: Run): LossCount {
  if (run.lost_writes !== undefined) return run.lost_writes;
  const ofRows = run.loads.flatMap(({ lastRow }) => allLostOf(lastRow) ?? []);
  const lost = ofRows.reduce((sum, each) => sum + each.lost, 0);
  return { lost, is_exact: ofRows.every((each) => each.is_exact) && (lost === 0 || !isScenario(run)) };
}

/** Gives the longest time without a successful write, for the loads that had an outage in any run. */
export function outagesOfRuns(loads: readonly LabelledLoad[]): string[] {
  const gap = rowMetric('gap');
  const hadOutage = ({ runs = [] }: LabelledLoad): boolean => runs.some(({ timeline }) => timeline?.outages.length);
  const ranges = crossedSteps(loads).flatMap((ofStep) => {
    const values = ofStep.map((load) => readMetric(gap, wholeMeasurement(load)));
    return ofStep.some(hadOutage) ? explainRange(gap, inStep(ofStep), values) : [];
  });
  return [...explainMetric(gap, valuesOfLoads(gap, withoutCrossedSteps(loads).filter(hadOutage))), ...ranges];
}
