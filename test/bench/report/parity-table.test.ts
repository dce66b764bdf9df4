/** The cells of the parity table for each state of a follower. test/e2e/processes/first-screen.slow.test.ts checks its numbers on real nodes. */
import { expect, test } from 'vitest';
import { type Run, withLoads } from '../../../src/bench/analysis/loads.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import {
  fullParityTable,
  mismatchTable,
  notComparedNotes,
  parityStepsTable,
  parityTable,
  repeatedParityTable,
} from '../../../src/bench/report/tables/parity-table.ts';
import { tableOf } from '../../../src/bench/report/tables/table.ts';
import { Output } from '../../../src/cli/output/output.ts';
import { wholeTableText } from '../../../src/cli/views/parity.ts';
import type { ParityRow } from '../../../src/cluster/model/parity-schema.ts';
import { parityTotals } from '../../../src/cluster/model/replica-diff.ts';
import { loadFacts } from './bench-fixture.ts';
import { lookOf, makeBenchRun, stepOf } from './run-fixture.ts';

type State = ParityRow['status'] | Partial<ParityRow>;

const IN_SYNC: State = { compared_keys: 10 };
const lacks = (stale: number, status: ParityRow['status'] = 'lag'): State => ({ status, stale });
const TRACE = { source: 'trace', read_after_ms: null, waited_ms: 10_400 } as const;
const READ = { source: 'read', read_after_ms: 48, waited_ms: 300 } as const;

/** Returns a benchmark of one load with these comparisons. */
function runWith(first: readonly State[], final: readonly State[], changes: Partial<Row> = {}): Run {
  const parity = [lookOf('quorum=1', 'last ack', 0, first), lookOf('quorum=1', 'settled', 1, final)];
  const row = {
    parity_at_last_ack: parityTotals(parity[0]!.rows),
    parity_method: TRACE,
    settle_ms: 124,
    reordering: undefined,
    ...changes,
  };
  return withLoads({ ...makeBenchRun({ followers: first.length, quorums: [1], override: () => row }).result, parity });
}

test.each<[string, RunResult, string]>([
  ['a follower that caught up', runWith([IN_SYNC, lacks(2)], [IN_SYNC, IN_SYNC]), '1 | ✓ | 2 | 1 of 2 | 124 ms'],
  [
    'one that never did',
    runWith([IN_SYNC, lacks(7)], [IN_SYNC, lacks(3)], { settle_ms: null }),
    '1 | ✓ | 7→3 | 1 of 2 | never (waited 10.4 s)',
  ],
  ['one with wrong data', runWith([IN_SYNC], [lacks(1, 'mismatch')], { settle_ms: null }), '1 | ✓→1 | 1 of 1 | never (waited 10.4 s)'],
  [
    'one that is unreachable',
    runWith([IN_SYNC, 'unreachable'], [IN_SYNC, 'unreachable'], { settle_ms: null }),
    '1 | ✓ | unreachable | 1 of 2 | ≤ 10.4 s',
  ],
  [
    'one that was killed, beside one that caught up',
    {
      ...runWith([lacks(2), 'unreachable'], [IN_SYNC, 'unreachable'], { settle_ms: null, reachable_settle_ms: 124 }),
      marks: [{ kind: 'kill', text: 'kill n3', nodes: ['n3'], at_ms: 0, until_ms: 2 }],
    },
    '1 | 2 | down | 0 of 2 | 124 ms',
  ],
  ['one that became unreachable', runWith([lacks(2)], ['unreachable']), '1 | 2→unreachable | 0 of 1 | unknown'],
  ['one that could not be read', runWith([IN_SYNC, 'unknown'], [IN_SYNC, 'unknown']), '1 | ✓ | ? | ≥ 1 of 2 | unknown'],
  ['a reading that found all in sync', runWith([IN_SYNC], [IN_SYNC], { parity_method: READ }), '1 | ✓ | 1 of 1 | ≤ 48.0 ms'],
  ['a reading that found lag', runWith([lacks(2)], [IN_SYNC], { parity_method: READ }), '1 | 2 | 0 of 1 | ≤ 300 ms'],
  ['a load without an acknowledged write', runWith([lacks(2)], [IN_SYNC], { successes: 0 }), '1 | - | - | -'],
  [
    'a wait that Ctrl-C ended',
    { ...runWith([lacks(7)], [lacks(3)]), steps: [stepOf('quorum=1', 'measure', 0, 1, { status: 'failed', detail: 'interrupted' })] },
    '1 | 7 | 0 of 1 | unknown',
  ],
])('the row of %s', (_, result, row) => {
  expect(parityTable(withLoads(result))?.table.rows.map((cells) => cells.join(' | '))).toEqual([row]);
});

