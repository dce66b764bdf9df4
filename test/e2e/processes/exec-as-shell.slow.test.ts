/** The command of `kvctl exec` gets signals as if the shell had started it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { finished, KVCTL, NODE } from '../../cli/kvctl.ts';
import { needs } from '../../support/capabilities.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

const EXEC = ['exec', '--followers', '0', '--wait-timeout', '100s', '--'];

/** Prints the signals that it gets, and ends at SIGTERM. */
const LISTENER = `
for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => { console.log(name); if (name === 'SIGTERM') process.exit(0); });
process.stdin.resume();
console.log('ready');`;

/** Starts kvctl in a process group of its own, and waits for the first output of the command. */
async function begin(script: string, ...command: string[]) {
  const child = spawn('sh', ['-c', script, 'sh', NODE, KVCTL, ...EXEC, ...command], { env: home.env(), detached: true });
  await once(child.stdout, 'data');
  return { child, pid: child.pid as number };
}

test.each([
  ['the process group', -1],
  ['kvctl alone', 1],
])('a signal for %s reaches the command once', async (_name, sign) => {
  const { child, pid } = await begin('exec "$@"', NODE, '-e', LISTENER);
  let printed = '';
  child.stdout.on('data', (text) => {
    printed += text;
  });
  process.kill(sign * pid, 'SIGINT');
  await expect.poll(() => printed).toContain('SIGINT');
  process.kill(pid, 'SIGTERM');
  await once(child, 'close');
  expect(printed).toBe('SIGINT\nSIGTERM\n');
});

test('a signal for the process group reaches a command that has left the group', async (ctx) => {
  needs(ctx, 'setsid');
  const { child, pid } = await begin('exec "$@"', 'setsid', NODE, '-e', LISTENER);
  const closed = once(child, 'close');
  process.kill(-pid, 'SIGTERM');
  expect(await closed).toEqual([0, null]);
});

test('under nohup, the command outlives its terminal', async (ctx) => {
  needs(ctx, '/proc');
  // nohup gives a program that has a terminal as stdin a file that can only be written.
  const { child, pid } = await begin('exec "$@" 0>/dev/null', 'sh', '-c', 'trap "exit 42" TERM; echo ready; while sleep 0.1; do :; done');
  const ended = finished(child);
  process.kill(-pid, 'SIGHUP');
  process.kill(pid, 'SIGTERM');
  expect((await ended).exitCode).toBe(42);
});
