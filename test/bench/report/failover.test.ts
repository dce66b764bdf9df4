/** What a report says about loads during which nodes fail. There is one load for each of the quorums 1 to 5. */

import { expect } from 'vitest';
import { z } from 'zod';
import type { Mark, QuorumResult } from '../../../src/bench/analysis/result-schema.ts';
import { explainFailover } from '../../../src/bench/report/explain/failover.ts';
import { latencyTable } from '../../../src/bench/report/latency-tables.ts';
import { headlineOf } from '../../../src/bench/report/report.ts';
import { factsOf } from '../../../src/bench/report/sweep-analysis.ts';
import { command, list, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { numbers } from '../../support/datadriven/values.ts';
import { expectSoundText } from '../../support/sound-text.ts';
import { makeRun, quorumSweep } from './run-fixture.ts';

const quorums = numbers.default([]);

const failover = command({
  options: {
    /** The nodes that fail, and the text of the fault. */
    dead: list,
    how: text.default('kill'),
    store: z.enum(['sqlite', 'redis']).default('sqlite'),
    /** The node that takes over, except at the quorums of `stuck`. */
    next: text.optional(),
    stuck: quorums,
    /** The quorums at which the load ends before writes continue. */
    open: quorums,
    /** The quorums at which only the first node fails. */
    alone: quorums,
  },
  run: ({ dead, how, store, next, stuck, open, alone }) => {
    const override = ({ quorum, began_ms }: QuorumResult): Partial<QuorumResult> => ({
      gap: { ms: 1000 + 100 * quorum, at_ms: began_ms + 10, is_over: !open.includes(quorum) },
      leaders: next === undefined || stuck.includes(quorum) ? ['n1'] : ['n1', next],
      lost: 0,
    });
    const { result } = makeRun({ sweeps: [quorumSweep({ store, override })], expectations: [] });
    const sweep = result.sweeps[0]!;
    const marks = sweep.results.map(({ began_ms, quorum }): Mark => {
      const nodes = alone.includes(quorum) ? dead.slice(0, 1) : dead;
      return { kind: how.split(' ')[0]!, text: how, nodes, groups: how.split(' | '), at_ms: began_ms + 11, until_ms: began_ms + 1000 };
    });
    const sentences = explainFailover(factsOf(sweep), marks) ?? [];
    if (sentences.length > 0) expect(headlineOf({ ...result, marks }).text).toBe(sentences[0]);
    if (next === undefined) expect(sentences.join(' '), 'no node took over').not.toMatch(/the new leader|had taken over/);
    const { columns, rows } = latencyTable(sweep, { marks }).table;
    const cells = columns.flatMap(({ heading }, i) =>
      /outage|took over|lost/.test(heading) ? `column "${heading}": ${rows.map((row) => row[i]).join(', ')}` : [],
    );
    return [...cells, ...sentences].join('\n');
  },
});

goldenTests(import.meta, () => ({ commands: { failover }, checkOutput: expectSoundText }));
