/**
 * Labels the loads of a scenario with the names of their steps and with their swept values: in tables, charts and the headline.
 *
 * `sweep.sweep` has the swept `parameter`, and in `fixed` the values of the other parameters that the same step sweeps.
 */

import { hasEffect } from '../../../cluster/model/action.ts';
import { list } from '../../../lib/text.ts';
import {
  type ConditionName,
  type Conditions,
  describeConditions,
  differingConditions,
  sharedConditions,
  shownConditions,
} from '../../analysis/conditions.ts';
import { beginningOf } from '../../analysis/event-times.ts';
import type { Load, Run } from '../../analysis/loads.ts';
import type { BenchResult, Parameter, Phase, RunEvent } from '../../analysis/schemas/result-schema.ts';
import { AMOUNTS, conditionColumn, groupByDifferingConditions } from '../captions.ts';
import { firstRowOf, hasCurve, isSwept, nameValues, type SweptRow, seriesOf, withoutUnit } from '../sweep.ts';
import type { ColumnDefinition } from '../tables/table.ts';
import { describeGathering, gatheringsOf } from './gathering.ts';

export interface LabelledLoad extends Load {
  /** Its first row, with its place in the sweep. */
  readonly row: SweptRow;
  /** The name of its step; empty if no other step has a load. */
  readonly step: string;
  /** The values that its step sweeps; none for a single load. */
  readonly swept: Conditions;
  /** The conditions with which it began. */
  readonly conditions: Conditions;
  /** What `describeGathering` says of the promotions from its beginning until the next load. */
  readonly gatherings: readonly string[];
  /** True if a fault began, or the leader changed, while it ran. */
  readonly hasFault: boolean;
  /** In a series, the same load in each run that has it. */
  readonly runs?: readonly LabelledLoad[];
}

/** A line names at most this many loads. */
const MAX_PLACES = 3;

export function labelledLoads({ loads, sweeps, marks: events, steps, runs = [] }: Run): LabelledLoad[] {
  const ofRuns = Map.groupBy(runs.flatMap(labelledLoads), ({ row }) => row.row);
  const promotions = gatheringsOf({ marks: events, steps });
  const hasSeveralSteps = new Set(sweeps.map(({ step }) => step)).size > 1;
  return loads.map((load, index) => {
    const { sweep } = load;
    const row = firstRowOf(load);
    const swept = isSwept(sweep) ? { ...sweep.sweep.fixed, [sweep.sweep.parameter]: row.value } : {};
    const hasFault = events.some(
      (event) => isFault(event) && row.began_ms <= beginningOf(event) && beginningOf(event) <= load.lastRow.ended_ms,
    );
    const nextMs = loads[index + 1]?.rows[0].began_ms ?? Number.POSITIVE_INFINITY;
    const gatherings = promotions.filter(({ at_ms: atMs }) => row.began_ms <= atMs && atMs < nextMs).map(describeGathering);
    const labelled = { ...load, row, step: hasSeveralSteps ? sweep.step : '', swept, conditions: row.conditions, hasFault, gatherings };
    return { ...labelled, ...factsOfRuns(ofRuns.get(row.row)) };
  });
}

/** Returns what happened to a load in any run of a series. Each run can have gathered writes from other followers. */
function factsOfRuns(runs: readonly LabelledLoad[] | undefined): Partial<LabelledLoad> {
  if (runs === undefined) return {};
  const texts = [...new Set(runs.flatMap(({ gatherings }) => gatherings))];
  const isAlike = runs.every(({ gatherings }) => texts.every((text) => gatherings.includes(text)));
  const gathering = runs.filter(({ gatherings }) => gatherings.length > 0).length;
  return {
    runs,
    hasFault: runs.some(({ hasFault }) => hasFault),
    isInterrupted: runs.some(({ isInterrupted }) => isInterrupted),
    gatherings: isAlike ? texts : [`In ${gathering} of ${runs.length} runs, the new leader first took writes from other followers`],
  };
}

/** A fault is an event with an end, or a change of the leader. */
export function isFault(event: RunEvent): boolean {
  return event.until_ms !== null || hasEffect(event, 'promotes');
}

/** Returns true if the load had no planned action, and no other event. */
export function isSteady({ has_actions: hasActions, timeline, runs = [] }: Load & Pick<LabelledLoad, 'runs'>): boolean {
  return !hasActions && timeline === undefined && runs.every(isSteady);
}

/** Returns true if its step has other rows, too. A step that follows then meets only the last of them. */
export function isOneOfRows({ sweep }: Load): boolean {
  return hasCurve(sweep) || sweep.sweep.fixed !== undefined;
}

export function distinctSweeps(loads: readonly LabelledLoad[]): BenchResult[] {
  return [...new Set(loads.map(({ sweep }) => sweep))];
}

/** Returns a label for a chart, like `crash, quorum 2`; empty for the only load of a run. */
export function loadLabel({ step, swept }: Pick<LabelledLoad, 'step' | 'swept'>): string {
  return [step, ...sweptValueTexts(swept)].filter((part) => part !== '').join(', ');
}

