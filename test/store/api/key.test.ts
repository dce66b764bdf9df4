import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { KvctlError } from '../../../src/lib/errors.ts';
import { checkedKey, decodeKey, KEY_PREFIX, keyPath } from '../../../src/store/api/key.ts';

const refusalOf = (raw: string): string => {
  try {
    return `no refusal: ${JSON.stringify(decodeKey(raw))}`;
  } catch (error) {
    return error instanceof KvctlError ? error.code : String(error);
  }
};

describe('a key', () => {
  test.each([
    ['100%', 'a percent sign by itself'],
    ['%', 'nothing but a percent sign'],
    ['%2', 'half an escape'],
    ['%zz', 'an invalid escape'],
    ['%C3', 'half a character'],
    ['%C3%28', 'a broken character'],
    ['%C0%AF', 'an overlong slash'],
    ['%ED%A0%80', 'half a surrogate pair'],
    ['%F5%80%80%80', 'a character above Unicode'],
    ['%FF', 'a byte that is in no UTF-8'],
    ['caf\u00E9', 'raw bytes, as a parser hands them over'],
    ['a\u0080', 'a raw control character'],
    ['a\u007F', 'a raw DEL'],
    ['', 'nothing'],
  ])('as %j is refused: %s', (raw) => {
    expect(refusalOf(raw)).toBe('bad_request');
  });

  test('has up to 1,024 bytes of UTF-8, counted after decoding', () => {
    expect(decodeKey('k'.repeat(1024))).toHaveLength(1024);
    expect(refusalOf('k'.repeat(1025))).toBe('bad_request');
    // These keys consist of characters of two, three and four bytes, and are at the limit or one byte above it.
    expect(decodeKey('%C3%A9'.repeat(512))).toHaveLength(512);
    expect(refusalOf(`${'%C3%A9'.repeat(512)}a`)).toBe('bad_request');
    expect(decodeKey(`${'%E2%82%AC'.repeat(341)}a`)).toHaveLength(342);
    expect(refusalOf(`${'%E2%82%AC'.repeat(341)}aa`)).toBe('bad_request');
    expect(decodeKey('%F0%9F%A6%91'.repeat(256))).toHaveLength(512);
    expect(refusalOf('%F0%9F%A6%91'.repeat(257))).toBe('bad_request');
    expect(decodeKey('%61'.repeat(1024))).toHaveLength(1024);
  });

  test('comes back from the path that the client makes of it, whatever it is', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'binary', minLength: 1, maxLength: 256 }), (key) => {
        expect(decodeKey(keyPath(key).slice(KEY_PREFIX.length))).toBe(key);
      }),
      { numRuns: 500 },
    );
  });

  test('is percent-decoded once, never twice', () => {
    fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom('%', '2', '5', 'F', 'f', 'a', '/', '.', '+'), maxLength: 12 }), (raw) => {
        let key: string;
        try {
          key = decodeKey(raw);
        } catch {
          return;
        }
        const decodedOnce = raw.replace(/%([0-9A-Fa-f]{2})/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
        expect(key).toBe(decodedOnce);
      }),
      { numRuns: 1_000 },
    );
  });
});

describe('a key that stood in no path', () => {
  test.each(['a', '%', '%25', 'é', '__proto__', '\0', 'x'.repeat(1024), 'é'.repeat(512)])('%j is taken as it is', (key) => {
    expect(checkedKey(key)).toBe(key);
  });

  test.each(['', 'x'.repeat(1025), 'é'.repeat(513), '\ud800', 'a\udc00b'])('%j is refused', (key) => {
    expect(() => checkedKey(key)).toThrow(KvctlError);
  });
});
