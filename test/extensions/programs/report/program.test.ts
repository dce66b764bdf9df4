/** What the report says of users' own programs. The figures are those that the delays predict, with 5 ms for the program. */

import { expect, test } from 'vitest';
import { reliabilityOf } from '../../../../src/bench/analysis/rows/caveats.ts';
import type { BenchResult, Row, RunResult } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { reportMarkdown } from '../../../../src/bench/report/formats/markdown.ts';
import { documentOf, headlineOf } from '../../../../src/bench/report/report.ts';
import { expectedKth } from '../../../../src/bench/stats/order-statistic.ts';
import { judgedByCurve, labCurveOf } from '../../../../src/extensions/programs/analysis/program-curve.ts';
import { checkCommand, programsText } from '../../../../src/extensions/programs/report/program.ts';
import { exampleOfDifference, explainDifferences } from '../../../../src/extensions/programs/report/program-differences.ts';
import { PROGRAM_RUN } from '../../../../src/extensions/programs/run-kind.ts';
import type { LabResult } from '../../../../src/extensions/programs/schema.ts';
import type { Distribution } from '../../../../src/lib/distribution.ts';
import { makeBench, withCluster } from '../../../bench/report/bench-fixture.ts';
import { CAVEATS } from '../../../bench/report/every-caveat.ts';
import { NOTHING } from '../../../bench/report/run-fixture.ts';
import { expectSoundText } from '../../../support/sound-text.ts';

const DELAYS: readonly Distribution[] = Array.from({ length: 5 }, () => ({ kind: 'uniform', min: 0, max: 1_000 }));
const BENCH: RunResult = { ...NOTHING, kind: 'bench', scenario: 'bench' };
const LAB: LabResult = {
  name: 'my-lab',
  is_submission: true,
  api: 'POST /write and GET /read?key={key}',
  has_known_delays: true,
  check_args: ['labs/my-lab'],
  set_with: { quorum: 'WRITE_QUORUM', delays: ['MIN_DELAY', 'MAX_DELAY'] },
  warm_up_writes: 100,
  remarks: [],
  differences: [],
};

const meanOf = (ms: number): Partial<Row> => ({ avg_latency_ms: ms, ci95_ms: [ms - 4, ms + 4] });

/** Returns the run of a program whose writes take `msAt` at each quorum. */
function runOf(msAt: (quorum: number) => number, lab: Partial<LabResult> = {}, change: (row: Row) => Partial<Row> = () => ({})): RunResult {
  const { result } = makeBench({ override: (row) => ({ ...meanOf(5 + msAt(row.quorum)), ...change(row) }) });
  const { answer: _, ...sweep } = result;
  return { ...BENCH, sweeps: [withCluster(sweep, { store: 'lab' })], lab: { ...LAB, ...lab } };
}

const LEADERS: Readonly<Record<string, (quorum: number) => number>> = {
  'waits for its quorum': (quorum) => expectedKth(DELAYS, quorum),
  'waits for all': () => expectedKth(DELAYS, 5),
  'waits for none': () => 0,
  'sends to one after the other': (quorum) => 500 * quorum,
  'sends to one after the other, always to all': () => 2_500,
  'handles one write at a time': (quorum) => 10 * expectedKth(DELAYS, quorum),
  'does something else': (quorum) => 900 - 100 * quorum,
};

const WRITES = [
  { value: '------q1.2', sent_ms: 0, answered_ms: 400, ok: true },
  { value: '------q1.3', sent_ms: 300, answered_ms: 500, ok: true },
  { value: '------q1.4', sent_ms: 600, answered_ms: 700, ok: true },
];
const differenceOf = (leader: string | null, follower: string | null) => ({
  row: 'quorum=1',
  node: 'f2',
  key: 'key7',
  leader,
  follower,
  writes: WRITES,
});

