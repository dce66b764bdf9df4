/**
 * PostgreSQL (15 or newer) as an engine. A commit waits until k standbys have written it to disk, by
 * `synchronous_standby_names = 'ANY k (…)'`, which holds for all writes.
 *
 * Two traps. A commit that waits for a standby that is gone waits forever, and statement_timeout does not end it: so the gateway answers at
 * its own deadline and leaves the connection to the server. And a commit whose wait was cancelled reports success with a warning, although
 * the quorum was not met: so warnings are read.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Client, DatabaseError } from 'pg';
import { sleep, within } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Advice } from '../../../lib/next-step.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import type { Ms } from '../../../lib/units.ts';
import { type BlockingSession, describeBlockedReplay } from '../engines/blocked-replay.ts';
import {
  asJson,
  CAUGHT_UP_CHECK_MS,
  type Engine,
  type EngineOptions,
  type EngineRange,
  type EngineRow,
  type EngineStatus,
  type EngineWrite,
  EPOCH_SIZE,
  hasApplied,
  type LeadOrder,
  type LogRelation,
  type LogSample,
  type MaintenanceHooks,
  type PrimaryControl,
  type ReadOptions,
  type Refusal,
  type Roles,
  requireManagedServer,
  SCAN_ROWS,
  type ScanResult,
  type SettingsReading,
  unknownOutcome,
  type WriteOutcome,
} from '../engines/engine.ts';
import { Connections } from '../engines/gateway/connections.ts';
import type { SnapshotReader } from '../engines/snapshot.ts';
import { byReseeding } from '../engines/stuck-replica.ts';
import { tryWithin } from '../engines/try-within.ts';
import { managedClient } from './client.ts';
import { readDrifts } from './drift.ts';
import { FENCED } from './fence.ts';
import { describeLowLimit, LIMITS_QUERY, type LimitsRow } from './limits.ts';
import { BLOCKING_SESSIONS } from './locks.ts';
import { PostgresSnapshotReader } from './snapshot.ts';
import { compareWal } from './wal.ts';
import { compareCopiedWal } from './wal-files.ts';

interface Connection {
  readonly client: Client;
  isOpen: boolean;
  warning: string | null;
}

type Settings = Readonly<Record<string, string>>;

/** Below max_connections of the configuration that kvctl writes, so that the control connection can always be opened. */
const MAX_CONNECTIONS = 150;
/** The timeout for opening the control connection. */
const CONTROL_CONNECT_MS = 1_000;
/** The timeout for opening a pooled connection, of which many may be opened at once. It is below the quorum timeout. */
const POOL_CONNECT_MS = 4_000;
const POLL_MS = 5;
/** The commits of the control connection do not wait for standbys, because these may not be there yet. */
const LOCAL_COMMITS = 'set synchronous_commit = local';
/** The default of a user or a database counts only if it is stronger than `on`, as drift.ts reports it. */
const REPORTED_COMMITS = `
select set_config(name, 'on', false) from pg_settings
where current_setting('synchronous_commit') = 'remote_write' and name = 'synchronous_commit' and source <> 'configuration file'`;
/**
 * Sets the level of one commit, and leaves that of the session alone, which follows the server's. `$3` is true if the write has a quorum.
 * It then waits for standbys even if the default is not to.
 */
const SET_COMMIT_LEVEL = `
set_config('synchronous_commit', case
  when not $3 then 'local'
  when current_setting('synchronous_commit') in ('off', 'local') then 'on'
  else current_setting('synchronous_commit')
end, true)`;

