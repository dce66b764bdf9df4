import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type ComparedRow, judgeKey, versionOf } from '../../../src/cluster/model/key-verdict.ts';
import { haveSameContent, judgedRow, parityTotals, RowPairing, sameRow, unreachableRow } from '../../../src/cluster/model/replica-diff.ts';
import type { Dump } from '../../../src/store/api/api.ts';

/** Rows in the form `key: [version, value]`; a null value is a tombstone. */
type Rows = Record<string, readonly [version: string, value: string | null]>;

type Row = [key: string, row: ComparedRow];

const DIGEST = '0123456789abcdef0123456789abcdef';

function dump(rows: Rows, header: Partial<Dump> = {}): Dump {
  const entries = Object.entries(rows).map(([key, [version, value]]) => {
    const [epoch, seq] = version.split('.').map(Number) as [number, number];
    return [key, { value, version: { epoch, seq } }] as const;
  });
  return {
    node: 'n1',
    lineage: 'l',
    epoch: 1,
    head: '1.10',
    watermark: '1.10',
    count: entries.length,
    digest: DIGEST,
    isIntact: true,
    ...header,
    rows: new Map(entries),
  };
}

/** Gives the rows of both sides in turn, as they arrive if both are read at the same pace, and judges this one reading. */
function compare(leader: Dump, follower: Dump, lastHead = leader.head) {
  const pairing = new RowPairing();
  const [ofLeader, ofFollower] = [leader, follower].map(({ rows }) =>
    [...rows].map(([key, { value, version }]) => [key, { version, content: value }] as const),
  ) as [Row[], Row[]];
  for (let i = 0; i < Math.max(ofLeader.length, ofFollower.length); i += 1) {
    const [mine, theirs] = [ofLeader[i], ofFollower[i]];
    if (mine !== undefined) pairing.add('leader', ...mine);
    if (theirs !== undefined) pairing.add('follower', ...theirs);
  }
  const circumstances = {
    checkpoint: { epoch: leader.epoch, head: versionOf(leader.head) },
    lastHead: versionOf(lastHead),
    watermark: versionOf(follower.watermark),
    acknowledgedStart: null,
    isStuckBehind: false,
    keepsTombstones: true,
    mayShowPendingCommit: false,
  };
  const judged = [...pairing.differences].map(([key, first]) => ({
    key,
    ...first,
    verdict: judgeKey({ first, second: null, wasWrittenInPlace: false }, circumstances),
  }));
  const altered = [leader, follower].filter(({ isIntact }) => !isIntact).map(({ node }) => node);
  return judgedRow({ node: follower.node, url: 'http://f', altered, leaderKeys: leader.count, judged });
}

const NOTHING = { missing: 0, stale: 0, extra: 0, corrupt: 0 };
const leader = dump({ a: ['1.4', '"x"'], b: ['1.10', null] });

test('each key that differs comes with why, and with the versions of both sides', () => {
  const rowsOf = (text: string): Rows =>
    Object.fromEntries([...text.matchAll(/(\w+) ([\d.]+) ?(\d)?/g)].map(([, key, version, value]) => [key, [version, value ?? null]]));
  const mine = dump(rowsOf('gone 1.2 1, old 1.9 1, changed 1.3 1, late 1.10 1, deleted 1.5, same 1.1 1'));
  const theirs = rowsOf('old 1.6 1, changed 1.3 2, late 1.4 0, made 1.7 1, deleted 1.8 3, same 1.1 1');
  const { reasons, keys, status } = compare(mine, dump(theirs, { node: 'n2', watermark: '1.9' }));
  expect(status).toBe('mismatch');
  expect(reasons).toEqual([
    { key: 'gone', reason: 'lost-update', leader: '1.2', replica: null },
    { key: 'old', reason: 'lost-update', leader: '1.9', replica: '1.6' },
    { key: 'changed', reason: 'corruption', leader: '1.3', replica: '1.3' },
    { key: 'made', reason: 'phantom', leader: null, replica: '1.7' },
    { key: 'deleted', reason: 'phantom', leader: '1.5', replica: '1.8' },
    { key: 'late', reason: 'lag', leader: '1.10', replica: '1.4' },
  ]);
  expect(keys).toEqual(reasons.slice(0, 5).map(({ key }) => key));
});

test('unverified keys do not count as compared', () => {
  const mine = dump({ a: ['1.1', '1'], b: ['1.2', '1'] });
  const theirs = dump({ a: ['1.1', '1'], b: ['1.11', '2'], new: ['1.12', '1'] });
  expect(compare(mine, theirs, '1.12')).toMatchObject({ status: 'match', ...NOTHING, compared_keys: 1, unverified_keys: 2 });
});

