/**
 * The pages of several submissions, and how these are called, so that a row and a page belong to each, whatever their directories.
 *
 * Invariant: a page replaces only a file that kvctl wrote and that was not changed since. A mark at the end of each page shows this.
 */
import { createHash } from 'node:crypto';
import { accessSync, constants, lstatSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, isAbsolute, join, normalize, resolve, sep } from 'node:path';
import { fileError } from '../../../../io/file-error.ts';
import { replaceWhole } from '../../../../io/replace-file.ts';
import { visible } from '../../../../lib/text.ts';

const MAX_CHARACTERS = 60;
const MARK = /\n<!-- kvctl check ([0-9a-f]{16}) -->\n$/;

/**
 * Returns the name of the submission: its path as typed, or the name of the directory, because a student's page should not show
 * where that is on a teacher's machine.
 */
export function nameOf(root: string): string {
  const text = normalize(root).replace(/\/$/, '');
  return visible(text === '' || text.startsWith('.') || isAbsolute(text) ? basename(resolve(root)) : text);
}

/** Returns a name for each submission. Where two have the same, they get as much of their paths as it takes to tell them apart. */
export function namesOf(roots: readonly string[]): string[] {
  const names = roots.map(nameOf);
  const paths = roots.map((root) => visible(resolve(root)).split(sep));
  return names.map((name, index) => {
    if (names.indexOf(name) === names.lastIndexOf(name)) return name;
    for (let length = 2; length < (paths[index]?.length ?? 0); length++) {
      const ends = paths.map((parts) => parts.slice(-length).join('/'));
      if (ends.indexOf(ends[index] as string) === ends.lastIndexOf(ends[index] as string)) return ends[index] as string;
    }
    return name;
  });
}

/**
 * Returns true for a directory that contains only pages of an earlier run. A shell names it, too, in `kvctl check *`.
 * @param directory the directory for the pages of this run, which is empty if the earlier run was interrupted
 */
export function holdsPages(root: string, directory: string): boolean {
  const files = statSync(root, { throwIfNoEntry: false })?.isDirectory() ? readdirSync(root).filter((name) => !name.startsWith('.')) : null;
  if (files?.length === 0) return resolve(root) === resolve(directory);
  return files?.every((name) => name.endsWith('.md')) === true && files.some((name) => isOwn(join(root, name)));
}

export class Pages {
  readonly directory: string;
  /** In lower case, because some file systems take `Anna` and `anna` for the same. */
  readonly #written = new Set<string>();

  /** Makes the directory. Throws `io` if nothing can be written there. Called before the run, which takes minutes. */
  constructor(directory: string) {
    this.directory = directory;
    try {
      mkdirSync(directory, { recursive: true });
      accessSync(directory, constants.W_OK);
    } catch (error) {
      throw fileError(`expected to write pages to ${directory}`, error);
    }
  }

  /** Writes the page of a result that is not new, because the page may be older still. What a teacher wrote on it stays. */
  keep(name: string, text: string): string | null {
    const called = `${stemOf(name)}.md`;
    const file = join(this.directory, called);
    const isEdited = lstatSync(file, { throwIfNoEntry: false }) !== undefined && !isOwn(file);
    if (this.#written.has(called.toLowerCase()) || !isEdited) return this.write(name, text);
    this.#written.add(called.toLowerCase());
    return null;
  }

  /**
   * Writes a page as `NAME.md`, or as `NAME-2.md` and so on if that is taken. Returns a sentence that names the file if it is not the usual
   * one, so that the old page is not mistaken for the new one; else null.
   */
  write(name: string, text: string): string | null {
    const stem = stemOf(name);
    let taken: string | null = null;
    for (let count = 1; ; count++) {
      const called = `${stem}${count === 1 ? '' : `-${count}`}.md`;
      const file = join(this.directory, called);
      if (this.#written.has(called.toLowerCase())) {
        taken ??= `${file} is the page of another submission`;
        continue;
      }
      if (lstatSync(file, { throwIfNoEntry: false }) !== undefined && !isOwn(file)) {
        taken ??= `${file} was changed after kvctl wrote it, or comes from another program, so it is not overwritten`;
        continue;
      }
      try {
        replaceWhole(file, `${text}\n<!-- kvctl check ${digestOf(text)} -->\n`);
      } catch (error) {
        throw fileError(`expected to write ${file}`, error);
      }
      this.#written.add(called.toLowerCase());
      return taken === null ? null : `${name}: its page is ${file}, because ${taken}`;
    }
  }
}

function stemOf(name: string): string {
  return name
    .normalize('NFC')
    .replace(/[^\p{L}\p{M}\p{N}._-]+/gu, '-')
    .slice(0, MAX_CHARACTERS);
}

function isOwn(file: string): boolean {
  try {
    // A link of another user could lead to a page elsewhere.
    if (!lstatSync(file).isFile()) return false;
    const text = readFileSync(file, 'utf8');
    const mark = MARK.exec(text);
    return mark !== null && mark[1] === digestOf(text.slice(0, mark.index));
  } catch {
    return false;
  }
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}
