import { expect, test } from 'vitest';
import {
  compareVersions,
  judgeAcknowledgedWrites,
  judgeDefiniteErrors,
  judgeMonotonicReads,
  judgeReadYourWrites,
} from '../../src/history/guarantees.ts';
import { judgeLinearizability } from '../../src/history/linearizability.ts';
import { Prng } from '../../src/lib/prng.ts';
import { operation, randomHistory, read, write } from './histories.ts';

test('a long history that is loaded first and read afterwards is judged in less than the square of its length', () => {
  const count = 15_000;
  const at = (i: number, kind: ReturnType<typeof read>, seq: number) => ({ ...operation(kind, 2 * i, 2 * i + 1), version: `1.${seq}` });
  const loaded = Array.from({ length: count }, (_, i) => at(i, write(i + 1), i + 1));
  const last = Array.from({ length: count }, (_, i) => at(count + i, read(count), count));
  expect(judgeAcknowledgedWrites([...loaded, ...last])).toEqual({ verdict: 'ok' });
});

test('what is linearizable breaks none of these', () => {
  const random = new Prng(11);
  for (let i = 0; i < 2000; i++) {
    const shape = { operations: 20, clients: 3, reads: 0.5, cas: 0.1, deletes: 0.1, unknown: 0.2, wrong: i % 2 === 0 ? 0 : 0.1, values: 4 };
    const operations = randomHistory(shape, random);
    if (judgeLinearizability(operations).verdict !== 'ok') continue;
    expect(judgeReadYourWrites(operations)).toBeNull();
    expect(judgeMonotonicReads(operations)).toBeNull();
    expect(judgeAcknowledgedWrites(operations).verdict).not.toBe('violation');
    expect(judgeDefiniteErrors(operations)).toBeNull();
  }
});

test.each<[string | null, string | null, number | null]>([
  ['1.9', '1.10', -1],
  ['2.1', '1.99', 1],
  ['3', '3.0', 0],
  ['18446744073709551616', '18446744073709551617', -1],
  ['1.x', '1.2', null],
  [null, '1.2', null],
])('version %s against %s is %s', (a, b, expected) => {
  expect(compareVersions(a, b)).toBe(expected);
});
