/** A data directory of every release is migrated with all its data, and its damage is never given a valid checksum. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, test } from 'vitest';
import { loadRememberedQuorum } from '../../src/store/node/remembered-quorum.ts';
import { acceptChanges, hasChanges } from '../../src/store/node/store/changed-data.ts';
import { openSqliteStore } from '../../src/store/node/store/sqlite.ts';
import { makeTempDirectory, version } from '../store/node/store/model.ts';
import { allOf } from '../support/all-of.ts';
import { changeDataFile, copyOfSample, readDirectory } from './data-samples.ts';

const DAMAGED = /^the data of this node are damaged: /;

/** What each shape has stored in addition to the rows. */
const SAMPLES = [
  { name: '9ffc147', quorum: undefined, hasSideFiles: false },
  { name: '86ef929', quorum: 2, hasSideFiles: false },
  { name: 'b4417dc', quorum: 2, hasSideFiles: false },
  { name: '108c129', quorum: 2, hasSideFiles: true },
  { name: 'b76411a', quorum: 2, hasSideFiles: true },
  { name: 'format-5', quorum: 2, hasSideFiles: true },
];

function changeText(dataDir: string, name: string, change: (text: string) => string): void {
  const file = join(dataDir, name);
  const text = readFileSync(file, 'utf8');
  expect(change(text)).not.toBe(text);
  writeFileSync(file, change(text));
}

/** Returns the bytes of the files that have data. */
function filesIn(dataDir: string): Record<string, string> {
  const names = readdirSync(dataDir).filter((name) => !name.startsWith('lock.'));
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(dataDir, name), 'latin1')]));
}

/** Returns the format of the data file, and the columns of its tables. */
function schemaOf(dataDir: string): unknown {
  using database = new DatabaseSync(join(dataDir, 'data.sqlite'));
  const columns = "SELECT t.name AS owner, c.* FROM sqlite_schema t, pragma_table_info(t.name) c WHERE t.type = 'table' ORDER BY 1, 2";
  return [database.prepare('PRAGMA user_version').get(), database.prepare(columns).all()];
}

test.each(SAMPLES)('the directory of $name opens with all its data, and then has the present format', async (sample) => {
  const dataDir = await copyOfSample(sample.name);
  const stored = await readDirectory(dataDir);
  expect(stored.rows.map(({ key, value, version, quorum }) => [key, value, version, quorum])).toEqual([
    ['text', '"ș ü"', version(2, 1), 1],
    ['gone', null, version(4, 1), 1],
    ['b', '{"x":[1,2]}', version(5, 2), 2],
    ['a', '2', version(6, 2), 2],
  ]);
  expect(stored).toMatchObject({
    hardState: { nodeId: 'n1', promisedEpoch: 2, promisedTo: 'n2', blank: false, members: [{ id: 'n1' }, { id: 'n2' }, { id: 'n3' }] },
    position: { watermark: version(6, 2), kMin: 2, history: [{ leader: 'n1' }, { leader: 'n2', seq: 4, isForced: true }] },
    rolledBack: [{ record: { key: 'lost', value: '9', version: version(5, 1) }, mayLoseAcknowledged: sample.hasSideFiles || null }],
    unseenRollbacks: sample.hasSideFiles ? 1 : 0,
  });
  expect(stored.position.quorum?.quorum).toBe(sample.quorum);
  expect(stored.position.history[0]?.certainForQuorum).toBe(sample.hasSideFiles ? 3 : undefined);
  expect(await loadRememberedQuorum(dataDir)).toEqual(sample.hasSideFiles ? { quorum: 2, replaces: null } : null);

  const empty = await makeTempDirectory();
  await readDirectory(empty);
  expect(schemaOf(dataDir)).toEqual(schemaOf(empty));
  expect(JSON.parse(readFileSync(join(dataDir, 'hard-state.json'), 'utf8'))).toMatchObject({ format: 3 });
  expect(await readDirectory(dataDir)).toEqual(stored);
});

