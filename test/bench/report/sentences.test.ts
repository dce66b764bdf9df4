/** What a report says about an experiment. The experiments are simulated from the requests on, so a case covers the whole way to the sentence. */

import { z } from 'zod';
import { withLoads } from '../../../src/bench/analysis/loads.ts';
import { sweepCaption } from '../../../src/bench/report/captions.ts';
import { explainRowLocks } from '../../../src/bench/report/explain/engine.ts';
import { explainConclusion, explainModel, explainQuorumZero, explainReplication } from '../../../src/bench/report/explain/latency.ts';
import { explainFailures } from '../../../src/bench/report/explain/load.ts';
import { explainBelowFloor, explainLoss, explainOverhead } from '../../../src/bench/report/explain/model.ts';
import { markdownTable } from '../../../src/bench/report/formats/markdown.ts';
import { explainRequests } from '../../../src/bench/report/headline/requests.ts';
import { headlineOf } from '../../../src/bench/report/report.ts';
import { analyseSweep, type SweepFacts } from '../../../src/bench/report/sweep-analysis.ts';
import { detailsTable } from '../../../src/bench/report/tables/details-table.ts';
import { failoverTable, quorumLegend } from '../../../src/bench/report/tables/quorum-tables.ts';
import { mainColumns } from '../../../src/bench/report/tables/table.ts';
import { command, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { expectSoundText } from '../../support/sound-text.ts';
import { titleText } from './chart-checks.ts';
import { benchHeadline, EXPERIMENT, type Experiment, labOf, NO_TEXT, sweepOf } from './experiments.ts';
import { benchTable, makeRun, NOTHING, quorumSweep, sweepCharts } from './run-fixture.ts';

const FAULTS = z.enum(['kill', 'partition', 'slow-disk', 'latency']);

/** The writes of the experiment feel the fault, so that the sentence is about a run that can occur. */
function scenarioHeadline(kind: z.output<typeof FAULTS>, node: string, options: Experiment): string {
  const effects = { kill: { down: [node] }, partition: { down: [node] }, 'slow-disk': { slowDisks: { [node]: 300 } }, latency: {} };
  const title = kind === 'slow-disk' ? `${kind} ${node} by 300 ms` : `${kind} ${node}`;
  const marks = [{ kind, text: title, nodes: [node], ...(kind === 'slow-disk' && { by: '300' }), at_ms: 0, until_ms: 1e9 }];
  const values = (options.quorums ?? [1, 2, 3, 4, 5]).map(String);
  const { result } = makeRun({ sweeps: [quorumSweep({ ...labOf(options), ...effects[kind], values })], marks, expectations: [] });
  const { text: finding, reason } = headlineOf(result);
  return `${finding}\n${reason}`;
}

function chartTitle(name: string, options: Experiment): string {
  const { result, distributions } = sweepOf(options);
  const charts = sweepCharts(result, distributions);
  const chart = charts.find((each) => each.name === name);
  if (chart === undefined) throw new Error(`unknown chart ${name}: there are ${charts.map((each) => each.name).join(', ')}`);
  return titleText(chart);
}

const PANELS = { distribution: 'latency-distribution', throughput: 'throughput', parity: 'parity' } as const;

/** Returns the title of a panel of the overview. */
function panelTitle(name: keyof typeof PANELS, options: Experiment): string {
  const { result, distributions } = sweepOf(options);
  return sweepCharts(result, distributions).find((chart) => chart.name === PANELS[name])!.onPage!.title;
}

const TEXTS: Readonly<Record<string, (facts: SweepFacts) => string | null>> = {
  conclusion: (facts) =>
    [...explainConclusion(facts), ...explainRequests(withLoads({ ...NOTHING, kind: 'bench', sweeps: [facts.result] }))].join(' '),
  rise: explainModel,
  replication: explainReplication,
  'quorum-zero': explainQuorumZero,
  overhead: explainOverhead,
  'below-floor': explainBelowFloor,
  loss: explainLoss,
  failures: explainFailures,
  'row-locks': explainRowLocks,
  doubts: ({ result }) =>
    mainColumns(benchTable(result))
      .notes.filter((note) => !quorumLegend(result).includes(note))
      .join('\n') || null,
  workload: ({ result }) => sweepCaption(result),
  'quorum-table': ({ result }) => markdownTable(benchTable(result), true),
  'details-table': ({ result }) => markdownTable(detailsTable(result), false),
  'failover-table': ({ result }) => (result.answer === undefined ? null : markdownTable(failoverTable(result.answer).table, true)),
};

const explanations = Object.entries(TEXTS).map(([name, explain]) => [
  name,
  command({ options: EXPERIMENT, run: (options) => explain(analyseSweep(sweepOf(options).result)) ?? NO_TEXT }),
]);

goldenTests(import.meta, () => ({
  commands: {
    headline: command({ options: EXPERIMENT, run: benchHeadline }),
    'headline-during': command({
      args: { fault: FAULTS, node: text },
      options: EXPERIMENT,
      run: ({ fault, node, ...options }) => scenarioHeadline(fault, node, options),
    }),
    'chart-title': command({ args: { chart: text }, options: EXPERIMENT, run: ({ chart, ...options }) => chartTitle(chart, options) }),
    'panel-title': command({
      args: { panel: z.enum(['distribution', 'throughput', 'parity']) },
      options: EXPERIMENT,
      run: ({ panel, ...options }) => panelTitle(panel, options),
    }),
    ...Object.fromEntries(explanations),
  },
  checkOutput: expectSoundText,
}));
