/**
 * The locks that commands hold while they change a cluster.
 *
 * io/file-lock.ts explains how a lock works. It can be taken on a full disk, because nothing is written into it. Invariant: lock
 * files are created and removed only while holding a second lock, the gate, whose own file is never removed. Without it, two processes
 * could each lock a different file of the same name.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { attempt } from '../../io/file-error.ts';
import { type FileLock, notedPid, takeLock } from '../../io/file-lock.ts';
import { ANOTHER_HOME, makePrivateDirectory, removePath } from '../../io/private-files.ts';
import { until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { LOCK_FILE } from '../../store/node/store/directory.ts';
import type { DriverOptions } from '../drivers/driver.ts';

export interface LockOptions extends DriverOptions {
  /** What the holder is doing, as other commands will show it, for example `kvctl up`. */
  readonly doing: string;
  /** How long to wait for another holder, in ms. Defaults to 2 minutes, because an `up` holds its lock while it waits for its nodes. */
  readonly timeoutMs?: number;
}

const DEFAULT_TIMEOUT_MS = 120_000;
const POLL_MS = 20;
/** How long to wait for the gate, in ms. It is only held while one file is opened or removed. */
const GATE_MS = 10_000;

/** Runs the work while holding the lock. Throws `io` if another process does not release it in time, and `interrupted` if aborted. */
export async function withLock<T>(path: string, options: LockOptions, work: () => Promise<T>): Promise<T> {
  makePrivateDirectory(dirname(path));
  const lock = await acquire(path, options);
  try {
    return await work();
  } finally {
    withGateLock(path, () => {
      // Windows cannot remove an open file.
      lock.close();
      for (const file of [path, holderFile(path)]) removePath(file);
    });
  }
}

/** Returns the pid of the process that has a node's data directory open, on whatever machine, or null if there is none. Throws `io`. */
export function findDataHolder(dataDir: string): number | null {
  const path = join(dataDir, LOCK_FILE);
  if (!existsSync(path)) return null;
  const lock = tryLock(path);
  lock?.close();
  return lock === null ? notedPid(path) : null;
}

async function acquire(path: string, { doing, timeoutMs = DEFAULT_TIMEOUT_MS, signal, onStep }: LockOptions): Promise<FileLock> {
  const tryNow = () => withGateLock(path, () => tryLock(path));
  const tryAgain = () => {
    if (signal?.aborted) throw new KvctlError('interrupted', 'interrupted while waiting for another kvctl command');
    return tryNow();
  };
  let lock = tryNow();
  if (lock === null) {
    onStep?.(`waiting for ${readHolder(path)}`);
    lock = await until(tryAgain, { withinMs: timeoutMs, everyMs: POLL_MS });
  }
  if (lock === null)
    throw new KvctlError('io', `expected ${path} to be free in time, but ${readHolder(path)} holds it: let that command end, or stop it`);
  recordHolder(path, doing);
  return lock;
}

/** Returns null if another process holds the lock. Throws `io`. */
function tryLock(path: string, waitMs = 0): FileLock | null {
  return attempt(`expected to lock ${path}`, () => takeLock(path, { waitMs, isPidNoted: false }), ANOTHER_HOME);
}

function withGateLock<T>(path: string, work: () => T): T {
  const gatePath = join(dirname(path), '.gate');
  const gate = tryLock(gatePath, GATE_MS);
  if (gate === null)
    throw new KvctlError(
      'io',
      `expected ${gatePath} to be free in ${GATE_MS / 1000} s, but a suspended command holds it: end or resume that command`,
    );
  try {
    return work();
  } finally {
    gate.close();
  }
}

/** Records who holds the lock, for messages to those who wait. If the disk is too full for that, the work goes on. */
function recordHolder(path: string, doing: string): void {
  try {
    writeFileSync(holderFile(path), `\`${doing}\` (pid ${process.pid} on ${hostname()})`, { mode: 0o600 });
  } catch {}
}

function readHolder(path: string): string {
  try {
    return readFileSync(holderFile(path), 'utf8') || 'another kvctl command';
  } catch {
    return 'another kvctl command';
  }
}

function holderFile(path: string): string {
  return `${path}.holder`;
}
