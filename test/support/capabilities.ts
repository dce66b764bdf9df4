/** What a system may lack. Each is detected by trying it, so a container or a mount can imitate a system without it. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import tls from 'node:tls';
import type { TestContext } from 'vitest';

const CAPABILITIES = {
  // Wine shows the /proc of its host, where processes have other numbers.
  '/proc': () => existsSync('/proc/self/stat') && readFileSync('/proc/self/stat', 'utf8').startsWith(`${process.pid} `),
  '/proc/thread-self/io': () => process.platform === 'linux' && existsSync('/proc/thread-self/io'),
  ps: () => succeeds('/bin/ps', '-o', 'ppid=', '-p', `${process.pid}`),
  'a terminal of `script -c`': () => succeeds('script', '-qec', 'test -t 1', '/dev/null'),
  root: () => process.getuid?.() === 0,
  setsid: () => succeeds('setsid', 'true'),
  'setDefaultCACertificates of Node 24.5': () => 'setDefaultCACertificates' in tls,
  'shouldUpgradeCallback of Node 24.9': () => 'shouldUpgradeCallback' in createServer(),
  // The shell of Git for Windows has `ulimit` too, which does not limit Node.
  ulimit: () => process.getuid !== undefined && succeeds('sh', '-c', 'ulimit -n 64'),
} satisfies Record<string, () => boolean>;

type Capability = keyof typeof CAPABILITIES;

export function has(capability: Capability): boolean {
  return CAPABILITIES[capability]();
}

/** Skips the test, with the reason, if the capability is missing. */
export function needs(context: Pick<TestContext, 'skip'>, capability: Capability): void {
  context.skip(!has(capability), `needs ${capability}`);
}

function succeeds(program: string, ...args: readonly string[]): boolean {
  return spawnSync(program, args, { stdio: 'ignore' }).status === 0;
}