describe.each(['9ffc147', 'b76411a', 'format-5'])('after the first start on the directory of %s', (name) => {
  async function started(): Promise<string> {
    const dataDir = await copyOfSample(name);
    await readDirectory(dataDir);
    return dataDir;
  }

  test('a change of any column is refused (failure 210)', async () => {
    const dataDir = await started();
    const [, columns] = schemaOf(dataDir) as [unknown, { owner: string; name: string; type: string }[]];
    expect(columns.map((column) => column.name)).toEqual(expect.arrayContaining(['certain_for_quorum', 'watermark_seq']));
    // The id of the single row of `node` has a constraint.
    for (const column of columns.filter((each) => each.name !== 'id')) {
      const copy = await makeTempDirectory();
      cpSync(dataDir, copy, { recursive: true });
      const changed = column.type === 'TEXT' ? `ifnull(${column.name}, '') || ' '` : `ifnull(${column.name}, 3) + 40`;
      changeDataFile(copy, `UPDATE ${column.owner} SET ${column.name} = ${changed}`);
      await expect(readDirectory(copy), column.name).rejects.toThrow(column.name === 'opening' ? /belong together/ : DAMAGED);
    }
  });

  test.each([
    ['a higher watermark under the old format number', 'UPDATE node SET watermark_seq = watermark_seq + 5; PRAGMA user_version = 4'],
    ['a row without its checksum', `UPDATE kv SET checksum = NULL WHERE key = 'a'`],
  ])('%s is refused', async (_, sql) => {
    const dataDir = await started();
    changeDataFile(dataDir, sql);
    await expect(readDirectory(dataDir)).rejects.toThrow(DAMAGED);
  });

  const withOlderPromise = (text: string): string => text.replace('"promisedEpoch": 2', '"promisedEpoch": 1');

  test.each([
    ['alone', (text: string) => text],
    ['with another letter in the name of the checksum', (text: string) => text.replace('checksum', 'checksux')],
    ['without a checksum', (text: string) => text.replace(/"checksum": \d+,/, '')],
    ['under the old format number', (text: string) => text.replace('"format": 3', '"format": 2')],
  ])('an older promise is refused: %s', async (_, change) => {
    const dataDir = await started();
    changeText(dataDir, 'hard-state.json', (text) => change(withOlderPromise(text)));
    await expect(readDirectory(dataDir)).rejects.toThrow(DAMAGED);
  });

  test('a changed write that was rolled back is not shown', async () => {
    const dataDir = await started();
    changeText(dataDir, 'rolled-back.ndjson', (text) => text.replace('"9"', '"8"').replace('checksum', 'checksux'));
    await expect(readDirectory(dataDir)).rejects.toThrow(/^line 1 of .* was changed on disk/);
  });
});

describe('a directory that was damaged before its migration', () => {
  const CHANGED_VALUE = `UPDATE kv SET value = '7' WHERE key = 'a'`;

  test.each([
    { name: '9ffc147', sql: CHANGED_VALUE, named: [] },
    { name: '86ef929', sql: `DELETE FROM kv WHERE key = 'a'`, named: [] },
    { name: 'b4417dc', sql: CHANGED_VALUE, named: ['a'] },
    { name: 'b4417dc', sql: `${CHANGED_VALUE}; UPDATE kv SET checksum = NULL`, named: [] },
    { name: 'b4417dc', sql: `${CHANGED_VALUE}; UPDATE node SET checked_by = 'an earlier opening'`, named: [] },
    { name: 'b76411a', sql: 'UPDATE node SET watermark_seq = watermark_seq + 5', named: [] },
    { name: 'b76411a', sql: 'UPDATE history SET is_forced = 0', named: [] },
    { name: 'b76411a', sql: `DELETE FROM kv WHERE key = 'gone'`, named: [] },
  ])('is refused and left as it is, until `restart --force` accepts it: $name, $sql', async ({ name, sql, named }) => {
    const dataDir = await copyOfSample(name);
    changeDataFile(dataDir, sql);
    const before = filesIn(dataDir);
    await expect(readDirectory(dataDir)).rejects.toThrow(DAMAGED);
    expect(hasChanges(dataDir)).toBe(true);
    expect(filesIn(dataDir)).toEqual(before);
    expect(await acceptChanges(dataDir)).toEqual(named);
    expect(await readDirectory(dataDir)).toMatchObject({ content: { live: sql.includes(`kv WHERE key = 'a'`) ? 2 : 3 } });
  });

  test.each(['checksum:', 'checksux:'])('is refused and left as it is if it has an older promise, and %s in its openings', async (word) => {
    const dataDir = await copyOfSample('b76411a');
    changeText(dataDir, 'hard-state.json', (text) => text.replace('"promisedEpoch": 2', '"promisedEpoch": 1').replace('checksum:', word));
    const before = filesIn(dataDir);
    await expect(readDirectory(dataDir)).rejects.toThrow(DAMAGED);
    expect(filesIn(dataDir)).toEqual(before);
  });

  test('still reports a changed write that was rolled back', async () => {
    const dataDir = await copyOfSample('b4417dc');
    changeText(dataDir, 'rolled-back.ndjson', (text) => text.replace('"9"', '"8"'));
    await expect(readDirectory(dataDir)).rejects.toThrow(/^line 1 of .* was changed on disk/);
  });
});

