/** What a report says about an existing database. */

import { z } from 'zod';
import { addTradeoffs } from '../../../../src/bench/analysis/quorums/add-tradeoffs.ts';
import type { RunResult } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { markdownTable } from '../../../../src/bench/report/formats/markdown.ts';
import { headlineOf } from '../../../../src/bench/report/report.ts';
import { candidatesTable, linesText, settingChanges } from '../../../../src/bench/report/tables/advice-tables.ts';
import { explainDatabase } from '../../../../src/extensions/databases/existing/report/existing-database.ts';
import { DATABASE_RUN } from '../../../../src/extensions/databases/existing/run-kind.ts';
import type { DatabaseResult } from '../../../../src/extensions/databases/existing/schema.ts';
import { databaseSchema } from '../../../../src/extensions/databases/existing/schema.ts';
import { estimate } from '../../../../src/extensions/databases/existing/testbed/estimate.ts';
import { summarizeLevel } from '../../../../src/extensions/databases/existing/testbed/result.ts';
import type { Sample } from '../../../../src/store/client/sample.ts';
import { settingsOf } from '../../../../src/traits/advice/advise.ts';
import type { Topology } from '../../../../src/traits/advice/topology.ts';
import { traitsOf } from '../../../../src/traits/traits.ts';
import { benchHeadline, EXPERIMENT, maybe, NO_TEXT, sweepOf } from '../../../bench/report/experiments.ts';
import { NOTHING } from '../../../bench/report/run-fixture.ts';
import { command, flag, list, number, text } from '../../../support/datadriven/command.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { defined, pairs } from '../../../support/datadriven/values.ts';
import { expectSoundText } from '../../../support/sound-text.ts';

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

type Database = z.output<z.ZodObject<typeof DATABASE>>;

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
  const { text: finding, reason } = headlineOf(run, DATABASE_RUN);
  return [finding, reason, ...explainDatabase(databaseSchema.parse(run.database))].join('\n');
}

function settings(options: Database): string {
  const { advice, store = 'postgres' } = databaseRun(options).sweeps[0]?.answer ?? {};
  const table = advice === undefined ? null : candidatesTable(advice, store);
  if (advice === undefined || table === null) return NO_TEXT;
  const changes = options.statements ? settingChanges(advice, store).map(({ title, lines }) => `${title}\n${linesText(lines)}`) : [];
  return [markdownTable(table, true).replaceAll('\n\n', '\n'), ...changes].join('\n');
}

goldenTests(import.meta, () => ({
  commands: {
    headline: command({ options: EXPERIMENT, run: benchHeadline }),
    existing: command({ options: DATABASE, run: existing }),
    settings: command({ options: DATABASE, run: settings }),
  },
  checkOutput: expectSoundText,
}));
