/** Finds files of tests that no part of .ci/run would run, because of their directory or their name. */
import { basename, matchesGlob } from 'node:path';
import { EXTENDED_TESTS, QUICK_TESTS_OF_EXTENSIONS } from '../../test/support/extended-tests.ts';
import { PROJECTS } from '../../vitest.config.ts';
import { filesLike, textOf } from './project-files.ts';

/** The words after this command in .ci/run are Vitest's filters, each of which selects the paths that contain it. */
const PRERELEASE_FILTERS = /(?<=npm run test:prerelease -- )[\w. -]+/g;

interface Selection {
  readonly include: readonly string[];
  readonly exclude?: readonly string[];
}

export function testsThatNeverRun(): string[] {
  const tests = filesLike('{bin,scripts,src,test}/**/*.{test,tests,spec}.*', 'tools/*/*.{test,tests,spec}.*');
  const filters = (textOf('.ci/run').match(PRERELEASE_FILTERS) ?? []).flatMap((words) => words.split(' '));
  const isOfRelease = (file: string): boolean =>
    matchesGlob(file, 'test/**/prerelease/*.test.ts') && filters.some((filter) => basename(file).includes(filter));
  const neverRun = tests.filter((file) => !file.endsWith('.snap') && !isOfProject(file) && !isOfRelease(file));
  // A file that was renamed would return to `npm test`, or leave it, unnoticed.
  const missing = [...EXTENDED_TESTS, ...QUICK_TESTS_OF_EXTENSIONS].filter((file) => !tests.includes(file));
  return [
    ...neverRun.map((file) => `${file}: no part of .ci/run runs this file; see "Where a test belongs" in CONTRIBUTING.md`),
    ...missing.map((file) => `test/support/extended-tests.ts: ${file} does not exist`),
  ];
}

function isOfProject(file: string): boolean {
  const matches = (patterns: readonly string[] = []): boolean => patterns.some((pattern) => matchesGlob(file, pattern));
  return PROJECTS.some((project: Selection) => matches(project.include) && !matches(project.exclude));
}