/** The SQLSTATE of a server that starts or shuts down. Only the message tells which, and kvctl's servers do not translate it. */
const CANNOT_CONNECT_NOW = '57P03';
/** The database has no locale (server.ts), so its order is that of bytes, and the primary key's index has it. */
const LIST = `
select key, value, seq::float8 from kv where key > $1 and key >= $2 and starts_with(key, $2) and value is not null order by key limit $3`;
const TABLE = `
create sequence if not exists kv_seq;
create table if not exists kv (key text primary key, value text, seq bigint not null)`;
/** Keeps `seq` increasing for each key: a write that was overtaken while it waited for the row lock draws a new number. */
const WRITE = `
with before as (select value is not null as existed from kv where key = $1)
insert into kv values ($1, $2, nextval('kv_seq'))
on conflict (key) do update set value = excluded.value, seq = case when excluded.seq > kv.seq then excluded.seq else nextval('kv_seq') end
returning seq::float8, coalesce((select existed from before), false) as existed, ${SET_COMMIT_LEVEL}`;

/** The name of the oldest WAL segment, without its timeline, and the segment size. */
const OLDEST_LOG = `
select min(right(name, 16)) as name, pg_size_bytes(current_setting('wal_segment_size'))::float8 as size
from pg_ls_dir('pg_wal') name where name ~ '^[0-9A-F]{24}$'`;
/** A primary always keeps at least this much WAL, so a replica that lags less is not stuck. */
const MIN_KEPT_BYTES = 1024 * 1024;

/**
 * True if the log has no record beyond the position `flushed`. At the beginning of a segment or a page, the insert position is already
 * after its header, which has 40 or 24 bytes.
 */
const IS_ALL_FLUSHED = `
pg_current_wal_insert_lsn() - flushed <= case
  when (flushed - '0/0'::pg_lsn) % pg_size_bytes(current_setting('wal_segment_size')) = 0 then 40
  when (flushed - '0/0'::pg_lsn) % current_setting('wal_block_size')::int = 0 then 24
  else 0 end`;

const EMPTY_COMMIT = `select set_config('synchronous_commit', 'local', true), pg_logical_emit_message(true, 'kvctl', '')`;
/** Forces a WAL flush. It is skipped if all is flushed, because the commit makes every follower lag briefly. */
const FLUSH = `${EMPTY_COMMIT}
where case when not pg_is_in_recovery() then not (select ${IS_ALL_FLUSHED} from pg_current_wal_flush_lsn() flushed) end`;

/** The mark is the next transaction id. It counts only while no transaction that has written is open. */
const SAMPLE = `
select (select last_value / ${EPOCH_SIZE} from kv_seq)::float8 as epoch, pg_wal_lsn_diff(flushed, '0/0')::float8 as lsn,
  case when age(oldest::xid) = 0 then oldest::text end as mark, ${IS_ALL_FLUSHED} as "isFlushed"
from pg_current_wal_flush_lsn() flushed, pg_snapshot_xmin(pg_current_snapshot()) oldest`;

/** Readers see no transaction from the `xmax` of a snapshot on. `age` counts the ids that were given out since. */
const STATUS = `
select pg_is_in_recovery() as "isReplica", exists (select from pg_stat_wal_receiver where status = 'streaming') as "isStreaming",
  (select last_value / ${EPOCH_SIZE} from kv_seq)::float8 as epoch, (select coalesce(max(seq), 0) from kv)::float8 as head,
  pg_wal_lsn_diff(case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end, '0/0')::float8 as shown,
  pg_wal_lsn_diff(pg_last_wal_receive_lsn(), '0/0')::float8 as received, pg_postmaster_start_time()::text as start,
  unseen::text::float8 as "firstUnseenXid", unseen::text::float8 + age(unseen::xid) as "nextXid"
from pg_snapshot_xmax(pg_current_snapshot()) unseen`;

interface StatusRow {
  readonly isReplica: boolean;
  readonly isStreaming: boolean;
  readonly epoch: number;
  readonly head: number;
  readonly shown: number | null;
  readonly received: number | null;
  readonly start: string;
  readonly firstUnseenXid: number;
  readonly nextXid: number;
}

