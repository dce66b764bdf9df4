/** The one sentence about what a scenario measured. It names the two extremes of one figure, and no cause. */
import { lostIn, totalOf } from '../../analysis/loads.ts';
import { latencyText, ms } from '../format.ts';
import { CAVEAT_MARK } from '../table.ts';
import { eventsText, type LabelledLoad, lostText, whereOf } from './labels.ts';
import { isUnreliable } from './tables.ts';

/** One value of a figure. */
export interface Reading {
  readonly value: number;
  readonly text: string;
  /** Its label, as `whereOf` returns it. */
  readonly where: string;
}

/** Returns null if the scenario has no figure. */
export function measuredHeadline(loads: readonly LabelledLoad[], staleShares: readonly Reading[]): string | null {
  // A load without events has no outage, even if all its writes failed.
  const doOutagesCoverFailures = loads.every(({ rows, timeline }) => totalOf(rows, 'fails') === 0 || timeline?.outages.length);
  const harms = [
    { subject: 'The number of lost writes', readings: loads.flatMap(lostWrites) },
    { subject: 'The longest outage', readings: doOutagesCoverFailures ? loads.flatMap(longestOutage) : [] },
    { subject: 'The number of failed writes', readings: loads.flatMap(failedWrites) },
  ];
  const harm = harms.find(({ readings }) => readings.some(({ value }) => value > 0));
  if (harm !== undefined) return extremesOf(harm.subject, harm.readings);
  return extremesOf('The share of stale reads', staleShares) ?? extremesOf('The mean latency', loads.flatMap(means));
}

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
