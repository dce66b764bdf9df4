/**
 * Finds in a submission's directory what kvctl has to know before it starts anything: its Compose file and its sources.
 *
 * Containers leave directories behind that only root can read. What cannot be read is passed over where it only helps, and is an error that
 * names it where nothing goes without it.
 */
import { type Dirent, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { getSystemErrorMessage } from 'node:util';
import { decodeLeniently } from '../../../lib/decode.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { advised } from './grading-error.ts';
import type { SourceFile } from './submission/source-settings.ts';

const FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
/** Compose adds the first of these that stands beside the file. */
const OVERRIDES = ['compose.override.yml', 'compose.override.yaml', 'docker-compose.override.yml', 'docker-compose.override.yaml'];
/** Names that `docker compose --file` may get, like `docker-compose.leader-follower.yml`. */
const OTHER_FILES = /^(docker-)?compose[\w.-]*\.ya?ml$/i;
const ARCHIVES = /\.(zip|rar|7z|tar|tgz|tar\.\w+)$/i;
/** How many levels of directories are searched for a Compose file. */
const MAX_DEPTH = 2;
const SOURCES =
  /\.(pyw?|[cm]?[jt]s|[jt]sx|go|java|kts?|scala|groovy|clj|rb|rs|cs|fs|vb|php|c|cc|cpp|cxx|h|hh|hpp|swift|dart|exs?|erl|hs|ml|lua|pl|pm|jl|r|zig|nim|env|sh|properties)$|^application[\w-]*\.ya?ml$|dockerfile/i;
const MAX_SOURCES = 200;
const MAX_FILES = 2_000;
const MAX_SOURCE_BYTES = 256 * 1024;
/** Packages of other people, which would use up MAX_SOURCES. */
const PACKAGES = /^(node_modules|site-packages|__pycache__|vendor)$/;
/** Every virtual environment of Python has it. */
const PYTHON_ENVIRONMENT = 'pyvenv.cfg';

/** Returns the path of the submission's Compose file, which may be in a subdirectory. Throws `usage`. */
export function findComposeFile(root: string): string {
  if (statSync(root, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new KvctlError('usage', `expected a directory with a Compose file, got ${root}`);
  readable(root, () => readdirSync(root));
  let directories = [root];
  for (let depth = 0; depth <= MAX_DEPTH; depth++) {
    const found = directories.flatMap((directory) => firstOf(FILES, directory));
    if (found.length > 1)
      throw advised('usage', `expected one Compose file in ${root}, got ${found.join(', ')}`, ': name the directory of one');
    if (found[0] !== undefined) return found[0];
    directories = directories.flatMap(directoriesIn);
  }
  const others = filesIn(root).filter((file) => OTHER_FILES.test(basename(file)) && !OVERRIDES.includes(basename(file)));
  if (others.length === 1) return join(root, others[0] as string);
  if (others.length > 1)
    throw new KvctlError('usage', `expected one Compose file in ${root}, got ${others.join(', ')}: call the right one docker-compose.yml`);
  const missing = `expected a Compose file (docker-compose.yml) in ${root}, found`;
  const archive = entriesOf(root).find((entry) => entry.isFile() && ARCHIVES.test(entry.name));
  if (archive !== undefined) throw new KvctlError('usage', `${missing} only an archive: unpack ${archive.name}`);
  throw advised(
    'usage',
    `${missing} none`,
    ': name the directory that has one, or start the servers yourself and give --leader URL --follower URL',
  );
}

/** Returns what Compose reads besides this file: nothing if it has to be told the name of the file. */
export function overrideOf(file: string): string[] {
  return FILES.includes(basename(file)) ? firstOf(OVERRIDES, dirname(file)) : [];
}

/** Returns the submission's sources, and how its images are made: those next to the root first, as the author's own are. */
export function sourcesIn(root: string): SourceFile[] {
  const sources = walk(root).filter(isSource);
  const texts = sources.flatMap((file) => textsOf(root, [file])).take(MAX_SOURCES);
  return texts.map(({ name, text }) => ({ name: basename(name), text })).toArray();
}

/** Returns true for a source, a script or a file with settings, by its name. */
export function isSource(file: string): boolean {
  return SOURCES.test(basename(file));
}

/** Returns the paths of the submission's files, relative to its directory. */
export function filesIn(root: string): string[] {
  return walk(root).take(MAX_FILES).toArray();
}

function* walk(root: string): Generator<string> {
  for (let directories = [root]; directories.length > 0; directories = directories.flatMap(directoriesIn))
    for (const directory of directories)
      for (const entry of entriesOf(directory)) if (entry.isFile()) yield relative(root, join(directory, entry.name));
}

/** Returns those of these files, by their paths in the submission, that can be read and are not large. */
export function textsOf(root: string, files: readonly string[]): SourceFile[] {
  return files.flatMap((name) => {
    const text = sourceText(join(root, name));
    return text === null ? [] : [{ name, text }];
  });
}

/** Calls a function that reads this file or directory. Throws `usage`, with the path, if that is not possible. */
export function readable<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    const { errno, message } = error as NodeJS.ErrnoException;
    const reason = errno === undefined ? message : getSystemErrorMessage(errno);
    throw new KvctlError('usage', `expected to read ${path}, got "${reason}": change its permissions`, {}, error);
  }
}

/** Returns the first of these files that the directory has, in a list; an empty one if it has none. */
function firstOf(names: readonly string[], directory: string): string[] {
  const found = entriesOf(directory).map(({ name }) => name);
  const first = names.find((name) => found.includes(name));
  return first === undefined ? [] : [join(directory, first)];
}

function directoriesIn(directory: string): string[] {
  return entriesOf(directory)
    .filter((entry) => entry.isDirectory() && !entry.name.startsWith('.') && !PACKAGES.test(entry.name))
    .map(({ name }) => join(directory, name))
    .filter((each) => !entriesOf(each).some(({ name }) => name === PYTHON_ENVIRONMENT));
}

/** Returns nothing for a directory that cannot be read. */
function entriesOf(directory: string): Dirent[] {
  try {
    return readdirSync(directory, { withFileTypes: true });
  } catch {
    return [];
  }
}

/** Returns null for a file that is large or cannot be read. */
function sourceText(file: string): string | null {
  try {
    if (statSync(file).size > MAX_SOURCE_BYTES) return null;
    return decodeLeniently(readFileSync(file));
  } catch {
    return null;
  }
}
