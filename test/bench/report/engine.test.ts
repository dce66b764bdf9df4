import { describe, expect, test } from 'vitest';
import { enginesChart } from '../../../src/bench/report/charts/engines.ts';
import { describeEngineLatencies } from '../../../src/bench/report/explain/engine.ts';
import { headlineOf } from '../../../src/bench/report/report.ts';
import { enginesTable } from '../../../src/bench/report/tables/engines-table.ts';
import { waitsForDriveOn } from '../../../src/databases/traits.ts';
import { titleText } from './chart-checks.ts';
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
  const titleOf = (story: Story) => titleText(enginesChart(makeRun(story).result.sweeps)!);

  test('doubts in headline, picture and table the means that cannot be trusted, and no others', () => {
    const one = storyOf(doubted, {});
    expect(headlineOf(makeRun(one).result).text).toMatch(/^A write with quorum 5 takes \d+ ms on kvctl, .* on Redis \(inconclusive\)\.$/);
    const { table } = enginesTable(makeRun(one).result.sweeps);
    expect(table.rows.map((row) => row.map((cell) => cell.endsWith('?')))).toEqual(Array(5).fill([false, false, false, true, false]));
    expect(table.notes[0]).toMatch(/^\? Redis at quorums 1 to 5: the load generator was busy/);
    for (const text of [titleOf(storyOf(doubted)), headlineOf(makeRun(storyOf(doubted)).result).text])
      expect(text).toMatch(/^Unreliable: a write with quorum 5 takes/);
  });

  test('does not deny the quorums that two databases have in common if the third has none', () => {
    const { sweeps } = makeRun(storyOf({})).result;
    const withoutRedis = sweeps.map((sweep) => (sweep.name === 'Redis' ? { ...sweep, results: [] } : sweep));
    expect(describeEngineLatencies(withoutRedis)).toBe('No quorum was measured on every database');
  });

  test.for([
    { system: 'Darwin 24.1.0 arm64', stores: ['kvctl', 'PostgreSQL'], isSaid: true },
    { system: 'Darwin 24.1.0 arm64', stores: ['kvctl', 'Redis'], isSaid: false },
    { system: 'Linux 6.1.0 x64', stores: ['kvctl', 'PostgreSQL'], isSaid: false },
  ])("says that PostgreSQL does not wait for the drive's cache only on macOS: $stores on $system", ({ system, stores, isSaid }) => {
    const sweeps = makeRun(storyOf({})).result.sweeps.filter(({ name }) => stores.includes(name));
    expect(enginesTable(sweeps, system).table.notes.some((note) => /^On macOS, .*PostgreSQL.*drive's cache/.test(note))).toBe(isSaid);
    expect(waitsForDriveOn('postgres', system)).toBe(system.startsWith('Linux'));
  });
});
