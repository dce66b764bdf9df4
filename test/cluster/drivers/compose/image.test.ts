/** The name of the image. test/e2e/containers/compose.slow.test.ts builds the image itself. */
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { imageName } from '../../../../src/cluster/drivers/compose/image.ts';

/** Copies the files from which the image is made. */
function copyOfPackage(): string {
  const root = mkdtempSync(join(tmpdir(), 'kvctl-image-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  for (const part of ['bin', 'Dockerfile', 'docker', 'package.json', 'package-lock.json', 'scripts', 'src'])
    cpSync(join(packageRoot, part), join(root, part), { recursive: true });
  return root;
}

test('the name has the version and a hash, and is the same for the same contents, wherever they are and whenever they were written', () => {
  const root = copyOfPackage();
  const { version } = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8')) as { version: string };
  expect(imageName()).toMatch(new RegExp(`^kvctl-node:${version.replaceAll('.', '[.]')}-[0-9a-f]{12}$`));
  utimesSync(join(root, 'src', 'store', 'node', 'main.ts'), 1, 1);
  expect(imageName(root)).toBe(imageName());
});

test('a change of what is in the image gives another name, and a change of the command line the same one', () => {
  const root = copyOfPackage();
  const paths = [
    'Dockerfile',
    'docker/health',
    'package-lock.json',
    'src/store/node/main.ts',
    'src/store/core/replica.ts',
    'src/store/api/labs/dialect.ts',
    'src/cli/main.ts',
  ];
  const isInImage = (path: string) => {
    const before = imageName(root);
    appendFileSync(join(root, path), '\n');
    return imageName(root) !== before;
  };
  expect(paths.filter(isInImage)).toEqual(paths.slice(0, -1));
});

test('an installed package, which has a build and no sources, is named after its build', () => {
  const root = copyOfPackage();
  rmSync(join(root, 'src'), { recursive: true });
  const build = join(root, 'dist', 'build-1');
  mkdirSync(build, { recursive: true });
  writeFileSync(join(root, 'dist', 'build.json'), '{"directory":"build-1"}');
  for (const file of ['node-main.js', 'sqlite-worker.js', 'LICENSES.txt']) writeFileSync(join(build, file), file);
  const before = imageName(root);
  expect(before).toMatch(/^kvctl-node:/);
  writeFileSync(join(build, 'node-main.js'), 'another');
  expect(imageName(root)).not.toBe(before);
});
