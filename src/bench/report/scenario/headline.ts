/**
 * The headline of a scenario: its failure, or else the claim of its file, or else its gravest harm, or else what differs between its
 * loads (changes.ts). Lost writes are named in each case.
 * A sentence about harm is about one step, because the loads of two steps may differ in everything.
 */

import { capitalised, count } from '../../../lib/text.ts';
import { type Run, totalOf } from '../../analysis/loads.ts';
import { poolReads } from '../../analysis/pool-runs.ts';
import { hasOnlyReads } from '../../analysis/row-figures.ts';
import { type Headline, headlineFrom } from '../document.ts';
import { explainConclusion } from '../explain/latency.ts';
import { explainUnreplicated } from '../explain/load.ts';
import { explainSlowFollower } from '../explain/recommendation.ts';
import { latencyText, ms, staleShare } from '../format.ts';
import { isSwept } from '../sweep.ts';
import { factsOf } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../table.ts';
import { areSteady, comparedLoads, explainChanges, explainOtherChanges, isQuorumSweep } from './changes.ts';
import { type LabelledLoad, type Reading, sweepsOf, whereOf } from './labels.ts';
import { lossSentences } from './losses.ts';
import { staleShares, staleStepFailures } from './stale-reads.ts';
import { failureSentences, hasShownClaim } from './verdict.ts';

export function scenarioHeadline(result: Run, loads: readonly LabelledLoad[]): Headline {
  const { shows, steps, verdict } = result;
  const failures = failureSentences(result);
  const losses = lossSentences(result, loads);
  if (failures.length > 0) return { ...headlineFrom([...failures, ...losses]), isBad: verdict !== 'interrupted' };
  if (shows !== undefined && hasShownClaim(result)) return headlineFrom([...losses, shows]);
  if (losses.length > 0) return headlineFrom([...losses, ...explainUnreplicated(loads.flatMap(({ rows }) => rows))]);
  const compared = comparedLoads(loads);
  const harms = explainHarm(result, loads);
  if (harms.length > 0) return headlineFrom(isQuorumSweep(compared) ? harms : [...harms, ...explainOtherChanges(compared)]);
  const hasStaleLoad = explainStaleReads(loads).length > 0;
  const candidates = [
    hasStaleLoad ? [] : describeWorstStep(STALE_SHARE, staleShares(result)),
    isQuorumSweep(compared) && areSteady(compared) ? explainQuorumSweep(compared, loads) : explainChanges(compared),
    explainContradictions(result),
    steps.length === 0 ? [] : ['The scenario ran to its end.'],
  ];
  return headlineFrom(candidates.find((sentences) => sentences.length > 0) ?? []);
}

const STALE_SHARE = 'the share of stale reads';

/** Returns a sentence if a read of a load was stale. */
export function explainStaleReads(loads: readonly LabelledLoad[]): string[] {
  return describeHarm(STALE_SHARE, loads.flatMap(staleReads));
}

/** Returns the result of a run whose loads made no write; null for any other run. */
export function explainOnlyReads(loads: readonly LabelledLoad[]): string[] | null {
  if (loads.length === 0 || !loads.every(({ rows }) => rows.every(hasOnlyReads))) return null;
  return [
    ...describeHarm('the number of failed reads', loads.flatMap(failedReads)),
    ...describeWorstStep('the mean latency of a read', loads.flatMap(readMeans)),
    ...describeWorstStep(STALE_SHARE, loads.flatMap(staleReads)),
  ];
}

function explainContradictions({ steps }: Run): string[] {
  const reads = steps.filter(({ kind, status }) => kind === 'get' && status !== 'skipped');
  const missing = reads.filter(({ contradiction }) => contradiction !== undefined);
  return missing.length === 0 ? [] : [`${missing.length} of ${count(reads.length, 'read')} missed an acknowledged write.`];
}

