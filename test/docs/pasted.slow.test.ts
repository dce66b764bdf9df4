/**
 * Pastes the commands of the documents and of `--help` into shells as they are without any settings. zsh, the shell of macOS, takes no comments then, and
 * refuses a `?` that matches no file.
 */

import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { createProgram } from '../../src/cli/program.ts';
import { COMMANDS } from '../../src/commands.ts';
import { parse } from '../cli/parse.ts';
import { requireOrSkip } from '../support/require.ts';
import { SHELL_GUARDS } from './guarded-shell.ts';

/** Note how they were called instead of doing anything, each at one stroke, because some run at the same time. */
const PROGRAMS = ['kvctl', 'npm', 'npx', 'kubectl', 'docker', 'curl', 'jq', 'sudo', 'zcat', 'psql', 'systemctl'];
/** The variables of `kvctl env` that the manual uses. */
const URLS = { DATABASE_URL: 'url', N1_DATABASE_URL: 'url', N2_DATABASE_URL: 'url' };
const NOTE = `#!/bin/sh
printf '%s\\0' "\${0##*/}" "$@" '
' >>"$CALLS"
`;
const SHELLS = { zsh: ['zsh', '-f', '-i'], bash: ['bash', '--norc', '--noprofile', '-i'] };

const home = mkdtempSync(join(tmpdir(), 'kvctl-pasted-'));
const calls = join(home, 'calls');

beforeAll(() => {
  for (const directory of ['bin', 'my-lab', 'deploy', '.config/fish/completions']) mkdirSync(join(home, directory), { recursive: true });
  for (const program of PROGRAMS) writeFileSync(join(home, 'bin', program), NOTE, { mode: 0o755 });
  writeFileSync(join(home, 'notes.txt'), 'notes');
});
afterAll(() => rmSync(home, { recursive: true, force: true }));

/** Returns what the shell said that was wrong, and the words of each call. */
async function paste(shell: readonly string[], text: string, timeoutMs = 30_000): Promise<{ wrong: string[]; called: string[][] }> {
  writeFileSync(calls, '');
  const [file = '', ...args] = shell;
  const env = {
    ...URLS,
    HOME: home,
    XDG_RUNTIME_DIR: home,
    TMPDIR: home,
    PATH: `${join(home, 'bin')}:/usr/bin:/bin`,
    CALLS: calls,
    TOKEN: 'token',
    PS1: '',
    PS2: '',
  };
  // Some commands are left in the background, and their calls are noted before the shell ends.
  // Without job control they stay in the shell's process group, so the timeout ends them, too.
  const input = `set +m; ${SHELL_GUARDS}\n${text}\nwait\n`;
  const child = execa(file, args, { input, cwd: home, env, extendEnv: false, detached: true, reject: false });
  const timer = setTimeout(() => child.pid && process.kill(-child.pid, 'SIGKILL'), timeoutMs);
  const { stderr, signal } = await child;
  clearTimeout(timer);
  if (signal !== undefined) return { wrong: [`ended by ${signal}`], called: [] };
  const called = readFileSync(calls, 'utf8')
    .split('\n\0')
    .slice(0, -1)
    .map((call) => call.split('\0').slice(0, -1));
  return {
    wrong: stderr
      .split('\n')
      .filter((line) => /not found|no match|parse error|syntax error|unknown|bad |unbound variable|parameter not set/.test(line)),
    called,
  };
}

/** Returns blocks of shell commands, and the commands that begin the rows of tables. */
function commandsIn(page: string): string[] {
  const text = readFileSync(join(packageRoot, page), 'utf8');
  const blocks = [...text.matchAll(/^```sh\n(.*?)^```/gms)].map(([, block = '']) => block);
  const cells = [...text.matchAll(/^\| `((?:kvctl|npm|npx|kubectl|docker|sudo|cd) [^`]+)` \|/gm)].map(([, cell = '']) => cell);
  // Capitals stand for what a reader has to fill in.
  return [...blocks, ...cells.filter((cell) => !/ [A-Z]+\b(?!=)/.test(cell))];
}

async function examplesOf(verb: string): Promise<string[]> {
  const program = createProgram(COMMANDS);
  const command = program.commands.find((each) => each.name() === verb) as (typeof program.commands)[number];
  (await COMMANDS[verb]?.load())?.describe(command);
  let help = '';
  command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  return [/\nExamples:\n((?: {2}.*\n?)+)/.exec(help)?.[1] ?? ''].filter((text) => text !== '');
}

describe.each(Object.entries(SHELLS))('%s takes', { timeout: 120_000 }, (name, shell) => {
  const isThere = spawnSync(name, ['-c', ':']).status === 0;
  beforeEach((ctx) => requireOrSkip(ctx, 'zsh', isThere, `there is no ${name} on the PATH`));

  async function check(text: string): Promise<void> {
    const { wrong, called } = await paste(shell, text);
    expect({ text, wrong }).toEqual({ text, wrong: [] });
    expect(called.length, text).toBeGreaterThan(0);
    for (const [program, ...words] of called) {
      if (program === 'kvctl') await parse(words).catch((error: Error) => expect.fail(`kvctl ${words.join(' ')}: ${error.message}`));
      else expect(words, text).not.toContain('#');
    }
  }

  test('no command with an unset variable, none that does not end, and no huge file', async () => {
    expect(await paste(shell, 'kvctl put "$UNSET/."')).toEqual({ wrong: [expect.stringContaining('UNSET')], called: [] });
    expect((await paste(shell, 'tail -f /dev/null &', 200)).wrong).toEqual(['ended by SIGKILL']);
    await paste(shell, 'dd if=/dev/zero of=huge bs=1 count=1 seek=600000000');
    expect(statSync(join(home, 'huge')).size).toBe(0);
  });

  const pages = ['README.md', ...readdirSync(join(packageRoot, 'docs')).flatMap((file) => (file.endsWith('.md') ? `docs/${file}` : []))];

  test.each(pages.filter((page) => commandsIn(page).length > 0))('every command of %s', async (page) => {
    for (const text of commandsIn(page)) await check(text);
  });

  test('every example of --help', async () => {
    for (const verb of Object.keys(COMMANDS)) for (const text of await examplesOf(verb)) await check(text);
  });
});
