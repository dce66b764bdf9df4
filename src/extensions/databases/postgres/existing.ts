/**
 * An existing PostgreSQL, measured without changing anything on it.
 *
 * Each write is a message in the WAL (`pg_logical_emit_message`). Its commit is replicated like that of a row,
 * but needs no table, and logical subscribers get no row. The commit waits for no standby. `pg_stat_replication` reports how long
 * each standby took to flush it, which is the delay that a synchronous commit adds.
 */

import type { Client } from 'pg';
import { sleep, until, within } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { LOCAL_LEVELS } from '../../../traits/advice/evaluate.ts';
import type { Address } from '../address.ts';
import { WRITE_MS } from '../engines/client-timeouts.ts';
import { SingleFlight } from '../engines/single-flight.ts';
import {
  ConnectFailure,
  type ExistingReplica,
  type ExternalDatabase,
  type FoundDatabase,
  HANG_MS,
  type Lags,
  openError,
  type Review,
  type ServerStatus,
  untimedIfDistant,
} from '../existing/existing.ts';
import { type Arrival, LagWatch } from '../existing/lag-watch.ts';
import { APPLICATION_NAME, backendPidOf, connectPostgres, disconnect, reconnectIfBroken } from './client.ts';
import { MANAGER_COLUMN } from './manager.ts';
import { outageOf, presentQuorum, waitsFor } from './outage.ts';
import { type Configuration, hidesLevel, MANAGED_ROLES, postgresTopology, type Receiver } from './topology.ts';
import { isBroken, PostgresWriter, PREFIX } from './writer.ts';

/** The levels of `synchronous_commit`, from the weakest to the strongest. */
const LEVELS = ['off', 'local', 'remote_write', 'on', 'remote_apply'];
/** Without synchronous standbys, all levels from `local` on are the same. */
const LEVELS_WITHOUT_STANDBYS = ['off', 'on'];

type Stage = 'write' | 'flush' | 'replay';
/** The levels at which a commit does not wait for the flush. */
const STAGES: Readonly<Record<string, Stage>> = { remote_write: 'write', remote_apply: 'replay' };

const REPLAY_POLL_MS = 20;

/** The settings and state of the server, read once by `open`. */
interface ServerSnapshot extends Configuration {
  readonly version: string;
  readonly isStandby: boolean;
  /** The backend of this connection. It differs from the pid that the client was given if a pooler is in between. */
  readonly pid: number;
  /** Which of `synchronous_commit` and `synchronous_standby_names` are set on the server's command line. */
  readonly commandLineSettings: readonly string[];
  /** The users and databases that override `synchronous_commit` with `off` or `local`. */
  readonly asyncOverrides: readonly string[];
  readonly isReadOnly: boolean;
  readonly user: string;
  readonly logicalSlots: readonly string[];
  /** The transactions that wait for standbys now, in a statement that began more than `HANG_MS` ago. */
  readonly waitingXids: readonly string[];
}

interface CheckedSnapshot extends ServerSnapshot, Pick<FoundDatabase, 'untimed'> {
  /** True if one of `waitingXids` was still waiting `HANG_MS` later. */
  readonly hasWaited: boolean;
}

const SNAPSHOT_QUERY = `
select current_setting('server_version') as version, pg_is_in_recovery() as "isStandby", pg_backend_pid() as pid,
  current_setting('cluster_name') as "ownName",
  current_setting('synchronous_standby_names') as names, current_setting('synchronous_commit') as level,
  pg_has_role('pg_read_all_stats', 'usage') as "maySeeStandbys", current_setting('transaction_read_only') = 'on' as "isReadOnly", current_user as user,
  array(select slot_name::text from pg_replication_slots where slot_type = 'logical' and database = current_database() order by 1) as "logicalSlots",
  array(select backend_xid::text from pg_stat_activity where wait_event = 'SyncRep' and query_start < clock_timestamp() - interval '${HANG_MS} ms') as "waitingXids",
  (select source from pg_settings where name = 'synchronous_commit') as "levelSource",
  array(select name from pg_settings where name in ('synchronous_commit', 'synchronous_standby_names') and source = 'command line') as "commandLineSettings",
  array(select rolname::text from pg_roles where rolname in ('${MANAGED_ROLES.join(`', '`)}') order by 1) as "managedRoles",
  array(select concat_ws(' in ', 'user ' || r.rolname, 'database ' || d.datname)
    from pg_db_role_setting s left join pg_roles r on r.oid = s.setrole left join pg_database d on d.oid = s.setdatabase
    where exists (select from unnest(s.setconfig) entry where entry ~* '^synchronous_commit=(off|local|false|no|0)$') order by 1) as "asyncOverrides",
  ${MANAGER_COLUMN}`;

