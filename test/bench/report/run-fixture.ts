// Scenario runs for tests of the report. Their sweeps come from the bench fixture, one after the other on one time axis.

import { type StaleRead, stalePoints } from '../../../src/bench/analysis/followers/stale-reads.ts';
import type {
  BenchResult,
  ExpectationResult,
  ParityColumn,
  Row,
  RunEvent,
  RunResult,
  StaleReads,
  StepResult,
} from '../../../src/bench/analysis/schemas/result-schema.ts';
import { addTimelines } from '../../../src/bench/analysis/timeline.ts';
import type { Chart } from '../../../src/bench/report/charts/chart.ts';
import { chartsOf, mainBlocks } from '../../../src/bench/report/document.ts';
import type { ReportInput } from '../../../src/bench/report/input.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import type { Table } from '../../../src/bench/report/tables/table.ts';
import type { RowSample } from '../../../src/bench/run-folder/reader.ts';
import { rawInput } from '../../../src/bench/run-folder/write-report.ts';
import type { ParityRow } from '../../../src/cluster/model/parity-schema.ts';
import type { WriteTrace } from '../../../src/cluster/model/write-trace.ts';
import { parseDistribution, quantileOf } from '../../../src/lib/distribution.ts';
import { Prng } from '../../../src/lib/prng.ts';
import { parityRow } from '../../support/parity-row.ts';
import type { MadeBench } from './bench-fixture.ts';
import { type Lab, makeBench, makeSweep, type SweptLab } from './bench-fixture.ts';
import { type DurabilityLab, makeDurabilityRun } from './durability-fixture.ts';

export interface Story {
  readonly comparesEngines?: true;
  readonly scenario?: string;
  readonly why?: string;
  readonly sweeps?: readonly SweptLab[];
  readonly marks?: readonly RunEvent[];
  readonly steps?: readonly StepResult[];
  readonly parity?: readonly ParityColumn[];
  readonly expectations?: readonly ExpectationResult[];
  readonly staleReads?: readonly StaleReads[];
}

export interface MadeRun {
  readonly result: RunResult;
  readonly samples: readonly RowSample[];
  readonly trace: readonly (WriteTrace & { readonly row: string })[];
  readonly input: ReportInput;
}

/** A run without any findings. */
export const NOTHING: RunResult = {
  schema_version: 1,
  kind: 'run',
  scenario: 'lab-2',
  why: '',
  verdict: 'ok',
  reason: 'nothing was expected',
  target: 'local',
  seed: 1,
  sweeps: [],
  stale_reads: [],
  durability: null,
  chaos: null,
  steps: [],
  marks: [],
  parity: [],
  expectations: [],
};

const CIRCUMSTANCES = { environment: { kvctl: '0.1.0', node: 'v24' }, startedAt: '2025-11-21T01:45:01Z' };

/** Returns a benchmark as the verb `bench` stores it. */
export function makeBenchRun(lab: Lab = {}): MadeRun {
  const { result: sweep, samples, trace, parity } = makeBench(lab);
  const result: RunResult = { ...NOTHING, kind: 'bench', scenario: 'bench', sweeps: [sweep], parity };
  const byRow = Map.groupBy(samples, (sample) => sample.row);
  return { result, samples, trace, input: { result, ...rawInput(result, byRow), ...CIRCUMSTANCES, command: 'kvctl bench --seed 1' } };
}

/** Returns the input of the report of a benchmark with this sweep. */
function benchInput({ result: sweep, distributions = [] }: Pick<MadeBench, 'result'> & Partial<MadeBench>): ReportInput {
  const result: RunResult = { ...NOTHING, kind: 'bench', scenario: 'bench', sweeps: [sweep] };
  return { result, requests: [], distributions: new Map([[sweep.name, distributions]]), ...CIRCUMSTANCES, command: 'kvctl bench' };
}

/** Returns the first table of a benchmark with this sweep. */
export function benchTable(sweep: BenchResult, marks: readonly RunEvent[] = []): Table {
  const input = benchInput({ result: sweep });
  const blocks = mainBlocks(documentOf({ ...input, result: { ...input.result, marks: [...marks] } }));
  return blocks.flatMap((block) => (block.kind === 'table' ? [block.table] : []))[0]!;
}

