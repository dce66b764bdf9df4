/**
 * The headline of a scenario: its failure, or else the claim of its file, or else how its measurements differ. Lost writes and outages
 * are named in each case.
 */

import { count } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import type { ReportedMetricName } from '../../analysis/metrics/reported-metrics.ts';
import { hasOnlyReads } from '../../analysis/rows/row-values.ts';
import { type Headline, headlineFrom } from '../document.ts';
import { explainConclusion } from '../explain/latency.ts';
import { explainUnreplicated } from '../explain/load.ts';
import { explainSlowFollower } from '../explain/recommendation.ts';
import { areSteady, findLoadExperiments, isQuorumSweep, type LoadExperiment } from '../loads/experiments.ts';
import { distinctSweeps, type LabelledLoad } from '../loads/labels.ts';
import { explainUnknownLosses, lossSentences } from '../loads/losses.ts';
import { failureSentences, mayShowClaim } from '../loads/verdict.ts';
import { isSwept } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { explainExperiment, explainMetric } from './comparisons.ts';
import { chooseMetrics, findWorst, showsFailedRequests } from './named-metrics.ts';
import { explainOutages } from './outages.ts';

type LabelledLoads = readonly LabelledLoad[];

/** @param focus the experiment whose measurements it compares; null if nothing was measured */
export function scenarioHeadline(result: Run, loads: LabelledLoads, focus: LoadExperiment | null): Headline {
  const { shows, verdict } = result;
  const failures = failureSentences(result);
  if (failures.length > 0)
    return { ...headlineFrom([...failures, ...explainLossesAndOutages(result, loads)]), isBad: verdict !== 'interrupted' };
  if (shows !== undefined && mayShowClaim(result)) return headlineFrom(withClaim(shows, result, loads));
  const results = [...explainLossesAndOutages(result, loads), ...explainFocus(focus, loads)];
  if (results.length === 0) return headlineFrom(explainSteps(result));
  return headlineFrom([...results, ...explainUnreplicated(loads.flatMap(({ rows }) => rows))]);
}

/** Returns the sentences about lost writes and outages. */
export function explainLossesAndOutages(result: Run, loads: LabelledLoads): string[] {
  const losses = lossSentences(result, loads);
  const unknownLosses = explainUnknownLosses(result, loads);
  const outages = explainOutages(loads);
  // The first sentence becomes the headline. Unless a loss is proven, an outage matters more than the remark that losses are unknown.
  return losses.length > 0 ? [...losses, ...unknownLosses, ...outages] : [...outages, ...unknownLosses];
}

/** Returns the sentences of a headline that states the claim of the file (`shows`). Only lost writes come before the claim. */
function withClaim(claim: string, result: Run, loads: LabelledLoads): string[] {
  return [...lossSentences(result, loads), claim, ...explainOutages(loads), ...explainUnknownLosses(result, loads)];
}

function explainFocus(focus: LoadExperiment | null, all: LabelledLoads): string[] {
  if (focus === null) return [];
  return isLikeBench(focus) ? explainQuorumSweep(focus.loads, all) : explainExperiment(focus);
}

/** Returns the metrics whose values the headline gives about this experiment. */
export function namedMetricNames(experiment: LoadExperiment): ReportedMetricName[] {
  if (isLikeBench(experiment)) return ['latency'];
  return chooseMetrics(experiment).map(({ name }) => name);
}

/**
 * Returns true for a steady sweep of the quorum without failures. It gets the sentences of `bench`, which compare the latencies with those
 * that the delays predict.
 */
function isLikeBench(experiment: LoadExperiment): boolean {
  return isQuorumSweep(experiment.loads) && areSteady(experiment.loads) && !chooseMetrics(experiment).some(showsFailedRequests);
}

/** Returns the sentences that `bench` would print. `loads` are those of this sweep, and `all` those of the whole run. */
function explainQuorumSweep(loads: LabelledLoads, all: LabelledLoads): string[] {
  const [first] = loads;
  if (first === undefined) return [];
  const { sweep } = first;
  const isOnlySweep = distinctSweeps(all).filter(isSwept).length === 1;
  // The conclusion may advise more writes. A scenario file sets them with a field, and not with the option `--writes`.
  const sampleOption = '`writes`';
  const conclusion = explainConclusion(analyseSweep(sweep), sampleOption, isOnlySweep ? null : sweep.step);
  return explainOnlyReads(loads) ?? [...conclusion, ...explainSlowFollower(sweep.answer), ...explainStaleReads(loads)];
}

/** Returns a sentence if a read of a load was stale. */
export function explainStaleReads(loads: LabelledLoads): string[] {
  return explainWorst('stale', loads);
}

/** Returns the result of a run whose loads made no write; null for any other run. */
export function explainOnlyReads(loads: LabelledLoads): string[] | null {
  if (loads.length === 0 || !loads.every(({ rows }) => rows.every(hasOnlyReads))) return null;
  const experiments = findLoadExperiments(loads);
  const stalest = findWorst('stale', experiments) ?? experiments[0];
  const staleReads = stalest === undefined ? [] : explainMetric('stale', stalest);
  return [...explainWorst('failedReads', loads), ...explainWorst('readLatency', loads), ...staleReads];
}

/** Returns the sentences about the experiment with the greatest value of a metric; none if no value is above 0. */
function explainWorst(name: ReportedMetricName, loads: LabelledLoads): string[] {
  const worst = findWorst(name, findLoadExperiments(loads));
  return worst === undefined ? [] : explainMetric(name, worst);
}

/** Returns the headline of a scenario without measurements: how many `get` steps missed a write, or else that the scenario ended. */
function explainSteps({ steps }: Run): string[] {
  const reads = steps.filter(({ kind, status }) => kind === 'get' && status !== 'skipped');
  // A `get` step has a `contradiction` if its response contradicts an acknowledged write.
  const missing = reads.filter(({ contradiction }) => contradiction !== undefined);
  if (missing.length > 0) return [`${missing.length} of ${count(reads.length, 'read')} missed an acknowledged write.`];
  return steps.length === 0 ? [] : ['The scenario ran to its end.'];
}