/** Returns a line for the load that Ctrl-C has ended, because its row may have only a few of the planned requests. */
export function interruptionLines(loads: readonly LabelledLoad[]): string[] {
  return loads.filter(({ isInterrupted }) => isInterrupted).map((load) => `The load${whereClause(load)} was interrupted`);
}

/** Returns lines like `The new leader n3 first took writes from n2 at quorum 1`. A line that holds for all loads names none. */
export function gatheringLines(loads: readonly LabelledLoad[]): string[] {
  return [...new Set(loads.flatMap(({ gatherings }) => gatherings))].map((text) => {
    const places = loads.filter(({ gatherings }) => gatherings.includes(text)).map((load) => whereClause(load).trim());
    if (places.length === loads.length) return text;
    return places.length > MAX_PLACES ? `${text} in ${places.length} of ${loads.length} rows` : `${text} ${list(places)}`;
  });
}

/** Returns the place of a load for a sentence, like ` at quorum 2 in "crash"`. It begins with a space, unless it is empty. */
export function whereClause({ step, swept }: Pick<LabelledLoad, 'step' | 'swept'>): string {
  const values = sweptValueTexts(swept).join(' and ');
  const at = values === '' ? '' : ` at ${values}`;
  return step === '' ? at : `${at} in "${step}"`;
}

function sweptValueTexts(swept: Conditions): string[] {
  return Object.entries(swept).map(([parameter, value]) => nameValues(parameter as Parameter, [`${value}`]));
}

/** Returns ` in "crash"` for the title of a table whose loads are all of this step, and otherwise nothing. */
export function inStep(loads: readonly Pick<LabelledLoad, 'step'>[]): string {
  const steps = [...new Set(loads.map((load) => load.step))];
  return steps.length === 1 && steps[0] !== '' ? ` in "${steps[0]}"` : '';
}

/** Returns the first columns of a table of these loads: the step and the conditions if they differ, and the swept values. */
export function labelColumns<Row>(loads: readonly LabelledLoad[], loadOf: (row: Row) => LabelledLoad): ColumnDefinition<Row>[] {
  const columns = labelledConditions(loads).map((name) => conditionColumn(name, (row: Row) => conditionIn(loadOf(row), name)));
  if (new Set(loads.map(({ step }) => step)).size === 1) return columns;
  return [{ heading: 'load', value: (row) => loadOf(row).step }, ...columns];
}

/** These conditions need no column: a table shows the number of writes that were sent, and has a line or a note for each action. */
const SHOWN_ELSEWHERE: readonly ConditionName[] = [...AMOUNTS, 'actions', 'after'];

/** Returns the conditions that differ between the loads, with the swept ones last. */
export function labelledConditions(loads: readonly LabelledLoad[]): ConditionName[] {
  const swept = new Set(loads.flatMap((load) => Object.keys(load.swept) as ConditionName[]));
  const others = differingConditions(loads).filter((name) => !swept.has(name) && !SHOWN_ELSEWHERE.includes(name));
  return [...others, ...swept];
}

/** A swept value is shown as it was written, except for the unit that the heading of its column has. */
export function conditionIn(load: LabelledLoad, name: ConditionName): string | null | undefined {
  const swept = load.swept[name];
  return swept == null ? shownConditions(load)[name] : withoutUnit(name as Parameter, swept);
}

type Labelled = Pick<LabelledLoad, 'step' | 'swept' | 'conditions'> & Partial<Pick<LabelledLoad, 'sweep'>>;

/** Returns the caption of a chart: the shared conditions, followed by the others that its labels do not name. */
export function chartNote(all: readonly Labelled[]): string {
  const shared = [...describeConditions(sharedConditions(all)), ...(seriesOf(all[0]?.sweep)?.caption ?? [])].join(', ');
  return [shared, ...differenceNotes(all)].filter((note) => note !== '').join('; ');
}

/** Returns notes like `delay 50 ms in "far"`. A note names single loads only if their step has others, too. */
function differenceNotes(all: readonly Labelled[]): string[] {
  const differences = groupByDifferingConditions(all, ({ swept }) => Object.keys(swept));
  return [...differences].map(([text, group]) => {
    const isWholeStep = ({ step }: Labelled): boolean => all.every((load) => load.step !== step || group.includes(load));
    const places = group.map((load) => whereClause(isWholeStep(load) ? { ...load, swept: {} } : load).trim());
    return `${text} ${list([...new Set(places)])}`;
  });
}

/** Returns the conditions with which the loads began. It also names the leader, because an event like `kill n1` does not say who led. */
export function startNote(loads: readonly LabelledLoad[]): string {
  const leaders = [...new Set(loads.map(({ firstLeader }) => firstLeader))];
  const parts = [leaders.length > 1 ? '' : `leader ${leaders[0]}`, chartNote(loads)];
  return `At the start: ${parts.filter((part) => part !== '').join(', ')}.`;
}

/** Returns the simultaneous events that begin a phase. */
export function eventsText({ events }: Pick<Phase, 'events'>): string {
  return events.map(({ text }) => text).join(' + ');
}
