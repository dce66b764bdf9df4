/**
 * Reads one event of Jepsen's `history.edn` with edn-data, and converts it to the data of JSON: keywords and symbols become strings,
 * lists and sets become arrays, and a tagged value becomes its content.
 */
import { parseEDNString } from 'edn-data';
import { Inexact } from '../lib/exact.ts';
import { fail, ok, type Result } from '../lib/result.ts';
import { canonicalText, type Fields, numberOf, plainText } from './data.ts';

/** A string, a comment, a character, a brace of a set or a map, or a word such as a number or a keyword, which ends before `#{`. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"?|;[^\n]*|\\.|#?\{|\}|[^\s,"\\;()[\]{}]+(?!(?<=#)\{)/gs;
/** A string, a comment, a character, the sign for discarding, a bracket, or a word. */
const FORM_PART = /"[^"\\]*(?:\\.[^"\\]*)*"?|;[^\n]*|\\.\w*|#_|#\{|[()[\]{}]|[^\s,"\\;()[\]{}]+(?!(?<=#)\{)/gs;
const LONG_NUMBER = /^\+?(-?\d+(?:\.\d+)?(?:e[+-]?\d+)?)[NM]?$/i;
/** edn-data needs quadratic time for a long word. */
const MAX_WORD = 1_000;
/** A key that is a collection becomes text, which quotes the keys inside it again. So its size can double with each level. */
const MAX_KEY_DEPTH = 4;
const NUMBER_TAG = 'kvctl/number';
/** edn-data drops a key without a value. An entry is appended to every map, and is intact only if all keys before it have a value. */
const LAST_KEY = 'kvctl/last';

type Edn =
  | { readonly map: readonly (readonly [unknown, unknown])[] }
  | { readonly set: readonly unknown[] }
  | { readonly tag: string; readonly val: unknown };

const OPTIONS = {
  keywordAs: 'string',
  symbolAs: 'string',
  charAs: 'string',
  listAs: 'array',
  tagHandlers: { inst: (text: unknown) => text, [NUMBER_TAG]: (source: unknown) => numberOf(`${source}`) },
} as const;

/** `text` is one map whose brackets match. */
export function parseEdnFields(text: string): Result<Fields> {
  try {
    return ok(dataOf(parseEDNString(prepare(withoutDiscarded(text)), OPTIONS), 0) as Fields);
  } catch (error) {
    if (error instanceof RangeError) return fail('a string has too many escapes to be read');
    return fail(`invalid EDN: ${error instanceof TypeError ? 'a tag has no value' : (error as Error).message}`);
  }
}

/** Removes each `#_` with the form after it. edn-data handles only some of them. */
function withoutDiscarded(text: string): string {
  if (!text.includes('#_')) return text;
  // For each open collection, how many of its next forms are discarded.
  const pending = [0];
  let total = 0;
  const change = (by: number): void => {
    pending.push((pending.pop() as number) + by);
    total += by;
  };
  return text.replace(FORM_PART, (token) => {
    const kept = total > 0 || token === '#_' ? ' ' : token;
    if (token === '#_') change(1);
    else if (/^#?[([{]/.test(token)) pending.push(0);
    else if (!/^(?:;|#[^#])/.test(token)) {
      if (')]}'.includes(token) && pending.pop() !== 0) throw new Error('#_ has no form to discard');
      if (pending.at(-1) !== 0) change(-1);
    }
    return kept;
  });
}

/** Returns the text as edn-data must get it, with LAST_KEY at the end of every map. */
function prepare(text: string): string {
  const openBraces: string[] = [];
  return text.replace(TOKEN, (token) => {
    if (token === '{' || token === '#{') openBraces.push(token);
    if (token === '}' && openBraces.pop() === '{') return ` :${LAST_KEY} true}`;
    return prepareToken(token);
  });
}

/** Rewrites the tokens that edn-data would round or misread. */
function prepareToken(token: string): string {
  if (token.startsWith('"')) return token;
  if (token.startsWith(';')) return ' ';
  if (token.startsWith('\\')) return /\w/.test(token) ? token : ` ${JSON.stringify(token.slice(1))} `;
  if (token.length > MAX_WORD) throw new Error(`a word has more than ${MAX_WORD} characters`);
  if (token.startsWith('##')) return JSON.stringify(token);
  const source = LONG_NUMBER.exec(token)?.[1];
  return source === undefined || (token.length < 16 && !/[eN]/i.test(token)) ? token : `#${NUMBER_TAG} "${source}"`;
}

/** `keyDepth` is the number of keys of maps that `parsed` is, or is part of. */
function dataOf(parsed: unknown, keyDepth: number): unknown {
  if (typeof parsed !== 'object' || parsed === null || parsed instanceof Inexact) return parsed;
  if (keyDepth > MAX_KEY_DEPTH) throw new Error(`the keys of maps are nested more than ${MAX_KEY_DEPTH} levels deep`);
  if (Array.isArray(parsed)) return parsed.map((element) => dataOf(element, keyDepth));
  const edn = parsed as Edn;
  if ('tag' in edn) return dataOf(edn.val, keyDepth);
  if ('set' in edn) return sorted(dataOf(edn.set, keyDepth) as unknown[]);
  if (edn.map.at(-1)?.[0] !== LAST_KEY) throw new Error('a key of a map has no value');
  const members = new Map<string, unknown>();
  for (const [key, value] of edn.map.slice(0, -1)) {
    const name = plainText(dataOf(key, keyDepth + 1));
    if (members.has(name)) throw new Error(`a map has the key ${name} twice`);
    members.set(name, dataOf(value, keyDepth));
  }
  return Object.fromEntries(members);
}

/** Converts each element to text once, so that one large element among many small ones is not converted for each comparison. */
function sorted(elements: readonly unknown[]): readonly unknown[] {
  if (elements.length < 2) return elements;
  const withTexts = elements.map((element) => ({ element, text: canonicalText(element) }));
  return withTexts.sort((a, b) => (a.text < b.text ? -1 : 1)).map(({ element }) => element);
}
