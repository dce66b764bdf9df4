/**
 * `npm run bench warm-up` measures whether the first row of `kvctl bench` is slower than the last one only because the programs are not warm yet.
 * Without delays, the latency of a write is all overhead. Half of the runs measure the quorums in falling order, so that the cost of a
 * higher quorum cancels out.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { median } from './cluster.ts';
import { kvctl } from './command.ts';

const ROUNDS = 6;
const GOAL = 1.6;

const home = await mkdtemp(join(tmpdir(), 'kvctl-warm-up-'));
try {
  for (const store of ['sqlite', 'memory']) {
    const ratios: number[] = [];
    for (let round = 0; round < 2 * ROUNDS; round++) {
      const quorums = round % 2 === 0 ? '1,2,3,4,5' : '5,4,3,2,1';
      const args = ['bench', '--quorums', quorums, '--delay', '0', '--store', store, '--out', join(home, `${store}-${round}`)];
      const { stdout } = await kvctl([...args, '--quiet', '-o', 'json'], { KVCTL_HOME: home });
      const rows = (JSON.parse(stdout) as { results: { overhead_ms: { mean: number } }[] }).results.map((row) => row.overhead_ms.mean);
      ratios.push((rows.at(0) ?? Number.NaN) / (rows.at(-1) ?? Number.NaN));
      process.stdout.write(`${store}, quorums ${quorums}: overhead ${rows.map((ms) => ms.toFixed(1)).join(', ')} ms\n`);
    }
    const ratio = median(ratios);
    process.stdout.write(`${store}: first row ${ratio.toFixed(2)} × the last one  goal ${GOAL}: ${ratio <= GOAL ? 'met' : 'missed'}\n`);
  }
} finally {
  await rm(home, { recursive: true, force: true });
}
