/**
 * Lists the paths of `--set` into the steps of the included scenarios, such as `quick steps.0.load.writes`. Run as a program, it prints the list
 * that scenario-paths.txt keeps for a release.
 */
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';
import { packageRoot } from '#entry';

/** The lists whose entries are steps or actions. Any other list is one value. */
const NUMBERED = /(?:^|\.)(?:steps|during|after)$/;

/** Returns the path of each value below `path`. A name is listed with its value, because it tells two steps of the same shape apart. */
export function pathsOf(path: string, value: unknown): string[] {
  if (Array.isArray(value) && NUMBERED.test(path))
    return value.flatMap((entry, index) => pathsOf(`${path}.${index}`, typeof entry === 'string' ? { [entry]: null } : entry));
  if (typeof value === 'object' && value !== null && !Array.isArray(value))
    return Object.entries(value).flatMap(([field, inner]) => pathsOf(`${path}.${field}`, inner));
  return [path.endsWith('.name') ? `${path}=${value}` : path];
}

export function scenarioPaths(): string[] {
  const files = globSync('scenarios/*.yaml', { cwd: packageRoot }).sort();
  return files.flatMap((file) => {
    const { steps } = parse(readFileSync(join(packageRoot, file), 'utf8'));
    return pathsOf('steps', steps).map((path) => `${basename(file, '.yaml')} ${path}`);
  });
}

if (process.argv[1] === fileURLToPath(import.meta.url)) process.stdout.write(`${scenarioPaths().join('\n')}\n`);
