/** What kvctl needs from an operating system. test/io/host/contract.integration.test.ts tests each implementation on its system. */
import type { Stats } from 'node:fs';
import type { Ms } from '../../lib/units.ts';

/** The parts of kvctl that a system may lack. */
export type Feature = 'databases' | 'programs' | 'compose' | 'pause';

export interface ProcessIdentity {
  readonly pid: number;
  /** An opaque text. It identifies the process only together with the pid, on the machine and since the boot where it was read. */
  readonly start_time: string;
}

export interface ProcessFound extends ProcessIdentity {
  readonly isPaused: boolean;
}

export interface PortOwner {
  readonly pid: number;
  readonly command: string;
}

export interface CpuQuota {
  /** For example 0.2 for a fifth of a processor. */
  readonly processors: number;
  /** Since the limit was set: periods in which a process ran, and those that used up the limit, so that all processes had to wait. */
  readonly periods: number;
  readonly throttled: number;
}

interface Processes {
  /** Lets `findProcesses` find this process, and `signal` reach it. It may be called again. Throws `io`. */
  register(): void;
  /** Returns those that run. A process that did not call `register` may be missing. Ask for several at once: macOS starts a `ps`. */
  findProcesses(pids: readonly number[]): ProcessFound[];
  /** Signals a process that was just found. Throws ESRCH if it has ended since. */
  signal(target: ProcessIdentity, signal: NodeJS.Signals): void;
  /** Needs the feature `databases`. */
  childrenOf(pid: number): number[];
  /** Returns the processor time of a process and all its descendants, also those that have ended; null if that is unknown. */
  processorTimeOfTree(pid: number): Ms | null;
  /** Returns an empty text if the process is gone. Needs the feature `programs`. */
  processGroupOf(pid: number): string;
  /** Returns true if the process that started this one, and had this pid, has ended. */
  hasParentEnded(pid: number): boolean;
  /** True if a child must be detached so that Ctrl-C does not reach it. */
  readonly sharesCtrlC: boolean;
  /** Returns true if `nohup` has started this process; false if that is unknown. */
  isUnderNohup(): boolean;
  /**
   * Returns the descriptors above 2 that a child would inherit, and must close if it outlives kvctl. Otherwise, nodes would keep the lock
   * of `( flock -n 200 || exit; kvctl up ) 200> job.lock`. kvctl itself keeps it, because after `exec kvctl bench` no other process has it.
   */
  inheritedFiles(): number[];
}

interface Files {
  /** Returns the user's home directory. Throws if there is none. */
  homeDirectory(environment: NodeJS.ProcessEnv): string;
  /** Returns the directory in which this user's programs keep their state. Throws like `homeDirectory`. */
  stateDirectory(environment: NodeJS.ProcessEnv): string;
  /** Returns true if the file is known to belong to another user. */
  isForeign(file: Stats): boolean;
  /** Returns true if the file is known to be writable for all users. */
  isWritableForAll(file: Stats): boolean;
  /** Returns true for a name that the system does not allow for a file, although it has only letters and digits. */
  isReservedName(name: string): boolean;
  /** Makes changes of names in a directory durable. Without this, a new or renamed file may be lost in a power failure. */
  syncDirectory(directory: string): Promise<void>;
  syncDirectoryNow(directory: string): void;
  /** Makes the rename durable that gave the file its name. */
  syncRename(file: string): Promise<void>;
  /** Creates or replaces a link to a directory beside it. Throws if the file system has no links. */
  linkDirectory(link: string, directory: string): void;
  /** Returns the other processes that have a file below the directory open, as far as this user may see them; null if that is unknown. */
  processesUsing(directory: string): number[] | null;
  /** Returns the processes whose stdout is a deleted file below the directory; null if that is unknown. */
  processesWithDeletedLog(directory: string): number[] | null;
  /** The errors with which a rename or a removal fails while another program has the file open. */
  readonly busyFileCodes: readonly string[];
  /** The options with which `tar` stores only files and their modes. */
  readonly plainTarOptions: readonly string[];
}

interface Sockets {
  /** Returns the process that listens on a port, or null if this user cannot see it. */
  portOwner(port: number): PortOwner | null;
  /** Explains why a port without a visible owner cannot be used. */
  readonly hiddenPortOwner: string;
  /** Returns false if the process does not listen on this port of 127.0.0.1; true also if checking would take longer than connecting. */
  mayListen(pid: number, port: number): boolean;
}

export interface Host extends Processes, Files, Sockets {
  readonly missingFeatures: readonly Feature[];
  /** Returns an id that stays the same after a reboot; empty if there is none. */
  machineId(): string;
  /** True if the machine has another host name in another network. */
  readonly isRenamedByNetwork: boolean;
  /** Returns the smallest limit of the containers or services around this process; null without one. */
  cpuQuota(): CpuQuota | null;
  /** Returns how long this thread has waited for a processor since its start; 0 if the system does not report that. */
  processorWaitMs(): Ms;
  /** A sleeping thread wakes only at ticks of this distance; 0 if it wakes at any time. */
  readonly timerTickMs: Ms;
  /** Quotes a word, if necessary, for the shell of this system. */
  quoteForShell(word: string): string;
  /** Returns a line for that shell, which runs the command with the bytes of the file as its stdin. */
  withInputFile(command: string, file: string): string;
  /** Returns a line for that shell, which sets an environment variable. */
  exportLine(name: string, value: string): string;
  /** A line that fails if that shell evaluates it; null if the shell already fails with the program that has printed nothing. */
  readonly failingLine: string | null;
  /** The key that ends the input of a terminal; null if there is none. */
  readonly endOfInputKey: string | null;
}
