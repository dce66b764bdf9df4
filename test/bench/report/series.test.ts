import { expect, test } from 'vitest';
import { poolRuns } from '../../../src/bench/analysis/pool-runs.ts';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { chartsOf, type ReportDocument } from '../../../src/bench/report/document.ts';
import { reportMarkdown, screenMarkdown } from '../../../src/bench/report/formats/markdown.ts';
import { seriesDocument } from '../../../src/bench/report/kinds/series.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import type { Lab } from './bench-fixture.ts';
import { dataOf } from './chart-checks.ts';
import { makeBenchRun, makeRun } from './run-fixture.ts';

/** Each run has these means at quorums 1 and 5. */
function seriesOf(means: readonly (readonly [number, number])[], labOfRun: (index: number) => Lab = () => ({})): ReportDocument {
  const results = means.map(([low, high], index) => {
    const override = ({ quorum }: Row): Partial<Row> => {
      const mean = quorum === 1 ? low : high;
      return { avg_latency_ms: mean, ci95_ms: [mean - 30, mean + 30] };
    };
    return makeBenchRun({ quorums: [1, 5], seed: index + 1, override, ...labOfRun(index) }).result;
  });
  return documentOfSeries(results);
}

function documentOfSeries(results: readonly RunResult[]): ReportDocument {
  return seriesDocument({
    pooled: poolRuns(results),
    plannedRuns: 3,
    verdict: 'ok',
    reason: '',
    environment: {},
    startedAt: '',
    command: 'kvctl bench',
  });
}

const MEANS = [
  [100, 800],
  [200, 810],
  [300, 820],
] as const;

test('a series has the mean of its runs with the interval of Student’s t, in its table, its headline and its one plot', () => {
  const document = seriesOf(MEANS);
  // The standard deviation is 100, and t is 4.303 for two degrees of freedom: 4.303 * 100 / √3 = 248.
  expect(screenMarkdown(document, false)).toMatch(/^\| 1 \| 200 \| 0 \| 448 \| 100 \| 300 \| .* \| 167 \|/m);
  expect(document.headline.text).toBe('The mean latency rises from 200 ms at quorum 1 to 810 ms at quorum 5.');
  const [plot, ...others] = chartsOf(document);
  expect(others).toEqual([]);
  const first = dataOf(plot!).filter(({ x, role }) => x === 1 && role !== 'minor');
  expect(first.map(({ role, y }) => `${role} ${Math.round(y!)}`)).toEqual(['main 200', 'run 100', 'run 200', 'run 300', 'model 167']);
  expect(first[0]?.high).toBeCloseTo(448.4, 0);
});

test('a rise that each of two runs shows is the headline, although their interval is wide', () => {
  expect(seriesOf(MEANS.slice(0, 2)).headline.text).toMatch(/^The mean latency rises/);
});

test('a series that shows no trend does not speak of one run', () => {
  const { text } = seriesOf([
    [100, 600],
    [900, 890],
  ]).headline;
  expect(text).toMatch(/^These runs do not show whether the mean latency changes .*: increase --runs\.$/);
});

test('the short delays of an interrupted load are not put down to chance', () => {
  const mentionsChance = (more: Partial<Row>): boolean => {
    const { input } = makeBenchRun({ quorums: [1, 2], override: () => ({ floor_ms: 50, ...more }) });
    return reportMarkdown(documentOf(input), true).includes('by chance');
  };
  expect(mentionsChance({})).toBe(true);
  expect(mentionsChance(reliabilityOf([{ code: 'interrupted' }]))).toBe(false);
});

test('the caption of a series says that a run is missing, and that a follower was down in another', () => {
  const { circumstances } = seriesOf(MEANS.slice(0, 2), (index) => ({ down: index === 0 ? [] : ['n6'] }));
  expect(circumstances).toEqual(expect.arrayContaining(['2 of 3 runs from seed 1', 'n6 down in some runs']));
});

test('the tables of a series of several sizes of a cluster name the followers, and not the quorum', () => {
  const each = (value: string): Lab => ({ followers: Number(value), quorums: [Number(value) / 2] });
  const results = [1, 2].map(
    (seed) => makeRun({ sweeps: [{ name: 'bench', parameter: 'followers', values: ['2', '4'], each, seed }] }).result,
  );
  const screen = screenMarkdown(documentOfSeries(results), false);
  expect(screen.match(/^\| (row|followers(=\d)?) \|/gm)).toEqual(['| followers |', '| row |', '| followers=2 |', '| followers=4 |']);
});
