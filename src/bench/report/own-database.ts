/** The parts of a report that only an existing database has: its replicas, its settings, and how its values were measured. */
import { levelNameOf, type MeasuredRecord, recordOf, type Setting, traitsOf } from '../../databases/traits.ts';
import { survivedFailures } from '../../lib/majority.ts';
import { capitalised, count, list } from '../../lib/text.ts';
import { settableNames } from '../measure/answer-run.ts';
import type { BenchCluster, BenchResult, DatabaseResult, RunResult } from '../measure/result.ts';
import { exampleQuorum, type Headline } from './explain/answer.ts';
import { type ColumnDefinition, type Table, tableOf } from './table.ts';
import { ms, percent, quorums } from './wording.ts';

type Replica = DatabaseResult['replicas'][number];
type Level = DatabaseResult['commit_levels'][number];
type Compared = DatabaseResult['compared'][number];

const REPLICA_COLUMNS: readonly ColumnDefinition<Replica>[] = [
  { heading: 'replica', value: ({ id }) => id },
  { heading: 'name', isBrief: true, value: ({ name }) => name },
  { heading: 'state', rank: 3, value: ({ state }) => state },
];
/** Only some databases report it. */
const LAG_COLUMNS: readonly ColumnDefinition<Replica>[] = [
  { heading: 'stored after', unit: 'ms', isNumber: true, isBrief: true, value: ({ lag_ms: lag }) => lag?.median ?? null },
  { heading: 'p95', unit: 'ms', isNumber: true, rank: 2, value: ({ lag_ms: lag }) => lag?.p95 ?? null },
  { heading: 'writes', isNumber: true, rank: 4, value: ({ noted }) => `${noted}` },
];
/** Only some databases report these times. */
const STAGE_COLUMNS: readonly ColumnDefinition<Replica>[] = [
  { heading: 'received after', unit: 'ms', isNumber: true, rank: 1, value: ({ received_ms: received = null }) => received },
  { heading: 'replayed after', unit: 'ms', isNumber: true, rank: 1, value: ({ replayed_ms: replayed = null }) => replayed },
];
const LEVEL_COLUMNS: readonly ColumnDefinition<Level>[] = [
  { heading: 'ok', isNumber: true, rank: 2, value: ({ successes }) => `${successes}` },
  { heading: 'failed', isNumber: true, rank: 1, value: ({ requests, successes }) => `${requests - successes}` },
  { heading: 'mean', unit: 'ms', isNumber: true, isBrief: true, value: (row) => row.avg_latency_ms },
  { heading: 'p50', unit: 'ms', isNumber: true, rank: 2, value: (row) => row.median_latency_ms },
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
  const settings = settingsOf(database, sweeps[0]);
  const named: ColumnDefinition<Level> = { heading: levelNameOf(sweeps[0]?.cluster.store), value: ({ level }) => level };
  return [
    ...(replicas.length === 0 ? [] : [['Replicas', tableOf(columns, replicas, hasStages ? stageNotes(sweeps) : [])] as const]),
    ...(compared.length === 0 ? [] : [['Forecast and measurement', tableOf(COMPARED_COLUMNS, compared)] as const]),
    ...(levels.length === 0 ? [] : [['With the present settings of the server', tableOf([named, ...LEVEL_COLUMNS], levels)] as const]),
    ...(settings === null ? [] : [['Settings', settings] as const]),
  ];
}

/**
 * Returns how to configure the highest quorum with which writes continue while a replica is down. Null for etcd, whose quorum
 * follows from its members.
 */
function settingsOf(database: DatabaseResult, sweep: BenchResult | undefined): Table | null {
  const chosen = sweep?.answer === undefined ? undefined : exampleQuorum(sweep.answer);
  if (sweep === undefined || chosen === undefined || chosen.quorum === 0) return null;
  const { quorum: k } = chosen;
  return tableOf<Setting>(
    [
      { heading: `quorum ${k} in`, value: ([place]) => place },
      { heading: 'setting', value: ([, text]) => text },
    ],
    recordOf(sweep.cluster.store)?.report.settingsOf(k, settingOf(database, sweep, k), remoteNames(sweep.cluster)) ?? [],
  );
}

