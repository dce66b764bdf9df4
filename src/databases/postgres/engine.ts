/**
 * PostgreSQL (15 or newer) as an engine. A commit waits until k standbys have written it to disk, by
 * `synchronous_standby_names = 'ANY k (…)'`, which holds for all writes.
 *
 * Two traps. A commit that waits for a standby that is gone waits forever, and statement_timeout does not end it: so the gateway answers at
 * its own deadline and leaves the connection to the server. And a commit whose wait was cancelled reports success with a warning, although
 * the quorum was not met: so warnings are read.
 */
import { type Client, DatabaseError } from 'pg';
import { sleep } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Ms } from '../../lib/units.ts';
import {
  asJson,
  type Engine,
  type EngineOptions,
  type EngineRange,
  type EngineRow,
  type EngineStatus,
  type EngineWrite,
  type EngineWritten,
  EPOCH_SIZE,
  type Extent,
  LEVEL_MS,
  requireManagedServer,
  SCAN_ROWS,
  tryWithin,
  unanswered,
  within,
} from '../engine.ts';
import { Connections } from '../gateway/connections.ts';
import { managedClient } from './client.ts';

interface Connection {
  readonly client: Client;
  isOpen: boolean;
  /** Whether its commits wait for standbys. */
  isWaiting: boolean;
  warning: string | null;
}

/** Below max_connections of the configuration that kvctl writes, so that questions about the state always find one. */
const MAX_CONNECTIONS = 150;
/** How long a server may take to answer a question about its state. */
const CONNECT_MS = 1_000;
/** How long one may take to let a client in, of whom many may come at once. It is less than a write waits for its quorum. */
const CLIENT_MS = 4_000;
/** How long each process of the server may take to read a changed setting, in ms. Nothing tells when the last one has. */
const RELOAD_MS = 50;
const POLL_MS = 5;

/** The database has no locale (servers.ts), so its order is that of bytes, and the primary key's index has it. */
const LIST = `
select key, value, seq::float8 from kv where key > $1 and key >= $2 and starts_with(key, $2) and value is not null order by key limit $3`;
const TABLE = `
create sequence if not exists kv_seq;
create table if not exists kv (key text primary key, value text, seq bigint not null)`;
/** The numbers of a key are in the order of its writes: one that was overtaken while it waited for the row takes another number. */
const WRITE = `
with before as (select value is not null as existed from kv where key = $1)
insert into kv values ($1, $2, nextval('kv_seq'))
on conflict (key) do update set value = excluded.value, seq = case when excluded.seq > kv.seq then excluded.seq else nextval('kv_seq') end
returning seq::float8, coalesce((select existed from before), false) as existed`;

/** The oldest file of the log, without its timeline, and the size of each. */
const OLDEST_LOG = `
select min(right(name, 16)) as name, pg_size_bytes(current_setting('wal_segment_size'))::float8 as size
from pg_ls_dir('pg_wal') name where name ~ '^[0-9A-F]{24}$'`;
/** A primary has at least this much of its log. */
const MIN_KEPT_BYTES = 1024 * 1024;

/** It commits only if something is not flushed, because every follower then lags by that commit. */
const FLUSH = `
select set_config('synchronous_commit', 'local', true), pg_logical_emit_message(true, 'kvctl', '')
where pg_current_wal_insert_lsn() > pg_current_wal_flush_lsn()`;

/** Ends a server at once, from inside, where programs run in its data directory. */
const END = `copy (select 1) to program 'kill -QUIT $(head -n 1 postmaster.pid)'`;
/** Larger than any position in a log: the log of a later primary comes after all of an earlier one's. */
const LOG_SIZE = 2 ** 40;

export class PostgresEngine implements Engine {
  readonly hidesPending = true;
  readonly comparesVersions = false;
  readonly rollsBack = false;
  primary: number;
  source: number;
  readonly #options: EngineOptions;
  readonly #connections: Connections<Connection>;
  #table: Promise<void> | null = null;

