import { readFileSync, statSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, onTestFinished, test } from 'vitest';
import { openSqliteStore } from '../../../../src/store/node/store/sqlite.ts';
import type { Store } from '../../../../src/store/node/store/store.ts';
import { until } from '../../../cluster/sandbox.ts';
import { needs } from '../../../support/capabilities.ts';
import { fileGrowth } from './file-growth.ts';
import { contentOf, makeTempDirectory, ODD_KEYS, positionAt, record, scanAll, version } from './model.ts';

describe.each([
  { where: 'in a thread of its own', hasWriterThread: true },
  { where: 'in the thread of its user', hasWriterThread: false },
])('a durable store that writes $where', ({ hasWriterThread }) => {
  async function open(dataDir: string, hasThread = hasWriterThread): Promise<Store> {
    const store = await openSqliteStore({ dataDir, hasWriterThread: hasThread });
    onTestFinished(() => store.close());
    return store;
  }

  test('a store that is opened again holds everything, byte for byte, and cannot be opened twice', async () => {
    const dataDir = join(await makeTempDirectory(), 'made', 'on', 'the', 'way');
    const records = ODD_KEYS.map((key, i) => record(key, version(i + 1, 3), i % 4 === 0 ? null : JSON.stringify(key)));
    const position = positionAt(version(5, 3), {
      cursor: version(9, 3),
      quorum: { quorum: 2, setAt: version(3) },
      kMin: 2,
      history: [{ epoch: 3, leader: 'n2', seq: 1, completeTo: version(1, 2), isForced: true }],
      peers: new Map([['n2', { incarnation: 'here', start: 3, changes: 9 }]]),
    });
    const first = await openSqliteStore({ dataDir, hasWriterThread });
    await first.commit({ records, position });
    await first.close();
    const second = await open(dataDir);
    expect(scanAll(second).flatMap((page) => page.rows)).toEqual(records);
    expect(second.position()).toEqual(position);
    expect(second.count()).toBe(records.length);
    expect(second.content()).toEqual(contentOf(records));
    await second.commit({ records: [record('key0', version(100, 3), null)] });
    expect(second.content()).toEqual(contentOf(scanAll(second).flatMap((page) => page.rows)));
    expect(second.head()).toEqual(version(100, 3));
    await expect(openSqliteStore({ dataDir, hasWriterThread })).rejects.toThrow(/only process/);
  });

  test('closing waits for the commits that run', async () => {
    const dataDir = await makeTempDirectory();
    const first = await openSqliteStore({ dataDir, hasWriterThread });
    const running = [1, 2, 3].map((seq) => first.commit({ records: [record('a', version(seq))] }));
    await first.close();
    await Promise.all(running);
    expect((await open(dataDir, false)).get('a')).toEqual(record('a', version(3)));
  });

  test('commits wait until another program has unlocked the file, and are made in their order (failure 212)', async () => {
    const dataDir = await makeTempDirectory();
    const store = await open(dataDir);
    const reports: boolean[] = [];
    store.onLocked?.((isLocked) => reports.push(isLocked));
    const other = new DatabaseSync(join(dataDir, 'data.sqlite'));
    other.exec('BEGIN IMMEDIATE');
    const waiting = [1, 2, 3].map((seq) => store.commit({ records: [record(`key${seq}`, version(seq))], previousOf: [`key${seq - 1}`] }));
    await until('the lock is reported', () => reports.length > 0);
    expect(store.get('key1')).toBeNull();
    other.exec('ROLLBACK');
    other.close();
    const previous = (await Promise.all(waiting)).map((persisted) => [...persisted.previous.values()]);
    expect(previous).toEqual([[null], [record('key1', version(1))], [record('key2', version(2))]]);
    expect(reports).toEqual([true, false]);
  });

  test('a store that is closed does not wait for another program any more (failure 212)', async () => {
    const dataDir = await makeTempDirectory();
    const store = await open(dataDir);
    const other = new DatabaseSync(join(dataDir, 'data.sqlite'));
    other.exec('BEGIN IMMEDIATE');
    const waiting = store.commit({ records: [record('a', version(1))] }).catch((error: Error) => error.message);
    store.lead?.();
    await store.close();
    expect(await waiting).toMatch(
      /got "database is locked" because another program has this file open: close it there, then restart the node/,
    );
    other.close();
    expect((await open(dataDir, false)).get('a')).toBeNull();
  });

  test('a broken file, a foreign one and one of another format are refused and left as they are', async () => {
    const dataDir = await makeTempDirectory();
    const file = join(dataDir, 'data.sqlite');
    await writeFile(file, 'this is not a database, but long enough to look like one'.repeat(100));
    await expect(openSqliteStore({ dataDir, hasWriterThread })).rejects.toThrow(/^the data of this node are damaged: .*not a database/);
    await writeFile(file, '');
    const foreign = new DatabaseSync(file);
    foreign.exec('CREATE TABLE recipes (name TEXT)');
    await expect(open(dataDir, false)).rejects.toThrow(/another program/);
    expect(foreign.prepare('SELECT count(*) AS n FROM recipes').get()).toEqual({ n: 0 });
    foreign.exec('DROP TABLE recipes');
    foreign.close();
    await (await open(dataDir, false)).close();
    const other = new DatabaseSync(file);
    other.exec('PRAGMA user_version = 3');
    other.close();
    await expect(open(dataDir, false)).rejects.toThrow(/are damaged: expected data of format 5, got format 3 /);
  });
});

