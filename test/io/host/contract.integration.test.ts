/** What every implementation of the host must do. Each runs on its own system. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { host } from '../../../src/io/host/host.ts';
import type { ProcessIdentity } from '../../../src/io/host/types.ts';
import { markerDirectory } from '../../../src/io/host/windows-processes.ts';
import { removePath } from '../../../src/io/private-files.ts';
import { findProcess, isThisMachine, sameProcess, signalProcess, thisMachine, thisProcess } from '../../../src/io/process.ts';
import { replaceWhole } from '../../../src/io/replace-file.ts';
import { Home } from '../../cli/kvctl.ts';
import { isWindows } from '../../support/windows.ts';

const PROCESS = new URL('../../../src/io/process.ts', import.meta.url).href;

/** Returns when the process has run the code, with the identity that it reports itself. */
async function start(code = ''): Promise<{ child: ChildProcess; identity: ProcessIdentity }> {
  const program = `import { thisProcess } from "${PROCESS}"; ${code}; console.log(JSON.stringify(thisProcess())); setInterval(() => {}, 1e3)`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: ['ignore', 'pipe', 'ignore'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  return { child, identity: JSON.parse(`${await once(child.stdout, 'data')}`) };
}

test('a process is found with the identity that it reports itself, even while it is busy, and not after its end', async () => {
  const { child, identity } = await start('setTimeout(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0))');
  expect(findProcess(child.pid as number)).toEqual({ ...identity, isPaused: false });
  expect(signalProcess(identity, 'SIGKILL')).toBe(true);
  await once(child, 'exit');
  await expect.poll(() => sameProcess(identity)).toBeNull();
  expect(signalProcess(identity, 'SIGKILL')).toBe(false);
});

test('a pid that was given to another process is not signalled, and SIGTERM runs the handler of the right one', async () => {
  const { child, identity } = await start('process.on("SIGTERM", () => process.exit(7))');
  expect(signalProcess({ pid: identity.pid, start_time: 'of an earlier process' }, 'SIGKILL')).toBe(false);
  expect(signalProcess(identity, 'SIGTERM')).toBe(true);
  expect(await once(child, 'exit')).toEqual([7, null]);
});

test('SIGTERM ends a process without a handler', async () => {
  const { child, identity } = await start();
  signalProcess(identity, 'SIGTERM');
  expect(await once(child, 'exit')).not.toEqual([0, null]);
});

test('a marker that a power failure has left does not identify the next process with its pid', async ({ skip }) => {
  skip(!isWindows, 'only Windows has markers');
  const { identity } = await start();
  const marker = join(markerDirectory(), `${identity.pid}-left`);
  writeFileSync(marker, '');
  expect(host.findProcesses([identity.pid])).toEqual([{ ...identity, isPaused: false }]);
  expect(existsSync(marker)).toBe(false);
});

test('this process, its parent and its machine are recognised', () => {
  expect(sameProcess(thisProcess())?.pid).toBe(process.pid);
  expect(host.hasParentEnded(process.ppid)).toBe(false);
  expect([thisMachine(), { host: 'another', id: 'another' }].map(isThisMachine)).toEqual([true, false]);
});

test.each([
  ['replaced', (file: string) => replaceWhole(file, 'new'), 'new'],
  ['removed', removePath, null],
])('a file with accents is %s although another program has it open for a moment', async (_, change, content) => {
  using home = new Home();
  const file = join(home.path, 'é ü.sqlite');
  const open = `new (process.getBuiltinModule('node:sqlite').DatabaseSync)(${JSON.stringify(file)})`;
  const { child } = await start(`globalThis.reader = ${open}; setTimeout(process.exit, 300)`);
  change(file);
  expect(existsSync(file) ? readFileSync(file, 'utf8') : null).toBe(content);
  await once(child, 'exit');
});

test('a new directory is private, and the state directory is absolute even with empty variables', () => {
  using home = new Home();
  expect([host.isForeign(statSync(home.path)), host.isWritableForAll(statSync(home.path))]).toEqual([false, false]);
  expect(host.stateDirectory({ HOME: '', XDG_STATE_HOME: '', USERPROFILE: '', LOCALAPPDATA: '' })).toSatisfy(isAbsolute);
});
