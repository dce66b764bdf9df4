/**
 * Reads what comes from outside: stdin, and files that users name.
 *
 * Reading ends at the largest size that can be used, so neither an endless pipe nor a large file fills the memory. Text is UTF-8,
 * with or without a mark, or UTF-16 with its mark, as PowerShell writes it. Anything else is refused, because a damaged text
 * would be stored or judged as if it were meant.
 */

import { constants, createReadStream, fstatSync, openSync, realpathSync, statSync } from 'node:fs';
import { addAbortSignal, type Readable } from 'node:stream';
import { getStreamAsBuffer, MaxBufferError } from 'get-stream';
import { decodeText } from '../lib/decode.ts';
import { KvctlError } from '../lib/errors.ts';
import { fileError } from './file-error.ts';

interface IncomingLimits {
  /** Needed by commands that clean up: an interrupt only aborts their signal, and does not end the process. */
  readonly signal?: AbortSignal | undefined;
  /** What may come on top of the largest size and does not count, like the second byte of each character in UTF-16. */
  readonly besides?: number;
  /** What else the user can do if a file cannot be read. */
  readonly alternative?: string;
}

/**
 * Throws `usage` once more has come than can be used, and an AbortError once the signal aborts.
 * @param what names the input, like `the value from stdin`
 */
export async function readStream(
  stream: Readable,
  what: string,
  maxBytes: number,
  { besides = 0, signal }: IncomingLimits = {},
): Promise<Buffer> {
  if (signal !== undefined) addAbortSignal(signal, stream);
  return getStreamAsBuffer(stream, { maxBuffer: maxBytes + besides }).catch((error: unknown) => {
    throw error instanceof MaxBufferError ? tooLarge(what, maxBytes) : error;
  });
}

/**
 * Reads a file, a named pipe or a terminal. Ctrl-C works while it waits for a program that writes to the pipe.
 *
 * Throws `io` for a file that cannot be read, which says what was `expected`; `usage` for one that is too large; and an AbortError.
 */
export async function readFileWithin(
  file: string,
  maxBytes: number,
  expected: string,
  { alternative = '', signal }: IncomingLimits = {},
): Promise<Buffer> {
  try {
    const found = statSync(file);
    if (found.isFile() && found.size > maxBytes) throw tooLarge(file, maxBytes);
    return await readStream(await open(file), file, maxBytes, { signal });
  } catch (error) {
    if (error instanceof KvctlError || signal?.aborted) throw error;
    throw fileError(`expected ${expected}`, error, alternative);
  }
}

/** Opens a file, a named pipe or a terminal that is too long to be kept in memory. Throws `io`, which says what was `expected`. */
export async function openStream(file: string, expected: string): Promise<Readable> {
  return open(file).catch((error: unknown) => {
    throw fileError(`expected ${expected}`, error);
  });
}

/** The stream closes the descriptor. */
async function open(file: string): Promise<Readable> {
  const pipe = pipeAt(file);
  if (pipe !== null) {
    const { readNamedPipe } = await import('./named-pipe.ts');
    return readNamedPipe(pipe);
  }
  // Without O_NONBLOCK, opening a pipe blocks this process, and its signal handlers, until another program opens it.
  const descriptor = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK);
  const found = fstatSync(descriptor);
  if (found.isFIFO()) return new (await import('node:net')).Socket({ fd: descriptor, writable: false });
  if (found.isCharacterDevice()) {
    const { isatty, ReadStream } = await import('node:tty');
    if (isatty(descriptor)) return new ReadStream(descriptor);
  }
  // On macOS, /dev/stdin shares its position with every other descriptor of that file.
  return createReadStream('', { fd: descriptor, ...(found.isFile() && { start: 0 }) });
}

function descriptorNamedBy(file: string): number | null {
  if (file === '/dev/stdin') return 0;
  const digits = /^\/(?:dev|proc\/self)\/fd\/(\d+)$/.exec(file)?.[1];
  return digits === undefined ? null : Number(digits);
}

/** Returns the descriptor of a pipe that this process has open, or the real path of a named one; null for other files. */
function pipeAt(file: string): string | number | null {
  if (!statSync(file).isFIFO()) return null;
  // Opening a named pipe again would wait for another writer if its writer has ended.
  const descriptor = descriptorNamedBy(file);
  if (descriptor !== null) return descriptor;
  try {
    const path = realpathSync.native(file);
    return path.startsWith('/') && !path.startsWith('/dev/fd/') ? path : null;
  } catch (error) {
    // On Linux, the link of a descriptor leads nowhere if its pipe has no name.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

/** Throws `usage` for bytes that are not valid text. */
export function textOf(bytes: Uint8Array, what: string): string {
  const text = decodeText(bytes);
  if (text.ok) return text.value;
  throw new KvctlError('usage', `${what}: expected text in UTF-8, got ${text.message}: save or convert it as UTF-8`);
}

export function tooLarge(what: string, maxBytes: number): KvctlError {
  const most = maxBytes % 2 ** 20 === 0 ? `${maxBytes / 2 ** 20} MiB` : `${maxBytes} bytes`;
  return new KvctlError('usage', `${what}: expected at most ${most}, got more`);
}
