/**
 * Plays of reports: a line describes an experiment, and below it is what the report says about it. The experiments are simulated from requests on, so a play
 * covers the whole way to the sentence.
 *
 *   > headline followers=3 quorums=1,2,3 delay=50 → Recommended: quorum 1, at 51.8 ms per write.
 *
 * The first word is `headline`, the name of a chart (for its title), or a name in `TEXTS`. Options are those of the course
 * lab in bench-fixture.ts. `fail=4:0.1` lets a tenth of the writes of quorum 4 fail, `means=50,60±3` replaces the measured means and their intervals,
 * `by=delay:5;50` changes another parameter than the quorum, and `during=kill:n6` makes it a
 * scenario during which a fault was in force. `zones=a,a,b` has the zone of each node. `existing` and `settings` are what the report says of a database. Its
 * `standbys=near:3` store a write after 3 ms, `are=near:delayed` gives one a condition, and `waits=1:n2,n3` is the present setting. `-` stands for no sentence.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';
import { packageRoot } from '#entry';
import { addSweepTradeoffs, addTradeoffs } from '../../../src/bench/measure/add-tradeoffs.ts';
import type { BenchResult, DatabaseResult, Parameter, QuorumResult } from '../../../src/bench/measure/result-schema.ts';
import { candidatesTable, linesText } from '../../../src/bench/report/advice-tables.ts';
import { benchTable } from '../../../src/bench/report/bench-tables.ts';
import { sweepCharts } from '../../../src/bench/report/charts/sweep.ts';
import { explainDatabase } from '../../../src/bench/report/existing-database.ts';
import { explainRowLocks } from '../../../src/bench/report/explain/engine.ts';
import { explainConclusion, explainQuorumZero, explainReplication, explainRise } from '../../../src/bench/report/explain/latency.ts';
import { explainFailures, explainLittlesLaw } from '../../../src/bench/report/explain/load.ts';
import { explainBelowFloor, explainCounterfactual, explainLoss, explainOverhead } from '../../../src/bench/report/explain/model.ts';
import { markdownTable } from '../../../src/bench/report/files.ts';
import { headlineOf } from '../../../src/bench/report/headline.ts';
import { workloadText } from '../../../src/bench/report/sweep.ts';
import { type Facts, factsOf } from '../../../src/bench/report/sweep-analysis.ts';
import { mainColumns } from '../../../src/bench/report/table.ts';
import { terminalChart } from '../../../src/bench/report/terminal-chart.ts';
import { tradeoffTable } from '../../../src/bench/report/tradeoff-tables.ts';
import type { Topology } from '../../../src/databases/advice/topology.ts';
import type { StoreName } from '../../../src/store/api/store.ts';
import { expectPlay } from '../../support/play.ts';
import { type Lab, type MadeBench, makeSweep } from './bench-fixture.ts';
import { titleText } from './chart-checks.ts';
import { makeRun, NOTHING, quorumSweep } from './run-fixture.ts';

const PLAYS = 'test/bench/report/plays';
const CHARTS = /^latency-|^throughput$|^parity-/;

type Options = ReadonlyMap<string, string>;

/** Returns `[['4', '0.1']]` for `4:0.1`. */
const pairsOf = (text = ''): [string, string][] =>
  text.split(',').flatMap((each) => (each === '' ? [] : [each.split(':') as [string, string]]));
const numbersOf = (text: string): number[] => text.split(',').map(Number);

