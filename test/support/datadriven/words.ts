/** Splits the line of a step into words. It looks like a shell, so everything that only a shell could do is an error. */
import { GoldenMistake } from './file.ts';

const QUOTED = /"(?:[^"\\]|\\.)*"|'[^']*'/g;
const WORD = new RegExp(`(?:[^\\s"']|${QUOTED.source})+`, 'g');
const OF_A_SHELL = /^(?:&&?|\|\||\d?>>?|<)$|;$/;

function unquote(quoted: string): string {
  if (quoted.startsWith("'")) return quoted.slice(1, -1);
  try {
    return JSON.parse(quoted);
  } catch {
    throw new GoldenMistake(`expected the escapes of JSON between double quotes, got ${quoted}: single quotes keep every character`);
  }
}

function rawWordsOf(text: string): string[] {
  if (text.replace(WORD, '').trim() !== '') throw new GoldenMistake('a quote is not closed');
  return text.match(WORD) ?? [];
}

/** Single quotes keep every character, and double quotes take the escapes of JSON. */
export const wordsOf = (text: string): string[] => rawWordsOf(text).map((word) => word.replace(QUOTED, unquote));

/** Returns the words of the command, and those of each filter. */
export function splitPipeline(text: string): string[][] {
  const parts: string[][] = [[]];
  for (const word of rawWordsOf(text)) {
    if (OF_A_SHELL.test(word)) throw new GoldenMistake(`"${word}" needs quotes, because this is not a shell: write one command per line`);
    if (word === '|') parts.push([]);
    else parts.at(-1)?.push(word.replace(QUOTED, unquote));
  }
  return parts;
}
