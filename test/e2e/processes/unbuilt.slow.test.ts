/** Installations that lack their packages or their build. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { Home, NODE } from '../../cli/kvctl.ts';

test('the build in a clone without packages fails with one line that names the next command', () => {
  using clone = new Home();
  for (const part of ['bin', 'scripts/build.mjs', 'scripts/licences.mjs', 'package.json'])
    cpSync(join(packageRoot, part), join(clone.path, part), { recursive: true });
  mkdirSync(join(clone.path, 'src', 'cli'), { recursive: true });
  const { status, stderr } = spawnSync(NODE, ['scripts/build.mjs'], { cwd: clone.path, encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringMatching(/^[^\n]*`npm ci --include=dev`\n$/) });
});

test('a package that npm has installed from git without its scripts names the setting and the next command', () => {
  using installed = new Home();
  for (const part of ['bin', 'package.json']) cpSync(join(packageRoot, part), join(installed.path, part), { recursive: true });
  const { status, stderr } = spawnSync(NODE, ['bin/kvctl', '--version'], { cwd: installed.path, encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringMatching(/^kvctl: .*setting ignore-scripts.*`npm .*\n$/) });
});
