/**
 * `npm run bench first-row` runs the lab's experiment ten times (--runs). Its first row has the shortest delays, so it has the highest rate
 * of writes, and its overhead is the first to make a run inconclusive. It needs an idle machine. Words after a further `--` go to `kvctl bench`.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { median } from './cluster.ts';
import { kvctl } from './command.ts';

const EXPERIMENT = 'bench --quorums 1-5 --delay 10-150 --writes 120 --keys 15 --concurrency 12 --quiet -o json'.split(' ');
const RATIO_GOAL = 1.5;
const CONCLUSIVE_GOAL = 0.9;

const { values: options, positionals } = parseArgs({ options: { runs: { type: 'string', default: '10' } }, allowPositionals: true });
const runs = Number(options.runs);
const verdict = (isMet: boolean): string => (isMet ? 'met' : 'missed');

const home = await mkdtemp(join(tmpdir(), 'kvctl-first-row-'));
try {
  const ratios: number[] = [];
  let conclusive = 0;
  for (let run = 0; run < runs; run++) {
    const { code, stdout } = await kvctl([...EXPERIMENT, ...positionals, '--out', join(home, `${run}`)], { KVCTL_HOME: home });
    const rows = (JSON.parse(stdout) as { results: { overhead_ms: { mean: number } }[] }).results.map((row) => row.overhead_ms.mean);
    ratios.push((rows.at(0) ?? Number.NaN) / (rows.at(-1) ?? Number.NaN));
    if (code === 0) conclusive += 1;
    console.log(`exit code ${code}, overhead ${rows.map((ms) => ms.toFixed(1)).join(', ')} ms`);
  }
  const ratio = median(ratios);
  console.log(`first row ${ratio.toFixed(2)} × the last one  goal ${RATIO_GOAL}: ${verdict(ratio <= RATIO_GOAL)}`);
  console.log(
    `${conclusive} of ${runs} runs conclusive  goal ${100 * CONCLUSIVE_GOAL} %: ${verdict(conclusive >= CONCLUSIVE_GOAL * runs)}`,
  );
} finally {
  await rm(home, { recursive: true, force: true });
}
