import { whichCommandSync } from 'which-command';

/** Returns the file of a program in PATH, or null. */
export function findInPath(program: string): string | null {
  // Windows searches `cwd` before PATH, and the user's directory may hold a student's files.
  return whichCommandSync(program, { cwd: import.meta.dirname }) ?? null;
}
