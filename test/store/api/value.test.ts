/** Which keys and values a node accepts. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkedKey, decodeKey, keyInUrl, keyPath } from '../../../src/store/api/key.ts';
import { checkValueBody } from '../../../src/store/api/request.ts';
import { refusalOf } from '../../support/failure-of.ts';
import { character } from './any-text.ts';

const textOf = (body: string, limit = 2 ** 20) => checkValueBody(body, limit).value;

test('a key in a path is decoded once, and must be UTF-8', () => {
  expect(decodeKey('%252F+%2f%C3%A9')).toBe('%2F+/é');
  expect(refusalOf(() => decodeKey('%C0%AF'))).toMatchInlineSnapshot(
    `"bad_request: expected a percent-encoded key of UTF-8 (% itself is %25), got "%C0%AF""`,
  );
  expect(refusalOf(() => decodeKey('%F5%80%80%80'))).toMatchInlineSnapshot(
    `"bad_request: expected a percent-encoded key of UTF-8 (% itself is %25), got "%F5%80%80%80""`,
  );
  expect(refusalOf(() => decodeKey('café'))).toMatchInlineSnapshot(
    `"bad_request: expected a percent-encoded key, got raw bytes in "café""`,
  );
  expect(refusalOf(() => decodeKey(`${'%'.repeat(99)}`))).toMatchInlineSnapshot(
    `"bad_request: expected a percent-encoded key of UTF-8 (% itself is %25), got "%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%""`,
  );
});

test('a key has up to 1,024 bytes, counted after decoding', () => {
  expect(decodeKey(`${'k'.repeat(1023)}%61`)).toBe(`${'k'.repeat(1023)}a`);
  expect(keyPath(checkedKey(`${'€'.repeat(341)}a`))).toBe(`/kv/${encodeURIComponent(`${'€'.repeat(341)}a`)}`);
  expect(refusalOf(() => keyPath(checkedKey(`${'€'.repeat(341)}aa`)))).toMatchInlineSnapshot(
    `"bad_request: expected a key of 1 to 1024 bytes of UTF-8, got 1025 {"bytes":1025}"`,
  );
  expect(refusalOf(() => keyPath(checkedKey(`${'€'.repeat(342)}`)))).toMatchInlineSnapshot(
    `"bad_request: expected a key of 1 to 1024 bytes of UTF-8, got 1026 {"bytes":1026}"`,
  );
  expect(keyPath(checkedKey(`${'🦑'.repeat(256)}`))).toBe(`/kv/${encodeURIComponent(`${'🦑'.repeat(256)}`)}`);
  expect(refusalOf(() => keyPath(checkedKey('a\udc00b')))).toMatchInlineSnapshot(
    `"bad_request: expected a key of well-formed Unicode, got one with half a surrogate pair"`,
  );
  expect(keyPath(checkedKey('..'))).toBe('/kv/%2E%2E');
});

test('a value must stay what it is. Other members of the body need not (failure 120)', () => {
  expect(refusalOf(() => textOf('{"value":[-1e400]}'))).toMatchInlineSnapshot(
    `"bad_request: expected numbers that a double can hold (below about 1.8e308), got one that becomes infinite"`,
  );
  expect(refusalOf(() => textOf('{"value":[{"id":-9007199254740993}]}'))).toMatchInlineSnapshot(
    `"bad_request: expected whole numbers that a double can hold, got -9007199254740993, which would become -9007199254740992: write it as a text, "-9007199254740993""`,
  );
  expect(refusalOf(() => textOf('{"value":12345678901234567890}'))).toMatchInlineSnapshot(
    `"bad_request: expected whole numbers that a double can hold, got 12345678901234567890, which would become 12345678901234567000: write it as a text, "12345678901234567890""`,
  );
  expect(textOf('{"value":1,"other":[1e400,12345678901234567890]}')).toBe('1');
  expect(textOf(`{"value":${'['.repeat(4_400)}${']'.repeat(4_400)}}`)).toBe(`${'['.repeat(4_400)}${']'.repeat(4_400)}`);
  expect(refusalOf(() => textOf(`{"value":${'['.repeat(100000)}${']'.repeat(100000)}}`))).toMatchInlineSnapshot(
    `"bad_request: expected a value nested less deeply, got one that is too deep to be written as text"`,
  );
  expect(refusalOf(() => textOf(''))).toMatchInlineSnapshot(`"bad_request: expected a JSON body like {"value": 1}, got no body"`);
});

test('the limit, here 5 bytes, applies to the text that is stored', () => {
  expect(textOf('{"value":   [ 1 , 2 ]   }', 5)).toBe('[1,2]');
  expect(textOf('{"value":"\\u0061\\u0061\\u0061"}', 5)).toBe('"aaa"');
  expect(refusalOf(() => textOf('{"value":"abcd"}', 5))).toMatchInlineSnapshot(
    `"too_large: expected a value of at most 5 bytes of JSON, got 6 {"bytes":6,"max_bytes":5}"`,
  );
  expect(refusalOf(() => textOf('{"value":"éé"}', 5))).toMatchInlineSnapshot(
    `"too_large: expected a value of at most 5 bytes of JSON, got 6 {"bytes":6,"max_bytes":5}"`,
  );
});

test('every key comes back from its path, and every value is the text that JSON.stringify makes', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: character, minLength: 1 }), fc.jsonValue({ stringUnit: character }), (key, value) => {
      expect(keyInUrl(`${keyPath(key)}?a`)).toBe(key);
      expect(textOf(`{"value":${JSON.stringify(value)}}`)).toBe(JSON.stringify(value));
    }),
  );
});
