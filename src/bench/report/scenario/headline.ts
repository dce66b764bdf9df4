/** The headline of a scenario: its failure, or else the claim of its file, or else what it measured. */

import { lostIn, type Run, totalOf } from '../../analysis/loads.ts';
import { hasOnlyReads } from '../../analysis/row-figures.ts';
import { type Headline, headlineFrom } from '../document.ts';
import { explainUnreplicated } from '../explain/load.ts';
import { latencyText, ms, staleText } from '../format.ts';
import { CAVEAT_MARK } from '../table.ts';
import { eventsText, type LabelledLoad, lostText, type Reading, whereOf } from './labels.ts';
import { staleShares } from './stale-reads.ts';
import { isUnreliable } from './tables.ts';
import { failureSentences, hasShownClaim } from './verdict.ts';

export function scenarioHeadline(result: Run, loads: readonly LabelledLoad[]): Headline {
  const { shows, steps, verdict } = result;
  const failures = failureSentences(result);
  const stale = explainStaleReads(loads);
  if (failures.length > 0) return { ...headlineFrom([...failures, ...stale]), isBad: verdict !== 'interrupted' };
  if (shows !== undefined && hasShownClaim(result)) return headlineFrom([shows, ...stale]);
  const ofReads = explainOnlyReads(loads);
  if (ofReads !== null) return headlineFrom(ofReads);
  const harms = [...explainHarmToWrites(loads), ...stale];
  if (harms.length > 0) return headlineFrom(harms);
  const measured = extremesOf('The share of stale reads', staleShares(result)) ?? extremesOf('The mean latency', loads.flatMap(means));
  if (measured !== null) return headlineFrom([measured]);
  if (steps.length === 0) return headlineFrom([]);
  return headlineFrom(['The scenario ran to its end.']);
}

/** Returns the result of a run whose loads made no write; null for any other run. */
export function explainOnlyReads(loads: readonly LabelledLoad[]): string[] | null {
  if (loads.length === 0 || !loads.every(({ rows }) => rows.every(hasOnlyReads))) return null;
  const sentences = [
    ...harmSentences('The number of failed reads', loads.flatMap(failedReads)),
    extremesOf('The mean latency of a read', loads.flatMap(readMeans)),
    extremesOf('The number of stale reads', loads.flatMap(staleReads)),
  ];
  return sentences.filter((sentence) => sentence !== null);
}

/** Returns a sentence if a read of a load was stale. */
export function explainStaleReads(loads: readonly LabelledLoad[]): string[] {
  return harmSentences('The number of stale reads', loads.flatMap(staleReads));
}

/** Names the worst kind of harm that occurred. */
function explainHarmToWrites(loads: readonly LabelledLoad[]): string[] {
  // A load without events has no outage, even if all its writes failed.
  const doOutagesCoverFailures = loads.every(({ rows, timeline }) => totalOf(rows, 'fails') === 0 || timeline?.outages.length);
  const harms = [
    ...harmSentences('The number of lost writes', loads.flatMap(lostWrites)),
    ...harmSentences('The longest outage', doOutagesCoverFailures ? loads.flatMap(longestOutage) : []),
    ...harmSentences('The number of failed writes', loads.flatMap(failedWrites)),
  ];
  return [...harms.slice(0, 1), ...explainUnreplicated(loads.flatMap(({ rows }) => rows))];
}

function harmSentences(subject: string, readings: readonly Reading[]): string[] {
  const sentence = extremesOf(subject, readings);
  return sentence !== null && readings.some(({ value }) => value > 0) ? [sentence] : [];
}

/** Names the two extremes of one figure, and no cause. Returns null without a reading. */
function extremesOf(subject: string, readings: readonly Reading[]): string | null {
  const [lowest, ...others] = readings.toSorted((a, b) => a.value - b.value);
  const highest = others.at(-1);
  if (lowest === undefined) return null;
  if (highest === undefined) return `${subject} is ${lowest.text}${lowest.where}.`;
  if (highest.text === lowest.text) return `${subject} is ${lowest.text} in each of ${readings.length} measurements.`;
  return `${subject} ranges from ${lowest.text}${lowest.where} to ${highest.text}${highest.where}.`;
}

function lostWrites(load: LabelledLoad): Reading[] {
  const lost = lostIn(load);
  if (lost === undefined) return [];
  return [{ value: lost, text: lostText(lost), where: whereOf(load) }];
}

function longestOutage(load: LabelledLoad): Reading[] {
  if (load.timeline === undefined) return [];
  const [longest] = load.timeline.outages.toSorted((a, b) => b.ms - a.ms);
  if (longest === undefined) return [{ value: 0, text: 'none', where: whereOf(load) }];
  const bound = longest.ended_in === null ? 'more than ' : '';
  return [{ value: longest.ms, text: bound + ms(longest.ms), where: whereOf(load) }];
}

function failedWrites(load: LabelledLoad): Reading[] {
  const failed = totalOf(load.rows, 'fails');
  const writes = totalOf(load.rows, 'requests');
  return writes === 0 ? [] : [{ value: failed, text: `${failed} of ${writes}`, where: whereOf(load) }];
}

function staleReads(load: LabelledLoad): Reading[] {
  const judged = load.rows.flatMap(({ reads }) => (reads?.stale === undefined ? [] : reads));
  if (judged.length === 0) return [];
  const total = (member: 'stale' | 'unjudged' | 'successes'): number => judged.reduce((sum, reads) => sum + (reads[member] ?? 0), 0);
  const text = `${staleText(total('stale'), total('unjudged'))} of ${total('successes')}`;
  return [{ value: total('stale'), text, where: whereOf(load) }];
}

function failedReads(load: LabelledLoad): Reading[] {
  const total = (member: 'fails' | 'requests'): number => load.rows.reduce((sum, { reads }) => sum + (reads?.[member] ?? 0), 0);
  return [{ value: total('fails'), text: `${total('fails')} of ${total('requests')}`, where: whereOf(load) }];
}

function readMeans(load: LabelledLoad): Reading[] {
  return load.rows.flatMap(({ reads, verdict }) => {
    const value = reads?.avg_latency_ms ?? null;
    const mark = verdict === 'ok' ? '' : ` (${CAVEAT_MARK})`;
    return value === null ? [] : [{ value, text: latencyText(value) + mark, where: whereOf(load) }];
  });
}

/** A load with phases has a mean for each, because the mean of the whole load describes none of them. */
function means(load: LabelledLoad): Reading[] {
  const readingOf = (value: number | null, isMarked: boolean, when: string): Reading[] => {
    const mark = isMarked ? ` (${CAVEAT_MARK})` : '';
    return value === null ? [] : [{ value, text: latencyText(value) + mark, where: whereOf(load) + when }];
  };
  if (load.timeline === undefined) return load.rows.flatMap((row) => readingOf(row.avg_latency_ms, row.verdict !== 'ok', ''));
  return load.timeline.phases.flatMap((phase, index) => {
    const when = index === 0 ? ' at the start' : ` after "${eventsText(phase)}"`;
    return readingOf(phase.mean_ms, isUnreliable(load, phase), when);
  });
}
