/** Fits a table whose first two columns are keys and their values into the terminal. Keys tell the lines apart, so values are cut first. */

import { displayWidth } from '../../io/display-width.ts';
import type { Output } from '../output/output.ts';
import { GAP } from '../output/table.ts';
import { visibleCell } from '../output/terminal.ts';

type Rows = readonly (readonly string[])[];

/** Neither a key nor a value is cut to fewer columns, even if the table then remains too wide. */
const MIN_WIDTH = 10;
const GRAPHEMES = new Intl.Segmenter();

/** Returns a function that fits each page of the table. It changes nothing for a file, or with --wide. */
export function keyTableFitter(out: Pick<Output, 'isTty' | 'isWide' | 'width'>, headings: readonly string[]): (rows: Rows) => Rows {
  if (!out.isTty || out.isWide) return (rows) => rows;
  // A column is never narrower than it was on an earlier page.
  let printed = headings.map(displayWidth);
  return (rows) => {
    const widthOf = (text = ''): number => displayWidth(visibleCell(cut(text, out.width)));
    const [key = 0, value = 0, ...others] = printed.map((least, column) => Math.max(least, ...rows.map((row) => widthOf(row[column]))));
    const [printedKey = 0, printedValue = 0] = printed;
    const room = out.width - others.reduce((sum, width) => sum + width + GAP, GAP);
    const valueWidth = Math.min(value, Math.max(room - key, MIN_WIDTH, printedValue));
    const keyWidth = Math.min(key, Math.max(room - valueWidth, MIN_WIDTH, printedKey));
    printed = [keyWidth, valueWidth, ...others];
    return rows.map(([name = '', text = '', ...rest]) => [cut(name, keyWidth), cut(text, valueWidth), ...rest]);
  };
}

/** Returns the text if it takes at most this many columns, and otherwise its beginning with `…`. */
function cut(text: string, width: number): string {
  let used = 0;
  let end = 0;
  for (const { segment, index } of GRAPHEMES.segment(text)) {
    if (used < width) end = index;
    used += displayWidth(visibleCell(segment));
    if (used > width) return `${text.slice(0, end)}…`;
  }
  return text;
}