/** Twelve single writes at quorum 1, each on these followers and, in turn, on one more. */
function singleWrites(ms: number, always: readonly string[], hasAnother = true): Partial<LabResult> {
  const storedOn = (index: number): string[] => [...new Set([...always, ...(hasAnother ? [`f${1 + (index % 5)}`] : [])])];
  const writes = Array.from({ length: 12 }, (_, index) => ({ ok: true, latency_ms: ms + index, stored_on: storedOn(index) }));
  return { single_writes: { quorum: 1, writes } };
}

const ALL = ['f1', 'f2', 'f3', 'f4', 'f5'];
const BUSY = () => ({ others_busy: 0.9 });
const correct = (quorum: number): number => expectedKth(DELAYS, quorum);

type Experiment = NonNullable<LabResult['experiments']>[number];
const NOTHING_FOUND: Experiment = {
  quorum: 1,
  writes: 65,
  is_complete: true,
  are_delays_known: true,
  waited_ms: 7_400,
  missing_spaced: { keys: 5, found: 0 },
  missing_concurrent: { keys: 40, found: 0 },
  reordered: { keys: 10, found: 0 },
};
const MISSING: Experiment = { ...NOTHING_FOUND, missing_spaced: { keys: 5, found: 4 }, missing_concurrent: { keys: 40, found: 37 } };
const REORDERED = { reordered: { keys: 10, found: 6 } };

function causesOf(experiments: readonly Experiment[], isInSyncAtFullQuorum = true): string {
  const rows = runOf(correct, {}, () => ({ settle_ms: isInSyncAtFullQuorum ? 3 : null })).sweeps.flatMap(({ results }) => results);
  return explainDifferences({ differences: [differenceOf('a', 'b')], experiments }, { followers: 5, rows }).join(' ');
}

test('on a busy machine, a row is reliable only if it is near a curve that fits', () => {
  const doubted = (means: readonly number[], change: () => Partial<Row>): number[] => {
    const { lab, sweeps } = runOf((quorum) => means[quorum - 1] as number, singleWrites(850, ALL), change);
    return judgedByCurve(lab as LabResult, sweeps[0] as BenchResult).flatMap(({ quorum, verdict }) => (verdict === 'ok' ? [] : [quorum]));
  };
  expect(doubted([890, 950, 900, 940, 880], BUSY)).toEqual([]);
  expect(doubted([890, 950, 1_900, 940, 880], BUSY)).toEqual([3]);
  expect(doubted([890, 950, 1_900, 940, 880], () => ({ others_busy: 0.1 }))).toEqual([]);
  expect(doubted([4_000, 950, 1_900, 3_000, 880], BUSY)).toEqual([1, 2, 3, 4, 5]);
});

test('the suggested command has the path and the options that were given', () => {
  expect(checkCommand({ ...LAB, check_args: ['my lab', '--trust'] })).toBe("kvctl check 'my lab' --trust");
});