/** An immediate shutdown by SQL. COPY runs the program in the data directory, where postmaster.pid is. */
const SHUT_DOWN = `copy (select 1) to program 'kill -QUIT $(head -n 1 postmaster.pid)'`;
/** The sessions of clients that began before a time, which is a parameter. The caller's is not among them. */
const END_SESSIONS = `
select pg_terminate_backend(pid) from pg_stat_activity
where backend_type = 'client backend' and pid <> pg_backend_pid() and backend_start <= $1::timestamptz`;
/** Larger than any LSN here. A position is `epoch * this + LSN`, so that positions order by epoch first. */
const POSITIONS_PER_EPOCH = 2 ** 40;

const READ_ONLY_TRANSACTION = '25006';
const TOO_MANY_CONNECTIONS = '53300';
/** The codes of a server that starts or shuts down, or that ends a session, begin so. */
const STARTS_OR_ENDS = '57P';

export class PostgresEngine implements Engine {
  /** A commit that no standby has becomes visible when its wait is canceled, its session ends or the server restarts. */
  readonly hidesPending = false;
  readonly comparesVersions = false;
  readonly rollsBack = false;
  readonly appliesLogOnPromotion = true;
  readonly control: PrimaryControl = {
    incarnationOf: (node) => this.#connections.incarnationOf(node),
    compareLog: (node, other) => this.#compareLog(node, other),
    compareFiles: (node, other) => this.#compareFiles(node, other),
    isLogRequest: (message) => message.includes('START_REPLICATION'),
    isStarting: (node) => this.#isStarting(node),
    fence: (node) => this.#fence(node),
    maintain: (node, roles, hooks) => this.#maintain(node, roles, hooks),
    whyReplayIsBlocked: async (node) =>
      describeBlockedReplay(
        node,
        await this.#query<BlockingSession>(node, BLOCKING_SESSIONS),
        (id) => `select pg_terminate_backend(${id})`,
      ),
    connectForSnapshot: (node) => this.#connectForSnapshot(node),
    pausesReplay: true,
    setHeld: (node, isHeld) => this.#setHeld(node, isHeld),
    retire: async (node) => void (await this.#query(node, SHUT_DOWN)),
  };
  readonly #options: EngineOptions;
  readonly #connections: Connections<Connection>;
  /** By node: the first status of the server that runs. */
  readonly #firstStatuses = new Map<number, StatusRow>();
  #flushedMark: string | undefined;

  constructor(options: EngineOptions) {
    this.#options = options;
    this.#connections = new Connections(options.ports.length, MAX_CONNECTIONS, {
      openPooled: (node) => this.#connect(node, POOL_CONNECT_MS, REPORTED_COMMITS),
      openControl: (node) => this.#connect(node, CONTROL_CONNECT_MS, LOCAL_COMMITS),
      identify: async ({ client }) => (await client.query('select pg_postmaster_start_time()::text as time')).rows[0].time,
      close: ({ client }) => void client.end().catch(() => undefined),
    });
  }

  async lead(node: number, { epoch, quorum, throwIfSuperseded }: LeadOrder): Promise<void> {
    await this.#configure(node, { default_transaction_read_only: 'off', synchronous_standby_names: this.#standbyNames(quorum, node) });
    throwIfSuperseded();
    await this.#query(node, 'select pg_promote() where pg_is_in_recovery()');
    throwIfSuperseded();
    await this.#query(node, TABLE);
    const first = (epoch - 1) * EPOCH_SIZE;
    await this.#query(node, `select setval('kv_seq', ${first} + last_value % ${EPOCH_SIZE}) from kv_seq where last_value < ${first}`);
  }

  /** A standby connects by itself, through its link to the present source. A deposed primary that still runs is stopped. */
  async #maintain(node: number, { primary, source }: Roles, { throwIfSuperseded }: MaintenanceHooks): Promise<void> {
    if (node === primary || node === source || (await this.#query(node, 'select where pg_is_in_recovery()')).length > 0) return;
    throwIfSuperseded();
    await this.#query(node, SHUT_DOWN);
  }

  /** Open sessions are ended, because a transaction that has begun stays writable. */
  async #fence(node: number): Promise<void> {
    await this.#configure(node, FENCED);
    const [now] = await this.#query<{ time: string }>(node, 'select now()::text as time');
    while ((await this.#query(node, END_SESSIONS, [now?.time])).length > 0) await sleep(POLL_MS);
    await this.#query(node, FLUSH);
  }

  /** The time of a hold counts against the 30 s for which a replay waits for a query. A held standby would soon cancel queries at once. */
  async #setHeld(node: number, isHeld: boolean): Promise<void> {
    const change = `pg_wal_replay_${isHeld ? 'pause' : 'resume'}()`;
    const query = `select ${change}, current_setting('max_standby_streaming_delay') <> '-1' as cancels where pg_is_in_recovery()`;
    const [standby] = await this.#query<{ cancels: boolean }>(node, query);
    if (standby?.cancels) await this.#configure(node, { max_standby_archive_delay: '-1', max_standby_streaming_delay: '-1' });
  }

  #compareLog(node: number, other: number): Promise<LogRelation> {
    return compareWal(
      (text, values) => this.#query(node, text, values),
      (text, values) => this.#query(other, text, values),
    );
  }

  /** The files of a container are not visible from here. */
  #compareFiles(node: number, other: number): LogRelation {
    const { dataRoot } = this.#options;
    if (dataRoot === undefined) return 'unknown';
    const dataDir = join(dataRoot, `n${node + 1}`);
    return existsSync(dataDir) ? compareCopiedWal(join(dataRoot, `n${other + 1}`), dataDir) : 'unknown';
  }

  /** An attempt of the control connection may have begun before this call, so it opens another one. */
  async #isStarting(node: number): Promise<boolean> {
    try {
      await (await this.#connect(node, CONTROL_CONNECT_MS)).client.end();
      return false;
    } catch (error) {
      return error instanceof DatabaseError && error.code === CANNOT_CONNECT_NOW && !error.message.includes('shutting down');
    }
  }

  async #connectForSnapshot(node: number): Promise<SnapshotReader> {
    const { client } = await this.#connect(node, POOL_CONNECT_MS);
    return new PostgresSnapshotReader(client);
  }

  async version(node: number): Promise<string> {
    const [row] = await this.#query<{ server_version: string }>(node, 'show server_version');
    return `PostgreSQL ${row?.server_version.split(' ')[0]}`;
  }

  settings(quorum: number, primary: number): Readonly<Record<string, string>> {
    return {
      synchronous_standby_names: `'${this.#standbyNames(quorum, primary)}'`,
      synchronous_commit: 'on',
      wal_receiver_status_interval: '1s',
    };
  }

  whyQuorumUnsupported(quorum: number, clusterQuorum: number): string | null {
    if (quorum === clusterQuorum || quorum === 0) return null;
    const expected = clusterQuorum === 0 ? '0' : `${clusterQuorum} or 0`;
    return (
      'PostgreSQL has one quorum for all writes (synchronous_standby_names): ' +
      `expected ${expected}, got ${quorum}; ${suggest(`quorum ${quorum}`)} changes it`
    );
  }

  setQuorum(node: number, quorum: number): Promise<void> {
    return this.#configure(node, { synchronous_standby_names: this.#standbyNames(quorum, node) });
  }

  async readSettings(node: number, quorum: number | null): Promise<SettingsReading> {
    const members = this.#options.ports.map((_, index) => `n${index + 1}`);
    const expected = quorum === null ? null : { quorum, members, names: this.#standbyNames(quorum, node) };
    return { drifts: await this.#connections.withControl(node, ({ client }) => readDrifts(client, expected, this.#options.settings)) };
  }

  /** Returns when the settings hold for the next statement of every session. */
  async #configure(node: number, settings: Settings): Promise<void> {
    const before = await this.#connections.withControl(node, ({ client }) => changeSettings(client, settings));
    if (before === null) return;
    // The postmaster accepts the next connection only after it has sent the signal for the reload to all its processes.
    const { client } = await this.#connect(node, POOL_CONNECT_MS);
    try {
      // Commits begin to wait for standbys when the checkpointer has read the setting, which it does before the next checkpoint.
      if (before['synchronous_standby_names'] === '' && settings !== FENCED) await client.query('checkpoint');
    } finally {
      void client.end().catch(() => undefined);
    }
  }

  async write(node: number, { key, value, quorum, timeoutMs }: EngineWrite): Promise<WriteOutcome> {
    rejectNul(key);
    const written = this.#connections.use(node, async (connection): Promise<WriteOutcome> => {
      connection.warning = null;
      const values = [key, value, quorum > 0];
      const response = await connection.client.query({ name: 'write', text: WRITE, values }).catch((error: Error) => error);
      if (response instanceof Error) {
        // It is unknown whether a commit happened whose connection broke, or whose session or server ended (FATAL, PANIC).
        const isDefinite = response instanceof DatabaseError && response.severity === 'ERROR';
        if (isDefinite) throw response;
        return unknownOutcome(`the connection broke: ${response.message}`);
      }
      const { rows } = response;
      const [{ seq, existed }] = rows as [{ seq: number; existed: boolean }];
      const { warning } = connection;
      return warning === null
        ? { seq, existed, acks: quorum, failureReason: null }
        : { seq, acks: 0, isUnreplicated: true, failureReason: `PostgreSQL warned: ${warning}` };
    });
    const timeoutReason =
      `PostgreSQL has not answered after ${timeoutMs} ms: ` +
      'a commit waits for its standbys, and readers of the primary do not see it before';
    return (await within(timeoutMs, written)) ?? { ...unknownOutcome(timeoutReason), hiddenUntil: written };
  }

  /** Planning the statement makes the session read the catalogues. */
  async prepareWrites(node: number): Promise<void> {
    await this.#connections.use(node, ({ client }) => client.query(`explain ${WRITE}`, ['', null, false]));
  }

  async read(node: number, key: string): Promise<EngineRow | null> {
    rejectNul(key);
    return this.#connections.use(node, async ({ client }) => {
      const { rows } = await client.query({ name: 'read', text: 'select value, seq::float8 from kv where key = $1', values: [key] });
      const [row] = rows as { value: string | null; seq: number }[];
      return row === undefined || row.value === null ? null : { key, value: asJson(row.value), seq: row.seq };
    });
  }

  async list(node: number, { prefix, after, limit }: EngineRange): Promise<readonly EngineRow[]> {
    rejectNul(prefix + after);
    return this.#connections.use(node, async ({ client }) => {
      const values = [after, prefix, Math.min(limit, SCAN_ROWS)];
      const { rows } = await client.query<EngineRow & { value: string }>({ name: 'list', text: LIST, values });
      return rows.map((row) => ({ ...row, value: asJson(row.value) }));
    });
  }

  /**
   * Commits need not be in the order of their numbers, so only the position in the log tells whether a standby has everything. A
   * standby also shows writes that still wait, which the primary hides, so nothing is reported as complete as long as there are
   * any.
   */
  async scan(node: number, onBatch: (rows: Iterable<EngineRow>) => Promise<void>, { primary }: ReadOptions): Promise<ScanResult> {
    const isPrimary = node === primary;
    const isTrueInTime = async (check: Promise<boolean>) => (await tryWithin(CAUGHT_UP_CHECK_MS, check)) === true;
    const isCaughtUp = isPrimary || (await isTrueInTime(this.#isCaughtUp(node, primary)));
    let head = 0;
    await this.#connections.use(node, async ({ client }) => {
      await client.query('begin transaction isolation level repeatable read read only');
      await client.query('declare contents cursor for select key, value, seq::float8 from kv');
      for (;;) {
        const { rows } = await client.query<EngineRow>(`fetch ${SCAN_ROWS} from contents`);
        if (rows.length === 0) break;
        head = rows.reduce((newest, { seq }) => Math.max(newest, seq), head);
        await onBatch(rows.values().map((row) => ({ ...row, value: row.value === null ? null : asJson(row.value) })));
      }
      await client.query('commit');
    });
    return { head, isComplete: isPrimary || (isCaughtUp && (await isTrueInTime(this.#hasNoWaitingCommits(primary)))) };
  }

  /**
   * `xmin` is the transaction that wrote a row. A key without a row has none. `xmax` is the transaction that replaces the row: while its
   * commit waits for the quorum, only replicas show the new row, so the key gets another stamp each time.
   */
  async stamps(primary: number, keys: readonly string[]): Promise<readonly string[]> {
    for (const key of keys) rejectNul(key);
    const isReplaced = `xmax in (select backend_xid from pg_stat_activity where wait_event = 'SyncRep')`;
    const text = `select key, case when ${isReplaced} then random()::text else xmin::text end as stamp from kv where key = any($1)`;
    const { rows } = await this.#connections.use(primary, ({ client }) => client.query<{ key: string; stamp: string }>(text, [keys]));
    const stamps = new Map(rows.map(({ key, stamp }) => [key, stamp]));
    return keys.map((key) => stamps.get(key) ?? '');
  }

  refusalIn(error: unknown): Refusal | null {
    const code = error instanceof DatabaseError ? (error.code ?? '') : '';
    if (code === READ_ONLY_TRANSACTION) return 'not_leader';
    if (code === TOO_MANY_CONNECTIONS) return 'overloaded';
    return code.startsWith(STARTS_OR_ENDS) ? 'unreachable' : null;
  }

  isServerError(error: unknown): boolean {
    return error instanceof DatabaseError;
  }

  close(): void {
    this.#connections.close();
  }

  async #isCaughtUp(node: number, primary: number): Promise<boolean> {
    const goal = await this.status(primary);
    return hasApplied(await this.status(node), goal);
  }

  async #hasNoWaitingCommits(primary: number): Promise<boolean> {
    const [row] = await this.#query(primary, `select from pg_stat_activity where wait_event = 'SyncRep' limit 1`);
    return row === undefined;
  }

  async status(node: number): Promise<EngineStatus> {
    const [row] = await this.#query<StatusRow>(node, STATUS);
    if (row === undefined) throw new Error('expected a row');
    const position = row.epoch * POSITIONS_PER_EPOCH + (row.shown ?? 0);
    const received = Math.max(position, row.epoch * POSITIONS_PER_EPOCH + (row.received ?? 0));
    // After a restart, the receive LSN is null until the standby has replayed its local WAL. Until then, `received` is too low.
    const mayHaveLostWrites = row.isReplica && row.received === null;
    const mayHideCommits = row.isReplica && this.#mayHideCommits(node, row);
    return { head: row.head, position, received, isStreaming: row.isStreaming, mayHaveLostWrites, mayHideCommits };
  }

  /**
   * A standby starts at a checkpoint. A commit that waited for its quorum during that checkpoint precedes it in the log, so the standby
   * never replays it. Readers see it only after the end of a later transaction, or after a record that the primary logs every 15 s.
   */
  #mayHideCommits(node: number, row: StatusRow): boolean {
    const known = this.#firstStatuses.get(node);
    const first = known?.start === row.start ? known : row;
    this.#firstStatuses.set(node, first);
    return row.firstUnseenXid < first.nextXid;
  }

  async sampleLog(primary: number): Promise<LogSample> {
    type SampleRow = { epoch: number; lsn: number; mark: string | null; isFlushed: boolean };
    const [{ epoch, lsn, mark, isFlushed }] = (await this.#query<SampleRow>(primary, SAMPLE)) as [SampleRow];
    // The position includes a commit only when that is flushed. Later records with the same mark are the server's own.
    if (isFlushed && mark !== null) this.#flushedMark = mark;
    const writeMark = mark === this.#flushedMark ? mark : undefined;
    return { position: epoch * POSITIONS_PER_EPOCH + lsn, writeMark };
  }

  /** An asynchronous commit is visible before it is in the flushed log. A local commit flushes all that precedes it. */
  async flush(primary: number): Promise<void> {
    await this.#query(primary, FLUSH);
  }

  async commitNothing(primary: number): Promise<void> {
    await this.#query(primary, EMPTY_COMMIT);
  }

  async whyReplicaIsStuck(node: number, behind: number, primary: number): Promise<Advice | null> {
    if (behind <= 0) return null;
    const id = `n${node + 1}`;
    const error = describeLowLimit((await this.#query<LimitsRow>(node, LIMITS_QUERY))[0] as LimitsRow);
    if (error !== null) return { finding: `${id} has paused its replay (${error})`, next: [[{ kind: 'restart', nodes: [id] }]] };
    if (behind < MIN_KEPT_BYTES || !(await this.#needsRemovedLog(node, primary))) return null;
    return { finding: `n${primary + 1} has removed the log that ${id} lacks`, next: byReseeding(node) };
  }

  /** The primary keeps only `wal_keep_size` of its log. A replica that was away for longer asks for the rest forever. */
  async #needsRemovedLog(node: number, primary: number): Promise<boolean> {
    const received = `select pg_wal_lsn_diff(pg_last_wal_receive_lsn(), '0/0')::float8 as position`;
    // Null until it has read all the log that it has itself.
    const [replica] = await this.#query<{ position: number | null }>(node, received);
    if (replica === undefined || replica.position === null) return false;
    const [oldest] = await this.#query<{ name: string; size: number }>(primary, OLDEST_LOG);
    if (oldest === undefined) return false;
    const { name, size } = oldest;
    const oldestLsn = Number.parseInt(name.slice(0, 8), 16) * 2 ** 32 + Number.parseInt(name.slice(8), 16) * size;
    return replica.position < oldestLsn;
  }

  #standbyNames(quorum: number, primary: number): string {
    const names = this.#options.ports.flatMap((_, node) => (node === primary ? [] : [`n${node + 1}`]));
    return quorum === 0 ? '' : `ANY ${quorum} (${names.join(', ')})`;
  }

  async #connect(node: number, timeoutMs: Ms, firstStatement?: string): Promise<Connection> {
    const { ports, password } = this.#options;
    const passwordFor = async () => {
      requireManagedServer(this.#options, node);
      return password;
    };
    const client = managedClient(ports[node] as number, passwordFor, timeoutMs);
    const connection: Connection = { client, isOpen: true, warning: null };
    client.on('end', () => {
      connection.isOpen = false;
    });
    // Match the SQLSTATE class (01: warning, 57: operator intervention), because the severity is localised.
    client.on('notice', ({ code, message }) => {
      if (code?.startsWith('01') || code?.startsWith('57')) connection.warning = message ?? '';
    });
    await client.connect();
    // Check again, because `passwordFor` is not called if an unrelated server accepts the connection without a password.
    requireManagedServer(this.#options, node);
    if (firstStatement !== undefined) await client.query(firstStatement);
    return connection;
  }

  #query<T extends object>(node: number, text: string, values: readonly unknown[] = []): Promise<T[]> {
    return this.#connections.withControl(node, async ({ client }) => (await client.query<T>(text, [...values])).rows);
  }
}

/** Changes settings of the whole server. Returns the earlier values of those that differed; null if none did. */
async function changeSettings(client: Client, settings: Settings): Promise<Settings | null> {
  const read = async (name: string): Promise<string> => (await client.query('select current_setting($1) as value', [name])).rows[0].value;
  const before: Record<string, string> = {};
  for (const [name, value] of Object.entries(settings)) {
    const present = await read(name);
    if (present === value) continue;
    before[name] = present;
    await client.query(`alter system set ${name} = '${value}'`);
  }
  if (Object.keys(before).length === 0) return null;
  await client.query('select pg_reload_conf()');
  for (const name of Object.keys(before)) while ((await read(name)) !== settings[name]) await sleep(POLL_MS);
  return before;
}

function rejectNul(key: string): void {
  if (key.includes('\0'))
    throw new KvctlError('bad_request', 'expected a key without the character U+0000, which no text of PostgreSQL can hold');
}
