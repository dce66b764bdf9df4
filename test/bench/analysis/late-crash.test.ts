/** A stored run with a crash gets other times for its freeze, and other steps before the crash. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { withLateCrashes } from '../../../src/bench/analysis/late-crash.ts';
import { poolRuns } from '../../../src/bench/analysis/pool-runs.ts';
import type { Row, RunEvent, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { conclude } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { mainBlocks } from '../../../src/bench/report/document.ts';
import { runRows } from '../../../src/bench/report/exports/csv.ts';
import { seriesRows } from '../../../src/bench/report/exports/series-rows.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { verdictLine } from '../../../src/bench/report/verdict.ts';
import { readRun } from '../../../src/bench/run-folder/reader.ts';
import { makeRun, singleLoad, stepOf } from '../report/run-fixture.ts';

const NONE_LOST = { lost: 0, is_exact: true };

/** All times count from the last response. The longest delay is 150 ms, and the fault is done after 2 s. */
interface Crash {
  readonly frozenAfterMs?: number;
  /** A step from 1 s to 1.1 s, during which the network runs unless it `isFrozen`. */
  readonly before?: string;
  readonly isFrozen?: boolean;
  readonly lastWriteMs?: number;
  readonly lost?: number;
  readonly quorum?: number;
  readonly delay?: string;
  readonly isForced?: boolean;
  readonly fault?: Partial<RunEvent>;
  readonly threshold?: string;
}

function crashed(crash: Crash) {
  const {
    frozenAfterMs = 0,
    before,
    isFrozen,
    lastWriteMs = 2,
    lost = 0,
    quorum = 0,
    delay = '50-150',
    isForced = false,
    threshold,
  } = crash;
  const override = ({ load }: Row): Partial<Row> => ({
    load: { ...load, last_write_ms: lastWriteMs },
    lost,
    lost_unprotected: lost,
    lost_writes: { own: { lost, is_exact: true }, later: NONE_LOST, of_earlier_rows: NONE_LOST },
  });
  const sweep = singleLoad('one', { followers: 3, writes: 10, concurrency: 2, values: [`${quorum}`], delay, override });
  const { input, result: stored } = makeRun({ expectations: [], sweeps: [sweep] });
  const { row, ended_ms: endMs } = stored.sweeps[0]!.results[0]!;
  const marks: RunEvent[] = [
    { kind: 'kill', text: 'kill n1', nodes: ['n1'], at_ms: endMs + 2_000, until_ms: endMs + 3_000, ...crash.fault },
    { kind: 'promote', text: 'promote n2', nodes: ['n2'], is_forced: isForced, at_ms: endMs + 2_500, until_ms: null },
  ];
  const steps = [
    stepOf(row, 'measure', 0, endMs + 1_000),
    ...(before === undefined ? [] : [stepOf('before', before, endMs + 1_000, endMs + 1_100)]),
    stepOf('crash', marks[0]!.kind, endMs + 1_200, endMs + 2_001),
  ];
  const runs = before !== undefined && !isFrozen;
  const freezes = [
    { from_ms: endMs + frozenAfterMs, until_ms: runs ? endMs + 1_000 : null },
    ...(runs ? [{ from_ms: endMs + 1_101, until_ms: null }] : []),
  ];
  const expectations =
    threshold === undefined ? [] : [{ step: threshold.includes('total') ? 'all' : row, threshold, got: lost, is_met: true }];
  const total = { lost, is_exact: true, acknowledged: 10, after: [] };
  const judged = withLateCrashes({ ...stored, marks, steps, freezes, expectations, metrics: ['lost'], lost_writes: total });
  const result: RunResult = {
    ...judged,
    ...conclude(judged, { isInterrupted: false, error: null }, { failures: true, inconclusive: false }),
  };
  const [table] = mainBlocks(documentOf({ ...input, result })).flatMap((block) => (block.kind === 'table' ? block.table : []));
  return { result, cell: table?.rows[0]?.[1], notes: table?.notes.join(' ') };
}

const LATE = { frozenAfterMs: 16 };
const SLOW = { lastWriteMs: 151 };

test.each<[Crash, string]>([
  [{}, '0'],
  [{ frozenAfterMs: 14 }, '0'],
  [LATE, '0?'],
  [{ ...LATE, lost: 3 }, '3?'],
  [{ ...LATE, delay: '0' }, '0'],
  [{ ...LATE, quorum: 1 }, '0'],
  [{ ...LATE, quorum: 1, isForced: true }, '0?'],
  [{ ...LATE, quorum: 3, isForced: true }, '0'],
  [{ ...LATE, fault: { nodes: ['n2'] } }, '0'],
  [{ ...LATE, fault: { kind: 'partition', groups: ['n1'] } }, '0?'],
  [{ ...LATE, fault: { kind: 'partition', groups: ['n1,n3'], nodes: ['n1', 'n3'] } }, '0?'],
  [{ ...LATE, fault: { kind: 'partition', groups: ['n3'], nodes: ['n3'] } }, '0'],
  [{ ...LATE, fault: { kind: 'restart', until_ms: null } }, '0?'],
  [SLOW, '0?'],
  [{ ...SLOW, lost: 1 }, '1'],
  [{ ...SLOW, quorum: 1, isForced: true }, '0'],
  ...['quorum', 'network', 'heal', 'resume'].map((before): [Crash, string] => [{ before }, '0?']),
  ...['wait', 'parity', 'get', 'put', 'del', 'restart'].map((before): [Crash, string] => [{ ...LATE, ...SLOW, before }, '0']),
  [{ ...LATE, before: 'measure', isFrozen: true }, '0'],
  ...['parity', 'get', 'kill'].map((before): [Crash, string] => [{ ...LATE, before, isFrozen: true }, '0?']),
])('%j gives the count %s', (crash, cell) => {
  expect(crashed(crash).cell).toBe(cell);
});

