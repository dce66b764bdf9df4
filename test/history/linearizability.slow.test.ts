import { describe, expect, test } from 'vitest';
import type { Operation } from '../../src/history/history.ts';
import { judgeLinearizability } from '../../src/history/linearizability.ts';
import { judgeZones } from '../../src/history/zones.ts';
import { Prng } from '../../src/lib/prng.ts';
import { consecutiveSeeds } from '../support/seeds.ts';
import {
  ALL,
  cas,
  interleavings,
  type Kind,
  operation,
  randomHistory,
  read,
  refusal,
  type Shape,
  textOf,
  tuples,
  verdictOf,
  write,
} from './histories.ts';

/** A smaller choice, for histories of four operations. */
const FEW: readonly Kind[] = [read(0), read(1), read(2), write(1), write(2, 'info'), cas(1, 2), cas(2, 1, 'info'), refusal(1)];

describe('of all small histories, the search and the zones say what trying every order says', () => {
  test.each([
    ['three operations, of every kind', 3, ALL],
    ['four operations, of some kinds', 4, FEW],
  ] as const)('%s', (_name, length, kinds) => {
    const counts = { ok: 0, violation: 0 };
    for (let n = 1; n <= length; n++) {
      for (const chosen of tuples(kinds, n)) {
        for (const operations of interleavings(chosen)) counts[verdictOf(operations)] += 1;
      }
    }
    expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(100);
  });
});

/** Runs the check with consecutive seeds. The message of a failure contains the line that repeats it. */
function forSeeds(count: number, check: (random: Prng) => void): void {
  for (const seed of consecutiveSeeds(count)) {
    try {
      check(new Prng(seed));
    } catch (error) {
      throw new Error(`KVCTL_TEST_SEED=${seed} repeats: ${(error as Error).message}`, { cause: error });
    }
  }
}

test('of 12,000 random histories whose writes are told apart, search and zones say the same', () => {
  const counts = { ok: 0, violation: 0 };
  forSeeds(12_000, (random) => {
    const shape: Shape = {
      ...{ operations: 5 + random.int(40), clients: 2 + random.int(6), reads: 0.3 + random.next() * 0.5 },
      ...{ unknown: random.next() * 0.4, wrong: random.next() < 0.5 ? 0 : random.next() * 0.3 },
    };
    const operations = randomHistory(shape, random);
    const zones = judgeZones(operations).verdict;
    const search = judgeLinearizability(operations).verdict;
    if (zones !== search) throw new Error(`the search says ${search}, the zones ${zones}: ${textOf(operations)}`);
    counts[search as 'ok' | 'violation'] += 1;
  });
  expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(2000);
});

test('a register that is one is linearizable, whatever its operations and however many are unknown', () => {
  forSeeds(200, (random) => {
    const operations = randomHistory({ operations: 400, clients: 8, reads: 0.5, cas: 0.2, deletes: 0.1, unknown: 0.1, values: 5 }, random);
    expect(judgeLinearizability(operations).verdict).toBe('ok');
  });
});

test('the order that is answered is one in which every answer is right', () => {
  forSeeds(500, (random) => {
    const operations = randomHistory({ operations: 40, clients: 5, reads: 0.4, cas: 0.3, deletes: 0.1, unknown: 0.2, values: 3 }, random);
    const found = judgeLinearizability(operations);
    if (found.verdict !== 'ok') throw new Error(`expected ok, got ${found.verdict}: ${textOf(operations)}`);
    const alone = found.order.map((each, i) => operation(each, 2 * i, each.outcome === 'info' ? null : 2 * i + 1));
    if (!bruteForceInOrder(alone)) throw new Error(`not an order: ${textOf(found.order)}`);
    const isTooLate = (later: Operation, i: number) => found.order.slice(0, i).some((earlier) => later.end < earlier.call);
    expect(found.order.findIndex(isTooLate), textOf(found.order)).toBe(-1);
  });
});

/** Checks whether the operations are valid in exactly this order. */
function bruteForceInOrder(operations: readonly Operation[]): boolean {
  let state = 0;
  for (const { f, outcome, value, from } of operations) {
    const isChanging = f !== 'read' && outcome !== 'fail' && (f !== 'cas' || outcome === 'ok' || state === from);
    if (f === 'read' && state !== value) return false;
    if (f === 'cas' && (outcome === 'ok') !== (state === from) && outcome !== 'info') return false;
    if (isChanging) state = value;
  }
  return true;
}

describe('with too little to decide', () => {
  const random = new Prng(1);
  const hard = randomHistory({ operations: 300, clients: 30, reads: 0.3, cas: 0.2, unknown: 0.3, wrong: 0.02, values: 3 }, random);

  test('steps, the answer is unknown', () => {
    expect(judgeLinearizability(hard, { maxSteps: 100 })).toEqual({ verdict: 'unknown', limit: 'steps', steps: 101 });
  });

  test('time, the answer is unknown, and asked for every 4,096 steps', () => {
    const long = randomHistory({ operations: 8000, clients: 3, reads: 0.5 }, random);
    let asked = 0;
    const shouldStop = () => ++asked > 1;
    expect(judgeLinearizability(long, { shouldStop })).toEqual({ verdict: 'unknown', limit: 'time', steps: 8192 });
  });
});

test('nothing at all is linearizable', () => {
  expect(judgeLinearizability([])).toEqual({ verdict: 'ok', order: [] });
  expect(judgeZones([])).toEqual({ verdict: 'ok' });
});

test('a violation names how far an order came, and what fits nowhere', () => {
  const [first, second, third] = [operation(write(1), 0, 1), operation(write(2), 2, 3), operation(read(1), 4, 5)];
  expect(judgeLinearizability([first, second, third], { shortcuts: false })).toEqual({
    verdict: 'violation',
    order: [first, second],
    blocked: third,
  });
});
