/** Data that changed on disk without the node are never served. The changes are made through SQLite, or as single bytes of the file. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { acceptChanges } from '../../../../src/store/node/store/changed-data.ts';
import { openSqliteStore, type SqliteStore } from '../../../../src/store/node/store/sqlite.ts';
import { changeDataFile } from '../../../released/data-samples.ts';
import { makeTempDirectory, positionAt, record, scanAll, version } from './model.ts';

const DAMAGED = /^the data of this node are damaged: /;

const POSITION = positionAt(version(40, 2), {
  quorum: { quorum: 2, setAt: version(1) },
  kMin: 2,
  history: [{ epoch: 2, leader: 'n2', seq: 1, completeTo: version(1), isForced: true }],
  peers: new Map([['n2', { incarnation: 'here', start: 3, changes: 9 }]]),
});
/** Every fourth key is deleted. */
const RECORDS = Array.from({ length: 40 }, (_, i) => record(`key${i}`, version(i + 1, 2), i % 4 === 0 ? null : `"value ${i}"`));

const open = (dataDir: string, hasWriterThread = false) => openSqliteStore({ dataDir, hasWriterThread });

/** Makes a store with all kinds of data, closes it, and returns its directory. */
async function written(): Promise<string> {
  const dataDir = await makeTempDirectory();
  const store = await open(dataDir);
  await store.commit({ records: RECORDS, position: POSITION });
  await store.close();
  return dataDir;
}

/** Everything that a node reads of its store. */
function contentOf(store: SqliteStore): unknown {
  const view = store.dump({ tombstones: true });
  try {
    return [[...view.rows()], scanAll(store), view.position, store.content(), store.count(), store.head()];
  } finally {
    view.close();
  }
}

test.each([
  ['another value', `UPDATE kv SET value = '"other"' WHERE key = 'key1'`],
  ['another key', `UPDATE kv SET key = 'kex1' WHERE key = 'key1'`],
  ['another version', `UPDATE kv SET seq = 99 WHERE key = 'key1'`],
  ['another quorum of a write', `UPDATE kv SET need = need + 1 WHERE key = 'key1'`],
  ['another time', `UPDATE kv SET timestamp_ms = timestamp_ms + 1 WHERE key = 'key1'`],
  ['a value for a deleted key', `UPDATE kv SET value = '1' WHERE key = 'key0'`],
  ['another deleted key', `UPDATE kv SET key = 'kex0' WHERE key = 'key0'`],
  ['lost a deleted key', `DELETE FROM kv WHERE key = 'key0'`],
  ['lost a key', `DELETE FROM kv WHERE key = 'key1'`],
  ['another watermark', 'UPDATE node SET watermark_seq = 41'],
  ['another quorum', `UPDATE node SET quorum = replace(quorum, '2', '1')`],
  ['another smallest quorum', 'UPDATE node SET k_min = 0'],
  ['another history', 'UPDATE history SET seq = 2'],
  ['another digest', `UPDATE node SET digest = replace(digest, substr(digest, 1, 1), 'x')`],
])('a node does not start if its file has %s (failure 210)', async (_, sql) => {
  const dataDir = await written();
  changeDataFile(dataDir, sql);
  // A writer thread takes long to start, and checks by the same code.
  await expect(open(dataDir, sql.includes('history'))).rejects.toThrow(DAMAGED);
});

describe.each([true, false])('with a writer thread: %s', (hasWriterThread) => {
  test('a row that changes on disk while the node runs is neither served nor replaced (failure 211)', async () => {
    const dataDir = await written();
    const store = await open(dataDir, hasWriterThread);
    onTestFinished(() => store.close());
    const reports: string[] = [];
    store.onUnreadable(({ message }) => reports.push(message));
    changeDataFile(dataDir, `UPDATE kv SET value = '"other"' WHERE key = 'key1'`);
    const damage = /^the data of this node are damaged: the row of key "key1" was changed/;
    expect(() => store.get('key1')).toThrow(damage);
    expect(() => scanAll(store)).toThrow(damage);
    expect(() => store.list({ prefix: 'key1', after: '', limit: 9, maxBytes: 1e6 })).toThrow(damage);
    expect(reports).toEqual(Array(3).fill(expect.stringMatching(damage)));
    expect(store.get('key2')).toEqual(RECORDS[2]);
    // Otherwise the digest would be wrong from then on.
    await expect(store.commit({ records: [record('key1', version(50, 2))] })).rejects.toMatchObject({
      message: expect.stringMatching(damage),
      damage: { finding: expect.stringMatching(damage) },
    });
  });
});

test('a changed byte is either found at the start, or changes nothing (failure 210)', async () => {
  const dataDir = await written();
  const bytes = readFileSync(join(dataDir, 'data.sqlite'));
  const intact = await open(dataDir);
  const expected = contentOf(intact);
  await intact.close();
  const copy = join(dataDir, 'copy');
  mkdirSync(copy);
  let refused = 0;
  for (let at = 0; at < bytes.length; at += 631) {
    const changed = Buffer.from(bytes);
    changed[at] = (changed[at] as number) ^ (1 << (at % 8));
    for (const end of ['', '-wal', '-shm']) rmSync(join(copy, `data.sqlite${end}`), { force: true });
    writeFileSync(join(copy, 'data.sqlite'), changed);
    const store = await open(copy).catch((error: Error) => error.message);
    if (typeof store === 'string') {
      expect(store).toMatch(/^(the data of this node are damaged: |.* has format \d+, and this kvctl reads|expected a kvctl data file)/);
      refused += 1;
    } else {
      expect(contentOf(store), `byte ${at}`).toEqual(expected);
      await store.close();
    }
  }
  expect(refused).toBeGreaterThan(1);
});

test('a changed key is found at the start, in the table and in the index (failure 210)', async () => {
  const dataDir = await written();
  const file = join(dataDir, 'data.sqlite');
  const bytes = readFileSync(file);
  const offsets = [...bytes.toString('latin1').matchAll(/key17/g)].map(({ index }) => index);
  expect(offsets).toHaveLength(2);
  for (const offset of offsets) {
    writeFileSync(file, bytes.with(offset, 0x41));
    await expect(open(dataDir), `byte ${offset}`).rejects.toThrow(DAMAGED);
  }
});

test('accepted damage names the whole key, and lets the node start, even if key and value contain a NUL', async () => {
  const dataDir = await written();
  changeDataFile(dataDir, `UPDATE kv SET key = 'k' || char(0) || 'y1', value = '"a' || char(0) || 'b"' WHERE key = 'key1'`);
  expect(await acceptChanges(dataDir)).toEqual(['k\0y1']);
  const store = await open(dataDir);
  onTestFinished(() => store.close());
  expect(store.get('k\0y1')).toMatchObject({ key: 'k\0y1', value: '"a\0b"' });
});
