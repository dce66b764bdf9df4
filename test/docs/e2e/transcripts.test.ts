/** Runs the commands of each page's `console` blocks in an 80-column terminal, and compares their output with the page. */

import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { finished, KVCTL, NODE } from '../../cli/kvctl.ts';
import { homeOfTest } from '../../e2e/home-per-test.ts';
import { claimPorts } from '../../support/port-claims.ts';
import { requireDocker, requireEngine } from '../../support/require.ts';
import { SHELL_GUARDS } from '../guarded-shell.ts';
import { exchangesOf, filesOf, firstMissing } from '../transcript.ts';

/** A program of util-linux that runs a command on its own terminal. */
const PSEUDO_TERMINAL = 'script';
const DEFAULT_PORT = 8000;
const PORTS_PER_PAGE = 24;

/** Moves a command from the default ports, which another program may have, to those of this test. */
function onPorts(command: string, first: number): string {
  return command
    .replace(/^kvctl up\b/, `kvctl up --port ${first}`)
    .replace(/(?<=127\.0\.0\.1:)800\d/g, (port) => `${first + Number(port) - DEFAULT_PORT}`);
}

const pages = ['README.md', ...readdirSync(join(packageRoot, 'docs')).flatMap((file) => (file.endsWith('.md') ? `docs/${file}` : []))]
  .map((path) => ({ path, text: readFileSync(join(packageRoot, path), 'utf8') }))
  .filter(({ text }) => exchangesOf(text).length > 0);

test.for(pages)('the transcripts of $path are true', { timeout: 300_000 }, async ({ text }, ctx) => {
  if (spawnSync(PSEUDO_TERMINAL, ['--version']).status !== 0) return ctx.skip(`${PSEUDO_TERMINAL} of util-linux is not installed`);
  const exchanges = exchangesOf(text);
  const startsWith = (option: string): boolean => exchanges.some(({ command }) => command.startsWith(`kvctl up ${option}`));
  if (startsWith('--target compose')) requireDocker(ctx);
  for (const engine of ['postgres', 'redis'] as const) if (startsWith(`--engine ${engine}`)) requireEngine(ctx, engine);

  const home = homeOfTest();
  symlinkSync(join(packageRoot, 'docs'), join(home.path, 'docs'));
  // The build of the image needs the user's plugins of Docker, and the registry of npm.
  for (const name of ['.docker', '.npmrc'].filter((each) => existsSync(join(homedir(), each))))
    symlinkSync(join(homedir(), name), join(home.path, name));
  for (const [name, content] of filesOf(text)) writeFileSync(join(home.path, name), content);
  const env = home.env({
    PATH: `${dirname(KVCTL)}:${dirname(NODE)}:${process.env['PATH']}`,
    HOME: home.path,
    NO_COLOR: '1',
    ACCESSIBLE: '1',
  });
  const firstPort = claimPorts(PORTS_PER_PAGE);
  for (const { command, lines } of exchanges) {
    const script = `${SHELL_GUARDS}; stty cols 80 rows 24; ${onPorts(command, firstPort)}`;
    const { stdout } = await finished(spawn(PSEUDO_TERMINAL, ['-qec', script, '/dev/null'], { cwd: home.path, env, timeout: 240_000 }));
    expect(firstMissing(lines, stdout), `$ ${command}\n${stdout}`).toBeUndefined();
  }
});
