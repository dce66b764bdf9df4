/**
 * An existing MariaDB or MySQL, measured without changing a setting. After each commit, every replica is asked when it has
 * received it (replica.ts), which is what a semi-synchronous commit waits for.
 *
 * A session cannot turn off the waiting of a server that is semi-synchronous already. There the replicas are not timed.
 */
import { sleep, until } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { Address } from '../../address.ts';
import { CONNECT_MS } from '../../engines/client-timeouts.ts';
import { ReconnectingClient } from '../../engines/reconnecting-client.ts';
import {
  ConnectFailure,
  type ExternalDatabase,
  type FoundDatabase,
  HANG_MS,
  type Lags,
  openError,
  type Review,
  type ServerStatus,
} from '../../existing/existing.ts';
import { hasErrno, quotedName } from '../connection.ts';
import { stoppedThread } from './applier.ts';
import type { SqlReplicaStatus } from './dialect.ts';
import { Login, reasonOf } from './login.ts';
import { ScratchTable } from './scratch-table.ts';
import { countersOf } from './semi-sync.ts';
import { type Survey, survey } from './survey.ts';
import { MariadbWriter, type TimedCommit, type WriterOptions } from './writer.ts';

/** How long it may take to read the primary and to log in to the replicas. */
const SURVEY_MS = 4 * CONNECT_MS;
/** The time for the last replica to apply a commit. On a shared disk or processor, that would slow the next one. */
const REST_MS = 20;
/** How much longer than kvctl's own round trip a commit may take to a replica, including the time of polling. */
const DETOUR = { ms: 8, share: 0.15 };
/** Fewer commits of other clients, such as heartbeats, do not change a mean. */
const INTERLEAVED = 3;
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
  /** How many commits of the run followed one of another client. */
  #interleaved = 0;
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
    await Promise.allSettled(this.#survey.replicas.map(({ replica }) => replica.measureRoundTrip()));
    await this.#table.check().catch((error: Error) => {
      const database = quotedName(this.#login.database);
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
      if (this.#last !== null && sequenceOf(commit) > sequenceOf(this.#last) + 1) this.#interleaved += 1;
      this.#last = commit;
    };
    return this.#writer(this.stages.size === 0 ? null : onCommit);
  }

  writerAt(): MariadbWriter {
    return this.#writer(null);
  }

  async lags(signal: AbortSignal, wanted?: number): Promise<Lags> {
    const count = wanted ?? this.stages.size;
    const commit = this.#last;
    if (commit === null) return new Map();
    const lags = new Map<string, Ms | null>(this.found.replicas.map(({ id }) => [id, null]));
    const enough = Promise.withResolvers<void>();
    let arrived = 0;
    const followed = this.#survey.replicas.map(async ({ id, replica }) => {
      const stages = this.stages.get(id);
      const arrival = await replica.follow(commit.mark, signal, (applied) => stages?.replayed.push(applied - commit.endMs));
      if (arrival === null) return;
      arrived += 1;
      const lagMs = arrival - commit.endMs;
      lags.set(id, lagMs);
      stages?.written.push(lagMs);
      if (arrived >= count) enough.resolve();
    });
    await Promise.race([enough.promise, Promise.all(followed)]);
    const found = new Map(lags);
    if (wanted === undefined) await sleep(REST_MS, signal);
    return found;
  }

  async applyLags(signal: AbortSignal, ids: readonly string[]): Promise<Lags> {
    const commit = this.#last;
    if (commit === null) return new Map();
    const replicas = this.#survey.replicas.filter(({ id }) => ids.includes(id));
    const lags = replicas.map(async ({ id, replica }) => {
      const atMs = await replica.appliedAt(commit.mark, signal);
      return atMs === 'unknown' ? [] : [[id, atMs === null ? null : atMs - commit.endMs] as const];
    });
    return new Map((await Promise.all(lags)).flat());
  }

  doubtAbout(id: string, shortestLagMs: Ms, isConcurrent: boolean): string | undefined {
    const { engine, settings } = this.found;
    const isQueued = engine === 'mariadb' && settings['rpl_semi_sync_master_wait_point'] === 'AFTER_SYNC';
    if (isQueued && (isConcurrent || this.#interleaved >= INTERLEAVED))
      return 'several clients write, and with AFTER_SYNC a commit also waits for those before it';
    if (!isConcurrent && this.#hasNotApplied(id)) return `${id} did not apply the writes of the run, without which kvctl cannot time it`;
    const ownMs = this.#survey.replicas.find((each) => each.id === id)?.replica.roundTripMs ?? 0;
    if (shortestLagMs - ownMs > Math.max(DETOUR.ms, DETOUR.share * ownMs))
      return `kvctl reaches ${id} faster than the commits do, so it cannot measure the time of its response to the primary`;
    return isConcurrent ? 'polling the replicas cannot time several writes at once' : undefined;
  }

  /** A poll that overtakes a commit costs a second round trip. Only the wait for the applied commit hides that (replica.ts). */
  #hasNotApplied(id: string): boolean {
    const { written = [], replayed = [] } = this.stages.get(id) ?? {};
    return replayed.length < Math.floor(written.length / 2);
  }

  async review(signal: AbortSignal): Promise<Review> {
    const reviews = this.#survey.reached.map(async ({ name, replica, channels, condition }): Promise<Review['stopped']> => {
      const id = this.#survey.replicas.find((each) => each.replica === replica)?.id;
      const gone = id === undefined ? {} : { id };
      let now = channels;
      const isDecided = async (): Promise<boolean> => {
        now = await replica.channels();
        const isLate = condition === 'delayed' || condition === 'not applying';
        return signal.aborted || isLate || stoppedThread(channels, now) !== null || !now.some((channel) => unappliedBytes(channel) > 0);
      };
      try {
        await until(isDecided, { withinMs: HANG_MS, everyMs: REST_MS });
      } catch (error) {
        return [{ ...gone, text: `the replica ${name} no longer responds (${reasonOf(error)}): start it if it is down` }];
      }
      const stop = stoppedThread(channels, now);
      return stop === null ? [] : [{ ...(stop.thread === 'io' ? gone : {}), text: `the replica ${name} ${stop.text}` }];
    });
    return { stopped: (await Promise.all(reviews)).flat() };
  }

  async status(): Promise<ServerStatus> {
    if (this.stages.size === 0) return { connected: null, behindBytes: null };
    const all = await Promise.all(this.#survey.replicas.map(({ replica }) => replica.status().catch(() => null)));
    const connected = all.filter((status) => status !== null);
    return { connected: connected.length, behindBytes: Math.max(0, ...connected.map(unappliedBytes)) };
  }

  async close(): Promise<readonly string[]> {
    await Promise.all([...this.#writers].map((writer) => writer.close()));
    for (const { replica } of this.#survey.reached) replica.close();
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

  #writer(onCommit: WriterOptions['onCommit']): MariadbWriter {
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
      onCommit,
      waits: this.found.alwaysWaits === true,
    });
    this.#writers.add(writer);
    return writer;
  }
}

/** The last part of a GTID of MariaDB counts the commits of its domain. */
function sequenceOf({ mark }: TimedCommit): number {
  return Number(mark.id.split('-').at(-1));
}

/** A lower bound if the replica receives another file of the log than it applies. */
function unappliedBytes(status: SqlReplicaStatus): number {
  const isSameFile = status['master_log_file'] === status['relay_master_log_file'];
  return Number(status['read_master_log_pos']) - (isSameFile ? Number(status['exec_master_log_pos']) : 0);
}
