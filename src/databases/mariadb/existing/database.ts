/**
 * An existing MariaDB or MySQL, measured without changing a setting. After each commit, every replica is asked when it has
 * received it (replica.ts), which is what a semi-synchronous commit waits for.
 *
 * A session cannot turn off the waiting of a server that is semi-synchronous already. There the server's own measurement of that
 * wait is moved from the commit to the times of the replicas.
 */
import { sleep } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Address } from '../../address.ts';
import {
  CONNECT_MS,
  ConnectFailure,
  type ExternalDatabase,
  type FoundDatabase,
  type Lags,
  openError,
  type ServerStatus,
} from '../../existing.ts';
import { ReconnectingClient } from '../../reconnecting-client.ts';
import { hasErrno } from '../connection.ts';
import type { SqlReplicaStatus } from './dialect.ts';
import { Login } from './login.ts';
import type { CommitArrival } from './replica.ts';
import { ScratchTable } from './scratch-table.ts';
import { countersOf } from './semi-sync.ts';
import { type Survey, survey } from './survey.ts';
import { MariadbWriter, type TimedCommit, type WriterOptions } from './writer.ts';

/** How long it may take to read the primary and to log in to the replicas. */
const SURVEY_MS = 4 * CONNECT_MS;
/** The time for the last replica to apply a commit. On a shared disk or processor, that would slow the next one. */
const REST_MS = 20;
const TABLE_DENIED = 1142;
const STOPPED_WAITING =
  'the server stopped waiting for replicas during the run. ' +
  'Commits of all clients are unprotected until a replica has caught up: check the replicas';

export class MariadbDatabase implements ExternalDatabase {
  readonly found: FoundDatabase;
  readonly levels: readonly string[];
  readonly refusal = new ConnectFailure();
  readonly stages = new Map<string, { written: Ms[]; replayed: Ms[] }>();
  readonly #login: Login;
  readonly #survey: Survey;
  readonly #table: ScratchTable;
  readonly #writers = new Set<MariadbWriter>();
  #last: TimedCommit | null = null;
  #isPrepared = false;
  #unreplicated: string | undefined;

  private constructor(login: Login, surveyed: Survey) {
    this.#login = login;
    this.#survey = surveyed;
    this.#table = new ScratchTable(login, surveyed.dialect);
    this.found = surveyed.found;
    this.levels = this.found.alwaysWaits ? ['on'] : [];
    for (const { id } of surveyed.replicas) this.stages.set(id, { written: [], replayed: [] });
  }

  /** Reads, and changes nothing. Throws `unreachable`, `usage`, and `not_ready` for a server that takes no writes. */
  static async open(address: Address): Promise<MariadbDatabase> {
    const login = new Login(address);
    const line = new ReconnectingClient(() => login.toPrimary());
    try {
      return new MariadbDatabase(login, await line.use((primary) => survey(primary, login, address), SURVEY_MS));
    } catch (error) {
      throw openError(error, address);
    } finally {
      line.close();
    }
  }

