/** Creates, replaces and removes files in kvctl's own directories. Each error says how to use another one. */

import { mkdirSync, openSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { whenReleased } from './busy-files.ts';
import { attempt } from './file-error.ts';
import { replaceWhole } from './replace-file.ts';

export const ANOTHER_HOME = 'set KVCTL_HOME to another directory';

/** Creates the directory and its parents, readable for this user only. Throws `io`. */
export function makePrivateDirectory(path: string): void {
  attempt(`expected to create the directory ${path}`, () => mkdirSync(path, { recursive: true, mode: 0o700 }), ANOTHER_HOME);
}

/** Removes a file, or a directory with everything in it. It is not an error if there is none. Throws `io`. */
export function removePath(path: string): void {
  attempt(`expected to remove ${path}`, () => whenReleased(() => rmSync(path, { recursive: true, force: true })), ANOTHER_HOME);
}

/** Replaces a file atomically by a rename, for this user only. On a full disk the old file stays as it was. Throws `io`. */
export function replaceFile(path: string, text: string, mode: 0o600 | 0o700 = 0o600): void {
  makePrivateDirectory(dirname(path));
  attempt(`expected to write ${path}`, () => replaceWhole(path, text, mode), ANOTHER_HOME);
}

/** Opens a log, and creates it and its directory if there is none. Throws `io`. */
export function openForAppending(path: string): number {
  makePrivateDirectory(dirname(path));
  return attempt(`expected to append to the log ${path}`, () => openSync(path, 'a', 0o600), ANOTHER_HOME);
}
