import { expect, test } from 'vitest';
import type { BenchResult } from '../../../../../src/bench/analysis/schemas/result-schema.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';

test('on PostgreSQL, the wait for a row lock does not count against the quorum timeout', async (context) => {
  requireEngine(context, 'postgres');
  // The seventh write of the one key ends after 6.3 s.
  const load = '--writes 7 --concurrency 7 --keys 1 --initial-warmup 0';
  const command = `bench --engine postgres --followers 1 --quorums 1 --delay 900 ${load} --out run --json`;
  const { stdout, stderr } = await homeOfTest().kvctl(command.split(' '));
  const { results }: BenchResult = JSON.parse(stdout);
  expect(results, stderr).toMatchObject([{ successes: 7, fails: 0 }]);
});
