/** A series is laid out as one run of its plan, and claims only what all its runs support. */
import { describe, expect, test } from 'vitest';
import { poolRuns } from '../../../src/bench/analysis/pool-runs.ts';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { conclude } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { concludeSeries } from '../../../src/bench/analysis/verdict/series.ts';
import { chartsOf, mainBlocks, type ReportDocument } from '../../../src/bench/report/document.ts';
import { seriesRows } from '../../../src/bench/report/exports/series-rows.ts';
import { reportMarkdown, screenMarkdown } from '../../../src/bench/report/formats/markdown.ts';
import { seriesDocument } from '../../../src/bench/report/kinds/series.ts';
import type { TitledTable } from '../../../src/bench/report/tables/table.ts';
import type { SweptLab } from './bench-fixture.ts';
import { dataOf } from './chart-checks.ts';
import { makeBenchRun, makeRun, quorumSweep, singleLoad, stepOf } from './run-fixture.ts';

const SMALL = { writes: 20, followers: 2, delay: '20-200' };

function scenario(seed: number, more: Partial<RunResult>, lab: Partial<SweptLab> = {}): RunResult {
  const { result } = makeRun({ sweeps: [quorumSweep({ name: 's', values: ['1', '2'], ...SMALL, seed, ...lab })], expectations: [] });
  const measured = { ...result, seed, ...more };
  return { ...measured, ...conclude(measured, { isInterrupted: false, error: null }, { failures: true, inconclusive: false }) };
}

function documentOf(results: readonly RunResult[]): ReportDocument {
  const { verdict, reason } = concludeSeries(
    results.map((result) => ({ result, exitCode: 0 })),
    { isInterrupted: false, error: null },
  );
  const input = { pooled: poolRuns(results), plannedRuns: results.length, verdict, reason, environment: {}, startedAt: '', command: '' };
  return seriesDocument(
    input,
    results.map((_, index) => ({ folder: `${index + 1}`, href: `${index + 1}/report.html` })),
  );
}

function tablesOf(document: ReportDocument): TitledTable[] {
  return [...mainBlocks(document), ...document.sections.flatMap(({ blocks }) => blocks)].filter((block) => block.kind === 'table');
}

/** Returns the headings and the rows of the first table. */
function cellsOf(document: ReportDocument): string[] {
  const { columns, rows } = tablesOf(document)[0]!.table;
  return [columns.map(({ heading }) => heading), ...rows].map((cells) => cells.join(' | '));
}

/** Returns a run that loses these writes at quorum 1. */
function losing(lost: number, seed: number, isExact = true): RunResult {
  const none = { lost: 0, is_exact: true };
  const override = ({ quorum }: Row): Partial<Row> => {
    const own = quorum === 1 ? { lost, is_exact: isExact } : none;
    return { lost: own.lost, lost_unprotected: own.lost, lost_writes: { own, later: none, of_earlier_rows: none } };
  };
  return scenario(seed, { metrics: ['lost'], lost_writes: { acknowledged: 40, lost, is_exact: isExact, after: [] } }, { override });
}

test('the first metric has its interval and its extreme runs, and no end that it cannot reach', () => {
  const document = documentOf([20, 2, 17].map((lost, seed) => losing(lost, seed)));
  // The interval of Student's t is -11 to 37, but a row has only 20 writes.
  expect(cellsOf(document)).toEqual([
    'quorum | lost | 95 % from | 95 % to | lowest run | highest run',
    '1 | 13 | 0 | 20 | 2 | 20',
    '2 | 0 | 0 | 0 | 0 | 0',
  ]);
  expect(document.headline).toMatchObject({
    text: 'Acknowledged writes were lost in 3 of 3 runs, 39 in all.',
    reason: 'Lost writes: 13 at quorum 1, none at quorum 2.',
  });
  const [chart] = chartsOf(document);
  const points = dataOf(chart!).filter(({ x }) => x === 1);
  expect([chart!.name, points.map(({ role, y, high }) => [role, y, high])]).toEqual([
    'lost-vs-quorum',
    [
      ['main', 13, 20],
      ['run', 20, undefined],
      ['run', 2, undefined],
      ['run', 17, undefined],
    ],
  ]);
  expect(reportMarkdown(document, true)).not.toContain('±');
});

