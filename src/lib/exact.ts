/**
 * Parses JSON without changing its whole numbers. A double holds 15 to 17 digits, so JSON.parse turns the identifier
 * 12345678901234567890 into 12345678901234567000. Fractions are rounded to the nearest double, as in every program that reads
 * JSON.
 */
import { closingQuote } from './json-members.ts';

/** Stands in the parsed data for a whole number that a double cannot hold. */
export class Inexact {
  /** As it was written. */
  readonly source: string;

  constructor(source: string) {
    this.source = source;
  }
}

type Container = Record<string, unknown>;

/** Uses no reviver, because that is slow, and limits the depth of nesting. */
export function parseExactly(text: string): unknown {
  const root = { data: JSON.parse(text) };
  // Few texts have a long number.
  const quoted = /[[:,\s]-?\d{16}/.test(text) ? quoteInexact(text) : text;
  if (quoted.length === text.length) return root.data;
  // Both results have the same structure, and differ only in the inexact numbers.
  const pairs: [Container, Container][] = [[root, { data: JSON.parse(quoted) }]];
  for (const [container, sources] of pairs) {
    for (const [name, source] of Object.entries(sources)) {
      if (source === container[name]) continue;
      if (typeof source === 'string') container[name] = new Inexact(source);
      else pairs.push([container[name] as Container, source as Container]);
    }
  }
  return root.data;
}

/** Turns the inexact whole numbers of a valid JSON text into strings. */
function quoteInexact(text: string): string {
  const tokens = /"|(?<![\w.+-])-?\d{16}\d*(?![\w.])/g;
  let quoted = '';
  let copiedTo = 0;
  for (let match = tokens.exec(text); match !== null; match = tokens.exec(text)) {
    const { 0: token, index } = match;
    if (token === '"') tokens.lastIndex = closingQuote(text, index) + 1;
    else if (isInexact(token)) {
      quoted += `${text.slice(copiedTo, index)}"${token}"`;
      copiedTo = tokens.lastIndex;
    }
  }
  return quoted + text.slice(copiedTo);
}

function isInexact(integer: string): boolean {
  return digitsOf(integer) !== digitsOf(`${Number(integer)}`);
}

/** A replacer for JSON.stringify that writes an inexact number as it was written. */
export function asWritten(_name: string, value: unknown): unknown {
  return value instanceof Inexact ? (JSON as JSON & { rawJSON(text: string): unknown }).rawJSON(value.source) : value;
}

/** Returns the digits of a number without the zeros at its ends, so that 1000 and 1e+3 have the same. */
export function digitsOf(number: string): string {
  return number
    .replace(/e.*/i, '')
    .replace(/[-+.]/g, '')
    .replace(/^0+|(?<!0)0+$/g, '');
}
