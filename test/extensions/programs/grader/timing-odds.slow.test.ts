/**
 * Applies the judges of timed writes to thousands of simulated servers, correct and wrong ones, on an idle and on a busy machine. A
 * correct server must never fail, and every mistake must be found on an idle machine.
 */
import { describe, expect, test } from 'vitest';
import { judgeDelays, judgeSending } from '../../../../src/extensions/programs/grader/inference/arrival-order.ts';
import { judgeRange } from '../../../../src/extensions/programs/grader/inference/delay-range.ts';
import { diagnoseTiming } from '../../../../src/extensions/programs/grader/inference/quorum-timing.ts';
import type { TimedWrite } from '../../../../src/extensions/programs/grader/inference/timed-write.ts';
import type { Distribution } from '../../../../src/lib/distribution.ts';
import { Prng } from '../../../../src/lib/prng.ts';
import {
  BUSY,
  type Machine,
  type Mistake,
  measured,
  QUIET,
  type SimulatedServer,
  SLOW,
  SLOW_READS,
  timedWrite,
} from './simulated-server.ts';

/** About how long a read takes on each of these machines, in ms. */
const READ_MS = 2;
const OVERHEAD_MS = 12;
const uniform = (max: number): Distribution => ({ kind: 'uniform', min: 0, max });

/** Returns a function for each judge, with the kind of its verdict in each run. */
function verdicts(mistake: Mistake, machine: Machine, runs: number, max = 100) {
  const server = { mistake, followers: 5, delay: uniform(max), machine };
  const all = Array.from({ length: runs }, (_, seed) => measured(server, new Prng(seed).fork(mistake)));
  return {
    timing: () => all.map((writes) => diagnoseTiming(writes, READ_MS).kind),
    sending: () => all.map((writes) => judgeSending(writes).kind),
    delays: () => all.map((writes) => judgeDelays(writes).kind),
    range: () => all.map((writes) => judgeRange(writes, uniform(max), OVERHEAD_MS).kind),
  };
}

describe('a right server', () => {
  test.each([
    ['a quiet machine', QUIET, 60],
    ['a busy machine', BUSY, 60],
    ['a slow server', SLOW, 60],
    ['a server with slow reads', SLOW_READS, 60],
  ] as const)('on %s fails nothing', (_name, machine, runs) => {
    for (const max of [20, 100]) {
      const { timing, sending, delays, range } = verdicts('none', machine, runs / 2, max);
      const kinds = [...timing(), ...sending(), ...delays(), ...range()];
      expect(kinds.filter((kind) => !['at-quorum', 'together', 'own', 'in-range', 'unclear'].includes(kind))).toEqual([]);
    }
  });
});

test('without delays, a leader that waits for no follower never passes, however busy the machine is', () => {
  const machines: readonly Machine[] = [
    { pollMs: 25, messageMs: 12, stallShare: 0, stallMs: 1 },
    { pollMs: 25, messageMs: 12, stallShare: 0.4, stallMs: 40, isShared: true },
  ];
  const kinds = machines.flatMap((machine) =>
    Array.from({ length: 60 }, (_, seed) => {
      const server = { mistake: 'answers first', followers: 2, delay: uniform(0.001), machine } as const;
      const prng = new Prng(seed);
      const writes = Array.from({ length: 180 }, () => timedWrite(server, 1, prng));
      return diagnoseTiming(writes, 5).kind;
    }),
  );
  expect(kinds).not.toContain('at-quorum');
});

describe('a mistake is caught by its judge', () => {
  test.each([
    ['waits for all', 'timing', 'late'],
    ['waits for one more', 'timing', 'late'],
    ['waits in list order', 'timing', 'same-followers'],
    ['counts itself', 'timing', 'early'],
    ['acks before the delay', 'timing', 'early'],
    ['delays the ack', 'timing', 'slow-acks'],
    ['ignores the switch', 'timing', 'ignores-switch'],
    ['one by one', 'sending', 'one-by-one'],
    ['one by one, early return', 'sending', 'one-by-one'],
    ['shared delay', 'delays', 'shared'],
    ['fixed delays', 'delays', 'fixed'],
  ] as const)('%s: %s is %s', (mistake, judge, kind) => {
    expect(verdicts(mistake, QUIET, 15)[judge]()).toEqual(Array(15).fill(kind));
  });

  test('on a busy machine, only a leader that waits in the order of its list is said to wait for the same followers', () => {
    expect(verdicts('waits in list order', BUSY, 10, 150).timing()).toEqual(Array(10).fill('same-followers'));
    for (const mistake of ['fixed delays', 'one by one, early return', 'waits for all', 'answers late'] as const)
      expect(verdicts(mistake, BUSY, 10).timing(), mistake).not.toContain('same-followers');
  });

  test('one delay for all, or for each, is not taken for delays drawn again, however busy or slow the servers are', () => {
    for (const machine of [BUSY, SLOW, SLOW_READS]) {
      for (const mistake of ['shared delay', 'fixed delays'] as const) expect(verdicts(mistake, machine, 30).delays()).not.toContain('own');
    }
  });
});

