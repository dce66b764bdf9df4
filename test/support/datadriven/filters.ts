/** The filters behind a command. One that selects nothing fails, because its case would test nothing. */
import { GoldenMistake } from './file.ts';

export type Filter = (text: string) => string;

function nothingSelected(what: string, text: string): Error {
  return new Error(`${what} in this output:\n${text}`);
}

function grep(words: readonly string[]): Filter {
  const [option, source] = words.length === 1 ? [undefined, words[0]] : words;
  if (source === undefined || words.length > 2 || ![undefined, '-v', '-o'].includes(option))
    throw new GoldenMistake('usage: grep [-v | -o] PATTERN, with quotes around a pattern that has spaces');
  const pattern = new RegExp(source, 'g');
  const select = (line: string): readonly string[] => {
    const matches = line.match(pattern);
    if (option === '-o') return matches ?? [];
    return (matches === null) === (option === '-v') ? [line] : [];
  };
  return (text) => {
    const selected = text.split('\n').flatMap(select);
    if (selected.length === 0) throw nothingSelected(`grep ${words.join(' ')} selects no line`, text);
    return selected.join('\n');
  };
}

export function headLinesOf(words: readonly string[]): number {
  if (words.length !== 1 || !/^[1-9]\d*$/.test(`${words[0]}`)) throw new GoldenMistake('usage: head LINES');
  return Number(words[0]);
}

function head(words: readonly string[]): Filter {
  const count = headLinesOf(words);
  return (text) => text.split('\n').slice(0, count).join('\n');
}

/** Keeps the layout of the document, and the lines of stderr. */
function pick(names: readonly string[]): Filter {
  if (names.length === 0) throw new GoldenMistake('usage: pick MEMBER…');
  return (text) => {
    const { stderr = [], stdout = [] } = Object.groupBy(text.split('\n'), (line) => (line.startsWith('! ') ? 'stderr' : 'stdout'));
    let document: Readonly<Record<string, unknown>>;
    try {
      document = { ...JSON.parse(stdout.join('\n')) };
    } catch {
      throw nothingSelected('pick finds no JSON document', text);
    }
    const missing = names.find((name) => !Object.hasOwn(document, name));
    if (missing !== undefined) throw nothingSelected(`pick finds no member "${missing}"`, text);
    const picked = Object.fromEntries(names.map((name) => [name, document[name]]));
    return [...stderr, JSON.stringify(picked, null, stdout.length > 1 ? 2 : 0)].join('\n');
  };
}

export const FILTERS: ReadonlyMap<string, (words: readonly string[]) => Filter> = new Map([
  ['grep', grep],
  ['head', head],
  ['pick', pick],
]);

export function filterOf([name = '', ...words]: readonly string[]): Filter {
  const make = FILTERS.get(name);
  if (make === undefined) throw new GoldenMistake(`unknown filter "${name}": there are ${[...FILTERS.keys()].join(', ')}`);
  return make(words);
}
