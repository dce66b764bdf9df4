/**
 * Identifies processes. Pids are reused, so a process is known by its pid and its start time, and is signalled only if both still match.
 *
 * On Linux they are read from /proc/<pid>/stat; the boot id is added, because start times count from the last boot. Elsewhere (macOS)
 * they come from `ps`, run with a fixed time zone and language, because its start times are text.
 *
 * A zombie counts as gone once its last thread has ended: it has no port and no file open, and in a container it may never be reaped.
 * Before that, other threads of the dying process may still hold its ports.
 */

import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';

/** Linux needs no program here, and short commands then start without execa. */
const execa = process.platform === 'linux' ? null : await import('execa');

/** Returns what a program of macOS prints; an empty text if it cannot run. */
function outputOf(program: string, args: readonly string[]): string {
  const env = { PATH: process.env['PATH'], LC_ALL: 'C', TZ: 'UTC0' };
  return execa?.execaSync(program, args, { reject: false, env, extendEnv: false }).stdout ?? '';
}

export interface ProcessIdentity {
  readonly pid: number;
  /** An opaque text. It identifies the process only together with the pid, on the machine and since the boot where it was read. */
  readonly start_time: string;
}

export interface ProcessFound extends ProcessIdentity {
  readonly isPaused: boolean;
}

/**
 * Identifies the machine on which a pid is valid. It takes both fields, because virtual machines share ids,
 * containers may have none, and laptops change names.
 */
export interface Machine {
  readonly host: string;
  /** Stays the same after a reboot: the content of /etc/machine-id, or the hardware id of a Mac; empty if there is none. */
  readonly id: string;
}

export function thisMachine(): Machine {
  return { host: hostname(), id: process.platform === 'darwin' ? hardwareId() : readText('/etc/machine-id').trim() };
}

/** Returns true if a pid of that machine is valid here. */
export function isThisMachine({ host, id }: Machine): boolean {
  // A Mac has another name in another network. Its id needs a program, so it is asked for only then.
  if (process.platform === 'darwin') return host === hostname() || (id !== '' && id === hardwareId());
  const here = thisMachine();
  return host === here.host && id === here.id;
}

let hardware: string | undefined;

function hardwareId(): string {
  hardware ??= parseHardware(outputOf('ioreg', ['-rd1', '-c', 'IOPlatformExpertDevice']));
  return hardware;
}

/** Parses what `ioreg` of macOS prints. Returns an empty text if it has no such number. */
export function parseHardware(text: string): string {
  return /"IOPlatformUUID" = "([^"]+)"/.exec(text)?.[1] ?? '';
}

export function thisProcess(): ProcessIdentity {
  return { pid: process.pid, start_time: findProcess(process.pid)?.start_time ?? '' };
}

/** Returns those of the processes that exist, by pid. Ask for several at once: on macOS each call starts a `ps`. */
export function findProcesses(pids: readonly number[]): Map<number, ProcessFound> {
  const found = process.platform === 'linux' ? pids.map(readProc) : runPs(pids);
  return new Map(found.filter((item) => item !== null).map((item) => [item.pid, item]));
}

export function findProcess(pid: number): ProcessFound | null {
  return findProcesses([pid]).get(pid) ?? null;
}

/** Returns the id of the process group, or an empty text if the process is gone. */
export function processGroupOf(pid: number): string {
  if (process.platform !== 'linux') return outputOf('ps', ['-o', 'pgid=', '-p', `${pid}`]).trim();
  // The name of the program is in parentheses, and may contain anything.
  return /^.*\) \S \d+ (\d+)/s.exec(readText(`/proc/${pid}/stat`))?.[1] ?? '';
}

/** Returns the process if it is still the one that was started, else null. */
export function sameProcess(identity: ProcessIdentity): ProcessFound | null {
  const found = findProcess(identity.pid);
  return found?.start_time === identity.start_time ? found : null;
}

/** Returns true if the signal was sent, and false if the process is gone or its pid belongs to another one by now. */
export function signalProcess(identity: ProcessIdentity, signal: NodeJS.Signals): boolean {
  if (sameProcess(identity) === null) return false;
  try {
    return process.kill(identity.pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
    throw error;
  }
}

/** Returns the processes that a process has started. Elsewhere than on Linux they come from `ps`. */
export function findChildren(parent: number): ProcessFound[] {
  const pids =
    process.platform === 'linux'
      ? readText(`/proc/${parent}/task/${parent}/children`).trim().split(' ').filter(Boolean).map(Number)
      : parseChildren(outputOf('ps', PS_PARENTS), parent);
  return [...findProcesses(pids).values()];
}

export const PS_PARENTS = ['-A', '-o', 'pid=', '-o', 'ppid='];

/** Returns the children of a process from what `ps` prints with `PS_PARENTS`. */
export function parseChildren(text: string, parent: number): number[] {
  const pairs = text.split('\n').map((line) => line.trim().split(/\s+/).map(Number));
  return pairs.flatMap(([pid, ppid]) => (pid !== undefined && ppid === parent ? pid : []));
}

let bootId: string | undefined;

function readProc(pid: number): ProcessFound | null {
  const stat = readText(`/proc/${pid}/stat`);
  if (stat === '') return null;
  bootId ??= readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  return parseProcStat(pid, stat, bootId);
}

/**
 * Parses /proc/<pid>/stat as proc(5) describes it: field 3 is the state, 20 the number of threads, 22 the start time. Field 2, the name,
 * is in parentheses and may itself contain spaces and parentheses, so fields are counted from the last closing one.
 */
export function parseProcStat(pid: number, stat: string, boot: string): ProcessFound | null {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state, threads, startTime] = [fields[0], Number(fields[20 - 3]), fields[22 - 3]];
  if (state === undefined || startTime === undefined || ('ZXx'.includes(state) && threads <= 1)) return null;
  return { pid, start_time: `${boot}:${startTime}`, isPaused: state === 'T' || state === 't' };
}

/** Returns an empty text if the file cannot be read. */
export function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function runPs(pids: readonly number[]): (ProcessFound | null)[] {
  if (pids.length === 0) return [];
  // Each column needs its own -o, because BSD's ps takes everything after a "=" as the column's title. Exit code 1 means that some pid
  // does not exist.
  return outputOf('ps', ['-o', 'pid=', '-o', 'state=', '-o', 'lstart=', '-p', pids.join(',')])
    .split('\n')
    .map(parsePsLine);
}

/** Parses a line like `  412 S    Thu Nov 20 21:04:05 2025`. More letters may follow the first one of the state. */
export function parsePsLine(line: string): ProcessFound | null {
  const match = /^\s*(\d+)\s+([A-Za-z])\S*\s+(\S.*\S)\s*$/.exec(line);
  if (match === null || match[2] === 'Z') return null;
  return { pid: Number(match[1]), start_time: `${match[3]}`.replace(/\s+/g, ' '), isPaused: match[2] === 'T' };
}
