/**
 * Parses JSON without changing its whole numbers. A double holds 15 to 17 digits, so JSON.parse turns the identifier
 * 12345678901234567890 into 12345678901234567000. Fractions are rounded to the nearest double, as in every program that reads
 * JSON.
 */

/** Stands in the parsed data for a whole number that a double cannot hold. */
export class Inexact {
  /** As it was written. */
  readonly source: string;

  constructor(source: string) {
    this.source = source;
  }
}

export function parseExactly(text: string): unknown {
  if (!mayHaveInexact(text)) return JSON.parse(text);
  const keep = (_name: string, value: unknown, context?: { readonly source?: string }): unknown => {
    const source = context?.source ?? '';
    return typeof value === 'number' && /^-?\d{16,}$/.test(source) && isInexact(source) ? new Inexact(source) : value;
  };
  return JSON.parse(text, keep);
}

/** A reviver is slow, and manages only half the depth of nesting. Looking for long numbers is fast, and few texts have one. */
function mayHaveInexact(text: string): boolean {
  if (!/[[:,\s]-?\d{16}/.test(text)) return false;
  return text.matchAll(/[[:,\s]-?(\d{16,})/g).some(([, digits = '']) => isInexact(digits));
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
