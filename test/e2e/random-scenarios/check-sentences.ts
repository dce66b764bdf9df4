/** Holds the headline of a scenario against the raw data: its figure, both extremes, and their labels. It shares no code with kvctl. */

import { staleAmong, staleMark } from './check-followers.ts';
import { labelOf } from './check-labels.ts';
import { hasPhases, isFigure, loadOf, OUTAGE, type PrintedTable, phasesOf, silenceOf } from './check-tables.ts';
import { failuresIn, meanOf, type RawLoad, type RawRun } from './raw-run.ts';

/** `words` is how the headline must name the value, with # in place of the number. */
interface Reading {
  readonly value: number;
  readonly words: string;
  readonly where: string;
}

const SENTENCE = /^The (.*?) (?:ranges from (.*?) to (.*)|is (.*?)(?: in each of (\d+) measurements)?)\.$/;

/** A further sentence is wrong, too. Lost writes and outages come from `tables`, which have their own check. */
export function checkSentences(run: RawRun, conclusion: string, tables: readonly PrintedTable[]): string[] {
  const figures = leadingFigures(run, tables);
  const sentences = conclusion.split(/(?<=\.) (?=[A-Z])/);
  if (sentences.length !== figures.length) return [`"${conclusion}" does not give the ${figures.map(([subject]) => subject)}`];
  return figures.flatMap((figure, index) => checkSentence(sentences[index] ?? '', figure));
}

type Figure = readonly [subject: string, readings: Reading[]];

function checkSentence(conclusion: string, [subject, readings]: Figure): string[] {
  const values = readings.map(({ value }) => value);
  const isNamed = (text: string, value: number): boolean =>
    readings.some((reading) => reading.value === value && says(text, reading, reading.where));
  const [, said, lowest = '', highest = '', only, count] = SENTENCE.exec(conclusion.replaceAll(' (?)', '')) ?? [];
  const isTrue = (): boolean => {
    if (only === undefined) return isNamed(lowest, Math.min(...values)) && isNamed(highest, Math.max(...values));
    return readings.length === Number(count ?? 1) && readings.every((reading) => says(only, reading, count ? '' : reading.where));
  };
  return said === subject && isTrue() ? [] : [`"${conclusion}" does not give the ${subject}: ${JSON.stringify(readings)}`];
}

function says(text: string, { value, words }: Reading, where: string): boolean {
  if (!words.includes('#')) return text === words + where;
  const [figure = ''] = /\d[\d.]*(?: m?s\b)?/.exec(text) ?? [];
  return isFigure(figure, value) && text === words.replace('#', figure) + where;
}

/** Returns the worst harm to writes and the stale reads of loads, or else the first figure that the run has. */
function leadingFigures(run: RawRun, tables: readonly PrintedTable[]): Figure[] {
  const phased = run.loads.filter(hasPhases);
  const outageRows = tables.find(({ title }) => title.startsWith('Outages'))?.rows ?? [];
  const rowsOf = (load: RawLoad) => outageRows.filter((row) => loadOf(row, phased) === load);
  const lost = phased.flatMap((load) => {
    const value = Number(rowsOf(load)[0]?.['lost']?.replace('at least ', ''));
    return Number.isNaN(value) ? [] : { value, words: value === 0 ? '0' : 'at least #', where: whereOf(load, run) };
  });
  const outages = phased.map((load) => {
    const silences = rowsOf(load).flatMap((row) => silenceOf(load, row[OUTAGE]) ?? []);
    const lengths = silences.map(({ fromMs, toMs, isOpen }) => ({ value: toMs - fromMs, words: isOpen ? 'more than #' : '#' }));
    const [longest = { value: 0, words: 'none' }] = lengths.sort((a, b) => b.value - a.value);
    return { ...longest, where: whereOf(load, run) };
  });
  const failed = run.loads.map((load) => ({
    value: failuresIn(load.writes),
    words: `# of ${load.writes.length}`,
    where: whereOf(load, run),
  }));
  const withoutOutage = run.loads.filter((load) => rowsOf(load).every((row) => row[OUTAGE] === '-'));
  const hasOtherFailures = withoutOutage.some(({ writes }) => failuresIn(writes) > 0);
  const harms = Object.entries({
    'number of lost writes': lost,
    'longest outage': hasOtherFailures ? [] : outages,
    'number of failed writes': failed,
  });
  const stale = run.loads.flatMap((load) => {
    const served = load.reads.length - failuresIn(load.reads);
    return served === 0
      ? []
      : { value: staleAmong(load.reads, load, run), words: `${staleMark(load.reads)}# of ${served}`, where: whereOf(load, run) };
  });
  const isHarm = ([, readings]: Figure): boolean => readings.some(({ value }) => value > 0);
  const found = [...harms.filter(isHarm).slice(0, 1), ['number of stale reads', stale] as const].filter(isHarm);
  if (found.length > 0) return found;
  return [run.staleQuorums.length > 0 ? ['share of stale reads', staleShares(run)] : ['mean latency', means(run)]];
}

function staleShares({ staleQuorums, staleReads }: RawRun): Reading[] {
  return staleQuorums.map((quorum) => {
    const reads = staleReads.filter(({ row, isStale }) => row.endsWith(`=${quorum}`) && isStale !== null);
    return {
      value: (100 * reads.filter(({ isStale }) => isStale).length) / reads.length,
      words: '# %',
      where: ` after 0 ms at quorum ${quorum}`,
    };
  });
}

function means(run: RawRun): Reading[] {
  const readings = run.loads.flatMap((load) =>
    phasesOf(load).map(({ events, writes }) => {
      const after = [...new Set(events.map(({ text }) => text))].join(' + ');
      const when = after === '' ? ' at the start' : ` after "${after}"`;
      return { value: meanOf(writes), words: '#', where: whereOf(load, run) + (hasPhases(load) ? when : '') };
    }),
  );
  return readings.filter(({ value }) => !Number.isNaN(value));
}

function whereOf(load: RawLoad, run: RawRun): string {
  const { steps, values } = labelOf(load, run);
  const at = values.length === 0 ? '' : ` at ${values.join(' and ')}`;
  return at + steps.map((step) => ` in "${step}"`).join('');
}
