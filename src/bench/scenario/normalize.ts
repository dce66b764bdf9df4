/** Accepts the usual other spellings of a scenario file: numbers in quotes, and words with capital letters. */

/** Members whose values are numbers. */
const NUMBERS: ReadonlySet<string> = new Set([
  'seed',
  'followers',
  'quorum',
  'loss',
  'writes',
  'concurrency',
  'keys',
  'value_bytes',
  'read_share',
  'rate',
  'start',
  'target',
  'warmup',
]);
/** Members whose values are one of a few words. */
const WORDS: ReadonlySet<string> = new Set(['target', 'executor', 'read']);
/** Members with data of the user, and with texts that have their own rules. */
const AS_THEY_ARE: ReadonlySet<string> = new Set(['value', 'key', 'expect', 'name', 'description', 'why', 'shows', 'sweep', 'settings']);

/** Returns the data with numbers and words as the schema has them. */
export function withUsualSpelling(data: unknown): unknown {
  if (Array.isArray(data)) return data.map(withUsualSpelling);
  if (typeof data !== 'object' || data === null) return data;
  return Object.fromEntries(Object.entries(data).map(([name, value]) => [name, AS_THEY_ARE.has(name) ? value : spelled(name, value)]));
}

function spelled(name: string, value: unknown): unknown {
  if (typeof value !== 'string') return withUsualSpelling(value);
  if (NUMBERS.has(name) && /^ *\d+(\.\d+)? *$/.test(value)) return Number(value);
  if (name === 'store') return storeNamed(value);
  return WORDS.has(name) ? value.trim().toLowerCase() : value;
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