test('a load that ended without a leader has no table, in which the dead leader would look like a follower', () => {
  const run = runWith(['unreachable'], ['unreachable'], { load: { ...loadFacts('quorum=1'), ended_without_leader: true } });
  expect([parityTable(run), notComparedNotes(run)]).toEqual([null, ['Not compared, because the leader did not respond.']]);
});

test.each<[Partial<Row>, string]>([
  [{}, 'Parity: keys that were out of date at the last acknowledgement (✓ = none)'],
  [{ parity_method: READ }, 'Parity: keys that were out of date, read up to 48.0 ms after the last write'],
  [{ parity_method: undefined }, 'Parity: keys that were out of date, read at an unknown time after the last write'],
])('the title says how exact the numbers are: %j', (changes, title) => {
  expect(parityTable(runWith([IN_SYNC], [IN_SYNC], changes))?.title).toBe(title);
});

test('the table says that the followers matched the leader only if every reachable one did', () => {
  const notesOf = (final: readonly State[]): readonly string[] => parityTable(runWith([IN_SYNC, IN_SYNC], final))?.table.notes ?? [];
  expect(notesOf([IN_SYNC, IN_SYNC])).toEqual(['In the end both matched the leader.']);
  expect(notesOf([IN_SYNC, 'unreachable'])).toContain('In the end the reachable followers matched the leader.');
  expect(notesOf([{ compared_keys: 0 }, { compared_keys: 0 }])).toEqual(['The leader had no keys to compare.']);
  const unverified = { compared_keys: 0, unverified_keys: 2 };
  const note = 'kvctl could not compare 2 keys whose writes were still under way.';
  expect(notesOf([unverified, unverified])).toEqual([note]);
  expect(notesOf([IN_SYNC, { ...unverified, compared_keys: 8 }])).toEqual(['In the end both matched the leader.', note]);
  for (const other of ['unknown', lacks(1), { compared_by: 'position' }] satisfies State[])
    expect(notesOf([IN_SYNC, other]).join('\n')).not.toContain('matched');
});

test('a step that compares the replicas has a row, and a mismatch is listed with its load', () => {
  const step = lookOf('check', 'looked', 2, [{ node: 'n10', status: 'lag', missing: 1, stale: 2, compared_keys: 9 }, { node: 'n2' }]);
  const result = runWith([IN_SYNC], [{ status: 'mismatch', corrupt: 1, keys: ['key7'] }]);
  const { columns, rows } = parityStepsTable({ ...result, parity: [step] })!.table;
  expect([columns.map(({ heading }) => heading), ...rows]).toEqual([
    ['step', 'n2', 'n10', 'keys compared'],
    ['check', '✓', '3', '9'],
  ]);
  expect(mismatchTable(result)?.table.rows).toEqual([['quorum=1', 'n2', '0', '0', '0', '1', '"key7"']]);
});

test('several runs are summarised by their fewest and most followers in sync', () => {
  const runs = [runWith([IN_SYNC, lacks(1)], [IN_SYNC, IN_SYNC]), runWith([lacks(1), lacks(1)], [IN_SYNC, lacks(1)])];
  expect(repeatedParityTable(runs)?.table.rows).toEqual([['1', '0 of 2', '1 of 2', '1 of 2']]);
});

test.each([5, 31])('a terminal of 80 columns shows the cells of %d followers with long names', (followers) => {
  const states = Array.from({ length: followers }, (_, i): State => ({ node: `follower${i + 1}`, status: 'lag', stale: 7 }));
  const terminal = { columns: 80 } as NodeJS.WriteStream & { fd: 1 } & { fd: 2 };
  const out = new Output({ format: 'table', color: 'never', isQuiet: false }, { stdout: terminal, stderr: terminal, env: {} });
  const text = wholeTableText(out, fullParityTable(runWith(states, states), [], true)!.table);
  expect(Math.max(...text.split('\n').map(({ length }) => length))).toBeLessThanOrEqual(80);
  expect(text.match(/7→7(?! means)/g)).toHaveLength(followers);
  expect(text).toContain('…1 is follower1');
  const ofReads = tableOf(
    [
      { heading: 'load', value: () => 'a'.repeat(80) },
      { heading: 'read p95', value: () => 1 },
    ],
    [null],
  );
  expect(wholeTableText(out, ofReads)).toContain('read p95');
});

test.each([
  ['get', 'In the end both matched the leader.'],
  ['put', 'After the load both matched the leader.'],
  ['partition', 'After the load both matched the leader.'],
])('before a later %s, the table says: %s', (kind, note) => {
  const result = { ...runWith([IN_SYNC, IN_SYNC], [IN_SYNC, IN_SYNC]), steps: [stepOf('later', kind, 1e9, 1e9)] };
  expect(parityTable(result)?.table.notes).toEqual([note]);
});