/** Returns the setting of this database for a quorum. */
function settingOf(database: DatabaseResult, { cluster: { store, followers } }: BenchResult, quorum: number): string {
  return recordOf(store)?.advice.settingOf(quorum, followers, settableNames(database, store)) ?? '';
}

/** Returns the names of the replicas in other zones than the primary; none if the zones are not known, or if a name is that of several replicas. */
function remoteNames({ nodes, leader }: BenchCluster): readonly string[] {
  const own = nodes.find(({ id }) => id === leader)?.zone;
  const names = nodes.flatMap(({ id, url }) => (id === leader ? [] : [url]));
  if (own === undefined || new Set(names).size < names.length) return [];
  return nodes.flatMap(({ zone, url }) => (zone === own ? [] : [url]));
}

/** Returns the record of the database that a run measured; null for other runs. */
function measuredRecord(sweeps: RunResult['sweeps']): MeasuredRecord | null {
  return sweeps[0] === undefined ? null : recordOf(sweeps[0].cluster.store);
}

function stageNotes(sweeps: RunResult['sweeps']): readonly string[] {
  const note = measuredRecord(sweeps)?.report.stages ?? null;
  return note === null ? [] : [note];
}

/** Returns none for a run on another cluster. */
export function explainDatabase({ database, sweeps }: Pick<RunResult, 'database' | 'sweeps'>): readonly string[] {
  if (database === undefined) return [];
  const { forecast, replicas, compared, limits, row_locks: locks } = database;
  const record = measuredRecord(sweeps);
  const far = compared.filter((row) => distanceOf(row) > CLOSE);
  return [
    ...explainHolders(replicas),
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

/** Names the replicas that an unsafe promotion should avoid, for the lowest quorum at which they differ. */
function explainHolders(replicas: readonly Replica[]): readonly string[] {
  const quorum = replicas[0]?.held?.find(({ quorum }) => new Set(replicas.map((replica) => shareAt(replica, quorum))).size > 1)?.quorum;
  if (quorum === undefined) return [];
  const shares = replicas.map((replica) => ({ name: nameOf(replica), share: shareAt(replica, quorum) })).sort((a, b) => b.share - a.share);
  const texts = shares.map(({ name, share }) => `${name} had ${percent(share)}`);
  return [
    `When a write was acknowledged at quorum ${quorum}, ${list(texts)} of the writes stored. ` +
      'A replica loses the writes that it lacks if it is promoted without syncing.',
  ];
}

function shareAt({ held = [] }: Replica, quorum: number): number {
  return held.find((each) => each.quorum === quorum)?.share ?? 0;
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
 * Begins with what matters more than a quorum: that no write succeeds now, or that a restart deletes all data. The recommendation
 * follows, with what changes compared with the present setting.
 */
export function databaseHeadline(database: DatabaseResult, sweep: BenchResult, found: Headline): Headline {
  const { outage, risk } = database;
  // Without the missing replicas, there is nothing to recommend.
  if (outage !== undefined)
    return sentences(outage, risk, 'The values below are of the connected replicas, and of writes that do not wait for the others.');
  const more = [found.reason, explainPresent(database, sweep), explainNearest(database, sweep), explainRemote(database, sweep)];
  return risk === undefined ? sentences(found.text, ...more) : sentences(risk, found.text, ...more);
}

function sentences(text: string, ...others: readonly (string | undefined)[]): Headline {
  return { text, reason: others.filter((other) => other !== undefined && other !== '').join(' ') };
}

/** Names the setting with which writes survive the loss of the primary's zone, and its latency. */
function explainRemote({ replicas }: DatabaseResult, { answer, cluster }: BenchResult): string {
  const zone = answer?.leader_zone;
  const names = remoteNames(cluster);
  const lags = replicas.flatMap(({ name, lag_ms: lag }) => (names.includes(name) && lag !== null ? [lag.median] : []));
  const alone = answer?.quorums.find(({ quorum }) => quorum === 0)?.ms;
  if (zone === undefined || lags.length === 0 || alone == null || !traitsOf(cluster.store).namesReplicas) return '';
  const setting = recordOf(cluster.store)?.advice.settingOf(1, cluster.followers, names);
  return `With ${setting}, a write takes about ${ms(alone + Math.min(...lags))} and survives the failure of zone ${zone.name}.`;
}

/** A setting, with its quotes, that accepts every standby, or waits for none. */
const ANY_STANDBY = /^'(?:\s*any\s+\d+\s*\(\s*\*\s*\)\s*)?'$/i;

/** Compares the recommendation with the setting of the server, and says how to change it. */
function explainPresent(database: DatabaseResult, sweep: BenchResult): string {
  const { waits_for: present } = database;
  const { answer, cluster } = sweep;
  const chosen = answer?.quorums.find(({ quorum }) => quorum === answer.recommended);
  if (answer === undefined || chosen === undefined) return '';
  if (present === undefined) {
    const names = cluster.engine?.settings['synchronous_standby_names'] ?? '';
    // Runs of older versions have no `waits_for`, whatever the setting was.
    if (names === '' || ANY_STANDBY.test(names)) return '';
    return `The server waits for certain standbys now (${names}): compare what these protect before you change that.`;
  }
  if (present === chosen.quorum) return `The server is configured for quorum ${present}.`;
  const setting = settingOf(database, sweep, chosen.quorum);
  const needed = present === 0 ? recordOf(cluster.store)?.advice.needs : undefined;
  const settings = needed === undefined ? setting : `${needed} and ${setting}`;
  const change = setting.includes('*') || traitsOf(cluster.store).hasQuorumPerWrite ? '' : ` To change that, set ${settings}.`;
  if (present === 0) return `The server waits for none now, so the failure of the primary loses acknowledged writes.${change}`;
  if (present < chosen.quorum) return `The server waits for ${present} now.${change}`;
  const survived = survivedFailures(present, answer.followers, answer.elects_by_majority);
  return `The server waits for ${present} now, so a failover is safe after ${count(survived, 'failure')}; with ${chosen.quorum}, after ${chosen.survives}.`;
}

/** Replicas count as near if they store a write in less than this fraction of the time that the slowest one takes. */
const NEAR = 0.5;

/** The nearest replicas are usually in the same building as the primary. */
function explainNearest({ replicas }: DatabaseResult, { answer, cluster }: BenchResult): string {
  const lagOf = ({ lag_ms: lag }: Replica) => lag?.median ?? Number.POSITIVE_INFINITY;
  const slowest = Math.max(...replicas.map(lagOf).filter(Number.isFinite));
  const near = replicas.filter((replica) => lagOf(replica) < NEAR * slowest);
  const isKnown = cluster.nodes.some(({ zone }) => zone !== undefined);
  if (isKnown || near.length === 0 || near.length < (answer?.recommended ?? Number.POSITIVE_INFINITY)) return '';
  const names = list(near.map(nameOf));
  const places = ['n1', ...replicas.map(({ id }) => id)].map((id) => `${id}=…`).join(',');
  return (
    `Most writes are first stored by ${names}: if ${near.length === 1 ? 'it is' : 'these are'} in the same zone as the primary, one failure can ` +
    `affect every copy. \`--zones ${places}\` takes the zones into account.`
  );
}

/** Names can occur twice, and ids cannot. */
function nameOf({ id, name }: Replica): string {
  return `${name} (${id})`;
}

export function databaseTitle({ version, replicas }: DatabaseResult): string {
  return `What a write quorum costs: ${version} with ${count(replicas.length, 'replica')}`;
}

export function databaseMethod({ address, version }: DatabaseResult, cluster: BenchCluster | undefined): Readonly<Record<string, string>> {
  const { delay = '0', followers = 0, store = 'postgres' } = cluster ?? {};
  const writes = recordOf(store)?.report.writes ?? null;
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
