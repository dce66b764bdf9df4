/** src/README.md quotes the code. Each excerpt is followed by a link to its file, which must have the same lines. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const PAGE = new URL('../../src/README.md', import.meta.url);
const MAX_LINES = 15;
const LINKED_BLOCK = /^```\w+\n((?:(?!```).*\n)+)```\n\[[^\]\n]+\]\(([^)\n]+)\)$/gm;

const page = readFileSync(PAGE, 'utf8');
const excerpts = [...page.matchAll(LINKED_BLOCK)].map(([, code = '', path = '']) => ({ path, lines: code.trimEnd().split('\n') }));

test('every block of TypeScript links to its file', () => {
  const blocks = page.match(/^```ts$/gm) ?? [];
  expect(blocks).not.toHaveLength(0);
  expect(excerpts.filter(({ path }) => path.endsWith('.ts'))).toHaveLength(blocks.length);
});

test.each(excerpts)('the excerpt of $path is short, and differs from the file only in its indentation', ({ path, lines }) => {
  const source = readFileSync(new URL(path, PAGE), 'utf8').split('\n');
  const start = source.findIndex((line) => line.trimStart() === lines[0]);
  expect(start, `the line "${lines[0]}"`).not.toBe(-1);
  const indentation = source[start]?.search(/\S/);
  expect(source.slice(start, start + lines.length).map((line) => line.slice(indentation))).toEqual(lines);
  expect(lines.length).toBeLessThanOrEqual(MAX_LINES);
});
