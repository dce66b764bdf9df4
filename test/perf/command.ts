/** Runs `kvctl` as a process and measures how long it takes. */
import { spawn, spawnSync } from 'node:child_process';
import { performance } from 'node:perf_hooks';
import { fileURLToPath } from 'node:url';

export const BIN = fileURLToPath(new URL('../../bin/kvctl', import.meta.url));

export interface CommandOutcome {
  readonly code: number;
  readonly stdout: string;
  readonly ms: number;
}

export async function kvctl(args: readonly string[], environment: Readonly<Record<string, string>> = {}): Promise<CommandOutcome> {
  const begun = performance.now();
  const child = spawn(process.execPath, [BIN, ...args], { stdio: ['ignore', 'pipe', 'inherit'], env: { ...process.env, ...environment } });
  const chunks: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
  const code = await new Promise<number>((resolve) => child.once('close', (status) => resolve(status ?? 1)));
  return { code, stdout: Buffer.concat(chunks).toString(), ms: performance.now() - begun };
}

/** Returns the processor time of a run of Node, in ms. bash measures it, because Node does not tell that of its children, and dash counts in steps of 10 ms. */
export function cpuMs(args: readonly string[], environment: Readonly<Record<string, string>> = {}): number {
  const options = {
    env: { ...process.env, ...environment, LC_ALL: 'C' },
    encoding: 'utf8' as const,
    stdio: ['ignore' as const, 'pipe' as const, 'inherit' as const],
  };
  const { stdout } = spawnSync('bash', ['-c', '"$@" >/dev/null || exit; times', 'bash', process.execPath, ...args], options);
  const [, user = '', system = ''] = /(\S+) (\S+)\s*$/.exec(stdout) ?? [];
  const ms = [user, system]
    .map((text) => /^(\d+)m([\d.]+)s$/.exec(text))
    .reduce((sum, parts) => sum + Number(parts?.[1]) * 60_000 + Number(parts?.[2]) * 1_000, 0);
  if (Number.isNaN(ms)) throw new Error(`expected the times of ${args.join(' ')}, got ${JSON.stringify(stdout)}`);
  return ms;
}