/** Returns the charts of a benchmark with this sweep. */
export function sweepCharts(result: BenchResult, distributions: MadeBench['distributions']): readonly Chart[] {
  return chartsOf(documentOf(benchInput({ result, distributions })));
}

/** Returns a durability run as `bench --durability` stores it. */
export function makeDurabilityDocument(lab: DurabilityLab = {}): MadeRun & Pick<ReturnType<typeof makeDurabilityRun>, 'trials'> {
  const { result: durability, trials } = makeDurabilityRun(lab);
  const result: RunResult = { ...NOTHING, kind: 'durability', scenario: 'durability', durability };
  const input = { result, requests: [], distributions: new Map(), ...CIRCUMSTANCES, command: 'kvctl bench --durability --seed 1' };
  return { result, samples: [], trace: [], trials, input };
}

export function makeRun(story: Story = {}): MadeRun {
  let beganMs = 300;
  const made = (story.sweeps ?? [quorumSweep()]).map((lab) => {
    const sweep = makeSweep({ ...lab, beganMs });
    beganMs = Math.max(0, ...sweep.result.results.map((row) => row.ended_ms)) + 800;
    return sweep;
  });
  const sweeps = made.map(({ result }) => result);
  const recorded: RunResult = {
    ...NOTHING,
    scenario: story.scenario ?? 'lab-2',
    why: story.why ?? 'Repeats the course lab: what each write quorum costs.',
    sweeps,
    ...(story.comparesEngines && { compares_engines: true }),
    stale_reads: story.staleReads ?? [],
    steps: story.steps ?? sweeps.map((sweep, i) => stepOf(`${sweep.name}`, 'sweep', i * 1000, beganMs)),
    marks: story.marks ?? [],
    parity: story.parity ?? made.flatMap(({ parity }) => parity),
    expectations: story.expectations ?? expectationsOf(sweeps[0]?.results[0]),
  };
  const samples = made.flatMap((each) => each.samples);
  const byRow = Map.groupBy(samples, (sample) => sample.row);
  const result = addTimelines(recorded, byRow);
  const input = { result, ...rawInput(result, byRow), ...CIRCUMSTANCES, command: 'kvctl run lab-2 --seed 1' };
  return { result, samples, trace: made.flatMap((each) => each.trace), input };
}

/** Returns an expectation about the first row, judged by its values. */
function expectationsOf(row: Row | undefined): ExpectationResult[] {
  if (row === undefined) return [];
  const got = row.p95_latency_ms;
  return [{ step: row.row, threshold: 'p(95)<900', got, is_met: got !== null && got < 900 }];
}

export function quorumSweep(more: Partial<SweptLab> = {}): SweptLab {
  const each = (value: string) => ({ ...more, quorums: [Number(value)] });
  return { name: 'sweep-1', parameter: 'quorum', values: ['1', '2', '3', '4', '5'], each, ...more };
}

/** Runs with many findings, with almost none, and with failures. */
export const RUNS: Readonly<Record<string, Story>> = {
  'the course lab': {},
  'faults, reads and a sweep of delays': {
    sweeps: [
      singleLoad('steady', { readShare: 0.3, delay: '0-200' }),
      singleLoad('one-down', { delay: '0-200', failShare: () => 0.3 }),
      quorumSweep({ name: 'delays', parameter: 'delay', values: ['0-10', '0-10,n3=50,n4=0-1000', '5'], each: (delay) => ({ delay }) }),
    ],
    marks: [
      eventOf('kill', 'kill n6', 2_000, 9_000),
      eventOf('quorum', 'quorum 3 → 5', 4_000),
      eventOf('partition', 'partition n1 from n2, n3', 5_000, 12_000),
    ],
  },
  'databases one after the other': {
    comparesEngines: true,
    sweeps: [
      quorumSweep({ name: 'kvctl' }),
      quorumSweep({ name: 'PostgreSQL', store: 'postgres' }),
      quorumSweep({ name: 'Redis', store: 'redis' }),
    ],
  },
  'every write failed': { sweeps: [quorumSweep({ failShare: () => 1 })] },
  'one write': { sweeps: [singleLoad('load', { writes: 1 })] },
  'stale reads only': { sweeps: [], staleReads: [makeStale({ name: 'one ack' }).stale, makeStale({ name: 'five', quorum: 5 }).stale] },
  'a sweep that was cut off before its first row': { sweeps: [quorumSweep({ values: [] })] },
  'nothing but steps': {
    sweeps: [],
    parity: [],
    expectations: [],
    steps: [
      stepOf('put-1', 'put', 0, 5),
      stepOf('kill-2', 'kill', 5, 90, { status: 'failed', detail: 'no such node' }),
      stepOf('get-3', 'get', null, null, { status: 'skipped' }),
    ],
    marks: [eventOf('kill', 'kill n6', 90, 100)],
  },
  'a hundred marks': {
    marks: Array.from({ length: 100 }, (_, i) => eventOf('pause', `pause n${i}`, i * 300, i % 2 === 0 ? null : i * 300 + 5_000)),
  },
};

