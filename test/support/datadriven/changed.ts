/** Tells `vitest --changed` which files have changed. No test imports a golden file, so its test file counts as changed instead. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { ownersOf } from './owner.ts';

export async function findChangedFiles({ root, changedSince }: { root: string; changedSince?: string | boolean }): Promise<string[]> {
  const git = (...words: string[]): string[] => execFileSync('git', [...words, '-z'], { cwd: root, encoding: 'utf8' }).split('\0');
  const names = [
    ...(typeof changedSince === 'string' ? git('diff', '--name-only', `${changedSince}...HEAD`) : []),
    ...git('diff', '--name-only', '--cached'),
    ...git('ls-files', '--others', '--modified', '--exclude-standard'),
  ];
  const paths = names.filter((name) => name !== '').map((name) => join(root, name));
  return [...paths, ...paths.flatMap(ownersOf)];
}
