export function codeList(words: readonly string[]): string {
  return words.map((word) => `\`${word}\``).join(', ');
}

export function table(headings: readonly string[], rows: readonly (readonly string[])[]): string[] {
  return [`| ${headings.join(' | ')} |`, `|${'---|'.repeat(headings.length)}`, ...rows.map((cells) => `| ${cells.join(' | ')} |`)];
}
