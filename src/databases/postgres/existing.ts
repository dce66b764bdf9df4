/**
 * An existing PostgreSQL, measured without changing anything on it.
 *
 * Each write is a message in the WAL (`pg_logical_emit_message`). Its commit takes the same way to the standbys as that of a row,
 * but needs no table, and logical subscribers get no row. The commit waits for no standby. `pg_stat_replication` reports how long
 * each standby took to flush it, which is the delay that a synchronous commit adds.
 */
import type { Client } from 'pg';
import { sleep, until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Address } from '../address.ts';
import type { TopologyReplica } from '../advice/topology.ts';
import {
  ConnectFailure,
  type ExistingReplica,
  type ExternalDatabase,
  type FoundDatabase,
  HANG_MS,
  type Lags,
  openError,
  type ServerStatus,
  WRITE_MS,
} from '../existing.ts';
import { type Arrival, LagWatch } from '../lag-watch.ts';
import { SingleFlight } from '../single-flight.ts';
import { APPLICATION_NAME, connectPostgres, disconnect, processOf } from './client.ts';
import { leftoverOf, REMAINS, type Remains } from './leftover.ts';
import { outageOf, presentQuorum, waitsFor } from './outage.ts';
import { type Configuration, hidesLevel, MANAGED_ROLES, postgresTopology } from './topology.ts';
import { isBroken, PostgresWriter, PREFIX } from './writer.ts';

/** The levels of `synchronous_commit`, from the weakest to the strongest. */
const LEVELS = ['off', 'local', 'remote_write', 'on', 'remote_apply'];
/** Without synchronous standbys, all levels from `local` on are the same. */
const LEVELS_ALONE = ['off', 'on'];

const REPLAY_POLL_MS = 20;

interface Look extends Remains, Configuration {
  readonly version: string;
  readonly isStandby: boolean;
  readonly pid: number;
  /** Those of the two settings that the command line of the server has. */
  readonly fixed: readonly string[];
  /** The users and databases whose own level waits for no standby. */
  readonly exempt: readonly string[];
  readonly isReadOnly: boolean;
  readonly user: string;
  readonly slots: readonly string[];
  /** The transactions that wait for standbys now and began seconds ago. */
  readonly waiting: readonly string[];
}

const LOOK = `
select current_setting('server_version') as version, pg_is_in_recovery() as "isStandby", pg_backend_pid() as pid,
  current_setting('synchronous_standby_names') as names, current_setting('synchronous_commit') as level,
  pg_has_role('pg_read_all_stats', 'usage') as "maySeeStandbys", current_setting('transaction_read_only') = 'on' as "isReadOnly", current_user as user,
  array(select slot_name::text from pg_replication_slots where slot_type = 'logical' and database = current_database() order by 1) as slots,
  array(select backend_xid::text from pg_stat_activity where wait_event = 'SyncRep' and query_start < clock_timestamp() - interval '${HANG_MS} ms') as waiting,
  (select source from pg_settings where name = 'synchronous_commit') as "levelSource",
  array(select name from pg_settings where name in ('synchronous_commit', 'synchronous_standby_names') and source = 'command line') as fixed,
  array(select rolname::text from pg_roles where rolname in ('${MANAGED_ROLES.join(`', '`)}') order by 1) as "managedRoles",
  array(select concat_ws(' in ', 'user ' || r.rolname, 'database ' || d.datname)
    from pg_db_role_setting s left join pg_roles r on r.oid = s.setrole left join pg_database d on d.oid = s.setdatabase
    where exists (select from unnest(s.setconfig) entry where entry ~* '^synchronous_commit=(off|local|false|no|0)$') order by 1) as exempt,
  ${REMAINS}`;

/** A process of the server that sends WAL to a client. */
interface Sender {
  readonly pid: number;
  readonly name: string;
  readonly place: string;
  readonly state: string;
  readonly sync: string;
  /** False for logical subscribers, WAL receivers and base backups: none of them can be promoted. */
  readonly isStandby: boolean;
}

/** A standby reports how far it has replayed, and its sender is connected to no database. */
const SENDERS = `
select r.pid, r.application_name as name, coalesce(host(r.client_addr), 'this machine') as place, r.state, r.sync_state as sync,
  r.replay_lsn is not null and a.datid is null as "isStandby"
from pg_stat_replication r join pg_stat_activity a using (pid) order by 2, 3, 1`;

interface Standby extends ExistingReplica {
  readonly pid: number;
  readonly place: string;
}

