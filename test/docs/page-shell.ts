/** Runs the commands of a page as a reader would: in an 80-column terminal, with `kvctl` on the PATH. */

import { spawn, spawnSync } from 'node:child_process';
import { existsSync, symlinkSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'vitest';
import { finished, type Home, KVCTL, NODE, type Ran } from '../cli/kvctl.ts';
import { SHELL_GUARDS } from './guarded-shell.ts';

/** A program of util-linux that runs a command on its own terminal. */
const PSEUDO_TERMINAL = 'script';
const DEFAULT_PORT = 8000;

export function requireTerminal(context: TestContext): void {
  if (spawnSync(PSEUDO_TERMINAL, ['--version']).status !== 0) context.skip(`${PSEUDO_TERMINAL} of util-linux is not installed`);
}

/** Moves a command from the default ports, which another program may have, to those of the test. */
function onPorts(command: string, first: number): string {
  return command
    .replace(/^kvctl up\b/, `kvctl up --port ${first}`)
    .replace(/(?<=127\.0\.0\.1:)800\d/g, (port) => `${first + Number(port) - DEFAULT_PORT}`);
}

/** Returns a function that runs a command in the home. Its `stdout` has everything that the terminal has shown. */
export function shellIn(home: Home, firstPort: number): (command: string) => Promise<Ran> {
  // The build of the image needs the user's plugins of Docker, and the registry of npm.
  for (const name of ['.docker', '.npmrc'].filter((each) => existsSync(join(homedir(), each))))
    symlinkSync(join(homedir(), name), join(home.path, name));
  const env = home.env({
    PATH: `${dirname(KVCTL)}:${dirname(NODE)}:${process.env['PATH']}`,
    HOME: home.path,
    NO_COLOR: '1',
    ACCESSIBLE: '1',
    BROWSER: 'true',
  });
  return (command) => {
    const script = `${SHELL_GUARDS}; stty cols 80 rows 24; ${onPorts(command, firstPort)}`;
    return finished(spawn(PSEUDO_TERMINAL, ['-qec', script, '/dev/null'], { cwd: home.path, env, timeout: 600_000 }));
  };
}
