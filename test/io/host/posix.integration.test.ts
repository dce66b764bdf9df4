import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { linux, parseProcStat } from '../../../src/io/host/linux.ts';
import { macos, parseHardware, parsePsLine } from '../../../src/io/host/macos.ts';
import { outputOf } from '../../../src/io/host/program-output.ts';
import { findProcess, signalProcess } from '../../../src/io/process.ts';
import { until } from '../../cluster/sandbox.ts';
import { needs } from '../../support/capabilities.ts';

function startSleeper(): ChildProcess & { pid: number } {
  const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'ignore' });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child as ChildProcess & { pid: number };
}

test('a stopped process is seen as paused until it goes on', async () => {
  const identity = findProcess(startSleeper().pid)!;
  signalProcess(identity, 'SIGSTOP');
  await until('it is paused', () => findProcess(identity.pid)?.isPaused === true);
  signalProcess(identity, 'SIGCONT');
  await until('it runs', () => findProcess(identity.pid)?.isPaused === false);
});

test('a zombie that was not reaped counts as gone', async (context) => {
  needs(context, '/proc');
  // The shell is replaced by another program, which does not know of the child and never reaps it.
  const parent = spawn('sh', ['-c', 'sleep 0.1 & echo $!; exec sleep 60'], { stdio: ['ignore', 'pipe', 'ignore'] });
  onTestFinished(() => void parent.kill('SIGKILL'));
  const [line] = (await once(parent.stdout, 'data')) as [Buffer];
  const pid = Number(line.toString());
  await until('it is a zombie', () => readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z '));
  expect(findProcess(pid)).toBeNull();
});

test('a process that cannot be examined does not count as gone', (context) => {
  needs(context, 'ulimit');
  const program = `
    import { openSync } from 'node:fs';
    import { host } from ${JSON.stringify(import.meta.resolve('../../../src/io/host/host.ts'))};
    const { stdout, pid } = process;
    const codeOf = (work) => { try { work(); } catch (error) { return error.code; } };
    while (codeOf(() => openSync('/dev/null')) === undefined);
    stdout.write([() => host.findProcesses([pid]), () => host.childrenOf(pid), () => host.processGroupOf(pid)].map(codeOf).join());`;
  const limited = ['-c', 'ulimit -n 64 && exec "$@"', 'sh', process.execPath, '--input-type=module', '--eval', program];
  const { stdout, stderr } = spawnSync('sh', limited, { encoding: 'utf8' });
  expect(stdout, stderr).toBe('io,io,io');
});

test.for([
  ['/proc', linux],
  ['ps', macos],
] as const)('the children of a process are found with %s', async ([capability, host], context) => {
  needs(context, capability);
  const parent = spawn('sh', ['-c', 'sleep 60 & sleep 60 & echo $!; wait'], { stdio: ['ignore', 'pipe', 'ignore'] });
  const children = () => host.childrenOf(parent.pid as number);
  onTestFinished(() => {
    for (const pid of [...children(), parent.pid as number]) process.kill(pid, 'SIGKILL');
  });
  const [line] = (await once(parent.stdout, 'data')) as [Buffer];
  expect(children()).toHaveLength(2);
  expect(children()).toContain(Number(line.toString()));
  expect(
    host
      .findProcesses(children())
      .map(({ pid }) => pid)
      .sort(),
  ).toEqual(children().sort());
});

describe('a line of /proc', () => {
  const line = (state: string, threads: number) => {
    const between = Array.from({ length: 16 }, (_, index) => index + 4).join(' ');
    return `42 (a) Z (b) ${state} ${between} ${threads} 0 777 23 24`;
  };

  test('is not misread for a process whose name has spaces and parentheses', () => {
    expect(parseProcStat(42, line('S', 11), 'boot')).toEqual({ pid: 42, start_time: 'boot:777', isPaused: false });
    expect(parseProcStat(42, line('T', 11), 'boot')?.isPaused).toBe(true);
  });

  // The other threads hold the ports for some milliseconds more. This once made a restart right after a kill fail with `port_taken`.
  test('of a zombie means gone, but not before its last thread is', () => {
    expect(parseProcStat(42, line('Z', 3), 'boot')).not.toBeNull();
    expect(parseProcStat(42, line('Z', 1), 'boot')).toBeNull();
  });
});

test('a line of ps gives the same', () => {
  expect(parsePsLine('  412 S    Thu Nov 20 21:04:05 2025    ')).toEqual({
    pid: 412,
    start_time: 'Thu Nov 20 21:04:05 2025',
    isPaused: false,
  });
  expect(parsePsLine('  412 T+   Thu Nov  2 21:04:05 2025')).toEqual({ pid: 412, start_time: 'Thu Nov 2 21:04:05 2025', isPaused: true });
  expect(parsePsLine('  412 Z    Thu Nov 20 21:04:05 2025')).toBeNull();
  for (const state of ['?s', ' '])
    expect(parsePsLine(`  412 ${state}  Thu Nov 20 21:04:05 2025`)?.start_time).toBe('Thu Nov 20 21:04:05 2025');
  expect(parsePsLine('')).toBeNull();
});

test('the number of a Mac, which keeps it in every network, is read from what ioreg prints', () => {
  const text =
    '+-o J314sAP  <class IOPlatformExpertDevice>\n    {\n      "IOPlatformUUID" = "0F5E-11"\n      "clock-frequency" = <00366e01>\n    }\n';
  expect([parseHardware(text), parseHardware('')]).toEqual(['0F5E-11', '']);
});

test('a program of the system is found even if PATH lacks its directory, as under cron', () => {
  vi.stubEnv('PATH', '/nonexistent');
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(outputOf('sh', ['-c', 'echo "$PATH"']).split(':')).toContain('/usr/sbin');
});
