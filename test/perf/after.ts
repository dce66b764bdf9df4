/**
 * `npm run bench after` measures how long after the last response of a load a kill of the leader in `after` begins. Followers catch up during
 * this time, so it hides lost writes. It needs an idle machine.
 *
 * `--stores` and `--writes` take lists. Each combination is a sweep of five rows, and its value is their median.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import { kvctl } from './command.ts';

const GOAL_MS = 30;

const { values: options } = parseArgs({
  options: { stores: { type: 'string', default: 'sqlite,memory,redis' }, writes: { type: 'string', default: '20,2000,20000' } },
});

/** Returns the time from the last response to the beginning of the kill, for each row. */
async function gapsOf(store: string, writes: number): Promise<number[]> {
  const home = await mkdtemp(join(tmpdir(), 'kvctl-after-'));
  try {
    const file = join(home, 'after.yaml');
    const steps = [
      { sweep: { value_bytes: '16-20' }, load: { writes, keys: 100_000, concurrency: 20 }, after: [{ kill: 'leader' }, { restart: 'n1' }] },
    ];
    await writeFile(file, JSON.stringify({ name: 'after', cluster: { followers: 2, quorum: 1, delay: '200,n2=5', store }, steps }));
    const { stdout } = await kvctl(['run', file, '--quiet', '--no-report', '-o', 'json', '--out', join(home, 'run')], { KVCTL_HOME: home });
    const { sweeps, marks }: RunResult = JSON.parse(stdout);
    const kills = marks.filter(({ kind }) => kind === 'kill');
    return sweeps.flatMap(({ results }) => results).map((row, index) => (kills[index]?.began_ms ?? Number.NaN) - row.ended_ms);
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

for (const store of options.stores.split(',')) {
  for (const writes of options.writes.split(',').map(Number)) {
    const gaps = await gapsOf(store, writes);
    const medianMs = gaps.toSorted((a, b) => a - b)[2] ?? Number.NaN;
    const verdict = medianMs <= GOAL_MS ? 'met' : 'missed';
    console.log(
      `${store}, ${writes} writes: ${medianMs.toFixed(0)} ms (rows: ${gaps.map(Math.round).join(', ')})  goal ${GOAL_MS} ms: ${verdict}`,
    );
  }
}
