/** The plan decides the columns and the charts of a result, and the measured values only fill them in. */
import { expect, test } from 'vitest';
import { withLoads } from '../../../src/bench/analysis/loads.ts';
import type { Parameter, Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { runFinding } from '../../../src/bench/analysis/verdict/finding.ts';
import { chartsOf, mainBlocks } from '../../../src/bench/report/document.ts';
import type { ReportInput } from '../../../src/bench/report/input.ts';
import { loadTable } from '../../../src/bench/report/loads/load-table.ts';
import { documentOf, headlineOf } from '../../../src/bench/report/report.ts';
import { fitTable, headingOf, type Table } from '../../../src/bench/report/tables/table.ts';
import { Prng } from '../../../src/lib/prng.ts';
import { FIRST_SEED, fewOrAll } from '../../support/seeds.ts';
import { type Lab, loadFacts, type SweptLab } from './bench-fixture.ts';
import { titleText } from './chart-checks.ts';
import { eventOf, lookOf, makeBenchRun, makeRun, quorumSweep, type Story, singleLoad } from './run-fixture.ts';

const FAILURE_COLUMNS = ['failed', 'lost', 'lost later', 'failed reads', 'stale reads', 'max lag', 'write outage'];
const SMALL = { followers: 3, writes: 30, delay: '50-150' };

function firstTable(input: ReportInput): Table {
  return mainBlocks(documentOf(input)).flatMap((block) => (block.kind === 'table' ? [block.table] : []))[0]!;
}

const headingsOf = ({ columns }: Table): string[] => columns.map(headingOf);
const cellsOf = (table: Table, heading: string): string[] => table.rows.map((row) => row[headingsOf(table).indexOf(heading)]!);
const chartNames = (input: ReportInput): string[] => chartsOf(documentOf(input)).map(({ name }) => name);
const inputOf = (story: Story): ReportInput => makeRun({ expectations: [], ...story }).input;

function headlineText(result: RunResult): string {
  const { text, reason } = headlineOf(result);
  return `${text} ${reason}`.trim();
}

function sweepOf(name: string, parameter: Parameter, values: readonly string[], each: (value: string) => Lab): SweptLab {
  return { ...SMALL, name, parameter, values, each: (value) => ({ ...SMALL, quorums: [2], ...each(value) }) };
}

const quorums = (name: string, lab: Lab = {}): SweptLab => quorumSweep({ ...SMALL, name, values: ['1', '2', '3'], ...lab });

/** Each makes a step of a plan, in which the cluster behaves as `outcome` says. */
const STEPS: readonly ((name: string, outcome: () => Lab) => SweptLab)[] = [
  (name, outcome) => sweepOf(name, 'quorum', ['1', '2', '3'], (value) => ({ quorums: [Number(value)], ...outcome() })),
  (name, outcome) => sweepOf(name, 'concurrency', ['1', '5'], (value) => ({ concurrency: Number(value), ...outcome() })),
  (name, outcome) => sweepOf(name, 'delay', ['10', '0-400'], (delay) => ({ delay, ...outcome() })),
  (name, outcome) => sweepOf(name, 'quorum', ['2'], outcome),
  (name, outcome) => sweepOf(name, 'quorum', ['1', '2'], (value) => ({ quorums: [Number(value)], readShare: 0.5, ...outcome() })),
  (name, outcome) => sweepOf(name, 'quorum', ['2'], () => ({ rate: 20, ...outcome() })),
  (name, outcome) => sweepOf(name, 'quorum', ['2'], () => ({ down: ['n4'], keys: 3, ...outcome() })),
];

/** Draws everything that a plan leaves open: the delays, the speed of the machine and of a disk, and the failures. */
function drawOutcome(prng: Prng): Lab {
  const failShare = [0, 0, 0.3, 1][prng.int(4)]!;
  return {
    seed: prng.int(1e6),
    overheadMs: [0.1, 5, 900][prng.int(3)]!,
    failShare: () => failShare,
    ...(prng.next() < 0.3 && { busy: { generator: 0.95 } }),
    ...(prng.next() < 0.3 && { slowDisks: { n3: 2000 } }),
  };
}

test('two runs of one plan have the same columns and charts, apart from those of failures', () => {
  const prng = new Prng(FIRST_SEED).fork('layout');
  for (let round = 0; round < fewOrAll(20, 200); round++) {
    const plan = Array.from({ length: 1 + prng.int(3) }, () => prng.int(STEPS.length));
    const isBench = plan.length === 1 && prng.next() < 0.5;
    const layOut = () => {
      const input = inputOf({ sweeps: plan.map((kind, index) => STEPS[kind]!(`step-${index}`, () => drawOutcome(prng))) });
      // The rows of a real run have one seed.
      const withOneSeed = (row: Row): Row => ({ ...row, conditions: { ...row.conditions, seed: '1' } });
      const sweeps = input.result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map(withOneSeed) }));
      const run: ReportInput = { ...input, result: { ...input.result, sweeps, kind: isBench ? 'bench' : 'run' } };
      // A sweep in which no write succeeded has no drawn delays, and so has its latency in place of the model.
      const charts = chartNames(run).filter((name) => !/^failed_share-|(?:model|latency)$/.test(name));
      return { columns: headingsOf(firstTable(run)).filter((heading) => !FAILURE_COLUMNS.includes(heading)), charts };
    };
    const first = layOut();
    expect(layOut(), `the steps ${plan}`).toEqual(first);
    expect(first.columns).toEqual(expect.arrayContaining(['mean', 'median', 'p95', 'p99', 'writes/s']));
  }
});

