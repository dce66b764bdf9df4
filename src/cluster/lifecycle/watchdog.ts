/** Removes a temporary cluster if the kvctl that owns it is killed. */
import { join } from 'node:path';
import { execa } from 'execa';
import { packageRoot } from '#entry';
import { stateHome } from '../state/paths.ts';

/**
 * `read` returns a line if the owner has removed the cluster itself, and fails when the owner's end closes the pipe. The second
 * attempt is for programs like initdb, which may still have been writing to the directory.
 */
const SCRIPT = 'read -r done || "$@" || { sleep 1; "$@"; }';

/** Starts a shell in a session of its own, which Ctrl-C does not reach. Returns the function that dismisses it. */
export function watchCluster(name: string): () => Promise<void> {
  const down = [process.execPath, join(packageRoot, 'bin', 'kvctl'), 'down', '--purge', '--name', name];
  const shell = execa('/bin/sh', ['-c', SCRIPT, 'kvctl-watchdog', ...down], {
    detached: true,
    cwd: '/',
    env: { KVCTL_HOME: stateHome(), KVCTL_WRAPPER: undefined },
    stdio: ['pipe', 'ignore', 'ignore'],
    reject: false,
  });
  return async () => {
    shell.stdin.end('\n');
    await shell;
  };
}