/** Returns the event that the mark of the load names. Each event is a step of 1 s. The network runs during those that `runs` lists. */
function faultBlamed(events: readonly Partial<RunEvent>[], runs: readonly number[]): string | undefined {
  const { result } = crashed({ lost: 1 });
  const { row, ended_ms: endMs } = result.sweeps[0]!.results[0]!;
  const beganMs = (index: number): number => endMs + 1_000 * index;
  const marks = events.map(
    (event, i): RunEvent => ({ kind: '', text: '', nodes: [], at_ms: beganMs(i + 1) - 1, until_ms: null, ...event }),
  );
  const steps = [stepOf(row, 'measure', 0, endMs), ...marks.map(({ text, kind }, i) => stepOf(text, kind, beganMs(i), beganMs(i + 1)))];
  const freezes = marks.flatMap((_, i) => (runs.includes(i) ? [] : [{ from_ms: beganMs(i), until_ms: beganMs(i + 1) }]));
  return withLateCrashes({ ...result, marks, steps, freezes }).sweeps[0]?.results[0]?.late_crash?.fault;
}

const DELAY = { kind: 'network', text: 'delay 10' };
const KILL = { kind: 'kill', text: 'kill n1', nodes: ['n1'] };
const SAFE = { kind: 'promote', text: 'promote n2', nodes: ['n2'] };
const FORCED = { ...SAFE, is_forced: true };
const ALONE = { ...FORCED, is_alone: true };
const SPLIT = { kind: 'partition', text: 'split', nodes: ['n1', 'n3'], groups: ['n1,n3'], until_ms: 1e9 };
const CUT = { kind: 'partition', text: 'cut', nodes: ['n1', 'n2'], groups: ['n1', 'n2'], until_ms: 1e9 };

test.each<[string, Partial<RunEvent>[], number[], string | undefined]>([
  ['a switchover loses nothing, whatever follows it', [SAFE, KILL], [0], undefined],
  ['a promotion of the leader itself is no switchover', [{ ...SAFE, nodes: ['n1'] }, KILL], [0], 'kill n1'],
  ['a forced promotion gathers from the running leader', [FORCED, KILL], [0], undefined],
  ['a promotion without gathering is a fault', [DELAY, ALONE], [0], 'promote n2'],
  ['a frozen promotion without gathering is in time', [ALONE], [], undefined],
  ['a timely split is not blamed for a later kill', [SPLIT, FORCED, KILL], [1], undefined],
  ['a late split is not hidden by a later kill', [DELAY, SPLIT, FORCED, KILL], [0, 2], 'split'],
  ['writes reach the successor around a single cut link', [CUT, FORCED], [1], 'promote n2'],
  ['they do not without gathering', [CUT, ALONE], [1], undefined],
  ['a split without a promotion loses nothing', [DELAY, SPLIT], [0], undefined],
])('%s', (_, events, runs, fault) => {
  expect(faultBlamed(events, runs)).toBe(fault);
});

test('a late freeze has its note, its finding and its reason, and the last line does not say that no write was lost', () => {
  const cause = 'the network ran for 16.0 ms between the last response and "kill n1", more than a tenth of the longest delay';
  const [timely, late] = [crashed({}), crashed(LATE)];
  expect(late.notes).toContain('? The fault of the leader came late');
  expect(late.result.findings).toMatchObject([{ kind: 'unchecked', text: expect.stringContaining(cause) }]);
  expect(runRows(late.result)[0]?.['reasons']).toContain(cause);
  expect(seriesRows(poolRuns([timely.result, late.result]))[0]?.reasons).toContain(cause);
  expect([timely, late].map(({ result }) => verdictLine(result).text)).toEqual([
    'ok: all writes were acknowledged; no acknowledged write was lost',
    'ok: all writes were acknowledged',
  ]);
});

test.each([
  ['lost==0', 'missed_fault', 'inconclusive'],
  ['lost_total<5', 'missed_fault', 'inconclusive'],
  ['lost>=0', 'unchecked', 'ok'],
])('a late crash that meets %s has the finding %s', (threshold, kind, verdict) => {
  expect(crashed({ ...LATE, threshold }).result).toMatchObject({ verdict, findings: [{ kind }] });
});

test('a run of format 5 keeps the marks that 5f05ba8 has printed for it', async () => {
  const { result } = await readRun(fileURLToPath(new URL('../../released/testdata/runs/5f05ba8-late-crash', import.meta.url)));
  const rows = result.sweeps.flatMap(({ results }) => results);
  expect(rows.map(({ lost, late_crash: crash }) => [lost, crash?.fault])).toEqual([
    [0, 'restart n1'],
    [0, 'kill n1'],
    [3, undefined],
  ]);
});
