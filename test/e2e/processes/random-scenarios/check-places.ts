/** The lines of a scenario's table, and the words with which a headline selects them. It shares no code with kvctl. */

import { labelOf } from './check-labels.ts';
import { hasPhases, phasesOf } from './check-tables.ts';
import type { RawLoad, RawRun } from './raw-run.ts';

export interface Place {
  readonly step: string;
  /** Like `quorum 2` and `delay 0-20 ms`. */
  readonly values: readonly string[];
  /** `at the start`, `after "kill n2"` or `after 0 ms`; empty for a whole load. */
  readonly time: string;
}

export type TableLine = Place & Pick<RawLoad, 'writes' | 'reads' | 'lag'> & { readonly load: RawLoad };

const MAX_PHASES_OF_SWEEP = 9;

/** The first table has no lines for the phases of a long sweep. */
export function showsPhases(load: RawLoad, run: RawRun): boolean {
  const loadsOfStep = run.loads.filter(({ step }) => step === load.step);
  return hasPhases(load) && (loadsOfStep.length === 1 || loadsOfStep.flatMap(phasesOf).length <= MAX_PHASES_OF_SWEEP);
}

/** @param hasAllPhases true for the phases of long sweeps, too */
export function tableLines(run: RawRun, hasAllPhases = false): TableLine[] {
  return run.loads.flatMap((load) => {
    const place = { load, step: load.step, values: labelOf(load, run).values };
    if (hasAllPhases ? !hasPhases(load) : !showsPhases(load, run))
      return { ...place, writes: load.writes, reads: load.reads, lag: load.lag, time: '' };
    return phasesOf(load).map(({ events, writes, reads, lag }) => {
      const after = [...new Set(events.map(({ text }) => text))].join(' + ');
      return { ...place, writes, reads, lag, time: after === '' ? 'at the start' : `after "${after}"` };
    });
  });
}

/** Returns true if the place has all that a text like `at quorum 2 in "last" after "kill n2"` says. */
export function isAt({ step, values, time }: Place, text: string): boolean {
  const withoutKnown = text.replace(`in "${step}"`, '').replace(time, '').trim();
  const named = withoutKnown === '' ? [] : withoutKnown.replace(/^at /, '').split(' and ');
  return named.every((value) => values.includes(value));
}

/** Turns `at quorums 1 to 3` or `at delay 10 and 20 ms` into the text of each row. */
export function expandRows(text: string): string[] {
  const [, noun = '', items = '', unit = ''] = /^at (\w+?)s? (.*?)( ms)?$/.exec(text) ?? [];
  const values = items.split(/, | and /).flatMap((item) => {
    const [from = '', to] = item.split(' to ');
    return to === undefined ? from : Array.from({ length: Number(to) - Number(from) + 1 }, (_, index) => `${Number(from) + index}`);
  });
  return values.map((value) => `at ${noun} ${value}${unit}`);
}

/** Counts the things in which two places differ: the step, each swept value, and the time. */
export function countDifferences(a: Place, b: Place): number {
  const ofValues = a.values.filter((value) => !b.values.includes(value)).length;
  return ofValues + Number(a.step !== b.step) + Number(a.time !== b.time);
}
