/**
 * MariaDB (10.11 or newer) as an engine. With `rpl_semi_sync_master_enabled`, each commit waits until one replica has received it.
 *
 * After its timeout, 10 s by default, the server reports success without a warning, and stops waiting until a replica has
 * caught up. So a write counts as acknowledged only if the server is semi-synchronous after the commit.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { within } from '../../../io/wait.ts';
import type { Advice } from '../../../lib/next-step.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import type { Ms } from '../../../lib/units.ts';
import type { SettingDrift } from '../../../traits/setting-drift.ts';
import { describeBlockedReplay } from '../engines/blocked-replay.ts';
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
  hasErrantTransaction,
  type LeadOrder,
  type LogRelation,
  type LogSample,
  type MaintenanceHooks,
  type Origins,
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
import { ReplacedData } from '../engines/replaced-data.ts';
import { byReseeding } from '../engines/stuck-replica.ts';
import { tryWithin } from '../engines/try-within.ts';
import { Applier } from './applier.ts';
import { Connection, hasErrno, isRejected, ServerError, TOO_MANY_CONNECTIONS } from './connection.ts';
import { readFilters, SettingsReader } from './drift.ts';
import { Gaps } from './gaps.ts';
import { blockingSessions } from './locks.ts';
import { Refusals } from './refusals.ts';
import {
  becomePrimary,
  becomeReplica,
  discardData,
  headOf,
  isEmpty,
  LOG_FILES,
  lastLoggedBy,
  originsOf,
  type Role,
  resumeReplication,
  roleOf,
  setQuorum,
  skipTo,
  stepDown,
} from './roles.ts';
import { DATABASE, USERS } from './schema.ts';
import { MariadbSnapshotReader } from './snapshot.ts';
import { hasFirstStatement, hasWholeLog } from './whole-log.ts';

/** Below max_connections of the configuration that kvctl writes, so that the control connection can always be opened. */
const MAX_CONNECTIONS = 150;
/** The timeout for opening the control connection. */
const CONTROL_CONNECT_MS = 1_000;
/** The timeout for opening a pooled connection, of which many may be opened at once. It is below the quorum timeout. */
const POOL_CONNECT_MS = 4_000;
/** How long the maintenance of a replica waits for the position of its source. */
const SOURCE_MS = 400;

/** Keeps `seq` increasing for each key: a write that was overtaken while it waited for the row lock draws a new number. */
const WRITE = `
insert into kv values (?, ?, nextval(kv_seq), false)
on duplicate key update existed = value is not null, value = values(value), seq = if(values(seq) > seq, values(seq), nextval(kv_seq))
returning seq, existed`;
const READ = 'select name, value, seq from kv where name = ?';
const LIST = `
select name, value, seq from kv where name > ? and name >= ? and name < ? and value is not null order by name limit ${SCAN_ROWS}`;
const SCAN = `select name, value, seq from kv where name >= ? order by name limit ${SCAN_ROWS}`;
/** No UTF-8 text has this byte, so a prefix followed by it comes after all keys with that prefix. */
const LAST_BYTE = Buffer.of(0xff);

/** A packet has three bytes of length, and then its number, which is 0 for a command. */
const [PACKET_NUMBER_AT, COMMAND_AT, COM_BINLOG_DUMP] = [3, 4, 0x12];

const SEMI_SYNC_OFF_REASON =
  'MariaDB has committed it without waiting: no replica acknowledged a commit within rpl_semi_sync_master_timeout';

interface StoredRow {
  readonly name: Buffer;
  readonly value: Buffer | null;
  readonly seq: number;
}

/** ER_OPTION_PREVENTS_STATEMENT, which a write gets while `read_only` is on. */
const READ_ONLY_SERVER = 1290;

