/**
 * The parts of a report that only an existing database has: its replicas, and how its values were measured.
 *
 * An existing database is one that the user runs, and whose settings kvctl does not change. `Advice` evaluates the `present` replication
 * setting of the server, and the other possible ones.
 */

import { existingLatency } from '../../../../bench/analysis/quorums/advice.ts';
import type { BenchCluster, BenchResult } from '../../../../bench/analysis/schemas/result-schema.ts';
import { type Block, type Headline, headlineFrom, tableBlock } from '../../../../bench/report/document.ts';
import { ms, quorums } from '../../../../bench/report/format.ts';
import { type ColumnDefinition, tableOf } from '../../../../bench/report/tables/table.ts';
import { capitalised, count } from '../../../../lib/text.ts';
import { percent } from '../../../../lib/units.ts';
import type { MeasuredStore } from '../../../../store/api/store.ts';
import { measuredLevelOf } from '../../../../traits/advice/evaluate.ts';
import type { Advice } from '../../../../traits/advice/topology.ts';
import { descriptorOf, traitsOf } from '../../../../traits/traits.ts';
import { levelNameOf } from '../level-name.ts';
import type { DatabaseResult } from '../schema.ts';
import { explainExisting } from './explain-existing.ts';

type ReportedReplica = DatabaseResult['replicas'][number];
type CommitLevelResult = DatabaseResult['commit_levels'][number];
type ForecastComparison = DatabaseResult['compared'][number];

const REPLICA_COLUMNS: readonly ColumnDefinition<ReportedReplica>[] = [
  { heading: 'replica', value: ({ id }) => id },
  { heading: 'name', isBrief: true, value: ({ name }) => name },
  { heading: 'state', priority: 'low', value: ({ state }) => state },
];
/** Only some databases report it. */
const LAG_COLUMNS: readonly ColumnDefinition<ReportedReplica>[] = [
  { heading: 'acknowledged after', unit: 'ms', isNumber: true, isBrief: true, value: ({ lag_ms: lag }) => lag?.median ?? null },
  { heading: 'p95', unit: 'ms', isNumber: true, priority: 'medium', value: ({ lag_ms: lag }) => lag?.p95 ?? null },
  // `noted` counts the writes for which the lag of this replica was measured.
  { heading: 'writes', isNumber: true, priority: 'lowest', value: ({ noted }) => `${noted}` },
];
/** Only some databases report these times. */
const STAGE_COLUMNS: readonly ColumnDefinition<ReportedReplica>[] = [
  { heading: 'received after', unit: 'ms', isNumber: true, priority: 'high', value: ({ received_ms: received = null }) => received },
  { heading: 'replayed after', unit: 'ms', isNumber: true, priority: 'high', value: ({ replayed_ms: replayed = null }) => replayed },
];
const LEVEL_COLUMNS: readonly ColumnDefinition<CommitLevelResult>[] = [
  { heading: 'ok', isNumber: true, priority: 'medium', value: ({ successes }) => `${successes}` },
  { heading: 'failed', isNumber: true, priority: 'high', value: ({ requests, successes }) => `${requests - successes}` },
  { heading: 'mean', unit: 'ms', isNumber: true, isBrief: true, value: (row) => row.avg_latency_ms },
  { heading: 'p50', unit: 'ms', isNumber: true, priority: 'medium', value: (row) => row.median_latency_ms },
  { heading: 'p95', unit: 'ms', isNumber: true, isBrief: true, value: (row) => row.p95_latency_ms },
];

const COMPARED_COLUMNS: readonly ColumnDefinition<ForecastComparison>[] = [
  { heading: 'quorum', isNumber: true, value: ({ quorum }) => `${quorum}` },
  { heading: 'forecast p50', unit: 'ms', isNumber: true, isBrief: true, value: (row) => row.forecast_ms },
  { heading: 'measured p50', unit: 'ms', isNumber: true, isBrief: true, value: (row) => row.waited_ms },
  { heading: 'difference', value: (row) => percent(forecastError(row)) },
];

/** The largest difference at which a forecast counts as right. */
const MAX_FORECAST_ERROR = 0.1;

function forecastError({ forecast_ms: forecast, waited_ms: waited }: ForecastComparison): number {
  return Math.abs(forecast - waited) / waited;
}

export function databaseTables({ replicas, commit_levels: levels, compared }: DatabaseResult, store: MeasuredStore): Block[] {
  const hasStages = replicas.some(({ replayed_ms: replayed }) => replayed !== undefined);
  const columns = [
    ...REPLICA_COLUMNS,
    ...(replicas.some(({ lag_ms: lag }) => lag !== null) ? LAG_COLUMNS : []),
    ...(hasStages ? STAGE_COLUMNS : []),
  ];
  const stagesNote = hasStages ? descriptorOf(store)?.report.stages : null;
  const levelColumn: ColumnDefinition<CommitLevelResult> = { heading: levelNameOf(store), value: ({ level }) => level };
  const tables = [
    { title: 'Replicas', table: tableOf(columns, replicas, stagesNote ? [stagesNote] : []) },
    { title: 'Forecast and measurement', table: tableOf(COMPARED_COLUMNS, compared) },
    { title: 'With the present settings of the server', table: tableOf([levelColumn, ...LEVEL_COLUMNS], levels) },
  ];
  return tables.filter(({ table }) => table.rows.length > 0).map(({ title, table }) => tableBlock(table, title));
}