test('the table, the headline and the CSV file count the writes that a later step has lost', () => {
  const runs = [8, 12].map((lost, seed) => {
    const none = { lost: 0, is_exact: true };
    const losses = { lost, lost_unprotected: lost, lost_writes: { own: none, later: { lost, is_exact: true }, of_earlier_rows: none } };
    const { result } = makeRun({ sweeps: [singleLoad('w', { ...SMALL, values: ['1'], seed, override: () => losses })], expectations: [] });
    return { ...result, seed, lost_writes: { acknowledged: 20, lost, is_exact: true, after: [] } };
  });
  const named = runs.map((run) => ({ ...run, metrics: ['lost'] }));
  expect(cellsOf(documentOf(named))).toEqual(['load | lost | 95 % from | 95 % to | lowest run | highest run', 'w | 10 | 0 | 20 | 8 | 12']);
  expect(documentOf(named).headline.reason).toBe('Lost writes: 10.');
  expect(cellsOf(documentOf(runs))).toEqual([expect.stringMatching(/^load \| lost \| mean /), expect.stringMatching(/^w \| 10 \| /)]);
  expect(seriesRows(poolRuns(named))).toMatchObject([{ lost: 20, lost_pooled: 10, lower_bounds: '' }]);
});

test('the headline names the writes that a step after a sweep has lost, because no row counts them', () => {
  const runs = [8, 12].map((lost, seed) => {
    const none = { lost: 0, is_exact: true };
    const override = ({ quorum }: Row): Partial<Row> => {
      const later = quorum === 2 ? { lost, is_exact: true } : none;
      return { lost: later.lost, lost_unprotected: later.lost, lost_writes: { own: none, later, of_earlier_rows: none } };
    };
    return scenario(seed, { metrics: ['lost'], lost_writes: { acknowledged: 40, lost, is_exact: true, after: [] } }, { override });
  });
  expect(documentOf(runs).headline).toMatchObject({
    text: 'Acknowledged writes were lost in 2 of 2 runs, 20 in all.',
    reason: 'Lost after the sweep, and counted in none of its rows: 20. Lost writes: none at quorums 1 and 2.',
  });
});

test('only the last row of a split load has the values of its end, and it can lose the writes of all rows', () => {
  const runs = [30, 39].map((lost, seed) => {
    const run = losing(lost, seed);
    const [first, last] = run.sweeps[0]!.results as [Row, Row];
    const { lost: _, lost_writes: losses, ...uncounted } = first;
    const results = [uncounted, { ...last, lost, lost_writes: losses! }].map((row) => ({ ...row, load: { ...row.load, name: 's' } }));
    const parity = run.parity.filter(({ step }) => step === last.row).map((each) => ({ ...each, step: 's' }));
    return { ...run, metrics: ['lost', 'level'], parity, sweeps: [{ ...run.sweeps[0]!, is_split: true, results }] };
  });
  const document = documentOf(runs);
  expect(cellsOf(document).slice(1)).toEqual([
    expect.stringMatching(/^s quorum=1 \| 1( \| -){6}$/),
    expect.stringMatching(/^s quorum=2 \| 2 \| 34\.5 \| 0 \| 40 \| 30 \| 39 \| \d$/),
  ]);
  expect(document.headline.reason).toBe('Lost writes: 34.5 in "s quorum=2".');
  expect(seriesRows(poolRuns(runs)).map(({ followers }) => followers)).toEqual([null, 2]);
});

test('one lost write in many runs does not appear as 0, and the bound of one run stays', () => {
  const clean = losing(0, 1);
  const document = documentOf([losing(1, 0, false), ...Array<RunResult>(249).fill(clean)]);
  expect(cellsOf(document)[1]).toMatch(/^1 \| ≥0\.004 \| /);
  expect(document.headline.text).toBe('Acknowledged writes were lost in 1 of 250 runs, at least 1 in all.');
  expect(documentOf([clean, losing(0, 2, false)]).headline.text).toBe('1 of 2 runs does not show whether writes were lost.');
});

test('a percentage ends at 100 %, and an extreme has no interval', () => {
  const runsWith = (metric: string): RunResult[] =>
    [0.5, 1].map((share, seed) => scenario(seed, { metrics: [metric] }, { failShare: () => share }));
  expect(cellsOf(documentOf(runsWith('failed_share')))[1]).toMatch(/^1 \| \d+ % \| 0 % \| 100 % \| \d+ % \| 100 %$/);
  expect(cellsOf(documentOf([1, 2].map((seed) => scenario(seed, { metrics: ['max'] }))))[0]).toBe(
    'quorum | max | lowest run | highest run',
  );
});

