/**
 * Follows commits to one replica. A semi-synchronous commit waits until the replica has received it, which only polling shows.
 * Polling is as inexact as the way to the replica is long, so a second connection waits on the replica until it has applied the
 * commit. The earlier response counts. Both include the way back, as an acknowledgement does.
 */
import { sleep, until, within } from '../../../../io/wait.ts';
import type { Ms } from '../../../../lib/units.ts';
import { WRITE_MS } from '../../engines/client-timeouts.ts';
import { ReconnectingClient } from '../../engines/reconnecting-client.ts';
import { SingleFlight } from '../../engines/single-flight.ts';
import { NEAR_MS, roundTripOf } from '../../existing/existing.ts';
import type { Connection } from '../connection.ts';
import { type CommitPosition, type SqlDialect, type SqlReplicaStatus, withOldNames } from './dialect.ts';

/** A shorter pause costs the replica more. */
const POLL_MS = 1;
/** After the first question, polling rests for this share of the shortest time that one of the recent commits took. */
const DUE = 0.9;
/** The share of a round trip by which the first question follows the commit. */
const HEAD_START = 0.03;
const RECENT = 10;
const APPLY_POLL_MS = 10;
/** After this number of misses in a row, no write waits for a replica until it is back. */
const MAX_MISSED = 3;

export class ReplicaPoller {
  readonly #polling: ReconnectingClient<Connection>;
  readonly #waiting: ReconnectingClient<Connection>;
  readonly #replicaStatus: string;
  readonly #status: SingleFlight<SqlReplicaStatus | null>;
  #last: SqlReplicaStatus = {};
  /** The waits for commits to be applied. Behind two others, one would return too late to tell anything. */
  #waits = 0;
  /** The last commit that the replica was seen to apply. */
  #applied: { readonly mark: CommitPosition; readonly atMs: Ms } | null = null;
  #hasWaitFailed = false;
  #missed = 0;
  #roundTripMs: Ms = 0;
  /** How long the last commits took to arrive. */
  #recent: readonly Ms[] = [];

  /** @param primary the `server_id` of the primary, because a replica may follow several */
  constructor(open: () => Promise<Connection>, { replicaStatus }: SqlDialect, primary: number) {
    this.#replicaStatus = replicaStatus;
    this.#polling = new ReconnectingClient(open);
    this.#waiting = new ReconnectingClient(open);
    this.#status = new SingleFlight(async () => {
      const own = (await this.channels()).find((row) => row['master_server_id'] === primary && row['slave_io_running'] === 'Yes');
      this.#last = own ?? this.#last;
      return own ?? null;
    });
  }

  /** Between kvctl and the replica; 0 until it is measured. */
  get roundTripMs(): Ms {
    return this.#roundTripMs;
  }

  async measureRoundTrip(): Promise<void> {
    this.#roundTripMs = await roundTripOf(() => this.query('do 0'));
  }

  query(text: string): Promise<readonly SqlReplicaStatus[]> {
    return this.#polling.use((replica) => replica.query<SqlReplicaStatus>(text));
  }

  /** Returns one row for each source that the server is configured to follow. */
  async channels(): Promise<readonly SqlReplicaStatus[]> {
    return (await this.query(this.#replicaStatus)).map(withOldNames);
  }

  /** Returns whether its connection is semi-synchronous, which a changed variable does not affect; null if it does not report that. */
  async acknowledges(): Promise<boolean | null> {
    const status = await this.#polling.use((replica) => replica.show(`global status like 'rpl_semi_sync%'`));
    const value = status.get('rpl_semi_sync_replica_status') ?? status.get('rpl_semi_sync_slave_status');
    return value === undefined ? null : value === 'ON';
  }

  /** Returns null unless the server is connected to the primary. */
  status(): Promise<SqlReplicaStatus | null> {
    return this.#status.ask();
  }

  /** Returns the id of the server, `read_only` and its settings for semi-synchronous replication. Also opens the second connection. */
  variables(): Promise<ReadonlyMap<string, string>> {
    const wanted = `variable_name in ('server_id', 'read_only') or variable_name like 'rpl_semi_sync%'`;
    return this.#waiting.use((replica) => replica.show(`global variables where ${wanted}`));
  }

  /** Returns when the replica had received the commit, by `performance.now()`; null if it is disconnected, or takes longer than `WRITE_MS`. */
  async follow(mark: CommitPosition, signal: AbortSignal, onApplied: (atMs: Ms) => void): Promise<Ms | null> {
    const received = Promise.withResolvers<Ms | null>();
    const beganMs = performance.now();
    const dueMs = beganMs + (this.#recent.length === 0 ? 0 : DUE * Math.min(...this.#recent));
    let isOver = false;
    const wait = async (): Promise<void> => {
      if (!(await this.#untilApplied(mark))) return;
      const arrival = performance.now();
      onApplied(arrival);
      received.resolve(arrival);
    };
    const poll = async (): Promise<Ms | null> => {
      // A question that overtakes the commit costs another round trip.
      if (this.#roundTripMs > NEAR_MS) await sleep(Math.max(POLL_MS, HEAD_START * this.#roundTripMs), signal);
      while (!isOver && !signal.aborted) {
        const status = await this.status().catch(() => null);
        if (status === null) break;
        if (mark.isReceived(status)) return performance.now();
        await sleep(Math.max(POLL_MS, dueMs - performance.now()), signal);
      }
      return null;
    };
    void poll().then(received.resolve);
    void wait();
    const isAway = this.#missed >= MAX_MISSED;
    const noted = within(WRITE_MS, received.promise).then((arrival) => {
      isOver = true;
      this.#missed = arrival === null ? this.#missed + 1 : 0;
      if (arrival !== null) this.#recent = [...this.#recent, arrival - beganMs].slice(-RECENT);
      return arrival;
    });
    return isAway ? null : noted;
  }

  /** Returns when the replica had applied the commit, by `performance.now()`; null if that takes longer than `WRITE_MS`. */
  async appliedAt(mark: CommitPosition, signal: AbortSignal): Promise<Ms | null | 'unknown'> {
    this.#hasWaitFailed = false;
    const isDecided = (): boolean => {
      if (this.#applied?.mark === mark || this.#hasWaitFailed || signal.aborted) return true;
      if (this.#waits === 0) void this.#untilApplied(mark);
      return false;
    };
    await until(isDecided, { withinMs: WRITE_MS, everyMs: APPLY_POLL_MS });
    if (this.#applied?.mark === mark) return this.#applied.atMs;
    return this.#hasWaitFailed ? 'unknown' : null;
  }

  close(): void {
    this.#polling.close();
    this.#waiting.close();
  }

  async #untilApplied(mark: CommitPosition): Promise<boolean> {
    if (this.#waits >= 2) return false;
    this.#waits += 1;
    const isApplied = await this.#waiting.use((replica) => mark.untilApplied(replica, this.#last), 3 * WRITE_MS).catch(() => null);
    this.#hasWaitFailed = isApplied === null;
    this.#waits -= 1;
    if (isApplied) this.#applied = { mark, atMs: performance.now() };
    return isApplied === true;
  }
}