test('twenty reasons at most, whatever the number of keys', () => {
  const many: Rows = Object.fromEntries(Array.from({ length: 50 }, (_, i) => [`k${i}`, [`1.${i + 1}`, '1']]));
  const row = compare(dump(many, { head: '1.50' }), dump({}, { watermark: '1.50' }));
  expect(row.missing).toBe(50);
  expect(row.reasons).toHaveLength(20);
});

test('rows that do not fit the digest kept of them are a fault of that node, though both sides be equal', () => {
  const altered = (side: 'leader' | 'n2') => {
    const mine = { ...leader, isIntact: side !== 'leader' };
    return compare(mine, { ...leader, node: 'n2', isIntact: side !== 'n2' });
  };
  expect(altered('n2')).toMatchObject({ status: 'mismatch', ...NOTHING, altered: ['n2'] });
  expect(altered('leader')).toMatchObject({ status: 'mismatch', altered: ['n1'] });
});

test('equal digests are equal content, where both sides hold everything up to one version of one epoch and nothing beyond', () => {
  expect(haveSameContent(leader, { ...leader, node: 'n2' })).toBe(true);
  const other = [
    { digest: DIGEST.replace('0', '1') },
    { watermark: '1.9' },
    { head: '1.11' },
    { head: '1.11', watermark: '1.11' },
    { epoch: 2 },
  ];
  for (const header of other) {
    expect(haveSameContent(leader, { ...leader, ...header }), JSON.stringify(header)).toBe(false);
    expect(haveSameContent({ ...leader, ...header }, leader), JSON.stringify(header)).toBe(false);
  }
  expect(sameRow('n2', 'http://f', leader)).toEqual({ ...compare(leader, { ...leader, node: 'n2' }), compared_by: 'digest' });
});

test('keys that look like parts of objects are keys', () => {
  const odd = new Map([['__proto__', { value: '1', version: { epoch: 1, seq: 1 } }]]);
  expect(compare({ ...leader, rows: odd }, { ...leader, rows: new Map() })).toMatchObject({ missing: 1, keys: ['__proto__'] });
});

test('nodes are counted by status, and a node that cannot be asked differs in nothing that is known', () => {
  const rows = [unreachableRow('n3', 'http://g'), compare(leader, dump({}, { watermark: '0.0' })), compare(leader, leader)];
  expect(parityTotals(rows)).toEqual({ match: 1, lag: 1, mismatch: 0, unreachable: 1, missing: 2, stale: 0 });
});

/** Versions as numbers, the epoch in thousands. The leader is in epoch 10. */
const [EPOCH, HEAD] = [10_000, 10_010];

/** Classifies one key by a plain list of rules. The result ends with `!` if the difference is an error and not lag. */
function classifyKey(l: number | null, f: number | null, isSameValue: boolean, watermark: number): string {
  const isInFlight = f !== null && f > HEAD && f < EPOCH + 1000;
  if (isInFlight || l === f) return isInFlight || l === null || isSameValue ? 'same' : 'corrupt!';
  if (l !== null && (f === null || f < l)) return `${f === null ? 'missing' : 'stale'}${l > watermark ? '' : '!'}`;
  return watermark < EPOCH ? 'extra' : 'extra!';
}

test('dumps are classified like a flat list of rules says, key by key', async () => {
  // Of these, versions compared as texts would have another order.
  const versions = (...epochs: number[]) => fc.constantFrom(...epochs.flatMap((epoch) => [8, 9, 10, 11].map((seq) => 1000 * epoch + seq)));
  const textOf = (version: number) => `${Math.floor(version / 1000)}.${version % 1000}`;
  const key = fc.record({
    l: fc.option(versions(9, 10).filter((version) => version <= HEAD)),
    f: fc.option(versions(9, 10, 11)),
    isSameValue: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(key, { maxLength: 8 }), versions(9, 10), (keys, watermark) => {
      const [leaderRows, followerRows]: [Rows, Rows] = [{}, {}];
      const counts: Record<string, number> = { ...NOTHING };
      const verdicts = keys.map(({ l, f, isSameValue }, i) => {
        if (l !== null) leaderRows[`k${i}`] = [textOf(l), null];
        if (f !== null) followerRows[`k${i}`] = [textOf(f), isSameValue ? null : '2'];
        const verdict = classifyKey(l, f, isSameValue, watermark);
        const difference = verdict.replace('!', '');
        if (difference !== 'same') counts[difference] = (counts[difference] ?? 0) + 1;
        return verdict;
      });
      const isLate = verdicts.some((verdict) => verdict !== 'same');
      const status = verdicts.some((verdict) => verdict.endsWith('!')) ? 'mismatch' : isLate ? 'lag' : 'match';
      const row = compare(dump(leaderRows, { epoch: 10, head: '10.10' }), dump(followerRows, { watermark: textOf(watermark) }), '10.11');
      expect(row).toMatchObject({ status, ...counts });
    }),
    { numRuns: 1000 },
  );
});
