/** Starts a cluster with the kvctl of any checkout, so that a benchmark can compare two versions. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';

export const FOLLOWERS = 5;
export const QUORUM = 3;

export interface StartedNode {
  readonly url: string;
  readonly pid: number;
}

interface CheckoutOptions {
  /** The cluster gets a directory within this one. */
  readonly home: string;
  /** Further options of `kvctl up`. */
  readonly options: readonly string[];
  /** Gets the function that removes the cluster. */
  readonly onStarted: (stop: () => Promise<unknown>) => void;
}

/** Returns the leader, and then the followers. There are no delays. */
export async function startCheckout(directory: string, { home, options, onStarted }: CheckoutOptions): Promise<StartedNode[]> {
  const env = { KVCTL_HOME: mkdtempSync(join(home, 'kvctl-')) };
  const kvctl = (...args: string[]) => execa(process.execPath, [join(directory, 'bin/kvctl'), ...args, '--name', 'perf'], { env });
  // This comes first, because `down` waits for an `up` that is under way.
  onStarted(() => kvctl('down', '--purge'));
  const { stdout } = await kvctl('up', '--followers', `${FOLLOWERS}`, '--quorum', `${QUORUM}`, '--delay', '0', ...options, '-o', 'json');
  return JSON.parse(stdout).nodes;
}
