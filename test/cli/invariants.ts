/** What must be true of the output of every command, whatever its wording. No update of a golden file can overwrite it. */
import { Command } from 'commander';
import { expect } from 'vitest';
import { createProgram } from '../../src/cli/program.ts';
import { COMMANDS } from '../../src/commands.ts';
import { TOKEN } from '../support/real-node.ts';
import type { RanHere } from './here.ts';

/** Returns the options of a command, or null if there is no such command. */
async function optionsOf(name: string): Promise<string[] | null> {
  const entry = COMMANDS[name];
  if (entry === undefined) return null;
  const command = new Command(name);
  (await entry.load()).describe(command);
  return ['--help', ...[...createProgram(COMMANDS).options, ...command.options].flatMap(({ short, long }) => [`${short}`, `${long}`])];
}

/** Advice is only useful if its command and options exist. */
async function expectAdviceExists(output: string): Promise<void> {
  for (const [advice, name = '', rest = ''] of output.matchAll(/`(?:npx )?kvctl ([a-z][\w-]*)([^`]*)`/g)) {
    const known = await optionsOf(name);
    expect(known, `the command of ${advice}`).not.toBeNull();
    const used = rest.replace(/ -- .*|--after \S+/g, '').match(/(?<= )--?[a-z][\w-]*/g) ?? [];
    expect(known, `the options of ${advice}`).toEqual(expect.arrayContaining(used));
  }
}

function expectFormat(words: readonly string[], stdout: string): void {
  const format = words[words.indexOf('-o') + 1];
  if (!words.includes('-o') || stdout === '') return;
  const documents = format === 'json' ? [stdout] : format === 'ndjson' ? stdout.trimEnd().split('\n') : [];
  for (const document of documents) expect(() => JSON.parse(document), `-o ${format} prints only JSON on stdout`).not.toThrow();
}

export async function expectSound(words: readonly string[], { exitCode, stdout, stderr, marked }: RanHere): Promise<void> {
  expect(marked, 'a value of JavaScript or a stack trace').not.toMatch(/\bundefined\b|\bNaN\b|\[object |^(! )? +at .*:\d+:\d+\)?$/m);
  expect(marked, 'the token of the cluster').not.toContain(TOKEN);
  expect(marked, 'a plural after 1').not.toMatch(/(?<![\w.,=-]|quorum |of )1 (followers|replicas|nodes|keys|writes)\b(?!\/)/);
  if (exitCode === 2) expect(stderr, 'a wrong command line shows the usage').toMatch(/^usage: /m);
  if (exitCode === 0) expect(stderr, 'an error has an exit code').not.toMatch(/^kvctl: /m);
  for (const [, has, needed] of stdout.matchAll(/and (\d+) followers? \((\d+) needed\)/g))
    expect(Number(has), 'an acknowledged write has its quorum').toBeGreaterThanOrEqual(Number(needed));
  expectFormat(words, stdout);
  await expectAdviceExists(marked);
}