/** Names the gravest kind of harm that occurred. */
function explainHarm(result: Run, loads: readonly LabelledLoad[]): string[] {
  // A load without events has no outage, even if all its writes failed.
  const doOutagesCoverFailures = loads.every(({ rows, timeline }) => totalOf(rows, 'fails') === 0 || timeline?.outages.length);
  const harms = [
    ...describeHarm('the longest outage of writes', doOutagesCoverFailures ? loads.flatMap(longestOutage) : []),
    ...describeHarm('the number of failed writes', [...loads.flatMap(failedWrites), ...staleStepFailures(result, 'writes')]),
    ...describeHarm('the number of failed reads', [...loads.flatMap(failedReads), ...staleStepFailures(result, 'reads')]),
  ];
  return [...harms.slice(0, 1), ...explainUnreplicated(loads.flatMap(({ rows }) => rows))];
}

/** `own` are the rows of the sweep. It also says what fresher reads cost, as `bench` does. */
function explainQuorumSweep(own: readonly LabelledLoad[], all: readonly LabelledLoad[]): string[] {
  const { sweep, step } = own[0] as LabelledLoad;
  const [trend, ...limits] = explainConclusion(factsOf(sweep), '`writes`');
  const isOnlySweep = sweepsOf(all).filter(isSwept).length === 1;
  const named = isOnlySweep ? trend : `${trend.slice(0, -1)} (step "${step}").`;
  return explainOnlyReads(own) ?? [named, ...limits, ...explainSlowFollower(sweep.answer), ...explainStaleReads(own)];
}

function describeHarm(subject: string, readings: readonly Reading[]): string[] {
  return readings.some(({ value }) => value > 0) ? describeWorstStep(subject, readings) : [];
}

/** Names the extremes of one figure within the step that has its greatest value, and no cause. Returns nothing without a reading. */
function describeWorstStep(subject: string, readings: readonly Reading[]): string[] {
  const highest = greatestOf(readings);
  if (highest === undefined) return [];
  const own = readings.filter(({ step }) => step === highest.step);
  const [lowest = highest] = own.toSorted((a, b) => a.value - b.value);
  const opening = highest.step === '' ? capitalised(subject) : `In "${highest.step}", ${subject}`;
  if (own.length === 1) return [`${opening} is ${highest.text}${highest.where}.`];
  if (own.every(({ text }) => text === highest.text)) return [`${opening} is ${highest.text} in each of ${own.length} measurements.`];
  return [`${opening} ranges from ${lowest.text}${lowest.where} to ${highest.text}${highest.where}.`];
}

function greatestOf(readings: readonly Reading[]): Reading | undefined {
  return readings.toSorted((a, b) => a.value - b.value).at(-1);
}

function readingOf({ step, swept }: LabelledLoad, value: number, text: string): Reading[] {
  return [{ value, text, step, where: whereOf({ step: '', swept }) }];
}

function longestOutage(load: LabelledLoad): Reading[] {
  if (load.timeline === undefined) return [];
  const [longest] = load.timeline.outages.toSorted((a, b) => b.ms - a.ms);
  if (longest === undefined) return readingOf(load, 0, 'none');
  const bound = longest.ended_in === null ? 'more than ' : '';
  return readingOf(load, longest.ms, bound + ms(longest.ms));
}

function failedWrites(load: LabelledLoad): Reading[] {
  return failedShare(load, totalOf(load.rows, 'fails'), totalOf(load.rows, 'requests'));
}

function failedReads(load: LabelledLoad): Reading[] {
  const { fails = 0, requests = 0 } = poolReads(load.rows) ?? {};
  return failedShare(load, fails, requests);
}

function failedShare(load: LabelledLoad, failed: number, requests: number): Reading[] {
  return requests === 0 ? [] : readingOf(load, failed / requests, `${failed} of ${requests}`);
}

function staleReads(load: LabelledLoad): Reading[] {
  const reads = poolReads(load.rows);
  return reads?.stale === undefined ? [] : readingOf(load, reads.stale / reads.successes, `${staleShare(reads)}`);
}

function readMeans(load: LabelledLoad): Reading[] {
  return load.rows.flatMap(({ reads, verdict }) => meanReading(load, reads?.avg_latency_ms ?? null, verdict !== 'ok'));
}

function meanReading(load: LabelledLoad, meanMs: number | null, isUnreliable: boolean): Reading[] {
  const mark = isUnreliable ? ` (${CAVEAT_MARK})` : '';
  return meanMs === null ? [] : readingOf(load, meanMs, latencyText(meanMs) + mark);
}
