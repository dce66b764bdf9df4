/** Loads that read their own writes, under faults. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import type { RowSample } from '../../../src/bench/run-folder/reader.ts';
import { homeOfTest } from '../home-per-test.ts';
import { expectStepAtDelay } from '../read-after.ts';

async function run(scenario: object) {
  const home = homeOfTest();
  writeFileSync(join(home.path, 's.yaml'), JSON.stringify({ name: 's', accept_inconclusive: true, ...scenario }));
  const { exitCode, stdout, stderr } = await home.kvctl(['run', 's.yaml', '--out', 'run', '--initial-warmup', '0', '--no-report']);
  expect(exitCode, stdout + stderr).toBe(0);
  const result: RunResult = JSON.parse(readFileSync(join(home.path, 'run/summary.json'), 'utf8'));
  const lines = readFileSync(join(home.path, 'run/samples.ndjson'), 'utf8').trimEnd().split('\n');
  return { row: result.sweeps[0]?.results[0], samples: lines.map((line): RowSample => JSON.parse(line)) };
}

function rankOf(version: string | null): number {
  const [epoch = 0, seq = 0] = (version ?? '0.0').split('.').map(Number);
  return epoch * 1e9 + seq;
}

test('reads before the delay are stale, and reads after it are fresh, unless they have their mark', () => expectStepAtDelay('memory'));

test('the stale reads of a load with a failover are those that its raw data show', async () => {
  const { row, samples } = await run({
    cluster: { followers: 4, quorum: 2, delay: '0-200', failover: '1s' },
    // On a busy machine, the reads are so late that only those at n5 are stale.
    steps: [
      { partition: 'n5' },
      { load: { rate: 30, duration: '8s', read_after: '20ms', read_from: 'followers' }, during: [{ at: '1s', kill: 'n1' }] },
    ],
    expect: { all: ['failed>0', 'lost==0'] },
  });
  const acknowledged = new Map(samples.filter(({ op, ok }) => op === 'put' && ok).map((write) => [write.index, write]));
  const reads = samples.filter(({ op }) => op === 'get');
  expect(reads.map(({ index }) => index).sort()).toEqual([...acknowledged.keys()].sort());
  const stale = reads.filter(({ ok, index, version }) => ok && rankOf(version) < rankOf(acknowledged.get(index)?.version ?? null));
  expect(row).toMatchObject({ load: { has_new_leader: true }, reads: { requests: reads.length, stale: stale.length } });
  expect(stale).not.toEqual([]);
});

test('a read that its node gives up counts as failed', async () => {
  const { row, samples } = await run({
    cluster: { followers: 1, quorum: 0, delay: 0 },
    steps: [{ partition: 'n2' }, { load: { writes: 2, read_after: '0ms', read_from: 'n2', min_version: true } }],
    expect: { all: ['reads_failed==2'] },
  });
  expect([row?.reads?.stale, ...samples.flatMap(({ error }) => error ?? [])]).toEqual([undefined, 'not_caught_up', 'not_caught_up']);
});

test('a crash follows the last read, so `read_after` gives the followers that time without a mark', async () => {
  const { row } = await run({
    cluster: { followers: 2, quorum: 0, delay: 100 },
    steps: [{ load: { writes: 5, read_after: '300ms' }, after: [{ kill: 'n1' }, { promote: { node: 'n2', force: true } }] }],
  });
  expect(row?.lost_writes?.own.is_exact).toBe(true);
  expect(row?.late_crash).toBeUndefined();
});
