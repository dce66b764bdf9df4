/** Laws of the sentences about a figure, on random lines whose truth is known: chance is no difference, and a bound is not ranked. */
import { expect, test } from 'vitest';
import { type Measurement, NO_REQUESTS } from '../../../src/bench/analysis/metrics/measurement.ts';
import type { ReportedMetricName } from '../../../src/bench/analysis/metrics/reported-metrics.ts';
import { explainMetric } from '../../../src/bench/report/headline/comparisons.ts';
import { mean, meanInterval95 } from '../../../src/bench/stats/statistics.ts';
import { Prng } from '../../../src/lib/prng.ts';
import { FIRST_SEED } from '../../support/seeds.ts';

const COMPARISONS = 400;
const DIFFERENCE = / (?:rises|falls) from |, and .* at loss /;

/** Words the lines as the phases of a load, which begin with the events `1`, `2` and so on, or as the rows of a sweep of the loss. */
function textOf(name: ReportedMetricName, lines: readonly Measurement[], arrangement: 'phases' | 'rows' = 'phases'): string {
  const measurements = lines.map((line, index) => {
    const place = { step: 'a', swept: {}, events: null, afterMs: null };
    if (arrangement === 'rows') return { ...line, place: { ...place, swept: { loss: `${index}` } } };
    const events = Array.from({ length: index }, (_, earlier) => `${earlier + 1}`);
    return { ...line, place: { ...place, events }, event: events.at(-1) };
  });
  return explainMetric(name, { measurements, loads: [], isOneOfSeveral: false }).join(' ');
}

function randomOf(name: string) {
  const prng = new Prng(FIRST_SEED).fork(name);
  return {
    next: () => prng.next(),
    pick: <Item>(items: readonly Item[]): Item => items[prng.int(items.length)]!,
    hits: (trials: number, share: number): number => Array.from({ length: trials }).filter(() => prng.next() < share).length,
  };
}

type Random = ReturnType<typeof randomOf>;

const SIZES = [3, 5, 10, 20, 50, 200];

function latencyLine({ pick, next }: Random, scale: number): Measurement {
  const latencies = Array.from({ length: pick(SIZES) }, () => scale * next());
  return { ...NO_REQUESTS, quorum: 1, writes: latencies.length, mean_ms: mean(latencies), ci95_ms: meanInterval95(latencies) };
}

/** Each draws a line from a distribution with this share, or with latencies of up to a thousand times as many ms. */
const DRAWS: Readonly<Partial<Record<ReportedMetricName, (random: Random, share: number) => Measurement>>> = {
  stale: ({ pick, hits }, share) => {
    const reads = pick(SIZES);
    return { ...NO_REQUESTS, reads, reads_stale: hits(reads, share) };
  },
  failed: ({ pick, hits }, share) => {
    const writes = pick(SIZES);
    return { ...NO_REQUESTS, writes, failed: hits(writes, share) };
  },
  failedReads: ({ pick, hits }, share) => {
    const reads = pick(SIZES);
    return { ...NO_REQUESTS, reads, reads_failed: hits(reads, share) };
  },
  latency: (random, share) => latencyLine(random, 1000 * share),
};

const CASES = Object.entries(DRAWS).flatMap(([name, draw]) =>
  [2, 3, 8].map((lines) => ({ name: name as ReportedMetricName, draw, lines })),
);

test.each(CASES)('at most 1 in 20 comparisons of $name in $lines equal lines claims a difference', ({ name, draw, lines }) => {
  const random = randomOf(`${name} ${lines}`);
  for (const share of [0, 0.02, 0.14, 0.5]) {
    const drawLines = (): Measurement[] => Array.from({ length: lines }, () => draw(random, share));
    const claims = Array.from({ length: COMPARISONS }, drawLines).filter((drawn) =>
      DIFFERENCE.test(textOf(name, drawn) + textOf(name, drawn, 'rows')),
    );
    expect(claims.length, `at the share ${share}`).toBeLessThanOrEqual(COMPARISONS / 20);
  }
});

test.each([
  [[0, 5], [7, 50], '7 of 55 reads were stale.'],
  [[0, 5], [0, 50], 'No read was stale.'],
  [[0, 50], [15, 50], 'The percentage of stale reads rises from 0 % to 30 % after "1".'],
])('%j and %j stale reads: %s', (first, second, sentence) => {
  const lines = [first, second].map(([stale = 0, reads = 0]) => ({ ...NO_REQUESTS, reads, reads_stale: stale }));
  expect(textOf('stale', lines)).toBe(sentence);
});

