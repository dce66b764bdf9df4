/**
 * `npm run bench disk -- NODE…` runs a sweep with delays of 0-400 ms with this Node, and then with each given one: a copy of Node whose syncs a
 * preloaded library delays. The means of a temporary cluster must not depend on that.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { BIN } from './command.ts';

const slowNodes = process.argv.slice(2);
if (slowNodes.length === 0) throw new Error('expected the path of at least one Node with slow syncs');
const home = await mkdtemp(join(tmpdir(), 'kvctl-disk-'));
try {
  let baseline: readonly number[] = [];
  for (const node of [process.execPath, ...slowNodes]) {
    const kvctl = (line: string) =>
      execa(node, [BIN, ...line.split(' '), '-o', 'json'], { cwd: home, env: { KVCTL_HOME: home }, reject: false });
    const { checks } = JSON.parse((await kvctl('doctor')).stdout) as { checks: { id: string; value: number }[] };
    const { stdout, exitCode } = await kvctl('bench --quorums 1-5 --delay 0-400');
    const means = (JSON.parse(stdout) as { results: { avg_latency_ms: number }[] }).results.map((row) => row.avg_latency_ms);
    if (baseline.length === 0) baseline = means;
    const cells = means.map((ms, index) => `${ms.toFixed(0)} ms (${(ms / (baseline[index] ?? Number.NaN)).toFixed(2)})`);
    console.log(`fsync ${checks.find(({ id }) => id === 'disk')?.value.toFixed(1)} ms: ${cells.join(', ')}; exit code ${exitCode}`);
  }
} finally {
  await rm(home, { recursive: true, force: true });
}