  constructor(options: EngineOptions) {
    this.#options = options;
    this.primary = options.primary;
    this.source = options.primary;
    this.#connections = new Connections(options.ports.length, MAX_CONNECTIONS, {
      forRequests: (node) => this.#connect(node, CLIENT_MS),
      forQuestions: (node) => this.#connect(node, CONNECT_MS),
      close: ({ client }) => void client.end().catch(() => undefined),
    });
  }

  /** A standby can pass on the log, too. All others find it behind the same port as before: that of their link. */
  follow(node: number): void {
    this.source = node;
  }

  /** A server that does not answer in time is ended when it does. */
  async retire(): Promise<void> {
    await tryWithin(CONNECT_MS, this.#ask(this.primary, END));
  }

  async lead(node: number, epoch: number): Promise<void> {
    this.follow(node);
    await this.#ask(node, 'select pg_promote() where pg_is_in_recovery()');
    // A frozen node may answer when another one has taken its place.
    if (this.source !== node) throw new Error('another node leads');
    this.primary = node;
    this.#table = null;
    await this.#createTable();
    const first = (epoch - 1) * EPOCH_SIZE;
    await this.#ask(node, `select setval('kv_seq', ${first} + last_value % ${EPOCH_SIZE}) from kv_seq where last_value < ${first}`);
  }

  async version(): Promise<string> {
    const [row] = await this.#ask<{ server_version: string }>(this.primary, 'show server_version');
    return `PostgreSQL ${row?.server_version.split(' ')[0]}`;
  }

  settings(quorum: number): Readonly<Record<string, string>> {
    return { synchronous_standby_names: `'${this.#standbyNames(quorum)}'`, synchronous_commit: 'on', wal_receiver_status_interval: '1s' };
  }

  refusalOf(quorum: number, usual: number): string | null {
    if (quorum === usual || quorum === 0) return null;
    return (
      'PostgreSQL has one quorum for all writes (synchronous_standby_names): ' +
      `expected ${usual} or 0, got ${quorum}; ${suggest(`quorum ${quorum}`)} changes it`
    );
  }

  async setQuorum(quorum: number): Promise<void> {
    await this.#createTable();
    const names = this.#standbyNames(quorum);
    await this.#ask(this.primary, `alter system set synchronous_standby_names = '${names}'`);
    await this.#ask(this.primary, 'select pg_reload_conf()');
    const isRead = async () => {
      const [row] = await this.#ask<{ names: string }>(this.primary, `select current_setting('synchronous_standby_names') as names`);
      return row?.names === names;
    };
    while (!(await isRead())) await sleep(POLL_MS);
    await sleep(RELOAD_MS);
  }

  async write({ key, value, quorum, timeoutMs }: EngineWrite): Promise<EngineWritten> {
    refuseNul(key);
    const written = this.#connections.use(this.primary, async (connection): Promise<EngineWritten> => {
      const isWaiting = quorum > 0;
      if (connection.isWaiting !== isWaiting) {
        await connection.client.query(`set synchronous_commit = ${isWaiting ? 'on' : 'local'}`);
        connection.isWaiting = isWaiting;
      }
      connection.warning = null;
      const answer = await connection.client.query({ name: 'write', text: WRITE, values: [key, value] }).catch((error: Error) => error);
      if (answer instanceof Error) {
        // It is unknown whether a commit happened whose connection broke, or whose server ended (class 57P).
        const isDefinite = answer instanceof DatabaseError && !answer.code?.startsWith('57P');
        if (isDefinite) throw answer;
        return unanswered(`the connection broke: ${answer.message}`);
      }
      const { rows } = answer;
      const [{ seq, existed }] = rows as [{ seq: number; existed: boolean }];
      const { warning } = connection;
      return warning === null ? { seq, existed, acks: quorum, unmet: null } : { seq, acks: 0, unmet: `PostgreSQL warned: ${warning}` };
    });
    const late =
      `PostgreSQL has not answered after ${timeoutMs} ms: ` +
      'a commit waits for its standbys, and readers of the primary do not see it before';
    return (await within(timeoutMs, written)) ?? unanswered(late);
  }

  async read(node: number, key: string): Promise<EngineRow | null> {
    refuseNul(key);
    return this.#connections.use(node, async ({ client }) => {
      const { rows } = await client.query({ name: 'read', text: 'select value, seq::float8 from kv where key = $1', values: [key] });
      const [row] = rows as { value: string | null; seq: number }[];
      return row === undefined || row.value === null ? null : { key, value: asJson(row.value), seq: row.seq };
    });
  }

  async list(node: number, { prefix, after, limit }: EngineRange): Promise<readonly EngineRow[]> {
    refuseNul(prefix + after);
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
  async scan(node: number, take: (rows: Iterable<EngineRow>) => Promise<void>): Promise<Extent> {
    const isPrimary = node === this.primary;
    const isSo = async (question: Promise<boolean>) => (await tryWithin(LEVEL_MS, question)) === true;
    const isLevel = isPrimary || (await isSo(this.#isLevel(node)));
    let head = 0;
    await this.#connections.use(node, async ({ client }) => {
      await client.query('begin transaction isolation level repeatable read read only');
      await client.query('declare contents cursor for select key, value, seq::float8 from kv');
      for (;;) {
        const { rows } = await client.query<EngineRow>(`fetch ${SCAN_ROWS} from contents`);
        if (rows.length === 0) break;
        head = rows.reduce((newest, { seq }) => Math.max(newest, seq), head);
        await take(rows.values().map((row) => ({ ...row, value: row.value === null ? null : asJson(row.value) })));
      }
      await client.query('commit');
    });
    return { head, isComplete: isPrimary || (isLevel && (await isSo(this.#isNoneWaiting()))) };
  }

  isAnswer(error: unknown): boolean {
    return error instanceof DatabaseError;
  }

  close(): void {
    this.#connections.close();
  }

  async #isLevel(node: number): Promise<boolean> {
    return (await this.standing(this.primary)).position <= (await this.standing(node)).position;
  }

  async #isNoneWaiting(): Promise<boolean> {
    const [row] = await this.#ask(this.primary, `select from pg_stat_activity where wait_event = 'SyncRep' limit 1`);
    return row === undefined;
  }

  async standing(node: number): Promise<EngineStatus> {
    const isPrimary = node === this.primary;
    if (isPrimary) await this.#createTable();
    const shown = isPrimary ? 'pg_current_wal_flush_lsn()' : 'pg_last_wal_replay_lsn()';
    const text = `
select pg_is_in_recovery() as "isReplica", exists (select from pg_stat_wal_receiver where status = 'streaming') as "isStreaming",
  (select last_value / ${EPOCH_SIZE} from kv_seq)::float8 as epoch, (select coalesce(max(seq), 0) from kv)::float8 as head,
  pg_wal_lsn_diff(${shown}, '0/0')::float8 as shown, pg_wal_lsn_diff(pg_last_wal_receive_lsn(), '0/0')::float8 as received`;
    type EngineRow = {
      isReplica: boolean;
      isStreaming: boolean;
      epoch: number;
      head: number;
      shown: number | null;
      received: number | null;
    };
    const [row] = await this.#ask<EngineRow>(node, text);
    if (row === undefined) throw new Error('expected a row');
    if (!isPrimary && node !== this.source && !row.isReplica) await this.#ask(node, END);
    const position = row.epoch * LOG_SIZE + (row.shown ?? 0);
    const received = Math.max(position, row.epoch * LOG_SIZE + (row.received ?? 0));
    // A standby asks for the log only after it has replayed what it has on disk.
    const mayHaveForgotten = row.isReplica && row.received === null;
    return { head: row.head, position, received, isStreaming: isPrimary || row.isStreaming, mayHaveForgotten };
  }

  /** An asynchronous commit is visible before it is in the flushed log. A local commit flushes all that precedes it. */
  async flush(): Promise<void> {
    await this.#ask(this.primary, FLUSH);
  }

  /**
   * The primary removes log that a replica has not received, if that was away for long (wal_keep_size). The replica asks for it
   * forever.
   */
  async obstacleOf(node: number, behind: number): Promise<string | null> {
    if (behind < MIN_KEPT_BYTES) return null;
    const received = `select pg_wal_lsn_diff(pg_last_wal_receive_lsn(), '0/0')::float8 as position`;
    // Null until it has read all the log that it has itself.
    const [replica] = await this.#ask<{ position: number | null }>(node, received);
    if (replica === undefined || replica.position === null) return null;
    const [oldest] = await this.#ask<{ name: string; size: number }>(this.primary, OLDEST_LOG);
    if (oldest === undefined) return null;
    const { name, size } = oldest;
    const begin = Number.parseInt(name.slice(0, 8), 16) * 2 ** 32 + Number.parseInt(name.slice(8), 16) * size;
    const [id, primary] = [`n${node + 1}`, `n${this.primary + 1}`];
    if (replica.position >= begin) return null;
    return `${primary} has removed the log that ${id} lacks: ${suggest(`restart ${id} --purge`)} gives it a new copy of the data`;
  }

  #standbyNames(quorum: number): string {
    const names = this.#options.ports.flatMap((_, node) => (node === this.primary ? [] : [`n${node + 1}`]));
    return quorum === 0 ? '' : `ANY ${quorum} (${names.join(', ')})`;
  }

  async #connect(node: number, timeoutMs: Ms): Promise<Connection> {
    const { ports, password } = this.#options;
    const passwordFor = async () => {
      requireManagedServer(this.#options, node);
      return password;
    };
    const client = managedClient(ports[node] as number, passwordFor, timeoutMs);
    const connection: Connection = { client, isOpen: true, isWaiting: true, warning: null };
    client.on('end', () => {
      connection.isOpen = false;
    });
    // The severity is a word of the server's language, and the class of the code is not.
    client.on('notice', ({ code, message }) => {
      if (code?.startsWith('01') || code?.startsWith('57')) connection.warning = message ?? '';
    });
    await client.connect();
    // Another program may not have asked for the password.
    requireManagedServer(this.#options, node);
    return connection;
  }

  #ask<T extends object>(node: number, text: string): Promise<T[]> {
    return this.#connections.ask(node, async ({ client }) => (await client.query<T>(text)).rows);
  }

  /** Creates the table of kvctl, once for each primary. That commit does not wait for standbys, because they may not be there yet. */
  #createTable(): Promise<void> {
    const create = async () => {
      await this.#ask(this.primary, 'set synchronous_commit = local');
      await this.#ask(this.primary, TABLE);
    };
    this.#table ??= create().catch((error) => {
      this.#table = null;
      throw error;
    });
    return this.#table;
  }
}

function refuseNul(key: string): void {
  if (key.includes('\0'))
    throw new KvctlError('bad_request', 'expected a key without the character U+0000, which no text of PostgreSQL can hold');
}
