/**
 * Divides the measurements of a run into experiments. The headline compares only within one experiment, because two of them may differ in
 * everything.
 */

import { type ConditionName, differingConditions } from '../../analysis/conditions.ts';
import type { Run } from '../../analysis/loads.ts';
import type { Mark } from '../../analysis/schemas/result-schema.ts';
import { beginningOf } from '../../analysis/timeline.ts';
import { isSwept } from '../sweep.ts';
import { distinctSweeps, eventsText, type LabelledLoad } from './labels.ts';
import { type LoadMeasurement, loadMeasurements, phaseMeasurements } from './load-measurements.ts';
import type { PlacedMeasurement } from './placed-measurement.ts';
import { staleMeasurements } from './stale-reads.ts';

type LabelledLoads = readonly LabelledLoad[];

export interface LoadExperiment {
  /** None for a `stale-reads` step. */
  readonly loads: LabelledLoads;
  /**
   * Its rows or phases, as the table of the run has them, in their order. A sweep with many phases has only its rows, because the phases
   * would hide how the rows differ.
   */
  readonly measurements: readonly PlacedMeasurement[];
  /** True if other steps measure too, so that a sentence must say which step it is about. */
  readonly isOneOfSeveral: boolean;
}

/** Returns the experiments with loads, and then the `stale-reads` steps. */
export function findExperiments(run: Run, loads: LabelledLoads): LoadExperiment[] {
  const ofStaleSteps = staleMeasurements(run).map((measurements) => ({ loads: [], measurements }));
  const all = [...findLoadExperiments(loads, run.marks), ...ofStaleSteps];
  return all.map((experiment) => ({ ...experiment, isOneOfSeveral: all.length > 1 }));
}

/** @param marks the events of the run; without them, a change between two loads is given without its event */
export function findLoadExperiments(loads: LabelledLoads, marks: readonly Mark[] = []): LoadExperiment[] {
  const groups = groupComparableLoads(loads).flatMap((group) => splitAtOtherLoads(group, loads));
  return groups.map((group) => ({ loads: group, measurements: measureLoads(group, marks), isOneOfSeveral: groups.length > 1 }));
}

/** Returns the experiment of a run whose loads are the rows of one sweep. */
export function sweepExperiment(loads: LabelledLoads): LoadExperiment {
  return { loads, measurements: measureLoads(loads, []), isOneOfSeveral: false };
}

/** Returns the loads that one chart can show: all single loads, all steady sweeps of one parameter, or else the loads of one step. */
export function groupComparableLoads(loads: LabelledLoads): LabelledLoad[][] {
  const groupName = (load: LabelledLoad): string => {
    const { step, sweep } = load.sweep;
    if (isSingleLoad(load)) return 'single loads';
    // A sweep of the quorum has a sentence and a plot of its own.
    if (sweep.parameter === 'quorum') return `step ${step}`;
    const loadsOfStep = loads.filter((other) => other.sweep.step === step);
    return areSteady(loadsOfStep) ? `sweeps of ${sweep.parameter}` : `step ${step}`;
  };
  return [...Map.groupBy(loads, groupName).values()];
}

/**
 * Splits a group of single loads wherever another kind of load ran between them. The steps "load a, load b, a sweep, load c" give the
 * groups [a, b] and [c].
 */
function splitAtOtherLoads(group: LabelledLoads, all: LabelledLoads): LabelledLoads[] {
  if (!group.every(isSingleLoad)) return [group];
  // Counts the loads before this one that are not in the group. Neighbours have the same count.
  const otherLoadsBefore = (load: LabelledLoad): number => all.indexOf(load) - group.indexOf(load);
  return [...Map.groupBy(group, otherLoadsBefore).values()];
}

function measureLoads(loads: LabelledLoads, marks: readonly Mark[]): PlacedMeasurement[] {
  return loadMeasurements(loads).map((measurement) => {
    if (measurement.phase !== null) return measurePhase(measurement, measurement.phase);
    const { load } = measurement;
    // The place says where in the run a measurement was made. Only a phase has `events`, and only a `stale-reads` step has `afterMs`.
    const place = { step: load.sweep.step, swept: load.swept, events: null, afterMs: null };
    // A single load gets the event before it, if nothing else distinguishes it from the previous load.
    // The loads of a sweep differ in the swept value, so they get no event.
    const previous = loads[loads.indexOf(load) - 1];
    if (previous === undefined || !isSingleLoad(load)) return { ...measurement, place };
    return { ...measurement, place, event: findOnlyEvent(previous, load, marks) };
  });
}

function measurePhase(measurement: LoadMeasurement, index: number): PlacedMeasurement {
  const { sweep, swept, timeline } = measurement.load;
  // The events that have led to this phase, one text for each phase so far. Phase 0 is skipped, because it begins with the load.
  const events = timeline?.phases.slice(1, index + 1).map(eventsText) ?? [];
  return { ...measurement, place: { step: sweep.step, swept, events, afterMs: null }, event: events.at(-1) };
}

/**
 * Returns the event between two loads if nothing else distinguishes them. After `kill n2`, the loads differ in the nodes that are down,
 * which is the same change. If the second load also has more clients, either change may explain a difference.
 */
function findOnlyEvent(before: LabelledLoad, after: LabelledLoad, marks: readonly Mark[]): string | undefined {
  const between = marks.filter((mark) => beginningOf(mark) >= before.lastRow.ended_ms && beginningOf(mark) <= after.row.began_ms);
  const [event] = between;
  // One action has several marks if its nodes recovered at different times.
  if (event === undefined || between.some(({ text }) => text !== event.text)) return undefined;
  const differences = differingConditions([before, after]);
  return differences.every((name) => explainsCondition(event, name, after)) ? event.text : undefined;
}

/** Returns true if this event has given the next load its value of the condition. */
function explainsCondition(event: Mark, name: ConditionName, next: LabelledLoad): boolean {
  // A load can have a quorum of its own, which replaces that of the event.
  if (event.kind === 'quorum') return name === 'quorum' && event.quorum === next.row.quorum;
  if (event.kind === 'network') return name === 'delay' || name === 'loss';
  return name === 'down' || name === 'faults';
}

/** Returns the phases of a sweep that has only its rows as `measurements`; none for any other experiment. */
export function hiddenPhases({ loads, measurements }: LoadExperiment): PlacedMeasurement[] {
  if (measurements.some(({ place }) => place.events !== null)) return [];
  return loads.flatMap(phaseMeasurements).flatMap((each) => (each.phase === null ? [] : measurePhase(each, each.phase)));
}

export function isSingleLoad({ sweep, timeline }: LabelledLoad): boolean {
  return !isSwept(sweep) && timeline === undefined;
}

/** Returns true if these loads are the rows of one sweep of the quorum. */
export function isQuorumSweep(loads: LabelledLoads): boolean {
  const sweeps = distinctSweeps(loads);
  return sweeps.length === 1 && sweeps[0]?.sweep.parameter === 'quorum' && loads.length > 1;
}

/** Returns true if nothing happened during any of these loads. */
export function areSteady(loads: LabelledLoads): boolean {
  return loads.every(({ timeline }) => timeline === undefined);
}
