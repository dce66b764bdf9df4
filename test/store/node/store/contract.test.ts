import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { KvRecord } from '../../../../src/store/core/record.ts';
import { MAX_VERSION } from '../../../../src/store/core/rollback.ts';
import { compareVersions, isNewer, type Version, ZERO } from '../../../../src/store/core/version.ts';
import { ContentDigest } from '../../../../src/store/node/store/digest.ts';
import { sha256 } from '../../../../src/store/node/store/sha256.ts';
import type { Store } from '../../../../src/store/node/store/store.ts';
import { contentOf, ModelStore, ODD_KEYS, openEmpty, positionAt, record, STORES, scanAll, version } from './model.ts';

/** Records with different versions that arrive in any order, some of them twice, and in commits of any size. */
const arrival = fc
  .array(
    fc.record({ key: fc.nat(ODD_KEYS.length - 1), isTombstone: fc.boolean(), epochStep: fc.constantFrom(0, 0, 0, 1), bytes: fc.nat(40) }),
    { minLength: 1, maxLength: 60 },
  )
  .map((writes) => {
    let epoch = 1;
    return writes.map(({ key, isTombstone, epochStep, bytes }, i) => {
      epoch += epochStep;
      const value = isTombstone ? null : JSON.stringify('é'.repeat(bytes));
      return record(ODD_KEYS[key] as string, version(i + 1, epoch), value);
    });
  })
  .chain((records) => fc.array(fc.array(fc.constantFrom(...records), { maxLength: 12 }), { maxLength: 12 }));

/** With a thread of its own, a store takes ten times as long for each case, and it shares the code with the one without. */
const RUNS = { memory: 60, 'sqlite inline': 10, sqlite: 1 };

describe.each(STORES)('a %s store', (kind) => {
  test('answers like a sorted map, whatever the order in which versions arrive', async () => {
    const range = fc.record({
      since: fc.record({ epoch: fc.nat(3), seq: fc.nat(60) }),
      until: fc.record({ epoch: fc.nat(4), seq: fc.nat(60) }),
      limit: fc.integer({ min: 1, max: 30 }),
      maxBytes: fc.integer({ min: 1, max: 400 }),
    });
    const prefixes = fc.constantFrom('', 'key1', 'a', '\0', '\u{10FFFF}', '\uD7FF', '__', 'zz');
    await fc.assert(
      fc.property(arrival, range, prefixes, fc.constantFrom('', ...ODD_KEYS), fc.nat(8), async (commits, scan, prefix, after, limit) => {
        const store = await openEmpty(kind);
        const model = new ModelStore();
        for (const records of commits) {
          const before = new Map(ODD_KEYS.map((key) => [key, model.rows.get(key) ?? null]));
          const { previous } = await store.commit({ records, previousOf: ODD_KEYS });
          expect(previous).toEqual(before);
          model.apply(records);
          expect(store.content()).toEqual(model.content());
        }
        expect(store.count()).toBe(model.rows.size);
        expect(store.head()).toEqual(model.head());
        for (const key of ODD_KEYS) expect(store.get(key)).toEqual(model.rows.get(key) ?? null);
        expect(store.list({ prefix, after, limit, maxBytes: scan.maxBytes })).toEqual(model.list(prefix, after, limit, scan.maxBytes));
        expect(scanAll(store).flatMap((page) => page.rows)).toEqual(model.byVersion());
        const view = store.dump({ tombstones: true });
        expect([...view.rows()]).toEqual(model.byKey());
        view.close();
        expectPage(store, model, scan);
        await store.close();
      }),
      { numRuns: RUNS[kind] },
    );
  });

  test('a scan misses no key though rows move while it runs', async () => {
    const store = await openEmpty(kind);
    const seen = new Map<string, KvRecord>();
    let seq = 0;
    const rewrite = (count: number) => {
      seq += count;
      return store.commit({ records: Array.from({ length: count }, (_, i) => record(`key${((seq - i) * 7) % 1_000}`, version(seq - i))) });
    };
    await rewrite(1_500);
    let since: Version = ZERO;
    for (let pages = 0; ; pages += 1) {
      const page = store.scan({ since, until: MAX_VERSION, limit: 70, maxBytes: 1_000_000 });
      for (const row of page.rows) seen.set(row.key, row);
      since = page.coversTo;
      if (compareVersions(since, page.head) === 0) break;
      if (pages < 20) await rewrite(5);
    }
    expect(seen.size).toBe(1_000);
    for (const [key, row] of seen) expect(row).toEqual(store.get(key));
  });

  test('the position changes with its commit and stays without one', async () => {
    const store = await openEmpty(kind);
    const position = positionAt(version(3), { cursor: version(9), quorum: { quorum: 2, setAt: version(3) }, kMin: 0 });
    await store.commit({ records: [], position });
    await store.commit({ records: [record('a', version(10))] });
    expect(store.position()).toEqual(position);
    await store.commit({ records: [], position: { ...position, kMin: null } });
    expect(store.position()).toEqual({ ...position, kMin: null });
  });

  test('commits that are not waited for are applied in call order', async () => {
    const store = await openEmpty(kind);
    const answers = Array.from({ length: 50 }, (_, i) => store.commit({ records: [record('a', version(i + 1))], previousOf: ['a', 'b'] }));
    const previous = (await Promise.all(answers)).map((answer) => answer.previous.get('a')?.version.seq ?? 0);
    expect(previous).toEqual(Array.from({ length: 50 }, (_, i) => i));
    expect((await answers[0])?.previous.get('b')).toBeNull();
  });

  test('two keys of one version break the store, which then takes no commit', async () => {
    const store = await openEmpty(kind);
    await expect(store.commit({ records: [record('a', version(1)), record('b', version(1))] })).rejects.toThrow(/expected/);
    await expect(store.commit({ records: [record('c', version(2))] })).rejects.toThrow(/expected/);
    expect(store.get('c')).toBeNull();
  });

  test('a dump shows the moment at which it was opened', async () => {
    const store = await openEmpty(kind);
    const position = positionAt(version(2), { quorum: { quorum: 2, setAt: version(3) }, kMin: 1 });
    await store.commit({ records: [record('a', version(1)), record('b', version(2), null)], position });
    const live = store.dump({ tombstones: false });
    const all = store.dump({ tombstones: true });
    await store.commit({ records: [record('a', version(3)), record('c', version(4))], position: { ...position, watermark: version(4) } });
    const after = store.dump({ tombstones: true });
    expect([...live.rows()]).toEqual([record('a', version(1))]);
    expect([...all.rows()]).toEqual([record('a', version(1)), record('b', version(2), null)]);
    expect([live, all, after].map(({ content }) => content.live)).toEqual([1, 1, 2]);
    expect([all.position, all.head]).toEqual([position, version(2)]);
    expect([after.position.watermark, after.head]).toEqual([version(4), version(4)]);
    // The digest is that of the rows with a value, with or without tombstones in the dump, and of the moment when the dump was opened.
    expect([live.content.digest, all.content.digest]).toEqual([contentOf(live.rows()).digest, live.content.digest]);
    expect(after.content.digest).toBe(store.content().digest);
    expect(after.content.digest).not.toBe(live.content.digest);
    for (const view of [live, all, after]) view.close();
  });
});

