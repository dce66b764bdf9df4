/**
 * Chooses the lines that the headline words, and that the named plot draws. They belong to one step, or to steps that are one experiment,
 * because the loads of two steps may differ in everything.
 */

import type { Run } from '../../analysis/loads.ts';
import { FIGURE_NAMES, FIGURES, type FigureName, readingsOf } from '../../analysis/metrics/figures.ts';
import type { Line, Reading } from '../../analysis/metrics/line.ts';
import { isSwept } from '../sweep.ts';
import { isUnended } from './differing-figures.ts';
import { eventsText, type LabelledLoad, type PlacedLine, sweepsOf, whereOf } from './labels.ts';
import { phaseLines } from './load-lines.ts';
import { staleLines } from './stale-reads.ts';

type Loads = readonly LabelledLoad[];

export const AT_START = ' at the start';

export interface Focus {
  /** A load with phases has a line for each, because a figure of the whole load describes none of them. */
  readonly lines: readonly PlacedLine[];
  /** None for a `stale-reads` step. */
  readonly loads: Loads;
  /** The name of the step that has all these lines; empty if they have several steps, or if no other step measures. */
  readonly step: string;
  /** True if the lines follow each other in time, or in the value of one number. */
  readonly isOrdered: boolean;
}

/** One load, or a `stale-reads` step, with the focus that it would lead to. */
interface Candidate {
  readonly lines: readonly Line[];
  readonly focus: () => Focus;
}

/**
 * Returns the lines with the gravest harm, together with those that they can be compared with. Without harm, the first sweep decides, or
 * else the first load with phases, or else several single loads, or else the first `stale-reads` step. Null if nothing was measured.
 */
export function focusOf(result: Run, loads: Loads): Focus | null {
  const steps = new Set([...loads.map(({ sweep }) => sweep.step), ...result.stale_reads.map(({ step }) => step)]);
  const ofLoad = (load: LabelledLoad): Candidate => candidateOf(load, loads, steps.size > 1);
  const ofStaleSteps = [...staleLines(result)].map(([step, lines]): Candidate => {
    return { lines, focus: () => ({ lines, loads: [], step: steps.size > 1 ? step : '', isOrdered: true }) };
  });
  const comparing = loads.find(({ sweep }) => isSwept(sweep)) ?? loads.find(({ timeline }) => timeline !== undefined);
  const ofLoads = loads.map(ofLoad);
  const all = loads.length > 1 ? [...ofLoads, ...ofStaleSteps] : [...ofStaleSteps, ...ofLoads];
  const harmless = comparing === undefined ? all[0] : ofLoad(comparing);
  const harms = FIGURE_NAMES.filter((name) => FIGURES[name].isHarm).flatMap((name) => ranked(name, all));
  const found = harms.filter(({ value }) => value > 0);
  const gravest = found.find(isUnended) ?? found[0];
  return (gravest?.candidate ?? harmless)?.focus() ?? null;
}

/** Returns the loads around the greatest value of one figure; null if no load has measured it. */
export function focusOn(name: FigureName, loads: Loads): Focus | null {
  const namesStep = loads.some(({ step }) => step !== '');
  const candidates = loads.map((load) => candidateOf(load, loads, namesStep));
  return ranked(name, candidates)[0]?.candidate.focus() ?? null;
}

/** Returns the readings of one figure, the greatest first. */
function ranked(name: FigureName, candidates: readonly Candidate[]): (Reading & { readonly candidate: Candidate })[] {
  const measuring = candidates.filter(({ lines }) => !FIGURES[name].isMirror?.(lines));
  const readings = measuring.flatMap((candidate) => readingsOf(FIGURES[name], candidate.lines).map((each) => ({ ...each, candidate })));
  return readings.sort((a, b) => b.value - a.value);
}

function candidateOf(chosen: LabelledLoad, all: Loads, namesStep: boolean): Candidate {
  const isCompared = (load: LabelledLoad): boolean => load.sweep.step === chosen.sweep.step || areComparable(load, chosen);
  return { lines: phaseLines(chosen), focus: () => focusOfLoads(all.filter(isCompared), namesStep) };
}

export function focusOfLoads(loads: Loads, namesStep = false): Focus {
  const [step = '', otherStep] = new Set(loads.map(({ sweep }) => sweep.step));
  const isNumericSweep = sweepsOf(loads).length === 1 && loads.every(({ row }) => typeof row.x === 'number');
  const ordered = isNumericSweep ? loads.toSorted((a, b) => Number(a.row.x) - Number(b.row.x)) : loads;
  const lines = ordered.flatMap(phaseLines).map((line): PlacedLine => {
    const where = whereOf({ step: otherStep === undefined ? '' : line.load.step, swept: line.load.swept });
    if (line.phase === null) return { ...line, where, when: '' };
    return { ...line, where, when: line.phase === 0 ? AT_START : ` after "${eventsText(line)}"` };
  });
  const isOrdered = loads.length === 1 || loads.every(isSingle) || (isNumericSweep && areSteady(loads));
  return { lines, loads, step: namesStep && otherStep === undefined ? step : '', isOrdered };
}

/** Single loads are a sweep that was written as several steps. A sweep of the quorum has a headline of its own. */
function areComparable(a: LabelledLoad, b: LabelledLoad): boolean {
  if (isSingle(a) && isSingle(b)) return true;
  const { parameter } = a.sweep.sweep;
  return areSteady([a, b]) && parameter !== 'quorum' && parameter === b.sweep.sweep.parameter;
}

function isSingle({ sweep, timeline }: LabelledLoad): boolean {
  return !isSwept(sweep) && timeline === undefined;
}

/** Returns true if these loads are the rows of one sweep of the quorum. */
export function isQuorumSweep(loads: Loads): boolean {
  const [sweep, other] = sweepsOf(loads);
  return sweep?.sweep.parameter === 'quorum' && other === undefined && loads.length > 1;
}

export function areSteady(loads: Loads): boolean {
  return loads.every(({ timeline }) => timeline === undefined);
}
