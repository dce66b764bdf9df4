/** macOS, which reports its state through `ps`, `lsof` and `ioreg`. */
import { posix } from './posix.ts';
import { outputOf, requireOutputOf } from './program-output.ts';
import type { Host, PortOwner, ProcessFound } from './types.ts';

export const macos: Host = {
  ...posix,
  machineId: hardwareId,
  isRenamedByNetwork: true,
  cpuQuota: () => null,
  processorWaitMs: () => 0,

  findProcesses,
  childrenOf,
  // `ps` has no reliable time for the children that have ended.
  processorTimeOfTree: () => null,
  processGroupOf: (pid) => requireOutputOf('/bin/ps', ['-o', 'pgid=', '-p', `${pid}`]).trim(),
  isUnderNohup: () => false,
  // Node passes on only the files that `spawn` names.
  inheritedFiles: () => [],

  processesUsing: () => null,
  processesWithDeletedLog: () => null,
  plainTarOptions: ['--no-xattrs'],

  portOwner,
  mayListen: () => true,
};

let hardware: string | undefined;

function hardwareId(): string {
  hardware ??= parseHardware(outputOf('ioreg', ['-rd1', '-c', 'IOPlatformExpertDevice']));
  return hardware;
}

/** Parses what `ioreg` of macOS prints. Returns an empty text if it has no such number. */
export function parseHardware(text: string): string {
  return /"IOPlatformUUID" = "([^"]+)"/.exec(text)?.[1] ?? '';
}

function findProcesses(pids: readonly number[]): ProcessFound[] {
  if (pids.length === 0) return [];
  // Each column needs its own -o, because BSD's ps takes everything after a "=" as the column's title. Exit code 1 means that some pid
  // does not exist.
  return requireOutputOf('/bin/ps', ['-o', 'pid=', '-o', 'state=', '-o', 'lstart=', '-p', pids.join(',')])
    .split('\n')
    .flatMap((line) => parsePsLine(line) ?? []);
}

/** Parses a line like `  412 S    Thu Nov 20 21:04:05 2025`. The state may have more letters, or be `?` or blank. */
export function parsePsLine(line: string): ProcessFound | null {
  const match = /^\s*(\d+)\s+(?:(\S)\S*\s+)?(\S+(?:\s+\S+){4})\s*$/.exec(line);
  if (match === null || match[2] === 'Z') return null;
  return { pid: Number(match[1]), start_time: `${match[3]}`.replace(/\s+/g, ' '), isPaused: match[2] === 'T' };
}

function childrenOf(parent: number): number[] {
  const lines = requireOutputOf('/bin/ps', ['-A', '-o', 'pid=', '-o', 'ppid=']).split('\n');
  const pairs = lines.map((line) => line.trim().split(/\s+/).map(Number));
  return pairs.flatMap(([pid, ppid]) => (pid !== undefined && ppid === parent ? pid : []));
}

/** lsof's `-Fpc` prints one field per line, `p<pid>` before `c<command>`. */
function portOwner(port: number): PortOwner | null {
  const fields = outputOf('lsof', ['-nP', `-iTCP:${port}`, '-sTCP:LISTEN', '-Fpc']);
  const pid = /^p(\d+)$/m.exec(fields)?.[1];
  return pid === undefined ? null : { pid: Number(pid), command: /^c(.+)$/m.exec(fields)?.[1] ?? 'a process' };
}