/** Returns a load that is not part of a sweep. */
export function singleLoad(name: string, more: Partial<SweptLab> = {}): SweptLab {
  return quorumSweep({ name, values: ['3'], ...more });
}

export function stepOf(
  step: string,
  kind: string,
  began_ms: number | null,
  ended_ms: number | null,
  more: Partial<StepResult> = {},
): StepResult {
  return { step, kind, title: `${kind} of ${step}`, status: 'done', began_ms, ended_ms, detail: '', ...more };
}

export function eventOf(kind: string, text: string, at_ms: number, until_ms: number | null = null): RunEvent {
  return { kind, text, nodes: ['n6'], at_ms, until_ms };
}

export function lookOf(
  step: string,
  moment: ParityColumn['moment'],
  at_ms: number,
  statuses: readonly (ParityRow['status'] | Partial<ParityRow>)[] = ['match', 'match', 'match', 'match', 'match'],
): ParityColumn {
  const rows = statuses.map((status, i) => {
    const own = typeof status === 'string' ? { status } : status;
    return parityRow({ url: `http://127.0.0.1:${8001 + i}`, node: `n${i + 2}`, ...own });
  });
  return { step, moment, at_ms, rows };
}

export interface StaleStory {
  readonly name?: string;
  readonly quorum?: number;
  readonly afterMs?: readonly number[];
  readonly writes?: number;
  readonly followers?: number;
  readonly delay?: string;
}

/** Returns stale reads as a scenario measures them: every write is read at one follower at each of the times. */
export function makeStale(story: StaleStory = {}): { stale: StaleReads; reads: readonly StaleRead[]; trace: readonly WriteTrace[] } {
  const { name = 'stale-1', quorum = 1, afterMs = [0, 50, 100, 150, 200, 300, 400], writes = 120, followers = 5, delay = '0-400' } = story;
  const distribution = parseDistribution(delay);
  if (!distribution.ok) throw new Error(distribution.message);
  const prng = new Prng(1);
  const reads: StaleRead[] = [];
  const trace: WriteTrace[] = [];
  for (let i = 0; i < writes; i++) {
    const delays = Array.from({ length: followers }, () => quantileOf(distribution.value, prng.next()));
    const floor = quorum === 0 ? 0 : [...delays].sort((a, b) => a - b)[quorum - 1]!;
    const version = `1.${i + 1}`;
    const acks = delays.map((delayMs, f) => [`n${f + 2}`, { delayMs, sentMs: delayMs, ackedMs: delayMs + 1 }] as const);
    trace.push({ version, need: quorum, storedMs: 0.2, followers: Object.fromEntries(acks) });
    for (const after of afterMs) {
      const sentMs = after + 0.3;
      reads.push({
        version,
        follower: `n${(i % followers) + 2}`,
        afterMs: after,
        sentMs,
        isStale: delays[i % followers]! > floor + 1 + sentMs,
      });
    }
  }
  return {
    stale: {
      name,
      step: name.replace(/ quorum=.*/, ''),
      quorum,
      followers,
      delay,
      points: stalePoints({ step: name, afterMs: reads.map((read) => read.afterMs) }, reads, trace, false),
    },
    reads,
    trace,
  };
}
