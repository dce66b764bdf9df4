/** Leaders that send their writes in each usual way, simulated write by write, are told apart by the mean latencies of a few quorums. */
import { expect, test } from 'vitest';
import { sendingOf, type Way } from '../../../src/bench/measure/sending.ts';
import type { Distribution } from '../../../src/lib/distribution.ts';
import { Prng } from '../../../src/lib/prng.ts';

const FOLLOWERS = 5;
const IN_FLIGHT = 10;
const WRITES = 100;
const SEEDS = 40;
const LONGEST_MS = 1_000;
const DELAYS: readonly Distribution[] = Array.from({ length: FOLLOWERS }, () => ({ kind: 'uniform', min: 0, max: LONGEST_MS }));

/** How long one write waits, from the delays that its followers drew. */
const WAITS: Readonly<Record<Way, (delays: readonly number[], quorum: number) => number>> = {
  quorum: (delays, quorum) => delays.toSorted((a, b) => a - b)[quorum - 1] as number,
  'one fewer': (delays, quorum) => delays.toSorted((a, b) => a - b)[quorum - 2] ?? 0,
  all: (delays) => Math.max(...delays),
  none: () => 0,
  'in turn': (delays, quorum) => delays.slice(0, quorum).reduce((sum, delay) => sum + delay, 0),
  'all in turn': (delays) => delays.reduce((sum, delay) => sum + delay, 0),
};

function meansOf(way: Way, quorums: readonly number[], costMs: number, prng: Prng) {
  return quorums.map((quorum) => {
    const writes = Array.from(
      { length: WRITES },
      () =>
        WAITS[way](
          Array.from(DELAYS, () => LONGEST_MS * prng.next()),
          quorum,
        ) + costMs,
    );
    return { quorum, meanMs: writes.reduce((sum, ms) => sum + ms, 0) / WRITES };
  });
}

const cases = (Object.keys(WAITS) as Way[]).flatMap((way) =>
  [1, IN_FLIGHT]
    .filter((factor) => factor === 1 || way !== 'none')
    .map((factor) => [way, factor > 1 ? 'one write at a time' : 'all at once', factor] as const),
);

test.each(cases)('a leader that waits like "%s", and handles %s', (way, _how, factor) => {
  const found = Array.from({ length: SEEDS }, (_, seed) => {
    const means = meansOf(way, [1, 3, 5], (seed % 3) * 25, new Prng(seed));
    return sendingOf(
      means.map(({ quorum, meanMs }) => ({ quorum, meanMs: factor * meanMs })),
      DELAYS,
      IN_FLIGHT,
    );
  });
  const known = found.filter((sending) => sending !== null);
  expect(known.length).toBeGreaterThan(0.9 * SEEDS);
  expect(new Set(known.map(({ way: seen, isQueued }) => `${seen} ${isQueued}`))).toEqual(new Set([`${way} ${factor > 1}`]));
});

test('latencies that two ways explain equally well name neither', () => {
  // With twenty followers, waiting for one more adds only a tenth of the mean delay.
  const many = Array.from({ length: 20 }, () => DELAYS[0] as Distribution);
  const means = [1, 3, 5].map((quorum) => ({ quorum, meanMs: (LONGEST_MS * quorum) / 21 }));
  expect(sendingOf(means, many, 1)).toBeNull();
});

test('too few quorums, or a program that takes much time itself, tell nothing', () => {
  const means = meansOf('in turn', [1, 2, 3], 0, new Prng(1));
  expect(sendingOf(means, DELAYS, IN_FLIGHT)).not.toBeNull();
  expect(sendingOf(means.slice(1), DELAYS, IN_FLIGHT)).toBeNull();
  expect(sendingOf(meansOf('quorum', [1, 2, 3], LONGEST_MS / 2, new Prng(1)), DELAYS, IN_FLIGHT)).toBeNull();
});
