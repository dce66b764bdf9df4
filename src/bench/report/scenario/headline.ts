/**
 * The headline of a scenario: its failure, or else the claim of its file, or else its gravest harm, or else the result of its first sweep.
 * Lost writes are named in each case.
 * A sentence is about one step, because the loads of two steps may differ in everything.
 */

import { capitalised, count } from '../../../lib/text.ts';
import { differingConditions } from '../../analysis/conditions.ts';
import { lostIn, type Run, totalOf } from '../../analysis/loads.ts';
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
import { eventsText, type LabelledLoad, lostText, type Reading, sweepsOf, whereOf } from './labels.ts';
import { phaseLines } from './load-lines.ts';
import { lossSentences } from './losses.ts';
import { staleShares, staleStepFailures } from './stale-reads.ts';
import { failureSentences, hasShownClaim } from './verdict.ts';

export function scenarioHeadline(result: Run, loads: readonly LabelledLoad[]): Headline {
  const { shows, steps, verdict } = result;
  const failures = failureSentences(result);
  const losses = lossSentences(result);
  if (failures.length > 0) return { ...headlineFrom([...failures, ...losses]), isBad: verdict !== 'interrupted' };
  if (shows !== undefined && hasShownClaim(result)) return headlineFrom([...losses, shows]);
  if (losses.length > 0)
    return headlineFrom([...losses, ...compareLosses(loads), ...explainUnreplicated(loads.flatMap(({ rows }) => rows))]);
  const candidates = [
    explainOnlyReads(loads) ?? [],
    explainHarm(result, loads),
    explainStalestStep(loads),
    describeWorstStep(STALE_SHARE, staleShares(result)),
    explainRelatedLoads(loads),
    explainLatencyOf(firstSweepOf(loads), loads),
    explainContradictions(result),
    steps.length === 0 ? [] : ['The scenario ran to its end.'],
  ];
  return headlineFrom(candidates.find((sentences) => sentences.length > 0) ?? []);
}

const LOST_WRITES = 'the number of lost writes';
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

/** Says which loads have lost writes, if several have counted them. */
function compareLosses(loads: readonly LabelledLoad[]): string[] {
  const readings = loads.flatMap(lostWrites);
  return readings.length > 1 ? describeHarm(LOST_WRITES, readings) : [];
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
    ...describeHarm(LOST_WRITES, loads.flatMap(lostWrites)),
    ...describeHarm('the longest outage of writes', doOutagesCoverFailures ? loads.flatMap(longestOutage) : []),
    ...describeHarm('the number of failed writes', [...loads.flatMap(failedWrites), ...staleStepFailures(result, 'writes')]),
    ...describeHarm('the number of failed reads', [...loads.flatMap(failedReads), ...staleStepFailures(result, 'reads')]),
  ];
  return [...harms.slice(0, 1), ...explainUnreplicated(loads.flatMap(({ rows }) => rows))];
}

/** Of a sweep of the quorum, it also says what fresher reads cost, as `bench` does. */
function explainStalestStep(loads: readonly LabelledLoad[]): string[] {
  const stale = explainStaleReads(loads);
  const stalest = greatestOf(loads.flatMap(staleReads));
  const own = loads.filter(({ step }) => step === stalest?.step);
  return stale.length > 0 && isQuorumSweep(own) ? [...explainLatencyOf(own, loads), ...stale] : stale;
}

/** Single loads that differ in at most one condition are a sweep that was written as several steps. */
function explainRelatedLoads(loads: readonly LabelledLoad[]): string[] {
  const areSingle = loads.every(({ sweep, timeline }) => !isSwept(sweep) && timeline === undefined);
  if (!areSingle || differingConditions(loads).length > 1) return [];
  const readings = loads.flatMap((load) => means(load).map((reading) => ({ ...reading, step: '', where: whereOf(load) })));
  return describeWorstStep('the mean latency', readings);
}

/** Returns the loads of the first step that compares something: rows, or else phases. Without one, returns the first load that wrote. */
function firstSweepOf(loads: readonly LabelledLoad[]): readonly LabelledLoad[] {
  const writing = loads.filter(({ rows }) => totalOf(rows, 'successes') > 0);
  const first = writing.find(({ sweep }) => isSwept(sweep)) ?? writing.find(({ timeline }) => timeline !== undefined) ?? writing[0];
  return loads.filter(({ step }) => step === first?.step);
}

function isQuorumSweep(loads: readonly LabelledLoad[]): boolean {
  const [sweep, other] = sweepsOf(loads);
  const isSteady = loads.every(({ timeline }) => timeline === undefined);
  return sweep?.sweep.parameter === 'quorum' && other === undefined && loads.length > 1 && isSteady;
}

/** `own` are the loads of one step. */
function explainLatencyOf(own: readonly LabelledLoad[], all: readonly LabelledLoad[]): string[] {
  const [first] = own;
  if (first === undefined || !isQuorumSweep(own)) return describeWorstStep('the mean latency', own.flatMap(means));
  const [trend, ...limits] = explainConclusion(factsOf(first.sweep), '`writes`');
  const isOnlySweep = sweepsOf(all).filter(isSwept).length === 1;
  const named = isOnlySweep ? trend : `${trend.slice(0, -1)} (step "${first.step}").`;
  return [named, ...limits, ...explainSlowFollower(first.sweep.answer)];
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

function readingOf({ step, swept }: LabelledLoad, value: number, text: string, when = ''): Reading[] {
  return [{ value, text, step, where: whereOf({ step: '', swept }) + when }];
}

function lostWrites(load: LabelledLoad): Reading[] {
  const lost = lostIn(load);
  return lost === undefined ? [] : readingOf(load, lost, lostText(lost));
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

/** A load with phases has a mean for each, because the mean of the whole load describes none of them. */
function means(load: LabelledLoad): Reading[] {
  return phaseLines(load).flatMap((line) => {
    const when = line.phase === 0 ? ' at the start' : ` after "${eventsText(line)}"`;
    return meanReading(load, line.mean_ms, line.isMeanUnreliable, line.phase === null ? '' : when);
  });
}

function meanReading(load: LabelledLoad, meanMs: number | null, isUnreliable: boolean, when = ''): Reading[] {
  const mark = isUnreliable ? ` (${CAVEAT_MARK})` : '';
  return meanMs === null ? [] : readingOf(load, meanMs, latencyText(meanMs) + mark, when);
}
