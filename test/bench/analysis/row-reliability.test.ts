/** Which rows can be trusted. test/bench/report/golden/sentences has the same reasons below a table. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { judgeRow, thinFields } from '../../../src/bench/analysis/rows/row-reliability.ts';
import type { Row } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { readRun } from '../../../src/bench/run-folder/reader.ts';

const HEALTHY: Parameters<typeof judgeRow>[0] = {
  quorum: 3,
  requests: 100,
  successes: 100,
  fails: 0,
  dropped: 0,
  model_ms: 500,
  overhead_ms: { mean: 1, p99: 2 },
  generator_busy: 0.2,
  leader_busy: 0.2,
};
const SLOW = { model_ms: 0.55, generator_busy: 0.91, leader_busy: 0.97 };

test.each<[string, Partial<typeof HEALTHY>, readonly RegExp[]]>([
  ['a wait of five times the cost of a request', { model_ms: 5 }, []],
  ['a shorter wait', { model_ms: 4.9 }, [/^the overhead of a write is more than a fifth/]],
  [
    'clients that queue',
    { ...SLOW, generator_busy: 0, inFlight: 19 },
    [/their queue: use fewer clients, or longer delays$/, /^the leader/],
  ],
  ['one client and a busy leader', { ...SLOW, generator_busy: 0, inFlight: 0.99 }, [/: use longer delays$/, /^the leader/]],
  ['quorum 0, which waits for no follower', { quorum: 0, model_ms: 0 }, []],
  ['a generator and a leader that are busy at most 80 % of the time', { generator_busy: 0.8, leader_busy: 0.8 }, []],
  ['more than that', { generator_busy: 0.81, leader_busy: 0.81 }, [/^the load generator was busy/, /^the leader was busy/]],
  ['other programs that disturb nothing', { others_busy: 0.4 }, []],
  ['other programs, which are the only reason', { ...SLOW, others_busy: 0.4 }, [/^other programs kept .* may have slowed the requests/]],
  [
    'programs on a fifth of the machine',
    { ...SLOW, others_busy: 0.2 },
    [/^the overhead of a write/, /^the load gen/, /^the leader was busy/],
  ],
  ['other programs, and a busy leader', { leader_busy: 0.9, others_busy: 0.4 }, [/^other programs kept/]],
  ['other programs at quorum 0', { quorum: 0, model_ms: 0, others_busy: 0.4 }, [/^other programs kept/]],
  ['other programs and an unknown overhead', { model_ms: null, overhead_ms: null, others_busy: 0.4 }, [/^other programs kept/]],
  ['an unknown overhead on an idle machine', { model_ms: null, overhead_ms: null, others_busy: 0.2 }, []],
  ['an unknown overhead on an unknown machine', { model_ms: null, overhead_ms: null, others_busy: null }, []],
  ['other programs, and reads beside failed writes', { successes: 0, fails: 100, hasReads: true, others_busy: 0.4 }, [/^other programs/]],
  ['other programs, and no latency at all', { successes: 0, fails: 100, others_busy: 0.4 }, []],
  ['a second without a sign of life', { still_ms: 1_000 }, []],
  ['a request that was not sent', { dropped: 1 }, [/^the cluster does not keep up with the rate/]],
  ['no write', { requests: 0, successes: 0 }, [/^no write was made, so write latency was not measured$/]],
  ['a machine that slept', { ...SLOW, others_busy: 0.4, still_ms: 15_000 }, [/^the load generator did not run for more than a second/]],
  ['writes that all failed during a sleep', { successes: 0, fails: 100, still_ms: 15_000 }, [/^the load generator did not run/]],
  ['one failed write in a hundred', { successes: 99, fails: 1 }, []],
  [
    'two of them',
    { successes: 98, fails: 2 },
    [/^more than one write in a hundred failed, and the time that they waited is not in the mean$/],
  ],
  ['no success, which is a clear result', { successes: 0, fails: 100, model_ms: null, overhead_ms: null, generator_busy: 0.9 }, []],
])('%s', (_what, change, expected) => {
  const { verdict, reasons } = judgeRow({ ...HEALTHY, ...change });
  expect(reasons).toEqual(expected.map((reason) => expect.stringMatching(reason)));
  expect(verdict).toBe(expected.length === 0 ? 'ok' : 'inconclusive');
});

test.each([
  [19, 53, 'slow_disk'],
  [5, 20, 'slow_disk'],
  [5, 21, 'short_delays'],
  [5, 617, 'short_delays'],
])('with syncs of %d ms, an overhead of %d ms gets the caveat %s', (syncMs, mean, code) => {
  const row = { ...HEALTHY, model_ms: 5, overhead_ms: { mean, p99: mean } };
  expect(judgeRow(row, [], { syncMs, caveat: { code: 'slow_disk' } }).caveats).toEqual([{ code }]);
});

test('on a busy machine, no stored row stays unmarked unless its overhead is known and small', async () => {
  const folder = fileURLToPath(new URL('../../released/testdata/runs', import.meta.url));
  const runs = await Promise.all(readdirSync(folder).map((name) => readRun(join(folder, name))));
  const rows = runs
    .flatMap(({ result }) => result?.sweeps ?? [])
    .flatMap(({ results }) => results.filter(({ successes }) => successes > 0));
  // Without their other symptoms, only the overhead can mark the rows.
  const calm = { fails: 0, dropped: 0, generator_busy: 0, leader_busy: 0, still_ms: 0, others_busy: 0.9 };
  const kindOf = ({ quorum, overhead_ms: overhead, model_ms: model, row_locks_ms: locks = 0 }: Row): string => {
    if (overhead === null || model === null) return 'unknown';
    if (quorum === 0) return 'quorum 0';
    return overhead.mean - locks > model / 5 ? 'large' : 'small';
  };
  const outcomes = new Set(rows.map((row) => `${kindOf(row)}: ${judgeRow({ ...row, ...calm }).verdict}`));
  expect([...outcomes].sort()).toEqual(['large: inconclusive', 'quorum 0: inconclusive', 'small: ok', 'unknown: inconclusive']);
});

test('a change by another user is a reason, even if no write succeeded', () => {
  for (const successes of [0, 100])
    expect(judgeRow({ ...HEALTHY, successes }, [{ code: 'followers_left', nodes: ['n2'] }])).toMatchObject({
      verdict: 'inconclusive',
      reasons: ['n2 went away meanwhile'],
    });
});

test('a percentile with less than one value above it is thin', () => {
  const percentiles = { median: 50, p95: 95, p99: 99, p999: 99.9 };
  const thin = [0, 1, 2, 19, 20, 99, 100, 999, 1000].map((n) => thinFields(percentiles, n).length);
  expect(thin).toEqual([0, 4, 3, 3, 2, 2, 1, 1, 0]);
  expect(thinFields(percentiles, 20)).toEqual(['p99', 'p999']);
});
