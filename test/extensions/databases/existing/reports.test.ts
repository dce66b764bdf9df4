import { test } from 'vitest';
import { addTradeoffs } from '../../../../src/bench/analysis/quorums/add-tradeoffs.ts';
import { withFacts } from '../../../../src/bench/report/kinds/run-kind.ts';
import { migrateSummary } from '../../../../src/bench/run-folder/migration/from-format-3.ts';
import { DATABASE_RUN } from '../../../../src/extensions/databases/existing/run-kind.ts';
import type { DatabaseResult } from '../../../../src/extensions/databases/existing/schema.ts';
import { expectReport } from '../../../bench/report/expect-report.ts';
import { makeBenchRun } from '../../../bench/report/run-fixture.ts';

test('the report of an existing database', async () => {
  const { input } = makeBenchRun({ store: 'postgres', quorums: [1, 2], followers: 2, delay: '2,n3=30', keys: 5, writes: 40 });
  const replica = (id: string, name: string, median: number, share: number): DatabaseResult['replicas'][number] => ({
    id,
    name,
    state: 'streaming',
    noted: 40,
    lag_ms: { median, p95: 2 * median },
    received_ms: median / 2,
    replayed_ms: median + 1,
    held: [{ quorum: 1, share }],
  });
  const level = { requests: 40, successes: 39, avg_latency_ms: 3.5, ci95_ms: [3, 4] as const, median_latency_ms: 3.25, p95_latency_ms: 5 };
  const database: DatabaseResult = {
    address: 'postgresql://me@127.0.0.1:5432/db',
    version: 'PostgreSQL 17.2',
    replicas: [replica('n2', 'near', 2, 1), replica('n3', 'far', 30, 0.25)],
    topology: {
      source: 'observed',
      primary: { is_persistent: true },
      replicas: ['near', 'far'].map((name, index) => ({ id: `n${index + 2}`, name, condition: 'streaming' })),
      present: { quorum: 0, replicas: [], level: 'on' },
    },
    forecast: [1, 2],
    compared: [
      { quorum: 1, forecast_ms: 4, waited_ms: 4.4 },
      { quorum: 2, forecast_ms: 30, waited_ms: 34 },
    ],
    row_locks: {
      writers: 10,
      keys: 5,
      waits: [
        { quorum: 1, wait_ms: 3 },
        { quorum: 2, wait_ms: 45 },
      ],
    },
    commit_levels: [{ level: 'remote_apply', ...level }],
    limits: ['the quorum was not changed, because that needs a superuser'],
  };
  const sweeps = input.result.sweeps.map((sweep) => ({ ...sweep, answer: { ...sweep.answer!, advice: undefined } }));
  await expectReport(
    'existing database',
    {
      ...input,
      result: addTradeoffs(withFacts(migrateSummary({ ...input.result, sweeps, database }), DATABASE_RUN), new Map()),
    },
    DATABASE_RUN,
  );
});
