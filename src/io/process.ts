/** Identifies processes. Pids are reused, so a process is known by its pid and its start time, and is signalled only if both still match. */
import { hostname } from 'node:os';
import { host } from './host/host.ts';
import type { ProcessFound, ProcessIdentity } from './host/types.ts';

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
  return { host: hostname(), id: host.machineId() };
}

/** Returns a text that differs between machines, and stays the same on this one. */
export function stableMachineName(): string {
  const { host: name, id } = thisMachine();
  return host.isRenamedByNetwork && id !== '' ? id : `${name} ${id}`;
}

/** Returns true if a pid of that machine is valid here. */
export function isThisMachine({ host: name, id }: Machine): boolean {
  if (host.isRenamedByNetwork) return name === hostname() || (id !== '' && id === host.machineId());
  return name === hostname() && id === host.machineId();
}

export function thisProcess(): ProcessIdentity {
  host.register();
  return { pid: process.pid, start_time: findProcess(process.pid)?.start_time ?? '' };
}

/** Returns the result of `host.findProcesses` by pid. */
export function findProcesses(pids: readonly number[]): Map<number, ProcessFound> {
  return new Map(host.findProcesses(pids).map((found) => [found.pid, found]));
}

export function findProcess(pid: number): ProcessFound | null {
  return findProcesses([pid]).get(pid) ?? null;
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
    host.signal(identity, signal);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
    throw error;
  }
}
