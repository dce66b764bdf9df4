/** Which keys and values a node accepts. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { KvctlError } from '../../../src/lib/errors.ts';
import { checkedKey, decodeKey, keyInUrl, keyPath } from '../../../src/store/api/key.ts';
import { parseWriteBody } from '../../../src/store/api/value.ts';
import { expand, expectPlay, wordsOf } from '../../support/play.ts';
import { character } from './any-text.ts';

const textOf = (body: string, limit = 2 ** 20) => parseWriteBody(body, limit).value;

test('values.txt (failure 120)', () =>
  expectPlay('test/store/api/values.txt', async (input) => {
    const [kind = '', word = ''] = wordsOf(expand(input));
    const body = expand(input).slice(kind.length);
    try {
      if (kind === 'path') return JSON.stringify(decodeKey(word));
      if (kind === 'key') return keyPath(checkedKey(word)).slice(0, 25);
      return textOf(body, kind === 'short' ? 5 : undefined);
    } catch (error) {
      const { code, message, detail } = error as KvctlError;
      return `${code}: ${message} ${JSON.stringify(detail).replace('{}', '')}`.trim();
    }
  }));

test('every key comes back from its path, and every value is the text that JSON.stringify makes', () => {
  fc.assert(
    fc.property(fc.string({ unit: character, minLength: 1 }), fc.jsonValue({ stringUnit: character }), (key, value) => {
      expect(keyInUrl(`${keyPath(key)}?a`)).toBe(key);
      expect(textOf(`{"value":${JSON.stringify(value)}}`)).toBe(JSON.stringify(value));
    }),
  );
});
