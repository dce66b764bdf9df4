/** The build in a clone whose packages were not installed, as `npm pack` starts it. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { Home, NODE } from '../cli/kvctl.ts';

test('it fails with one line that names the next command', () => {
  using clone = new Home();
  for (const part of ['bin', 'scripts/build.mjs', 'package.json'])
    cpSync(join(packageRoot, part), join(clone.path, part), { recursive: true });
  mkdirSync(join(clone.path, 'src', 'cli'), { recursive: true });
  const { status, stderr } = spawnSync(NODE, ['scripts/build.mjs'], { cwd: clone.path, encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringMatching(/^[^\n]*`npm ci --include=dev`\n$/) });
});
