import { expect } from 'vitest';
import { TOKEN } from '../support/real-node.ts';
import type { RanHere } from './here.ts';

function expectFormat(words: readonly string[], stdout: string): void {
  const format = words[words.indexOf('-o') + 1];
  if (!words.includes('-o') || stdout === '') return;
  const documents = format === 'json' ? [stdout] : format === 'ndjson' ? stdout.trimEnd().split('\n') : [];
  for (const document of documents) expect(() => JSON.parse(document), `-o ${format} prints only JSON on stdout`).not.toThrow();
}

export function expectSound(words: readonly string[], { exitCode, stdout, stderr, marked }: RanHere): void {
  expect(marked, 'a value of JavaScript or a stack trace').not.toMatch(/\bundefined\b|\bNaN\b|\[object |^(! )? +at .*:\d+:\d+\)?$/m);
  expect(marked, 'the token of the cluster').not.toContain(TOKEN);
  expect(marked, 'a plural after 1').not.toMatch(/(?<![\w.,=-]|quorum |of )1 (followers|replicas|nodes|keys|writes)\b(?!\/)/);
  if (exitCode === 2 && !stderr.includes('WSL 2'))
    expect(stderr, 'a command that has done nothing shows the usage').toMatch(/^usage: |^\d+ records? (was|were) written/m);
  if (exitCode === 0) expect(stderr, 'an error has an exit code').not.toMatch(/^kvctl: /m);
  for (const [, has, needed] of stdout.matchAll(/and (\d+) followers? \((\d+) needed\)/g))
    expect(Number(has), 'an acknowledged write has its quorum').toBeGreaterThanOrEqual(Number(needed));
  expectFormat(words, stdout);
}
