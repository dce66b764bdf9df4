/** Reads the `.env` files from which applications load their variables. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { parseEnv } from 'node:util';

/** Far more than any real file has. The rest of a larger file is not read, so that it cannot delay a command. */
const MAX_BYTES = 256 * 1024;

/** A malformed line can turn a part of a value, and so a password, into a name. */
const VARIABLE_NAME = /^[A-Za-z_]\w*$/;

/** Returns the variables of the file. Returns none if the file is missing, unreadable, or not a regular file. */
export function readEnvFile(path: string): ReadonlyMap<string, string> {
  const variables = new Map<string, string>();
  for (const [name, value] of Object.entries(parseEnv(readBeginning(path)))) {
    if (VARIABLE_NAME.test(name) && value !== undefined) variables.set(name, value);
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
    // Unlike `toString`, the decoder removes a byte order mark.
    return new TextDecoder().decode(buffer.subarray(0, length));
  } catch {
    return '';
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
