import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { sharedHome } from '../../e2e/home-per-test.ts';
import { needs } from '../../support/capabilities.ts';
import { NODE } from '../kvctl.ts';

const home = sharedHome();

/** Runs a command on a terminal of its own (util-linux). */
const TERMINAL = 'script';
const SHOW_CURSOR = '\u001b[?25h';
const HIDE_CURSOR = '\u001b[?25l';

/** Returns the command that runs a file of the directory programs. */
function program(name: string): string {
  return `"${NODE}" "${join(packageRoot, 'test', 'cli', 'output', 'programs', `${name}.ts`)}"`;
}

describe('steps', () => {
  /** Returns what a terminal of 80 columns receives. */
  function onTerminal(command: string, env: Readonly<Record<string, string>> = {}): string {
    const shell = `stty cols 80 rows 24; ${command}`;
    return execFileSync(TERMINAL, ['-qec', shell, '/dev/null'], { env: home.env({ ...env, TERM: 'xterm' }), encoding: 'utf8' });
  }

  test('are a live list on a terminal, on stderr even if stdout goes elsewhere', (ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    const text = onTerminal(`${program('all-endings')} >/dev/null`);
    expect(text).toContain('\u001b[32m✔\u001b[39m six nodes listen');
    expect(text).toContain('\u001b[31m✖\u001b[39m quorum 2');
    // A step whose result is not a success has failed, and the command still gets the result.
    expect(text).toContain('\u001b[31m✖\u001b[39m waiting in vain');
    expect(text).toContain('gave up after 2');
    // The list must not print the error, because the caller does.
    expect(text.match(/it broke/g)).toHaveLength(1);
    // The cursor must be visible again at the end.
    expect(text.lastIndexOf(SHOW_CURSOR)).toBeGreaterThan(text.lastIndexOf(HIDE_CURSOR));
  });

  test('show the warning of a run before the list ends', (ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    expect(onTerminal(program('warning'))).toMatch(/› warning: others write/);
  });

  test('keep no line of an `undo`, or of an entry of `after` unless it failed', (ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    // The terminal has room for the whole plan, so the last drawing has all lines that stay.
    const text = onTerminal(`stty rows 60; ${program('after-and-undo')}`);
    expect(text.slice(text.lastIndexOf('starting 5 nodes')).match(/quorum \d|kill|undo|✖ promote|promote/g)).toEqual([
      'quorum 0',
      'quorum 1',
      'quorum 2',
      '✖ promote',
    ]);
  });

  test('show the running step of a plan that is higher than the terminal', (ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    const text = onTerminal(program('forty-steps'));
    for (const number of [0, 20]) {
      const below = text.slice(text.indexOf(`working on ${number}.`)).split('\u001b')[0] ?? '';
      expect(below).toMatch(/^working on \d+\.(\r\n.*step \d+){0,12}\s*$/);
    }
    expect(text).toContain('✔ step 39');
  });

  test('do not hold back a message or the cursor if the command exits during one', (ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    const text = onTerminal(program('exit-in-step'));
    expect(text).toContain('3 keys were written');
    expect(text.lastIndexOf(SHOW_CURSOR)).toBeGreaterThan(text.lastIndexOf(HIDE_CURSOR));
  });

  test('lose nothing but their colour with NO_COLOR', (ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    const text = onTerminal(program('all-endings'), { NO_COLOR: '1' });
    expect(text).toContain('✔ six nodes listen');
    // The command handles Ctrl-C: the list must not end the process.
    expect(text).toContain('✔ interrupted');
    expect(text).toContain('port 8000');
    // biome-ignore lint/suspicious/noControlCharactersInRegex: it is what colours are made of
    expect(text).not.toMatch(/\u001b\[3\d/);
  });

  test.for(['TERM=dumb', 'ACCESSIBLE=1', 'JPY_PARENT_PID=1'])('are plain lines on a terminal with %s', (variable, ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    const text = onTerminal(`${variable} ${program('all-endings')}`);
    expect(text.replaceAll('\r', '')).toBe(
      'starting six nodes\nquorum 1\nquorum 2\ncaught: it broke\nwaiting in vain\ngave up after 2\ninterrupted\nport 8000\n',
    );
  });
});
