/** The conditions of a release besides its tests. Each function throws an error that says what to do next. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '#entry';
import { output } from './programs.ts';

/** Checks that the files are those of a commit that is tagged with its version, and that the changelog describes it. Returns the version. */
export function checkCommit(): string {
  const { version } = JSON.parse(read('package.json')) as { version: string };
  const { version: locked } = JSON.parse(read('package-lock.json')) as { version: string };
  if (!/^\d+\.\d+\.\d+$/.test(version)) throw new Error(`expected a version like 1.2.3 in package.json, got ${version}`);
  if (locked !== version) throw new Error(`expected ${version} in package-lock.json, got ${locked}: run \`npm install\``);
  checkChangelog(version);
  const changes = output('git', ['status', '--porcelain'], packageRoot);
  if (changes !== '') throw new Error(`expected the files of a commit, got changes: commit or remove them\n${changes}`);
  const tags = output('git', ['tag', '--points-at', 'HEAD'], packageRoot).split('\n');
  if (!tags.includes(`v${version}`)) {
    throw new Error(`expected the tag v${version} on this commit, got ${tags.join(', ') || 'none'}: run \`git tag v${version}\``);
  }
  return version;
}

function checkChangelog(version: string): void {
  const [, section = ''] = read('CHANGELOG.md').split(/^## /m);
  const [heading = '', ...lines] = section.trim().split('\n');
  if (heading.split(' ')[0] !== version) {
    throw new Error(`expected "## ${version}" as the first section of CHANGELOG.md, got "## ${heading}": rename it`);
  }
  if (lines.length === 0) throw new Error(`expected the changes below "## ${version}" in CHANGELOG.md, got none: describe them`);
}

/** Checks that the version is newer than the published one, because it becomes `latest` in both registries. */
export function checkRegistry(registry: string, version: string): void {
  const published = publishedVersion(registry);
  if (published !== null && version.localeCompare(published, 'en', { numeric: true }) <= 0) {
    throw new Error(`expected a newer version than ${published} of ${registry}, got ${version}: run \`npm version patch\``);
  }
}

/** Returns null before the first release. */
function publishedVersion(registry: string): string | null {
  const args = ['view', 'kvctl', 'version', '--json', '--prefer-online', '--registry', registry];
  const { status, stdout } = spawnSync('npm', args, { cwd: packageRoot, encoding: 'utf8' });
  const answer = JSON.parse(stdout || '{}');
  // Newer versions of npm print a list.
  if (status === 0) return [answer].flat()[0];
  if (answer.error?.code === 'E404') return null;
  throw new Error(`could not ask ${registry} for the published version: ${answer.error?.summary ?? 'npm printed no reason'}`);
}

function read(file: string): string {
  return readFileSync(join(packageRoot, file), 'utf8');
}
