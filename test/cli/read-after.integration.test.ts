/** Loads that read their own writes. No test depends on a race: a follower either gets a write at once, or never. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import type { RowSample } from '../../src/bench/run-folder/reader.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { runHere } from './here.ts';

async function run(scenario: object) {
  const home = homeOfTest();
  const [file, folder] = [join(home.path, 's.yaml'), join(home.path, 'run')];
  writeFileSync(file, JSON.stringify({ name: 's', accept_inconclusive: true, ...scenario }));
  const { exitCode, stdout, stderr } = await runHere(home, ['run', file, '--out', folder, '--initial-warmup', '0', '--no-report']);
  expect(exitCode, stdout + stderr).toBe(0);
  const result: RunResult = JSON.parse(readFileSync(join(folder, 'summary.json'), 'utf8'));
  const lines = readFileSync(join(folder, 'samples.ndjson'), 'utf8').trimEnd().split('\n');
  const { put: writes = [], get: reads = [] } = Object.groupBy(
    lines.map((line): RowSample => JSON.parse(line)),
    ({ op }) => op,
  );
  return { rows: result.sweeps.flatMap(({ results }) => results), writes, reads, screen: stdout.replace(/\s+/g, ' ') };
}

test('each write is read once, no earlier than planned, and its key is not written again meanwhile', async () => {
  const { rows, writes, reads, screen } = await run({
    metrics: ['reads_stale_share'],
    cluster: { followers: 2, quorum: 1, store: 'memory', delay: 0 },
    steps: [
      { partition: 'n3' },
      { sweep: { read_from: ['n3', 'n2', 'leader'] }, load: { writes: 12, concurrency: 4, keys: 1, read_after: '20ms' } },
    ],
  });
  expect(rows.map(({ reads: counts }) => [counts?.requests, counts?.stale])).toEqual([
    [12, 12],
    [12, 0],
    [12, 0],
  ]);
  for (const write of writes) {
    const [read, ...others] = reads.filter(({ row, index }) => row === write.row && index === write.index);
    expect([read?.key, read?.afterMs, read?.intendedMs, others]).toEqual([write.key, 20, read?.startMs, []]);
    expect(read?.startMs).toBeGreaterThanOrEqual(write.endMs + 20 - 1e-6);
    const sameKey = writes.filter(({ row, key }) => row === write.row && key === write.key);
    expect(sameKey.filter(({ startMs }) => startMs > write.startMs && startMs < (read?.endMs ?? 0))).toEqual([]);
  }
  expect(screen).toContain('12 writes per row, 4 at a time, on 4 keys, a read 20 ms after each write,');
});

test('with `min_version`, a read waits until its follower has the write', async () => {
  const { rows, writes, reads } = await run({
    cluster: { followers: 1, quorum: 0, store: 'memory', delay: 100 },
    steps: [{ sweep: { min_version: [true] }, load: { writes: 5, read_after: '0ms', read_from: 'followers' } }],
  });
  expect(rows[0]?.reads).toMatchObject({ successes: 5, stale: 0, late: 0 });
  expect(reads.map(({ version }) => version).sort()).toEqual(writes.map(({ version }) => version).sort());
});
