/**
 * Words the outages of all steps. One outage does not show how much the next one would differ, so no sentence ranks them.
 *
 * The name of a step is empty if no other step has a load.
 */

import { capitalised, count, list } from '../../../lib/text.ts';
import { hadIntactQuorum } from '../../analysis/intact-quorum.ts';
import type { RunEvent } from '../../analysis/schemas/result-schema.ts';
import { msRange } from '../format.ts';
import { eventsText, type LabelledLoad, whereClause } from '../loads/labels.ts';
import { marksInLoad } from '../loads/load-measurements.ts';
import { crossedSteps } from '../loads/matrix.ts';
import { withMarks } from '../metric-text.ts';
import { inRows } from './by-row.ts';

/** A sentence gives the range of more outages than this. The table has each of them. */
const MAX_OUTAGES = 5;

/** An outage, with the load and the phase in which it began. */
interface ShownOutage {
  readonly load: LabelledLoad;
  readonly ms: number;
  readonly hasEnded: boolean;
  /** Like `after "kill n1"`. Empty if it began in the first phase, or if the event does not explain it. */
  readonly when: string;
}

/** Returns for each step a sentence about its outages that did not end, and one about those that did. A matrix gets only one. */
export function explainOutages(loads: readonly LabelledLoad[], events: readonly RunEvent[]): string[] {
  return [...Map.groupBy(loads, ({ step }) => step)].flatMap(([step, loadsOfStep]) => {
    const outages = findOutages(loadsOfStep, events);
    const unended = outages.filter(({ hasEnded }) => !hasEnded);
    const ended = outages.filter(({ hasEnded }) => hasEnded);
    const clauses: string[] = [];
    if (crossedSteps(loadsOfStep).length > 0) {
      if (outages.length > 0) clauses.push(describeWorst(unended, ended, loadsOfStep.length));
    } else {
      if (unended.length > 0) clauses.push(describeUnended(unended, loadsOfStep.length));
      if (ended.length > 0) clauses.push(describeEnded(ended, loadsOfStep.length));
    }
    return clauses.map((clause) => (step === '' ? `${capitalised(clause)}.` : `In "${step}", ${clause}.`));
  });
}

function findOutages(loads: readonly LabelledLoad[], events: readonly RunEvent[]): ShownOutage[] {
  return loads.flatMap((load) =>
    (load.timeline?.outages ?? []).map((outage) => {
      const phase = load.timeline?.phases[outage.began_in];
      // What has made the length unreliable, such as a busy machine, may be the whole cause of a stall.
      const isUnexplained = marksInLoad('gap', load).isUnreliable && hadIntactQuorum(load, outage, events);
      const when = phase?.events.length && !isUnexplained ? `after "${eventsText(phase)}"` : '';
      return { load, ms: outage.ms, hasEnded: outage.ended_in !== null, when };
    }),
  );
}

/** Words the outages of a step in which several parameters vary: that writes did not resume, or else the longest outage. */
function describeWorst(unended: readonly ShownOutage[], ended: readonly ShownOutage[], rowCount: number): string {
  const outages = unended.length > 0 ? unended : ended;
  const rows = inRows(new Set(outages.map(({ load }) => load)).size, rowCount);
  if (unended.length > 0) return joinWords(['writes did not resume', commonTime(unended)]) + rows;
  const longestMs = Math.max(...ended.map(({ ms }) => ms));
  const length = lengthText(ended.map((outage) => ({ ...outage, ms: longestMs })));
  return joinWords(['writes had an outage of', ended.length > 1 ? 'up to' : '', length, commonTime(ended)]) + rows;
}

/** Words outages that lasted until the end of their loads. It gives no length, which would only say how long the load was. */
function describeUnended(outages: readonly ShownOutage[], loadCount: number): string {
  const start = joinWords(['writes did not resume', commonTime(outages)]);
  if (loadCount === 1) return `${start} before the load ended`;
  if (outages.length === loadCount) return `${start} in any of the ${loadCount} loads`;
  if (outages.length > MAX_OUTAGES) return `${start} in ${outages.length} of ${loadCount} loads`;
  return `${start} ${list(outages.map(describeRow))}`;
}

function describeEnded(outages: readonly ShownOutage[], loadCount: number): string {
  if (outages.length > MAX_OUTAGES) return summariseEnded(outages, loadCount);
  const time = commonTime(outages);
  const lengths = outages.map((outage) => joinWords([lengthText([outage]), describeRow(outage), time === '' ? outage.when : '']));
  const subject = outages.length === 1 ? 'an outage of writes' : 'outages of writes';
  return joinWords([subject, time, 'lasted', list(lengths)]);
}

/** Returns a clause like `each of the 4 loads had an outage of 2.8 to 3.2 s`. */
function summariseEnded(outages: readonly ShownOutage[], loadCount: number): string {
  const range = lengthText(outages);
  if (loadCount === 1) return `writes had ${count(outages.length, 'outage')} of ${range}`;
  const affected = new Set(outages.map(({ load }) => load)).size;
  const subject = affected === loadCount ? `each of the ${loadCount} loads` : `${affected} of ${loadCount} loads`;
  const object = affected === outages.length ? 'an outage' : 'outages';
  return joinWords([subject, 'had', object, `of ${range}`, commonTime(outages)]);
}

/** Returns the length of one outage, or the range of several, with its mark. */
function lengthText(outages: readonly ShownOutage[]): string {
  const isUnreliable = outages.some(({ load }) => marksInLoad('gap', load).isUnreliable);
  return withMarks(msRange(outages.map(({ ms }) => ms)), { isUnreliable });
}

/** Returns words like `after "kill n1"` if all these outages follow the same event; otherwise an empty string. */
function commonTime(outages: readonly ShownOutage[]): string {
  const times = [...new Set(outages.map(({ when }) => when))];
  return times.length === 1 ? (times[0] ?? '') : '';
}

/** Names the row of the sweep in which the outage happened. It leaves out the step, with which the sentence already begins. */
function describeRow({ load }: ShownOutage): string {
  return whereClause({ step: '', swept: load.swept }).trim();
}

function joinWords(words: readonly string[]): string {
  return words.filter((word) => word !== '').join(' ');
}
