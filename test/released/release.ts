/** The kvctl of a released commit, built from the history of this clone. */
import { execFile, spawn } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '#entry';
import { withLock } from '../../src/cluster/state/lock.ts';
import { finished, type Home, NODE, type Ran } from '../cli/kvctl.ts';

export const INSTALLING_MS = 300_000;

const CACHE = resolve(process.env['KVCTL_TEST_RELEASES'] ?? join(homedir(), '.cache', 'kvctl-releases'));

const run = promisify(execFile);

export class Release {
  /** The sources of the commit, with their build. */
  readonly root: string;

  /** Builds the commit, unless an earlier run has. The clone must have it, which `hasCommit` tells. */
  static async install(commit: string): Promise<Release> {
    const root = join(CACHE, commit);
    const mark = join(root, 'installed');
    await withLock(join(CACHE, `${commit}.lock`), { doing: `install ${commit}`, timeoutMs: INSTALLING_MS }, async () => {
      if (existsSync(mark)) return;
      await extract(commit, root);
      await run('npm', ['ci', '--no-audit', '--no-fund'], { cwd: root });
      writeFileSync(mark, '');
    });
    return new Release(root);
  }

  private constructor(root: string) {
    this.root = root;
  }

  /** Like `Home.kvctl`, which runs today's kvctl. */
  kvctl(home: Home, args: readonly string[]): Promise<Ran> {
    return finished(spawn(NODE, [join(this.root, 'bin', 'kvctl'), ...args], { cwd: home.path, env: home.env() }));
  }
}

async function extract(commit: string, root: string): Promise<void> {
  rmSync(root, { recursive: true, force: true });
  mkdirSync(root, { recursive: true });
  const archive = join(root, 'sources.tar');
  await run('git', ['archive', '--output', archive, commit], { cwd: packageRoot });
  await run('tar', ['-xf', archive], { cwd: root });
  rmSync(archive);
}
