/**
 * Linux, which reports its state in /proc. A start time includes the boot id, because it counts from the last boot.
 *
 * A zombie counts as gone once its last thread has ended: it has no port and no file open, and in a container it may never be reaped.
 * Before that, other threads of the dying process may still hold its ports.
 */
import { constants, readdirSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { fileError } from '../file-error.ts';
import { readText } from '../read-text.ts';
import { readCpuQuota } from './linux-cpu-quota.ts';
import { allPids, findOpenFile } from './linux-open-files.ts';
import { processorTimeOfTree } from './linux-processor-time.ts';
import { mayListen, portOwner } from './linux-sockets.ts';
import { posix } from './posix.ts';
import type { Host, ProcessFound } from './types.ts';

/** The flag of a file that is closed when its process starts another program. Node opens every file with it. */
const O_CLOEXEC = 0o2000000;
const O_ACCMODE = 3;

export const linux: Host = {
  ...posix,
  machineId: () => readText('/etc/machine-id').trim(),
  isRenamedByNetwork: false,
  cpuQuota: readCpuQuota,
  processorWaitMs: () => Number(readText('/proc/thread-self/schedstat').split(' ')[1] ?? 0) / 1e6,

  findProcesses: (pids) => pids.flatMap((pid) => readProc(pid) ?? []),
  childrenOf: (pid) => readProcessFile(pid, `task/${pid}/children`).trim().split(' ').filter(Boolean).map(Number),
  processorTimeOfTree,
  // The name of the program is in parentheses, and may contain anything.
  processGroupOf: (pid) => /^.*\) \S \d+ (\d+)/s.exec(readProcessFile(pid, 'stat'))?.[1] ?? '',
  isUnderNohup,
  inheritedFiles,

  processesUsing,
  processesWithDeletedLog,
  plainTarOptions: [],

  portOwner,
  mayListen,
};

/** Returns an empty text if there is no such process. Throws `io` for any other error, because the process may still run. */
function readProcessFile(pid: number, name: string): string {
  const path = `/proc/${pid}/${name}`;
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ESRCH') return '';
    throw fileError(`expected to read ${path}`, error);
  }
}

let bootId: string | undefined;

function readProc(pid: number): ProcessFound | null {
  const stat = readProcessFile(pid, 'stat');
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

/**
 * nohup ignores SIGHUP, but Node resets that before any module is loaded. Another sign remains: nohup replaces a terminal as stdin with a
 * file that can only be written.
 */
function isUnderNohup(): boolean {
  return ((flagsOf(0) ?? 0) & O_ACCMODE) === constants.O_WRONLY;
}

function inheritedFiles(): number[] {
  const open = readdirSync('/proc/self/fd').map(Number);
  // The directory itself was read with a descriptor that is closed by now.
  return open.filter((descriptor) => descriptor > 2 && ((flagsOf(descriptor) ?? O_CLOEXEC) & O_CLOEXEC) === 0);
}

/** Returns null for a descriptor that is not open. */
function flagsOf(descriptor: number): number | null {
  const [, flags] = /^flags:\s*(\d+)/m.exec(readText(`/proc/self/fdinfo/${descriptor}`)) ?? [];
  return flags === undefined ? null : Number.parseInt(flags, 8);
}

function processesUsing(directory: string): number[] {
  const prefix = `${realpathSync(directory)}/`;
  return allPids().filter((pid) => pid !== process.pid && findOpenFile(pid, (target) => target.startsWith(prefix)) !== null);
}

function processesWithDeletedLog(directory: string): number[] {
  const isDeleted = (link: string): boolean => {
    try {
      const target = readlinkSync(link);
      return target.startsWith(`${directory}/`) && target.endsWith(' (deleted)');
    } catch {
      // The process has ended, or belongs to another user.
      return false;
    }
  };
  return allPids().filter((pid) => isDeleted(`/proc/${pid}/fd/1`));
}