test('a follower lets dumps and other programs read its file while it commits, and locks it otherwise', async () => {
  const dataDir = await makeTempDirectory();
  const store = await openSqliteStore({ dataDir, hasWriterThread: false });
  onTestFinished(() => store.close());
  const open = () => new DatabaseSync(join(dataDir, 'data.sqlite'), { readOnly: true, timeout: 0 });
  const count = (database: DatabaseSync) => database.prepare('SELECT count(*) AS n FROM kv').get()?.['n'];
  const other = open();
  other.exec('BEGIN');
  expect(count(other)).toBe(0);
  await store.commit({ records: [record('a', version(1))] });
  other.exec('COMMIT');
  expect(count(other)).toBe(1);
  other.close();
  await store.commit({ records: [record('b', version(2))] });
  const locked = open();
  expect(() => count(locked)).toThrow('database is locked');
  const views = [store.dump({ tombstones: true }), store.dump({ tombstones: true })];
  expect(count(locked)).toBe(2);
  locked.close();
  await store.commit({ records: [record('c', version(3))] });
  expect(views.map((view) => [...view.rows()].length)).toEqual([2, 2]);
  for (const view of views) for (let times = 0; times < 2; times += 1) view.close();
  await store.commit({ records: [record('d', version(4))] });
  using late = open();
  expect(() => count(late)).toThrow('database is locked');
  expect(store.content()).toEqual(contentOf(scanAll(store).flatMap(({ rows }) => rows)));
});

test('who is to lead commits without stopping its event loop, and misses no commit on the way there', async () => {
  const dataDir = await makeTempDirectory();
  const store = await openSqliteStore({ dataDir, hasWriterThread: false });
  const stopsLoop = async (seq: number) => {
    let hasTurned = false;
    setImmediate(() => {
      hasTurned = true;
    });
    await store.commit({ records: [record(`key${seq % 3}`, version(seq))] });
    return !hasTurned;
  };
  expect(await stopsLoop(1)).toBe(true);
  // After a failed sync, a new thread must not take commits either.
  const failed = await openSqliteStore({
    dataDir: await makeTempDirectory(),
    hasWriterThread: false,
    fault: { name: 'fail-fsync', pass: 1 },
  });
  onTestFinished(() => failed.close());
  const isRefused = () => expect(failed.commit({ records: [record('a', version(1))] })).rejects.toThrow('disk I/O error');
  await isRefused();
  failed.setFault?.(null);
  failed.lead?.();
  store.lead?.();
  store.lead?.();
  let seq = 1;
  // Several at once, so that some are under way while the thread takes over.
  await until('commits go to the thread', async () => (await Promise.all([1, 2, 3].map(() => stopsLoop(++seq)))).includes(false));
  await isRefused();
  const rows = [seq - 2, seq - 1, seq].map((each) => record(`key${each % 3}`, version(each)));
  expect([store.count(), store.content()]).toEqual([3, contentOf(rows)]);
  await store.close();
  const again = await openSqliteStore({ dataDir, hasWriterThread: false });
  expect(again.content()).toEqual(contentOf(rows));
  again.lead?.();
  await again.close();
});

