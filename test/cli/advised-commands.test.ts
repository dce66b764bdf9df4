/** Every command in a message of the golden files must be one that the command line accepts. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { COMMANDS } from '../../src/commands.ts';
import { wordsOf } from '../support/datadriven/words.ts';
import { parse } from './parse.ts';

/** In backticks, or on an indented line of its own that is not a sentence. */
const COMMAND = /`(?:npx )?kvctl ([^`\n]+)`|^ {2,}(?:npx )?kvctl ((?!had )[a-z].*)$/gm;

function advisedCommands(): Set<string> {
  const files = globSync(['test/**/golden/**/*.{txt,md}', 'test/store/core/testdata/*.txt'], { cwd: packageRoot });
  const texts = files.map((file) => readFileSync(join(packageRoot, file), 'utf8').replace(/^#.*/gm, ''));
  return new Set(texts.flatMap((text) => [...text.matchAll(COMMAND)].map(([, quoted, line]) => quoted ?? line ?? '')));
}

/** Fills in masks and placeholders, and leaves out what the shell reads. */
function typed(command: string): string[] {
  return wordsOf(
    command
      .replace(/ [<>|] (?!\d).*/, '')
      .replace(/\$?\bPORT\b|<number>|<id>/g, '9000')
      .replace(/\bCOMMAND\b/, 'put'),
  );
}

test('every advised command parses, and has --leader only if it works with it', async () => {
  const commands = advisedCommands();
  const errors: string[] = [];
  for (const command of commands) {
    const words = typed(command);
    await parse(words).catch(({ message }: Error) => errors.push(`${command}: ${message}`));
    if (words.includes('--leader') && COMMANDS[words[0] ?? '']?.isLocal) errors.push(`${command}: needs a local cluster`);
  }
  expect(errors).toEqual([]);
  expect(commands.size).toBeGreaterThan(50);
});
