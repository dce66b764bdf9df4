/**
 * Removes a temporary cluster if the kvctl that owns it is killed. A second process, the watchdog (watchdog-main.ts), waits for the end of
 * the owner and then runs `kvctl down --purge`. It runs the installed command, because an upgrade may have removed the owner's build.
 */
import { join } from 'node:path';
import { execa } from 'execa';
import { packageRoot, resolveEntry } from '#entry';
import type { ProcessIdentity } from '../../io/host/types.ts';
import { thisProcess } from '../../io/process.ts';
import { stateHome } from '../state/paths.ts';

/** The variable with the pid and start time of the owner. With it, `kvctl down` removes the cluster only if that process still owns it. */
const OWNER = 'KVCTL_WATCHED_OWNER';

/** Returns the process whose watchdog has started this command; null for any other command. */
export function watchedOwner(): ProcessIdentity | null {
  const [, pid, startTime] = /^(\d+) (.*)$/.exec(process.env[OWNER] ?? '') ?? [];
  return startTime === undefined ? null : { pid: Number(pid), start_time: startTime };
}

/** Starts a process in a session of its own, which Ctrl-C does not reach. Returns the function that dismisses it. */
export function startWatchdog(name: string): () => Promise<void> {
  const { pid, start_time: startTime } = thisProcess();
  const down = [join(packageRoot, 'bin', 'kvctl'), 'down', '--purge', '--name', name];
  const watchdog = execa(process.execPath, [resolveEntry('cluster/watchdog'), ...down], {
    detached: true,
    cwd: '/',
    env: {
      KVCTL_HOME: stateHome(),
      [OWNER]: `${pid} ${startTime}`,
      // This is the pid of the owner's wrapper process, with which the owner ends. It does not apply to `kvctl down`.
      KVCTL_WRAPPER: undefined,
      // Like --leader, this names a remote cluster, but `kvctl down` is meant for the temporary one.
      KVCTL_LEADER: undefined,
      // A project's NODE_OPTIONS may name packages that are found only in its directory.
      NODE_OPTIONS: undefined,
    },
    // The watchdog detects the end of the owner when the pipe to its stdin closes.
    stdio: ['pipe', 'ignore', 'ignore'],
    reject: false,
  });
  return async () => {
    watchdog.kill('SIGKILL');
    await watchdog;
  };
}
