/** Holds the sentences about outages against the raw data. It shares no code with kvctl. */

import { labelOf } from './check-labels.ts';
import { hasPhases, isFigure, loadOf, OUTAGE, type PrintedTable, silenceOf } from './check-tables.ts';
import type { RawLoad, RawRun } from './raw-run.ts';

export interface RawOutage {
  readonly load: RawLoad;
  readonly ms: number;
  readonly isOpen: boolean;
}

const UNENDED = /^writes did not resume(?: after "([^"]*)")?(.*)$/;
const LONGEST = /^the longest outage of writes took (.*?)(?:; (\d+) of \d+ loads had none)?$/;
const LENGTH = /^(\S+ m?s)(.*?)(?: after "([^"]*)")?$/;
const MAX_LISTED = 3;

/** Takes them from `tables`, which have their own check. */
export function outagesIn(run: RawRun, tables: readonly PrintedTable[]): RawOutage[] {
  const rows = tables.find(({ title }) => title.startsWith('Outages'))?.rows ?? [];
  return rows.flatMap((row) => {
    const load = loadOf(row, run.loads.filter(hasPhases));
    const silence = load && silenceOf(load, row[OUTAGE]);
    return load && silence ? { load, ms: silence.toMs - silence.fromMs, isOpen: silence.isOpen } : [];
  });
}

/** `loads` are those of the step that the clause is about. */
export function isTrueOfOutages(clause: string, loads: readonly RawLoad[], all: readonly RawOutage[], run: RawRun): boolean {
  const outages = all.filter(({ load }) => loads.includes(load));
  const open = outages.filter(({ isOpen }) => isOpen);
  const whereOf = ({ load }: RawOutage): string => {
    const { values } = labelOf(load, run);
    return values.length === 0 ? '' : ` at ${values.join(' and ')}`;
  };
  const follows = (events: string | undefined, { load }: RawOutage): boolean =>
    events === undefined || events.split(' + ').every((text) => load.events.some((event) => event.text === text));

  const [isUnended, event, places = ''] = UNENDED.exec(clause) ?? [];
  if (isUnended) {
    const hasCount = [
      ` in ${open.length} of ${loads.length} loads`,
      open.length === loads.length && ` in any of the ${loads.length} loads`,
    ];
    const named = places.split(' at ').length - 1;
    const hasPlaces = named === open.length && open.every((each) => places.includes(whereOf(each)));
    const isOfPlaces = loads.length === 1 ? places === ' before the load ended' : hasCount.includes(places) || hasPlaces;
    return open.length > 0 && isOfPlaces && open.every((each) => follows(event, each));
  }
  const [isLongest, lengths = '', spared = '0'] = LONGEST.exec(clause) ?? [];
  const ended = outages.filter(({ isOpen }) => !isOpen).sort((a, b) => b.ms - a.ms);
  if (!isLongest || open.length > 0) return false;
  const ofLoads = loads.flatMap((load) => ended.find((each) => each.load === load) ?? []);
  const owed = ofLoads.length > MAX_LISTED ? ended.slice(0, 1) : ofLoads;
  const said = lengths.split(/(?:,| and) (?=[\d.]+ m?s\b)/).map((text) => LENGTH.exec(text) ?? []);
  const isSaid = (outage: RawOutage): boolean =>
    said.some(([, length = '', where, after]) => isFigure(length, outage.ms) && where === whereOf(outage) && follows(after, outage));
  return said.length === owed.length && owed.every(isSaid) && Number(spared) === loads.length - ofLoads.length;
}
