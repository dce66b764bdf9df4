import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { host } from './host/host.ts';

/** Returns the file of a program in PATH, or null. */
export function findInPath(program: string): string | null {
  const directories = (process.env['PATH'] ?? '').split(delimiter);
  const files = directories.flatMap((directory) => host.programSuffixes.map((suffix) => join(directory, `${program}${suffix}`)));
  return files.find((file) => existsSync(file)) ?? null;
}
