/**
 * Gives each run of the tests a temporary directory of its own, in which all others are made, and has what is left of the run removed when it
 * ends in whatever way: by itself, by Ctrl-C or by a kill. Nodes that a test started do not end with it, because those of users must not
 * end with their command either.
 */

import { spawn } from 'node:child_process';
import { chmodSync, mkdtempSync, realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineEnvironment } from './environment.ts';

const MARK = 'KVCTL_TEST_DIRECTORY';

export function setup(): void {
  // Vitest calls this once for each project.
  if (process.env[MARK] !== undefined) return;
  const { TMPDIR: _own, ...environment } = process.env;
  // kvctl prints real paths. The temporary directory is behind a link on macOS, and may have a short name like RUNNER~1 on Windows.
  const directory = realpathSync.native(mkdtempSync(join(tmpdir(), 'kvt-')));
  // PostgreSQL does not run as root, so kvctl starts it as another user, who needs access to this directory.
  chmodSync(directory, 0o711);
  const sweeper = spawn(process.execPath, [fileURLToPath(new URL('./sweeper.mjs', import.meta.url)), directory], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    env: environment,
  });
  sweeper.unref();
  (sweeper.stdin as unknown as { unref(): void }).unref();
  process.env[MARK] = directory;
  defineEnvironment(directory);
}
