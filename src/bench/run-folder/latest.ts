/**
 * Changes the link `runs/latest`, which find-run.ts reads.
 *
 * Invariant: the link leads to the last run, or it is absent. So a script never takes the results of an earlier run for those of a run that
 * has failed.
 */
import { lstat, readlink, rename, rmdir, unlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileError } from '../../io/file-error.ts';
import { host } from '../../io/host/host.ts';

export const LATEST = 'latest';

/** What `removeLatest` has found. */
export type RemovedLatest =
  | { readonly kind: 'none' }
  | { readonly kind: 'link'; readonly target: string }
  /** Unzipping turns a link into a directory or a file, which the user may have changed since, so that is only renamed. */
  | { readonly kind: 'renamed'; readonly path: string };

/** Throws `io`. */
export async function removeLatest(root: string): Promise<RemovedLatest> {
  const latest = resolve(root, LATEST);
  const found = await lstat(latest).catch(() => null);
  if (found === null) return { kind: 'none' };
  try {
    if (!found.isSymbolicLink()) return { kind: 'renamed', path: await moveAside(latest) };
    const target = resolve(root, await readlink(latest));
    await unlink(latest);
    return { kind: 'link', target };
  } catch (error) {
    // Another run has removed it meanwhile.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return { kind: 'none' };
    throw fileError(`expected to remove ${latest}`, error);
  }
}

/** Undoes `removeLatest`, unless another run has set the link meanwhile. */
export async function restoreLatest(root: string, removed: RemovedLatest): Promise<void> {
  const latest = join(root, LATEST);
  if ((await lstat(latest).catch(() => null)) !== null) return;
  if (removed.kind === 'link') await setLatest(root, removed.target);
  if (removed.kind === 'renamed') await rename(removed.path, latest);
}

/** Lets the link lead to this run. It stays absent if the file system has no links. */
export async function setLatest(root: string, dir: string): Promise<void> {
  await tryLink(join(root, LATEST), dir);
}

/** Returns false if no link can be made in this directory, so that the absence of `latest` means nothing. */
export async function canLink(root: string): Promise<boolean> {
  const probe = join(root, `.link-${process.pid}`);
  const isLinked = await tryLink(probe, resolve(root));
  if (isLinked) await unlink(probe);
  return isLinked;
}

async function tryLink(link: string, dir: string): Promise<boolean> {
  try {
    host.linkDirectory(link, dir);
    await readlink(link);
    return true;
  } catch {
    // A junction that failed may leave an empty directory.
    await unlink(link)
      .catch(() => rmdir(link))
      .catch(() => undefined);
    return false;
  }
}

async function moveAside(latest: string): Promise<string> {
  let renamed = `${latest}-old`;
  for (let suffix = 2; await lstat(renamed).catch(() => null); suffix++) renamed = `${latest}-old-${suffix}`;
  await rename(latest, renamed);
  return renamed;
}
