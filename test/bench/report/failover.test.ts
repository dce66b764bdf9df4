/**
 * A play of loads during which nodes fail, one load for each of the quorums 1 to 5. `dead` are the nodes, and `how` the text of the fault. `next` takes over, except at
 * the quorums of `stuck`. At those of `open` the load ends first, and at those of `alone` only the first node fails.
 */
import { expect, test } from 'vitest';
import type { Mark, QuorumResult } from '../../../src/bench/measure/result-schema.ts';
import { benchTable } from '../../../src/bench/report/bench-tables.ts';
import { explainFailover } from '../../../src/bench/report/explain/failover.ts';
import { headlineOf } from '../../../src/bench/report/headline.ts';
import { factsOf } from '../../../src/bench/report/sweep-analysis.ts';
import { expectPlay, wordsOf } from '../../support/play.ts';
import { makeRun, quorumSweep } from './run-fixture.ts';

test('what the report says if the leader was away', async () => {
  await expectPlay('test/bench/report/testdata/failover.txt', async (input) => {
    const { dead, next, how = 'kill', store = 'sqlite', ...lists } = Object.fromEntries(wordsOf(input).map((word) => word.split('=')));
    const isIn = (name: string, quorum: number): boolean => lists[name]?.includes(quorum) ?? false;
    const override = ({ quorum, began_ms }: QuorumResult): Partial<QuorumResult> => ({
      gap: { ms: 1000 + 100 * quorum, at_ms: began_ms + 10, is_over: !isIn('open', quorum) },
      leaders: next === undefined || isIn('stuck', quorum) ? ['n1'] : ['n1', next],
      lost: 0,
    });
    const { result } = makeRun({ sweeps: [quorumSweep({ store, override })], expectations: [] });
    const sweep = result.sweeps[0]!;
    const marks = sweep.results.map(({ began_ms, quorum }): Mark => {
      const nodes = dead.split(',').slice(0, isIn('alone', quorum) ? 1 : undefined);
      return { kind: how.split(' ')[0], text: how, nodes, at_ms: began_ms + 11, until_ms: began_ms + 1000 };
    });
    const sentences = explainFailover(factsOf(sweep), marks) ?? [];
    if (sentences.length > 0) expect(headlineOf({ ...result, marks }).text).toBe(sentences[0]);
    const { columns, rows } = benchTable(sweep, marks);
    const cells = columns.flatMap(({ heading }, i) =>
      /gap|took over|lost/.test(heading) ? `${heading} ${rows.map((row) => row[i])}` : [],
    );
    return [cells.join(' · '), ...sentences].join('\n');
  });
});
