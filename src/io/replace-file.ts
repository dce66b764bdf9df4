/**
 * Replaces a file atomically, by renaming a complete temporary file.
 *
 * Invariant: no other user can guess the name. In a directory that others may write, they could put a symbolic link there, and the temporary file
 * would overwrite the file that it points to. Create temporary files with the flag `wx`, which follows no link.
 */

import { randomBytes } from 'node:crypto';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { whenReleased } from './busy-files.ts';

export function tempFileFor(path: string): string {
  return join(dirname(path), `.kvctl-${randomBytes(8).toString('hex')}`);
}

/** Replaces a file, or a symbolic link, as a whole. After an error the old one is still there. */
export function replaceWhole(path: string, content: string | Uint8Array, mode = 0o666): void {
  replaceByRename(path, content, { mode, flush: false });
}

export function replaceByRename(
  path: string,
  content: string | Uint8Array,
  options: { readonly mode: number; readonly flush: boolean },
): void {
  const tempFile = tempFileFor(path);
  try {
    writeFileSync(tempFile, content, { flag: 'wx', ...options });
    whenReleased(() => renameSync(tempFile, path));
  } catch (error) {
    rmSync(tempFile, { force: true });
    throw error;
  }
}
