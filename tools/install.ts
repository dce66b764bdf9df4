/**
 * Installs the packages of a directory of tools/ when they are first needed, so that `npm ci` does not have to.
 *
 *   node tools/install.ts check
 */
import { hash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execaSync } from 'execa';

/** Runs `npm ci` in tools/NAME, unless the packages of its lock file are installed. Returns the path of its node_modules. */
export function installTools(name: string): string {
  const directory = join(import.meta.dirname, name);
  const packages = join(directory, 'node_modules');
  const stamp = join(packages, '.lock-file-hash');
  const wanted = hash('sha256', readFileSync(join(directory, 'package-lock.json')));
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === wanted) return packages;
  process.stderr.write(`installing the packages of tools/${name}\n`);
  execaSync('npm', ['ci', '--prefix', directory, '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: directory });
  writeFileSync(stamp, wanted);
  return packages;
}

if (import.meta.main) for (const name of process.argv.slice(2)) installTools(name);
