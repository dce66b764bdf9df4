/**
 * Names the Compose projects in which `kvctl check` runs submissions, and finds those that are abandoned.
 *
 * The *secret* is a random text in the state directory, which makes the names unpredictable.
 *
 * Invariant: a project belongs to the process in its name. It is abandoned only if that process had this state directory, ran on
 * this machine, and has ended. Other processes that share Docker (of other users, machines and containers) may be invisible
 * from here, so their projects stay.
 */

import { createHash, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { docker } from '../../../../cluster/drivers/compose/docker.ts';
import { listContainers, PROJECT_LABEL } from '../../../../cluster/drivers/compose/list-containers.ts';
import { realPath, stateHome } from '../../../../cluster/state/paths.ts';
import { host } from '../../../../io/host/host.ts';
import { replaceFile } from '../../../../io/private-files.ts';
import { findProcess, thisMachine } from '../../../../io/process.ts';
import { readText } from '../../../../io/read-text.ts';
import { KvctlError } from '../../../../lib/errors.ts';

/** kvctl-check-IMAGE-OWNER-PID-START, as `projectNameOf` writes it. The groups are the last three parts. */
const NAME = /^kvctl-check-[0-9a-f]{8}-([0-9a-f]{8})-(\d+)-([0-9a-f]{8})$/;
const LIST_MS = 60_000;

/**
 * Returns the name of the images that are built for this directory. It is the same each time, so that the next check builds only
 * what changed. Without the secret, a submission could compute the name of another one's image, and be graded with its program.
 */
export function imageNameOf(root: string, home = stateHome()): string {
  return `kvctl-check-${digest(ensureSecret(home), realPath(root))}`;
}

/** Returns the name of the project in which this process grades the submission that has these images. */
export function projectNameOf(imageName: string, home = stateHome()): string {
  return [imageName, ownerDigest(ensureSecret(home)), process.pid, startDigest(process.pid)].join('-');
}

/** Returns the projects whose `kvctl check` was killed. Throws the errors of `docker`. */
export async function abandonedProjects(home = stateHome()): Promise<readonly string[]> {
  const secret = readText(secretFile(home));
  // No submission was ever graded with this state directory.
  if (secret === '') return [];
  const format = ['--filter', `label=${PROJECT_LABEL}`, '--format', `{{.Label "${PROJECT_LABEL}"}}`];
  const lists = await Promise.all(['network', 'volume'].map((kind) => docker([kind, 'ls', ...format], { timeoutMs: LIST_MS })));
  const containers = await listContainers({ timeoutMs: LIST_MS });
  const projects = [...containers.map(({ project }) => project), ...lists.flatMap((text) => text.split('\n'))];
  return [...new Set(projects)].filter((name) => {
    const [, owner, pid, start] = NAME.exec(name) ?? [];
    if (owner !== ownerDigest(secret)) return false;
    const hasProcessEnded = startDigest(Number(pid)) !== start;
    return hasProcessEnded;
  });
}

/** Returns the secret of this state directory, and makes it if there is none. */
function ensureSecret(home: string): string {
  const known = readText(secretFile(home));
  if (known !== '') return known;
  const secret = randomBytes(16).toString('hex');
  try {
    replaceFile(secretFile(home), secret);
  } catch (error) {
    // Without a file the next check builds the images again.
    if (!(error instanceof KvctlError)) throw error;
  }
  return secret;
}

function secretFile(home: string): string {
  return join(home, 'check-secret');
}

/** Identifies the state directory and the machine. The host name of a Mac changes with its network, so only its id is used there. */
function ownerDigest(secret: string): string {
  const { host: name, id } = thisMachine();
  const ignoresName = host.isRenamedByNetwork && id !== '';
  return digest(secret, ignoresName ? '' : name, id);
}

/** Pids are reused, so the start time belongs to the name. Returns an empty text if there is no such process. */
function startDigest(pid: number): string {
  const found = findProcess(pid);
  return found === null ? '' : digest(found.start_time);
}

function digest(...texts: readonly string[]): string {
  return createHash('sha256').update(texts.join('\0')).digest('hex').slice(0, 8);
}
