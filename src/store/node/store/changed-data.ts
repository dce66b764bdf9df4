/** Finds and accepts data that were changed on disk, for `kvctl restart --force`. The node must not run. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { acceptRows, checkFile } from './check.ts';
import { Damage, storageError } from './file-errors.ts';
import { previewMigration } from './migration/data-file.ts';
import { migrateDirectory } from './migration/directory.ts';
import { DATA_FILE, openWriter } from './sqlite-format.ts';

/** Returns whether the node refuses to start because rows were changed. False if SQLite cannot read the file at all. Changes nothing. */
export function hasChanges(dataDir: string): boolean {
  const file = join(dataDir, DATA_FILE);
  try {
    if (existsSync(file)) previewMigration(file, checkFile);
    return false;
  } catch (error) {
    return error instanceof Damage;
  }
}

/**
 * Lets a node start with data that were changed on disk, for a cluster in which no other node has them. The digest then describes
 * what is left. Throws a StoreError if SQLite cannot read the file.
 * @returns the keys whose rows do not fit their checksums. A lost row cannot be named
 */
export async function acceptChanges(dataDir: string): Promise<readonly string[]> {
  const file = join(dataDir, DATA_FILE);
  if (!existsSync(file)) return [];
  await migrateDirectory(dataDir, { keepsDamage: true });
  let database: DatabaseSync | undefined;
  try {
    database = openWriter(file);
    database.exec('BEGIN IMMEDIATE');
    const changed = acceptRows(database);
    database.exec('COMMIT');
    return changed;
  } catch (error) {
    throw storageError('read', file, error);
  } finally {
    database?.close();
  }
}
