import { expect, test } from 'vitest';
import { displayWidth } from '../../src/io/display-width.ts';

test.each([
  ['nothing', '', 0],
  ['ASCII', 'n1 -', 4],
  ['colours', '\u001b[31mred\u001b[39m', 3],
  ['accents, also combining ones', 'é e\u0301', 3],
  ['Han, kana and Hangul', '日本かナ한', 10],
  ['emoji, also of several code points', '🙂👩‍👩‍👧', 4],
  ['a sign that a selector makes an emoji', '❤️', 2],
  ['the same sign without it', '❤', 1],
  ['an ellipsis and an arrow', '… →', 3],
  ['Thai and Hebrew, whose marks stand above and below', 'สวัสดี שָׁלוֹם', 9],
  ['Hindi, whose letters join', 'नमस्ते', 4],
  ['Japanese signs that belong to no script', 'コーヒー・ミルク', 16],
  ['the wide signs of units', '㎞㈱', 4],
])('the width of %s', (_name, text, width) => {
  expect(displayWidth(text)).toBe(width);
});