test('a digest is exact for keys that are written again at once, much later, with large values, or after they were removed', () => {
  const digest = new ContentDigest(sha256);
  const rows = new Map<string, KvRecord>();
  for (let seq = 1; seq <= 4_500; seq += 1) {
    const key = `key${seq % 3 === 0 ? seq % 7 : seq % 1_500}`;
    // As the writer of SQLite does, which then does not read the row.
    const before = digest.recent(key) ?? rows.get(key) ?? null;
    const after = seq % 11 === 0 ? null : record(key, version(seq), seq % 5 === 0 ? null : JSON.stringify('x'.repeat(seq % 2_000)));
    digest.replace(before, after);
    if (after === null) rows.delete(key);
    else rows.set(key, after);
  }
  expect(digest.content).toEqual(contentOf([...rows.values()]));
});

/** A page must have the first rows of its range, and may only end at a limit or at the end of the range. */
function expectPage(store: Store, model: ModelStore, range: Parameters<Store['scan']>[0]): void {
  const { since, until, limit, maxBytes } = range;
  const page = store.scan(range);
  const inRange = model.byVersion().filter((row) => isNewer(row.version, since) && !isNewer(row.version, until));
  expect(page.head).toEqual(model.head());
  expect(page.rows).toEqual(inRange.slice(0, page.rows.length));
  expect(page.rows.length).toBeLessThanOrEqual(limit);
  const bytes = (rows: readonly KvRecord[]) => rows.reduce((sum, row) => sum + Buffer.byteLength(row.key + (row.value ?? '')), 0);
  if (page.rows.length > 1) expect(bytes(page.rows)).toBeLessThanOrEqual(maxBytes);
  if (page.rows.length < inRange.length) {
    expect(page.rows.length === limit || bytes(inRange.slice(0, page.rows.length + 1)) > maxBytes).toBe(true);
    expect(page.coversTo).toEqual(page.rows.at(-1)?.version);
  } else {
    const end = isNewer(model.head(), until) ? until : model.head();
    expect(page.coversTo).toEqual(isNewer(end, since) ? end : since);
  }
}
