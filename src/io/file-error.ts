import { getSystemErrorMessage } from 'node:util';
import { KvctlError } from '../lib/errors.ts';
import { suggest } from '../lib/suggested-command.ts';

/**
 * Returns the `io` error for a file that cannot be read or written: what was expected, what the system said, and what helps.
 * @param alternative what else the user can do, like `choose another with --out DIR`
 */
export function fileError(expected: string, cause: unknown, alternative = '', detail: Readonly<Record<string, unknown>> = {}): KvctlError {
  const { errno, errstr, code, message } = cause as NodeJS.ErrnoException & { readonly errstr?: string };
  // SQLite, which locks files, has messages of its own.
  const reason = errstr ?? (errno === undefined ? null : getSystemErrorMessage(errno));
  const advice = adviceOn(code, alternative);
  const text = `${expected}, got ${reason === null ? message : `"${reason}"`}${advice === '' ? '' : `: ${advice}`}`;
  return new KvctlError('io', text, { ...detail, code: code ?? null }, cause);
}

/** Returns what the work returns. Throws its `fileError` if the system refuses it. */
export function attempt<T>(expected: string, work: () => T, alternative = ''): T {
  try {
    return work();
  } catch (error) {
    throw fileError(expected, error, alternative);
  }
}

/** Returns what helps against an error of the system, or else the alternative. */
export function adviceOn(code: string | undefined, alternative = ''): string {
  return [REMEDIES[code ?? '']?.(), alternative].filter(Boolean).join(', or ');
}

const freeSpace = (): string => `free some space on that disk (${suggest('down --purge')} removes a cluster with its data)`;
const permit = (): string => 'change its permissions';
const REMEDIES: Readonly<Record<string, () => string>> = { ENOSPC: freeSpace, EDQUOT: freeSpace, EACCES: permit, EPERM: permit };