test.each([
  ['phases', '2/100 44/100 0/100', 'rises from 2 % to 44 % after "1", and falls to 0 % after "2".'],
  ['phases', '0/100 52/100 50/100', 'rises from 0 % to 52 % after "1".'],
  ['phases', '0/100 52/100 50/100 0/100', 'rises from 0 % to 52 % after "1", and falls from 50 % to 0 % after "3".'],
  ['phases', '1/3 100/500 300/500', 'rises from 20 % to 60 % after "2".'],
  [
    'phases',
    '0/100 90/100 0/100 50/100 5/100',
    'rises from 0 % to 90 % after "1", falls to 0 % after "2", rises to 50 % after "3", and changes 1 more time.',
  ],
  ['rows', '0/100 30/100 90/100', 'rises from 0 % at loss 0 to 90 % at loss 2.'],
  ['rows', '0/100 52/100 50/100', 'is 0 % at loss 0, and 50 to 52 % at loss 1 and 2.'],
  ['rows', '40/100 80/100 0/100 0/100', 'is 40 % at loss 0, 80 % at loss 1, and 0 % at loss 2 and 3.'],
] as const)('in %s with the stale reads %s, the share %s', (arrangement, counts, course) => {
  const lines = counts.split(' ').map((text) => {
    const [stale = 0, reads = 0] = text.split('/').map(Number);
    return { ...NO_REQUESTS, reads, reads_stale: stale };
  });
  expect(textOf('stale', lines, arrangement).replace('2.0 %', '2 %')).toBe(`The percentage of stale reads ${course}`);
});

/** A line, and the least and the greatest value that it allows. */
interface Bounded {
  readonly line: Measurement;
  readonly least: number;
  readonly most: number;
}

const BOUNDED: Readonly<Partial<Record<ReportedMetricName, (random: Random) => Bounded>>> = {
  lag: ({ pick }) => {
    const least = pick([10, 60, 100, 300, 900]);
    const { more, ...marks } = pick([{ more: 0 }, { more: 0 }, { more: 100, poll_ms: 100 }, { more: Infinity, has_gaps: true }]);
    return { line: { ...NO_REQUESTS, lag: { node: 'n2', max_ms: least, has_gaps: false, ...marks } }, least, most: least + more };
  },
  stale: ({ pick }) => {
    const [least, unjudged] = [pick([0, 5, 30, 60]), pick([0, 0, 3, 40])];
    return { line: { ...NO_REQUESTS, reads: 100, reads_stale: least, reads_unjudged: unjudged }, least, most: least + unjudged };
  },
};

test.each(Object.entries(BOUNDED))('no sentence about %s contradicts a value that a bound allows', (name, draw) => {
  const random = randomOf(name);
  const verbs = new Set<string>();
  for (let round = 0; round < 2 * COMPARISONS; round++) {
    const all = Array.from({ length: random.pick([2, 3, 4]) }, () => draw(random));
    const arrangement = round % 2 === 0 ? 'phases' : 'rows';
    const lines = all.map(({ line }) => line);
    const text = textOf(name as ReportedMetricName, lines, arrangement);
    const account = `${text} ${JSON.stringify(all.map(({ least, most }) => [least, most]))}`;
    const ofPhases = [...text.matchAll(/(rises|falls) [^,]* after "(\d)"/g)].map(([, verb, to]) => [verb, Number(to) - 1, to]);
    const ofRows = [...text.matchAll(/(rises|falls) from .* at loss (\d) to .* at loss (\d)/g)].map(([, ...claim]) => claim);
    for (const [verb, from, to] of [...ofPhases, ...ofRows]) {
      verbs.add(`${verb} in ${arrangement}`);
      const [low, high] = verb === 'falls' ? [to, from] : [from, to];
      expect(all[Number(low)]!.most, account).toBeLessThan(all[Number(high)]!.least);
    }
    const hasBound = all.some(({ least, most }) => most > least);
    if (hasBound && !DIFFERENCE.test(text)) expect(account).toMatch(/^At least | reaches | is ≥/);
  }
  expect([...verbs].sort()).toEqual(['falls in phases', 'falls in rows', 'rises in phases', 'rises in rows']);
});
