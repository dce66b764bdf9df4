/** The files in `golden/NAME/` belong to the test file `NAME.test.ts` beside that directory, which may have a kind, as in `NAME.integration.test.ts`. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join, sep } from 'node:path';

const stemOf = (testFile: string): string => basename(testFile).split('.')[0] ?? '';

export const goldenDirectoryOf = (testFile: string): string => join(dirname(testFile), 'golden', stemOf(testFile));

/** Returns the test files that read this file or directory. There are none if it is not golden. */
export function ownersOf(given: string): string[] {
  const path = given.replaceAll(sep, '/');
  const [, core] = /^(.*test\/store\/core)\/testdata(?:\/|$)/.exec(path) ?? [];
  const [, directory = core, name = 'scripts'] = /^(.*)\/golden(?:\/([^/]*)|$)/.exec(path) ?? [];
  if (directory === undefined || !existsSync(directory)) return [];
  const tests = readdirSync(directory).filter((file) => file.endsWith('.test.ts'));
  const isOfAll = /\/golden\/?$/.test(path);
  return tests.filter((file) => isOfAll || stemOf(file) === name).map((file) => join(directory, file));
}
