/** The scenario of the guide that asks which quorum is safe, and the result that it must have on every store and target. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { packageRoot } from '#entry';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import { homeOfTest } from './home-per-test.ts';

/** For quorums 0 to 2: the lost writes, and the delay that a write waits for. */
const EXPECTED = [
  { lost: 20, delayMs: 0 },
  { lost: 20, delayMs: 50 },
  { lost: 0, delayMs: 2_000 },
];

export async function expectSafeQuorum(options: readonly string[], highestQuorum = 2): Promise<void> {
  const home = homeOfTest();
  const [, scenario = ''] =
    /^```yaml\n(name: which-quorum-is-safe\n.*?)^```/ms.exec(readFileSync(join(packageRoot, 'docs/scenarios.md'), 'utf8')) ?? [];
  writeFileSync(join(home.path, 'safe.yaml'), scenario);
  const common = `run safe.yaml --set steps.0.sweep.quorum=0-${highestQuorum} --initial-warmup 0 --wait-timeout 2m --no-report --json`;
  const { exitCode, stdout, stderr } = await home.kvctl([...common.split(' '), ...options]);
  expect(exitCode, stderr).toBe(0);
  const rows = (JSON.parse(stdout) as RunResult).sweeps.flatMap(({ results }) => results);
  const expected = EXPECTED.slice(0, highestQuorum + 1);
  expect(rows).toMatchObject(
    expected.map(({ lost }) => ({ successes: 20, fails: 0, lost, lost_writes: { own: { lost, is_exact: true } } })),
  );
  for (const [index, { delayMs }] of expected.entries()) expect(rows[index]?.avg_latency_ms).toBeGreaterThanOrEqual(delayMs);
}