/** A row of `pg_stat_replication`. */
interface WalSender {
  readonly pid: number;
  readonly name: string;
  readonly host: string;
  readonly state: string;
  readonly syncState: string;
  /** False for logical subscribers, WAL receivers and base backups: none of them can be promoted. */
  readonly isStandby: boolean;
  readonly isLogical: boolean;
  /** True until it reports a stored write, which `pg_receivewal` without `--synchronous` rarely does. */
  readonly isSilent: boolean;
}

/** A physical standby is recognised by two signs: it reports `replay_lsn`, and its WAL sender is connected to no database. */
const SENDERS_QUERY = `
select r.pid, r.application_name as name, coalesce(host(r.client_addr), 'this machine') as host, r.state, r.sync_state as "syncState",
  r.replay_lsn is not null and a.datid is null as "isStandby", a.datid is not null as "isLogical", r.flush_lsn is null as "isSilent"
from pg_stat_replication r join pg_stat_activity a using (pid) order by 2, 3, 1`;

interface Standby extends ExistingReplica {
  readonly pid: number;
  readonly host: string;
}

/** The progress of one WAL sender. LSNs are byte offsets in the WAL; lags are those of the latest commit. */
interface StandbyProgress {
  readonly primaryFlushLsn: number;
  readonly pid: number | null;
  readonly writeLsn: number | null;
  readonly flushLsn: number | null;
  readonly replayLsn: number | null;
  readonly writeLagMs: number | null;
  readonly flushLagMs: number | null;
  readonly replayLagMs: number | null;
}

/** The left join yields a row with the primary's LSN even if there is no WAL sender. */
const PROGRESS_QUERY = `
select pg_wal_lsn_diff(pg_current_wal_flush_lsn(), '0/0')::float8 as "primaryFlushLsn", pid,
  pg_wal_lsn_diff(write_lsn, '0/0')::float8 as "writeLsn",
  pg_wal_lsn_diff(flush_lsn, '0/0')::float8 as "flushLsn", pg_wal_lsn_diff(replay_lsn, '0/0')::float8 as "replayLsn",
  extract(epoch from write_lag)::float8 * 1000 as "writeLagMs", extract(epoch from flush_lag)::float8 * 1000 as "flushLagMs",
  extract(epoch from replay_lag)::float8 * 1000 as "replayLagMs"
from (values (1)) always left join pg_stat_get_wal_senders() on true`;

export class PostgresDatabase implements ExternalDatabase {
  readonly found: FoundDatabase;
  readonly levels: readonly string[];
  readonly refusal = new ConnectFailure();
  /** By standby id: the samples of `write_lag` and `replay_lag`, in ms. */
  readonly stages = new Map<string, { written: number[]; replayed: number[] }>();
  readonly #address: Address;
  readonly #maySeeStandbys: boolean;
  readonly #awaitsSubscriber: boolean;
  #standbys: readonly Standby[];
  /** Resolves to the connection for everything but the writes when its queued queries have ended (`#query`). Null after it broke. */
  #control: Promise<Client> | null;
  readonly #writers = new Set<PostgresWriter>();
  /** Whether some standbys were disconnected at the last poll. */
  #hasDisconnectedStandbys = false;
  /** The LSNs that the first and the latest call of `lags` waited for. */
  #trackedLsns: { readonly first: number; readonly last: number } | null = null;
  readonly #watches = { write: new LagWatch(), flush: new LagWatch(), replay: new LagWatch() };
  /** The WAL senders of the topology that are not measured. */
  readonly #others: readonly Pick<Standby, 'id' | 'pid'>[];
  readonly #progress = new SingleFlight(() => this.#query<StandbyProgress>(PROGRESS_QUERY));