test('a leader that gets no thread for its commits goes on without, says so, and gets one as soon as it can be had', async () => {
  const dataDir = await makeTempDirectory();
  const store = await openSqliteStore({ dataDir, hasWriterThread: false });
  onTestFinished(() => store.close());
  const reasons: (string | null)[] = [];
  store.onBlocking((reason) => reasons.push(reason?.message ?? null));
  let seq = 0;
  const commit = () => store.commit({ records: [record('key', version(++seq))] });
  // The thread cannot open the file, which is open here already.
  await rename(dataDir, `${dataDir}-away`);
  store.lead();
  // The program does not wait for the thread.
  await commit();
  await until('it could not be started', () => reasons.length > 0);
  expect(reasons).toEqual([expect.stringMatching(/^expected a thread that writes to .*, got ".*unable to open/)]);
  await rename(`${dataDir}-away`, dataDir);
  await until('it has a thread', async () => {
    await commit();
    return reasons.length > 1;
  });
  expect(reasons.slice(1)).toEqual([null]);
  expect(store.get('key')?.version).toEqual(version(seq));
});

test('a catch-up postpones checkpoints, and its last page empties the log', async () => {
  const dataDir = await makeTempDirectory();
  const store = await openSqliteStore({ dataDir, hasWriterThread: false });
  onTestFinished(() => store.close());
  const logBytes = () => statSync(join(dataDir, 'data.sqlite-wal')).size;
  const [pages, value] = [8, JSON.stringify('v'.repeat(2 ** 20))];
  for (let seq = 1; seq <= pages; seq++)
    await store.commit({ records: [record(`k${seq}`, version(seq), value)], position: positionAt(version(0), { cursor: version(seq) }) });
  expect(logBytes()).toBeGreaterThan(pages * value.length);
  await store.commit({ records: [], position: positionAt(version(pages)) });
  expect([logBytes(), store.count()]).toEqual([0, pages]);
});

test('a lookup does not read the large values of other keys', async (context) => {
  needs(context, '/proc/thread-self/io');
  const bytesRead = (): number => Number(/rchar: (\d+)/.exec(readFileSync('/proc/thread-self/io', 'utf8'))?.[1]);
  const large = JSON.stringify('x'.repeat(1_000_000));
  const records = Array.from({ length: 16 }, (_, index) => record(`key${index}`, version(index + 1), index % 2 === 0 ? large : '1'));
  const store = await openSqliteStore({ dataDir: await makeTempDirectory(), hasWriterThread: false });
  onTestFinished(() => store.close());
  await store.commit({ records });
  const before = bytesRead();
  for (const small of records.filter(({ value }) => value !== large)) expect(store.get(small.key)).toEqual(small);
  expect(bytesRead() - before).toBeLessThan(100_000);
});

test.each([null, '"done"'])('new keys use the space of values that were replaced with %s', async (replacement) => {
  const { first, last } = await fileGrowth(3_000, replacement);
  expect(last / first).toBeLessThan(1.5);
});

test('new keys use the space of values that have shrunk in small steps', async () => {
  const values = [1_700, 950, 550, 300, 170, 95].map((length) => JSON.stringify('x'.repeat(length)));
  const { first, last } = await fileGrowth(3_000, ...values);
  expect(last / first).toBeLessThan(2.5);
});
