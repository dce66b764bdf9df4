/**
 * `npm run bench scale` measures processor time and memory of commands that work on all data, with 1,000, 10,000 and 100,000 keys or operations. The
 * goal is met if none of them grows faster than its task: ten times the data take at most ten times the processor time.
 *
 * The commands run on a cluster of two followers. A command without any task takes about 0.2 s and 70 MB, which is in every value.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Prng } from '../../src/lib/prng.ts';
import { randomHistory } from '../history/histories.ts';
import { withCluster, writeKeys } from './cluster.ts';
import { kvctl } from './command.ts';
import { historyLines } from './history-lines.ts';
import { MISSED_TARGET } from './targets.ts';

const SIZES = [1_000, 10_000, 100_000] as const;
/** Measured values vary, so growth up to this factor above the size's counts as proportional. */
const TOLERANCE = 1.3;

interface Cost {
  readonly seconds: number;
  readonly megabytes: number;
}

const directory = mkdtempSync(join(tmpdir(), 'kvctl-scale-'));
const usageFile = join(directory, 'usage');
const hook = join(directory, 'usage.mjs');
writeFileSync(
  hook,
  `import { writeFileSync } from 'node:fs';
process.on('exit', () => {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  writeFileSync(${JSON.stringify(usageFile)}, JSON.stringify({ seconds: (userCPUTime + systemCPUTime) / 1e6, megabytes: maxRSS / 1024 }));
});`,
);

try {
  const costs = new Map<string, Cost[]>();
  const measure = async (name: string, args: readonly string[], codes: readonly number[] = [0]) => {
    const { code } = await kvctl(args, { NODE_OPTIONS: `--import=${pathToFileURL(hook).href}` });
    if (!codes.includes(code)) throw new Error(`kvctl ${args.join(' ')} ended with exit code ${code}`);
    costs.set(name, [...(costs.get(name) ?? []), JSON.parse(readFileSync(usageFile, 'utf8')) as Cost]);
  };
  await withCluster({ followers: 2, quorum: 2, delay: '0' }, async (cluster) => {
    const file = join(directory, 'keys.ndjson');
    for (const [index, size] of SIZES.entries()) {
      await writeKeys(cluster, SIZES[index - 1] ?? 0, size);
      await measure('parity --full', ['parity', '--wait', '60s', '--full', '-n', 'perf']);
      await measure('list -o ndjson', ['list', '-o', 'ndjson', '-n', 'perf']);
      // 5: a busy machine made the values unreliable.
      const load = ['--quorums', '1', '--writes', '100', '--out', join(directory, `run-${size}`)];
      await measure('bench of 100 writes', ['bench', ...load, '-n', 'perf'], [0, 5]);
      writeFileSync(file, Array.from({ length: size }, (_, i) => `{"key":"key${i}","value":${i}}\n`).join(''));
      await measure('put --from', ['put', '--from', file, '-n', 'perf']);
    }
  });
  for (const size of SIZES) {
    const file = join(directory, 'history.ndjson');
    const operations = randomHistory({ operations: size, clients: 50, reads: 0.5 }, new Prng(1));
    writeFileSync(file, historyLines(operations).join('\n'));
    await measure('check-history, 50 clients on one key', ['check-history', file]);
  }
  const isMet = print(costs);
  process.exitCode = isMet ? 0 : MISSED_TARGET;
} finally {
  rmSync(directory, { recursive: true, force: true });
}

function print(costs: ReadonlyMap<string, readonly Cost[]>): boolean {
  const growing = [...costs].map(([name, all]) => {
    const [, middle, last] = all as [Cost, Cost, Cost];
    const growth = last.seconds / middle.seconds;
    const cells = all.map(({ seconds, megabytes }) => `${seconds.toFixed(1)} s ${megabytes.toFixed(0).padStart(5)} MB`.padStart(18));
    process.stdout.write(`${name.padEnd(38)}${cells.join('')}  last step ×${growth.toFixed(1)}\n`);
    return growth > 10 * TOLERANCE ? [name] : [];
  });
  const tooFast = growing.flat();
  process.stdout.write(`goal, at most ×10 for ten times the data: ${tooFast.length === 0 ? 'met' : `missed by ${tooFast.join(', ')}`}\n`);
  return tooFast.length === 0;
}
