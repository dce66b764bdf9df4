/** Two pages quote the code. Each excerpt is followed by a link to its file, which must have the same lines. */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { packageRoot } from '#entry';

const MAX_LINES = 15;
const LINKED_BLOCK = /^```\w+\n((?:(?!```).*\n)+)```\n\[[^\]\n]+\]\(([^)\n]+)\)$/gm;

const read = (path: string): string => readFileSync(join(packageRoot, path), 'utf8');

describe.each(['src/README.md', 'src/read-a-benchmark.md'])('%s', (file) => {
  const page = read(file);
  const excerpts = [...page.matchAll(LINKED_BLOCK)].map(([, code = '', path = '']) => ({ path, lines: code.trimEnd().split('\n') }));

  test('every block of TypeScript links to its file', () => {
    const blocks = page.match(/^```ts$/gm) ?? [];
    expect(blocks).not.toHaveLength(0);
    expect(excerpts.filter(({ path }) => path.endsWith('.ts'))).toHaveLength(blocks.length);
  });

  test.each(excerpts)('the excerpt of $path is short, and differs from the file only in its indentation', ({ path, lines }) => {
    const source = read(join(dirname(file), path)).split('\n');
    const start = source.findIndex((line) => line.trimStart() === lines[0]);
    expect(start, `the line "${lines[0]}"`).not.toBe(-1);
    const indentation = source[start]?.search(/\S/);
    expect(source.slice(start, start + lines.length).map((line) => line.slice(indentation))).toEqual(lines);
    expect(lines.length).toBeLessThanOrEqual(MAX_LINES);
  });
});

test('each name after "Begin at" is a function or a method of the file that the sentence links to', () => {
  const pages = globSync(['*.md', 'src/**/*.md'], { cwd: packageRoot });
  const pointers = pages.flatMap((page) =>
    [...read(page).matchAll(/Begin at `(\w+)`(?: in \[[^\]\n]+\]\(([^)\n]+)\))?/g)].map(([, name, path = '']) => ({ page, name, path })),
  );
  expect(pointers).not.toEqual([]);
  const isDefined = ({ page, name, path }: (typeof pointers)[number]): boolean =>
    new RegExp(`(?:function|^  (?:async )?) ?${name}[(<]`, 'm').test(read(join(dirname(page), path)));
  expect(pointers.filter((pointer) => !isDefined(pointer))).toEqual([]);
});
