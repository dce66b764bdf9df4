/**
 * `npm run bench overhead`: the mean overhead of a write in the five rows of a sweep, relative to minimal-cluster.ts with the same delays
 * and load. The runs alternate. It needs an idle machine.
 * Options: --rounds 5, --only 10-150 or 0-200, and --against DIRECTORY for another checkout.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { execaNode } from 'execa';
import { packageRoot } from '#entry';
import { mean } from '../../src/bench/stats/statistics.ts';
import { withRange } from './cluster.ts';

interface Experiment {
  readonly delay: string;
  readonly writes: number;
  readonly keys: number;
  readonly clients: number;
}

const EXPERIMENTS: readonly Experiment[] = [
  { delay: '10-150', writes: 120, keys: 15, clients: 12 },
  { delay: '0-200', writes: 100, keys: 10, clients: 10 },
];

const { values: options } = parseArgs({
  options: { against: { type: 'string', multiple: true, default: [] }, only: { type: 'string' }, rounds: { type: 'string', default: '5' } },
});

async function overheadsOfReference({ delay, writes, clients }: Experiment): Promise<number[]> {
  const args = [...delay.split('-'), `${writes}`, `${clients}`];
  return JSON.parse((await execaNode(join(import.meta.dirname, 'minimal-cluster.ts'), args, { ipc: false })).stdout);
}

async function overheadsOf(checkout: string, { delay, writes, keys, clients }: Experiment): Promise<number[]> {
  const home = await mkdtemp(join(tmpdir(), 'kvctl-overhead-'));
  try {
    const words = `bench --quorums 1-5 --delay ${delay} --writes ${writes} --keys ${keys} --concurrency ${clients} --seed 10 -q -o json`;
    // An inconclusive run has its overhead, too.
    const settings = { cwd: home, env: { KVCTL_HOME: home }, ipc: false, reject: false, stderr: 'inherit' } as const;
    const { stdout } = await execaNode(join(checkout, 'bin/kvctl'), words.split(' '), settings);
    return JSON.parse(stdout).results.map((row: { overhead_ms: { mean: number } }) => row.overhead_ms.mean);
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

function meanOf(name: string, overheads: readonly number[]): number {
  console.log(`  ${overheads.map((ms) => ms.toFixed(2)).join('  ')} ms  ${name}`);
  return mean(overheads);
}

const chosen = EXPERIMENTS.filter(({ delay }) => delay === (options.only ?? delay));
if (chosen.length === 0) throw new Error(`--only: expected 10-150 or 0-200, got ${options.only}`);
for (const experiment of chosen) {
  const ratios = new Map([packageRoot, ...options.against].map((checkout): [string, number[]] => [checkout, []]));
  for (let round = 0; round < Number(options.rounds); round++) {
    const reference = meanOf('minimal servers', await overheadsOfReference(experiment));
    for (const [checkout, own] of ratios) own.push(meanOf(checkout, await overheadsOf(checkout, experiment)) / reference);
  }
  for (const [checkout, own] of ratios) console.log(`${experiment.delay} ms, ${checkout}: ${withRange(own, 2)} of the minimal servers`);
}
