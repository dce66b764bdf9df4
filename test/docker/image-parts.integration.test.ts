/** What goes into the image: the program of a node, made from the packages that a node needs, pinned as everywhere. */
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { builtinModules } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { filesOf } from '../../src/cluster/drivers/compose/image.ts';
import { NODE } from '../cli/kvctl.ts';

function makeDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'kvctl-docker-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Copies what Docker gets, and nothing else. */
function copyOfContext(): string {
  const context = makeDirectory();
  for (const file of filesOf(packageRoot)) {
    mkdirSync(dirname(join(context, file)), { recursive: true });
    copyFileSync(join(packageRoot, file), join(context, file));
  }
  return context;
}

/** Makes what the image has, as the Dockerfile does. */
function assemble(context: string): string {
  const target = join(makeDirectory(), 'app');
  const { status, stderr } = spawnSync(NODE, [join(context, 'scripts', 'build.mjs'), target], { encoding: 'utf8' });
  expect(status, stderr).toBe(0);
  return target;
}

function expectWhole(app: string): void {
  const files = readdirSync(app, { recursive: true, encoding: 'utf8' }).sort();
  expect(files).toEqual(['LICENSES.txt', 'health', 'node', 'node/main.js', 'node/sqlite-worker.js', 'package.json']);
  // Without settings a node says what is wrong with them.
  const { status, stderr } = spawnSync(NODE, [join(app, 'node', 'main.js')], { encoding: 'utf8', env: { PORT: 'none' } });
  expect([status, stderr]).toEqual([2, expect.stringContaining('kvctl node: PORT')]);
  expect(statSync(join(app, 'health')).mode & 0o111).toBe(0o111);
}

test('docker/package.json has the packages that a node imports, and the bundler, in the versions of the project', () => {
  const { dependencies } = JSON.parse(readFileSync(join(packageRoot, 'docker', 'package.json'), 'utf8')) as { dependencies: object };
  const { devDependencies } = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8')) as {
    devDependencies: Record<string, string>;
  };
  const sources = filesOf(packageRoot).filter((file) => file.startsWith('src/') && file.endsWith('.ts'));
  const imported = sources.flatMap((file) => {
    const text = readFileSync(join(packageRoot, file), 'utf8');
    return [...text.matchAll(/(?:from |import\()'((?:@[^/']+\/)?[^./'#][^/']*)/g)].map(([, name = '']) => name);
  });
  const packages = new Set(['rolldown', ...imported.filter((name) => !name.startsWith('node:') && !builtinModules.includes(name))]);
  expect(dependencies).toEqual(Object.fromEntries([...packages].map((name) => [name, devDependencies[name]])));
});

test('a checkout makes the program of a node of its sources alone, and an installed package brings it', () => {
  const context = copyOfContext();
  expect(existsSync(join(context, 'src', 'cli'))).toBe(false);
  symlinkSync(join(packageRoot, 'node_modules'), join(context, 'node_modules'));
  const made = assemble(context);
  expectWhole(made);
  const installed = makeDirectory();
  for (const part of ['bin', 'Dockerfile', 'package.json', 'docker', 'scripts'])
    cpSync(join(packageRoot, part), join(installed, part), { recursive: true });
  const build = join(installed, 'dist', 'build-1');
  cpSync(join(made, 'node'), build, { recursive: true });
  renameSync(join(build, 'main.js'), join(build, 'node-main.js'));
  copyFileSync(join(made, 'LICENSES.txt'), join(build, 'LICENSES.txt'));
  writeFileSync(join(installed, 'dist', 'build.json'), '{"directory":"build-1"}');
  expect(filesOf(installed)).toContain('dist/build-1/node-main.js');
  expectWhole(assemble(installed));
});

test('`docker compose up --build` sends the same files as kvctl', () => {
  const allowed = readFileSync(join(packageRoot, '.dockerignore'), 'utf8')
    .split('\n')
    .flatMap((line) => (line.startsWith('!') ? line.slice(1) : []));
  const isAllowed = (file: string) => allowed.some((part) => file === part || file.startsWith(`${part}/`));
  expect(filesOf(packageRoot).filter((file) => !isAllowed(file))).toEqual([]);
});
