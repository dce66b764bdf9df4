/**
 * Migrates a data directory: the data file from format 4 to 5, the hard state from 2 to 3, and the rows that were rolled back.
 *
 * Invariant: no file changes before the old checksums of data file and hard state are verified, and the process may be killed at any
 * point. Each file is replaced at once. The data file's number also stands for the side files, so these are converted before it is
 * committed, in a way that can be repeated. The hard state has a number of its own, and every start saves it.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { checkFile } from '../check.ts';
import { replaceFile } from '../directory.ts';
import { storageError } from '../file-errors.ts';
import { HardStateFile } from '../hard-state.ts';
import { ROLLBACK_FILE, readLines, withChecksum } from '../rollback-file.ts';
import { DATA_FILE, FORMAT, openWriter, readFormat } from '../sqlite-format.ts';
import { beginConversion, OLDEST_FORMAT } from './data-file.ts';

export interface MigrationOptions {
  readonly onStep?: (() => void) | undefined;
  /** Migrates a data file that was changed on disk, too. It is then a damaged file of today's format. */
  readonly keepsDamage?: boolean;
}

/** Does nothing if the directory has today's format. No node may use it. Throws a StoreError. */
export async function migrateDirectory(dataDir: string, { onStep = () => {}, keepsDamage = false }: MigrationOptions): Promise<void> {
  const file = join(dataDir, DATA_FILE);
  // The rows that were rolled back may have outlived their data file.
  if (!existsSync(file)) return migrateRollbacks(dataDir, onStep);
  let database: DatabaseSync | undefined;
  try {
    database = openWriter(file, OLDEST_FORMAT);
    if (readFormat(database) === FORMAT) return;
    const hardStateFile = new HardStateFile(dataDir);
    const hardState = await hardStateFile.load();
    beginConversion(database);
    if (!keepsDamage) checkFile(database);
    onStep();
    await migrateRollbacks(dataDir, onStep);
    database.exec('COMMIT');
    onStep();
    if (hardState !== null) await hardStateFile.save(hardState);
    onStep();
    // The log may be as large as the file now, and would keep that size.
    database.exec('PRAGMA wal_checkpoint(TRUNCATE)');
  } catch (error) {
    throw storageError('open', file, error);
  } finally {
    database?.close();
  }
}

/** The end of a line from before b4417dc, which has no checksum. */
const UNCHECKED_LINE = /,"instead":(null|"[\d.]+")\}$/;

/** Gives those lines a checksum. All others stay as they are, so one that was changed on disk is still reported. */
async function migrateRollbacks(dataDir: string, onStep: () => void): Promise<void> {
  const file = join(dataDir, ROLLBACK_FILE);
  if (!existsSync(file)) return;
  async function* converted(): AsyncGenerator<string> {
    for await (const line of readLines(file)) if (line !== '') yield `${UNCHECKED_LINE.test(line) ? withChecksum(line) : line}\n`;
    onStep();
  }
  await replaceFile(file, converted()).catch((error: unknown) => {
    throw storageError('write', file, error);
  });
  onStep();
}
