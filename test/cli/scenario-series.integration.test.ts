/** `kvctl run --runs` on real nodes. The pooled values are computed again from the files of the runs, without any code of kvctl. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Row, RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { runHere } from './here.ts';

/** The value of each named metric in a row of summary.json, and the greatest value that it can have. */
const MEANS: Readonly<Record<string, (row: Row) => readonly [value: number, most?: number]>> = {
  mean: (row) => [row.avg_latency_ms!],
  p95: (row) => [row.p95_latency_ms!],
  rate: (row) => [row.writes_per_s],
  gap: (row) => [row.gap!.ms, row.ended_ms - row.began_ms],
  reads: (row) => [row.reads!.requests],
  reads_stale: (row) => [row.reads!.stale!, row.reads!.successes],
};

const SCENARIO = `name: mine
metrics: [${Object.keys(MEANS)}, reads_stale_share, max, level]
cluster: { followers: 2, store: memory, delay: 5-60 }
steps:
  - sweep: { quorum: 1-2 }
    load: { writes: 12, concurrency: 4, keys: 2, read_share: 0.5, read_from: followers }
expect:
  quorum=2: [mean<1]
`;

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);

/** Returns the mean of three values, and the ends of its interval. Student's t is 4.3027 for two degrees of freedom. */
function meanWithInterval(values: readonly number[]): [number, number, number] {
  const mean = sum(values) / 3;
  const margin = 4.3027 * Math.sqrt(sum(values.map((each) => (each - mean) ** 2)) / 2 / 3);
  return [mean, mean - margin, mean + margin];
}

function recomputed(rows: readonly Row[]): Record<string, readonly (number | null)[]> {
  const means = Object.entries(MEANS).map(([name, read]) => {
    const [mean, low, high] = meanWithInterval(rows.map((row) => read(row)[0]));
    return [name, [mean, Math.max(0, low), Math.min(high, Math.max(...rows.map((row) => read(row)[1] ?? Infinity)))]];
  });
  const reads = rows.map((row) => ({ stale: row.reads!.stale!, all: row.reads!.successes }));
  const all = sum(reads.map((each) => each.all));
  const share = sum(reads.map(({ stale }) => stale)) / all;
  const [, low, high] = meanWithInterval(reads.map((each) => share + (each.stale - share * each.all) / (all / 3)));
  const z = 1.96;
  const wilson = (sign: number): number =>
    (share + z ** 2 / (2 * all) + sign * z * Math.sqrt((share * (1 - share)) / all + z ** 2 / (4 * all ** 2))) / (1 + z ** 2 / all);
  return {
    ...Object.fromEntries(means),
    reads_stale_share: [share, Math.max(0, Math.min(low, wilson(-1))), Math.min(1, Math.max(high, wilson(1)))],
    max: [Math.max(...rows.map((row) => row.max_latency_ms!)), null, null],
    level: [Math.min(...rows.map((row) => row.parity_at_last_ack.match)), null, null],
  };
}

test('a scenario is repeated with successive seeds, and each pooled value and interval follows from the runs', async () => {
  const home = homeOfTest();
  const [file, folder] = [join(home.path, 'mine.yaml'), join(home.path, 'series')];
  writeFileSync(file, SCENARIO);
  const options = ['--runs', '3', '--seed', '7', '--initial-warmup', '0', '--no-report'];
  const ran = await runHere(home, ['run', file, ...options, '--out', folder, '-o', 'json']);
  expect(ran.exitCode, ran.stderr).toBe(99);
  expect(ran.stderr.match(/^run \d of 3$/gm)).toHaveLength(3);
  expect(existsSync(join(folder, 'report.html'))).toBe(false);

  const results = ['1', '2', '3'].map((name): RunResult => JSON.parse(readFileSync(join(folder, name, 'summary.json'), 'utf8')));
  expect(results.map(({ seed, verdict }) => [seed, verdict])).toEqual([7, 8, 9].map((seed) => [seed, 'threshold']));
  const { spread } = JSON.parse(ran.stdout) as { spread: Record<string, number | null>[] };
  expect(spread).toHaveLength(2);
  for (const [index, line] of spread.entries()) {
    for (const [name, expected] of Object.entries(recomputed(results.map(({ sweeps }) => sweeps[0]!.results[index]!)))) {
      // The quantiles above have only a few digits.
      const close = expected.map((each) =>
        each === null ? null : expect.closeTo(each, 3 - Math.log10(Math.max(1, expected[0] ?? 0)) - 1),
      );
      expect(
        ['pooled', 'low', 'high'].map((suffix) => line[`${name}_${suffix}`]),
        name,
      ).toEqual(close);
    }
  }

  const compared = await runHere(home, ['compare', folder, folder, '-o', 'json']);
  expect([compared.exitCode, JSON.parse(compared.stdout).a.runs]).toEqual([0, 3]);
});

test('--dry-run gives the time of all runs', async () => {
  const home = homeOfTest();
  const planned = async (...more: string[]): Promise<string> => (await runHere(home, ['run', 'quick', '--dry-run', ...more])).stdout;
  const [one, four] = [await planned('-o', 'json'), await planned('-o', 'json', '--runs', '4')].map((text) => JSON.parse(text).expected_ms);
  expect(four / one).toBeCloseTo(4, 2);
  expect(await planned('--runs', '4')).toMatch(/^expected +about \d+ s for 4 runs/m);
});
