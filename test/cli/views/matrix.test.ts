/** A sweep of two parameters is a matrix. */
import { expect, test } from 'vitest';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { reportMarkdown, screenMarkdown } from '../../../src/bench/report/formats/markdown.ts';
import { reportPage } from '../../../src/bench/report/formats/page.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { makeRun, makeStale, quorumSweep, singleLoad } from '../../bench/report/run-fixture.ts';
import { printed } from './printed-run.ts';

const SMALL = { followers: 3, writes: 10 };

/** Sweeps two delays and three quorums. With the longer delay, all writes at quorum 3 fail. */
function grid(more: Partial<RunResult> = {}, { hasOtherLoad = false, override = (_: Row): Partial<Row> => ({}) } = {}) {
  const lines = ['100', '200'].map((delay) => {
    const failShare = (quorum: number): number => Number(delay === '200' && quorum === 3);
    return quorumSweep({ ...SMALL, name: `grid delay=${delay}`, values: ['1', '2', '3'], delay, failShare, override });
  });
  const { input, result } = makeRun({ expectations: [], sweeps: [...lines, ...(hasOtherLoad ? [singleLoad('one', SMALL)] : [])] });
  const sweeps = result.sweeps.map((each) =>
    each.step === 'grid' ? { ...each, sweep: { ...each.sweep, fixed: { delay: each.name.slice(-3) } } } : each,
  );
  return { ...input, result: { ...result, sweeps, ...more } };
}

function staleGrid(more: Partial<RunResult> = {}) {
  const staleReads = [1, 2].flatMap((quorum) =>
    [1, 2].map((readQuorum) => {
      const { stale } = makeStale({ name: `reads quorum=${quorum} read_quorum=${readQuorum}`, quorum, afterMs: [0] });
      const points = stale.points.map((point) => ({ ...point, share: (5 - 2 * quorum - readQuorum + 1) / 4 }));
      return { ...stale, read_quorum: readQuorum, points };
    }),
  );
  const { input, result } = makeRun({ expectations: [], sweeps: [], staleReads });
  return { ...input, result: { ...result, ...more } };
}

function lostIn(own: number, isExact = true, later = 0): Partial<Row> {
  const none = { lost: 0, is_exact: true };
  return { lost: own, lost_writes: { own: { lost: own, is_exact: isExact }, later: { ...none, lost: later }, of_earlier_rows: none } };
}

const titlesIn = (text: string): string[] => text.split('\n\n').map((block) => /^[^:\n]*/.exec(block)![0]);

test('without `metrics`, the terminal has the mean, the failures, one line of parity, and the range', () => {
  expect(printed(grid().result, 'table', 80)).toMatchInlineSnapshot(`
    "Mean latency of a write in ms: 10 writes per load, 10 at a time, on 10 keys, 3
    followers, sqlite
              quorum
    delay ms    1    2    3
         100  102  102  102
         200  202  202    -

    Failed writes
              quorum
    delay ms  1  2   3
         100  0  0   0
         200  0  0  10
    Writes failed with quorum_not_met: they were not acknowledged, but may have been
    stored.

    Parity: all followers matched the leader after each load.

    Mean latency of a write: between 102 ms and 202 ms.
    10 writes failed in 1 of 6 rows.
    report   /runs/x/report.html
    "
  `);
});

test('a stale-reads step has its quorums as lines, and its read quorums as columns', () => {
  expect(printed(staleGrid().result, 'table', 80)).toMatchInlineSnapshot(`
    "Stale reads 0 ms after the acknowledgement: 5 followers, delay 0-400 ms
            read quorum
    quorum     1     2
         1  75 %  50 %
         2  25 %   0 %

    Stale reads: between 0 % and 75 %.
    report   /runs/x/report.html
    "
  `);
});

test('the title of a stale-reads step without a matrix does not place its failed writes at the followers', () => {
  const { result } = staleGrid({ metrics: ['failed'] });
  const text = printed({ ...result, stale_reads: result.stale_reads.slice(0, 1) }, 'table', 80);
  expect(text).toMatch(/^Failed writes: each write is followed by reads at followers$/m);
});

test.each([
  [['failed'], ['Failed writes']],
  [['failed_share'], ['Failed writes']],
  [
    ['rate', 'p95', 'p(95)'],
    ['Failed writes', 'Throughput in writes/s', 'p95 latency of a write in ms'],
  ],
])('the metrics %j get the matrices %j', (metrics, titles) => {
  expect(titlesIn(printed(grid({ metrics }).result, 'table', 80)).slice(0, -1)).toEqual(titles);
});

test('cells keep their marks, which one note explains', () => {
  const override = ({ quorum }: Row): Partial<Row> => reliabilityOf(quorum === 1 ? [{ code: 'machine_busy' }] : []);
  const text = printed(grid({ metrics: ['p99', 'p95'] }, { override }).result, 'table', 200);
  expect(text).toMatch(/^ +100 +\d+\*\? +\d+\* +\d+\*$/m);
  expect(text.match(/^[*?] /gm)).toEqual(['? ', '* ']);
});

