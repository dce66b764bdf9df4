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
const LONG_NUMBER = /^\+?(-?\d+(?:\.\d+)?(?:e[+-]?\d+)?)[NM]?$/i;
/** edn-data needs quadratic time for a long word. */
const MAX_WORD = 1_000;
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
    return ok(dataOf(parseEDNString(prepare(text), OPTIONS)) as Fields);
  } catch (error) {
    const isOfInput = !(error instanceof TypeError || error instanceof RangeError);
    return fail(isOfInput ? `invalid EDN: ${(error as Error).message}` : 'invalid EDN: a tag has no value');
  }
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

function dataOf(parsed: unknown): unknown {
  if (typeof parsed !== 'object' || parsed === null || parsed instanceof Inexact) return parsed;
  if (Array.isArray(parsed)) return parsed.map(dataOf);
  const edn = parsed as Edn;
  if ('tag' in edn) return dataOf(edn.val);
  if ('set' in edn) return edn.set.map(dataOf).sort((a, b) => (canonicalText(a) < canonicalText(b) ? -1 : 1));
  if (edn.map.at(-1)?.[0] !== LAST_KEY) throw new Error('a key of a map has no value');
  const members = new Map<string, unknown>();
  for (const [key, value] of edn.map.slice(0, -1)) {
    const name = plainText(dataOf(key));
    if (members.has(name)) throw new Error(`a map has the key ${name} twice`);
    members.set(name, dataOf(value));
  }
  return Object.fromEntries(members);
}
