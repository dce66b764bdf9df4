// A checkout runs its build only as long as no source has changed.
import { spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, existsSync, readdirSync, readFileSync, statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { NODE } from '../../cli/kvctl.ts';
import { sharedHome } from '../home-per-test.ts';

/** The client of Redis imports this for a command that kvctl does not use. */
const OPTIONAL = '@node-rs/xxhash';

const checkout = sharedHome().path;

function node(...args: string[]): string {
  const { status, stdout, stderr } = spawnSync(NODE, args, { cwd: checkout, encoding: 'utf8' });
  expect(status, stderr).toBe(0);
  return stdout + stderr;
}

const build = () => node('scripts/build.mjs');

/** Returns `src` or `dist`: from where a command would run. */
function place(): string {
  const program = `const entry = await import('./bin/entry.mjs');
    entry.preferBuild();
    process.stdout.write(entry.resolveEntry('node/main'));`;
  return /(src|dist)/.exec(node('--input-type=module', '--eval', program).slice(checkout.length))?.[1] ?? '';
}

/** Changes one letter, and gives the file back the size and the time that it had. */
function changeUnseen(file: string): void {
  const path = join(checkout, file);
  const { atime, mtime } = statSync(path);
  writeFileSync(path, readFileSync(path, 'utf8').replace('the', 'teh'));
  utimesSync(path, atime, mtime);
}

beforeAll(() => {
  for (const part of ['bin', 'scripts', 'src', 'package.json', 'tsconfig.json']) {
    cpSync(join(packageRoot, part), join(checkout, part), { recursive: true });
  }
  symlinkSync(join(packageRoot, 'node_modules'), join(checkout, 'node_modules'));
});

test('after a change of any source a checkout runs the sources, until the next build', () => {
  expect(place()).toBe('src');
  // Users who install a clone read this.
  expect(build()).toBe('');
  expect(place()).toBe('dist');
  changeUnseen('src/store/node/runtime.ts');
  expect(place()).toBe('src');
  build();
  expect(place()).toBe('dist');
});

test('a build that was replaced stays, because a command may run it, but not in the package', () => {
  const builds = () => readdirSync(join(checkout, 'dist')).filter((file) => file !== 'build.json');
  expect(builds()).toHaveLength(2);
  const packed = builds().filter((name) => !existsSync(join(checkout, 'dist', name, '.npmignore')));
  const { directory } = JSON.parse(readFileSync(join(checkout, 'dist', 'build.json'), 'utf8')) as { directory: string };
  expect(packed).toEqual([directory]);
});

test('what a cluster runs names no other file of the build, so that it runs on when an upgrade removes them', () => {
  const { directory } = JSON.parse(readFileSync(join(checkout, 'dist', 'build.json'), 'utf8')) as { directory: string };
  for (const program of [
    'node-main',
    'sqlite-worker',
    'judge-worker',
    'cluster-launcher',
    'cluster-engine-exec',
    'databases-gateway-main',
  ]) {
    const text = readFileSync(join(checkout, 'dist', directory, `${program}.js`), 'utf8');
    const imported = [...text.matchAll(/(?:^import (?:.* from )?|^} from |\bimport\()["'`]([^"'`]+)/gm)].map(([, name = '']) => name);
    expect(
      imported.filter((name) => !isBuiltin(name) && name !== OPTIONAL),
      program,
    ).toEqual([]);
  }
});

test('what a killed build leaves is not run, and does not keep the sources from running', () => {
  const pointer = join(checkout, 'dist', 'build.json');
  const whole = readFileSync(pointer, 'utf8');
  writeFileSync(pointer, whole.slice(0, 20));
  expect(place()).toBe('src');
  writeFileSync(pointer, whole);
  expect(place()).toBe('dist');
});

test('a build fails if a package is missing', () => {
  appendFileSync(join(checkout, 'src', 'cli', 'main.ts'), "await import('not-installed');\n");
  const { status, stderr } = spawnSync(NODE, ['scripts/build.mjs'], { cwd: checkout, encoding: 'utf8' });
  expect(status).toBe(1);
  expect(stderr).toContain('a package is missing: run `npm ci`');
  expect(stderr).toContain('not-installed');
});