test('the first sentences say how the leader sends, and why followers differ', async () => {
  const refused = runOf(correct, {}, ({ quorum }) =>
    quorum > 2 ? {} : { avg_latency_ms: null, requests: 0, successes: 0, not_set: 'the leader does not start with WRITE_QUORUM=1\nlog' },
  );
  const oneFirst = (quorum: number): number => 300 + 200 * quorum;
  const runs: Readonly<Record<string, RunResult>> = {
    ...Object.fromEntries(Object.entries(LEADERS).map(([name, msAt]) => [name, runOf(msAt)])),
    'refuses quorums 1 and 2': refused,
    'waits for f1 first': runOf(oneFirst, singleWrites(500, ['f1'], false)),
    'has the same latencies because it is slow': runOf(oneFirst, singleWrites(500, [])),
    'counts itself': runOf((quorum) => correct(quorum - 1), singleWrites(5, [], false)),
    'waits for all, on a busy machine': runOf(
      (quorum) => [897, 1_015, 945, 1_032, 885][quorum - 1] as number,
      singleWrites(860, ALL),
      BUSY,
    ),
    'waits for all, on a very busy machine': runOf((quorum) => 1_500 + 900 * (quorum % 2), singleWrites(2_000, ALL), BUSY),
    'has ten threads for its messages': runOf(() => 2_500, singleWrites(170, [])),
    'has fifty threads, on a busy machine': runOf((quorum) => Math.max(460, correct(quorum)), singleWrites(170, []), BUSY),
    'has unknown delays': runOf(correct, { has_known_delays: false }),
    'got ten writes per quorum': runOf(correct, {}, () => ({ successes: 10 })),
    'fails every write': runOf(correct, {}, () => ({ avg_latency_ms: null, successes: 0 })),
  };
  const lines = Object.entries(runs).map(([name, run]) => {
    const { text, reason } = headlineOf(run, PROGRAM_RUN);
    return `A leader that ${name}:\n  ${text}\n  ${reason}`.trimEnd();
  });
  const causes = {
    'without an experiment': causesOf([]),
    'an experiment that was not completed': causesOf([{ ...MISSING, is_complete: false }]),
    'nothing found': causesOf([NOTHING_FOUND]),
    'missing, and in sync at quorum 5': causesOf([MISSING]),
    'missing, and not in sync at quorum 5': causesOf([MISSING], false),
    'missing only among concurrent writes': causesOf([{ ...MISSING, missing_spaced: { keys: 5, found: 0 } }]),
    reordered: causesOf([{ ...NOTHING_FOUND, ...REORDERED }]),
    both: causesOf(
      [
        { ...MISSING, ...REORDERED },
        { ...NOTHING_FOUND, ...REORDERED, quorum: 5 },
      ],
      false,
    ),
  };
  const examples = [
    ...[differenceOf('------q1.3', '------q1.2'), differenceOf('------q1.4', null)].map(
      (each) => exampleOfDifference({ differences: [each] })?.sentence,
    ),
    ...Object.entries(causes).map(([name, text]) => `${name}:\n  ${text}`),
  ];
  const connections = { closed: 480, writes: 100 };
  const program = runOf(LEADERS['handles one write at a time'] as never, { connections });
  const compared = programsText([program], [{ ...BENCH, sweeps: [makeBench().result] }]);
  const all = `${[...lines, 'A key that differs:', ...examples, 'Compared with kvctl:', ...compared].join('\n\n')}\n`;
  expectSoundText({ text: all });
  expect(lines[0], 'a correct leader is not suspected').not.toMatch(/Possible causes|would take/);
  await expect(all).toMatchFileSnapshot('golden/program/headlines.snap.txt');
});

test('the report recommends no quorum, says how the program ran, and points to the grader', async () => {
  const differences = [1, 3].map((quorum) => ({
    row: `quorum=${quorum}`,
    node: 'f2',
    key: 'k',
    leader: 'a',
    follower: 'b',
    writes: WRITES,
  }));
  const textOf = (lab: Partial<LabResult>) => {
    const result = runOf(LEADERS['waits for its quorum'] as never, lab);
    const input = {
      result,
      requests: [],
      distributions: new Map(),
      environment: {},
      startedAt: '2026-01-02',
      command: 'kvctl bench my-lab',
    };
    return reportMarkdown(documentOf(input, PROGRAM_RUN), false);
  };
  const submission = textOf({ differences, remarks: ['A remark.'], connections: { closed: 250, writes: 100 } });
  const running = textOf({
    is_submission: false,
    check_args: undefined,
    set_with: { quorum: null, delays: [] },
    has_known_delays: false,
    connections: { closed: 249, writes: 100 },
  });
  expect(submission + running).not.toContain('Recommended');
  await expect(submission).toMatchFileSnapshot('golden/program/submission.md');
  await expect(running).toMatchFileSnapshot('golden/program/running-servers.md');
});

test.each(CAVEATS)('the wording of the reason $code does not decide which rows the curve fits', (caveat) => {
  const { result } = makeBench({ quorums: [1, 2], writes: 20, delay: '0-200' });
  const fitted = (reworded: Partial<Row>): number => {
    const results = result.results.map((row) => ({ ...row, ...reliabilityOf([caveat]), ...reworded }));
    return labCurveOf({ has_known_delays: true }, { ...result, results }).rows.length;
  };
  expect(fitted({ reasons: ['0 other words'] })).toBe(fitted({}));
});
