/** Finds the name that Compose gives the project of a file, and the variables that it fills into that file. */
import { basename, dirname, join } from 'node:path';
import { parseEnv } from 'node:util';
import { readText } from '../../../io/read-text.ts';

export function composeVariablesOf(file: string): Readonly<Record<string, string | undefined>> {
  return { ...parseEnv(readText(join(dirname(file), '.env'))), ...process.env };
}

/** Returns the first of these: COMPOSE_PROJECT_NAME in the environment or in `.env`, the file's `name`, and the name of its directory. */
export function projectNameOf(file: string): string {
  const [, nameInFile] = /^name: *["']?([\w-]+)/m.exec(readText(file)) ?? [];
  return normalize(composeVariablesOf(file)['COMPOSE_PROJECT_NAME'] || nameInFile || basename(dirname(file)));
}

/** Returns true if Compose selects the project without `-p`, also in a shell that lacks the variables of this one. */
export function isDefaultProject(name: string, file: string): boolean {
  return name === projectNameOf(file) && name === normalize(basename(dirname(file)));
}

function normalize(name: string): string {
  return name
    .toLowerCase()
    .replace(/[^\w-]/g, '')
    .replace(/^[_-]+/, '');
}
