/**
 * MariaDB (10.11 or newer) as an engine. With `rpl_semi_sync_master_enabled`, each commit waits until one replica has received it.
 *
 * After 10 s without an acknowledgement, the server reports success without a warning, and stops waiting until a replica has
 * caught up. So a write counts as acknowledged only if the server is semi-synchronous after the commit.
 */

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
  type Extent,
  LEVEL_MS,
  requireManagedServer,
  SCAN_ROWS,
  tryWithin,
  unanswered,
  within,
} from '../engine.ts';
import { Connections } from '../gateway/connections.ts';
import { Connection, isRejected, ServerError } from './connection.ts';
import { becomePrimary, becomeReplica, forget, headOf, type Role, resumeReplication, roleOf, setQuorum, stepDown } from './roles.ts';
import { DATABASE, USERS } from './schema.ts';

/** Below max_connections of the configuration that kvctl writes, so that questions about the state always find one. */
const MAX_CONNECTIONS = 150;
/** How long a server may take to answer a question about its state. */
const CONNECT_MS = 1_000;
/** How long one may take to let a client in, of whom many may come at once. It is less than a write waits for its quorum. */
const CLIENT_MS = 4_000;

/** The numbers of a key are in the order of its writes: one that was overtaken while it waited for the row takes another number. */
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

const UNPROTECTED = 'MariaDB has committed it without waiting: no replica acknowledged a commit within rpl_semi_sync_master_timeout';

interface StoredRow {
  readonly name: Buffer;
  readonly value: Buffer | null;
  readonly seq: number;
}

export class MariadbEngine implements Engine {
  readonly hidesPending = false;
  readonly comparesVersions = false;
  readonly rollsBack = true;
  primary: number;
  source: number;
  readonly #options: EngineOptions;
  readonly #connections: Connections<Connection>;
  /** What a primary that starts again is told. The epoch is null until a node was made to lead. */
  #epoch: number | null = null;
  #quorum = 0;
  /** By node: its position when it was last asked, and that of its source when it was last told to connect. */
  readonly #positions = new Map<number, number>();
  readonly #goals = new Map<number, number>();

