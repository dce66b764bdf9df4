/** The kvctl of a directory: today's, or that of a release. */
import { type ChildProcess, execFileSync, fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { packageRoot } from '#entry';
import { finished, NODE } from '../../cli/kvctl.ts';

export interface Invocation {
  readonly words: readonly string[];
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  readonly stdin: string;
}

export interface Outcome {
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export class Program implements Disposable {
  readonly root: string;
  readonly #host: ChildProcess;
  readonly #ended = new AbortController();

  constructor(root: string) {
    this.root = root;
    this.#host = fork(new URL('command-host.ts', import.meta.url), [root], { execArgv: [], stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
    this.#host.on('exit', (code, signal) => this.#ended.abort(`the kvctl of ${root} ended with ${code ?? signal}`));
  }

  /** Runs one command at a time. */
  async run(invocation: Invocation): Promise<Outcome> {
    const { words, cwd, env, stdin } = invocation;
    // `exec` hands its standard streams to another program, so it needs real ones.
    if (words[0] === 'exec') return finished(spawn(NODE, [join(this.root, 'bin', 'kvctl'), ...words], { cwd, env }), stdin);
    this.#ended.signal.throwIfAborted();
    this.#host.send(invocation);
    const [outcome] = await once(this.#host, 'message', { signal: this.#ended.signal });
    return outcome;
  }

  [Symbol.dispose](): void {
    if (this.#host.connected) this.#host.disconnect();
  }
}

/** Installs a commit with the packages of its own lock file, unless it is installed. Returns its directory. */
export function install(commit: string): string {
  const cwd = resolve(process.env['KVCTL_TEST_RELEASES'] ?? join(homedir(), '.cache', 'kvctl-releases'), commit);
  const mark = join(cwd, 'installed');
  if (existsSync(mark)) return cwd;
  rmSync(cwd, { recursive: true, force: true });
  mkdirSync(cwd, { recursive: true });
  execFileSync('git', ['archive', '--output', join(cwd, 'sources.tar'), commit], { cwd: packageRoot });
  execFileSync('tar', ['-xf', 'sources.tar'], { cwd });
  execFileSync('npm', ['ci', '--no-audit', '--no-fund'], { cwd });
  writeFileSync(mark, '');
  return cwd;
}
