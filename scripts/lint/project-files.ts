/** Reads the files of the project for the checks of its texts. Paths are relative to its root. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = join(import.meta.dirname, '..', '..');

export function filesLike(...patterns: string[]): string[] {
  const files = globSync(patterns, { cwd: ROOT });
  if (files.length === 0) throw new Error(`expected files like ${patterns.join(', ')}, but there are none`);
  return files;
}

export function textOf(file: string): string {
  return readFileSync(join(ROOT, file), 'utf8');
}

export function exists(file: string): boolean {
  return existsSync(join(ROOT, file));
}
