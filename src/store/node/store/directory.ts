/**
 * Creates a node's data directory and locks it, so that only one process uses it at a time.
 *
 * The lock is on a separate small file, because a dump must be able to open the data file (sqlite-commits.ts).
 */

import { mkdir, rename, writeFile } from 'node:fs/promises';
import { dirname, join, resolve, toNamespacedPath } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type FileLock, notedPid, takeLock } from '../../../io/file-lock.ts';
import { host } from '../../../io/host/host.ts';
import { remedyFor } from './file-errors.ts';
import { isFsyncEnabled, syncDirectory } from './fsync.ts';
import { reasonOf, StoreError } from './store-error.ts';

/** Name of the lock file in the data directory. */
export const LOCK_FILE = 'lock.sqlite';

/** How long to wait for the lock, in ms. A command that checks whether a node is running holds it for a moment. */
const LOCK_TIMEOUT_MS = 250;

/** Creates the directory if necessary, and locks it. Throws a StoreError if it is locked by another process or cannot be written. */
export async function lockDirectory(dataDir: string): Promise<FileLock> {
  await makeDirectory(dataDir);
  const file = join(dataDir, LOCK_FILE);
  let owner: number;
  try {
    const lock = takeLock(file, { waitMs: LOCK_TIMEOUT_MS, isPidNoted: true });
    if (lock !== null) return lock;
    owner = notedPid(file);
  } catch (error) {
    throw unwritable(dataDir, error);
  }
  throw new StoreError(
    `expected to be the only process on the data directory ${dataDir}, but process ${owner} holds ${LOCK_FILE}: ` +
      'stop that node, or give this one a DATA_DIR of its own',
  );
}

/**
 * Resolves when the new file is durable. After a crash, the file has either the old or the new text. The temporary file has a fixed name, so that
 * crashes leave only one; calls for the same file must therefore not overlap.
 */
export async function replaceFile(file: string, text: string | AsyncIterable<string>): Promise<void> {
  const tempFile = `${file}.new`;
  await writeFile(tempFile, text, { mode: 0o600, flush: isFsyncEnabled() });
  await rename(tempFile, file);
  if (isFsyncEnabled()) await host.syncRename(file);
}

/** The system has no file descriptor left, or another program has locked the file. Clients that disconnect give theirs back. */
const TRANSIENT = ['EMFILE', 'ENFILE', 'EBUSY', 'EAGAIN', ...host.busyFileCodes];
const TRANSIENT_MS = 10_000;
const RETRY_MS = 20;

/** Does work that may be repeated. If files cannot be opened for the moment, it is tried again for ten seconds. Throws the last error. */
export async function untilFilesOpen<T>(work: () => Promise<T>): Promise<T> {
  const deadline = performance.now() + TRANSIENT_MS;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!TRANSIENT.includes((error as NodeJS.ErrnoException).code ?? '') || performance.now() > deadline) throw error;
      await sleep(RETRY_MS);
    }
  }
}

async function makeDirectory(dataDir: string): Promise<void> {
  try {
    const firstMade = await mkdir(dataDir, { recursive: true });
    if (firstMade === undefined) return;
    const stop = toNamespacedPath(dirname(resolve(firstMade)));
    for (let parent = dirname(resolve(dataDir)); ; parent = dirname(parent)) {
      await syncDirectory(parent);
      if (toNamespacedPath(parent) === stop || parent === dirname(parent)) return;
    }
  } catch (error) {
    throw unwritable(dataDir, error);
  }
}

function unwritable(dataDir: string, error: unknown): StoreError {
  const { because, remedy } = remedyFor(dataDir, error, 'correct its path');
  return new StoreError(
    'expected a data directory that this process may write, ' +
      `got "${reasonOf(error)}" at ${dataDir}${because}: ${remedy}, or set DATA_DIR to another`,
    error,
  );
}
