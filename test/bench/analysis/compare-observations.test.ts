import { expect, test } from 'vitest';
import { compareObservations } from '../../../src/bench/analysis/compare/observations.ts';
import type { Row } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { observationSentences } from '../../../src/bench/report/comparison.ts';
import { makeBench } from '../report/bench-fixture.ts';

const ROW = makeBench({ quorums: [1], writes: 20, readShare: 0.5 }).result.results[0]!;

type Figures = Partial<Row>;

function reads(requests: number, fails: number, stale: number): Figures {
  return { reads: { ...ROW.reads!, requests, successes: requests - fails, fails, stale } };
}

function lag(ms: number, hasGaps = false): Figures {
  return { lag: [{ node: 'n2', max_ms: ms, has_gaps: hasGaps }] };
}

test.each<[string, Figures[], Figures[], string]>([
  ['lost writes', [{ lost: 0 }], [{ lost: 21 }], 'Lost writes at quorum=1: 0 in a, ≥21 in b.'],
  ['losses that one run did not count', [{}], [{ lost: 21 }], 'Lost writes at quorum=1: not measured in a, ≥21 in b.'],
  [
    'a count after a late crash',
    [{ lost: 3, late_crash: { fault: 'kill n1', cause: 'network_ran', ms: 90 } }],
    [{ lost: 21 }],
    'Lost writes at quorum=1: ≥3 (?) in a, ≥21 in b.',
  ],
  ['failed reads', [reads(50, 0, 0)], [reads(50, 10, 0)], 'Failed reads at quorum=1: 0 % in a, 20 % in b.'],
  ['stale reads of a series', [reads(10, 0, 0)], [reads(10, 0, 10), reads(30, 0, 0)], 'Stale reads at quorum=1: 0 % in a, 25 % in b.'],
  ['equal shares of other counts', [reads(10, 0, 1)], [reads(100, 0, 10)], ''],
  ['nearly equal shares', [reads(1000, 0, 310)], [reads(1000, 0, 320)], ''],
  ['a smaller share', [reads(1000, 0, 310)], [reads(1000, 0, 200)], 'Stale reads at quorum=1: 31 % in a, 20 % in b.'],
  ['a greater lag', [lag(300)], [lag(2100, true)], 'Greatest lag at quorum=1: 300 ms in a, ≥2.10 s in b.'],
  ['nearly equal lags', [lag(1000)], [lag(1100)], ''],
  ['tiny lags', [lag(2)], [lag(20)], ''],
])('the remark of compare on %s', (_, a, b, sentence) => {
  const rowsWith = (runs: Figures[]): Row[] => runs.map((figures) => ({ ...ROW, ...figures }));
  expect(observationSentences(compareObservations(rowsWith(a), rowsWith(b))).join(' ')).toBe(sentence);
});
