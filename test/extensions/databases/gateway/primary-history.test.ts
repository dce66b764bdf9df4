import { expect, test } from 'vitest';
import { CAPACITY, PrimaryHistory } from '../../../../src/extensions/databases/engines/gateway/primary-history.ts';

test('the first missing write is that of the first sample beyond the position', () => {
  const history = new PrimaryHistory(() => []);
  for (const [index, position] of [10, 10, 25, 40].entries()) history.record('a', { position }, 100 * index);
  expect([9, 10, 24, 25, 40].map((position) => history.firstWriteAfter(position))).toEqual([0, 200, 200, 300, null]);
});

test('a position that moves without a write makes no replica lag', () => {
  const history = new PrimaryHistory(() => []);
  history.record('a', { position: 10, writeMark: '1' }, 0);
  history.record('a', { position: 10 }, 100);
  history.record('a', { position: 24, writeMark: '1' }, 200);
  expect(history.firstWriteAfter(10)).toBeNull();
  history.record('a', { position: 60, writeMark: '2' }, 300);
  expect(history.firstWriteAfter(10)).toBe(300);
});

test('writes that another primary does not have are no longer missing', () => {
  const history = new PrimaryHistory(() => []);
  history.record('a', { position: 50 }, 0);
  history.record('b', { position: 20 }, 100);
  expect(history.firstWriteAfter(20)).toBeNull();
});

test('it stays bounded, and exact for recent positions and for that of a replica which is down', () => {
  const history = new PrimaryHistory(() => [1_234]);
  const last = 20 * CAPACITY;
  for (let position = 0; position <= last; position++) history.record('a', { position }, 100 * position);
  expect(history.size).toBeLessThanOrEqual(CAPACITY);
  expect([1_234, last - 100].map((position) => history.firstWriteAfter(position))).toEqual([123_500, 100 * (last - 99)]);
});
