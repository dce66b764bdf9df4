import { describe, expect, test } from 'vitest';
import { enginesChart } from '../../../src/bench/report/charts/engines.ts';
import { enginesTable } from '../../../src/bench/report/engines-table.ts';
import { headlineOf } from '../../../src/bench/report/report.ts';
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
});