  async prepare(): Promise<void> {
    this.#isPrepared = true;
    await this.#table.check().catch((error: Error) => {
      const database = `\`${this.#login.database.replaceAll('`', '``')}\``;
      const grant = `; this allows it: GRANT CREATE, DROP, INSERT, UPDATE, SELECT ON ${database}.* TO ${this.#survey.account}`;
      const advice = hasErrno(error, TABLE_DENIED) ? grant : '';
      throw new KvctlError('not_ready', `could not create the table of the run: ${error.message}${advice}`, {}, error);
    });
    if (await this.#hasStoppedWaiting())
      throw new KvctlError('not_ready', 'the server has stopped waiting for replicas, so nothing was measured');
  }

  get unreplicated(): string | undefined {
    return this.#unreplicated;
  }

  writer(): MariadbWriter {
    const onCommit = (commit: TimedCommit): void => {
      this.#last = commit;
    };
    return this.#writer({ wait: this.found.alwaysWaits ? 'subtracted' : null, onCommit: this.stages.size === 0 ? null : onCommit });
  }

  writerAt(): MariadbWriter {
    return this.#writer({ wait: 'included', onCommit: null });
  }

  async lags(signal: AbortSignal, wanted?: number): Promise<Lags> {
    const count = wanted ?? this.stages.size;
    const commit = this.#last;
    if (commit === null) return new Map();
    const lags = new Map<string, Ms | null>(this.found.replicas.map(({ id }) => [id, null]));
    const enough = Promise.withResolvers<void>();
    let [arrived, acknowledged] = [0, 0];
    const followed = this.#survey.replicas.map(async ({ id, replica, isSemiSync }) => {
      const stages = this.stages.get(id);
      const arrival = await replica.follow(commit.mark, signal, (applied) => stages?.replayed.push(lagOf(commit, applied)));
      if (arrival === null) return;
      arrived += 1;
      if (isSemiSync) acknowledged += 1;
      const isAwaited = isSemiSync && acknowledged <= (this.found.waitsFor ?? 0);
      const lagMs = isAwaited && commit.waitMs !== null ? commit.waitMs : lagOf(commit, arrival);
      lags.set(id, lagMs);
      stages?.written.push(lagMs);
      if (arrived >= count) enough.resolve();
    });
    await Promise.race([enough.promise, Promise.all(followed)]);
    const found = new Map(lags);
    if (wanted === undefined) await sleep(REST_MS, signal);
    return found;
  }

  async status(): Promise<ServerStatus> {
    if (this.stages.size === 0) return { connected: null, behindBytes: null };
    const all = await Promise.all(this.#survey.replicas.map(({ replica }) => replica.status().catch(() => null)));
    const connected = all.filter((status) => status !== null);
    return { connected: connected.length, behindBytes: Math.max(0, ...connected.map(unappliedBytes)) };
  }

  async close(): Promise<readonly string[]> {
    await Promise.all([...this.#writers].map((writer) => writer.close()));
    for (const { replica } of this.#survey.replicas) replica.close();
    const failures = await this.#table.close();
    return this.#isPrepared && (await this.#hasStoppedWaiting()) ? [STOPPED_WAITING, ...failures] : failures;
  }

  /** A link that stalls while the server is idle shows only when a commit times out. Returns false if that is unknown. */
  async #hasStoppedWaiting(): Promise<boolean> {
    if (!this.#survey.isWaiting) return false;
    const line = new ReconnectingClient(() => this.#login.toPrimary());
    const counters = await line.use(countersOf).catch(() => null);
    line.close();
    return counters?.isWaiting === false;
  }

  #writer(options: Pick<WriterOptions, 'wait' | 'onCommit'>): MariadbWriter {
    const { dialect } = this.#survey;
    const onUnreplicated = (evidence: string): void => {
      // Without replicas, only quorum 0 is measured.
      if (this.stages.size === 0) return;
      this.#unreplicated ??= evidence;
      this.refusal.end(`${evidence}, so the latency of a quorum cannot be measured`);
    };
    const writer = new MariadbWriter({
      login: this.#login,
      dialect,
      table: this.#table,
      refusal: this.refusal,
      onUnreplicated,
      ...options,
    });
    this.#writers.add(writer);
    return writer;
  }
}

/** A replica that had the commit when it was first asked got it during the wait of the server, or within one round trip. */
function lagOf({ endMs, waitMs }: TimedCommit, { atMs, isEarly }: CommitArrival): Ms {
  const afterMs = atMs - endMs;
  return isEarly ? Math.max(waitMs ?? 0, afterMs) : (waitMs ?? 0) + afterMs;
}

/** A lower bound if the replica receives another file of the log than it applies. */
function unappliedBytes(status: SqlReplicaStatus): number {
  const isSameFile = status['master_log_file'] === status['relay_master_log_file'];
  return Number(status['read_master_log_pos']) - (isSameFile ? Number(status['exec_master_log_pos']) : 0);
}
