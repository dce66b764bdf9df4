/** Leaders that send their writes in each usual way are simulated write by write, on idle and on busy machines. */
import { expect, test } from 'vitest';
import { type FanOutEvidence, type FanOutStrategy, inferFanOut } from '../../../../src/extensions/programs/analysis/infer-fan-out.ts';
import type { Distribution } from '../../../../src/lib/distribution.ts';
import { Prng } from '../../../../src/lib/prng.ts';

const FOLLOWERS = ['f1', 'f2', 'f3', 'f4', 'f5'];
const IN_FLIGHT = 10;
const WRITES = 100;
const SINGLE_WRITES = 12;
const SEEDS = 40;
const LONGEST_MS = 1_000;
const DELAYS: readonly Distribution[] = FOLLOWERS.map(() => ({ kind: 'uniform', min: 0, max: LONGEST_MS }));
const ALL_QUORUMS = [1, 2, 3, 4, 5];

/** When each follower has a write, from the delays that were drawn, and how many of them the leader waits for. */
interface Leader {
  readonly arrivals: (delays: readonly number[]) => readonly number[];
  readonly waitsFor: (quorum: number) => number;
  /** True if it waits for the first ones of its list, and not for the fastest. */
  readonly isInListOrder?: boolean;
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const atOnce: Leader['arrivals'] = (delays) => delays;
const inTurn: Leader['arrivals'] = (delays) => delays.map((_, index) => sum(delays.slice(0, index + 1)));
const LEADERS: Readonly<Record<FanOutStrategy, Leader>> = {
  quorum: { arrivals: atOnce, waitsFor: (quorum) => quorum },
  'one fewer': { arrivals: atOnce, waitsFor: (quorum) => quorum - 1 },
  all: { arrivals: atOnce, waitsFor: () => FOLLOWERS.length },
  none: { arrivals: atOnce, waitsFor: () => 0 },
  'same followers': { arrivals: atOnce, waitsFor: (quorum) => quorum, isInListOrder: true },
  'one first': { arrivals: ([first = 0, ...others]) => [first, ...others.map((ms) => first + ms)], waitsFor: (quorum) => quorum },
  'in turn': { arrivals: inTurn, waitsFor: (quorum) => quorum },
  'all in turn': { arrivals: inTurn, waitsFor: () => FOLLOWERS.length },
};

interface Circumstances {
  readonly quorums?: readonly number[];
  /** What the machine adds to each write of a quorum. */
  readonly costMs?: (quorum: number) => number;
  /** The mean latency of a load, from that of a single client. */
  readonly underLoad?: (singleMs: number) => number;
  readonly isBusy?: boolean;
}

function simulate(leader: Leader, prng: Prng, circumstances: Circumstances = {}): FanOutEvidence {
  const { quorums = ALL_QUORUMS, costMs = () => 5, underLoad = (ms) => ms, isBusy = false } = circumstances;
  const write = (quorum: number) => {
    const arrivals = leader.arrivals(FOLLOWERS.map(() => LONGEST_MS * prng.next()));
    const counted = leader.isInListOrder ? arrivals.slice(0, quorum) : arrivals;
    const latencyMs = (counted.toSorted((a, b) => a - b)[leader.waitsFor(quorum) - 1] ?? 0) + costMs(quorum);
    return { ok: true, latency_ms: latencyMs, stored_on: FOLLOWERS.filter((_, index) => (arrivals[index] as number) <= latencyMs) };
  };
  const means = quorums.map((quorum) => {
    const latencies = Array.from({ length: WRITES }, () => write(quorum).latency_ms);
    return { quorum, meanMs: underLoad(sum(latencies) / WRITES), isBusy };
  });
  const [first = 1] = quorums;
  const single = { quorum: first, writes: Array.from({ length: SINGLE_WRITES }, () => write(first)) };
  return { means, delays: DELAYS, inFlight: IN_FLIGHT, single };
}

/** Returns the names that were given in all seeds, and the share of the seeds that gave one. */
function namesOf(evidenceOf: (prng: Prng, seed: number) => FanOutEvidence): { readonly names: string[]; readonly share: number } {
  const found = Array.from({ length: SEEDS }, (_, seed) => inferFanOut(evidenceOf(new Prng(seed), seed))).filter((each) => each !== null);
  return { names: [...new Set(found.map(({ way, isQueued }) => `${way}${isQueued ? ', queued' : ''}`))], share: found.length / SEEDS };
}

const WAYS = Object.keys(LEADERS) as FanOutStrategy[];

test.each(WAYS)('the way "%s" is named on an idle machine, from three quorums', (way) => {
  const { names, share } = namesOf((prng, seed) => simulate(LEADERS[way], prng, { quorums: [1, 3, 5], costMs: () => 1 + (seed % 3) * 25 }));
  expect(names).toEqual([way]);
  expect(share).toBeGreaterThan(0.9);
});

test.each(WAYS.filter((way) => way !== 'none'))('the way "%s" is named if the leader handles one write at a time', (way) => {
  const { names, share } = namesOf((prng) => simulate(LEADERS[way], prng, { underLoad: (ms) => IN_FLIGHT * ms }));
  expect(names).toEqual([`${way}, queued`]);
  expect(share).toBeGreaterThan(0.9);
});

test.each(['quorum', 'all', 'one first', 'in turn'] as const)('the way "%s" is named if a busy machine adds up to 250 ms', (way) => {
  const { names, share } = namesOf((prng) => {
    const costs = ALL_QUORUMS.map(() => 250 * prng.next());
    return simulate(LEADERS[way], prng, { costMs: (quorum) => costs[quorum - 1] as number, isBusy: true });
  });
  expect(names).toEqual([way]);
  expect(share).toBeGreaterThan(0.8);
});

test('a single load that a busy machine slows down by seconds does not hide the way', () => {
  const costMs = (quorum: number): number => (quorum === 3 ? 2_000 : 5);
  expect(inferFanOut(simulate(LEADERS.all, new Prng(1), { costMs, isBusy: true }))).toEqual({ way: 'all', isQueued: false });
  expect(inferFanOut(simulate(LEADERS.all, new Prng(1), { costMs }))).toBeNull();
});

test('a correct leader is never given a fault, whatever a busy machine adds to its loads', () => {
  const { names } = namesOf((prng, seed) => {
    const extras = [() => 400, (ms: number) => 850 - ms, () => 1_000 * prng.next()];
    return simulate(LEADERS.quorum, prng, { underLoad: (ms) => ms + (extras[seed % 3]?.(ms) as number), isBusy: true });
  });
  expect(names.filter((name) => name !== 'quorum')).toEqual([]);
});

test('a leader with ten threads for its messages has the latencies of another way, which its single writes contradict', () => {
  const evidence = simulate(LEADERS.quorum, new Prng(1), { underLoad: () => 2_500 });
  expect(inferFanOut({ ...evidence, single: null })?.way).toBe('all in turn');
  expect(inferFanOut(evidence)).toBeNull();
});

test('a leader that ignores the delays is not said to respond too early', () => {
  expect(inferFanOut(simulate({ ...LEADERS.quorum, arrivals: (delays) => delays.map(() => 0) }, new Prng(1)))).toBeNull();
});

test('latencies that two ways explain equally well name neither', () => {
  // With twenty followers, waiting for one more adds only a tenth of the mean delay.
  const delays = Array.from({ length: 20 }, () => DELAYS[0] as Distribution);
  const means = [1, 3, 5].map((quorum) => ({ quorum, meanMs: (LONGEST_MS * quorum) / 21, isBusy: false }));
  expect(inferFanOut({ means, delays, inFlight: 1, single: null })).toBeNull();
});

test('too few quorums, or a program that takes much time itself, name no way', () => {
  expect(inferFanOut(simulate(LEADERS['in turn'], new Prng(1), { quorums: [1, 2, 3] }))).not.toBeNull();
  expect(inferFanOut(simulate(LEADERS['in turn'], new Prng(1), { quorums: [1, 2] }))).toBeNull();
  expect(inferFanOut(simulate(LEADERS.quorum, new Prng(1), { quorums: [1, 2, 3], costMs: () => LONGEST_MS / 2 }))).toBeNull();
});
