/** Compares a part of the manual with the table that is made from the code. `npm run test:update` writes it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { isUpdating } from '../support/datadriven/golden-tests.ts';

interface GeneratedTable {
  readonly page: string;
  readonly name: string;
  readonly source: string;
  readonly table: readonly string[];
}

export function expectGeneratedTable({ page, name, source, table }: GeneratedTable): void {
  const file = new URL(`../../docs/${page}`, import.meta.url);
  const open = `<!-- ${name}: made from ${source} by \`npm run test:update\` -->\n`;
  const text = readFileSync(file, 'utf8');
  const [before, rest] = text.split(open) as [string, string];
  const made = `${before}${open}${table.join('\n')}\n${rest.slice(rest.indexOf(`<!-- /${name} -->`))}`;
  if (isUpdating()) writeFileSync(file, made);
  else expect(text).toBe(made);
}