function labOf(options: Options): Lab {
  const { store, delay, quorums, down, fail, waitsFor, busy, slowDisks, ...others } = Object.fromEntries(options);
  const known = ['followers', 'writes', 'concurrency', 'keys', 'seed', 'loss', 'rate', 'readShare', 'overheadMs', 'dropped', 'timeoutMs'];
  const failing = new Map(pairsOf(fail).map(([quorum, share]) => [Number(quorum), Number(share)]));
  const numbers = (text: string) => Object.fromEntries(pairsOf(text).map(([name, value]) => [name, Number(value)]));
  return {
    ...Object.fromEntries(known.flatMap((name) => (others[name] === undefined ? [] : [[name, Number(others[name])]]))),
    ...(store === undefined ? {} : { store: store as StoreName }),
    ...(delay === undefined ? {} : { delay }),
    ...(quorums === undefined ? {} : { quorums: quorums === '' ? [] : numbersOf(quorums) }),
    ...(down === undefined ? {} : { down: down.split(',') }),
    ...(slowDisks === undefined ? {} : { slowDisks: numbers(slowDisks) }),
    ...(busy === undefined ? {} : { busy: numbers(busy) }),
    ...(waitsFor === undefined ? {} : { waitsFor: (quorum) => (waitsFor === 'k-1' ? Math.max(0, quorum - 1) : Number(waitsFor)) }),
    failShare: (quorum) => failing.get(quorum) ?? 0,
    override: (row) => changesOf(row, options),
  };
}

/** Returns the figures that a play gives instead of simulating them. */
function changesOf({ quorum }: QuorumResult, options: Options): Partial<QuorumResult> {
  const [means, by = '0'] = (options.get('means') ?? '').split('±');
  const mean = means === '' || means === undefined ? undefined : numbersOf(means)[quorum - 1];
  return mean === undefined ? {} : { avg_latency_ms: mean, ci95_ms: [mean - Number(by), mean + Number(by)] };
}

/** Many plays are about the same experiment. */
const made = new Map<string, MadeBench>();

function sweepOf(options: Options): MadeBench {
  const name = JSON.stringify([...options]);
  const sweep = made.get(name) ?? simulated(options);
  made.set(name, sweep);
  return sweep;
}

