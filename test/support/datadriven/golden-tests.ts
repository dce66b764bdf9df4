/** Golden tests in the style of etcd's `datadriven`. test/golden-tests.md describes them. */
import { globSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { expect, type TestContext, test } from 'vitest';
import { packageRoot } from '#entry';
import { goldenDirectoryOf } from './owner.ts';
import { type Fixture, runGolden } from './run.ts';

/** Longer than a busy machine needs to start the servers of a file and to run it. */
const TIMEOUT_MS = 240_000;

type SetUp = (context: TestContext, file: string) => Fixture | Promise<Fixture>;

/** True in `vitest -u`, which `npm run test:update` runs. */
export const isUpdating = (): boolean => expect.getState().snapshotState.snapshotUpdateState === 'all';

/**
 * Makes a test of every `.txt` file in `golden/NAME/`, where NAME is that of the calling test file. The title is the name of the file and its first comment.
 * @param setUp returns a new fixture for each file, and cleans up with `onTestFinished`
 */
export function goldenTests(meta: ImportMeta, setUp: SetUp): void {
  testFilesIn(goldenDirectoryOf(meta.filename), setUp);
}

/** Expects of a real program what another test file, given by its path in the repository, expects of a node or a stand-in. */
export function goldenTestsOf(testFile: string, setUp: SetUp): void {
  testFilesIn(goldenDirectoryOf(join(packageRoot, testFile)), setUp);
}

function testFilesIn(directory: string, setUp: SetUp): void {
  const files = globSync('**/*.txt', { cwd: directory, exclude: ['**/*.snap.txt'] })
    .map((file) => file.replaceAll(sep, '/'))
    .sort();
  if (files.length === 0) throw new Error(`expected golden files in ${directory}, found none`);
  for (const file of files) {
    const path = join(directory, file);
    const [, about] = /^# (.*)/.exec(readFileSync(path, 'utf8')) ?? [];
    test(about === undefined ? file : `${file}: ${about}`, { timeout: TIMEOUT_MS }, async (context) => {
      await runGolden(path, await setUp(context, file), { isUpdate: isUpdating() });
    });
  }
}