  constructor(options: EngineOptions) {
    this.#options = options;
    this.primary = options.primary;
    this.source = options.primary;
    this.#connections = new Connections(options.ports.length, MAX_CONNECTIONS, {
      forRequests: (node) => this.#connectClient(node),
      forQuestions: (node) => this.#connect(node, USERS.admin, CONNECT_MS),
      close: (connection) => connection.close(),
    });
  }

  /** A replica can pass on the log, too. All others find it behind the same port as before: that of their link. */
  follow(node: number): void {
    if (node !== this.source) this.#goals.clear();
    this.source = node;
  }

  /** A server that does not answer in time steps down when it does. */
  async retire(): Promise<void> {
    await tryWithin(CONNECT_MS, this.#connections.ask(this.primary, stepDown));
  }

  async lead(node: number, epoch: number): Promise<void> {
    this.follow(node);
    await this.#connections.ask(node, async (server) => {
      // A frozen node may answer when another one has taken its place.
      const isWanted = (): boolean => this.source === node;
      if ((await roleOf(server)).isReadOnly && isWanted()) await becomePrimary(server, epoch, this.#quorum);
      this.#positions.set(node, (await roleOf(server)).position);
      if (!isWanted()) throw new Error('another node leads');
      this.primary = node;
      this.#epoch = epoch;
    });
  }

  async version(): Promise<string> {
    const [row] = await this.#connections.ask(this.primary, (server) => server.query<{ version: string }>('select @@version as version'));
    return `MariaDB ${row?.version.split('-')[0]}`;
  }

  settings(quorum: number): Readonly<Record<string, string>> {
    return { rpl_semi_sync_master_enabled: quorum === 0 ? 'OFF' : 'ON', rpl_semi_sync_slave_enabled: 'ON', sync_binlog: '1' };
  }

  refusalOf(quorum: number, usual: number): string | null {
    if (quorum === usual) return null;
    return (
      'MariaDB has one quorum for all writes (rpl_semi_sync_master_enabled): ' +
      `expected ${usual}, got ${quorum}; ${suggest(`quorum ${quorum}`)} changes it`
    );
  }

  setQuorum(quorum: number): Promise<void> {
    return this.#connections.ask(this.primary, async (server) => {
      await setQuorum(server, quorum);
      this.#quorum = quorum;
    });
  }

  async write({ key, value, quorum, timeoutMs }: EngineWrite): Promise<EngineWritten> {
    const values = [Buffer.from(key), value === null ? null : Buffer.from(value)];
    const written = this.#connections.use(this.primary, async (client): Promise<EngineWritten> => {
      try {
        const [{ seq, existed }] = (await client.execute(WRITE, values)) as [{ seq: number; existed: number }];
        if (quorum > 0 && !(await isSemiSynchronous(client))) return { seq, acks: 0, unmet: UNPROTECTED };
        return { seq, existed: existed === 1, acks: quorum, unmet: null };
      } catch (error) {
        if (isRejected(error)) throw error;
        return unanswered(`the connection broke: ${(error as Error).message}`);
      }
    });
    const late = `MariaDB has not answered after ${timeoutMs} ms: a commit waits for a replica for up to 10 s, and readers see it meanwhile`;
    return (await within(timeoutMs, written)) ?? unanswered(late);
  }

  async read(node: number, key: string): Promise<EngineRow | null> {
    const [row] = await this.#connections.use(node, (client) => client.execute<StoredRow>(READ, [Buffer.from(key)]));
    return row === undefined || row.value === null ? null : rowOf(row);
  }

  async list(node: number, { prefix, after, limit }: EngineRange): Promise<readonly EngineRow[]> {
    const first = Buffer.from(prefix);
    const range = [Buffer.from(after), first, Buffer.concat([first, LAST_BYTE])];
    const rows = await this.#connections.use(node, (client) => client.execute<StoredRow>(LIST, range));
    return rows.slice(0, limit).map(rowOf);
  }

  /** Commits need not be in the order of their numbers, so only the position in the log tells whether a replica has everything. */
  async scan(node: number, take: (rows: Iterable<EngineRow>) => Promise<void>): Promise<Extent> {
    const isComplete = node === this.primary || (await tryWithin(LEVEL_MS, this.#isLevel(node))) === true;
    let head = 0;
    await this.#connections.use(node, async (client) => {
      await client.query('set transaction isolation level repeatable read');
      await client.query('start transaction read only');
      for (let from = Buffer.of(); ; ) {
        const rows = await client.execute<StoredRow>(SCAN, [from]);
        const last = rows.at(-1);
        if (last === undefined) break;
        head = Math.max(head, ...rows.map(({ seq }) => seq));
        await take(rows.values().map(rowOf));
        from = Buffer.concat([last.name, Buffer.of(0)]);
      }
      await client.query('commit');
    });
    return { head, isComplete };
  }

  /** Also gives the server its role, which it does not have after a start or a promotion. */
  standing(node: number): Promise<EngineStatus> {
    return this.#connections.ask(node, async (server) => {
      const found = await roleOf(server);
      const { position, received, link } = (await this.#steer(node, server, found)) ? await roleOf(server) : found;
      this.#positions.set(node, position);
      if (!this.#goals.has(node)) this.#aim(node);
      const hasCaughtUp = link?.state === 'streaming' && position >= (this.#goals.get(node) ?? 0);
      const isStreaming = node === this.primary || hasCaughtUp;
      return { head: await headOf(server), position, received, isStreaming, mayHaveForgotten: link?.hasConnected === false };
    });
  }

  isAnswer(error: unknown): boolean {
    return error instanceof ServerError;
  }

  async obstacleOf(node: number, behind: number): Promise<string | null> {
    if (behind <= 0) return null;
    const { link } = await this.#connections.ask(node, roleOf);
    if (link?.state !== 'failed') return null;
    const id = `n${node + 1}`;
    return `${id} cannot apply the log (${link.error}): ${suggest(`restart ${id} --purge`)} gives it all data again`;
  }

  close(): void {
    this.#connections.close();
  }

  /** Returns true if the server was told something. */
  async #steer(node: number, server: Connection, { isReadOnly, position, link }: Role): Promise<boolean> {
    // During a promotion, the old primary and the source keep their roles.
    if (node === this.primary || node === this.source) {
      if (!isReadOnly || this.primary !== this.source || this.#epoch === null) return false;
      await becomePrimary(server, this.#epoch, this.#quorum);
      return true;
    }
    const port = this.#options.linkPorts[node] as number;
    const isConfigured = link?.port === port;
    if (isConfigured && link.state !== 'stopped' && link.state !== 'rejected') return false;
    // A source that was further and still lacked the last transaction of this replica will never have it.
    const hasDiverged = link?.state === 'rejected' && (this.#goals.get(node) ?? 0) > position;
    this.#aim(node);
    if (hasDiverged) await forget(server);
    if (hasDiverged || !isConfigured) await becomeReplica(server, port, this.#options.password);
    else await resumeReplication(server);
    return true;
  }

  #aim(node: number): void {
    this.#goals.set(node, this.#positions.get(this.source) ?? 0);
  }

  async #isLevel(node: number): Promise<boolean> {
    return (await this.standing(this.primary)).position <= (await this.standing(node)).position;
  }

  /** The server's isolation level is that of applications. Its gap locks would let kvctl's writes wait for each other. */
  async #connectClient(node: number): Promise<Connection> {
    const client = await this.#connect(node, USERS.client, CLIENT_MS);
    await client.query('set session transaction isolation level read committed').catch((error: unknown) => {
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

/** The server becomes semi-synchronous again only when a replica has acknowledged all commits. */
async function isSemiSynchronous(client: Connection): Promise<boolean> {
  const status = await client.show(`status like 'Rpl_semi_sync_master_status'`);
  return status.get('rpl_semi_sync_master_status') === 'ON';
}

function rowOf({ name, value, seq }: StoredRow): EngineRow {
  return { key: name.toString(), value: value === null ? null : asJson(value.toString()), seq };
}
