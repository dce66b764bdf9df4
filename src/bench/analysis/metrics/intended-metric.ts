/** Guesses the metric that a user means by an unknown name. Users often type the heading of a column, which can differ from the name. */
import { list } from '../../../lib/text.ts';
import { type ThresholdTerm, termNamed, type Vocabulary } from './threshold.ts';

/** A name, or a heading like `write outage` or `writes/s`. */
const TYPED_NAME = /\b[a-z][\w ]{0,40}(?:\/s\b)?/gi;

/** Returns a remark like ` (Did you mean gap?)` for an invalid threshold, or an empty string. */
export function metricSuggestion(threshold: string, vocabulary: Vocabulary): string {
  const values = vocabulary.flatMap(({ words = [] }) => words);
  const typedNames = (threshold.match(TYPED_NAME) ?? []).map((name) => name.trim());
  const unknownNames = typedNames.filter((name) => termNamed(vocabulary, name) === undefined && !isValueIn(threshold, name, values));
  const meant = unknownNames.flatMap((name) => termsWithHeading(name, vocabulary)).map(({ names }) => names[0]);
  return meant.length === 0 ? '' : ` (Did you mean ${list([...new Set(meant)], 'or')}?)`;
}

/** In `parity<lag`, `lag` is a value of `parity`, and not a name. */
function isValueIn(threshold: string, name: string, values: readonly string[]): boolean {
  return values.includes(name) && !threshold.trimStart().startsWith(name);
}

/** Prefers a heading that has exactly these words, so `in_sync` finds `in sync`, and not also `all in sync after`. */
function termsWithHeading(name: string, vocabulary: Vocabulary): ThresholdTerm[] {
  const typed = wordsOf(name);
  const hasAllWords = ({ heading = '' }: ThresholdTerm): boolean => typed.every((word) => wordsOf(heading).includes(word));
  const similar = vocabulary.filter(hasAllWords);
  const exact = similar.filter(({ heading = '' }) => wordsOf(heading).length === typed.length);
  return exact.length > 0 ? exact : similar;
}

function wordsOf(text: string): string[] {
  return text.toLowerCase().split(/[ _]+/);
}
