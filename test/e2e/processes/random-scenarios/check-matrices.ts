/** Holds the matrices and the extremes of a sweep of two parameters against the raw data. It shares no code with kvctl. */
import { namesRow } from './check-row-values.ts';
import { isFigure, type PrintedTable } from './check-tables.ts';
import { failuresIn, meanOf, type RawLoad, type RawRun } from './raw-run.ts';

export const OF_EXTREMES = /^Mean latency of a write(?: in "[\w-]+")?: /;

/** Returns true if the step of the load sweeps two parameters. */
export function isInMatrix(load: RawLoad, { loads }: RawRun): boolean {
  return loads.some(({ step, sweep }) => step === load.step && sweep !== load.sweep);
}

function matrixSteps(run: RawRun): RawLoad[][] {
  const loads = run.loads.filter((load) => isInMatrix(load, run));
  return [...Map.groupBy(loads, ({ step }) => step).values()];
}

/** The cells of a matrix, line by line, are its loads in the order in which they ran. */
export function checkMatrices(run: RawRun, tables: readonly PrintedTable[], stdout: string): string[] {
  const hasSteps = new Set(run.loads.map(({ step }) => step)).size > 1;
  const printed = stdout.split('\n').map((line) => line.replaceAll('?', '').trim().split(/ {2,}/).join());
  return matrixSteps(run).flatMap((loads) => {
    const owed = {
      'Mean latency of a write in ms': loads.map(({ writes }) => meanOf(writes)),
      'Failed writes': loads.map(({ writes }) => failuresIn(writes)),
      'Failed reads': loads.map(({ reads }) => failuresIn(reads)),
    };
    return Object.entries(owed).flatMap(([subject, values]) => {
      const name = subject + (hasSteps ? ` in "${loads[0]?.step}"` : '');
      const lines = tables.find(({ title }) => title.split(':')[0] === name)?.rows.map((row) => Object.values(row)) ?? [];
      const cells = lines.flatMap((line) => line.slice(1));
      const isOwed = subject.startsWith('Mean') || values.some((value) => value > 0);
      const isTrue = isOwed ? values.every((value, index) => isFigure(cells[index] ?? '', value)) : cells.length === 0;
      return isTrue && lines.every((line) => printed.includes(line.join())) ? [] : [`the matrix "${name}" lacks ${values}`];
    });
  });
}

/** Each such step has one sentence, which names the rows with the lowest and the highest mean. */
export function checkExtremes(run: RawRun, sentences: readonly string[]): string[] {
  return matrixSteps(run).flatMap((loads, index) => {
    const ranked = loads.filter(({ writes }) => meanOf(writes) >= 0).sort((a, b) => meanOf(a.writes) - meanOf(b.writes));
    const said = [...(sentences[index] ?? '').matchAll(/([\d.]+ ms)( at [^,]*?)(?:, highest|\.$)/g)];
    const isTrue = [...new Set([ranked[0], ranked.at(-1)])].every((load, end) => {
      const [, mean = '', place = ''] = said[end] ?? [];
      return load === undefined || (isFigure(mean, meanOf(load.writes)) && namesRow(place, load.name, undefined));
    });
    return isTrue ? [] : [`"${sentences[index]}" does not have the extremes of ${loads[0]?.step}`];
  });
}
