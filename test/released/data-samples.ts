/** The samples of a node's data directory. One that is named only after a commit or a format is that of n1 after `HISTORY`. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { HardStateFile } from '../../src/store/node/store/hard-state.ts';
import { openSqliteStore } from '../../src/store/node/store/sqlite.ts';
import { makeTempDirectory, scanAll } from '../store/node/store/model.ts';
import { allOf } from '../support/all-of.ts';

/** The commands that every release has run on a cluster with 2 followers and quorum 1. They leave a tombstone and a rolled-back write. */
export const HISTORY: readonly (readonly string[])[] = [
  ['put', 'a', '1'],
  ['put', 'text', 'ș ü'],
  ['put', 'gone', '3'],
  ['del', 'gone'],
  ['quorum', '0'],
  ['partition', 'n1'],
  ['put', 'lost', '9'],
  ['kill', 'n1'],
  ['heal'],
  ['promote', 'n2', '--force'],
  ['restart', 'n1'],
  ['quorum', '2'],
  ['put', 'b', '{"x":[1,2]}'],
  ['put', 'a', '2'],
];

/** Returns a directory with a copy of the sample. */
export async function copyOfSample(name: string): Promise<string> {
  const copy = await makeTempDirectory();
  cpSync(new URL(`testdata/data/${name}`, import.meta.url), copy, { recursive: true });
  return copy;
}

/** Opens the directory as a node does at its start, and returns everything that it has stored. */
export async function readDirectory(dataDir: string) {
  const store = await openSqliteStore({ dataDir, hasWriterThread: false });
  try {
    const hardStateFile = new HardStateFile(dataDir);
    const hardState = await hardStateFile.load();
    await hardStateFile.bind((name) => store.recordOpener(name));
    return {
      hardState,
      rows: scanAll(store).flatMap((page) => page.rows),
      position: store.position(),
      content: store.content(),
      rolledBack: await allOf(store.rolledBack()),
      unseenRollbacks: store.unseenRollbacks(),
    };
  } finally {
    await store.close();
  }
}

/** Changes the data file as another program would. */
export function changeDataFile(dataDir: string, sql: string): void {
  using database = new DatabaseSync(join(dataDir, 'data.sqlite'));
  database.exec(sql);
}
