/** Measures text in the columns of a terminal. */
import { eastAsianWidth } from 'get-east-asian-width';

// biome-ignore lint/suspicious/noControlCharactersInRegex: it is what colours are made of
const COLOR = /\u001b\[[\d;]*m/g;
// biome-ignore lint/suspicious/noControlCharactersInRegex: ASCII is a range of those too
const ASCII = /^[\u0000-\u007f]*$/;
const MARKS = /[\p{Mn}\p{Me}\p{Cf}]/gu;
const EMOJI = /^(?:\p{Emoji_Presentation}|.\ufe0f)/u;

/** Returns how many columns the text takes: 2 for each wide character (Unicode TR11) and emoji, and none for colour codes. */
export function displayWidth(text: string): number {
  const shown = text.replace(COLOR, '');
  if (ASCII.test(shown)) return shown.length;
  let width = 0;
  for (const { segment } of new Intl.Segmenter().segment(shown)) width += graphemeWidth(segment);
  return width;
}

function graphemeWidth(grapheme: string): number {
  if (EMOJI.test(grapheme) || eastAsianWidth(grapheme.codePointAt(0) ?? 0) === 2) return 2;
  // Letters that share a syllable, as in Hindi, stand side by side, and marks above or below a letter take no column.
  return Math.max(1, [...grapheme.replace(MARKS, '')].length);
}
