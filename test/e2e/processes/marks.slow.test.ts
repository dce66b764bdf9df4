/** What a real run must record for the marks of its values, and for its failed reads. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { homeOfTest } from '../home-per-test.ts';

async function run(scenario: object) {
  const home = homeOfTest();
  const [file, folder] = [join(home.path, 's.yaml'), join(home.path, 'run')];
  writeFileSync(file, JSON.stringify({ name: 's', ...scenario }));
  const options = ['--initial-warmup', '0', '--no-report', '--out', folder, '--port', `${await freePorts(4)}`];
  const { exitCode, stdout } = await home.kvctl(['run', file, ...options]);
  const result: RunResult = JSON.parse(readFileSync(join(folder, 'summary.json'), 'utf8'));
  return { exitCode, stdout, result };
}

test('no write is faster than a delay of 1 µs, so a limit on the lost writes is inconclusive', async () => {
  const { exitCode, stdout, result } = await run({
    metrics: ['lost'],
    cluster: { followers: 2, quorum: 0, delay: 0.001 },
    steps: [{ name: 'crash', load: { writes: 5 }, after: [{ kill: 'n1' }, { promote: { node: 'n2', force: true } }] }],
    expect: { crash: ['lost==0'] },
  });
  expect(stdout).toContain('Lost writes: none (?).');
  expect([exitCode, result.findings?.[0]?.kind]).toEqual([5, 'missed_fault']);
});

test('reads at a follower that is away have no model, and count if they fail', async () => {
  const { exitCode, result } = await run({
    cluster: { followers: 3, quorum: 1, delay: 0 },
    steps: [
      { partition: 'n3' },
      { kill: 'n4' },
      ...[['n2'], ['n3'], ['n2', 'n4']].map((nodes) => ({ 'stale-reads': { writes: 6, nodes } })),
    ],
  });
  const points = result.stale_reads.map(({ points: [point] }) => [point?.model, point?.reads_failed]);
  expect(points).toEqual([
    [0, 0],
    [null, 0],
    [null, 3],
  ]);
  expect([exitCode, result.findings?.[0]?.kind]).toEqual([5, 'failed_reads']);
});