/** How far a standby is, in bytes of the WAL, and how long it took for the latest commit, in ms. */
interface StandbyProgress {
  /** Where the primary is. */
  readonly end: number;
  readonly pid: number | null;
  readonly position: number | null;
  readonly replayPosition: number | null;
  readonly written: number | null;
  readonly flushed: number | null;
  readonly replayed: number | null;
}

const PROGRESS = `
select pg_wal_lsn_diff(pg_current_wal_flush_lsn(), '0/0')::float8 as end, pid, pg_wal_lsn_diff(flush_lsn, '0/0')::float8 as position,
  pg_wal_lsn_diff(replay_lsn, '0/0')::float8 as "replayPosition",
  extract(epoch from write_lag)::float8 * 1000 as written, extract(epoch from flush_lag)::float8 * 1000 as flushed,
  extract(epoch from replay_lag)::float8 * 1000 as replayed
from (values (1)) always left join pg_stat_get_wal_senders() on true`;

export class PostgresDatabase implements ExternalDatabase {
  readonly found: FoundDatabase;
  readonly levels: readonly string[];
  readonly refusal = new ConnectFailure();
  readonly stages = new Map<string, { written: number[]; replayed: number[] }>();
  readonly #address: Address;
  readonly #maySeeStandbys: boolean;
  #standbys: readonly Standby[];
  /** The connection for everything but the writes, once it is free: the driver takes one query at a time. Null after it broke. */
  #control: Promise<Client> | null;
  readonly #writers = new Set<PostgresWriter>();
  /** Whether some standbys were disconnected at the last look. */
  #isIncomplete = false;
  /** Where the first and the last write that `lags` followed end in the WAL. */
  #followed: { readonly first: number; readonly last: number } | null = null;
  readonly #watch = new LagWatch();
  readonly #progress = new SingleFlight(() => this.#ask<StandbyProgress>(PROGRESS));

