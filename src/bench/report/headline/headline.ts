/**
 * The headline of a run with loads. It states facts in a fixed order: the failure, the lost writes, the claim of the file, and then the
 * first metric that the file names. If it names none, these follow instead: the outages, the latency of each steady sweep of the quorum,
 * and the failed and stale requests. A step in which several parameters vary gets only the extremes of the first metric, unless the claim
 * is shown.
 */

import { hasCaughtUp } from '../../../cluster/model/replica-diff.ts';
import { count } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import { readMetric } from '../../analysis/metrics/row-metric.ts';
import { findRowMetric, rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { isCompared } from '../../analysis/rows/row-values.ts';
import type { BenchResult, ParityColumn } from '../../analysis/schemas/result-schema.ts';
import { isScenario } from '../classify.ts';
import { type Headline, headlineFrom } from '../document.ts';
import { explainConclusion } from '../explain/latency.ts';
import { explainSlowFollower } from '../explain/recommendation.ts';
import { explainSteps } from '../explain/run.ts';
import { hasWrites } from '../loads/exposure.ts';
import { distinctSweeps, inStep, isSteady, type LabelledLoad, labelledLoads, whereClause } from '../loads/labels.ts';
import { wholeMeasurement } from '../loads/load-measurements.ts';
import { explainUnknownLosses, lossSentences } from '../loads/losses.ts';
import { crossedSteps, whereAmong, withoutCrossedSteps } from '../loads/matrix.ts';
import { explainCrossedStaleSteps, explainStaleSteps } from '../loads/stale-reads.ts';
import { failureSentences, mayShowClaim } from '../loads/verdict.ts';
import { hasCurve } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { explainExtremes, explainMetric } from './by-row.ts';
import { explainOutages } from './outages.ts';
import { explainNoFailures, explainRequests, valuesOfLoads } from './requests.ts';

type LabelledLoads = readonly LabelledLoad[];

/** The tables have the earlier ones. */
const MAX_PARITY_STEPS = 3;

export function loadsHeadline(run: Run): Headline {
  const crossed = crossedSteps(labelledLoads(run));
  const loads = withoutCrossedSteps(labelledLoads(run));
  const failures = failureOf(run);
  const claim = failures.length === 0 && run.shows !== undefined && mayShowClaim(run) ? [run.shows] : [];
  const losses = lossSentences(run, loads);
  const [first] = run.metrics ?? [];
  const results =
    first === undefined
      ? [
          ...explainOutages(loads, run.marks),
          ...explainUnknownLosses(run, loads),
          ...explainQuorumSweeps(run, loads),
          ...explainRequests(run, loads),
        ]
      : explainFirstMetric(first, run, loads, losses.length > 0);
  const extremes = claim.length > 0 ? [] : [...explainCrossedLoads(first ?? 'mean', crossed), ...explainCrossedStaleSteps(run, first)];
  const facts = [...failures, ...losses, ...claim, ...extremes, ...results];
  const headline = headlineFrom(facts.length > 0 ? facts : explainUneventfulRun(run));
  return failures.length === 0 ? headline : { ...headline, isBad: run.verdict !== 'interrupted' };
}

function explainCrossedLoads(name: string, steps: readonly LabelledLoads[]): string[] {
  return steps.flatMap((loads) => {
    const metric = findRowMetric(name === 'mean' && !loads.some(hasWrites) ? 'reads_mean' : name);
    if (metric === undefined) return [];
    const values = loads.map((load) => ({ where: whereAmong(loads, load), found: readMetric(metric, wholeMeasurement(load)) }));
    return explainExtremes(metric, inStep(loads), values);
  });
}

/** For a benchmark of one engine, the verdict says why it failed. */
function failureOf(run: Run): readonly string[] {
  if (isScenario(run)) return failureSentences(run);
  return run.compares_engines ? explainSteps(run) : [];
}

export function explainLossesAndOutages(run: Run): string[] {
  const loads = withoutCrossedSteps(labelledLoads(run));
  return [...lossSentences(run, loads), ...explainOutages(loads, run.marks), ...explainUnknownLosses(run, loads)];
}

/** The lost writes, and the mean in a steady sweep of the quorum, have their own sentences. */
function explainFirstMetric(name: string, run: Run, loads: LabelledLoads, hasLosses: boolean): string[] {
  const metric = findRowMetric(name);
  const ofSteps = explainStaleSteps(run, name);
  if (metric === undefined || (metric === rowMetric('lost') && hasLosses)) return ofSteps;
  if (metric !== rowMetric('mean')) return [...explainMetric(metric, valuesOfLoads(metric, loads)), ...ofSteps];
  const sweeps = steadyQuorumSweeps(run, loads);
  const others = loads.filter(({ sweep }) => !sweeps.includes(sweep));
  return [...explainQuorumSweeps(run, loads), ...explainMetric(metric, valuesOfLoads(metric, others))];
}

function steadyQuorumSweeps(run: Run, loads: LabelledLoads): BenchResult[] {
  return distinctSweeps(loads).filter((sweep) => {
    const ofSweep = loads.filter((load) => load.sweep === sweep);
    if (sweep.sweep.parameter !== 'quorum' || !ofSweep.some(hasWrites)) return false;
    // A benchmark is a sweep even with one quorum, and plans no event.
    return !isScenario(run) || (hasCurve(sweep) && ofSweep.every(isSteady));
  });
}

function explainQuorumSweeps(run: Run, loads: LabelledLoads): string[] {
  const sweeps = steadyQuorumSweeps(run, loads);
  const hasSeveralSteps = new Set(sweeps.map(({ step }) => step)).size > 1;
  const placeOf = ({ name, step, sweep }: BenchResult): string =>
    run.compares_engines ? `on ${name}` : whereClause({ step: hasSeveralSteps ? step : '', swept: sweep.fixed ?? {} }).trim();
  // A conclusion may advise more writes, which a scenario file sets with a field.
  const sampleOption = isScenario(run) ? '`writes`' : '--writes';
  return sweeps.flatMap((sweep) => [
    ...explainConclusion(analyseSweep(sweep), sampleOption, placeOf(sweep)),
    ...explainSlowFollower(sweep.answer),
  ]);
}

/** Returns the results of the `parity` steps, or else that no request failed. */
function explainUneventfulRun(run: Run): string[] {
  // The moment `looked` marks a comparison that a `parity` step has made.
  const comparisons = run.parity.filter(({ moment, rows }) => moment === 'looked' && rows.length > 0);
  if (comparisons.length > 0) return comparisons.slice(-MAX_PARITY_STEPS).map(describeParity);
  const requests = explainNoFailures(run);
  return requests.length === 0 && isScenario(run) && run.steps.length > 0 ? ['The scenario ran to its end.'] : requests;
}

function describeParity({ step, rows }: ParityColumn): string {
  const matching = rows.filter(hasCaughtUp).length;
  const others = rows.filter((row) => !isCompared(row)).length;
  const doubt = others === 0 ? '' : `, and ${others} could not be compared`;
  return `At step "${step}", ${matching} of ${count(rows.length, 'follower')} matched the leader${doubt}.`;
}