export class MariadbEngine implements Engine {
  /** Readers at the primary see a commit that still waits for a replica. */
  readonly hidesPending = false;
  /** Conditional writes (`ifSeq`) are not supported. */
  readonly comparesVersions = false;
  /** A replica that is ahead of a new primary is emptied and refilled by `#maintain`, so it needs no reseeding. */
  readonly rollsBack = true;
  readonly control: PrimaryControl = {
    incarnationOf: (node) => this.#connections.incarnationOf(node),
    compareLog: (node, other) => this.#compareLog(node, other),
    canRefill: (source) => this.#canRefill(source),
    canFollow: (node, source) => this.#canFollow(node, source),
    withRemedy: (finding, node, primary) => this.#withRemedy(finding, node, primary),
    positionOf: async (node) => (await this.#roleOf(node)).position,
    isLogRequest: (message) => message[PACKET_NUMBER_AT] === 0 && message[COMMAND_AT] === COM_BINLOG_DUMP,
    keepUnapplied: (node) => this.#replaced.keep(node),
    connectForSnapshot: async (node) => new MariadbSnapshotReader(await this.#connectClient(node, 'repeatable read')),
    pausesReplay: true,
    setHeld: (node, isHeld) => this.#connections.withControl(node, (server) => (this.#appliers[node] as Applier).setHeld(server, isHeld)),
    whyReplayIsBlocked: async (node) =>
      describeBlockedReplay(node, await this.#connections.withControl(node, blockingSessions), (id) => `kill ${id}`),
    fence: (node) => this.#connections.withControl(node, (server) => this.#stepDown(node, server)),
    maintain: (node, roles, hooks) => this.#maintain(node, roles, hooks),
  };
  readonly #options: EngineOptions;
  readonly #settingsReader: SettingsReader;
  readonly #connections: Connections<Connection>;
  readonly #gaps: Gaps;
  readonly #replaced: ReplacedData;
  readonly #refusals: readonly Refusals[];
  readonly #appliers: readonly Applier[];
  /** By node: the source's position when the node last began to connect to it. The node has caught up once it gets there. */
  readonly #catchUpTargets = new Map<number, number>();

  constructor(options: EngineOptions) {
    this.#options = options;
    this.#settingsReader = new SettingsReader(options.ports, options.settings);
    this.#gaps = new Gaps(options.dataRoot);
    this.#replaced = new ReplacedData(options, LOG_FILES);
    this.#refusals = options.ports.map(() => new Refusals());
    this.#appliers = options.ports.map((_, node) => new Applier(() => this.#connect(node, USERS.admin, POOL_CONNECT_MS)));
    this.#connections = new Connections(options.ports.length, MAX_CONNECTIONS, {
      // The gap locks of the server's default isolation level would make kvctl's writes block each other.
      openPooled: (node) => this.#connectClient(node, 'read committed'),
      openControl: (node) => this.#connect(node, USERS.admin, CONTROL_CONNECT_MS),
      identify: startIdOf,
      close: (connection) => connection.close(),
    });
  }

  async lead(node: number, { epoch, quorum, rewoundFrom = 0, minPosition = 0, throwIfSuperseded }: LeadOrder): Promise<void> {
    if (this.#replaced.isCopyRequired(node)) await this.#replaced.keep(node);
    await this.#connections.withControl(node, async (server) => {
      const { isReadOnly, position } = await this.#readRole(node, server);
      throwIfSuperseded();
      const nextAfter = (last: number): number => {
        if (last < minPosition) throw new Error('it has a new log');
        return this.#gaps.nextAfter(last, epoch, rewoundFrom);
      };
      if (isReadOnly) return becomePrimary(server, epoch, quorum, nextAfter);
      await setQuorum(server, quorum);
      if (position >= Math.max(rewoundFrom, this.#gaps.end)) return;
      const helper = await this.#connect(node, USERS.admin, POOL_CONNECT_MS);
      try {
        await skipTo(server, helper, nextAfter(position));
      } finally {
        helper.close();
      }
    });
  }

  async #roleOf(node: number): Promise<Role> {
    const role = await this.#connections.withControl(node, (server) => this.#readRole(node, server));
    if (role.link?.state === 'failed') this.#replaced.requireCopy(node);
    return role;
  }

  #readRole(node: number, server: Connection): Promise<Role> {
    return roleOf(server, { port: this.#options.linkPorts[node] as number, isHeld: (this.#appliers[node] as Applier).isHeld });
  }

  async #stepDown(node: number, server: Connection): Promise<void> {
    const helper = await this.#connect(node, USERS.admin, POOL_CONNECT_MS);
    await stepDown(server, helper).finally(() => helper.close());
  }

  async #compareLog(node: number, other: number): Promise<LogRelation> {
    // The node is asked first, because the other one may be a primary that writes.
    const { received } = await this.#roleOf(node);
    const { received: end } = await this.#roleOf(other);
    if (received === 0 && !(await this.#connections.withControl(node, isEmpty))) return 'unknown';
    if (received <= end && !this.#gaps.has(received)) return 'contained';
    return epochOf(received) < epochOf(end) ? 'replaced' : 'ahead';
  }

  async version(node: number): Promise<string> {
    const [row] = await this.#connections.withControl(node, (server) => server.query<{ version: string }>('select @@version as version'));
    return `MariaDB ${row?.version.split('-')[0]}`;
  }

  settings(quorum: number): Readonly<Record<string, string>> {
    return { rpl_semi_sync_master_enabled: quorum === 0 ? 'OFF' : 'ON', rpl_semi_sync_slave_enabled: 'ON', sync_binlog: '1' };
  }

  readDataSettings(replica: number): Promise<readonly SettingDrift[]> {
    return this.#connections.withControl(replica, readFilters);
  }

  whyQuorumUnsupported(quorum: number, clusterQuorum: number): string | null {
    if (quorum === clusterQuorum) return null;
    return (
      'MariaDB has one quorum for all writes (rpl_semi_sync_master_enabled): ' +
      `expected ${clusterQuorum}, got ${quorum}; ${suggest(`quorum ${quorum}`)} changes it`
    );
  }

  setQuorum(node: number, quorum: number): Promise<void> {
    return this.#connections.withControl(node, (server) => setQuorum(server, quorum));
  }

  readSettings(node: number, quorum: number | null): Promise<SettingsReading> {
    return this.#connections.withControl(node, (server) => this.#settingsReader.read(node, server, quorum));
  }

  async write(node: number, { key, value, quorum, timeoutMs }: EngineWrite): Promise<WriteOutcome> {
    const values = [Buffer.from(key), value === null ? null : Buffer.from(value)];
    const written = this.#connections.use(node, async (client): Promise<WriteOutcome> => {
      const response = await client.execute(WRITE, values).catch((error: Error) => error);
      if (isRejected(response)) throw response;
      if (response instanceof Error) return unknownOutcome(reasonOf(response));
      const [{ seq, existed }] = response as [{ seq: number; existed: number }];
      // The write is committed, whatever happens to this check.
      const isConfirmed = quorum === 0 || (await isSemiSynchronous(client).catch((error: Error) => error));
      if (isConfirmed instanceof Error) return { seq, acks: 0, isUnverified: true, failureReason: reasonOf(isConfirmed) };
      if (!isConfirmed) return { seq, acks: 0, isUnreplicated: true, failureReason: SEMI_SYNC_OFF_REASON };
      return { seq, existed: existed === 1, acks: quorum, failureReason: null };
    });
    const timeoutReason = `MariaDB has not answered after ${timeoutMs} ms: a commit waits for a replica until rpl_semi_sync_master_timeout, and readers see it meanwhile`;
    return (await within(timeoutMs, written)) ?? unknownOutcome(timeoutReason);
  }

  async prepareWrites(node: number): Promise<void> {
    await this.#connections.use(node, (client) => client.prepare(WRITE));
  }

  async read(node: number, key: string): Promise<EngineRow | null> {
    const [row] = await this.#connections.use(node, (client) => client.execute<StoredRow>(READ, [Buffer.from(key)]));
    return row === undefined || row.value === null ? null : toEngineRow(row);
  }

  async list(node: number, { prefix, after, limit }: EngineRange): Promise<readonly EngineRow[]> {
    const first = Buffer.from(prefix);
    const range = [Buffer.from(after), first, Buffer.concat([first, LAST_BYTE])];
    const rows = await this.#connections.use(node, (client) => client.execute<StoredRow>(LIST, range));
    return rows.slice(0, limit).map(toEngineRow);
  }

  /** Commits need not be in the order of their numbers, so only the position in the log tells whether a replica has everything. */
  async scan(node: number, onBatch: (rows: Iterable<EngineRow>) => Promise<void>, { primary }: ReadOptions): Promise<ScanResult> {
    const isComplete = node === primary || (await tryWithin(CAUGHT_UP_CHECK_MS, this.#isCaughtUp(node, primary))) === true;
    let head = 0;
    await this.#connections.use(node, async (client) => {
      await client.query('set transaction isolation level repeatable read');
      await client.query('start transaction read only');
      for (let from = Buffer.of(); ; ) {
        const rows = await client.execute<StoredRow>(SCAN, [from]);
        const last = rows.at(-1);
        if (last === undefined) break;
        head = Math.max(head, ...rows.map(({ seq }) => seq));
        await onBatch(rows.values().map(toEngineRow));
        from = Buffer.concat([last.name, Buffer.of(0)]);
      }
      await client.query('commit');
    });
    return { head, isComplete };
  }

  status(node: number): Promise<EngineStatus> {
    return this.#connections.withControl(node, async (server) => {
      const { position, received, hasReplayFailed, link } = await this.#readRole(node, server);
      const isStreaming = link?.state === 'streaming' && position >= (this.#catchUpTargets.get(node) ?? 0);
      const mayHaveLostWrites = hasReplayFailed || link?.hasConnected === false;
      const progress = { head: await headOf(server), position, received, isStreaming, mayHaveLostWrites, hasReplayFailed };
      return { ...progress, origins: await originsOf(server), isEmpty: received === 0 && (await isEmpty(server)) };
    });
  }

