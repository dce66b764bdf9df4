/** What a report says about an experiment. The experiments are simulated from the requests on, so a case covers the whole way to the sentence. */

import { expect } from 'vitest';
import { z } from 'zod';
import { withLoads } from '../../../src/bench/analysis/loads.ts';
import { addSweepTradeoffs, addTradeoffs } from '../../../src/bench/analysis/quorums/add-tradeoffs.ts';
import type { BenchResult, DatabaseResult, Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { sweepCaption } from '../../../src/bench/report/captions.ts';
import { explainDatabase } from '../../../src/bench/report/existing-database.ts';
import { explainRowLocks } from '../../../src/bench/report/explain/engine.ts';
import { explainConclusion, explainQuorumZero, explainReplication, explainRise } from '../../../src/bench/report/explain/latency.ts';
import { explainFailures } from '../../../src/bench/report/explain/load.ts';
import { explainBelowFloor, explainLoss, explainOverhead } from '../../../src/bench/report/explain/model.ts';
import { recommendationLines } from '../../../src/bench/report/explain/recommendation.ts';
import { markdownTable } from '../../../src/bench/report/formats/markdown.ts';
import { explainRequests } from '../../../src/bench/report/headline/requests.ts';
import { headlineOf } from '../../../src/bench/report/report.ts';
import { analyseSweep, type SweepFacts } from '../../../src/bench/report/sweep-analysis.ts';
import { candidatesTable, linesText, settingChanges } from '../../../src/bench/report/tables/advice-tables.ts';
import { detailsTable } from '../../../src/bench/report/tables/details-table.ts';
import { failoverTable, quorumLegend } from '../../../src/bench/report/tables/quorum-tables.ts';
import { mainColumns } from '../../../src/bench/report/tables/table.ts';
import { estimate } from '../../../src/bench/testbeds/database/estimate.ts';
import { summarizeLevel } from '../../../src/bench/testbeds/database/result.ts';
import { settingsOf } from '../../../src/databases/advice/advise.ts';
import type { Topology } from '../../../src/databases/advice/topology.ts';
import { traitsOf } from '../../../src/databases/traits.ts';
import type { StoreName } from '../../../src/store/api/store.ts';
import type { Sample } from '../../../src/store/client/sample.ts';
import { command, flag, list, number, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { defined, numbers, pairs } from '../../support/datadriven/values.ts';
import { expectSoundText } from '../../support/sound-text.ts';
import { type Lab, type MadeBench, makeSweep } from './bench-fixture.ts';
import { titleText } from './chart-checks.ts';
import { benchTable, makeRun, NOTHING, quorumSweep, sweepCharts } from './run-fixture.ts';

const maybe = number.optional();

/** Without options, an experiment is the course lab of bench-fixture.ts. */
const EXPERIMENT = {
  followers: maybe,
  quorums: numbers.optional(),
  delay: text.optional(),
  store: z.enum(['sqlite', 'memory', 'postgres', 'redis', 'etcd', 'mariadb', 'mysql']).optional(),
  writes: maybe,
  concurrency: maybe,
  keys: maybe,
  seed: maybe,
  loss: maybe,
  rate: maybe,
  readShare: maybe,
  overheadMs: maybe,
  dropped: maybe,
  timeoutMs: maybe,
  down: list.optional(),
  /** `4:0.1` lets a tenth of the writes of quorum 4 fail. */
  fail: pairs(number, number).optional(),
  /** The number of followers that the leader really waits for. */
  waitsFor: z.union([z.literal('k-1'), number]).optional(),
  busy: pairs(z.enum(['generator', 'leader']), number).optional(),
  /** Replaces the measured means, by quorum. `interval` is half the width of their intervals. */
  means: numbers.optional(),
  interval: number.default(0),
  /** Another parameter than the quorum, and its values with semicolons between them. */
  by: z.enum(['delay', 'loss', 'followers', 'concurrency', 'rate', 'value_bytes']).optional(),
  values: text.optional(),
  /** The zone of each node. */
  zones: list.optional(),
};

const DATABASE = {
  ...EXPERIMENT,
  /** `near:3` stores a write after 3 ms. */
  standbys: pairs(text, number).default([]),
  are: pairs(text, z.enum(['not applying', 'not connected', 'delayed', 'filtered', 'cascading', 'no standby'])).default([]),
  /** The present setting: its quorum, the replicas that it names, whether it is a FIRST list, and its synchronous_commit. */
  waits: maybe,
  among: list.optional(),
  first: flag,
  level: text.optional(),
  /** The word in the name of each server's semi-synchronous variable. */
  plugins: list.default([]),
  volatile: flag,
  /** The run was made by a version of kvctl that did not record the topology. */
  old: flag,
  risk: text.optional(),
  outage: text.optional(),
  obstacle: text.optional(),
  manager: text.optional(),
  semiSyncMs: maybe,
  minReplicas: maybe,
  /** The list of standbys has this name of the primary. */
  listed: text.optional(),
  statements: flag,
  /** The standby that stores no write. */
  silent: text.optional(),
};

type Experiment = z.output<z.ZodObject<typeof EXPERIMENT>>;
type Database = z.output<z.ZodObject<typeof DATABASE>>;

const NO_TEXT = '(no text)';

function labOf({ fail, waitsFor, busy, means, interval, ...options }: Experiment): Lab {
  const failing = new Map(fail);
  const changesOf = ({ quorum }: Row): Partial<Row> => {
    const mean = means?.[quorum - 1];
    return mean === undefined ? {} : { avg_latency_ms: mean, ci95_ms: [mean - interval, mean + interval] };
  };
  return {
    ...defined(options),
    // Only an existing database can be MySQL, and its run has the same form.
    store: (options.store ?? 'sqlite') as StoreName,
    busy: Object.fromEntries(busy ?? []),
    waitsFor: (quorum) => (waitsFor === 'k-1' ? Math.max(0, quorum - 1) : (waitsFor ?? quorum)),
    failShare: (quorum) => failing.get(quorum) ?? 0,
    override: changesOf,
  };
}

/** Many cases are about the same experiment. */
const made = new Map<string, MadeBench>();

function sweepOf(options: Experiment): MadeBench {
  const name = JSON.stringify(options);
  const sweep = made.get(name) ?? simulated(options);
  made.set(name, sweep);
  return sweep;
}

function simulated(options: Experiment): MadeBench {
  const lab = { ...labOf(options), hasRowLocks: true };
  const { by: parameter = 'quorum', quorums = [1, 2, 3, 4, 5] } = options;
  if ((options.by === undefined) !== (options.values === undefined)) throw new Error('by= and values= belong together');
  const each = (value: string): Lab =>
    parameter === 'quorum' ? { ...lab, quorums: [Number(value)] } : { ...lab, [parameter]: parameter === 'delay' ? value : Number(value) };
  const sweep = makeSweep({ ...lab, parameter, values: options.values?.split(';') ?? quorums.map(String), each });
  return { ...sweep, result: inZones(sweep, options.zones) };
}

/** Returns the result of a cluster whose nodes are in these zones. */
function inZones({ result, samples }: MadeBench, zones: readonly string[] | undefined): BenchResult {
  if (zones === undefined) return result;
  const { answer: _, cluster, ...others } = result;
  const nodes = cluster.nodes.map((node, i) => ({ ...node, zone: zones[i] }));
  return addSweepTradeoffs(
    { ...others, cluster: { ...cluster, nodes } },
    Map.groupBy(samples, ({ row }) => row),
  );
}

function databaseRun(options: Database): RunResult {
  const replicas = options.standbys.map(([name, lag], i) => ({
    id: `n${i + 2}`,
    name,
    state: 'streaming',
    noted: 40,
    lag_ms: { median: lag, p95: 2 * lag },
  }));
  const topology = topologyOf(options);
  const database: DatabaseResult = {
    address: 'db1',
    version: 'PostgreSQL 18',
    replicas,
    forecast: [],
    compared: [],
    ...observed(options, topology),
    limits: [],
    ...defined({ topology: options.old ? undefined : topology, risk: options.risk, outage: options.outage }),
  };
  const { result, samples } = sweepOf(options);
  const { answer: _, ...sweep } = result;
  return addTradeoffs(
    { ...NOTHING, kind: 'bench', sweeps: [sweep], database },
    Map.groupBy(samples, ({ row }) => row),
  );
}

/** A write without a replica takes 2 ms. Real commits take 7.5 ms at every level, so that a case shows which figures are theirs. */
function observed(
  { standbys, silent, store = 'postgres', quorums = [] }: Database,
  topology: Topology,
): Pick<DatabaseResult, 'estimates' | 'commit_levels'> {
  if (topology.present === undefined) return { commit_levels: [] };
  const took = (endMs: number): Sample => ({ ok: true, intendedMs: 0, startMs: 0, endMs }) as Sample;
  const lags = new Map(standbys.map(([name, ms], i) => [`n${i + 2}`, name === silent ? null : ms]));
  const observation = { database: { found: { topology } }, writes: [{ sample: took(2), lags }], isConcurrent: false };
  return {
    commit_levels: ['local', 'on', 'remote_apply'].map((level) => summarizeLevel(level, [took(7.5)])),
    estimates: settingsOf(traitsOf(store), topology, quorums).map((setting) => ({ ...setting, ...estimate(observation, setting) })),
  };
}

function topologyOf({
  zones = [],
  plugins,
  standbys,
  are,
  waits,
  among,
  first,
  level,
  volatile,
  obstacle,
  manager,
  ...own
}: Database): Topology {
  const conditions = new Map(are);
  const absent = [...conditions.keys()].filter((name) => conditions.get(name) === 'not connected');
  const nodeOf = (index: number) => ({
    zone: zones[index],
    semi_sync_variable: plugins[index] ? `rpl_semi_sync_${plugins[index]}_enabled` : undefined,
  });
  const replicas = [...standbys.map(([name]) => name), ...absent].map((name, i) => ({
    id: `n${i + 2}`,
    name,
    ...nodeOf(i + 1),
    condition: conditions.get(name) ?? ('streaming' as const),
    is_silent: name === own.silent,
  }));
  return {
    source: 'observed',
    primary: {
      ...nodeOf(0),
      is_persistent: !volatile,
      timeout_ms: own.semiSyncMs,
      min_replicas: own.minReplicas,
      listed_name: own.listed,
    },
    manager: manager === undefined ? undefined : { name: manager, sign: 'a connection', owns_setting: manager !== 'Sentinel' },
    replicas,
    present: waits === undefined ? undefined : { quorum: waits, replicas: among ?? replicas.map(({ id }) => id), is_ordered: first, level },
    obstacle,
  };
}

function existing(options: Database): string {
  const run = databaseRun(options);
  const { text: finding, reason } = headlineOf(run);
  return [finding, reason, ...explainDatabase(run.database!)].join('\n');
}

function settings(options: Database): string {
  const { advice, store = 'postgres' } = databaseRun(options).sweeps[0]?.answer ?? {};
  const table = advice === undefined ? null : candidatesTable(advice, store);
  if (advice === undefined || table === null) return NO_TEXT;
  const changes = options.statements ? settingChanges(advice, store).map(({ title, lines }) => `${title}\n${linesText(lines)}`) : [];
  return [markdownTable(table, true).replaceAll('\n\n', '\n'), ...changes].join('\n');
}

function benchHeadline(options: Experiment): string {
  const { result } = sweepOf(options);
  const { text: finding, reason } = headlineOf({ ...NOTHING, kind: 'bench', sweeps: [result] });
  const advice = recommendationLines(result);
  const [, quorum] = /^Recommended: quorum (\d+)/.exec(advice[0] ?? '') ?? [];
  if (options.down !== undefined) expect(advice.join(' '), 'a follower is down already').not.toMatch(/^Recommended.*survive/);
  if (quorum !== undefined) {
    const row = result.results.find((each) => each.quorum === Number(quorum));
    expect(row?.successes, 'writes succeeded at the recommended quorum').toBeGreaterThan(0);
  }
  return [finding, reason, ...advice].filter((line) => line !== '').join('\n');
}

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
  rise: explainRise,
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
    existing: command({ options: DATABASE, run: existing }),
    settings: command({ options: DATABASE, run: settings }),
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
