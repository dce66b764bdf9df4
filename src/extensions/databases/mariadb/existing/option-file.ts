/** Reads the group [client] of ~/.my.cnf as the clients of MariaDB and MySQL do. Source: the manual of MySQL 8.4, "Using Option Files". */
import { existsSync, readdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileError } from '../../../../io/file-error.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { readNamed } from '../../existing/existing.ts';

type Option = readonly [name: string, value: string];

/** The limit of the clients. It ends files that include each other. */
const MAX_DEPTH = 10;
/** Files that each include the next one several times would otherwise take exponential time. */
const MAX_FILES = 1_000;
const INCLUDE = /^\s*!include(dir)?\s+(\S(?:.*\S)?)/;
const OPTION = /^\s*([\w-]+)\s*(?:=\s*(?:(["'])((?:\\.|(?!\2)[^\\])*)\2|([^#]*)))?/;
const ESCAPES: Readonly<Record<string, string>> = { b: '\b', t: '\t', n: '\n', r: '\r', s: ' ', '\\': '\\', '"': '"', "'": "'" };

/** The last value of an option counts, and a switch without a value has the empty text. Throws `io` and `usage`. */
export function readOptionFile(): ReadonlyMap<string, string> {
  const file = join(homedir(), '.my.cnf');
  return new Map(existsSync(file) ? optionsIn(file, /^client$/) : []);
}

/** Returns the options of some groups, also from included files. Throws `io` and `usage`. */
export function optionsIn(file: string, groups: RegExp, depth = 0, read = { files: 0 }): readonly Option[] {
  if (++read.files > MAX_FILES) throw new KvctlError('usage', `${file}: !include reads more than ${MAX_FILES} files`);
  if (depth > MAX_DEPTH) throw new KvctlError('usage', `${file}: !include is nested more than ${MAX_DEPTH} times`);
  let group = '';
  return readNamed(file, file)
    .split(/\r?\n/)
    .flatMap((line): readonly Option[] => {
      const [, isDirectory, path] = INCLUDE.exec(line) ?? [];
      if (path !== undefined)
        return (isDirectory ? filesIn(path) : [path]).flatMap((included) => optionsIn(included, groups, depth + 1, read));
      group = /^\s*\[(.*?)\]/.exec(line)?.[1]?.trim().toLowerCase() ?? group;
      const [, name, , quoted, plain = ''] = OPTION.exec(line) ?? [];
      if (!groups.test(group) || name === undefined) return [];
      const value = (quoted ?? plain.trim()).replaceAll(/\\(.)/g, (whole, letter: string) => ESCAPES[letter] ?? whole);
      return [[name.replaceAll('_', '-').replace(/^loose-/, ''), value]];
    });
}

function filesIn(directory: string): readonly string[] {
  try {
    const names = readdirSync(directory).filter((name) => name.endsWith('.cnf'));
    return names.sort().map((name) => join(directory, name));
  } catch (error) {
    throw fileError(`!includedir ${directory}: expected a directory that can be read`, error);
  }
}
