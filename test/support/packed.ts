/** Makes npm packages of kvctl, and puts them where npm would. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '#entry';
import { withLock } from '../../src/cluster/state/lock.ts';

export const PACKING_MS = 300_000;

function run(command: string, args: readonly string[], cwd: string): string {
  const { status, stdout, stderr } = spawnSync(command, args, { cwd, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${command} ${args.join(' ')} in ${cwd} ended with ${status}: ${stderr}`);
  return stdout;
}

/** Returns true if the clone has this commit, which a shallow one may lack. */
export function hasCommit(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: packageRoot }).status === 0;
}

/** Returns the package of the checkout. All test files of a run share it. */
export function packOfToday(): Promise<string> {
  const directory = join(tmpdir(), 'packed');
  return withLock(join(directory, 'lock'), { doing: 'npm pack', timeoutMs: PACKING_MS }, async () => {
    const made = readdirSync(directory).find((name) => name.endsWith('.tgz'));
    return made === undefined ? pack(directory) : join(directory, made);
  });
}

/** Packs the checkout into the directory. Returns the path of the package. */
function pack(directory: string): string {
  run('npm', ['pack', '--pack-destination', directory], packageRoot);
  const [file] = readdirSync(directory).filter((name) => name.endsWith('.tgz'));
  return join(directory, file as string);
}

/** Replaces what is in the directory by the package, as npm does. */
export function unpack(file: string, directory: string): void {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  run('tar', ['-xf', file, '--strip-components=1'], directory);
}
