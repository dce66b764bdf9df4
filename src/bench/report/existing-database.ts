/** The parts of a report that only an existing database has: its replicas, and how its values were measured. */
import { descriptorOf, levelNameOf, type MeasuredDescriptor, traitsOf } from '../../databases/traits.ts';
import { capitalised, count } from '../../lib/text.ts';
import type { BenchCluster, BenchResult, DatabaseResult, RunResult } from '../measure/result-schema.ts';
import type { Headline } from './document.ts';
import { explainChoice, explainObstacle } from './explain/advice.ts';
import { ms, percent, quorums } from './format.ts';
import { type ColumnDefinition, type Table, tableOf } from './table.ts';

type Replica = DatabaseResult['replicas'][number];
type Level = DatabaseResult['commit_levels'][number];
type Compared = DatabaseResult['compared'][number];

const REPLICA_COLUMNS: readonly ColumnDefinition<Replica>[] = [
  { heading: 'replica', value: ({ id }) => id },
  { heading: 'name', isBrief: true, value: ({ name }) => name },
  { heading: 'state', priority: 'low', value: ({ state }) => state },
];
/** Only some databases report it. */
const LAG_COLUMNS: readonly ColumnDefinition<Replica>[] = [
  { heading: 'acknowledged after', unit: 'ms', isNumber: true, isBrief: true, value: ({ lag_ms: lag }) => lag?.median ?? null },
  { heading: 'p95', unit: 'ms', isNumber: true, priority: 'medium', value: ({ lag_ms: lag }) => lag?.p95 ?? null },
  { heading: 'writes', isNumber: true, priority: 'lowest', value: ({ noted }) => `${noted}` },
];
/** Only some databases report these times. */
const STAGE_COLUMNS: readonly ColumnDefinition<Replica>[] = [
  { heading: 'received after', unit: 'ms', isNumber: true, priority: 'high', value: ({ received_ms: received = null }) => received },
  { heading: 'replayed after', unit: 'ms', isNumber: true, priority: 'high', value: ({ replayed_ms: replayed = null }) => replayed },
];
const LEVEL_COLUMNS: readonly ColumnDefinition<Level>[] = [
  { heading: 'ok', isNumber: true, priority: 'medium', value: ({ successes }) => `${successes}` },
  { heading: 'failed', isNumber: true, priority: 'high', value: ({ requests, successes }) => `${requests - successes}` },
  { heading: 'mean', unit: 'ms', isNumber: true, isBrief: true, value: (row) => row.avg_latency_ms },
  { heading: 'p50', unit: 'ms', isNumber: true, priority: 'medium', value: (row) => row.median_latency_ms },
  { heading: 'p95', unit: 'ms', isNumber: true, isBrief: true, value: (row) => row.p95_latency_ms },
];

const COMPARED_COLUMNS: readonly ColumnDefinition<Compared>[] = [
  { heading: 'quorum', isNumber: true, value: ({ quorum }) => `${quorum}` },
  { heading: 'forecast p50', unit: 'ms', isNumber: true, isBrief: true, value: (row) => row.forecast_ms },
  { heading: 'measured p50', unit: 'ms', isNumber: true, isBrief: true, value: (row) => row.waited_ms },
  { heading: 'difference', value: (row) => percent(distanceOf(row)) },
];

/** The largest difference at which a forecast counts as right. */
const CLOSE = 0.1;

function distanceOf({ forecast_ms: forecast, waited_ms: waited }: Compared): number {
  return Math.abs(forecast - waited) / waited;
}

export function databaseTables({ database, sweeps }: RunResult): readonly (readonly [title: string, Table])[] {
  if (database === undefined) return [];
  const { replicas, commit_levels: levels, compared } = database;
  const hasStages = replicas.some(({ replayed_ms: replayed }) => replayed !== undefined);
  const columns = [
    ...REPLICA_COLUMNS,
    ...(replicas.some(({ noted }) => noted > 0) ? LAG_COLUMNS : []),
    ...(hasStages ? STAGE_COLUMNS : []),
  ];
  const named: ColumnDefinition<Level> = { heading: levelNameOf(sweeps[0]?.cluster.store), value: ({ level }) => level };
  return [
    ...(replicas.length === 0 ? [] : [['Replicas', tableOf(columns, replicas, hasStages ? stageNotes(sweeps) : [])] as const]),
    ...(compared.length === 0 ? [] : [['Forecast and measurement', tableOf(COMPARED_COLUMNS, compared)] as const]),
    ...(levels.length === 0 ? [] : [['With the present settings of the server', tableOf([named, ...LEVEL_COLUMNS], levels)] as const]),
  ];
}

/** Returns the record of the database that a run measured; null for other runs. */
function measuredRecord(sweeps: RunResult['sweeps']): MeasuredDescriptor | null {
  return sweeps[0] === undefined ? null : descriptorOf(sweeps[0].cluster.store);
}

function stageNotes(sweeps: RunResult['sweeps']): readonly string[] {
  const note = measuredRecord(sweeps)?.report.stages ?? null;
  return note === null ? [] : [note];
}

