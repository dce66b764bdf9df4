import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { withLock } from '../../../src/cluster/state/lock.ts';
import { ELSEWHERE, requireNamespaces } from '../../support/other-machine.ts';
import { isWindows } from '../../support/windows.ts';
import { makeHome } from '../sandbox.ts';

const module = pathToFileURL(join(import.meta.dirname, '../../../src/cluster/state/lock.ts')).href;

/** Starts another process that takes the lock, reports it, and keeps it. */
async function startHolder(path: string, prefix: readonly string[] = []) {
  const script = `const { withLock } = await import(${JSON.stringify(module)});
    await withLock(${JSON.stringify(path)}, { doing: 'kvctl up' }, async () => { console.log('held'); await new Promise((resolve) => setTimeout(resolve, 60_000)); });`;
  const [command = '', ...args] = [...prefix, process.execPath, '--input-type=module', '-e', script];
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  return child;
}

/** Lets ten processes take the lock, and checks that no two have it at the same time. */
async function crowd(path: string): Promise<void> {
  let inside = 0;
  const work = async () => {
    inside += 1;
    expect(inside).toBe(1);
    await new Promise((resolve) => setTimeout(resolve, 2));
    inside -= 1;
  };
  await Promise.all(Array.from({ length: 10 }, () => withLock(path, { doing: 'test' }, work)));
}

test('work under one lock does not overlap, and the lock is gone afterwards', async () => {
  const path = join(makeHome(), 'locks', 'a.lock');
  await crowd(path);
  expect(readdirSync(dirname(path))).toEqual(['.gate']);
  if (!isWindows) expect(statSync(dirname(path)).mode & 0o777).toBe(0o700);
});

test('work that fails lets go of the lock', async () => {
  const path = join(makeHome(), 'a.lock');
  await expect(withLock(path, { doing: 'test' }, () => Promise.reject(new Error('no')))).rejects.toThrow('no');
  expect(await withLock(path, { doing: 'test' }, async () => 'yes')).toBe('yes');
});

test('a lock that another process holds is waited for until a timeout or an interrupt, and is free when the process is killed', async () => {
  const path = join(makeHome(), 'a.lock');
  const holder = await startHolder(path);
  const waits: string[] = [];
  const options = { doing: 'kvctl down', timeoutMs: 100, onStep: (text: string) => waits.push(text) };
  const attempt = withLock(path, options, async () => 'never');
  const who = `\`kvctl up\` (pid ${holder.pid} on ${hostname()})`;
  await expect(attempt).rejects.toThrow(`${who} holds it`);
  expect(waits).toEqual([`waiting for ${who}`]);
  const interrupted = withLock(path, { doing: 'kvctl down', signal: AbortSignal.timeout(50) }, async () => 'never');
  await expect(interrupted).rejects.toMatchObject({ code: 'interrupted', exitCode: 105 });
  // Of many that wait, only one at a time gets it.
  const waiting = crowd(path);
  holder.kill('SIGKILL');
  await waiting;
});

test('a lock holds for another machine that shares the directory (failure 58)', async (context) => {
  requireNamespaces(context);
  const path = join(makeHome(), 'a.lock');
  await startHolder(path, ELSEWHERE);
  const attempt = withLock(path, { doing: 'kvctl down', timeoutMs: 100 }, async () => 'never');
  await expect(attempt).rejects.toThrow(/`kvctl up` \(pid \d+ on far\) holds it/);
});
