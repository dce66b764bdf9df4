/** Removes a temporary cluster if the kvctl that owns it is killed. */
import { join } from 'node:path';
import { execa } from 'execa';
import { packageRoot, resolveEntry } from '#entry';
import { stateHome } from '../state/paths.ts';

/** Starts a process in a session of its own, which Ctrl-C does not reach. Returns the function that dismisses it. */
export function watchCluster(name: string): () => Promise<void> {
  const down = [join(packageRoot, 'bin', 'kvctl'), 'down', '--purge', '--name', name];
  const watchdog = execa(process.execPath, [resolveEntry('cluster/watchdog'), ...down], {
    detached: true,
    cwd: '/',
    env: { KVCTL_HOME: stateHome(), KVCTL_WRAPPER: undefined },
    stdio: ['pipe', 'ignore', 'ignore'],
    reject: false,
  });
  return async () => {
    watchdog.kill('SIGKILL');
    await watchdog;
  };
}
