/**
 * `npm run bench compare` counts how often `kvctl compare` finds a change of the mean between identical commands, and how often it
 * detects delays that are 10 % longer. It needs an idle machine, and makes it busy itself. The pairs share their runs (--runs).
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { type ComparedRowData, compareRuns, type MetricComparison, rowsOfSamples } from '../../src/bench/analysis/compare/runs.ts';
import { readRun } from '../../src/bench/run-folder/reader.ts';
import { EXIT } from '../../src/lib/errors.ts';
import { kvctl } from './command.ts';

const EXPERIMENT = 'bench --followers 2 --initial-warmup 300 --quiet -o json'.split(' ');
const DELAY = '100-200';
const LONGER_DELAY = '110-220';
const LONGER_RUNS = 2;
const MIN_CHANGE = 0.01;
const ALARM_GOAL = 1 / 20;

type Run = readonly ComparedRowData[];
type Pair = readonly [Run, Run];

const { values: options, positionals } = parseArgs({ options: { runs: { type: 'string', default: '7' } }, allowPositionals: true });
const runs = Number(options.runs);
if (!Number.isInteger(runs) || runs < 2) throw new Error(`expected at least 2 runs, got ${options.runs}`);
const home = await mkdtemp(join(tmpdir(), 'kvctl-compare-'));

async function measure(delay: string, busyThreads: number): Promise<Run> {
  const folder = await mkdtemp(join(home, 'run-'));
  const threads = Array.from({ length: busyThreads }, () => new Worker('for (;;);', { eval: true }));
  try {
    const { code } = await kvctl([...EXPERIMENT, ...positionals, '--delay', delay, '--out', folder], { KVCTL_HOME: home });
    if (code !== EXIT.ok && code !== EXIT.inconclusive) throw new Error(`kvctl bench exited with ${code}`);
  } finally {
    await Promise.all(threads.map((thread) => thread.terminate()));
  }
  const { samples, loads } = await readRun(folder);
  const rows = loads.flatMap((load) => load.rows);
  const figures = rows.map((row) => `${row.avg_latency_ms?.toFixed(1)} ms (others_busy ${row.others_busy?.toFixed(2)})`);
  console.log(`delay ${delay}, ${busyThreads} busy threads: ${figures.join(', ')}`);
  return rowsOfSamples(samples, loads);
}

/** The load alternates between `busyThreads` and twice as many, because a constant load would slow both runs of a pair alike. */
async function measureSeveral(count: number, delay: string, busyThreads: number): Promise<Run[]> {
  const measured: Run[] = [];
  for (let run = 0; run < count; run++) measured.push(await measure(delay, busyThreads * (1 + (run % 2))));
  return measured;
}

function pairsBetween(some: readonly Run[], others: readonly Run[]): Pair[] {
  return some.flatMap((a) => others.map((b): Pair => [a, b]));
}

function pairsWithin(some: readonly Run[]): Pair[] {
  return some.flatMap((a, i) => pairsBetween([a], some.slice(i + 1)));
}

function verdictsOf([a, b]: Pair): MetricComparison['verdict'][] {
  const means = compareRuns([a], [b], MIN_CHANGE).filter(({ figure }) => figure === 'mean');
  return means.map(({ verdict }) => verdict);
}

function printFalseAlarms(machine: string, pairs: readonly Pair[]): void {
  const alarms = pairs.map(verdictsOf).filter((rows) => rows.includes('better') || rows.includes('worse')).length;
  const verdict = alarms <= ALARM_GOAL * pairs.length ? 'met' : 'missed';
  console.log(`${machine}: false alarms in ${alarms} of ${pairs.length} pairs  goal 1 in 20: ${verdict}`);
}

function printPower(machine: string, pairs: readonly Pair[]): void {
  const rows = pairs.flatMap(verdictsOf);
  console.log(`${machine}: +10 % detected in ${rows.filter((verdict) => verdict === 'worse').length} of ${rows.length} rows`);
}

try {
  const threads = Math.ceil(availableParallelism() / 2);
  const idle = await measureSeveral(runs, DELAY, 0);
  const idleLonger = await measureSeveral(LONGER_RUNS, LONGER_DELAY, 0);
  const busy = await measureSeveral(runs, DELAY, threads);
  const busyLonger = await measureSeveral(LONGER_RUNS, LONGER_DELAY, threads);
  printFalseAlarms('idle', pairsWithin(idle));
  printFalseAlarms('busy', pairsWithin(busy));
  printFalseAlarms('a idle, b busy', pairsBetween(idle, busy));
  printPower('idle', pairsBetween(idle, idleLonger));
  printPower('busy', pairsBetween(busy, busyLonger));
  printPower('a idle, b busy', pairsBetween(idle, busyLonger));
} finally {
  await rm(home, { recursive: true, force: true });
}