test('the table says how many runs have a value that others lack', () => {
  const runs = [0, 1, 0].map((share, seed) =>
    scenario(seed, { metrics: ['mean', 'p95'] }, { failShare: (quorum) => (quorum === 2 ? share : 0) }),
  );
  expect(tablesOf(documentOf(runs))[0]!.table.notes).toContain('Only 2 of 3 runs have "mean" and "p95" at s quorum=2.');
});

describe('the expectations', () => {
  const judged = (means: readonly number[]): RunResult[] =>
    means.map((got, seed) => {
      const expectations = [
        { step: 's quorum=1', threshold: 'mean<100', got, is_met: got < 100 },
        ...[1, 2].map((quorum) => ({ step: `s quorum=${quorum}`, threshold: 'failed==0', got: 0, is_met: true })),
      ];
      return scenario(seed, { expectations, shows: 'It is fast.' }, { override: () => reliabilityOf([]) });
    });
  const linesOf = (document: ReportDocument): string[] =>
    mainBlocks(document).flatMap((block) => (block.kind === 'list' && block.isClosing ? block.lines.map(({ text }) => text) : []));

  test('say in how many runs each was missed, and the claim is left out then', () => {
    const document = documentOf(judged([120, 80, 110]));
    expect(linesOf(document)).toEqual(['✗ mean<100 (s quorum=1: missed in 2 of 3 runs, got 110 ms to 120 ms)', '✓ failed==0 (2 rows)']);
    expect([document.headline.text, document.verdict?.text]).toEqual([
      'Expectation not met in 2 of 3 runs: mean<100.',
      'not as expected: 1 of 2 expectations is not met',
    ]);
    expect(reportMarkdown(document, false)).not.toContain('It is fast.');
  });

  test('keep the bound of a run between the lowest and the highest', () => {
    const runs = [2, 5, 9].map((got, seed) => {
      const outcome = { step: 's quorum=1', threshold: 'lost==0', got, is_met: false, ...(got === 5 && { bound: 'lower' as const }) };
      return scenario(seed, { expectations: [outcome] });
    });
    expect(linesOf(documentOf(runs))).toEqual(['✗ lost==0 (s quorum=1: missed in 3 of 3 runs, got 2 to 9 or ≥5)']);
  });

  test('say if a run has not judged them', () => {
    const [whole, cut] = judged([90, 80]) as [RunResult, RunResult];
    expect(linesOf(documentOf([whole, { ...cut, verdict: 'interrupted', expectations: [] }]))).toEqual([
      '✓ mean<100 (s quorum=1: got 90.0 ms, judged in 1 of 2 runs)',
      '✓ failed==0 (2 rows, judged in 1 of 2 runs)',
    ]);
  });

  test.each(['5000>mean', '-1<mean', '2*2500>mean'])('have the unit and the mark of the metric in `%s`', (threshold) => {
    const expectations = [{ step: 's quorum=1', threshold, got: 80, is_met: true }];
    const run = scenario(1, { expectations }, { override: () => reliabilityOf([{ code: 'machine_busy' }]) });
    expect(linesOf(documentOf([run, run]))).toEqual([expect.stringContaining('got 80.0 ms (?)')]);
  });

  test('are followed by the claim if every run has passed', () => {
    const document = documentOf(judged([90, 80]));
    expect([linesOf(document)[0], document.headline.text, document.verdict?.text]).toEqual([
      '✓ mean<100 (s quorum=1: got 80.0 ms to 90.0 ms)',
      'It is fast.',
      'ok: every run passed',
    ]);
  });
});

test('a series without a load has its expectations, its verdict and the links', () => {
  const expectations = [{ step: 'put', threshold: 'answer==ok', got: 'ok', is_met: true }];
  const runs = [1, 2].map((seed) => scenario(seed, { sweeps: [], parity: [], steps: [stepOf('put', 'put', 0, 1)], expectations }));
  const document = documentOf(runs);
  expect([tablesOf(document), chartsOf(document)]).toEqual([[], []]);
  expect(reportMarkdown(document, false)).toMatch(
    /✓ 1 step got the expected response.*ok: every run passed.*\[Run 2, seed 2: ok]\(2\/report\.html\)/s,
  );
});

