/**
 * The files in which kvctl keeps its state between commands.
 *
 *   <home>/locks/<name>.lock          held while a cluster is changed; not in its directory, because `down --purge` removes that
 *   <home>/locks/<name>.settings.lock held while the quorum or the network is changed
 *   <home>/backups/<hash>.json        the settings that a benchmark restores, for a cluster without a state file
 *   <home>/locks/.ports.lock          held while ports are chosen
 *   <home>/clusters/<name>/state.json what was started, and state.json.copy; mode 0600, because they hold the token
 *   <home>/clusters/<name>/data/<node>, <home>/clusters/<name>/logs/<node>.log
 *   <home>/clusters/<name>/docker-compose.yml   only for containers, whose data is in Docker volumes
 *   <home>/clients/                   the wrappers of database clients that `exec` and `env` put into PATH
 *   <home>/checks/<hash>.json         results of `kvctl check`, one file for each submission
 *   <home>/check-secret               identifies the containers that `kvctl check` started from this home
 */

import { createHash } from 'node:crypto';
import { realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { attempt } from '../../io/file-error.ts';
import { host } from '../../io/host/host.ts';
import { ANOTHER_HOME } from '../../io/private-files.ts';
import { KvctlError } from '../../lib/errors.ts';

export interface ClusterPaths {
  readonly home: string;
  /** Holds everything of one cluster except its lock. */
  readonly directory: string;
  readonly stateFile: string;
  readonly dataRoot: string;
  readonly logRoot: string;
  /**
   * The name of the cluster's Compose project. It includes a hash of the state directory,
   * because all users of this machine share one Docker.
   */
  readonly project: string;
  readonly lock: string;
  readonly portsLock: string;
}

/** Returns the absolute state directory: `$KVCTL_HOME`, else `kvctl` in that of the system. Empty variables count as unset. */
export function stateHome(environment: NodeJS.ProcessEnv = process.env): string {
  const configured = environment['KVCTL_HOME'];
  try {
    if (!configured) return join(host.stateDirectory(environment), 'kvctl');
    // Shells expand `~` only without quotes, and other programs not at all.
    const beginsWithTilde = /^~(?:[/\\]|$)/.test(configured);
    return resolve(beginsWithTilde ? `${host.homeDirectory(environment)}${configured.slice(1)}` : configured);
  } catch (error) {
    throw new KvctlError(
      'io',
      'expected a home directory, but HOME is not set and the system has none for this user: set KVCTL_HOME',
      {},
      error,
    );
  }
}

export function clusterPaths(name: string, home = stateHome()): ClusterPaths {
  const directory = join(home, 'clusters', name);
  return {
    home,
    directory,
    stateFile: join(directory, 'state.json'),
    dataRoot: join(directory, 'data'),
    logRoot: join(directory, 'logs'),
    // Few commands need it, and a hash takes long to load.
    get project() {
      return `kvctl-${name}-${createHash('sha256').update(realPath(home)).digest('hex').slice(0, 8)}`;
    },
    lock: join(home, 'locks', `${name}.lock`),
    portsLock: join(home, 'locks', '.ports.lock'),
  };
}

/** Returns the path with all symbolic links followed. For a file that does not exist yet, the links of its parents are followed. */
export function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    const parent = dirname(path);
    return parent === path ? path : join(realPath(parent), basename(path));
  }
}

/**
 * Throws `io` if other users may write in the state directory, for example because it is in /tmp: its files decide which programs kvctl
 * runs. It is not an error if the directory does not exist yet.
 */
export function requirePrivateHome(home: string): void {
  const found = attempt(`expected to look at ${home}`, () => statSync(home, { throwIfNoEntry: false }), ANOTHER_HOME);
  if (found === undefined || !(host.isForeign(found) || host.isWritableForAll(found))) return;
  const got = `one of uid ${found.uid} with mode ${(found.mode & 0o7777).toString(8)}`;
  throw new KvctlError(
    'io',
    `expected ${home} to be a directory of yours that other users cannot write to, got ${got}: set KVCTL_HOME to another`,
  );
}

/** Returns the command that renames the directory of a cluster, in backticks. */
export function suggestMoveAside(directory: string): string {
  return `\`mv ${host.quoteForShell(directory)} ${host.quoteForShell(`${directory}-old`)}\``;
}
