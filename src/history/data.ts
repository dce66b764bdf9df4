/** The data of a recorded event, as JSON and EDN both provide it, with numbers that a double cannot hold kept as they were written. */

import { Inexact } from '../lib/exact.ts';
import { fail, ok, type Result } from '../lib/result.ts';
import { shortened } from '../lib/text.ts';

export type Fields = Readonly<Record<string, unknown>>;

/** Only numbers with many digits or with an exponent can be changed by parsing. */
const MAY_BE_INEXACT = /[\d.]{16}|\de/i;

/** `text` is one JSON object. */
export function parseJsonFields(text: string): Result<Fields> {
  const keep = (_name: string, value: unknown, context?: { readonly source?: string }): unknown =>
    typeof value === 'number' ? numberOf(context?.source ?? `${value}`) : value;
  try {
    return ok((MAY_BE_INEXACT.test(text) ? JSON.parse(text, keep) : JSON.parse(text)) as Fields);
  } catch (error) {
    return fail(`invalid JSON: ${(error as Error).message}`);
  }
}

export function numberOf(source: string): number | Inexact {
  const number = Number(source);
  const isLongFraction = source.length > 16 && source.includes('.');
  return Math.abs(number) > Number.MAX_SAFE_INTEGER || isLongFraction ? new Inexact(source) : number;
}

export function isInteger(data: unknown): boolean {
  return Number.isInteger(data) || (data instanceof Inexact && /^-?\d+$/.test(data.source));
}

export function isPair(data: unknown): data is readonly [unknown, unknown] {
  return Array.isArray(data) && data.length === 2;
}

/** Returns the data as JSON, with the members of objects sorted. Integers keep all digits, and fractions are rounded to a double. */
export function canonicalText(data: unknown): string {
  if (data instanceof Inexact) {
    const number = Number(data.source);
    return Math.abs(number) > Number.MAX_SAFE_INTEGER ? data.source : `${number}`;
  }
  if (typeof data !== 'object' || data === null) return JSON.stringify(data);
  if (Array.isArray(data)) return `[${data.map(canonicalText).join(',')}]`;
  const members = Object.entries(data).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([name, member]) => `${JSON.stringify(name)}:${canonicalText(member)}`).join(',')}}`;
}

/** Returns a string as it is, and other data as JSON. */
export function plainText(data: unknown): string {
  return typeof data === 'string' ? data : canonicalText(data);
}

/** Returns the beginning of the data as JSON, for messages. */
export function shortText(data: unknown, maxLength = 120): string {
  const text = data === undefined ? 'none' : canonicalText(data);
  return shortened(text, maxLength);
}