/** Returns none for a run on another cluster. */
export function explainDatabase({ database, sweeps }: Pick<RunResult, 'database' | 'sweeps'>): readonly string[] {
  if (database === undefined) return [];
  const { forecast, compared, limits, row_locks: locks } = database;
  const record = measuredRecord(sweeps);
  const far = compared.filter((row) => distanceOf(row) > CLOSE);
  return [
    ...(forecast.length === 0
      ? []
      : [
          `${capitalised(quorums(forecast))} ${forecast.length === 1 ? 'is' : 'are'} computed from the writes of quorum 0. ` +
            `${record?.report.forecast ?? ''} No setting was changed.`,
        ]),
    ...(far.length === 0
      ? []
      : [`At ${quorums(far.map(({ quorum }) => quorum))} the forecast differs from the measurement by more than 10 %.`]),
    ...explainLocks(locks, record?.traits.title ?? 'The server'),
    ...limits.map((text) => `${capitalised(text)}.`),
  ];
}

/** Describes the highest quorum, where locks cost most. */
function explainLocks(locks: DatabaseResult['row_locks'], title: string): readonly string[] {
  const worst = locks?.waits.reduce((a, b) => (b.wait_ms > a.wait_ms ? b : a));
  if (locks === undefined || worst === undefined || worst.quorum === 0) return [];
  const { writers, keys } = locks;
  return [
    `${title} keeps a row locked until its commit returns. If ${writers} clients write to the same ${count(keys, 'row')}, the locks add ` +
      `${ms(worst.wait_ms)} at quorum ${worst.quorum}, according to the model. Writes to different rows are not affected.`,
  ];
}

/**
 * Begins with what matters more than a quorum: that no write succeeds now, or that a restart deletes all data. The present setting
 * and the recommendation follow, or the reason why there is none.
 */
export function databaseHeadline(database: DatabaseResult, sweep: BenchResult, found: Headline): Headline {
  const { outage, risk } = database;
  // Without the missing replicas, there is nothing to recommend.
  if (outage !== undefined)
    return sentences(outage, risk, 'The values below are of the connected replicas, and of writes that do not wait for the others.');
  const { text, reason } = adviceHeadline(database, sweep) ?? withoutChoice(database, sweep, found);
  return risk === undefined ? sentences(text, reason) : sentences(risk, text, reason);
}

/** Returns null if no setting was evaluated. */
function adviceHeadline({ commit_levels: levels }: DatabaseResult, { answer }: BenchResult): Headline | null {
  if (answer?.advice === undefined) return null;
  const { present, chosen } = answer.advice;
  const [text, ...others] = present === null && chosen === null ? [] : explainChoice(answer, chosen, '', 0);
  if (text === undefined) return null;
  // A receiver can be connected and still acknowledge nothing, which only a commit shows.
  const own = levels.find(({ level }) => level === (present?.setting.level ?? 'on'));
  if (own === undefined || own.successes > 0 || own.requests === 0 || present?.commits_hang) return sentences(text, ...others);
  return sentences(
    'Commits hang now: none with the present settings returned during the run.',
    'Repair the replicas that they wait for, or choose a setting without them, which gives up their copies.',
  );
}

/** A run with a single row has no answer. */
function withoutChoice({ topology }: DatabaseResult, { results: [row] }: BenchResult, found: Headline): Headline {
  const reasons = topology === undefined ? null : explainObstacle(topology);
  if (reasons === null || row?.avg_latency_ms == null) return found;
  return sentences(`A write that waited for no replica took ${ms(row.avg_latency_ms)} on average.`, ...reasons);
}

function sentences(text: string, ...others: readonly (string | undefined)[]): Headline {
  return { text, reason: others.filter((other) => other !== undefined && other !== '').join(' ') };
}

export function databaseTitle({ version, replicas }: DatabaseResult): string {
  return `What a write quorum costs: ${version} with ${count(replicas.length, 'replica')}`;
}

export function databaseMethod({ address, version }: DatabaseResult, cluster: BenchCluster | undefined): Readonly<Record<string, string>> {
  const { delay = '0', followers = 0, store = 'postgres' } = cluster ?? {};
  const writes = descriptorOf(store)?.report.writes ?? null;
  const simulation = `kvctl bench --engine ${store} --followers ${followers} --delay ${delay} simulates these delays on this machine.`;
  return {
    Database: `${version} at ${address}. kvctl did not start it and changed none of its settings.`,
    Latency: 'time from the request to the response, of successful writes, including the network between this machine and the server.',
    Model:
      'mean time that the k-th fastest replica took to store a write after the primary had it. There is none if the server does not report it.',
    Overhead: 'latency minus that time, for each write: the network to the server and the disk of the server.',
    Parity:
      'from the replication positions that the server reports, or else from the quorum. kvctl does not read the data of the replicas.',
    ...(writes === null ? {} : { Writes: writes }),
    ...(delay === '0' || followers === 0 || traitsOf(store).engine === null ? {} : { Reproduce: simulation }),
  };
}
