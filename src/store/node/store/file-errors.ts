/**
 * Errors of the files in a data directory. Each names the cause, and then what helps against it as a command.
 */
import { accessSync, closeSync, constants, openSync, statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import { commandLine } from '../../../lib/suggested-command.ts';
import { reasonOf, StoreError } from './store-error.ts';

/** Thrown if stored data are not what the node wrote. The message completes the sentence "the data are damaged: …". */
export class Damage extends Error {}

/** Primary result codes of SQLite. Extended codes have them in their lowest byte. */
const [ERROR, PERM, BUSY, LOCKED, READONLY, IOERR, CORRUPT, FULL, CANTOPEN, NOTADB] = [1, 3, 5, 6, 8, 10, 11, 13, 14, 26];

/** Extended result codes for a file that could not grow. SQLite reports an exceeded quota with them, too. */
const IOERR_WRITE = 778;
const IOERR_SHMSIZE = 4874;

/** A disk with less free space counts as full. It need not be 0, because SQLite releases space again after a failure. */
const MIN_FREE_BYTES = 2 ** 20;

/** A cause, and what helps against it. */
type Remedy = readonly [cause: string, remedy: string];

const FULL_DISK: Remedy = ['the disk is full', 'free some space on it'];
const NO_PERMISSION: Remedy = ['this user has no permission', 'correct the owner and the mode of the file and its directory'];
const READ_ONLY: Remedy = ['the file system is read-only', 'mount it writable'];
const TOO_MANY_FILES: Remedy = ['too many files are open', 'raise the limit that `ulimit -n` shows'];
const BROKEN_DISK: Remedy = ['the disk reports errors', 'check it, or move the data to another disk'];
const QUOTA_OR_BROKEN_DISK: Remedy = ['a disk quota is exceeded, or the disk is faulty', 'free some space, or check the disk'];
const OPEN_ELSEWHERE: Remedy = ['another program has this file open', 'close it there'];

const REMEDIES: Readonly<Record<string, Remedy>> = {
  ENOSPC: FULL_DISK,
  EDQUOT: FULL_DISK,
  EACCES: NO_PERMISSION,
  EPERM: NO_PERMISSION,
  EROFS: READ_ONLY,
  EMFILE: TOO_MANY_FILES,
  ENFILE: TOO_MANY_FILES,
  EIO: BROKEN_DISK,
  EBUSY: OPEN_ELSEWHERE,
  ENOENT: ['the file or its directory is missing', 'put it back'],
};
const SQLITE_REMEDIES: Readonly<Record<number, Remedy>> = {
  [PERM]: NO_PERMISSION,
  [BUSY]: OPEN_ELSEWHERE,
  [LOCKED]: OPEN_ELSEWHERE,
  [FULL]: FULL_DISK,
  [IOERR]: BROKEN_DISK,
};

/**
 * Returns the error for a file of a data directory.
 * @param doing what failed, like `write`
 */
export function storageError(doing: string, file: string, error: unknown): StoreError {
  if (error instanceof StoreError) return error;
  if (isDamage(error)) return damaged(file, reasonOf(error), error);
  const { because, remedy } = remedyFor(file, error, 'correct that');
  return new StoreError(
    `expected to ${doing} ${file}, got "${reasonOf(error)}"${because}: ${remedy}, then ${nodeOf(dirname(file)).restart}`,
    error,
  );
}

/** @param what completes the sentence "the data are damaged: …" */
export function damaged(file: string, what: string, cause?: unknown): StoreError {
  const { name, refill, accept } = nodeOf(dirname(file));
  const finding = `the data of ${name} are damaged: ${what} (${file})`;
  const isAcceptable = cause instanceof Damage;
  return new StoreError(`${finding}. ${refill}${isAcceptable ? accept : ''}`, cause, {
    finding,
    is_acceptable: isAcceptable && accept !== '',
  });
}

/** Returns true if the file was locked by another program, so that nothing was read or written. */
export function isLockError(error: unknown): boolean {
  const code = codeOf(error);
  return code === BUSY || code === LOCKED;
}

interface NodeWords {
  readonly name: string;
  readonly restart: string;
  readonly refill: string;
  /** Follows `refill`: what to do if no other node has the data. */
  readonly accept: string;
}

/**
 * Returns how messages name the node of a data directory, and the commands that restart and refill it. `kvctl up` puts the data
 * into `clusters/NAME/data/NODE`. Other directories belong to nodes that were not started by `kvctl`.
 */
export function nodeOf(directory: string): NodeWords {
  const [, cluster, node] = /[\\/]clusters[\\/]([^\\/]+)[\\/]data[\\/]([^\\/]+)$/.exec(directory) ?? [];
  const again = 'and the other nodes send them again';
  if (cluster === undefined || node === undefined)
    return {
      name: 'this node',
      restart: 'restart the node',
      refill: `Stop the node, remove ${directory} and start it, ${again}`,
      accept: '',
    };
  const command = commandLine(`restart ${node}`, cluster === 'default' ? '' : ` -n ${cluster}`);
  return {
    name: node,
    restart: `run \`${command}\``,
    refill: `Remove them with \`${command} --purge\`, ${again}`,
    accept: `. If no other node has them, \`${command} --force\` goes on with what is left`,
  };
}

function isDamage(error: unknown): boolean {
  // Node throws this for an integer that no node stores.
  if (error instanceof Damage || (error as NodeJS.ErrnoException | null)?.code === 'ERR_OUT_OF_RANGE') return true;
  const code = codeOf(error);
  // SQLITE_ERROR is a mistake in a statement. All statements are tested, so the table is not what it was.
  return code === CORRUPT || code === NOTADB || code === ERROR;
}

/** Returns the primary result code of SQLite, or null for any other error. */
function codeOf(error: unknown): number | null {
  const { errcode } = (error ?? {}) as { errcode?: unknown };
  return typeof errcode === 'number' ? errcode % 256 : null;
}

/**
 * Returns the cause of an error as the end of a clause, and what helps against it.
 * @param otherwise what helps if the cause is not known
 */
export function remedyFor(path: string, error: unknown, otherwise: string): { readonly because: string; readonly remedy: string } {
  const found = findRemedy(path, error);
  return found === undefined ? { because: '', remedy: otherwise } : { because: ` because ${found[0]}`, remedy: found[1] };
}

function findRemedy(path: string, error: unknown): Remedy | undefined {
  const code = codeOf(error);
  if (code === null) return REMEDIES[(error as NodeJS.ErrnoException | null)?.code ?? ''];
  // SQLite does not report why it cannot open or write a file, so the system is asked.
  if ((code === IOERR || code === CANTOPEN) && isDiskFull(dirname(path))) return FULL_DISK;
  if (code === CANTOPEN || code === READONLY) return REMEDIES[refusalOf(path) ?? ''];
  const { errcode } = error as { errcode: number };
  if (errcode === IOERR_WRITE || errcode === IOERR_SHMSIZE) return QUOTA_OR_BROKEN_DISK;
  return SQLITE_REMEDIES[code];
}

/** Returns true if a writable directory lacks space or inodes. A file system without such a limit reports a total of 0. */
function isDiskFull(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK);
    const { blocks, bavail, bsize, files, ffree } = statfsSync(directory);
    return (blocks > 0 && bavail * bsize < MIN_FREE_BYTES) || (files > 0 && ffree === 0);
  } catch {
    return false;
  }
}

/**
 * Returns the system's error code for this file without opening it, because closing any descriptor of a file releases the locks
 * of the process.
 */
function refusalOf(file: string): string | null {
  try {
    const directory = dirname(file);
    closeSync(openSync(directory, 'r'));
    accessSync(directory, constants.W_OK);
    accessSync(file, constants.R_OK | constants.W_OK);
    return null;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? null;
  }
}
