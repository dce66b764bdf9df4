import { describe, expect, test } from 'vitest';
import { jsonStart, markdownText, shellWord, shortened, visible, visibleLines } from '../../src/lib/text.ts';

describe('text from outside', () => {
  test.each([
    ['a\tb\r\n', 'a\\tb\\r\\n'],
    ['\u001b[2J', '\\u001b[2J'],
    ['\u0000\u007f\u009b', '\\u0000\\u007f\\u009b'],
    ['abc\u202edcba', 'abc\\u202edcba'],
    ['äöü 日本 👩‍👩‍👧', 'äöü 日本 👩‍👩‍👧'],
  ])('%j is shown as %s', (text, shown) => {
    expect(visible(text)).toBe(shown);
  });

  test('may keep its lines', () => {
    expect(visibleLines('a\r\n\tb\u0007')).toBe('a\\r\n\tb\\u0007');
  });
});

test.each([
  ['www.example.org', 'www\\.example.org'],
  ['see https://example.org/a', 'see https\\://example.org/a'],
  ['# a heading', '\\# a heading'],
  ['- an item', '\\- an item'],
  ['1. an item', '1\\. an item'],
  ['-', '-'],
  ['1.5 ms - and #3', '1.5 ms - and #3'],
])('%j is not a link, heading or list in Markdown', (text, written) => {
  expect(markdownText(text)).toBe(written);
});

test.each([
  ['key0', 'key0'],
  ['a b', "'a b'"],
  ["it's $HOME", "'it'\\''s $HOME'"],
  ['', "''"],
])('the word %j is typed into a shell as %s', (word, typed) => {
  expect(shellWord(word)).toBe(typed);
});

describe('the beginning of a value', () => {
  test.each([
    [{ a: [1, null] }, '{"a":[1,null]}'],
    ['"', '"\\""'],
    [undefined, 'nothing'],
    ['x'.repeat(200), `"${'x'.repeat(119)}…`],
  ])('%j', (value, text) => {
    expect(jsonStart(value)).toBe(text);
  });

  test('is told of what is nested deeper than the stack, too', () => {
    expect(jsonStart(JSON.parse('['.repeat(100_000) + ']'.repeat(100_000)))).toContain('too deeply');
  });
});

test.each([
  ['abcd', 'abcd'],
  ['abcde', 'abc…'],
  ['ab😀e', 'ab…'],
])('%j is shortened to %j', (text, expected) => {
  expect(shortened(text, 3)).toBe(expected);
});