// Most servers have a fixed quorum, so that all writes are made at the same one.
describe('with a quorum that cannot be set', () => {
  /** Returns in how many of 30 runs the leader is known to count no others than the first `watched` of its followers. */
  function known(mistake: Mistake, machine: Machine, quorum: number, watched: number): number {
    return Array.from({ length: 30 }, (_, seed) => {
      const prng = new Prng(seed).fork(`${mistake} ${quorum} ${watched}`);
      const server = { mistake, followers: 5, delay: uniform(100), machine };
      const writes = Array.from({ length: 60 }, () => timedWrite(server, quorum, prng));
      return diagnoseTiming(
        writes.map((write) => ({ ...write, arrivals: write.arrivals.slice(0, watched) })),
        READ_MS,
      ).countsNoOthers;
    }).filter((isKnown) => isKnown === true).length;
  }

  test('a right leader is never taken for one without other followers than the watched ones', () => {
    for (const machine of [BUSY, SLOW_READS])
      for (const watched of [1, 2, 3, 4])
        for (let quorum = 1; quorum <= watched; quorum++)
          expect(known('none', machine, quorum, watched), `${quorum} of ${watched}`).toBe(0);
  });

  test('if all are watched, that is seen, also of a leader that counts itself', () => {
    for (const mistake of ['none', 'counts itself'] as const)
      for (const quorum of [1, 3, 5]) expect(known(mistake, QUIET, quorum, 5)).toBe(30);
  });
});

const MACHINES: readonly Machine[] = [
  QUIET,
  BUSY,
  SLOW,
  SLOW_READS,
  { pollMs: 25, messageMs: 12, stallShare: 0.4, stallMs: 40, isShared: true },
];

/** Returns 20 measurements at a quorum that cannot be set. */
function runsAt(quorum: number, server: SimulatedServer): TimedWrite[][] {
  return Array.from({ length: 20 }, (_, seed) => {
    const prng = new Prng(seed).fork(server.mistake);
    return Array.from({ length: 60 }, () => timedWrite(server, quorum, prng));
  });
}

describe('with constant delays', () => {
  test.for([30, 150])('of %i ms, a leader that sends one by one never passes', (value) => {
    for (const machine of MACHINES) {
      const runs = runsAt(3, { mistake: 'one by one', followers: 3, delay: { kind: 'constant', value }, machine });
      const kinds = new Set(runs.map((writes) => judgeSending(writes).kind));
      expect(kinds, JSON.stringify(machine)).not.toContain('together');
      if (machine === QUIET) expect([...kinds]).toEqual(['same-order']);
    }
  });

  test.for([100, 600])('up to %i ms, a leader that sends to all at once never fails', (max) => {
    for (const machine of MACHINES)
      for (const writes of runsAt(1, { mistake: 'fixed delays', followers: 3, delay: uniform(max), machine })) {
        expect(judgeSending(writes).kind).not.toBe('one-by-one');
        expect(['at-quorum', 'unclear']).toContain(diagnoseTiming(writes, 2 * machine.messageMs).kind);
      }
  });

  test('kvctl does not say for how many followers a leader with an unknown quorum waits', () => {
    for (const writes of runsAt(4, { mistake: 'one by one', followers: 4, delay: { kind: 'constant', value: 300 }, machine: BUSY })) {
      const unknown = writes.map((write) => ({ ...write, quorum: null }));
      expect(diagnoseTiming(unknown, READ_MS)).toMatchObject({ kind: 'no-quorum', answersAt: null });
    }
  });
});

describe('lateness without a rule', () => {
  test('a leader that waits for random followers is late, and no number of followers is blamed', () => {
    const server = { mistake: 'waits for random followers', followers: 5, delay: uniform(600), machine: BUSY } as const;
    const atAll = Array.from({ length: 20 }, (_, seed) => measured(server, new Prng(seed), 40));
    for (const writes of [...runsAt(1, server), ...atAll])
      expect(diagnoseTiming(writes, READ_MS)).toMatchObject({ kind: 'late', waitsFor: 'unknown' });
  });

  test('a correct leader is never late, however busy the machine is', () => {
    for (const machine of MACHINES)
      for (const max of [5, 20, 150, 600])
        for (const writes of runsAt(1, { mistake: 'none', followers: 5, delay: uniform(max), machine }))
          expect(diagnoseTiming(writes, 2 * machine.messageMs).kind).not.toBe('late');
  });
});
