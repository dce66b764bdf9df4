/**
 * Plays (see play.ts) of servers that take some time to get somewhere. An input is commands with && between them. One that begins with
 * `soon` is repeated until it has its result.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { packageRoot } from '#entry';
import { pollFor } from '../../src/io/wait.ts';
import { isUpdating } from './datadriven/golden-tests.ts';
import { expectPlay } from './play.ts';

/** `npm run test:update` takes the result that an input has after the shorter time. */
const patience = () => ({ withinMs: isUpdating() ? 3_000 : 40_000, everyMs: 10, slowingToMs: 100 });

/** `run` returns a text, a value for JSON, or nothing. `steady` replaces what differs between runs. */
export async function expectPatientPlay(file: string, run: (command: string) => unknown, steady: (text: string) => string): Promise<void> {
  let rest = readFileSync(join(packageRoot, file), 'utf8').replace(/ → |\n {2}/g, '\n');
  await expectPlay(file, async (input) => {
    rest = rest.slice(rest.indexOf(`> ${input}\n`) + `> ${input}\n`.length);
    const [expected] = rest.replace(/^(> .*\n)+/, '').split(/\n(?:[>#\n]|$)/);
    const shown: string[] = [];
    const textOf = (result: unknown) => (typeof result === 'string' ? result : JSON.stringify(result));
    const withResult = (result: unknown) => steady([...shown, ...(result === undefined ? [] : [textOf(result)])].join('\n'));
    for (const command of input.split(' && ')) {
      const isDone = (result: unknown) => !command.startsWith('soon ') || withResult(result) === expected;
      const result = await pollFor(() => run(command.replace(/^soon /, '')), isDone, patience());
      if (!isUpdating() && !isDone(result)) expect(withResult(result), `${file}: ${input}`).toBe(expected);
      if (result !== undefined) shown.push(textOf(result));
    }
    return withResult(undefined) || 'ok';
  });
}

/** Returns a text with these facts, as many on each line as fit. */
export function fill(facts: readonly string[]): string {
  return facts.join('\n').replace(/^.[\s\S]{0,140}$/gm, (lines) => lines.replaceAll('\n', ' | '));
}
