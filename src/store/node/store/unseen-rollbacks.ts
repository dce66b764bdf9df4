/**
 * The versions of rolled-back writes that may have been acknowledged, until an operator has listed them. They are kept in a file
 * beside the data, one per line and the oldest first, so that a restart does not end the warning.
 *
 * Invariant: a version is durable here before its row is rolled back. A rollback that is repeated after a crash counts once.
 */

import { appendFile, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Replacement } from '../../core/record.ts';
import { formatVersion, parseVersion } from '../../core/version.ts';
import { replaceFile, untilFilesOpen } from './directory.ts';
import { storageError } from './file-errors.ts';
import { isFsyncEnabled, syncDirectory } from './fsync.ts';

const UNSEEN_FILE = 'rolled-back.unseen';

export class UnseenRollbacks {
  readonly #file: string;
  #versions: Set<string>;
  #lastChange: Promise<void> = Promise.resolve();

  /** Throws a StoreError if the file exists and cannot be read. */
  static async load(dataDir: string): Promise<UnseenRollbacks> {
    const file = join(dataDir, UNSEEN_FILE);
    const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return '';
      throw storageError('read', file, error);
    });
    // The last element is empty, or a line that a crash has cut off.
    const lines = text.split('\n').slice(0, -1);
    return new UnseenRollbacks(dataDir, new Set(lines.filter((line) => parseVersion(line) !== null)));
  }

  private constructor(dataDir: string, versions: Set<string>) {
    this.#file = join(dataDir, UNSEEN_FILE);
    this.#versions = versions;
  }

  get count(): number {
    return this.#versions.size;
  }

  /** Resolves when those that may have been acknowledged are durable. */
  async add(replacements: readonly Replacement[]): Promise<void> {
    const versions = replacements.flatMap(({ rolledBack, mayLoseAcknowledged }) =>
      mayLoseAcknowledged ? formatVersion(rolledBack.version) : [],
    );
    if (versions.length === 0) return;
    await this.#change(async () => {
      // This makes a line invalid that a crash has cut off.
      await appendFile(this.#file, `-\n${linesOf(versions)}`, { mode: 0o600, flush: isFsyncEnabled() });
      for (const version of versions) this.#versions.add(version);
      await syncDirectory(dirname(this.#file));
    });
  }

  /** Forgets the oldest ones. */
  markSeen(count: number): Promise<void> {
    return this.#change(async () => {
      const rest = [...this.#versions].slice(count);
      await replaceFile(this.#file, linesOf(rest));
      this.#versions = new Set(rest);
    });
  }

  /** Changes are made one after the other. */
  #change(write: () => Promise<void>): Promise<void> {
    const changed = this.#lastChange.then(async () => {
      try {
        await untilFilesOpen(write);
      } catch (error) {
        throw storageError('write', this.#file, error);
      }
    });
    this.#lastChange = changed.catch(() => {});
    return changed;
  }
}

function linesOf(versions: readonly string[]): string {
  return versions.map((version) => `${version}\n`).join('');
}