test('a matrix has only the pooled values', () => {
  const grid = (seed: number): RunResult => {
    const sweeps = ['50', '100'].map((delay) => quorumSweep({ name: `s delay=${delay}`, values: ['1', '2'], ...SMALL, delay, seed }));
    const { result } = makeRun({ sweeps, expectations: [] });
    const crossed = result.sweeps.map((sweep) => ({
      ...sweep,
      step: 's',
      sweep: { ...sweep.sweep, fixed: { delay: sweep.name.slice(8) } },
    }));
    return { ...result, sweeps: crossed, metrics: ['mean'] };
  };
  const [matrix, ...others] = tablesOf(documentOf([1, 2].map(grid)))[0]!.matrices!.inTerminal;
  expect([matrix!.table.rows.map(({ length }) => length), others]).toEqual([[3, 3], []]);
});

test('a benchmark with reads keeps its charts of the reads and the lag', () => {
  const override = (row: Row): Partial<Row> => ({ reads: { ...row.reads!, stale: 2 }, lag: [{ node: 'n2', max_ms: 80, has_gaps: false }] });
  const runs = [1, 2].map((seed) => makeBenchRun({ ...SMALL, quorums: [1], readShare: 0.5, seed, override }).result);
  const names = ['latency', 'reads_mean', 'reads_stale_share', 'lag_max'].map((name) => `${name}-vs-quorum`);
  expect(chartsOf(documentOf(runs)).map(({ name }) => name)).toEqual(names);
});

test('the CSV file keeps its sums, and each named metric appends three columns', () => {
  const [row] = seriesRows(poolRuns([20, 2, 17].map((lost, seed) => losing(lost, seed))));
  expect(row).toMatchObject({ requests: 60, lost: 39 });
  expect(Object.entries(row!).slice(-3)).toEqual([
    ['lost_pooled', 13],
    ['lost_low', 0],
    ['lost_high', 20],
  ]);
  const [bounded] = seriesRows(poolRuns([losing(3, 0, false), losing(4, 1)]));
  expect(bounded?.lower_bounds).toBe('lost lost_pooled lost_low lost_high');
});

describe('the order of the runs changes no table and no headline', () => {
  /** Each run has something that the others lack. */
  const LABS: readonly Partial<SweptLab>[] = [
    { override: () => ({ ...reliabilityOf([{ code: 'machine_busy' }]), is_ramp_down: true, may_be_away: 0 }) },
    { failShare: (quorum) => (quorum === 2 ? 1 : 0.2), override: () => ({ lag: [{ node: 'n2', max_ms: 80, has_gaps: true }] }) },
    {
      down: ['n3'],
      override: ({ load }) => ({ ...reliabilityOf([{ code: 'network_changed' }]), lost: 3, load: { ...load, has_new_leader: true } }),
    },
  ];
  const ORDERS = [
    [0, 2, 1],
    [1, 0, 2],
    [1, 2, 0],
    [2, 0, 1],
    [2, 1, 0],
  ];
  const withLoads = (seed: number, lab: Partial<SweptLab>): RunResult => {
    const shared = { ...SMALL, seed, readShare: 0.3, ...lab };
    return {
      ...makeRun({ sweeps: [quorumSweep({ name: 's', values: ['1', '2'], ...shared }), singleLoad('one', { ...shared, values: ['1'] })] })
        .result,
      seed,
    };
  };

  test.each<[string, (lab: Partial<SweptLab>, seed: number) => RunResult]>([
    ['a benchmark', (lab, seed) => ({ ...makeBenchRun({ ...SMALL, quorums: [1, 2], readShare: 0.3, seed, ...lab }).result, seed })],
    ['a scenario', (lab, seed) => withLoads(seed, lab)],
    [
      'a scenario with `metrics`',
      (lab, seed) => ({ ...withLoads(seed, lab), metrics: ['gap', 'lost', 'lag_max', 'rate', 'parity_at_last_ack'] }),
    ],
  ])('of %s', (_, make) => {
    const runs = LABS.map(make);
    const shown = (results: readonly RunResult[]): unknown => {
      const document = documentOf(results);
      return [screenMarkdown({ ...document, verdict: null }, true), document.title, document.circumstances];
    };
    const first = shown(runs);
    for (const order of ORDERS) expect(shown(order.map((index) => runs[index]!)), `${order}`).toEqual(first);
  });
});
