/**
 * Identifies and signals processes on Windows, which reuses a pid within seconds, reports no start time to Node, and has no signals.
 *
 * A process of kvctl holds a marker, the file `<pid>-<random id>`, open without sharing. The kernel closes and deletes it when the process
 * ends, however it ends. Invariant: while opening a marker fails with a sharing violation, its pid belongs to the process that created it.
 *
 * A named pipe with the same name carries the signals that a process may handle. Only its user and administrators may write to it.
 */
import { closeSync, constants, existsSync, mkdirSync, openSync, readdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../file-error.ts';
import type { ProcessFound, ProcessIdentity } from './types.ts';

/** Flags of libuv's include/uv/win.h, which Node passes on: no sharing, and deletion with the last handle. */
const UV_FS_O_EXLOCK = 0x1000_0000;
const UV_FS_O_TEMPORARY = 0x40;

const HANDLED_SIGNALS: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT', 'SIGHUP'];

let isRegistered = false;

export function register(): void {
  if (isRegistered) return;
  const identity = { pid: process.pid, start_time: crypto.randomUUID() };
  receiveSignals(identity);
  const directory = markerDirectory();
  attempt(`expected to create a file in ${directory}`, () => {
    mkdirSync(directory, { recursive: true });
    openSync(join(directory, nameOf(identity)), constants.O_RDWR | constants.O_CREAT | UV_FS_O_EXLOCK | UV_FS_O_TEMPORARY);
  });
  isRegistered = true;
}

export function findProcesses(pids: readonly number[]): ProcessFound[] {
  const directory = markerDirectory();
  return (existsSync(directory) ? readdirSync(directory) : []).flatMap((name) => {
    const [, pid, id = ''] = /^(\d+)-(.+)$/.exec(name) ?? [];
    return pids.includes(Number(pid)) && isHeld(join(directory, name)) ? { pid: Number(pid), start_time: id, isPaused: false } : [];
  });
}

export function signal(target: ProcessIdentity, name: NodeJS.Signals): void {
  if (name === 'SIGSTOP') throw new Error('Windows cannot pause a process');
  if (name === 'SIGCONT') return;
  if (!HANDLED_SIGNALS.includes(name)) return void process.kill(target.pid, 'SIGKILL');
  try {
    writeFileSync(pipeOf(target), name, { flag: 'r+' });
  } catch {
    // The process is ending, or hangs. Callers wait for its end, as after a signal that was ignored.
  }
}

/** It does not depend on a variable, because nodes have another environment than commands. */
export function markerDirectory(): string {
  return join(userInfo().homedir, 'AppData', 'Local', 'kvctl', 'processes');
}

function nameOf({ pid, start_time }: ProcessIdentity): string {
  return `${pid}-${start_time}`;
}

function pipeOf(identity: ProcessIdentity): string {
  return `\\\\.\\pipe\\kvctl-${nameOf(identity)}`;
}

/** A marker that can be opened was left by a power failure, and closing it deletes it. */
function isHeld(marker: string): boolean {
  try {
    closeSync(openSync(marker, constants.O_RDONLY | UV_FS_O_TEMPORARY));
    return false;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EBUSY') return true;
    // EPERM: the file is being deleted.
    if (code === 'ENOENT' || code === 'EPERM') return false;
    throw error;
  }
}

/** As on other systems, a signal without a handler ends the process. */
function receiveSignals(identity: ProcessIdentity): void {
  const server = process.getBuiltinModule('node:net').createServer((socket) => {
    socket.unref().on('error', () => {});
    socket.once('data', (bytes) => {
      socket.destroy();
      const name = HANDLED_SIGNALS.find((each) => each === `${bytes}`);
      if (name !== undefined && !process.emit(name, name)) process.kill(process.pid, 'SIGKILL');
    });
  });
  server.listen(pipeOf(identity)).unref();
}
