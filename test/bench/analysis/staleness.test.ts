import { expect, test } from 'vitest';
import { staleReadsAmong } from '../../../src/bench/analysis/staleness.ts';

const WRITE = { op: 'put', key: 'a', ok: true, version: '1.5', startMs: 0, endMs: 10, node: 'n1' } as const;
const READ = { op: 'get', key: 'a', ok: true, version: '1.4', startMs: 20, endMs: 21, node: 'n3' } as const;
const promotedAt = (atMs: number) => ({ changes: [{ atMs, leader: 'n2' }] });
const earlier = new Map([['a', { epoch: 1, seq: 5 }]]);

test.each([
  { when: 'it returns an older version', isStale: true },
  { when: 'it finds no value', read: { version: null }, isStale: true },
  { when: 'it returns the written version', read: { version: '1.5' }, isStale: false },
  { when: 'it returns a newer version', read: { version: '1.10' }, isStale: false },
  { when: 'it was sent before the acknowledgement', read: { startMs: 9 }, isStale: false },
  { when: 'it failed', read: { ok: false, version: null }, isStale: false },
  { when: 'the write is of another key', write: { key: 'b' }, isStale: false },
  { when: 'the write failed', write: { ok: false }, isStale: false },
  { when: 'the leader changed between the two', history: promotedAt(15), isStale: false },
  { when: 'the leader changed after it', history: promotedAt(30), isStale: true },
  { when: 'the old leader acknowledged the write during the change', history: promotedAt(5), isStale: false },
  { when: 'the new leader acknowledged the write', write: { node: 'n2', version: '2.3' }, history: promotedAt(5), isStale: true },
  { when: 'an earlier load made the write', write: { key: 'b' }, history: { earlier }, isStale: true },
  { when: 'the leader changed since that load', write: { key: 'b' }, history: { earlier, ...promotedAt(5) }, isStale: false },
])('a read is stale ($isStale) if $when', ({ write, read, history, isStale }) => {
  const requests = [
    { ...READ, ...read },
    { ...WRITE, ...write },
  ];
  expect([...staleReadsAmong(requests, history)]).toEqual(isStale ? [requests[0]] : []);
});

test('an older write that is acknowledged later does not hide the newer one', () => {
  expect([...staleReadsAmong([WRITE, { ...WRITE, version: '1.4', endMs: 15 }, READ])]).toEqual([READ]);
});
