/** What the report says of users' own programs. The figures are those that the delays predict, with 5 ms for the program. */
import { test } from 'vitest';
import { expectedKth } from '../../../src/bench/measure/order-statistic.ts';
import type { LabResult, QuorumResult, RunResult } from '../../../src/bench/measure/result.ts';
import { documentOf } from '../../../src/bench/report/document.ts';
import { reportMarkdown } from '../../../src/bench/report/files.ts';
import { headlineOf } from '../../../src/bench/report/headline.ts';
import { exampleOfDifference, programsText } from '../../../src/bench/report/lab.ts';
import type { Distribution } from '../../../src/lib/distribution.ts';
import { expectGolden } from '../../support/golden.ts';
import { parityRow } from '../../support/parity-row.ts';
import { makeBench } from './bench-fixture.ts';
import { NOTHING } from './run-fixture.ts';

const DELAYS: readonly Distribution[] = Array.from({ length: 5 }, () => ({ kind: 'uniform', min: 0, max: 1_000 }));
const BENCH: RunResult = { ...NOTHING, kind: 'bench', scenario: 'bench' };
const LAB: LabResult = {
  name: 'my-lab',
  is_submission: true,
  api: 'POST /write and GET /read?key={key}',
  has_known_delays: true,
  remarks: [],
  differences: [],
};

/** Returns the run of a program whose writes take `msAt` at each quorum. */
function runOf(
  msAt: (quorum: number) => number,
  lab: Partial<LabResult> = {},
  change: (row: QuorumResult) => Partial<QuorumResult> = () => ({}),
): RunResult {
  const { result } = makeBench({ override: (row) => ({ avg_latency_ms: 5 + msAt(row.quorum), ...change(row) }) });
  const { answer: _, ...sweep } = result;
  return { ...BENCH, sweeps: [{ ...sweep, cluster: { ...sweep.cluster, store: 'lab' } }], lab: { ...LAB, ...lab } };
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
const differs = (leader: string | null, follower: string | null) =>
  exampleOfDifference({ differences: [{ row: 'quorum=1', node: 'f2', key: 'key7', leader, follower, writes: WRITES }] })?.sentence;

test('the first sentences say how the leader sends, and the others why a key differs', () => {
  const refused = runOf(LEADERS['waits for its quorum'] as never, {}, ({ quorum }) =>
    quorum > 2 ? {} : { avg_latency_ms: null, requests: 0, successes: 0, not_set: 'the leader does not start with WRITE_QUORUM=1\nlog' },
  );
  const unequal = runOf(() => 0, { is_submission: false });
  const parity = [parityRow({ node: 'f2', status: 'mismatch' })];
  const lines = [
    ...Object.entries(LEADERS).map(([name, msAt]) => [name, headlineOf(runOf(msAt))] as const),
    ['refuses quorums 1 and 2', headlineOf(refused)] as const,
    [
      'has a follower that differs, and was already running',
      headlineOf({ ...unequal, sweeps: unequal.sweeps.map((sweep) => ({ ...sweep, parity })) }),
    ] as const,
  ].map(([name, { text, reason }]) => `A leader that ${name}:\n  ${text}\n  ${reason}`);
  const examples = [
    differs('------q1.3', '------q1.2'),
    differs('------q1.4', '------q1.2'),
    differs('------q1.4', null),
    differs('------q1.4', 'x'),
  ];
  const connections = { closed: 480, writes: 100 };
  const compared = programsText(runOf(LEADERS['handles one write at a time'] as never, { connections }), {
    ...BENCH,
    sweeps: [makeBench().result],
  });
  expectGolden(
    'test/bench/report/testdata/labs.txt',
    `${[...lines, 'A key that differs:', ...examples, 'Compared with kvctl:', ...compared].join('\n')}\n`,
  );
});

test('the report recommends no quorum, claims no failures that a quorum survives, and points to the grader', () => {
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
    // Other reports have the tables and charts.
    return reportMarkdown(documentOf(input), false)
      .replace(/^## Distribution.*?(?=^## )/ms, '')
      .match(/^[^|!\n].*/gm)!;
  };
  const submission = textOf({ differences, remarks: ['A remark.'], connections: { closed: 250, writes: 100 } });
  const running = textOf({ is_submission: false, has_known_delays: false, connections: { closed: 249, writes: 100 } });
  const others = running.filter((line) => !submission.includes(line));
  expectGolden('test/bench/report/testdata/lab.md', `${[...submission, '', 'Of running servers:', ...others].join('\n')}\n`);
});
