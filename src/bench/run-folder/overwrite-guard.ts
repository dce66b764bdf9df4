/**
 * Protects the user's files from an option such as `--out`. kvctl replaces only pages and reports that it has written itself, which it
 * recognises by their first bytes.
 */

import {
  accessSync,
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  openSync,
  readdirSync,
  readSync,
  realpathSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { attempt, fileError } from '../../io/file-error.ts';
import { host } from '../../io/host/host.ts';
import { replaceWhole } from '../../io/replace-file.ts';
import { until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { REPORT_FILE } from '../report/files.ts';
import { PAGE_BEGIN } from '../report/formats/html.ts';

const STDIN = 0;
const READER_POLL_MS = 50;
/** The first bytes of the playground page, which src/extensions/pages/build.ts writes. */
const PLAYGROUND_BEGIN = '<!doctype html>\n<!-- kvctl playground -->';

/**
 * Checks whether a page can be written, before the work for it begins. Throws `usage` if it would replace anything but another
 * page, and `io` if it cannot be written.
 * @param option the option that names the file
 * @param input the file that is read, `-` for stdin
 */
export function requireWritablePageFile(option: string, file: string, input: string): void {
  const found = statOf(file);
  const expected = `expected to write ${option} ${file}`;
  if (found === null) return attempt(expected, () => accessSync(dirname(file), constants.W_OK));
  if (found.isDirectory()) throw new KvctlError('usage', `${option}: expected a file, got the directory ${file}: name a file in it`);
  // A terminal or a pipe is only written to, so nothing is replaced.
  if (!found.isFile()) return;
  const source = input === '-' ? fstatSync(STDIN) : statOf(input);
  const isInputFile = source !== null && source.dev === found.dev && source.ino === found.ino;
  if (isInputFile)
    throw new KvctlError('usage', `${option}: expected another file than the one that is read, got ${file}, which the page would replace`);
  const isReplaceable = attempt(expected, () => {
    // This throws if the file is not writable, and leaves its content as it is.
    closeSync(openSync(file, 'r+'));
    return found.size === 0 || isKvctlPage(file);
  });
  if (!isReplaceable)
    throw new KvctlError(
      'usage',
      `${option}: expected a new file or a page that kvctl wrote, got ${file}, which holds something else: choose another name`,
    );
}

/** Writes a page. An old one stays until the new one is complete. Throws `io`, and an AbortError while a named pipe has no reader. */
export async function writePage(option: string, file: string, text: string, signal?: AbortSignal): Promise<void> {
  const expected = `expected to write ${option} ${file}`;
  const found = attempt(expected, () => statOf(file));
  if (found?.isFIFO()) return writePipe(expected, file, text, signal);
  attempt(expected, () => {
    // A terminal cannot be replaced.
    if (found !== null && !found.isFile()) writeFileSync(file, text);
    else if (found === null || isForeignLink(file)) replaceWhole(file, text);
    // The user's own link stays, and the file behind it is replaced.
    else replaceWhole(realpathSync(file), text);
  });
}

/** Returns true for a symbolic link of another user. Following it would let that user choose which file is replaced. */
function isForeignLink(file: string): boolean {
  const found = lstatSync(file);
  return found.isSymbolicLink() && host.isForeign(found);
}

/** Without O_NONBLOCK, opening a pipe blocks this process, and its signal handlers, until another program reads it. */
async function writePipe(expected: string, pipe: string, text: string, signal: AbortSignal | undefined): Promise<void> {
  const openForReader = () => {
    try {
      return openSync(pipe, constants.O_WRONLY | constants.O_NONBLOCK);
    } catch (error) {
      // ENXIO means that the pipe has no reader yet, so `until` tries again.
      if ((error as NodeJS.ErrnoException).code === 'ENXIO') return null;
      throw fileError(expected, error);
    }
  };
  const fd = await until(openForReader, { withinMs: Number.POSITIVE_INFINITY, everyMs: READER_POLL_MS, signal });
  const { Socket } = await import('node:net');
  await pipeline([text], new Socket({ fd: fd as number, readable: false }), { signal }).catch((error: unknown) => {
    throw signal?.aborted ? error : fileError(expected, error);
  });
}

/** The files that a report writes, by subdirectory. Their names are so common that the user may have files with the same names. */
const REPORT_FILES: readonly (readonly [directory: string, names: RegExp])[] = [
  ['.', /^(report\.html|summary\.(csv|md)|requests\.csv)$/],
  ['charts', /\.(svg|png|vl\.json)$/],
  ['logs', /^n\d+\.log$/],
];

/** How the tables begin that kvctl writes beside its page. */
const TABLE_BEGINS: Readonly<Record<string, RegExp>> = {
  'summary.md': /^# [^\n]*\n\n/,
  'summary.csv': /^(?:\w+,){5}/,
  'requests.csv': /^row,\w+,/,
};

/** Throws `io` if a report in this directory would replace files that kvctl did not write. A report of kvctl may be drawn again. */
export function requireNoUserFilesReplaced(directory: string): void {
  const page = join(directory, REPORT_FILE);
  const hasKvctlPage = statOf(page)?.isFile() === true && isKvctlPage(page);
  // kvctl's own page shows that the charts and logs beside it are kvctl's, too. A table must also begin as kvctl's tables do.
  const isKvctlFile = (path: string, name: string): boolean => {
    if (!hasKvctlPage) return false;
    const beginning = TABLE_BEGINS[name];
    return beginning === undefined || beginning.test(readBeginning(join(path, name), 1_000));
  };
  for (const [part, names] of REPORT_FILES) {
    const path = join(directory, part);
    if (!statOf(path)?.isDirectory()) continue;
    const found = readdirSync(path).find((name) => names.test(name) && !isKvctlFile(path, name));
    if (found === undefined) continue;
    throw new KvctlError(
      'io',
      `expected a directory for the report, got ${directory || '.'}, whose ${join(part, found)} it would replace: choose another with --out DIR`,
    );
  }
}

/** Recognises a series by the first columns of its CSV, which never change. */
export function hasSeriesReport(directory: string): boolean {
  const columns = 'row,mean_ms,ci95_ms,';
  return readBeginning(join(directory, 'summary.csv'), columns.length) === columns;
}

function isKvctlPage(file: string): boolean {
  return [PAGE_BEGIN, PLAYGROUND_BEGIN].some((begin) => readBeginning(file, begin.length) === begin);
}

function readBeginning(file: string, bytes: number): string {
  // Reading a named pipe would wait for a program that writes to it.
  if (statOf(file)?.isFile() !== true) return '';
  const descriptor = openSync(file, 'r');
  try {
    const begin = Buffer.alloc(bytes);
    return begin.toString('utf8', 0, readSync(descriptor, begin));
  } finally {
    closeSync(descriptor);
  }
}

function statOf(file: string): Stats | null {
  return statSync(file, { throwIfNoEntry: false }) ?? null;
}
