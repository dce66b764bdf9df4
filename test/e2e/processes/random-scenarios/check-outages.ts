/** Holds the sentences about outages against the raw data. It shares no code with kvctl. */

import { labelOf } from './check-labels.ts';
import { isInMatrix, rowsText } from './check-matrices.ts';
import { hasPhases, isFigure, loadOf, OUTAGE, type PrintedTable, silenceOf } from './check-tables.ts';
import type { RawLoad, RawRun } from './raw-run.ts';

interface RawOutage {
  readonly load: RawLoad;
  readonly ms: number;
  readonly isOpen: boolean;
}

const UNENDED = /^writes did not resume(?: after "([^"]*)")?(.*)$/;
const LISTED = /^(?:an outage|outages) of writes(?: after "([^"]*)")? lasted (.*)$/;
const LENGTH = /^(\S+ m?s)(.*?)(?: after "([^"]*)")?$/;
const RANGE =
  /^(?:writes|each of the (\d+) loads|(\d+) of \d+ loads) had .*outages? of (?:([\d.]+)( m?s)? to )?([\d.]+)( m?s)(?: after "([^"]*)")?$/;
const OF_MATRIX = /^writes (?:did not resume|had an outage of (?:up to )?(\S+ m?s))(?: after "([^"]*)")? (in .* rows)$/;
const MAX_LISTED = 5;

/** Takes them from `tables`, which have their own check. */
export function outagesIn(run: RawRun, tables: readonly PrintedTable[]): RawOutage[] {
  const rows = tables.find(({ title }) => title.startsWith('Outages'))?.rows ?? [];
  return rows.flatMap((row) => {
    const load = loadOf(row, run.loads.filter(hasPhases));
    const silence = load && silenceOf(load, row[OUTAGE]);
    return load && silence ? { load, ms: silence.toMs - silence.fromMs, isOpen: silence.isOpen } : [];
  });
}

/** Each step must have a sentence about its outages that did not end, and one about those that did. A matrix has only one. */
export function checkOutages(sentences: readonly string[], outages: readonly RawOutage[], run: RawRun): string[] {
  const owed = new Set(outages.map(({ load, isOpen }) => `${load.step} ${isInMatrix(load, run) || isOpen}`));
  const wrong = sentences.filter((sentence) => {
    const [, step, text = ''] = /^(?:In "([\w-]+)", )?(.*)\.$/.exec(sentence) ?? [];
    const clause = text.replace(/^\w/, (letter) => letter.toLowerCase());
    const loads = run.loads.filter((load) => step === undefined || load.step === step);
    return !isTrueOfOutages(clause, loads, outages, run);
  });
  const problems = wrong.map((sentence) => `"${sentence}" is false, or has no check`);
  return sentences.length === owed.size ? problems : [...problems, `the headline does not name the outages of ${[...owed]}`];
}

/** `loads` are those of the step that the clause is about. */
function isTrueOfOutages(clause: string, loads: readonly RawLoad[], all: readonly RawOutage[], run: RawRun): boolean {
  const outages = all.filter(({ load }) => loads.includes(load));
  const open = outages.filter(({ isOpen }) => isOpen);
  const whereOf = ({ load }: RawOutage): string => {
    const { values } = labelOf(load, run);
    return values.length === 0 ? '' : ` at ${values.join(' and ')}`;
  };
  const follows = (events: string | undefined, { load }: RawOutage): boolean =>
    events === undefined || events.split(' + ').every((text) => load.events.some((event) => event.text === text));

  if (loads.some((load) => isInMatrix(load, run))) {
    const worst = open.length > 0 ? open : outages;
    const [, length, after, rows] = OF_MATRIX.exec(clause) ?? [];
    const hasLength = open.length > 0 ? length === undefined : isFigure(length ?? '', Math.max(...worst.map(({ ms }) => ms)));
    return (
      hasLength && rows === rowsText(new Set(worst.map(({ load }) => load)).size, loads) && worst.every((each) => follows(after, each))
    );
  }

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
  const ended = outages.filter(({ isOpen }) => !isOpen);
  if (ended.length > MAX_LISTED) {
    const [isRange, all, some, low, lowUnit, high = '', unit = '', after] = RANGE.exec(clause) ?? [];
    const lengthsMs = ended.map(({ ms }) => ms);
    const hasLengths =
      isFigure(`${low ?? high}${lowUnit ?? unit}`, Math.min(...lengthsMs)) && isFigure(high + unit, Math.max(...lengthsMs));
    const hasCount = Number(all ?? some ?? 1) === new Set(ended.map(({ load }) => load)).size;
    return isRange !== undefined && hasLengths && hasCount && ended.every((each) => follows(after, each));
  }
  const [, sharedEvent, lengths = ''] = LISTED.exec(clause) ?? [];
  const said = lengths.split(/(?:,| and) (?=[\d.]+ m?s\b)/).map((text) => LENGTH.exec(text) ?? []);
  const isSaid = (outage: RawOutage): boolean =>
    said.some(([, length = '', where, after = sharedEvent]) => {
      return isFigure(length, outage.ms) && where === whereOf(outage) && follows(after, outage);
    });
  return said.length === ended.length && ended.every(isSaid);
}
