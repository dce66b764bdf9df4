/** Parses the query of a request. Unknown and repeated parameters are errors, because ignoring a misspelt one would give a wrong result. */
import { KvctlError } from '../../lib/errors.ts';
import { list } from '../../lib/text.ts';
import { decodePercent } from './key.ts';

/** The longest wait for the followers of a database that a query may ask for. */
export const MAX_LOG_WAIT_MS = 86_400_000;

/** Returns the parameters by name, percent-decoded; those that are absent are undefined. */
export function parseQuery<Name extends string>(query: string, known: readonly Name[]): { readonly [name in Name]?: string } {
  const found: { [name in Name]?: string } = Object.create(null);
  if (query === '') return found;
  for (const part of query.split('&')) {
    const equals = part.indexOf('=');
    const name = decode(equals === -1 ? part : part.slice(0, equals)) as Name;
    if (!known.includes(name))
      throw new KvctlError(
        'bad_request',
        `expected ${known.length === 0 ? 'nothing' : `only ${known.join(', ')}`} in the query, got ${JSON.stringify(name)}`,
      );
    if (found[name] !== undefined) throw new KvctlError('bad_request', `expected ${name} once in the query, got it twice`);
    found[name] = decode(equals === -1 ? '' : part.slice(equals + 1));
  }
  return found;
}

export function integerParameter(name: string, text: string, min: number, max: number): number {
  const value = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN;
  if (!(value >= min && value <= max))
    throw new KvctlError('bad_request', `expected ${name} to be an integer from ${min} to ${max}, got ${JSON.stringify(text)}`);
  return value;
}

export function wordParameter<Word extends string>(name: string, text: string, words: readonly Word[]): Word {
  const found = words.find((word) => word === text);
  if (found === undefined) throw new KvctlError('bad_request', `expected ${name} to be ${list(words, 'or')}, got ${JSON.stringify(text)}`);
  return found;
}

function decode(text: string): string {
  return decodePercent(text.replaceAll('+', ' '), 'query');
}
