import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { COMMIT_MARK_FILE } from '../../../../src/store/node/store/commit-mark.ts';
import { openSqliteStore } from '../../../../src/store/node/store/sqlite.ts';
import { makeTempDirectory, positionAt, record, version } from './model.ts';

/** Opens the store, makes a commit if `changes` is given, and returns the numbers of the mark and of the data as they were found. */
async function visit(dataDir: string, changes?: number): Promise<readonly [marked: number, held: number]> {
  const store = await openSqliteStore({ dataDir, hasWriterThread: false });
  const found = [store.commitMarkAtOpen(), store.position().changes] as const;
  if (changes !== undefined)
    await store.commit({ records: [record('a', version(changes))], position: positionAt(version(changes), { changes }) });
  await store.close();
  return found;
}

test('the mark shows lost commits at every start, until the node has made a newer one (failure 214)', async () => {
  const dataDir = await makeTempDirectory();
  const [file, copy] = [join(dataDir, 'data.sqlite'), join(dataDir, 'copy')];
  expect(await visit(dataDir, 9)).toEqual([0, 0]);
  cpSync(file, copy);
  expect(await visit(dataDir, 10)).toEqual([9, 9]);
  cpSync(copy, file);
  expect(await visit(dataDir)).toEqual([10, 9]);
  expect(await visit(dataDir, 11)).toEqual([10, 9]);
  expect(await visit(dataDir)).toEqual([11, 11]);
});

test('a damaged mark is ignored and written again', async () => {
  const dataDir = await makeTempDirectory();
  await visit(dataDir, 10);
  const file = join(dataDir, COMMIT_MARK_FILE);
  writeFileSync(file, readFileSync(file, 'utf8').replace('10 ', '90 '));
  expect(await visit(dataDir)).toEqual([0, 10]);
  expect(await visit(dataDir)).toEqual([10, 10]);
});
