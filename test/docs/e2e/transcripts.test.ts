/**
 * Runs the commands of each page's `console` blocks in an 80-column terminal, one page after the other, and finds the lines that the page
 * shows in their output, in the same order. Numbers are masked, and the output may have further lines, because a busy machine adds notes.
 */
import { spawn, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { finished, KVCTL, NODE } from '../../cli/kvctl.ts';
import { homeOfTest } from '../../e2e/home-per-test.ts';

/** A program of util-linux that runs a command on its own terminal. */
const PSEUDO_TERMINAL = 'script';
const OMITTED = '…';

interface Exchange {
  readonly command: string;
  readonly lines: readonly string[];
}

function exchangesOf(page: string): Exchange[] {
  const blocks = readFileSync(join(packageRoot, page), 'utf8').matchAll(/^```console\n(.*?)^```/gms);
  return [...blocks].flatMap(([, block = '']) =>
    block
      .split(/^\$ /m)
      .slice(1)
      .map((text) => {
        const [command = '', ...lines] = text.trimEnd().split('\n');
        return { command, lines: lines.filter((line) => line !== '' && line !== OMITTED) };
      }),
  );
}

/** Replaces what differs between runs: numbers with their units and marks, and the cells of followers, which are a number or a tick. */
function masked(line: string): string {
  return line
    .replace(/(?:about )?[+−]?\d[\d.]*[?*]*(?: m?s\b)?|(?<= )✓/g, '#')
    .replace(/\s+/g, ' ')
    .trim();
}

/** Returns the first expected line that does not follow the earlier ones in the output; undefined if all do. */
function firstMissing(expected: readonly string[], output: string): string | undefined {
  const printed = output.split('\n').map(masked);
  let position = 0;
  return expected.find((line) => {
    position = printed.indexOf(masked(line), position) + 1;
    return position === 0;
  });
}

const pages = ['README.md', ...readdirSync(join(packageRoot, 'docs')).flatMap((file) => (file.endsWith('.md') ? `docs/${file}` : []))];

test.for(pages.filter((page) => exchangesOf(page).length > 0))(
  'the transcripts of %s are true',
  { timeout: 240_000 },
  async (page, ctx) => {
    if (spawnSync(PSEUDO_TERMINAL, ['--version']).status !== 0) return ctx.skip(`${PSEUDO_TERMINAL} of util-linux is not installed`);
    const home = homeOfTest();
    const env = home.env({ PATH: `${dirname(KVCTL)}:${dirname(NODE)}:${process.env['PATH']}`, NO_COLOR: '1', ACCESSIBLE: '1' });
    for (const { command, lines } of exchangesOf(page)) {
      const terminal = spawn(PSEUDO_TERMINAL, ['-qec', `stty cols 80 rows 24; ${command}`, '/dev/null'], { cwd: home.path, env });
      const { stdout } = await finished(terminal);
      expect(firstMissing(lines, stdout), `$ ${command}\n${stdout}`).toBeUndefined();
    }
  },
);

test('a transcript with another word, or with lines in another order, is not true', () => {
  const output = 'greeting: written in 1.20 s\nhello\n';
  expect(firstMissing(['greeting: written in 449 ms', 'hello'], output)).toBeUndefined();
  expect(firstMissing(['greeting: stored in 449 ms'], output)).toBe('greeting: stored in 449 ms');
  expect(firstMissing(['hello', 'greeting: written in 449 ms'], output)).toBe('greeting: written in 449 ms');
});
