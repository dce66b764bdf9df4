/**
 * Chooses the experiment and the metrics that the headline is about. The first plot and the optional columns show the same ones.
 *
 * `hasBadValue` is true if a metric that counts something bad, such as failed writes, is above 0.
 */

import {
  REPORTED_METRIC_NAMES,
  REPORTED_METRICS,
  type ReportedMetricName,
  readMetricValues,
} from '../../analysis/metrics/reported-metrics.ts';
import { areSteady, hiddenPhases, type LoadExperiment } from '../loads/experiments.ts';
import { lostInAllSteps } from '../loads/losses.ts';
import { type ComparedMetric, compareMeasurements, isUnendedOutage, notableMetrics } from '../loads/notable-metrics.ts';
import type { PlacedMeasurement } from '../loads/placed-measurement.ts';
import { isSwept } from '../sweep.ts';
import { findDifferences, type ParallelDifferences } from './differences.ts';

export interface NamedMetric extends ComparedMetric<PlacedMeasurement> {
  /** The headline has a sentence for each of these. Without any, it has one sentence that gives the values. */
  readonly differences: readonly ParallelDifferences[];
  /** The rows or phases from which its values come. */
  readonly measurements: readonly PlacedMeasurement[];
}

/** Besides failed requests and stale reads, a headline names at most this many metrics that differ. */
const MAX_DIFFERING = 2;
const MAX_METRICS = 3;
/** A metric can differ with several variables, and then needs a comparison for each. */
const MAX_COMPARISONS = 4;

/** Returns failed requests and stale reads, then the metrics that differ, and then those that do not. */
export function chooseMetrics(experiment: LoadExperiment): NamedMetric[] {
  const notable = notableMetrics(experiment.measurements);
  // Lost writes and outages have their own sentences, which cover the whole run.
  const comparable = notable.filter((metric) => metric.name !== 'lost' && metric.name !== 'outage' && !isElapsedTime(metric));
  const metrics = comparable.map((metric) => nameMetric(metric, experiment));
  const failedOrStale = metrics.filter(({ hasBadValue }) => hasBadValue);
  const differing = metrics.filter(({ hasBadValue, differences }) => !hasBadValue && differences.length > 0);
  const unchanged = metrics.filter(({ hasBadValue, differences }) => !hasBadValue && differences.length === 0);
  // A latency leaves out failed requests, so beside failures or an outage, a steady latency would reassure falsely. Stale reads and lost
  // writes did succeed, so the latency includes them, and is still named.
  const shownUnchanged = notable.some(showsFailedRequests) ? [] : unchanged;
  return limitComparisons([...failedOrStale, ...differing.slice(0, MAX_DIFFERING), ...shownUnchanged].slice(0, MAX_METRICS));
}

/**
 * Finds how a metric differs. The rows of a long sweep can be equal although each of them changes on the way, so the metric is then taken
 * from their phases.
 */
export function nameMetric(metric: ComparedMetric<PlacedMeasurement>, experiment: LoadExperiment): NamedMetric {
  const { name } = metric;
  const { measurements } = experiment;
  const ofRows = { ...metric, measurements, differences: findDifferences(name, measurements) };
  if (ofRows.differences.length > 0) return ofRows;
  const phases = hiddenPhases(experiment);
  const ofPhases = compareMeasurements(name, phases);
  return ofPhases.isDiffering ? { ...ofPhases, measurements: phases, differences: findDifferences(name, phases) } : ofRows;
}

function limitComparisons(metrics: readonly NamedMetric[]): NamedMetric[] {
  const kept: NamedMetric[] = [];
  let comparisons = 0;
  for (const metric of metrics) {
    comparisons += Math.max(1, metric.differences.length);
    if (comparisons > MAX_COMPARISONS && kept.length > 0) break;
    kept.push(metric);
  }
  return kept;
}

/** Returns true if requests failed, or if writes had an outage. */
export function showsFailedRequests({ name, hasBadValue }: ComparedMetric<PlacedMeasurement>): boolean {
  return hasBadValue && name !== 'stale' && name !== 'lost';
}

/**
 * Returns true for the lag if a follower was down or cut off (`away`). Such a lag only says how much time has passed. The table has it,
 * with a note.
 */
function isElapsedTime({ name, values }: ComparedMetric<PlacedMeasurement>): boolean {
  return name === 'lag' && values.some(({ measurement }) => measurement.lag?.away !== undefined);
}

/**
 * Returns the experiment with the gravest problem: an outage that did not end, then lost writes, and then any other metric that clients
 * suffer from. Without a problem, it returns the first experiment in which a metric differs. Null if nothing was measured.
 */
export function chooseExperiment(experiments: readonly LoadExperiment[]): LoadExperiment | null {
  const withProblem = findGravestProblem(experiments);
  if (withProblem !== undefined) return withProblem;
  const candidates = experiments.toSorted((a, b) => rankByDesign(a) - rankByDesign(b));
  const differing = candidates.find((each) => chooseMetrics(each).some(({ differences }) => differences.length > 0));
  return differing ?? candidates[0] ?? null;
}

function findGravestProblem(experiments: readonly LoadExperiment[]): LoadExperiment | undefined {
  const withUnendedOutage = experiments.find(({ measurements }) =>
    readMetricValues(REPORTED_METRICS.outage, measurements).some(isUnendedOutage),
  );
  const withLoss = experiments.find(({ loads }) => loads.some(({ lastRow }) => lostInAllSteps(lastRow)?.lost));
  // The metrics are listed with the gravest failure first.
  const failureMetrics = REPORTED_METRIC_NAMES.filter((name) => REPORTED_METRICS[name].isClientFailure);
  const withOtherProblems = failureMetrics.flatMap((name) => findWorst(name, experiments) ?? []);
  return withUnendedOutage ?? withLoss ?? withOtherProblems[0];
}

/** Returns the experiment that has the greatest value of a metric; undefined if none has a value above 0. */
export function findWorst(name: ReportedMetricName, experiments: readonly LoadExperiment[]): LoadExperiment | undefined {
  const metric = REPORTED_METRICS[name];
  let worst: LoadExperiment | undefined;
  let greatest = 0;
  for (const experiment of experiments) {
    // A redundant metric only repeats another one here, as failed writes do in a load with an outage.
    if (metric.isRedundant?.(experiment.measurements)) continue;
    const highest = Math.max(0, ...readMetricValues(metric, experiment.measurements).map(({ value }) => value));
    if (highest > greatest) {
      worst = experiment;
      greatest = highest;
    }
  }
  return worst;
}

/**
 * Returns 0 for the kind of experiment that a scenario is most likely about, and higher numbers for the others. The order is: a sweep,
 * loads with events, several single loads, a `stale-reads` step, and a lone load, which usually only prepares another step.
 */
function rankByDesign({ loads }: LoadExperiment): number {
  if (loads.some(({ sweep }) => isSwept(sweep))) return 0;
  if (!areSteady(loads)) return 1;
  if (loads.length > 1) return 2;
  const isStaleReadsStep = loads.length === 0;
  return isStaleReadsStep ? 3 : 4;
}
