import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { manualNames } from './manual-names.ts';

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');

/** Splits `kvctl bench --quorums` or `scenario.steps[].load.rate` into its words. */
const wordsOf = (text: string): string[] => text.split(/[^\w/{}-]+/).filter((word) => word !== '');

/** Returns the released names that are gone, and that no line of the changelog has as code. The line of an option also has its command. */
function unexplained(released: readonly string[], present: readonly string[], changelog: string): string[] {
  const lines = changelog.split('\n').map((line) => wordsOf(line.match(/`[^`]+`/g)?.join(' ') ?? ''));
  const gone = [...new Set(released).difference(new Set(present))];
  return gone.filter((name) => {
    const words = wordsOf(name);
    const needed = words[0] === 'kvctl' ? words.slice(1) : words.slice(name.startsWith('name ') ? 1 : -1);
    return !lines.some((line) => needed.every((word) => line.includes(word)));
  });
}

test('each name that the manual of the latest release shows is still there, or has its line in CHANGELOG.md', async () => {
  expect(unexplained(read('names.txt').trimEnd().split('\n'), await manualNames(), read('../../CHANGELOG.md'))).toEqual([]);
});

test('only a line that has the name as code explains its removal', () => {
  const released = ['kvctl bench --seed', 'kvctl chaos --seed', 'kvctl up', 'name lag.ndjson', 'scenario.steps[].load.rate', 'GET /status'];
  const changelog = '- `chaos` has no `--seed`, and a load has no rate.\n- Read `lag.csv`, and ask `GET /status` no longer.';
  expect(unexplained(released, ['kvctl up'], changelog)).toEqual(['kvctl bench --seed', 'name lag.ndjson', 'scenario.steps[].load.rate']);
});
