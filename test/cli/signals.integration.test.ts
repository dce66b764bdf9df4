/** What signals do. Commands that get real ones are in foreign-server.integration.test.ts and test/e2e/processes/bench.slow.test.ts. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test, vi } from 'vitest';
import { Interrupts } from '../../src/cli/signals.ts';
import { finished, NODE } from './kvctl.ts';

const RESTORING = 'interrupted: restoring the previous state (press Ctrl-C again to skip this)';

test.each([
  [false, 'SIGINT@0', ['goodbye', 'exit 105']],
  [false, 'SIGTERM@0', ['goodbye', 'exit 105']],
  // npm forwards Ctrl-C, so that it arrives twice.
  [true, 'SIGINT@1000 SIGINT@1500', [RESTORING, 'aborted true']],
  [true, 'SIGTERM@1000 SIGINT@1400 SIGINT@1501', [RESTORING, 'aborted true', 'goodbye', 'exit 105']],
  [true, 'SIGINT@0 SIGHUP@9000', [RESTORING, 'aborted true']],
])('a command that restores something (%s) gets %s', (isGraceful, signals, expected) => {
  const said: string[] = [];
  const handlers = new Map<unknown, () => void>();
  vi.spyOn(process, 'on').mockImplementation((name: unknown, handler) => handlers.set(name, handler as () => void) && process);
  vi.spyOn(process, 'exit').mockImplementation((code) => {
    throw `exit ${code}`;
  });
  const interrupts = Object.assign(new Interrupts((text) => said.push(text)), { isGraceful, interruptMessage: 'goodbye' });
  interrupts.signal.addEventListener('abort', () => said.push(`aborted ${interrupts.isInterrupted}`));
  try {
    for (const [name, atMs] of signals.split(' ').map((signal) => signal.split('@'))) {
      vi.spyOn(performance, 'now').mockReturnValue(Number(atMs));
      handlers.get(name)!();
    }
  } catch (ending) {
    said.push(`${ending}`);
  }
  vi.restoreAllMocks();
  expect(said).toEqual(expected);
});

test('a command that npx started restores everything when npx is ended, though npx signals only its shell', async () => {
  const program = `const { Interrupts } = await import(${JSON.stringify(import.meta.resolve('../../src/cli/signals.ts'))});
    const interrupts = Object.assign(new Interrupts(console.error), { isGraceful: true });
    const work = setInterval(() => {}, 1000);
    interrupts.signal.addEventListener('abort', () => clearInterval(work));
    console.log('ready');`;
  const env = { ...process.env, npm_command: 'exec' };
  const child = spawn('sh', ['-c', '"$0" "$@"; exit', NODE, '--input-type=module', '-e', program], { env });
  const ended = finished(child);
  await once(child.stdout, 'data');
  child.kill('SIGTERM');
  expect(await ended).toMatchObject({ signal: 'SIGTERM', stderr: expect.stringContaining(RESTORING) });
});
