/** Holds the matrices and the sentences of a sweep of two parameters against the raw data. It shares no code with kvctl. */
import { isFigure, type PrintedTable } from './check-tables.ts';
import { failuresIn, meanOf, type RawLoad, type RawRun } from './raw-run.ts';

export const OF_RANGES = /^Mean latency of a write(?: in "[\w-]+")?: /;
export const OF_TOTALS = /^\d+ (?:write|read)s? failed in (?:all|\d+ of) \d+ rows/;

/** Returns true if the step of the load sweeps two parameters. */
export function isInMatrix(load: RawLoad, { loads }: RawRun): boolean {
  return loads.some(({ step, sweep }) => step === load.step && sweep !== load.sweep);
}

export function matrixSteps(run: RawRun): RawLoad[][] {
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

/** Each such step has one sentence with the lowest and the highest mean. */
export function checkRanges(run: RawRun, sentences: readonly string[]): string[] {
  return matrixSteps(run).flatMap((loads, index) => {
    const means = loads.map(({ writes }) => meanOf(writes)).filter((ms) => ms >= 0);
    const [low = '', high = low] = sentences[index]?.match(/[\d.]+ ms/g) ?? [];
    const isTrue = means.length === 0 || (isFigure(low, Math.min(...means)) && isFigure(high, Math.max(...means)));
    return isTrue ? [] : [`"${sentences[index]}" does not have the range of ${loads[0]?.step}`];
  });
}

/** Returns words like `in 2 of 4 rows`. */
export function rowsText(affected: number, { length }: readonly RawLoad[]): string {
  return `in ${affected === length ? 'all' : `${affected} of`} ${length} rows`;
}

/** Each such step has a sentence for each kind of request of which some failed. */
export function checkTotals(run: RawRun, sentences: readonly string[]): string[] {
  const owed = (['writes', 'reads'] as const).flatMap((kind) =>
    matrixSteps(run).flatMap((loads) => {
      const counts = loads.map((load) => failuresIn(load[kind])).filter(Boolean);
      const total = counts.reduce((sum, each) => sum + each, 0);
      return total === 0 ? [] : `${total} ${total === 1 ? kind.slice(0, -1) : kind} failed ${rowsText(counts.length, loads)}`;
    }),
  );
  const isTrue = sentences.length === owed.length && owed.every((text, index) => sentences[index]?.startsWith(text));
  return isTrue ? [] : [`"${sentences.join(' ')}" is not "${owed.join('. ')}"`];
}