test('the list stays with --wide, in Markdown and in a narrow terminal, and follows the matrices of the report', () => {
  const input = grid({ metrics: ['gap'] });
  const formsIn = (text: string, matrix: RegExp, list: RegExp): string[] =>
    Object.entries({ matrix: text.search(matrix), list: text.search(list) })
      .filter(([, position]) => position >= 0)
      .sort(([, a], [, b]) => a - b)
      .map(([form]) => form);
  const inTerminal = (width: number, isWide = false) =>
    formsIn(printed(input.result, 'table', width, { isWide }), /^ +quorum$/m, /ms +quorum/);
  const inMarkdown = (text: string) => formsIn(text, /\| quorum 1 \|/, /\| quorum \|/);
  const document = documentOf(input);
  expect([inTerminal(80), inTerminal(80, true), inTerminal(32)]).toEqual([['matrix'], ['matrix', 'list'], ['list']]);
  expect([screenMarkdown(document, false), reportMarkdown(document, false)].map(inMarkdown)).toEqual([['list'], ['matrix', 'list']]);
  expect(formsIn(reportPage(document, new Map(), ''), /<th colspan="3">quorum/, /data-label="quorum"/)).toEqual(['matrix', 'list']);
});

test('the loads of other steps keep their list and their sentence', () => {
  const text = printed(grid({ metrics: ['failed'] }, { hasOtherLoad: true }).result, 'table', 200);
  expect(titlesIn(text).slice(0, 2)).toEqual(['Failed writes in "one"', 'Failed writes in "grid"']);
  expect(text).toContain('\nFailed writes: none in "one". 10 writes failed in 1 of 6 rows of "grid".\n');
});

test('the headline has the losses in one sentence, and then the claim in place of the range', () => {
  const losses = { acknowledged: 50, lost: 4, is_exact: true, after: ['kill n1'] };
  const override = ({ quorum }: Row): Partial<Row> => lostIn(quorum === 3 ? 0 : 1);
  const { headline } = documentOf(grid({ metrics: ['lost'], shows: 'It works.', lost_writes: losses }, { override }));
  expect(headline).toEqual({ text: 'Lost: 4 of 50 writes in 4 of 6 rows.', reason: 'It works.' });
});

test('the headline has the bound and the mark of any row', () => {
  const unknown = (row: Row): Partial<Row> => lostIn(0, row.quorum !== 2);
  expect(documentOf(grid({ metrics: ['lost'] }, { override: unknown })).headline.text).toBe(
    'The run does not show whether writes were lost.',
  );
  const busy = ({ quorum }: Row): Partial<Row> => reliabilityOf(quorum === 3 ? [{ code: 'machine_busy' }] : []);
  expect(documentOf(grid({}, { override: busy })).headline.text).toBe('Mean latency of a write: between 102 ms and 202 ms (?).');
});

test('a loss after the sweep names its row, and advises `after`', () => {
  const total = { acknowledged: 50, lost: 3, is_exact: true, after: ['kill n1'] };
  const override = ({ row }: Row): Partial<Row> => lostIn(0, true, row === 'grid delay=200 quorum=3' ? 3 : 0);
  const { text, reason } = documentOf(grid({ metrics: ['lost'], lost_writes: total }, { override })).headline;
  expect(`${text} ${reason}`).toMatch(
    /^3 of 50 .* Lost after the sweep: 3 at delay 200 ms and quorum 3\. .* `after`\. 10 writes failed[^.]*\.$/,
  );
});

test('a note counts its rows if there are more than three, and appears once', () => {
  const override = ({ quorum }: Row): Partial<Row> => reliabilityOf(quorum < 3 ? [{ code: 'machine_busy' }] : []);
  expect(printed(grid({}, { override, hasOtherLoad: true }).result, 'table', 200).match(/^\? [^:]*/gm)).toEqual(['? 4 of 7 rows']);
});

test('a sweep of the fraction of reads has a matrix of their latency', () => {
  const lines = ['0.5', '1'].map((share) =>
    quorumSweep({ ...SMALL, name: `mix read_share=${share}`, values: ['1', '2'], readShare: Number(share) }),
  );
  const { result } = makeRun({ expectations: [], sweeps: lines });
  const sweeps = result.sweeps.map((each) => ({ ...each, sweep: { ...each.sweep, fixed: { read_share: each.name.split('=')[1]! } } }));
  const text = printed({ ...result, sweeps }, 'table', 80);
  expect(titlesIn(text).slice(0, 2)).toEqual(['Mean latency of a write in ms', 'Mean latency of a read in ms']);
  expect(text.split('\n\n')[1]).toMatch(/^ +1 +[\d.]+ +[\d.]+$/m);
});

test.each([
  ['a partition', 1, 'Parity: the followers without a fault matched the leader after each load.'],
  ['no fault', 0, 'Parity: keys that were out of date'],
])('a follower that stays behind with %s', (_, cutOff, words) => {
  const { result } = grid({}, { override: () => ({ cut_off: cutOff }) });
  const parity = result.parity.map((each) => ({ ...each, rows: each.rows.with(0, { ...each.rows[0]!, status: 'lag', missing: 1 }) }));
  expect(printed({ ...result, parity }, 'table', 200)).toContain(words);
});
