/**
 * The table that a run writes to. The server itself drops it when the run ends, even if kvctl is killed: one connection holds a
 * lock with the name of the table, and another one has already sent the statements that wait for this lock and then drop the table.
 * A table remains only if the primary fails first.
 */
import { randomBytes } from 'node:crypto';
import { retryUntilSuccess, within } from '../../../../io/wait.ts';
import { WRITE_MS } from '../../engines/client-timeouts.ts';
import { ReconnectingClient } from '../../engines/reconnecting-client.ts';
import { NAME } from '../../existing/existing.ts';
import { type Connection, isRejected } from '../connection.ts';
import type { SqlDialect } from './dialect.ts';
import type { Login } from './login.ts';

const OWN_NAME = new RegExp(`^${NAME}_[0-9a-f]{8}$`);
/** Longer than any run, in s. */
const LOCK_S = 1_000_000;
/** How long kvctl tries to drop the tables, and the pause between two attempts. */
const RETURN = { withinMs: 10_000, everyMs: 250 };

interface GuardedTable {
  readonly name: string;
  readonly holder: Connection;
  readonly guard: Connection;
}

export class ScratchTable {
  readonly #login: Login;
  readonly #dialect: SqlDialect;
  readonly #made: GuardedTable[] = [];
  #present: Promise<GuardedTable> | null = null;
  #isClosed = false;

  constructor(login: Login, dialect: SqlDialect) {
    this.#login = login;
    this.#dialect = dialect;
  }

  /** Returns the name of the table. It makes another one if a connection broke, because the server then drops it. */
  async name(): Promise<string> {
    const known = this.#present;
    const table = await known?.catch(() => null);
    if (table?.holder.isOpen && table.guard.isOpen) return table.name;
    if (this.#isClosed) throw new Error('the run has ended');
    // Another writer may have begun to make one meanwhile.
    if (this.#present === null || this.#present === known) this.#present = this.#create();
    return (await this.#present).name;
  }

  /** Creates the table. Throws unless this user may also use it, which EXPLAIN shows without a write. */
  async check(): Promise<void> {
    const name = await this.name();
    const line = new ReconnectingClient(() => this.#login.toPrimary());
    const insert = `insert into ${name} values ('', '', 1) on duplicate key update writes = writes + 1`;
    await line.use((primary) => primary.query(`explain ${insert}`)).finally(() => line.close());
  }

  /** Returns a message if a table may remain. */
  async close(): Promise<readonly string[]> {
    this.#isClosed = true;
    await this.#present?.catch(() => null);
    if (this.#made.length === 0) return [];
    const drop = `drop table if exists ${this.#made.map(({ name }) => name).join(', ')}`;
    for (const { holder } of this.#made) holder.close();
    // After a failover, the address leads to a server that has the table and no guard.
    const line = new ReconnectingClient(() => this.#login.toPrimary());
    try {
      await retryUntilSuccess(() => line.use((primary) => primary.query(drop)), RETURN);
      return [];
    } catch (error) {
      return [`could not check that the table of this run is gone (${(error as Error).message}): \`${drop}\` removes it`];
    } finally {
      line.close();
      for (const { guard } of this.#made) guard.close();
    }
  }

  async #create(): Promise<GuardedTable> {
    const name = `${NAME}_${randomBytes(4).toString('hex')}`;
    const holder = await this.#login.toPrimary();
    const guard = await this.#login.toPrimary({ multipleStatements: true }).catch((error: unknown) => {
      holder.close();
      throw error;
    });
    const table = { name, holder, guard };
    try {
      if ((await within(WRITE_MS, this.#guardAndCreate(table))) === null) throw new Error(`no response within ${WRITE_MS / 1_000} s`);
      this.#made.push(table);
      return table;
    } catch (error) {
      // Without a response, the table may exist, and may have reached the next primary.
      if (!isRejected(error)) this.#made.push(table);
      holder.close();
      guard.close();
      throw error;
    }
  }

  async #guardAndCreate({ name, holder, guard }: GuardedTable): Promise<unknown> {
    // Fails without the right to drop the table, before it exists.
    await holder.query(`drop table if exists ${name}`);
    await holder.query(`set wait_timeout = ${LOCK_S}`);
    await holder.query('do get_lock(?, 0)', [name]);
    const statements = `do get_lock('${name}', ${LOCK_S}); drop table if exists ${name}`;
    const isMariadb = this.#dialect.name === 'mariadb';
    if (isMariadb) await guard.query('set max_statement_time = 0');
    // As one statement, MariaDB sends no result in between, which would fail without a client.
    const guarded = guard.query(isMariadb ? `begin not atomic ${statements}; end` : statements);
    void guarded.catch(() => undefined).then(() => guard.close());
    return holder.query(`create table ${name} (name varbinary(255) primary key, value longblob, writes bigint not null) engine = InnoDB`);
  }
}

/** Returns a remark for each table of a run that has ended. Nothing is dropped here, because looking changes nothing. */
export async function leftoversOn(primary: Connection): Promise<readonly string[]> {
  const text = `
select table_name as name from information_schema.tables
where table_schema = database() and table_name like '${NAME}%' and is_free_lock(left(table_name, 64))`;
  const names = (await primary.query<{ name: string }>(text)).map(({ name }) => name).filter((name) => OWN_NAME.test(name));
  return names.map((name) => `the table ${name} is left from a run whose primary failed: \`drop table ${name}\` removes it`);
}
