/** Reads a sentence that gives one metric for several rows, and holds it against the raw data. It shares no code with kvctl. */
import type { RawLoad, RawRun } from './raw-run.ts';

/** A value like `3 of 20`, and the words that place it, like ` at delay 50 ms in "far" at quorums 1 to 3`. */
export interface Clause {
  readonly text: string;
  readonly place: string;
}

const VALUE = String.raw`none|an unknown number|(?:at least |≥)?\d+ of \d+(?: writes?)?|≥?[\d.]+ %`;

/** Takes what follows the subject. `isPartial` is true if the sentence gives only the extremes of a sweep. */
export function clausesIn(words: string): { readonly clauses: Clause[]; readonly isPartial: boolean } {
  const clauses = words
    .replace(/\.$/, '')
    .split(';')
    .flatMap((part) => {
      const [line = '', values = line] = part.split(/:(?= )/);
      const pieces = values.split(new RegExp(`(?:,| from| to| between| and)? (?=${VALUE})`)).slice(1);
      return pieces.map((piece) => {
        const [text = ''] = new RegExp(`^(?:${VALUE})`).exec(piece) ?? [];
        return { text, place: (values === line ? '' : line) + piece.slice(text.length) };
      });
    });
  return { clauses, isPartial: /: (?:from|between) /.test(words) };
}

/** Returns true if the place has the step of the load, and for each of its swept parameters either its value or no value. */
export function namesRow(place: string, name: string, step: string | undefined): boolean {
  const [, ...selectors] = name.split(' ');
  const hasValues = selectors.every((selector) => {
    const [parameter, value = ''] = selector.split(/=(.*)/);
    const [, listed] = new RegExp(String.raw`${parameter}s? ((?:\d\S*(?: and | to |(?<=,) )?)+)`).exec(place) ?? [];
    const ranges = listed?.split(/, | and /).map((range) => range.replace(/,$/, '').split(' to ')) ?? [[value]];
    return ranges.some(([from, to]) => (to === undefined ? from === value : Number(from) <= Number(value) && Number(value) <= Number(to)));
  });
  return hasValues && (step === undefined || place.includes(`"${step}"`));
}

/** Each clause must be true of all loads that it names, and each of the `owed` loads must be named. */
export function checkRowValues(
  sentence: string,
  run: RawRun,
  owed: readonly RawLoad[],
  isTrue: (text: string, load: RawLoad) => boolean,
): string[] {
  const { clauses, isPartial } = clausesIn(sentence.replace(/^(?:Lost|\w+ \w+)/, ''));
  const hasSteps = new Set(run.loads.map(({ step }) => step)).size > 1;
  const named = clauses.map(({ place }) => run.loads.filter(({ name, step }) => namesRow(place, name, hasSteps ? step : undefined)));
  const areTrue = clauses.every(({ text }, index) => named[index]?.length && named[index].every((load) => isTrue(text, load)));
  const isComplete = isPartial || owed.every((load) => named.flat().includes(load));
  return areTrue && isComplete ? [] : [`"${sentence}" is false, or lacks one of ${owed.map(({ name }) => name)}`];
}
