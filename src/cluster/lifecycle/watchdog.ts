/**
 * Cleans up after a kvctl that is killed, the *owner*. A second process, the watchdog (watchdog-main.ts), waits for the end of the owner
 * and then runs a command of kvctl. It runs the installed command, because an upgrade may have removed the owner's build.
 */
import { join } from 'node:path';
import { execa } from 'execa';
import { packageRoot, resolveEntry } from '#entry';
import type { ProcessIdentity } from '../../io/host/types.ts';
import { findProcess, thisProcess } from '../../io/process.ts';
import { stateHome } from '../state/paths.ts';

/** The variable with the pid and start time of the owner. With it, `kvctl down` removes the cluster only if that process still owns it. */
const OWNER = 'KVCTL_WATCHED_OWNER';

/** Returns the process whose watchdog has started this command; null for any other command. */
export function watchedOwner(): ProcessIdentity | null {
  const [, pid, startTime] = /^(\d+) (.*)$/.exec(process.env[OWNER] ?? '') ?? [];
  return startTime === undefined ? null : { pid: Number(pid), start_time: startTime };
}

export interface Watchdog {
  /** Null if the process could not be started. */
  readonly identity: ProcessIdentity | null;
  dismiss(): Promise<void>;
}

/**
 * Starts a process in a session of its own, which Ctrl-C does not reach.
 * @param args the command of kvctl that cleans up, with its options
 * @param variables those that select the cluster, if no option does
 */
export function startWatchdog(args: readonly string[], variables: Readonly<Record<string, string | undefined>> = {}): Watchdog {
  const { pid, start_time: startTime } = thisProcess();
  const watchdog = execa(process.execPath, [resolveEntry('cluster/watchdog'), join(packageRoot, 'bin', 'kvctl'), ...args], {
    detached: true,
    cwd: '/',
    env: {
      KVCTL_HOME: stateHome(),
      [OWNER]: `${pid} ${startTime}`,
      // This is the pid of the owner's wrapper process, with which the owner ends. It does not apply to the watchdog's command.
      KVCTL_WRAPPER: undefined,
      // The user's variables may select another cluster.
      KVCTL_LEADER: undefined,
      KVCTL_NAME: undefined,
      // A project's NODE_OPTIONS may name packages that are found only in its directory.
      NODE_OPTIONS: undefined,
      ...variables,
    },
    // The watchdog detects the end of the owner when the pipe to its stdin closes.
    stdio: ['pipe', 'ignore', 'ignore'],
    reject: false,
  });
  const found = watchdog.pid === undefined ? null : findProcess(watchdog.pid);
  return {
    identity: found && { pid: found.pid, start_time: found.start_time },
    dismiss: async () => {
      watchdog.kill('SIGKILL');
      await watchdog;
    },
  };
}
