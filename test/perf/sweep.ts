/**
 * `npm run bench sweep`: what a run's own observations cost. It prints the overhead of a write in the default sweep, and the time and the
 * size of a run with ten times its writes. Options: --rounds 3, and --against DIRECTORY for another checkout, which runs by turns.
 */
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { execaNode } from 'execa';
import { packageRoot } from '#entry';
import { median } from './cluster.ts';

const { values: options } = parseArgs({
  options: { rounds: { type: 'string', default: '3' }, against: { type: 'string', multiple: true, default: [] } },
});

interface Cost {
  readonly overheadMs: number;
  readonly seconds: number;
  readonly kib: number;
  readonly lagKib: number;
}

async function sweep(checkout: string, writes: number): Promise<Cost> {
  const home = await mkdtemp(join(tmpdir(), 'kvctl-sweep-'));
  try {
    const folder = join(home, 'run');
    const words = ['bench', '--quorums', '1-5', '--writes', `${writes}`, '--out', folder, '--json'];
    const ran = await execaNode(join(checkout, 'bin', 'kvctl'), words, { cwd: home, env: { KVCTL_HOME: home }, ipc: false, reject: false });
    const { results } = JSON.parse(ran.stdout) as { results: { overhead_ms: { mean: number } }[] };
    const files = await readdir(folder, { recursive: true });
    const sizes = await Promise.all(files.map(async (file) => (await stat(join(folder, file))).size / 1024));
    return {
      overheadMs: median(results.map((row) => row.overhead_ms.mean)),
      seconds: ran.durationMs / 1000,
      kib: sizes.reduce((sum, size) => sum + size, 0),
      lagKib: sizes[files.indexOf('lag.ndjson')] ?? 0,
    };
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

const checkouts = [packageRoot, ...options.against].map((path) => ({ path, costs: [] as Cost[] }));
for (let round = 0; round < Number(options.rounds); round++) {
  for (const { path, costs } of round % 2 === 0 ? checkouts : checkouts.toReversed()) costs.push(await sweep(path, 100));
}
const [own = []] = checkouts.map(({ costs }) => costs);
const usual = (costs: readonly Cost[], figure: keyof Cost): number => median(costs.map((cost) => cost[figure]));
for (const { path, costs } of checkouts) {
  const overheads = costs.map(({ overheadMs }) => overheadMs.toFixed(2)).join(', ');
  console.log(`overhead ${overheads} ms, ${(usual(costs, 'overheadMs') / usual(own, 'overheadMs')).toFixed(2)} × the first  ${path}`);
}
const long = await sweep(packageRoot, 1_000);
const compared = (figure: keyof Cost, unit: string): string =>
  `${long[figure].toFixed(0)} ${unit} (${(long[figure] / usual(own, figure)).toFixed(1)} ×)`;
console.log(`ten times the writes: ${compared('seconds', 's')}, folder ${compared('kib', 'KiB')}, lag.ndjson ${compared('lagKib', 'KiB')}`);
