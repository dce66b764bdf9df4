/** The last lines of a run: the list of its expectations, the headline and the verdict, which say nothing twice. */
import { expect, test } from 'vitest';
import { type Caveat, reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import type { ExpectationResult, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { conclude } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { reportMarkdown } from '../../../src/bench/report/formats/markdown.ts';
import { documentOf, headlineOf, withHeadline } from '../../../src/bench/report/report.ts';
import { makeBenchRun, makeRun, quorumSweep, singleLoad, stepOf } from '../../bench/report/run-fixture.ts';
import { printed } from './printed-run.ts';

const SMALL = { writes: 20, delay: '50-200' };

/** Takes outcomes like `1 mean<10 79.5 missed`, which begin with the quorum of their row, or with the name of a step. */
function scenario(outcomes: readonly string[], { caveats = [] as Caveat[], more = {} as Partial<RunResult> } = {}): RunResult {
  const expectations = outcomes.map((outcome): ExpectationResult => {
    const [subject = '', threshold = '', got = '', status] = outcome.split(' ');
    const step = /^\d$/.test(subject) ? `sweep quorum=${subject}` : subject;
    const result = { step, threshold: threshold.replaceAll('_<', ' <'), got: Number(got), is_met: status === undefined };
    return status === 'slow' ? { ...result, is_inconclusive: true } : result;
  });
  const sweeps = [quorumSweep({ name: 'sweep', values: ['1', '2', '3'], ...SMALL, override: () => reliabilityOf(caveats) })];
  const { result } = makeRun({ sweeps, expectations });
  const measured = { ...result, steps: [...result.steps, stepOf('put', 'put', 0, 1), stepOf('get', 'get', 1, 2)], ...more };
  return { ...measured, ...conclude(measured, { isInterrupted: false, error: null }, { failures: true, inconclusive: false }) };
}

/** Returns the lines from the list to the verdict, without the values of the headline. */
function ending(result: RunResult, isWide = false): string[] {
  const text = printed(result, 'table', 200, { isWide });
  const lines = text.slice(text.indexOf('Expectations\n'), text.search(/\n(plot|report) /)).split('\n');
  return lines.map((line) => line.replace(/ from \d.*/, '…'));
}

test('a met threshold has one line, however many keys name it, and the expected responses share one', () => {
  const met = ['1 failed==0 0', '1 failed==0 0', '2 failed==0 0', '3 failed==0 0', '1 mean<1000 31.2', '1 mean_<1000 31.2'];
  expect(ending(scenario([...met, 'put answer==ok 0', 'get value==1 1', 'all lost_total==0 0']))).toEqual([
    'Expectations',
    '✓ failed==0 (3 rows)',
    '✓ mean<1000 (sweep quorum=1: got 31.2 ms)',
    '✓ lost_total==0 (got 0)',
    '✓ 2 steps got the expected response',
    '',
    'The mean latency rises…',
    'ok: all expectations are met',
  ]);
});

const MISSED = ['1 failed==0 0', '1 mean<50 31.2', '2 mean<50 60 missed', '3 mean<50 79.5 missed', '3 p95<900 99'];

test.each([false, true])('a missed threshold is only in the list, which stands above the headline (--wide: %s)', (isWide) => {
  expect(ending(scenario(MISSED), isWide)).toEqual([
    'Expectations',
    '✓ failed==0 (sweep quorum=1: got 0)',
    '✓ mean<50 (sweep quorum=1: got 31.2 ms)',
    '✗ mean<50 (sweep quorum=2: got 60.0 ms)',
    '✗ mean<50 (sweep quorum=3: got 79.5 ms)',
    '✓ p95<900 (sweep quorum=3: got 99.0 ms)',
    '',
    'The mean latency rises…',
    'not as expected: 1 of 3 expectations is not met',
  ]);
  expect(printed(scenario(MISSED), 'table', 200, { isWide }).match(/mean<50/g)).toHaveLength(3);
});

test('the page, `answer.sentence` and `reason` name the missed threshold', () => {
  const result = withHeadline(scenario(MISSED));
  const sentence = 'Expectation not met: mean<50 at sweep quorum=2, which got 60.0 ms.';
  expect([headlineOf(result).text, result.answer?.sentence]).toEqual([sentence, sentence]);
  expect(result.reason).toContain('expected mean<50');
});

test('a threshold that gives exit code 5 has a question mark', () => {
  const busy = scenario(['1 mean<900 31.2', '1 mean>3 31.2', '2 mean>3 60'], { caveats: [{ code: 'machine_busy' }] });
  expect(ending(busy).slice(1, 3)).toEqual(['✓ mean<900 (sweep quorum=1: got 31.2 ms (?))', '? mean>3 (2 rows)']);
  const slow = ending(scenario(['1 mean<30 31.2 slow']));
  expect([slow[1], slow.at(-1)]).toEqual([
    '? mean<30 (sweep quorum=1: got 31.2 ms)',
    'inconclusive: 1 expectation is not met; this machine may be too slow or too busy',
  ]);
});

test('the terminal omits a sentence that repeats one cell, unless it is the only one, or is about failures', () => {
  const screenOf = (metrics: string[], shows?: string): string =>
    printed(
      { ...makeRun({ sweeps: [singleLoad('load', SMALL)], expectations: [] }).result, metrics, ...(shows && { shows }) },
      'table',
      200,
    );
  const repeat = /^Mean latency of a write: [\d.]+ ms\.$/m;
  expect(screenOf(['mean'])).toMatch(repeat);
  expect(screenOf(['mean'], 'It works.')).not.toMatch(repeat);
  expect(screenOf(['failed'], 'It works.')).toMatch(/^It works\.\nFailed writes: none\.$/m);
  expect(screenOf(['gap'], 'It works.')).toMatch(/^It works\.\nLongest time without a successful write: /m);
});

test('the table of the rows has no column `parity` if the parity table follows', () => {
  const text = printed(scenario([], { more: { metrics: ['mean', 'parity'] } }), 'table', 200);
  expect(text).toMatch(/^quorum +mean ms\n.*^Parity: /ms);
});

test('two means are the same within the noise only if both are reliable', () => {
  const headline = (busyQuorums: readonly number[]): string => {
    const same = { avg_latency_ms: 60, ci95_ms: [50, 70] as [number, number], model_ms: 50 };
    const override = ({ quorum }: { quorum: number }) => ({
      ...same,
      ...reliabilityOf(busyQuorums.includes(quorum) ? [{ code: 'machine_busy' }] : []),
    });
    return headlineOf(makeBenchRun({ quorums: [1, 5], ...SMALL, override }).result).text;
  };
  expect(headline([])).toMatch(/^The mean latency is the same within the noise/);
  for (const busy of [[1], [5], [1, 5]]) expect(headline(busy)).toMatch(/^This run does not show whether the mean latency changes/);
});

test('the recommended quorum has its own heading in summary.md', () => {
  expect(reportMarkdown(documentOf(makeBenchRun({ delay: '0-400' }).input), false)).toContain('\n## Recommended quorum\n\nRecommended: ');
});
