/**
 * Keeps the data of a node before they are replaced by those of the primary, unless the primary is known to contain them.
 *
 * Invariant: the copies of a node are numbered directories beside its data directory, and kvctl neither overwrites nor removes one.
 */

import { createHash } from 'node:crypto';
import { createReadStream, existsSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { copyFile, open, readdir, stat, statfs } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { host } from '../../../io/host/host.ts';
import { makePrivateDirectory, removePath } from '../../../io/private-files.ts';
import type { EngineOptions } from './engine.ts';
import { withCopyNumber } from './migration.ts';

/** Returns the directories of a node's copies, the oldest first. */
export function listCopies(dataDir: string): string[] {
  const root = dirname(dataDir);
  return existsSync(root) ? selectCopies(basename(dataDir), readdirSync(root)).map((name) => join(root, name)) : [];
}

/** Returns the names of a node's copies, the oldest first. */
export function selectCopies(id: string, names: readonly string[]): string[] {
  const isCopy = (name: string): boolean => /^(.*)\.replaced\.\d{1,15}$/.exec(withCopyNumber(name))?.[1] === id;
  return names.filter(isCopy).sort((a, b) => copyNumber(a) - copyNumber(b));
}

function copyNumber(path: string | undefined): number {
  return path === undefined ? 0 : Number(withCopyNumber(path).split('.').at(-1));
}

/** Makes a directory the next copy of a node. */
export function moveAside(dataDir: string, directory = dataDir): void {
  renameSync(directory, `${dataDir}.replaced.${copyNumber(listCopies(dataDir).at(-1)) + 1}`);
}

/**
 * Makes a copy of a node from files that are elsewhere, and returns when these are on disk.
 * @param fill writes the files into an empty directory, and returns the directory that becomes the copy
 */
export async function addCopy(dataDir: string, fill: (temporary: string) => Promise<string>): Promise<void> {
  const temporary = `${dataDir}.replaced.draft`;
  removePath(temporary);
  try {
    makePrivateDirectory(temporary);
    const directory = await fill(temporary);
    const files = await listFiles(directory);
    for (const path of files) await open(path, 'r+').then((file) => file.sync().finally(() => file.close()));
    for (const parent of new Set([directory, ...files.map((path) => dirname(path))])) await host.syncDirectory(parent);
    moveAside(dataDir, directory);
    await host.syncDirectory(dirname(dataDir));
  } finally {
    removePath(temporary);
  }
}

export async function bytesIn(directory: string): Promise<number> {
  return totalBytes(await listFiles(directory));
}

export function notKeptMessage(id: string, cause: string): string {
  return `${id} may have writes that the primary lacks, and they could not be set aside (${cause}): make room for a copy`;
}

/** An empty file in a data directory; see `ReplacedData.requireCopy`. */
const COPY_REQUIRED = 'kvctl-unapplied';

/** Copies the logs of servers that run. */
export class ReplacedData {
  readonly #dataRoot: string | undefined;
  readonly #logFiles: RegExp;
  readonly #onCopy: EngineOptions['onCopy'];
  readonly #copying = new Map<number, Promise<void>>();

  /** @param logFiles matches the paths, within a data directory, of the files that have all writes */
  constructor({ dataRoot, isTemporary, onCopy }: EngineOptions, logFiles: RegExp) {
    this.#dataRoot = isTemporary ? undefined : dataRoot;
    this.#logFiles = logFiles;
    this.#onCopy = onCopy;
  }

  /** False in a temporary cluster, and for a container, whose files cannot be read from here. */
  isKept(node: number): boolean {
    return this.#dataRoot !== undefined && existsSync(this.#dataDirOf(node));
  }

  /** Resolves when the node's data may be replaced. The server must not write its log meanwhile. */
  async keep(node: number): Promise<void> {
    if (!this.isKept(node)) return;
    const copying = this.#copying.get(node) ?? this.#copy(node).finally(() => this.#copying.delete(node));
    this.#copying.set(node, copying);
    await copying.catch((cause: Error) => {
      throw new Error(notKeptMessage(`n${node + 1}`, cause.message), { cause });
    });
    removePath(join(this.#dataDirOf(node), COPY_REQUIRED));
  }

  /**
   * Records, until the next copy, that the node may have writes which a comparison of the logs does not show: a log that it cannot apply,
   * or writes of its own clients. A server forgets both when it restarts.
   */
  requireCopy(node: number): void {
    try {
      if (this.isKept(node) && !this.isCopyRequired(node)) writeFileSync(join(this.#dataDirOf(node), COPY_REQUIRED), '');
    } catch {
      // The next observation of the node tries again.
    }
  }

  isCopyRequired(node: number): boolean {
    return this.isKept(node) && existsSync(join(this.#dataDirOf(node), COPY_REQUIRED));
  }

  async #copy(node: number): Promise<void> {
    const dataDir = this.#dataDirOf(node);
    const files = (await readdir(dataDir, { recursive: true })).filter((file) => this.#logFiles.test(file));
    // A replica may connect many times before its data are replaced.
    if (await isInNewestCopy(dataDir, files)) return;
    await copyAside(dataDir, files);
    this.#onCopy?.(node, listCopies(dataDir).at(-1) as string);
  }

  #dataDirOf(node: number): string {
    return join(this.#dataRoot as string, `n${node + 1}`);
  }
}

async function copyAside(dataDir: string, files: readonly string[]): Promise<void> {
  await addCopy(dataDir, async (temporary) => {
    // A copy that fills the disk would make the other servers fail.
    const { bavail, bsize } = await statfs(dataDir);
    if ((await totalBytes(files.map((file) => join(dataDir, file)))) > bavail * bsize) throw new Error('the disk is too full');
    for (const file of files) {
      makePrivateDirectory(dirname(join(temporary, file)));
      await copyFile(join(dataDir, file), join(temporary, file));
    }
    return temporary;
  });
}

async function isInNewestCopy(dataDir: string, files: readonly string[]): Promise<boolean> {
  const copy = listCopies(dataDir).at(-1);
  if (copy === undefined) return false;
  for (const file of files)
    if (!existsSync(join(copy, file)) || (await hashFile(join(copy, file))) !== (await hashFile(join(dataDir, file)))) return false;
  return true;
}

async function hashFile(path: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path)) hash.update(chunk);
  return hash.digest('hex');
}

async function listFiles(directory: string): Promise<string[]> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  return entries.flatMap((entry) => (entry.isFile() ? join(entry.parentPath, entry.name) : []));
}

async function totalBytes(paths: readonly string[]): Promise<number> {
  return (await Promise.all(paths.map((path) => stat(path)))).reduce((sum, { size }) => sum + size, 0);
}
