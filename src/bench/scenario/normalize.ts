/** Accepts the usual other spellings of a scenario file: numbers in quotes, words with capital letters, and empty sections. */
import type { Path, YamlSource } from '../../io/yaml.ts';

/** Fields whose values are numbers. */
const NUMBER_FIELDS: ReadonlySet<string> = new Set([
  'seed',
  'followers',
  'quorum',
  'loss',
  'writes',
  'concurrency',
  'keys',
  'value_bytes',
  'read_share',
  'read_quorum',
  'rate',
  'start',
  'target',
  'warmup',
]);
/** Fields whose values are one of a few words. */
const KEYWORD_FIELDS: ReadonlySet<string> = new Set(['target', 'executor', 'read']);
/** Fields with data of the user, and with texts that have their own rules. */
const VERBATIM_FIELDS: ReadonlySet<string> = new Set([
  'value',
  'key',
  'expect',
  'name',
  'description',
  'why',
  'shows',
  'sweep',
  'settings',
]);

/** Returns the data with numbers and words as the schema has them. */
export function withUsualSpelling(data: unknown): unknown {
  if (Array.isArray(data)) return data.map(withUsualSpelling);
  if (typeof data !== 'object' || data === null) return data;
  return Object.fromEntries(Object.entries(data).map(([name, value]) => [name, VERBATIM_FIELDS.has(name) ? value : respell(name, value)]));
}

function respell(name: string, value: unknown): unknown {
  if (typeof value !== 'string') return withUsualSpelling(value);
  if (NUMBER_FIELDS.has(name) && /^ *\d+(\.\d+)? *$/.test(value)) return Number(value);
  if (name === 'store') return storeNamed(value);
  return KEYWORD_FIELDS.has(name) ? value.trim().toLowerCase() : value;
}

/** The optional sections, with `*` for the index of a step, or for a selector of `expect`. */
const SECTIONS: readonly (readonly string[])[] = [
  ['cluster'],
  ['cluster', 'network'],
  ['cluster', 'settings'],
  ['expect'],
  ['expect', '*'],
  ['steps', '*', 'during'],
  ['steps', '*', 'after'],
  ['steps', '*', 'load', 'stages'],
  ['steps', '*', 'put', 'expect'],
  ['steps', '*', 'get', 'expect'],
  ['steps', '*', 'del', 'expect'],
];
/** An empty `load:` is not left out, because its step would then do nothing. It becomes `{}`, a load with the defaults. */
const LOAD = ['steps', '*', 'load'];
const DEEPEST_SECTION = Math.max(...SECTIONS.map(({ length }) => length));

/**
 * Leaves out the sections whose entries are all commented out, which YAML reads as null. A typed `null` stays, and is refused.
 * @param path the place of the data in the file
 */
export function withoutEmptySections(data: unknown, source: Pick<YamlSource, 'isBlank'>, path: Path = []): unknown {
  if (isAt(path, LOAD) && source.isBlank(path)) return {};
  if (typeof data !== 'object' || data === null || path.length >= DEEPEST_SECTION) return data;
  if (Array.isArray(data)) return data.map((item, index) => withoutEmptySections(item, source, [...path, index]));
  const isEmptySection = (place: Path): boolean => SECTIONS.some((section) => isAt(place, section)) && source.isBlank(place);
  const kept = Object.entries(data).filter(([name]) => !isEmptySection([...path, name]));
  return Object.fromEntries(kept.map(([name, value]) => [name, withoutEmptySections(value, source, [...path, name])]));
}

function isAt(path: Path, pattern: readonly string[]): boolean {
  return path.length === pattern.length && pattern.every((member, index) => member === '*' || member === path[index]);
}

/** The names that `--engine` takes, too. */
const STORE_NAMES: ReadonlyMap<string, string> = new Map([
  ['postgresql', 'postgres'],
  ['kvctl', 'sqlite'],
]);

export function storeNamed(text: string): string {
  const name = text.trim().toLowerCase();
  return STORE_NAMES.get(name) ?? name;
}
