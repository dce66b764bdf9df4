/** Writes Markdown: tables, and code that cannot end early. lib/text.ts has `markdownText`, which text from outside passes first. */

/**
 * Returns a table as GitHub reads it, without a line feed at its end. Headings and cells are Markdown already.
 * @param isNumber whether a column is aligned to the right, by its index
 */
export function markdownRows(
  headings: readonly string[],
  rows: readonly (readonly string[])[],
  isNumber: (column: number) => boolean = () => false,
): string {
  const rule = headings.map((_, column) => (isNumber(column) ? '---:' : '---'));
  return [headings, rule, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** Returns a code span in one line. */
export function codeSpan(text: string): string {
  const fence = fenceFor(text, 1);
  return `${fence} ${text.replace(/\r?\n/g, ' ')} ${fence}`;
}

/** Returns more backticks than any run of them in the text has, so that no text can end the code. */
export function fenceFor(text: string, least: number): string {
  return '`'.repeat(Math.max(least, ...[...text.matchAll(/`+/g)].map(([run]) => run.length + 1)));
}
