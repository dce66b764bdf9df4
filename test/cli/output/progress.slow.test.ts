import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { sharedHome } from '../../e2e/home-per-test.ts';
import { needs } from '../../support/capabilities.ts';
import { NODE } from '../kvctl.ts';

const home = sharedHome();

/** Runs a command on a terminal of its own (util-linux). */
const TERMINAL = 'script';
const outputModule = JSON.stringify(join(packageRoot, 'src', 'cli', 'output', 'output.ts'));
const program = join(home.path, 'steps.mjs');
writeFileSync(
  program,
  `const { Output } = await import(${outputModule});
  const out = new Output({ format: 'table', color: 'auto', isQuiet: false }, process);
  const ports = await out.step('starting six nodes', async (progress) => {
    progress.detail('n1 listens');
    progress.title('six nodes listen');
    return 8000;
  });
  const failing = [{ title: 'quorum 1', async run() {} }, { title: 'quorum 2', async run() { throw new Error('it broke'); } }];
  await out.steps([...failing, { title: 'quorum 3', async run() {} }]).catch((error) => out.note('caught: ' + error.message));
  out.note('gave up after ' + (await out.step('waiting in vain', async () => 2, () => false)));
  await out.step('interrupted', async () => {
    const awake = setInterval(() => {}, 1000);
    const heard = new Promise((resolve) => process.once('SIGINT', resolve));
    process.kill(process.pid, 'SIGINT');
    await heard.finally(() => clearInterval(awake));
  });
  out.result({ table: () => 'port ' + ports, json: {} });`,
);

describe('steps', () => {
  /** Returns what a terminal of 80 columns receives. By default stdout is a file. */
  function onTerminal(command: string, env: Readonly<Record<string, string>> = {}): string {
    const shell = `stty cols 80 rows 24; ${command}`;
    return execFileSync(TERMINAL, ['-qec', shell, '/dev/null'], { env: home.env({ ...env, TERM: 'xterm' }), encoding: 'utf8' });
  }

  test('are a live list on a terminal, on stderr even if stdout goes elsewhere', (ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    const text = onTerminal(`"${NODE}" "${program}" >/dev/null`);
    expect(text).toContain('\u001b[32m✔\u001b[39m six nodes listen');
    expect(text).toContain('\u001b[31m✖\u001b[39m quorum 2');
    // A step whose result is not a success has failed, and the command still gets the result.
    expect(text).toContain('\u001b[31m✖\u001b[39m waiting in vain');
    expect(text).toContain('gave up after 2');
    // The list must not print the error, because the caller does.
    expect(text.match(/it broke/g)).toHaveLength(1);
    // The cursor must be visible again at the end.
    expect(text.lastIndexOf('\u001b[?25h')).toBeGreaterThan(text.lastIndexOf('\u001b[?25l'));
  });

  test('show the warning of a run before the list ends', (ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    const moduleOf = (path: string): string => JSON.stringify(join(packageRoot, 'src', path));
    const file = join(home.path, 'warning.mjs');
    writeFileSync(
      file,
      `import { Output } from ${outputModule};
      import { RunProgress } from ${moduleOf('cli/views/run-progress.ts')};
      const progress = new RunProgress(new Output({ format: 'table', color: 'never', isQuiet: false }, process));
      const write = process.stderr.write.bind(process.stderr);
      process.stderr.write = (text, ...rest) => {
        if (text.includes('others write')) void progress.onEnd('done').then(() => process.exit());
        return write(text, ...rest);
      };
      progress.onStart({ kind: 'bench', testbed: { kind: 'running', view: { store: 'sqlite' } }, steps: [] });
      setInterval(() => progress.onEvent({ kind: 'warning', text: 'others write' }), 50);
      setTimeout(() => process.exit(1), 60_000);`,
    );
    expect(onTerminal(`"${NODE}" "${file}"`)).toMatch(/› warning: others write/);
  });

  test('show the running step of a plan that is higher than the terminal', (ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    const long = join(home.path, 'long.mjs');
    writeFileSync(
      long,
      `const { Output } = await import(${outputModule});
      const write = process.stderr.write.bind(process.stderr);
      let drawn = () => {};
      setTimeout(() => process.exit(1), 60_000).unref();
      process.stderr.write = (text, ...rest) => (drawn(), write(text, ...rest));
      const run = ({ detail }, number) => new Promise((resolve) => ((drawn = resolve), detail('working on ' + number + '.')));
      const steps = Array.from({ length: 40 }, (_, i) => ({ title: 'step ' + i, run: async (progress) => i % 20 === 0 && run(progress, i) }));
      await new Output({ format: 'table', color: 'never', isQuiet: false }, process).steps(steps);`,
    );
    const text = onTerminal(`"${NODE}" "${long}"`);
    for (const number of [0, 20]) {
      const below = text.slice(text.indexOf(`working on ${number}.`)).split('\u001b')[0] ?? '';
      expect(below).toMatch(/^working on \d+\.(\r\n.*step \d+){0,12}\s*$/);
    }
    expect(text).toContain('✔ step 39');
  });

  test('do not hold back a message or the cursor if the command exits during one', (ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    const exiting = join(home.path, 'exiting.mjs');
    writeFileSync(
      exiting,
      `const { Output } = await import(${outputModule});
      await new Output({ format: 'table', color: 'auto', isQuiet: false }, process).step('writing', async () => {
        process.stderr.write('3 keys were written\\n');
        process.exit();
      });`,
    );
    const text = onTerminal(`"${NODE}" "${exiting}"`);
    expect(text).toContain('3 keys were written');
    expect(text.lastIndexOf('\u001b[?25h')).toBeGreaterThan(text.lastIndexOf('\u001b[?25l'));
  });

  test('lose nothing but their colour with NO_COLOR', (ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    const text = onTerminal(`"${NODE}" "${program}"`, { NO_COLOR: '1' });
    expect(text).toContain('✔ six nodes listen');
    // The command handles Ctrl-C: the list must not end the process.
    expect(text).toContain('✔ interrupted');
    expect(text).toContain('port 8000');
    // biome-ignore lint/suspicious/noControlCharactersInRegex: it is what colours are made of
    expect(text).not.toMatch(/\u001b\[3\d/);
  });

  test.for(['TERM=dumb', 'ACCESSIBLE=1', 'JPY_PARENT_PID=1'])('are plain lines on a terminal with %s', (variable, ctx) => {
    needs(ctx, 'a terminal of `script -c`');
    const text = onTerminal(`${variable} "${NODE}" "${program}"`);
    expect(text.replaceAll('\r', '')).toBe(
      'starting six nodes\nquorum 1\nquorum 2\ncaught: it broke\nwaiting in vain\ngave up after 2\ninterrupted\nport 8000\n',
    );
  });
});
