import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

test('when a test run is ended, exactly the processes that it started end, too', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'swept-'));
  const waiting = (environment: NodeJS.ProcessEnv) => {
    const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { detached: true, env: environment, stdio: 'ignore' });
    return { child, ended: once(child, 'exit') };
  };
  const node = waiting({ DATA_DIR: join(directory, 'clusters', 'n1') });
  const stranger = waiting({ DATA_DIR: tmpdir() });
  const sweeper = spawn(process.execPath, [fileURLToPath(new URL('./sweeper.mjs', import.meta.url)), directory], {
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  const swept = once(sweeper, 'exit');
  sweeper.stdin?.end();
  expect(await node.ended).toEqual([null, 'SIGKILL']);
  expect(await swept).toEqual([0, null]);
  expect(existsSync(directory)).toBe(false);
  expect(stranger.child.exitCode ?? stranger.child.signalCode).toBeNull();
  stranger.child.kill('SIGKILL');
  await stranger.ended;
});