function simulated(options: Options): MadeBench {
  const lab = labOf(options);
  const [parameter = 'quorum', text = (lab.quorums ?? [1, 2, 3, 4, 5]).join(';')] = options.get('by')?.split(/:(.*)/s, 2) ?? [];
  const option = parameter === 'quorum' ? 'quorums' : parameter;
  const each = (value: string) => labOf(new Map([...options, [option, value]]));
  const sweep = makeSweep({ ...lab, parameter: parameter as Parameter, values: text === '' ? [] : text.split(';'), each });
  return { ...sweep, result: inZones(sweep, options.get('zones')?.split(',')) };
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

/** Returns what the report of an existing database begins with, or its settings and how to apply the recommended one. */
function existing(options: Options, isAboutSettings: boolean): string {
  const replicas = pairsOf(options.get('standbys')).map(([name, lag], i) => ({
    ...{ id: `n${i + 2}`, name, state: 'streaming', noted: 40 },
    lag_ms: lag === '-' ? null : { median: Number(lag), p95: 2 * Number(lag) },
  }));
  const [risk, outage] = ['risk', 'outage'].map((name) => options.get(name)?.replaceAll('_', ' '));
  const database: DatabaseResult = {
    ...{ address: 'db1', version: 'PostgreSQL 18', replicas, forecast: [], compared: [], commit_levels: [], limits: [] },
    ...(options.has('old') ? {} : { topology: topologyOf(options) }),
    ...(risk === undefined ? {} : { risk }),
    ...(outage === undefined ? {} : { outage }),
  };
  const { result, samples } = sweepOf(options);
  const { answer: _, ...sweep } = result;
  const run = addTradeoffs(
    { ...NOTHING, kind: 'bench', sweeps: [sweep], database },
    Map.groupBy(samples, ({ row }) => row),
  );
  const { text, reason } = headlineOf(run);
  if (!isAboutSettings) return [text, reason, ...explainDatabase(run)].join('\n').trimEnd();
  const answer = run.sweeps[0]?.answer;
  const table = answer === undefined ? null : candidatesTable(answer);
  return answer === undefined || table === null
    ? '-'
    : `${markdownTable(table, true)}\n${linesText(answer) ?? ''}`.replaceAll('\n\n', '\n').trimEnd();
}

function topologyOf(options: Options): Topology {
  const [zones = [], plugins = []] = ['zones', 'plugins'].map((name) => options.get(name)?.split(','));
  const conditions = new Map(pairsOf(options.get('are')?.replaceAll('_', ' ')));
  const names = [...conditions.keys()].filter((name) => conditions.get(name) === 'not connected');
  const nodeOf = (index: number) => ({
    zone: zones[index],
    semi_sync_variable: plugins[index] ? `rpl_semi_sync_${plugins[index]}_enabled` : undefined,
  });
  const replicas = [...pairsOf(options.get('standbys')).map(([name]) => name), ...names].map((name, i) => ({
    ...{ id: `n${i + 2}`, name, ...nodeOf(i + 1) },
    condition: (conditions.get(name) ?? 'streaming') as Topology['replicas'][number]['condition'],
  }));
  const [quorum, ids] = options.get('waits')?.split(':') ?? [];
  const present = {
    quorum: Number(quorum),
    replicas: ids?.split(',') ?? replicas.map(({ id }) => id),
    is_ordered: options.has('first'),
    level: options.get('level'),
  };
  return {
    source: 'observed',
    primary: { ...nodeOf(0), is_persistent: !options.has('volatile') },
    replicas,
    present: quorum === undefined ? undefined : present,
    obstacle: options.get('obstacle')?.replaceAll('_', ' '),
  };
}

function headline(options: Options): string {
  const [[kind, id] = []] = pairsOf(options.get('during'));
  if (kind === undefined || id === undefined) {
    const { text, reason } = headlineOf({ ...NOTHING, kind: 'bench', sweeps: [sweepOf(options).result] });
    return `${text}\n${reason}`.trimEnd();
  }
  const lab = labOf(options);
  const text = kind === 'slow-disk' ? `${kind} ${id} by 300 ms` : `${kind} ${id}`;
  const marks = [{ kind, text, nodes: [id], at_ms: 0, until_ms: 1e9 }];
  const values = (lab.quorums ?? [1, 2, 3, 4, 5]).map(String);
  const { result } = makeRun({ sweeps: [quorumSweep({ ...lab, values })], marks, expectations: [] });
  return Object.values(headlineOf(result)).join('\n').trimEnd();
}

const TEXTS: Readonly<Record<string, (facts: Facts) => string | null>> = {
  conclusion: (facts) => explainConclusion(facts).join(' '),
  rise: explainRise,
  replication: explainReplication,
  quorumZero: explainQuorumZero,
  overhead: explainOverhead,
  belowFloor: explainBelowFloor,
  loss: explainLoss,
  counterfactual: explainCounterfactual,
  failures: explainFailures,
  littlesLaw: explainLittlesLaw,
  rowLocks: explainRowLocks,
  doubts: ({ result }) => mainColumns(benchTable(result)).notes.join('\n') || null,
  workload: ({ result }) => workloadText(result),
  answer: ({ result }) =>
    result.answer === undefined ? null : markdownTable(tradeoffTable(result.answer, result, true), true).replace(/\n\n/g, '\n'),
  terminal: (facts) => terminalChart(facts, 80),
};

test.each(readdirSync(join(packageRoot, PLAYS)))('%s', async (name) => {
  await expectPlay(`${PLAYS}/${name}`, async (input) => {
    const [what = '', ...words] = input.split(' ');
    const options: Options = new Map(words.map((word) => word.split(/=(.*)/s, 2) as [string, string]));
    if (what === 'headline') return headline(options);
    if (what === 'existing' || what === 'settings') return existing(options, what === 'settings');
    const { result, distributions } = sweepOf(options);
    const chart = CHARTS.test(what) ? sweepCharts(result, distributions).find(({ name }) => name === what) : undefined;
    if (chart !== undefined) return titleText(chart);
    const text = TEXTS[what];
    if (text === undefined) throw new Error(`unknown input: ${input}`);
    return text(factsOf(result)) ?? '-';
  });
});
