/**
 * The order of keys: that of their UTF-8 bytes, which is also the order of code points.
 *
 * SQLite compares keys in this way (collation BINARY), so the memory store must do the same. JavaScript's `<` compares UTF-16 units:
 * `'\u{1F600}' < '\uFF01'` is true there, although U+FF01 comes first. Keys must not contain unpaired surrogates.
 */

/** Returns a negative number, zero or a positive number if `a` comes before, is the same as, or comes after `b`. */
export function compareKeys(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i += 1) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    if (x !== y) return rank(x) - rank(y);
  }
  return a.length - b.length;
}

/**
 * Returns a number that puts UTF-16 units into the order of UTF-8: surrogates,
 * which stand for code points above U+FFFF, come after U+E000 to U+FFFF.
 */
function rank(unit: number): number {
  if (unit < 0xd800) return unit;
  return unit < 0xe000 ? unit + 0x2000 : unit - 0x800;
}

/** Returns the smallest string that is greater than every string with this prefix, or null if there is none. */
export function successorOfPrefix(prefix: string): string | null {
  const points = Array.from(prefix, (char) => char.codePointAt(0) as number);
  while (points.length > 0) {
    const last = points.pop() as number;
    if (last === 0x10ffff) continue;
    points.push(last === 0xd7ff ? 0xe000 : last + 1);
    return String.fromCodePoint(...points);
  }
  return null;
}

/** Returns true if a page of a list covers this key. `next` is the end of the page, and null for the last one. */
export function isInPage(key: string, range: { readonly prefix: string; readonly after: string }, next: string | null): boolean {
  return key.startsWith(range.prefix) && compareKeys(key, range.after) > 0 && (next === null || compareKeys(key, next) <= 0);
}
