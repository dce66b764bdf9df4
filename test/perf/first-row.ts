/**
 * `npm run bench first-row` measures what the first row of a sweep pays for its place. It needs an idle machine.
 *
 * - `lab`: the lab's experiment, ten times (--runs). Its first row has the shortest delays, so it has the highest rate of writes, and its
 *   overhead is the first to make a run inconclusive.
 * - `lab-4`: the load of that scenario, as often, with its quorums in ascending and in descending order by turns.
 *
 * `--only NAME` runs one of the two. Words after a further `--` go to `kvctl bench`.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { kvctl } from './command.ts';

const LAB = '--quorums 1-5 --delay 10-150 --writes 120 --keys 15 --concurrency 12';
const LAB_4 = '--store memory --delay 0.1-1.0 --writes 10000 --keys 100 --concurrency 20';
const OVERHEAD_GOAL = 1.5;
const CONCLUSIVE_GOAL = 0.9;
const LATENCY_GOAL = 1.15;

interface Sweep {
  readonly code: number;
  readonly ms: number;
  readonly initial_warmup_writes: number;
  readonly results: readonly { readonly avg_latency_ms: number; readonly overhead_ms: { readonly mean: number } }[];
}

const { values: options, positionals } = parseArgs({
  options: { runs: { type: 'string', default: '10' }, only: { type: 'string' } },
  allowPositionals: true,
});
const runs = Number(options.runs);
const verdict = (isMet: boolean): string => (isMet ? 'met' : 'missed');
const listed = (values: readonly number[]): string => values.map((ms) => ms.toFixed(1)).join(', ');

/** Of an even number of values, the mean of the middle two. */
function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] as number) + (sorted[Math.ceil(middle)] as number)) / 2;
}

async function sweep(words: string): Promise<Sweep> {
  const home = await mkdtemp(join(tmpdir(), 'kvctl-first-row-'));
  try {
    const command = ['bench', ...words.split(' '), '--quiet', '-o', 'json', ...positionals, '--out', join(home, 'run')];
    const { code, stdout, ms } = await kvctl(command, { KVCTL_HOME: home });
    return { ...JSON.parse(stdout), code, ms };
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

async function measureLab(): Promise<void> {
  const ratios: number[] = [];
  let conclusive = 0;
  for (let run = 0; run < runs; run++) {
    const { code, results } = await sweep(LAB);
    const overheads = results.map((row) => row.overhead_ms.mean);
    ratios.push((overheads.at(0) ?? Number.NaN) / (overheads.at(-1) ?? Number.NaN));
    if (code === 0) conclusive += 1;
    console.log(`exit code ${code}, overhead ${listed(overheads)} ms`);
  }
  const ratio = median(ratios);
  console.log(`first row ${ratio.toFixed(2)} × the last one  goal ${OVERHEAD_GOAL}: ${verdict(ratio <= OVERHEAD_GOAL)}`);
  console.log(
    `${conclusive} of ${runs} runs conclusive  goal ${100 * CONCLUSIVE_GOAL} %: ${verdict(conclusive >= CONCLUSIVE_GOAL * runs)}`,
  );
}

async function measureLab4(): Promise<void> {
  const ratios: number[] = [];
  const seconds: number[] = [];
  for (let run = 0; run < runs; run++) {
    const quorums = run % 2 === 0 ? '1,2,3,4,5' : '5,4,3,2,1';
    const { results, ms, initial_warmup_writes: warmUp } = await sweep(`--quorums ${quorums} ${LAB_4}`);
    const [first = Number.NaN, ...others] = results.map((row) => row.avg_latency_ms);
    ratios.push(first / median(others));
    seconds.push(ms / 1000);
    console.log(`quorums ${quorums} after ${warmUp} writes: means ${listed([first, ...others])} ms, ratio ${ratios.at(-1)?.toFixed(2)}`);
  }
  const ratio = median(ratios);
  console.log(`first row ${ratio.toFixed(2)} × the median of the others  goal ${LATENCY_GOAL}: ${verdict(ratio <= LATENCY_GOAL)}`);
  console.log(`a run takes ${median(seconds).toFixed(0)} s`);
}

const chosen = Object.entries({ lab: measureLab, 'lab-4': measureLab4 }).filter(([name]) => name === (options.only ?? name));
if (chosen.length === 0) throw new Error(`--only: expected lab or lab-4, got ${options.only}`);
for (const [, measure] of chosen) await measure();