  private constructor(address: Address, control: Client, snapshot: CheckedSnapshot, senders: readonly WalSender[]) {
    this.#address = address;
    this.#control = Promise.resolve(control);
    this.#maySeeStandbys = snapshot.maySeeStandbys;
    this.#awaitsSubscriber = senders.some(({ isLogical, syncState }) => isLogical && (syncState === 'sync' || syncState === 'quorum'));
    this.#standbys = senders
      .filter(isStreamingStandby)
      .map(({ pid, name, host, syncState }, index) => ({ id: `n${index + 2}`, pid, name, host, state: `${syncState}, at ${host}` }));
    this.#others = otherReceivers(senders).map(({ pid }, index) => ({ id: `n${this.#standbys.length + index + 2}`, pid }));
    this.levels = snapshot.names === '' ? LEVELS_WITHOUT_STANDBYS : LEVELS;
    const isBehindPooler = backendPidOf(control) !== snapshot.pid;
    this.found = {
      engine: 'postgres',
      version: `PostgreSQL ${snapshot.version.split(' ')[0]}`,
      address: address.shown,
      replicas: this.#standbys.map(({ id, name, state }) => ({ id, name, state })),
      topology: postgresTopology(snapshot, topologyReplicas(senders)),
      hidesReplicas: !snapshot.maySeeStandbys,
      settings: { synchronous_standby_names: `'${snapshot.names}'`, synchronous_commit: snapshot.level },
      limits: [...describeServerCaveats(snapshot, isBehindPooler), ...describeSenderCaveats(senders)],
      ...diagnoseBlockedCommits(snapshot, senders),
      waitsFor: hidesLevel(snapshot) && snapshot.names !== '' ? null : presentQuorum(snapshot, this.#standbys),
      ...(snapshot.untimed === undefined ? {} : { untimed: snapshot.untimed }),
      risk: overrideRisk(snapshot),
      makes: 'no table: each write is a message in the WAL',
      space: null,
    };
  }

  /** Reads, and changes nothing. Throws `unreachable`, `usage`, and `not_ready` for a server that takes no writes. */
  static async open(address: Address): Promise<PostgresDatabase> {
    const control = await connectPostgres(address);
    try {
      const [snapshot] = (await queryInTime<ServerSnapshot>(control, SNAPSHOT_QUERY)) as [ServerSnapshot];
      requireWritablePrimary(snapshot, address);
      const senders = snapshot.maySeeStandbys ? await queryInTime<WalSender>(control, SENDERS_QUERY) : [];
      const hasWaited = await isWaitingStill(control, snapshot.waitingXids);
      const distance = senders.length === 0 ? {} : await untimedIfDistant(() => queryInTime(control, 'select 1'));
      return new PostgresDatabase(address, control, { ...snapshot, ...distance, hasWaited }, senders);
    } catch (error) {
      await disconnect(control);
      throw openError(error, address);
    }
  }

  writer(): PostgresWriter {
    return this.writerAt('local');
  }

  writerAt(level: string): PostgresWriter {
    const writer = new PostgresWriter(this.#address, level, this.refusal, (pid) => this.#cancelCommit(pid));
    this.#writers.add(writer);
    return writer;
  }

  whyLevelIsUntimed(level: string): string | undefined {
    if (!this.#awaitsSubscriber || LOCAL_LEVELS.includes(level)) return undefined;
    return "a logical subscriber acknowledges kvctl's messages at once, and real rows only after storing them";
  }

  lags(signal: AbortSignal, count?: number): Promise<Lags> {
    return this.#follow('flush', signal, count);
  }

  async levelLags(signal: AbortSignal, count?: number): Promise<Lags | undefined> {
    return this.#awaitedStage === 'flush' ? undefined : this.#follow(this.#awaitedStage, signal, count);
  }

  applyLags(signal: AbortSignal, ids: readonly string[]): Promise<Lags> {
    return this.#follow('replay', signal, ids.length, ids);
  }

  get #awaitedStage(): Stage {
    return STAGES[this.found.topology?.present?.level ?? ''] ?? 'flush';
  }

  /** Polls until `count` of these standbys have reached the primary's current LSN at this stage. */
  async #follow(
    stage: Stage,
    signal: AbortSignal,
    count?: number,
    ids: readonly string[] = this.#standbys.map(({ id }) => id),
  ): Promise<Lags> {
    if (ids.length === 0) return new Map();
    if (this.#hasDisconnectedStandbys) await this.#refreshSenderPids();
    let senders = await this.#progress.ask();
    const targetLsn = senders[0]?.primaryFlushLsn ?? 0;
    this.#trackedLsns = { first: this.#trackedLsns?.first ?? targetLsn, last: targetLsn };
    const senderOf = (id: string) => {
      const pid = this.#standbys.find((standby) => standby.id === id)?.pid;
      return senders.find((each) => each.pid === pid);
    };
    const arrivalAt = (id: string): Arrival => {
      const sender = senderOf(id);
      if (sender === undefined) return 'gone';
      if ((sender[`${stage}Lsn`] ?? 0) < targetLsn) return 'not yet';
      // The server resets the lag to null when a standby has reported twice that it is up to date.
      return sender[`${stage}LagMs`] ?? 'there';
    };
    const poll = async () => {
      senders = await this.#progress.ask();
    };
    const lags = await this.#watches[stage].follow(ids, arrivalAt, poll, signal, count);
    this.#hasDisconnectedStandbys = this.#standbys.some(({ id }) => arrivalAt(id) === 'gone');
    // A standby that lacks the write still shows the times of an earlier one.
    for (const [id, lagMs] of lags) if (lagMs !== null) this.#recordStageLags(id, stage, lagMs, senderOf(id));
    return lags;
  }

  #recordStageLags(id: string, stage: Stage, lagMs: number, sender: StandbyProgress | undefined): void {
    const stages = this.stages.get(id) ?? { written: [], replayed: [] };
    this.stages.set(id, stages);
    if (stage === 'replay') stages.replayed.push(lagMs);
    if (stage !== 'flush') return;
    if (sender?.writeLagMs != null) stages.written.push(sender.writeLagMs);
    if (this.#awaitedStage === 'replay') return;
    // Until a standby has replayed a write of this run, `replay_lag` is only the time that it has been waiting so far.
    const hasReplayed = (sender?.replayLsn ?? 0) >= (this.#trackedLsns?.first ?? 0);
    if (sender?.replayLagMs != null && hasReplayed) stages.replayed.push(sender.replayLagMs);
  }

  /** Detects delayed or paused replay by its effect on `replay_lsn`, because the primary cannot read a standby's settings. */
  async review(signal: AbortSignal): Promise<Review> {
    const last = this.#trackedLsns?.last ?? 0;
    const listed = this.#others.filter(({ id }) => this.found.topology?.present?.replicas.includes(id));
    let senders: readonly StandbyProgress[] = [];
    const senderOf = ({ pid }: Pick<Standby, 'pid'>): StandbyProgress | undefined => senders.find((sender) => sender.pid === pid);
    const behind = (stage: Stage, receivers: readonly Pick<Standby, 'id' | 'pid'>[]): string[] =>
      receivers.filter((receiver) => (senderOf(receiver)?.[`${stage}Lsn`] ?? -1) < last).map(({ id }) => id);
    const isCaughtUp = async (): Promise<boolean> => {
      await this.#refreshSenderPids();
      senders = await this.#progress.ask();
      return signal.aborted || [...behind('replay', this.#standbys), ...behind('flush', listed)].length === 0;
    };
    await until(isCaughtUp, { withinMs: HANG_MS, everyMs: REPLAY_POLL_MS });
    const stopped = this.#standbys
      .filter((standby) => senderOf(standby) === undefined)
      .map(({ id, name }) => ({ id, text: `the standby ${name} is no longer connected: read its log, and start it if it is down` }));
    if (signal.aborted) return { stopped };
    return { stopped, notStoring: behind('flush', listed), notApplying: behind('replay', this.#standbys) };
  }

  /** A standby that reconnects gets a new WAL sender. Finds its pid by the standby's name and host. */
  async #refreshSenderPids(): Promise<void> {
    const senders = (await this.#query<WalSender>(SENDERS_QUERY)).filter(isStreamingStandby);
    const known = new Set(this.#standbys.filter(({ pid }) => senders.some((sender) => sender.pid === pid)).map(({ pid }) => pid));
    this.#standbys = this.#standbys.map((standby) => {
      if (known.has(standby.pid)) return standby;
      const reconnected = senders.find(({ pid, name, host }) => !known.has(pid) && name === standby.name && host === standby.host);
      if (reconnected === undefined) return standby;
      known.add(reconnected.pid);
      return { ...standby, pid: reconnected.pid };
    });
  }

  async status(): Promise<ServerStatus> {
    if (!this.#maySeeStandbys || this.#standbys.length === 0) return { connected: null, behindBytes: null };
    const senders = await this.#query<{ pid: number; behind: number }>(
      'select pid, pg_wal_lsn_diff(pg_current_wal_lsn(), flush_lsn)::float8 as behind from pg_stat_get_wal_senders()',
    );
    const measured = senders.filter(({ pid }) => this.#standbys.some((standby) => standby.pid === pid));
    return { connected: measured.length, behindBytes: Math.max(0, ...measured.map(({ behind }) => behind)) };
  }

  async close(): Promise<readonly string[]> {
    await Promise.all([...this.#writers].map((writer) => writer.close()));
    const control = await this.#control?.catch(() => null);
    if (control) await disconnect(control);
    return [];
  }

  /** Cancels a commit of this run that waits for the server's own synchronous standbys. */
  async #cancelCommit(pid: number): Promise<void> {
    await this.#query(
      `select pg_cancel_backend(${pid}) from pg_stat_activity where pid = ${pid} and application_name = '${APPLICATION_NAME}'`,
    );
  }

  /**
   * Runs a query on the control connection, after all earlier ones, because the driver takes one at a time. If the connection
   * breaks, the queued queries fail with it, and the next call reconnects.
   */
  async #query<T extends object>(text: string): Promise<T[]> {
    const idleClient = this.#control?.then((client) => reconnectIfBroken(client, this.#address)) ?? connectPostgres(this.#address);
    const result = idleClient.then((client) => queryInTime<T>(client, text));
    const idleAgain = clientAfter(result, idleClient);
    this.#control = idleAgain;
    idleAgain.catch(() => {
      if (this.#control === idleAgain) this.#control = null;
    });
    return result;
  }
}

/** Resolves to the client when the query has ended, even with an SQL error. Disconnects and rejects if the connection broke. */
async function clientAfter(query: Promise<unknown>, client: Promise<Client>): Promise<Client> {
  try {
    await query;
  } catch (error) {
    if (isBroken(error)) {
      client.then(disconnect).catch(() => undefined);
      throw error;
    }
  }
  return client;
}

/** Throws if the server does not respond. The driver's own timeout would expire during a suspension of kvctl. */
async function queryInTime<T extends object>(client: Client, text: string, values: unknown[] = []): Promise<T[]> {
  const result = await within(WRITE_MS, client.query<T>(text, values));
  if (result === null) throw new Error(`no response within ${WRITE_MS / 1_000} s`);
  return result.rows;
}

/** Checks that the same transactions still wait after `HANG_MS`. One sample is not enough: a long statement may commit many times. */
async function isWaitingStill(control: Client, transactions: readonly string[]): Promise<boolean> {
  if (transactions.length === 0) return false;
  await sleep(HANG_MS);
  const same = `select from pg_stat_activity where wait_event = 'SyncRep' and backend_xid::text = any($1)`;
  return (await queryInTime(control, same, [transactions])).length > 0;
}

function isStreamingStandby({ isStandby, state }: WalSender): boolean {
  return isStandby && state === 'streaming';
}

/** Does not require a standby, because PostgreSQL also accepts acknowledgements from clients such as `pg_receivewal`. */
function isSynchronous({ state, syncState }: WalSender): boolean {
  return state === 'streaming' && syncState !== 'async';
}

/** A base backup is left out, because it acknowledges nothing. */
function otherReceivers(senders: readonly WalSender[]): readonly WalSender[] {
  return senders.filter((sender) => !isStreamingStandby(sender) && sender.state !== 'backup');
}

/** Begins with the measured standbys. */
function topologyReplicas(senders: readonly WalSender[]): readonly Receiver[] {
  return [...senders.filter(isStreamingStandby), ...otherReceivers(senders)].map((sender): Receiver => {
    const common = { name: sender.name, isAwaited: sender.syncState === 'sync' };
    if (sender.isStandby) return { ...common, condition: isStreamingStandby(sender) ? 'streaming' : 'not connected' };
    return { ...common, condition: 'no standby', ...(sender.isSilent ? { is_silent: true } : {}) };
  });
}

/** Returns `outage` if commits are known to block for lack of synchronous standbys, and `unverified` if they might. */
function diagnoseBlockedCommits(snapshot: CheckedSnapshot, senders: readonly WalSender[]): Pick<FoundDatabase, 'outage' | 'unverified'> {
  // If this session overrides `synchronous_commit` with a level that does not wait, the server's level is unknown. Assume `on`.
  const isHidden = hidesLevel(snapshot) && waitsFor(snapshot.names, snapshot.level) === 0;
  const level = isHidden ? 'on' : snapshot.level;
  if (!snapshot.maySeeStandbys) {
    const waitsForStandbys = waitsFor(snapshot.names, level) > 0;
    return waitsForStandbys ? { outage: null, unverified: unverifiedCommitsMessage(snapshot) } : { outage: null };
  }
  const outage = outageOf({ ...snapshot, level }, senders.filter(isSynchronous));
  if (outage === null || !isHidden) return { outage };
  const caveat = `This holds unless the whole server has synchronous_commit = off or local, which the own value of this connection hides.`;
  return { outage: null, unverified: `${outage} ${caveat}` };
}

function describeServerCaveats(
  { maySeeStandbys, user, logicalSlots, commandLineSettings }: ServerSnapshot,
  isBehindPooler: boolean,
): string[] {
  return [
    !maySeeStandbys &&
      'this user may not see how far the standbys are, so only quorum 0 is measured: ' +
        `\`grant pg_monitor to ${escapeIdentifier(user)}\` allows the others`,
    commandLineSettings.length > 0 &&
      `the command line of the server sets ${commandLineSettings.join(' and ')}, which overrides ALTER SYSTEM: remove it there`,
    isBehindPooler && 'a connection pooler adds its time to every value: use the URL of the server itself to leave it out',
    logicalSlots.length > 0 &&
      `consumers of the logical replication slots (${logicalSlots.join(', ')}) may receive the messages, ` +
        `which have the prefix ${PREFIX}; subscriptions of PostgreSQL ignore them`,
  ].filter((line) => line !== false);
}

function overrideRisk({ asyncOverrides }: ServerSnapshot): string | null {
  if (asyncOverrides.length === 0) return null;
  const whom = asyncOverrides.map((each) => each || 'all users').join(', ');
  return `No list of standbys protects the commits of ${whom}, which have synchronous_commit = off or local.`;
}

function unverifiedCommitsMessage({ user }: ServerSnapshot): string {
  const reason = 'the server waits for standbys, and this user may not see them';
  return `It is unknown whether commits return: ${reason}. Run \`grant pg_monitor to ${escapeIdentifier(user)}\`.`;
}

/** Returns caveats about WAL senders that are not measured, and about standbys that share a name. */
function describeSenderCaveats(senders: readonly WalSender[]): string[] {
  const standbysByName = Map.groupBy(senders.filter(isStreamingStandby), ({ name }) => name);
  const repeated = [...standbysByName].filter(([, standbys]) => standbys.length > 1).map(([name]) => name);
  const others = [...new Set(senders.filter(({ isStandby }) => !isStandby).map(({ name }) => name))];
  const catchingUp = senders.filter((sender) => sender.isStandby && !isStreamingStandby(sender)).map(({ name }) => name);
  return [
    others.length > 0 && `not measured, because they are not standbys (backup, WAL archive or logical subscriber): ${others.join(', ')}`,
    repeated.length > 0 &&
      `several standbys are called ${repeated.join(', ')}: ` +
        'give each an application_name of its own, so that synchronous_standby_names can name it',
    catchingUp.length > 0 && `not counted, because they are still catching up: ${catchingUp.join(', ')}`,
  ].filter((line) => line !== false);
}

function requireWritablePrimary({ isStandby, isReadOnly }: ServerSnapshot, { shown }: Address): void {
  if (isStandby) throw new KvctlError('not_ready', `${shown} is a standby: specify the primary`);
  if (isReadOnly) throw new KvctlError('not_ready', `${shown} is read-only: name a database that takes writes`);
}

function escapeIdentifier(name: string): string {
  return /^[a-z_][a-z0-9_]*$/.test(name) ? name : `"${name.replaceAll('"', '""')}"`;
}
