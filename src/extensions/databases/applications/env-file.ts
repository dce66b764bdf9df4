/** Reads the `.env` files from which applications load their variables. */
import { closeSync, existsSync, openSync, readSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseEnv } from 'node:util';
import { decodeLeniently } from '../../../lib/decode.ts';

/** The files in which developers keep the addresses for their tests and their own servers. */
const FILE_NAMES = ['.env', '.env.local', '.env.test', '.env.test.local', '.env.testing', 'prisma/.env'];

/** Far more than any real file has. The rest of a larger file is not read, so that it cannot delay a command. */
const MAX_BYTES = 256 * 1024;

/** A malformed line can turn a part of a value, and so a password, into a name. */
const VARIABLE_NAME = /^[A-Za-z_]\w*$/;

/** Returns where such files may be: in the directory, and upwards to the root of its repository if it is in one. The nearest come first. */
export function envFilePaths(directory: string): string[] {
  const upwards = [directory];
  for (let child = directory; dirname(child) !== child; child = dirname(child)) upwards.push(dirname(child));
  // In a worktree or a submodule, `.git` is a file.
  const root = upwards.findIndex((each) => existsSync(join(each, '.git')));
  const directories = root === -1 ? [directory] : upwards.slice(0, root + 1);
  return [...new Set(directories.flatMap((each) => FILE_NAMES.map((name) => join(each, name))))];
}

/**
 * Returns the variables of the file. Returns none if the file is missing, unreadable, or not a regular file. Loaders disagree on where a
 * value ends, so each line is parsed alone, and none can hide another. Of a value with several lines, only the first is returned.
 */
export function readEnvFile(path: string): ReadonlyMap<string, string> {
  const variables = new Map<string, string>();
  for (const line of readBeginning(path).split(/[\r\n]/)) {
    // dotenv also accepts `NAME: value`.
    for (const [name, value] of Object.entries(parseEnv(line.trim().replace(/^(\w+):\s/, '$1=')))) {
      if (VARIABLE_NAME.test(name) && value !== undefined) variables.set(name, value);
    }
  }
  return variables;
}

function readBeginning(path: string): string {
  let descriptor: number | undefined;
  try {
    // A password manager may serve the file through a named pipe. Opening the pipe would take the content away from the application.
    if (!statSync(path).isFile()) return '';
    descriptor = openSync(path, 'r');
    const buffer = Buffer.alloc(MAX_BYTES);
    const length = readSync(descriptor, buffer);
    return decodeLeniently(buffer.subarray(0, length));
  } catch {
    return '';
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
