/**
 * Compares the replicas at one version, so that other clients may write meanwhile:
 * 1. Note the leader's epoch and head.
 * 2. Wait until each follower has everything up to that head.
 * 3. Compare. A key that was written since is counted as unverified.
 * 4. Start again if the leader has changed.
 */
import { traitsOf } from '../../databases/traits.ts';
import { pollFor, sleep, until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';
import type { FollowerLog, NodeStatus } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { findLeaderAmong } from '../inspect/leader-rules.ts';
import type { ParityRow } from '../model/parity-schema.ts';
import { type ComparedRow, hasCaughtUp, isAtMost, type Judge, unreadRow, versionOf } from '../model/replica-diff.ts';
import { Checkpoint } from './checkpoint.ts';
import { compareReplicas, type Replicas, rowForReadFailure } from './compare-replicas.ts';
import { compareAndConfirm } from './confirm-differences.ts';
import { needsInitialRows, readInitialRows } from './initial-rows.ts';
import { LOG_GRACE_MS, type LogParityRow, waitForLog, withLog } from './log-parity.ts';

export interface ComparedCluster extends Replicas {
  readonly client: KvClient;
  /** True if followers may be unreachable from here although they run. The leader then reports on them. */
  readonly isRemote?: boolean | undefined;
}

export interface ParityQuery {
  /** How long to wait for the followers; 0 to compare at once. */
  readonly withinMs: Ms;
  readonly signal: AbortSignal;
  /** See `CompareOptions`. */
  readonly maxRows?: number;
  /** Nodes that a fault keeps from catching up. They are not waited for. */
  readonly gone?: ReadonlySet<string>;
  /** True to wait for followers that are down or cut off, too. */
  readonly waitsForAll?: boolean;
  /** True if the follower of a database must also have applied the writes of other clients. */
  readonly includesLog?: boolean;
}

export interface Parity {
  readonly rows: readonly LogParityRow[];
  /** Time from the call until all followers had the version; null if they are not all in sync. */
  readonly settleMs: Ms | null;
}

export interface ParityAtVersion extends Parity {
  readonly version: string;
  readonly hasNewerWrites: boolean;
  /** True if the log of a database has grown since: by the writes of native clients, or by records of the database itself. */
  readonly hasLogGrown: boolean;
}

/** An experiment reads all rows of a small cluster, because its result should prove that replication worked. */
const MAX_ROWS = 10_000;
/** The timeout of a leader that may be paused. */
const STATUS_TIMEOUT_MS: Ms = 5_000;
/** About as long as one request for the status takes. */
const POLL_MS: Ms = 5;
const SLOW_POLL_MS: Ms = 50;
/** The pause between two comparisons grows up to this, because each makes every node read its data. */
const MAX_PAUSE_MS: Ms = 1_000;
/** How long to wait for a follower that does not respond or is cut off. */
const GIVE_UP_MS: Ms = 1_000;
const LEADER_CHANGE_TIMEOUT_MS: Ms = 5_000;
const MAX_LEADERS = 5;

/** Returns one row for each follower. Throws if no leader can be read. */
export async function checkParity(cluster: ComparedCluster, query: ParityQuery): Promise<ParityAtVersion> {
  const startMs = performance.now();
  let check = new ParityCheck(cluster, query, startMs);
  for (let leaders = 1; ; leaders += 1) {
    try {
      return await check.run();
    } catch (error) {
      if (!(error instanceof KvctlError) || leaders === MAX_LEADERS) throw error;
      const next = await check.withNextLeader();
      if (next === null) throw error;
      check = new ParityCheck(next, query, startMs);
    }
  }
}

/** The same for an experiment, which continues without a leader. The only row is then the leader's. */
export async function tryCheckParity(cluster: ComparedCluster, query: ParityQuery): Promise<Parity> {
  try {
    return await checkParity(cluster, query);
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    const row = await rowForReadFailure(cluster.leader, error);
    return { rows: [row], settleMs: null };
  }
}

/** The comparison with one leader in one epoch. */
class ParityCheck {
  readonly #cluster: ComparedCluster;
  readonly #query: ParityQuery;
  readonly #statusClient: KvClient;
  readonly #startMs: Ms;
  #comparedAfterMs: Ms = 0;
  /** The leader's status at the start; null if it did not respond as a leader. */
  #initial: NodeStatus | null = null;
  /** Identifies the cluster, because the address of a remote follower may lead to another one. */
  #lineage: string | null = null;

  constructor({ client, leader, followers, isRemote }: ComparedCluster, query: ParityQuery, startMs: Ms) {
    this.#cluster = { client, leader, followers, isRemote };
    this.#query = query;
    this.#startMs = startMs;
    this.#statusClient = new KvClient(leader.isRunning ? {} : { timeoutMs: STATUS_TIMEOUT_MS });
  }

  async run(): Promise<ParityAtVersion> {
    // The health check throws if the leader's store has failed.
    [this.#initial] = await Promise.all([this.#leaderStatus(), this.#statusClient.health(this.#cluster.leader.url)]);
    const checkpoint = new Checkpoint(this.#initial);
    const rows = this.#query.withinMs === 0 ? await this.#compareNow(checkpoint) : await this.#compareWhenReached(checkpoint);
    if (rows.some(isMismatch)) await this.#requireNotReplaced(checkpoint.status);
    const status = await this.#leaderStatus();
    return {
      rows,
      settleMs: rows.every(hasCaughtUp) ? this.#comparedAfterMs : null,
      version: checkpoint.version,
      hasNewerWrites: status.head !== checkpoint.version || rows.some((row) => row.unverified_keys !== undefined),
      hasLogGrown: rows.some((row) => isBehindAgain(row, status)),
    };
  }

  /** Returns the cluster after a change of the leader; null if `run` has failed for another reason. */
  async withNextLeader(): Promise<ComparedCluster | null> {
    const { leader: last, followers } = this.#cluster;
    const { gone, signal } = this.#query;
    if (gone?.has(last.id) || (this.#cluster.isRemote && this.#lineage === null)) return null;
    const isFinal = (found: NodeStatus | null): boolean => found?.phase === 'open' || signal.aborted;
    const withinMs = Math.max(LEADER_CHANGE_TIMEOUT_MS, this.#query.waitsForAll ? this.#leftMs : 0);
    const found = await pollFor(() => this.#findLeader(), isFinal, { withinMs, everyMs: SLOW_POLL_MS });
    if (found?.phase !== 'open' || found.epoch === this.#initial?.epoch) return null;
    const nodes = [last, ...followers].sort((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true }));
    const leader = nodes.find(({ id }) => id === found.node) ?? last;
    return { ...this.#cluster, leader, followers: nodes.filter((node) => node !== leader) };
  }

  /** A database's replica that has the same keys gets a short time to apply the rest of the log, too. */
  async #compareNow(checkpoint: Checkpoint): Promise<LogParityRow[]> {
    const rows = await this.#compare(checkpoint);
    if (!this.#query.includesLog) return rows;
    const hasMatch = rows.some(({ status }) => status === 'match');
    const logs = await this.#waitForLog(hasMatch ? LOG_GRACE_MS : 0);
    return withLog(rows, logs);
  }

  /** One comparison is enough, unless a follower is down or has restarted. */
  async #compareWhenReached(checkpoint: Checkpoint): Promise<LogParityRow[]> {
    if (this.#query.includesLog) await this.#waitForInitialLog(checkpoint);
    // A replica that has failed to apply the log will not catch up.
    const hasFailed = checkpoint.logs?.some(({ state }) => state === 'failed');
    for (let pauseMs = SLOW_POLL_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS)) {
      if (!hasFailed) await this.#waitForFollowers(checkpoint);
      const rows = await this.#compare(checkpoint);
      if (hasFailed || (await this.#isFinal(rows))) return withLog(rows, checkpoint.logs);
      await sleep(Math.min(pauseMs, this.#leftMs), this.#query.signal);
    }
  }

  /** Reads the leader's rows meanwhile, but never waits for them. */
  async #waitForInitialLog(checkpoint: Checkpoint): Promise<void> {
    const { client, leader } = this.#cluster;
    const waiting = new AbortController();
    [checkpoint.initialRows, checkpoint.logs] = await Promise.all([
      needsInitialRows(checkpoint.status) ? readInitialRows(client, leader.url, waiting.signal) : null,
      this.#waitForLog(this.#leftMs).finally(() => waiting.abort()),
    ]);
  }

  /** Also returns if only followers whose link is down are behind, because a comparison shows whether they respond. */
  async #waitForFollowers(checkpoint: Checkpoint): Promise<void> {
    const { gone, signal, waitsForAll } = this.#query;
    const giveUpAtMs = performance.now() + GIVE_UP_MS;
    const isOver = async (): Promise<boolean> => {
      checkpoint.status = await this.#leaderStatus();
      const behind = checkpoint.status.replicas.filter(({ node }) => !checkpoint.isReachedBy(node) && !gone?.has(node));
      if (behind.length === 0 || signal.aborted) return true;
      return behind.every((replica) => !replica.is_up) && performance.now() > giveUpAtMs;
    };
    await until(isOver, { withinMs: this.#leftMs, everyMs: waitsForAll ? SLOW_POLL_MS : POLL_MS });
  }

  async #compare(checkpoint: Checkpoint): Promise<ParityRow[]> {
    const { status } = checkpoint;
    if (!traitsOf(status.store).hasGateway) return this.#compareVersions(checkpoint);
    // The gateway would wait the whole time for a follower that is down.
    const leftMs = status.replicas.every((replica) => replica.is_up) ? this.#leftMs : 0;
    const doubtsLag = this.#query.includesLog === true || this.#query.withinMs > 0;
    const compare = (judge: Judge, suspected?: ReadonlySet<string>): Promise<ParityRow[]> => this.#read(checkpoint, judge, suspected);
    return compareAndConfirm({ checkpoint, doubtsLag, compare, waitForLog: () => this.#waitForLog(Math.max(leftMs, LOG_GRACE_MS)) });
  }

  /** A follower's row that is newer than the leader's dump is a fault if the leader has not written that version afterwards either. */
  async #compareVersions(checkpoint: Checkpoint): Promise<ParityRow[]> {
    const newer: ComparedRow[] = [];
    const rows = await this.#read(checkpoint, (difference) => {
      if (difference.verdict === 'rewritten' && difference.followerRow) newer.push(difference.followerRow);
      return checkpoint.judge(difference);
    });
    if (newer.length === 0) return rows;
    const { head } = await this.#leaderStatus();
    const phantoms = new Set(newer.filter(({ version }) => !isAtMost(version, versionOf(head))).map((row) => JSON.stringify(row)));
    if (phantoms.size === 0) return rows;
    return this.#read(checkpoint, (each) => (phantoms.has(JSON.stringify(each.followerRow)) ? 'fault' : checkpoint.judge(each)));
  }

  /** A follower that only kvctl cannot reach is judged by what it has acknowledged to the leader. */
  async #read(checkpoint: Checkpoint, judge: Judge, suspected?: ReadonlySet<string>): Promise<ParityRow[]> {
    const { client, leader, isRemote } = this.#cluster;
    const followers = this.#cluster.followers.filter(({ id }) => suspected?.has(id) ?? true);
    const maxRows = suspected === undefined ? (this.#query.maxRows ?? MAX_ROWS) : Number.POSITIVE_INFINITY;
    this.#comparedAfterMs = this.#elapsedMs;
    const rows = await compareReplicas(client, { leader, followers }, { maxRows, judge });
    if (!isRemote || rows.every(({ status }) => status !== 'unreachable')) return rows;
    checkpoint.status = await this.#leaderStatus();
    return rows.map((row) => {
      const isUp = checkpoint.status.replicas.some((replica) => replica.node === row.node && replica.is_up);
      return row.status === 'unreachable' && isUp ? unreadRow(row.node, row.url, checkpoint.isReachedBy(row.node)) : row;
    });
  }

  /** Returns true if waiting longer would not help. */
  async #isFinal(rows: readonly ParityRow[]): Promise<boolean> {
    const { gone, signal, waitsForAll } = this.#query;
    const awaited = rows.filter((row) => !hasCaughtUp(row) && !gone?.has(row.node));
    if (awaited.length === 0 || rows.some(isMismatch) || this.#leftMs === 0 || signal.aborted) return true;
    if (waitsForAll || this.#elapsedMs < GIVE_UP_MS) return false;
    const { nodes: links } = await this.#cluster.client.network(this.#cluster.leader.url);
    return awaited.every(({ node, status }) => status === 'unreachable' || links[node]?.is_partitioned || links[node]?.one_way);
  }

  #waitForLog(withinMs: Ms): Promise<readonly FollowerLog[] | null> {
    return waitForLog(this.#cluster.client, this.#cluster.leader, withinMs, this.#query.signal);
  }

  /** Throws `node_failed` if the node does not lead the initial epoch: writes that it lacks would count as faults of the others. */
  async #leaderStatus(): Promise<NodeStatus> {
    const { id, url } = this.#cluster.leader;
    const status = await this.#statusClient.status(url);
    this.#lineage ??= status.lineage;
    if (status.phase === 'looking' || status.phase === 'fencing') throw noLeader(id, `waits: ${status.waiting_for}`);
    if (status.role !== 'leader' || status.epoch !== (this.#initial ?? status).epoch) throw noLeader(id, 'no longer leads');
    return status;
  }

  /** A leader that is cut off does not detect its successor. */
  async #requireNotReplaced({ node, epoch }: NodeStatus): Promise<void> {
    const found = await this.#findLeader();
    if (found !== null && found.epoch > epoch) throw noLeader(node, 'no longer leads');
  }

  async #findLeader(): Promise<NodeStatus | null> {
    const { leader, followers, isRemote } = this.#cluster;
    const { gone, signal } = this.#query;
    const nodes = [leader, ...followers].filter(({ id }) => !gone?.has(id));
    const found = await findLeaderAmong(nodes, { timeoutMs: STATUS_TIMEOUT_MS, lineage: this.#lineage, isRemote, signal });
    return found.leader;
  }

  get #elapsedMs(): Ms {
    return performance.now() - this.#startMs;
  }

  get #leftMs(): Ms {
    return Math.max(0, this.#query.withinMs - this.#elapsedMs);
  }
}

function isMismatch({ status }: ParityRow): boolean {
  return status === 'mismatch';
}

function isBehindAgain({ node, log }: LogParityRow, { replicas }: NodeStatus): boolean {
  return log === 'applied' && replicas.some((replica) => replica.node === node && replica.is_behind);
}

function noLeader(node: string, reason: string): KvctlError {
  return new KvctlError('node_failed', `there is no leader to compare with, because ${node} ${reason}`, { node });
}