  private constructor(address: Address, control: Client, look: Look & { readonly hasWaited: boolean }, senders: readonly Sender[]) {
    this.#address = address;
    this.#control = Promise.resolve(control);
    this.#maySeeStandbys = look.maySeeStandbys;
    this.#standbys = senders
      .filter(isFollowing)
      .map(({ pid, name, place, sync }, index) => ({ id: `n${index + 2}`, pid, name, place, state: `${sync}, at ${place}` }));
    this.levels = look.names === '' ? LEVELS_ALONE : LEVELS;
    this.found = {
      engine: 'postgres',
      version: `PostgreSQL ${look.version.split(' ')[0]}`,
      address: address.shown,
      replicas: this.#standbys.map(({ id, name, state }) => ({ id, name, state })),
      topology: postgresTopology(look, connectedOf(senders)),
      hidesReplicas: !look.maySeeStandbys,
      settings: { synchronous_standby_names: `'${look.names}'`, synchronous_commit: look.level },
      limits: [...limitsOf(look, processOf(control) !== look.pid), ...othersOf(look, senders), ...leftoverOf(look)],
      ...commitsOf(look, senders),
      waitsFor: hidesLevel(look) && look.names !== '' ? null : presentQuorum(look, this.#standbys),
      risk: null,
      makes: 'no table: each write is a message in the WAL',
      space: null,
    };
  }

  /** Reads, and changes nothing. Throws `unreachable`, `usage`, and `not_ready` for a server that takes no writes. */
  static async open(address: Address): Promise<PostgresDatabase> {
    const control = await connectPostgres(address);
    try {
      const [look] = (await control.query<Look>(LOOK)).rows as [Look];
      refuseReadOnly(look, address);
      const senders = look.maySeeStandbys ? (await control.query<Sender>(SENDERS)).rows : [];
      const hasWaited = await isWaitingStill(control, look.waiting);
      return new PostgresDatabase(address, control, { ...look, hasWaited }, senders);
    } catch (error) {
      await disconnect(control);
      throw openError(error, address);
    }
  }

  writer(): PostgresWriter {
    return this.writerAt('local');
  }

  writerAt(level: string): PostgresWriter {
    const writer = new PostgresWriter(this.#address, level, this.refusal, (pid) => this.#release(pid));
    this.#writers.add(writer);
    return writer;
  }

  /** Returns the times that the server itself measured. */
  async lags(signal: AbortSignal, count = this.#standbys.length): Promise<Lags> {
    if (this.#standbys.length === 0) return new Map();
    if (this.#isIncomplete) await this.#findAgain();
    let senders = await this.#progress.ask();
    const written = senders[0]?.end ?? 0;
    this.#followed = { first: this.#followed?.first ?? written, last: written };
    const senderOf = (id: string) => {
      const pid = this.#standbys.find((standby) => standby.id === id)?.pid;
      return senders.find((each) => each.pid === pid);
    };
    const look = (id: string): Arrival => {
      const sender = senderOf(id);
      if (sender === undefined) return 'gone';
      // The server resets the time when a standby has reported twice that it is up to date.
      return (sender.position ?? 0) >= written ? (sender.flushed ?? 'there') : 'not yet';
    };
    const ask = async () => {
      senders = await this.#progress.ask();
    };
    const ids = this.#standbys.map(({ id }) => id);
    const lags = await this.#watch.follow(ids, look, ask, signal, count);
    this.#isIncomplete = ids.some((id) => look(id) === 'gone');
    for (const id of ids) this.#noteStages(id, senderOf(id));
    return lags;
  }

  #noteStages(id: string, sender: StandbyProgress | undefined): void {
    const stages = this.stages.get(id) ?? { written: [], replayed: [] };
    this.stages.set(id, stages);
    if (sender?.written != null) stages.written.push(sender.written);
    // Until a standby has replayed a write of the run, the server reports how long it has been waiting for that.
    const hasReplayed = (sender?.replayPosition ?? 0) >= (this.#followed?.first ?? 0);
    if (sender?.replayed != null && hasReplayed) stages.replayed.push(sender.replayed);
  }

  /** Only a standby knows its `recovery_min_apply_delay`, and whether its replay is paused. The primary sees the effect. */
  async notApplying(signal: AbortSignal): Promise<readonly string[]> {
    const last = this.#followed?.last ?? 0;
    let behind: readonly Standby[] = [];
    const isReplayed = async (): Promise<boolean> => {
      const senders = await this.#progress.ask();
      behind = this.#standbys.filter(({ pid }) => senders.some((sender) => sender.pid === pid && (sender.replayPosition ?? 0) < last));
      return behind.length === 0 || signal.aborted;
    };
    await until(isReplayed, { withinMs: HANG_MS, everyMs: REPLAY_POLL_MS });
    return behind.map(({ id }) => id);
  }

  /** A standby that connects again has another process on the server. */
  async #findAgain(): Promise<void> {
    const senders = (await this.#ask<Sender>(SENDERS)).filter(isFollowing);
    const known = new Set(this.#standbys.filter(({ pid }) => senders.some((sender) => sender.pid === pid)).map(({ pid }) => pid));
    this.#standbys = this.#standbys.map((standby) => {
      if (known.has(standby.pid)) return standby;
      const again = senders.find(({ pid, name, place }) => !known.has(pid) && name === standby.name && place === standby.place);
      if (again === undefined) return standby;
      known.add(again.pid);
      return { ...standby, pid: again.pid };
    });
  }

  async standing(): Promise<ServerStatus> {
    if (!this.#maySeeStandbys || this.#standbys.length === 0) return { connected: null, behindBytes: null };
    const senders = await this.#ask<{ pid: number; behind: number }>(
      'select pid, pg_wal_lsn_diff(pg_current_wal_lsn(), flush_lsn)::float8 as behind from pg_stat_get_wal_senders()',
    );
    const own = senders.filter(({ pid }) => this.#standbys.some((standby) => standby.pid === pid));
    return { connected: own.length, behindBytes: Math.max(0, ...own.map(({ behind }) => behind)) };
  }

  async close(): Promise<readonly string[]> {
    await Promise.all([...this.#writers].map((writer) => writer.close()));
    const control = await this.#control?.catch(() => null);
    if (control) await disconnect(control);
    return [];
  }

  /** Cancels a commit of this run that waits for the server's own synchronous standbys. */
  async #release(pid: number): Promise<void> {
    await this.#ask(
      `select pg_cancel_backend(${pid}) from pg_stat_activity where pid = ${pid} and application_name = '${APPLICATION_NAME}'`,
    );
  }

  /** After a broken connection the next call makes another. Calls that were waiting for the broken one fail with it. */
  async #ask<T extends object>(text: string): Promise<T[]> {
    const free = this.#control ?? connectPostgres(this.#address);
    // The driver's types have this time only for all queries of a connection.
    const query = { text, query_timeout: WRITE_MS };
    const answer = free.then((client) => client.query<T>(query));
    const next = answer.then(
      () => free,
      (error: unknown) => {
        if (!isBroken(error)) return free;
        free.then(disconnect).catch(() => undefined);
        throw error;
      },
    );
    this.#control = next;
    next.catch(() => {
      if (this.#control === next) this.#control = null;
    });
    return (await answer).rows;
  }
}

/** Looks again after some seconds, because a long statement may make one commit after the other. */
async function isWaitingStill(control: Client, transactions: readonly string[]): Promise<boolean> {
  if (transactions.length === 0) return false;
  await sleep(HANG_MS);
  const same = `select from pg_stat_activity where wait_event = 'SyncRep' and backend_xid::text = any($1)`;
  return (await control.query(same, [transactions])).rows.length > 0;
}

function isFollowing({ isStandby, state }: Sender): boolean {
  return isStandby && state === 'streaming';
}

/** Backups and archives count for PostgreSQL, too. */
function isSynchronous({ state, sync }: Sender): boolean {
  return state === 'streaming' && sync !== 'async';
}

/** Begins with the measured standbys. A base backup is left out, because it acknowledges nothing. */
function connectedOf(senders: readonly Sender[]): readonly Pick<TopologyReplica, 'name' | 'condition'>[] {
  const others = senders.filter((sender) => !isFollowing(sender) && sender.state !== 'backup');
  return [
    ...senders.filter(isFollowing).map(({ name }) => ({ name, condition: 'streaming' as const })),
    ...others.map(({ name, isStandby }) => ({ name, condition: isStandby ? ('not connected' as const) : ('no standby' as const) })),
  ];
}

/** The level of this connection says nothing about other clients if it is not that of the server. */
function commitsOf(look: Look & { readonly hasWaited: boolean }, senders: readonly Sender[]): Pick<FoundDatabase, 'outage' | 'unverified'> {
  const isHidden = hidesLevel(look) && waitsFor(look.names, look.level) === 0;
  const level = isHidden ? 'on' : look.level;
  if (!look.maySeeStandbys) return { outage: null, ...(waitsFor(look.names, level) > 0 ? { unverified: unknownCommits(look) } : {}) };
  const outage = outageOf({ ...look, level }, senders.filter(isSynchronous));
  if (outage === null || !isHidden) return { outage };
  const doubt = `This holds unless the whole server has synchronous_commit = off or local, which the own value of this connection hides.`;
  return { outage: null, unverified: `${outage} ${doubt}` };
}

function limitsOf({ maySeeStandbys, user, slots, fixed, exempt }: Look, isBehindPooler: boolean): string[] {
  return [
    !maySeeStandbys &&
      'this user may not see how far the standbys are, so only quorum 0 is measured: ' +
        `\`grant pg_monitor to ${escapeIdentifier(user)}\` allows the others`,
    fixed.length > 0 && `the command line of the server sets ${fixed.join(' and ')}, which overrides ALTER SYSTEM: remove it there`,
    exempt.length > 0 &&
      `synchronous_commit is off or local for ${exempt.map((whom) => whom || 'all users').join(', ')}, so no setting protects these commits`,
    isBehindPooler && 'a connection pooler adds its time to every value: use the URL of the server itself to leave it out',
    slots.length > 0 &&
      `consumers of the logical replication slots (${slots.join(', ')}) may receive the messages, ` +
        `which have the prefix ${PREFIX}; subscriptions of PostgreSQL ignore them`,
  ].filter((line) => line !== false);
}

function unknownCommits({ user }: Look): string {
  const reason = 'the server waits for standbys, and this user may not see them';
  return `It is unknown whether commits return: ${reason}. Run \`grant pg_monitor to ${escapeIdentifier(user)}\`.`;
}

function othersOf({ names }: Look, senders: readonly Sender[]): string[] {
  const counted = names.includes('*') ? '. PostgreSQL counts them, because synchronous_standby_names has a *' : '';
  const repeated = [...Map.groupBy(senders.filter(isFollowing), ({ name }) => name)].flatMap(([name, own]) =>
    own.length > 1 ? [name] : [],
  );
  const others = [...new Set(senders.filter(({ isStandby }) => !isStandby).map(({ name }) => name))];
  const late = senders.filter((sender) => sender.isStandby && !isFollowing(sender)).map(({ name }) => name);
  return [
    others.length > 0 &&
      'not counted as standbys, because they cannot be promoted (backup, ' +
        `WAL archive or logical subscriber): ${others.join(', ')}${counted}`,
    repeated.length > 0 &&
      `several standbys are called ${repeated.join(', ')}: ` +
        'give each an application_name of its own, so that synchronous_standby_names can name it',
    late.length > 0 && `not counted, because they are still catching up: ${late.join(', ')}`,
  ].filter((line) => line !== false);
}

function refuseReadOnly({ isStandby, isReadOnly }: Look, { shown }: Address): void {
  if (isStandby) throw new KvctlError('not_ready', `${shown} is a standby: specify the primary`);
  if (isReadOnly) throw new KvctlError('not_ready', `${shown} is read-only: name a database that takes writes`);
}

function escapeIdentifier(name: string): string {
  return /^[a-z_][a-z0-9_]*$/.test(name) ? name : `"${name.replaceAll('"', '""')}"`;
}
