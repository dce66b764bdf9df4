/**
 * Names for drafts: files that replace another one by a rename once they are complete.
 *
 * Invariant: no other user can guess the name. In a directory that others may write, they could put a symbolic link there, and the draft
 * would overwrite the file that it points to. Create drafts with the flag `wx`, which follows no link.
 */

import { randomBytes } from 'node:crypto';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { whenReleased } from './busy-files.ts';
import { host } from './host/host.ts';

export function draftOf(path: string): string {
  return join(dirname(path), `.kvctl-${randomBytes(8).toString('hex')}`);
}

/** Replaces a file, or a symbolic link, as a whole. After an error the old one is still there. */
export function replaceWhole(path: string, content: string | Uint8Array, mode = 0o666): void {
  replaceByDraft(path, content, { mode, flush: false });
}

/** Like `replaceWhole`, and returns when the new file would survive a power failure. After an error either file may be there. */
export function replaceDurably(path: string, content: string): void {
  replaceByDraft(path, content, { mode: 0o600, flush: true });
  host.syncDirectoryNow(dirname(path));
}

function replaceByDraft(path: string, content: string | Uint8Array, options: { readonly mode: number; readonly flush: boolean }): void {
  const draft = draftOf(path);
  try {
    writeFileSync(draft, content, { flag: 'wx', ...options });
    whenReleased(() => renameSync(draft, path));
  } catch (error) {
    rmSync(draft, { force: true });
    throw error;
  }
}