export function explainDatabase({ compared, limits }: DatabaseResult): readonly string[] {
  const mispredicted = compared.filter((row) => forecastError(row) > MAX_FORECAST_ERROR).map(({ quorum }) => quorum);
  const limitations = limits.map((text) => `${capitalised(text)}.`);
  if (mispredicted.length === 0) return limitations;

  return [`At ${quorums(mispredicted)} the forecast differs from the measurement by more than 10 %.`, ...limitations];
}

/**
 * Returns the quorums whose latencies are computed from the times of the replicas. kvctl changes no setting of an existing database, so
 * its writes ran at only one quorum. A semi-synchronous server reports no such times, and has no estimates.
 */
export function estimatedQuorums(database: DatabaseResult, sweep: BenchResult): readonly number[] {
  const { namesReplicas, withoutQuorum } = traitsOf(sweep.cluster.store);
  // Only a database whose settings name the replicas that count, as PostgreSQL's do, has estimates.
  if (!namesReplicas) return [];
  // A server that `waits for a time` makes each write wait for its configured number of replicas. Elsewhere the writes ran at quorum 0.
  const measuredQuorum = withoutQuorum === 'waits for a time' ? (database.waits_for ?? 0) : 0;
  const withLatency = sweep.results.filter((row) => row.avg_latency_ms !== null);
  return withLatency.map(({ quorum }) => quorum).filter((quorum) => quorum !== measuredQuorum);
}

/**
 * Returns the headline for an existing database. It begins with what matters more than a quorum: that no write succeeds now (`outage`), or
 * that a restart deletes all data (`risk`). Then it describes the server's present replication setting.
 * @param conclusion sentences about the measured rows, which are used if the server has no replication setting
 */
export function databaseHeadline(
  database: DatabaseResult,
  sweep: BenchResult,
  advice: Advice | undefined,
  conclusion: readonly string[],
): Headline {
  const { outage, risk, topology, commit_levels: levels } = database;
  const risks = risk === undefined ? [] : [risk];
  if (outage !== undefined)
    return headlineFrom([
      outage,
      ...risks,
      'The values below are of the connected replicas, and of writes that do not wait for the others.',
    ]);
  const described = advice === undefined || topology === undefined ? [] : explainExisting(advice, sweep.cluster.store);
  const setting = topology?.present;
  if (setting === undefined) return headlineFrom([...risks, ...conclusion, ...described]);
  // If the advice predicts that commits hang, `described` says so already. The measured commits can also show a hang that it has not
  // predicted.
  const isHangDescribed = advice?.present?.commits_hang === true;
  const presentLevel = levels.find(({ level }) => level === measuredLevelOf(setting));
  const haveAllCommitsFailed = presentLevel?.successes === 0 && presentLevel.requests > 0;
  if (haveAllCommitsFailed && !isHangDescribed)
    return headlineFrom([
      ...risks,
      'Commits hang now: none with the present settings returned during the run.',
      'Repair the replicas that they wait for, or choose a setting without them, which gives up their copies.',
    ]);
  // If the advice has evaluated the present setting, `described` has its latency already.
  const took = advice?.present ? null : existingLatency(database, sweep)(setting).ms;
  const isBusy = sweep.results.some(({ caveats }) => caveats.some(({ code }) => code === 'machine_busy'));
  const busy = isBusy ? ['This machine was busy, so these times may be too high.'] : [];
  const latency = took === null ? [] : [`Now a write of this user takes ${ms(took)}.`];
  return headlineFrom([...risks, ...latency, ...described, ...busy]);
}

export function databaseTitle({ version, replicas }: DatabaseResult): string {
  return `What a write quorum costs: ${version} with ${count(replicas.length, 'replica')}`;
}

export function databaseMethod({ address, version }: DatabaseResult, cluster: BenchCluster | undefined): Readonly<Record<string, string>> {
  const { delay = '0', followers = 0, store = 'postgres' } = cluster ?? {};
  const writes = descriptorOf(store)?.report.writes ?? null;
  const simulation = `kvctl bench --engine ${store} --followers ${followers} --delay ${delay} simulates these delays on this machine.`;
  const method: Record<string, string> = {
    Database: `${version} at ${address}. kvctl did not start it and changed none of its settings.`,
    Latency: 'time from the request to the response, of successful writes, including the network between this machine and the server.',
    Model:
      'mean time that the k-th fastest replica took to store a write after the primary had it. There is none if the server does not report it.',
    Overhead: 'latency minus that time, for each write: the network to the server and the disk of the server.',
    Parity:
      'from the replication positions that the server reports, or else from the quorum. kvctl does not read the data of the replicas.',
  };
  if (writes !== null) method['Writes'] = writes;

  const canBeSimulated = delay !== '0' && followers !== 0 && traitsOf(store).engine !== null;
  if (canBeSimulated) method['Reproduce'] = simulation;
  return method;
}