test('the table, the first chart and the headline have both of two sweeps', () => {
  const input = inputOf({ sweeps: [quorums('healthy'), quorums('slow', { delay: '50-150,n4=2000' })] });
  expect(cellsOf(firstTable(input), 'load')).toEqual(['healthy', 'healthy', 'healthy', 'slow', 'slow', 'slow']);
  const [chart] = chartsOf(documentOf(input));
  expect(chart!.name).toBe('latency-vs-quorum');
  expect(chart!.alt).toMatch(/^Mean latency of a write: healthy [^;]+; slow /);
  expect(JSON.stringify(chart!.spec)).not.toMatch(/median|p9\d/i);
  expect(headlineText(input.result)).toMatch(
    /^In "healthy", the mean latency rises from \S+ ms at quorum 1 to \d{3} ms at quorum 3\. In "slow", .* to 200\d ms at quorum 3\./,
  );
});

test('the increase begins anew with each sweep, and is marked with ~ within the noise', () => {
  const table = firstTable(inputOf({ sweeps: [quorums('a', { delay: 'n2=100,n3=100,n4=400' }), quorums('b', { delay: '100' })] }));
  expect(cellsOf(table, 'increase')).toEqual(['', '−0.4~', '+300', '', '−0.4~', '+0.1~']);
});

test('chance gives at most 1 of 20 equal loads an increase', () => {
  const prng = new Prng(FIRST_SEED).fork('increase');
  const values = Array.from({ length: 301 }, (_, index) => `${index + 1}`);
  const sweeps = [sweepOf('equal', 'value_bytes', values, () => ({ seed: prng.int(1e6) }))];
  const { table } = loadTable(withLoads(makeRun({ sweeps }).result), ['increase'])!;
  const increases = cellsOf(table, 'increase').slice(1);
  expect(increases.filter((cell) => cell.endsWith('~')).length).toBeGreaterThanOrEqual(285);
});

/** A sweep, and then a load in which a follower is killed after a second. */
function crashInput(): ReportInput {
  const crash = singleLoad('crash', {
    ...SMALL,
    rate: 10,
    override: () => ({ load: { ...loadFacts('crash quorum=3'), has_actions: true } }),
  });
  const sweeps = [quorums('sweep', { writes: 100 }), crash];
  const beganMs = makeRun({ sweeps }).result.sweeps[1]!.results[0]!.began_ms;
  return inputOf({ sweeps, marks: [eventOf('kill', 'kill n4', beganMs + 1000, beganMs + 9000)] });
}

test('a narrow terminal leaves out the median, p99, the increase and the throughput, in that order, and never a failure', () => {
  const table = firstTable(crashInput());
  const gone = new Set<string>();
  for (let width = 200; width > 0; width--)
    for (const heading of headingsOf(table)) if (!headingsOf(fitTable(table, width, 2)).includes(heading)) gone.add(heading);
  expect([...gone].slice(0, 4)).toEqual(['median', 'p99', 'increase', 'writes/s']);
  expect(headingsOf(fitTable(table, 1, 2))).toEqual(['load', 'quorum', 'failed', 'write outage', 'mean', 'p95']);
});

