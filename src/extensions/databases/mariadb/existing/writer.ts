/** A connection that writes to an existing MariaDB or MySQL, one commit at a time. */
import type { Ms } from '../../../../lib/units.ts';
import type { LoadClient, LoadResponse } from '../../../../store/client/load-client.ts';
import { LateError, ReconnectingClient } from '../../engines/reconnecting-client.ts';
import { type ConnectFailure, timed } from '../../existing/existing.ts';
import { type Connection, hasErrno, isRejected, TOO_MANY_CONNECTIONS } from '../connection.ts';
import type { CommitPosition, SqlDialect } from './dialect.ts';
import type { Login } from './login.ts';
import type { ScratchTable } from './scratch-table.ts';
import { countersOf } from './semi-sync.ts';

export interface TimedCommit {
  readonly mark: CommitPosition;
  /** When the server responded, by `performance.now()`. */
  readonly endMs: Ms;
}

export interface WriterOptions {
  readonly login: Login;
  readonly dialect: SqlDialect;
  readonly table: ScratchTable;
  readonly refusal: ConnectFailure;
  /** True on a server whose commits wait for replicas. */
  readonly waits: boolean;
  /** Gets each successful write just before its caller does; null if no replica is followed. */
  readonly onCommit: ((commit: TimedCommit) => void) | null;
  /** Gets the evidence that a write was not replicated as the settings say, as a clause. */
  readonly onUnreplicated: (evidence: string) => void;
}

/** The table was dropped because a connection broke, or the statement met a deadlock. The next write can succeed. */
const PASSING = [1146, 1213];

export class MariadbWriter implements LoadClient {
  readonly #options: WriterOptions;
  readonly #line: ReconnectingClient<Connection>;
  #lastMarkId = '';

  constructor(options: WriterOptions) {
    this.#options = options;
    this.#line = new ReconnectingClient(async () => {
      const connection = await options.login.toPrimary();
      // The default of the server may be another, and then nothing would be committed.
      await new ReconnectingClient(async () => connection).use(() => connection.query('set autocommit = 1'));
      return connection;
    });
  }

  async open(): Promise<void> {
    const prepared = await this.#answer((primary, table) => timeOf(() => primary.prepare(writeTo(table))));
    if (prepared.ok) await this.get('');
  }

  put(key: string, valueText: string): Promise<LoadResponse> {
    return this.#answer(async (primary, table) => {
      const { dialect, waits, onCommit, onUnreplicated, login } = this.#options;
      const before = waits ? await countersOf(primary) : null;
      const answer = await timeOf(() => primary.execute(writeTo(table), [key, valueText, valueText]));
      const mark = onCommit === null ? null : await dialect.markOf(primary);
      const after = waits ? await countersOf(primary) : null;
      if (mark?.id === '' || mark?.id === this.#lastMarkId)
        onUnreplicated(`a write to ${login.database} did not reach the binary log (see binlog_do_db and binlog_ignore_db)`);
      this.#lastMarkId = mark?.id ?? '';
      // After its timeout the server reports success without a replica.
      const isUnprotected = before !== null && after !== null && (after.unprotected > before.unprotected || !after.isWaiting);
      if (isUnprotected)
        onUnreplicated('a commit succeeded without the acknowledgement of a replica (see the timeout of semi-synchronous replication)');
      if (mark !== null) onCommit?.({ mark, endMs: answer.endMs });
      return isUnprotected ? { ...answer, ok: false, status: 0, error: 'quorum_not_met' } : answer;
    });
  }

  get(key: string): Promise<LoadResponse> {
    return this.#answer((primary, table) => timeOf(() => primary.execute(`select value from ${table} where name = ?`, [key])));
  }

  async close(): Promise<void> {
    this.#line.close();
  }

  /** Never rejects. An error that would come again ends the run. */
  async #answer(work: (primary: Connection, table: string) => Promise<LoadResponse>): Promise<LoadResponse> {
    const { table, refusal, waits } = this.#options;
    const startMs = performance.now();
    try {
      const name = await table.name();
      return await this.#line.use((primary) => work(primary, name));
    } catch (error) {
      const isFull = hasErrno((error as Error).cause, ...TOO_MANY_CONNECTIONS);
      if (isFull) refusal.refuse(error as Error, '; open fewer connections with --concurrency or --rate');
      if (isRejected(error) && !PASSING.includes(error.errno)) refusal.refuse(error);
      const code = error instanceof LateError && waits ? 'quorum_not_met' : 'unreachable';
      return { ...(await timed(async () => ({ error: code }))), startMs };
    }
  }
}

/** The statement counts the writes of a key, because a write that changed nothing would not be replicated. */
function writeTo(table: string): string {
  return `insert into ${table} values (?, ?, 1) on duplicate key update value = ?, writes = writes + 1`;
}

/** Times one statement, without the questions before and after it. Rejects if the statement does. */
async function timeOf(run: () => Promise<unknown>): Promise<LoadResponse> {
  const startMs = performance.now();
  await run();
  return { ...(await timed(async () => ({}))), startMs };
}
