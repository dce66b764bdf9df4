/**
 * Keeps the data of a node before they are replaced by those of the primary, unless the primary is known to contain them.
 *
 * Invariant: a node has at most one such copy, beside its data directory. An older one is removed only when the next is complete.
 */
import { existsSync, renameSync } from 'node:fs';
import { copyFile, open, readdir, stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { makePrivateDirectory, removePath } from '../io/private-files.ts';
import { suggest } from '../lib/suggested-command.ts';
import type { EngineOptions } from './engine.ts';

export function replacedDirOf(dataDir: string): string {
  return `${dataDir}.replaced`;
}

/** Makes a directory the copy of a node. */
export function moveAside(dataDir: string, directory = dataDir): void {
  removePath(replacedDirOf(dataDir));
  renameSync(directory, replacedDirOf(dataDir));
}

export function removeReplaced(dataDir: string): void {
  for (const directory of [replacedDirOf(dataDir), draftOf(dataDir)]) removePath(directory);
}

function draftOf(dataDir: string): string {
  return `${replacedDirOf(dataDir)}.draft`;
}

export function notKeptMessage(id: string, cause: string): string {
  const purge = suggest(`restart ${id} --purge`);
  return `${id} may have writes that the primary lacks, and they could not be set aside (${cause}): make room, or discard them with ${purge}`;
}

/** Copies the logs of servers that run. */
export class ReplacedData {
  readonly #dataRoot: string | undefined;
  readonly #logFiles: RegExp;
  readonly #copying = new Map<number, Promise<void>>();
  readonly #refusals = new Map<number, string>();

  /** @param logFiles matches the paths, within a data directory, of the files that have all writes */
  constructor({ dataRoot, isTemporary }: EngineOptions, logFiles: RegExp) {
    this.#dataRoot = isTemporary ? undefined : dataRoot;
    this.#logFiles = logFiles;
  }

  /** False in a temporary cluster, and for a container, whose files cannot be read from here. */
  isKept(node: number): boolean {
    return this.#dataRoot !== undefined && existsSync(this.#dataDirOf(node));
  }

  /** Resolves when the node's data may be replaced. The server must not write its log meanwhile. */
  async keep(node: number): Promise<void> {
    if (!this.isKept(node)) return;
    const copying = this.#copying.get(node) ?? copyAside(this.#dataDirOf(node), this.#logFiles).finally(() => this.#copying.delete(node));
    this.#copying.set(node, copying);
    await copying.catch((cause: Error) => {
      this.#refusals.set(node, notKeptMessage(`n${node + 1}`, cause.message));
      throw new Error(this.#refusals.get(node), { cause });
    });
    this.forgetRefusal(node);
  }

  /** Returns why the last `keep` has failed; null if it has not. */
  refusalOf(node: number): string | null {
    return this.#refusals.get(node) ?? null;
  }

  forgetRefusal(node: number): void {
    this.#refusals.delete(node);
  }

  #dataDirOf(node: number): string {
    return join(this.#dataRoot as string, `n${node + 1}`);
  }
}

async function copyAside(dataDir: string, logFiles: RegExp): Promise<void> {
  const files = (await readdir(dataDir, { recursive: true })).filter((file) => logFiles.test(file));
  const draft = draftOf(dataDir);
  removePath(draft);
  // A copy that fills the disk would make the other servers fail.
  const sizes = await Promise.all(files.map(async (file) => (await stat(join(dataDir, file))).size));
  const { bavail, bsize } = await statfs(dataDir);
  if (sizes.reduce((sum, size) => sum + size, 0) > bavail * bsize) throw new Error('the disk is too full');
  try {
    makePrivateDirectory(draft);
    for (const file of files) await copyDurably(join(dataDir, file), join(draft, file));
    moveAside(dataDir, draft);
  } finally {
    removePath(draft);
  }
}

async function copyDurably(from: string, to: string): Promise<void> {
  makePrivateDirectory(dirname(to));
  await copyFile(from, to);
  const copy = await open(to);
  await copy.sync().finally(() => copy.close());
}