test('a phase is indented below its load, and has its percentiles, but no throughput and no increase', () => {
  const table = firstTable(crashInput());
  expect(cellsOf(table, 'load').slice(3)).toEqual(['crash', '  at first', '  +1.0 s kill n4']);
  for (const heading of ['median', 'p95', 'p99']) expect(cellsOf(table, heading).join(' ')).toMatch(/^(?:[\d.]+\*? ?){6}$/);
  expect(cellsOf(table, 'writes/s').slice(3)).toEqual([expect.stringMatching(/^\d/), '', '']);
  expect(cellsOf(table, 'increase').slice(3)).toEqual(['', '', '']);
});

test('a load that only reads has its throughput and its latency beside a load that writes', () => {
  const input = inputOf({ sweeps: [singleLoad('writing', SMALL), singleLoad('reading', { ...SMALL, readShare: 1 })] });
  expect(cellsOf(firstTable(input), 'requests/s')).toEqual(Array(2).fill(expect.stringMatching(/^[1-9]/)));
  const [writes, reads] = chartsOf(documentOf(input));
  expect(writes!.alt).toMatch(/^Mean latency of a write: [\d.]+ ms at writing\.$/);
  expect(reads!.alt).toMatch(/^Mean latency of a read: [\d.]+ ms at reading\.$/);
});

test('the charts begin with the first sweep, or else with the timeline', () => {
  expect(chartNames(crashInput()).slice(0, 3)).toEqual(['latency-vs-quorum', 'time', 'timeline']);
  expect(chartNames(inputOf({ sweeps: [singleLoad('alone')] }))[0]).toBe('timeline');
  const clients = sweepOf('clients', 'concurrency', ['1', '5'], (value) => ({ concurrency: Number(value) }));
  const sweeps = [singleLoad('a'), clients, quorums('quorums'), singleLoad('b')];
  expect(chartNames(inputOf({ sweeps })).slice(0, 4)).toEqual([
    'changes-by-concurrency',
    'rate-vs-concurrency',
    'latency-vs-quorum',
    'changes-by-load',
  ]);
});

test.for<[string, SweptLab, string]>([
  ['a parameter of the load', sweepOf('a', 'keys', ['1', '5'], (keys) => ({ keys: Number(keys) })), 'changes-by-keys rate-vs-keys'],
  ['a parameter of the cluster', sweepOf('a', 'delay', ['1', '5'], (delay) => ({ delay })), 'changes-by-delay'],
  ['a follower that is down', quorums('a', { down: ['n4'] }), 'latency-vs-quorum failed_share-vs-quorum'],
])('the charts of a sweep with %s', ([, sweep, names]) => {
  expect(chartNames(inputOf({ sweeps: [sweep] })).join(' ')).toMatch(new RegExp(`^${names} time `));
});

test('the headline has the failed requests, and does not repeat the result of a parity step', () => {
  const headlineWith = (failShare: number, parity: Story['parity']): string =>
    headlineText(inputOf({ sweeps: [singleLoad('load', { ...SMALL, failShare: () => failShare })], ...(parity && { parity }) }).result);
  const step = [lookOf('check', 'looked', 9000, ['match', 'lag', 'unreachable'])];
  expect(headlineWith(0, undefined)).toBe('No write failed.');
  expect(headlineWith(1, step)).toBe('Failed writes: 30 of 30.');
  expect(headlineWith(0, step)).toBe('No write failed.');
});

test('an unreliable mean has its mark and one note, and its mark in the title of the plot', () => {
  const [unreliable] = makeBenchRun({ busy: { generator: 0.95 } }).result.sweeps[0]!.results;
  const { input } = makeBenchRun({ override: ({ quorum }) => (quorum === 1 ? unreliable! : {}) });
  const findings = [runFinding('unreliable_mean', 'the load generator was busy')];
  const run: ReportInput = { ...input, result: { ...input.result, verdict: 'inconclusive', findings } };
  const document = documentOf(run);
  expect(cellsOf(firstTable(run), 'mean').map((cell) => cell.endsWith('?'))).toEqual([true, false, false, false, false]);
  expect(firstTable(run).notes.filter((note) => note.startsWith('?'))).toHaveLength(1);
  expect(document.verdict?.text).toMatch(/^inconclusive: /);
  expect(titleText(chartsOf(document)[0]!)).toMatch(/^The mean latency rises from \d+ ms \(\?\) at quorum 1 to \d+ ms at quorum 5$/);
});
