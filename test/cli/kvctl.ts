/** Runs the real command line, bin/kvctl, as a process with the Node that runs the tests. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '#entry';

export const NODE = process.execPath;
export const KVCTL = join(packageRoot, 'bin', 'kvctl');

/** The exit codes of a benchmark that worked: 5 if a busy machine disturbed the latencies. */
export const MEASURED: readonly (number | null)[] = [0, 5];

export interface Ran {
  readonly exitCode: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>;
  /** A command that starts kvctl, for example in another namespace. */
  readonly prefix?: readonly string[];
  /** By default the state directory. */
  readonly cwd?: string;
  /** By default stdin is empty. */
  readonly stdin?: string;
}

/** A state directory for one test, removed when it is disposed. */
export class Home implements Disposable {
  readonly path = mkdtempSync(join(tmpdir(), 'kvctl-test-'));

  kvctl(args: readonly string[], options: RunOptions = {}): Promise<Ran> {
    return finished(this.start(args, options), options.stdin);
  }

  /** Starts the command without waiting for its end. */
  start(args: readonly string[], options: RunOptions = {}): ChildProcess {
    const [command = NODE, ...words] = [...(options.prefix ?? []), NODE, KVCTL, ...args];
    return spawn(command, words, { cwd: options.cwd ?? this.path, env: this.env(options.env), stdio: 'pipe' });
  }

  env(more: Readonly<Record<string, string>> = {}): NodeJS.ProcessEnv {
    return { ...process.env, KVCTL_HOME: this.path, ...more };
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}

/** Returns all output of a process, and how it ended. */
export function finished(child: ChildProcess, stdin?: string): Promise<Ran> {
  const said = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name]?.setEncoding('utf8').on('data', (text: string) => {
      said[name] += text;
    });
  }
  child.stdin?.on('error', () => {}).end(stdin ?? '');
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (exitCode, signal) => resolve({ exitCode, signal, ...said }));
  });
}