  async sampleLog(primary: number): Promise<LogSample> {
    return { position: await this.#connections.withControl(primary, lastLoggedBy) };
  }

  refusalIn(error: unknown): Refusal | null {
    if (hasErrno(error, READ_ONLY_SERVER)) return 'not_leader';
    if (hasErrno(error, ...TOO_MANY_CONNECTIONS)) return 'overloaded';
    return isRejected(error) ? null : 'unreachable';
  }

  isServerError(error: unknown): boolean {
    return error instanceof ServerError;
  }

  async whyReplicaIsStuck(node: number, _behind: number, primary: number): Promise<Advice | null> {
    const [id, role] = [`n${node + 1}`, await this.#roleOf(node)];
    if (role.link?.state === 'failed') return this.#withRemedy(`${id} cannot apply the log (${role.link.error})`, node, primary);
    // A former primary with writes that a promotion gave up does not stream, and `#maintain` repairs it.
    if (role.link?.state === 'streaming' && (await this.#hasErrantTransaction(node, primary)))
      return this.#withRemedy(`${id} has a transaction of its own, which n${primary + 1} lacks`, node, primary);
    if (role.received === 0 && !(await this.#canFollow(node, primary)))
      return this.#withRemedy(`the log of n${primary + 1} does not begin where the data of ${id} end`, node, primary);
    const { persistentIn, whyNotKept, error } = this.#refusals[node] as Refusals;
    if (persistentIn === null || role.link?.state === 'streaming') return null;
    if (persistentIn !== (await this.#describeSituation(node, role, primary))) return null;
    if (whyNotKept !== null) return { finding: whyNotKept, next: [] };
    return this.#withRemedy(`${id} cannot receive the log (${error})`, node, primary);
  }

  /** The primary is asked only about a replica that has ever made a transaction. The candidate of a promotion may still catch up. */
  async #hasErrantTransaction(node: number, primary: number): Promise<boolean> {
    const origins = await this.#connections.withControl(node, originsOf);
    if (!origins.last.some(({ server }) => server === origins.self)) return false;
    const ofPrimary = await tryWithin(SOURCE_MS, this.#originsIfLeading(primary));
    return hasErrantTransaction(origins, ofPrimary ?? undefined);
  }

  #originsIfLeading(node: number): Promise<Origins | null> {
    return this.#connections.withControl(node, async (server) =>
      (await this.#readRole(node, server)).isReadOnly ? null : originsOf(server),
    );
  }

  /** Without the primary's whole log, a replica needs its files (server.ts). Those of a container are not visible from here. */
  async #withRemedy(finding: string, node: number, primary: number): Promise<Advice> {
    if ((await tryWithin(SOURCE_MS / 2, this.#canRefill(primary))) !== false) return { finding, next: byReseeding(node) };
    const { dataRoot } = this.#options;
    if (dataRoot !== undefined && existsSync(join(dataRoot, `n${primary + 1}`))) return { finding, next: byReseeding(primary, node) };
    return { finding: `${finding}, and n${primary + 1} lacks the whole log to fill it: dump its data into a new cluster`, next: [] };
  }

  /** A replica without a position gets the log from its beginning. After `RESET MASTER` on either side, that is the wrong part. */
  async #canFollow(node: number, source: number): Promise<boolean> {
    const { received } = await this.#roleOf(node);
    if (received > 0 || (await this.#connections.withControl(source, isEmpty))) return true;
    const needsAll = await this.#connections.withControl(node, isEmpty);
    const getsAll = await this.#connections.withControl(source, hasFirstStatement);
    // It may have begun to apply the log meanwhile.
    return (needsAll && getsAll) || (await this.#roleOf(node)).received > 0;
  }

  #canRefill(source: number): Promise<boolean> {
    return this.#connections.withControl(source, hasWholeLog);
  }

  /** See `Refusals.mayRetry`. */
  async #describeSituation(node: number, { received }: Role, source: number): Promise<string> {
    const ofSource = Promise.all([this.#connections.incarnationOf(source), this.#roleOf(source).then(({ position }) => epochOf(position))]);
    const known = await tryWithin(SOURCE_MS, ofSource);
    return `${await this.#connections.incarnationOf(node)} ${received} ${source} ${known}`;
  }

  close(): void {
    for (const applier of this.#appliers) applier.close();
    this.#connections.close();
  }

  /**
   * Makes the node a replica that streams from the source, unless it is one. A replica keeps its link port when the source changes,
   * because the link leads to the present source.
   */
  async #maintain(node: number, { primary, source }: Roles, { throwIfSuperseded, onDiscard, onEmpty }: MaintenanceHooks): Promise<void> {
    if (node === primary || node === source) return;
    const before = await this.#roleOf(node);
    if (before.isReadOnly && before.link?.state === 'streaming') return;
    const refusals = this.#refusals[node] as Refusals;
    const refusal = before.isReadOnly && before.link?.isRefused ? before.link.error : null;
    if (refusal !== null && !refusals.mayRetry(await this.#describeSituation(node, before, source), refusal)) return;
    const canRefill = refusal !== null && (await tryWithin(SOURCE_MS, this.#canRefill(source))) === true;
    const target = (await tryWithin(SOURCE_MS, this.#roleOf(source)))?.position ?? 0;
    await this.#connections.withControl(node, async (server) => {
      const { isReadOnly, position, hasReplayFailed, link } = await this.#readRole(node, server);
      throwIfSuperseded();
      // A source rejects a replica if it lacks the replica's last transaction. A source that was behind may still receive it.
      // If the source was in a later epoch and lacked it anyway, a promotion has given it up, and the replica must start over.
      const hasDiverged = link?.state === 'rejected' && epochOf(this.#catchUpTargets.get(node) ?? 0) > epochOf(position);
      this.#catchUpTargets.set(node, target);
      if (!isReadOnly) await this.#stepDown(node, server);
      const port = this.#options.linkPorts[node] as number;
      const isConfigured = link?.port === port;
      const isReplicating = isConfigured && link.state !== 'stopped' && link.state !== 'rejected';
      if (isReplicating) return;
      if (hasDiverged && !canRefill) return;
      // Starting both threads again discards what the replica has not applied. So its data are copied first, and stay if that fails.
      const mayDiscardWrites = hasDiverged || hasReplayFailed || this.#replaced.isCopyRequired(node);
      if (mayDiscardWrites) {
        try {
          await this.#replaced.keep(node);
          refusals.whyNotKept = null;
        } catch (error) {
          refusals.whyNotKept = (error as Error).message;
          return;
        }
        onDiscard();
      }
      if (hasDiverged) await discardData(server);
      if (hasDiverged || position === 0) onEmpty?.();
      if (hasDiverged || !isConfigured) await becomeReplica(server, port, this.#options.password);
      else await resumeReplication(server);
    });
  }

  async #isCaughtUp(node: number, primary: number): Promise<boolean> {
    return (await this.status(primary)).position <= (await this.status(node)).position;
  }

  async #connectClient(node: number, isolation: 'read committed' | 'repeatable read'): Promise<Connection> {
    const client = await this.#connect(node, USERS.client, POOL_CONNECT_MS);
    await client.query(`set session transaction isolation level ${isolation}`).catch((error: unknown) => {
      client.close();
      throw error;
    });
    return client;
  }

  #connect(node: number, user: string, timeoutMs: Ms): Promise<Connection> {
    const { ports, password } = this.#options;
    const place = { host: '127.0.0.1', port: ports[node] as number };
    return Connection.open({
      place,
      user,
      password,
      database: DATABASE,
      timeoutMs,
      onConnected: () => requireManagedServer(this.#options, node),
    });
  }
}

function reasonOf(error: Error): string {
  return `${error instanceof ServerError ? 'MariaDB answered' : 'the connection broke'}: ${error.message}`;
}

function epochOf(position: number): number {
  return Math.floor(position / EPOCH_SIZE) + 1;
}

/**
 * The upper bits of `uuid_short` are the id of the server and the second of its start. `init_slave` differs even between two starts
 * within one second.
 */
async function startIdOf(server: Connection): Promise<string> {
  const [row] = await server.query<{ id: string }>(`select concat_ws('', uuid_short() >> 24, @@init_slave) as id`);
  return `${row?.id}`;
}

/** The server becomes semi-synchronous again only when a replica has acknowledged all commits. */
async function isSemiSynchronous(client: Connection): Promise<boolean> {
  const status = await client.show(`status like 'Rpl_semi_sync_master_status'`);
  return status.get('rpl_semi_sync_master_status') === 'ON';
}

function toEngineRow({ name, value, seq }: StoredRow): EngineRow {
  return { key: name.toString(), value: value === null ? null : asJson(value.toString()), seq };
}
