import { describe, expect, test } from 'vitest';
import { chartsOf, mainBlocks } from '../../../src/bench/report/document.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { waitsForDriveOn } from '../../../src/traits/traits.ts';
import { makeRun, quorumSweep, type Story } from './run-fixture.ts';

describe('a comparison of databases', () => {
  const doubted = { busy: { generator: 0.95 } };
  const storyOf = (redis: object, others: object = redis): Story => ({
    comparesEngines: true,
    expectations: [],
    sweeps: [
      quorumSweep({ name: 'kvctl', ...others }),
      quorumSweep({ name: 'PostgreSQL', store: 'postgres', ...others }),
      quorumSweep({ name: 'Redis', store: 'redis', ...redis }),
    ],
  });
  const reportOf = (story: Story, system = '') => {
    const document = documentOf({ ...makeRun(story).input, environment: { system } });
    const [table] = mainBlocks(document).flatMap((block) => (block.kind === 'table' ? [block.table] : []));
    return { headline: document.headline, table: table!, chart: chartsOf(document)[0]! };
  };

  test('marks in the headline, the picture and the table the means that cannot be trusted, and no others', () => {
    const { headline, table, chart } = reportOf(storyOf(doubted, {}));
    expect(headline.text).toMatch(/^On kvctl, the mean latency rises from \d+ ms at quorum 1 to \d+ ms at quorum 5\.$/);
    expect(headline.reason).toMatch(/^On PostgreSQL, [^?]+ On Redis, the mean latency rises from \d+ ms \(\?\) at quorum 1/);
    const marked = table.rows.filter((row) => row.some((cell) => cell.endsWith('?')));
    expect(marked.map(([store]) => store)).toEqual(Array(5).fill('Redis'));
    expect(table.notes).toContainEqual(expect.stringMatching(/^\? Redis at quorums 1 to 5: the load generator was busy/));
    expect(chart.alt).toMatch(/^Mean latency of a write: kvctl [^?]+; Redis \d+ ms\? at 1/);
  });

  test('has no column for the delays of each engine, which would displace the percentiles, and draws their common model', () => {
    const { table, chart } = reportOf(storyOf({ delay: 'n2=167,n3=333,n4=500,n5=667,n6=833' }, {}));
    expect(table.columns.map(({ heading }) => heading)).toEqual([
      'store',
      'quorum',
      'mean',
      'median',
      'p95',
      'p99',
      'writes/s',
      'increase',
    ]);
    expect(JSON.stringify(chart.spec)).toContain('model 833');
  });

  test.for([
    { system: 'Darwin 24.1.0 arm64', stores: ['kvctl', 'PostgreSQL'], isSaid: true },
    { system: 'Darwin 24.1.0 arm64', stores: ['kvctl', 'Redis'], isSaid: false },
    { system: 'Linux 6.1.0 x64', stores: ['kvctl', 'PostgreSQL'], isSaid: false },
  ])("says that PostgreSQL does not wait for the drive's cache only on macOS: $stores on $system", ({ system, stores, isSaid }) => {
    const story = storyOf({});
    const { table } = reportOf({ ...story, sweeps: story.sweeps!.filter(({ name }) => stores.includes(name!)) }, system);
    expect(table.notes.some((note) => /^On macOS, .*PostgreSQL.*drive's cache/.test(note))).toBe(isSaid);
    expect(waitsForDriveOn('postgres', system)).toBe(system.startsWith('Linux'));
  });
});