test.each([
  ['a release without checksums wrote it last', `UPDATE kv SET checksum = 1; UPDATE node SET checksum = 1, checked_by = 'earlier'`],
  ['its rows have only the sum of their checksums', 'UPDATE kv SET checksum = NULL'],
])('a file of format 4 is whole if %s', async (_, sql) => {
  const dataDir = await copyOfSample('b4417dc');
  changeDataFile(dataDir, sql);
  expect(hasChanges(dataDir)).toBe(false);
  expect(await readDirectory(dataDir)).toEqual(await readDirectory(await copyOfSample('b4417dc')));
});

test('the rolled-back writes of the first release are shown although their data file is gone', async () => {
  const dataDir = await copyOfSample('9ffc147');
  rmSync(join(dataDir, 'data.sqlite'));
  const store = await openSqliteStore({ dataDir, hasWriterThread: false });
  const rolledBack = await allOf(store.rolledBack());
  await store.close();
  expect(rolledBack).toMatchObject([{ record: { key: 'lost' } }]);
});

test.each([
  { file: 'data.sqlite', format: 6, raise: (dataDir: string) => changeDataFile(dataDir, 'PRAGMA user_version = 6') },
  { file: 'hard-state.json', format: 4, raise: (dataDir: string) => writeFileSync(join(dataDir, 'hard-state.json'), '{"format":4}') },
])('$file of a higher format is refused, and not called damaged', async ({ file, format, raise }) => {
  const dataDir = await copyOfSample('format-5');
  raise(dataDir);
  await expect(readDirectory(dataDir)).rejects.toMatchObject({
    message: `${join(dataDir, file)} has format ${format}, and this kvctl reads formats up to ${format - 1}: use the newer kvctl that wrote it`,
    damage: null,
  });
  expect(hasChanges(dataDir)).toBe(false);
});

test('the data file with a rowid that 5cd5ba0 wrote has every row, and its tombstone', async () => {
  const { rows } = await readDirectory(await copyOfSample('5cd5ba0-rowid'));
  expect(rows.map(({ key, value, version }) => [key, value, version.seq])).toEqual([
    ['text', '"ș "', 2],
    ['gone', null, 4],
    ['large', `"${'x'.repeat(5_000)}"`, 5],
    ['a', '2', 6],
  ]);
});

describe('a file on which eb9cb45 ran `restart --force` with Node 24.4, which truncates keys at a NUL', () => {
  test('opens with all its rows, and with the digest of a node that has the same rows', async () => {
    const dataDir = await copyOfSample('eb9cb45-truncated-keys');
    expect(hasChanges(dataDir)).toBe(false);
    const { rows, content } = await readDirectory(dataDir);
    expect(rows.map(({ key, value }) => [key, value])).toEqual([
      ['a', '1'],
      ['greeting', '"hello"'],
      ['a\0b', '2'],
      ['\0', '2'],
      ['a\0c', null],
    ]);
    const other = await openSqliteStore({ dataDir: await makeTempDirectory(), hasWriterThread: false });
    await other.commit({ records: rows });
    await other.close();
    expect(content).toEqual(other.content());
  });

  test.each([
    ['a row was lost', `DELETE FROM kv WHERE key = 'greeting'`],
    ['a key was changed behind its NUL', `UPDATE kv SET key = key || 'x' WHERE seq = 3`],
  ])('is still refused if %s', async (_, sql) => {
    const dataDir = await copyOfSample('eb9cb45-truncated-keys');
    changeDataFile(dataDir, sql);
    await expect(readDirectory(dataDir)).rejects.toThrow(DAMAGED);
  });
});
