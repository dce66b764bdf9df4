/**
 * Compares the followers with their leader while other clients may write, for `kvctl parity` and after each load of an experiment.
 * `ParityCheck.#compare` has the steps:
 * 1. The first reading takes the leader's data, which are the checkpoint, and then the data of each follower.
 * 2. The followers that differ get time to apply the writes up to the checkpoint.
 * 3. The second reading takes the keys that differed again, and model/key-verdict.ts decides whether each is wrong or only lags.
 *
 * The rest of this file is about how long to wait, and about a change of the leader, after which the comparison starts again.
 *
 * The *log* is the replication log of a database, which also has the writes of native clients. A row is *suspect* if kvctl's own writes
 * cannot explain it, however far the follower lags.
 */

import { awakeNow } from '../../io/suspension.ts';
import { pollFor, sleep } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { compareNodeIds } from '../../lib/node-order.ts';
import type { Ms } from '../../lib/units.ts';
import type { FollowerLog, NodeStatus, ReplicaStatus } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { catchUpLimitMs, replayDelayMs } from '../../traits/database-settings.ts';
import { traitsOf } from '../../traits/traits.ts';
import { findLeaderAmong, type LeaderSearch, waitForOpenLeader } from '../inspect/leader-rules.ts';
import { isSuspect, versionOf } from '../model/key-verdict.ts';
import type { ParityRow } from '../model/parity-schema.ts';
import { hasCaughtUp } from '../model/replica-diff.ts';
import {
  type ComparedNodes,
  type FirstReader,
  type FirstReading,
  type FollowerReading,
  type FollowerRows,
  isParityRow,
  readRowsIfFew,
  rowForReadFailure,
} from './first-reading.ts';
import { hasAcknowledged, judgeReadings, type ParityJudgement } from './judge-readings.ts';
import { addLogStates, LOG_GRACE_MS, type LogParityRow, mergeEarlierLogStates, waitForLog } from './log-parity.ts';
import { readAgain, watchInPlaceWrites } from './second-reading.ts';

export interface ComparedCluster extends ComparedNodes {
  /** True if followers may be unreachable from here although they run. The leader then reports on them. */
  readonly isRemote?: boolean | undefined;
}

export interface ParityQuery {
  /** How long to wait for the followers; 0 to compare at once. */
  readonly withinMs: Ms;
  readonly signal: AbortSignal;
  /** By default `readRowsIfFew`. */
  readonly read?: FirstReader;
  /** Nodes that a fault keeps from catching up. They are not waited for. */
  readonly gone?: ReadonlySet<string>;
  /**
   * True for the `parity` command, which asks about the whole cluster: it also waits for followers that are down or cut off, and a replica
   * of a database must have applied the log. An experiment asks only about kvctl's keys, and polls faster because it measures the wait.
   */
  readonly waitsForAll?: boolean;
}

export interface Parity {
  readonly rows: readonly LogParityRow[];
  /** Time from the call until all followers had the version; null if they are not all in sync. */
  readonly settleMs: Ms | null;
}

export interface ParityAtVersion extends Parity, Omit<ParityJudgement, 'rows'> {
  /** The leader's newest version when the comparison began. */
  readonly version: string;
  /** True if the log of a database has grown since: by the writes of native clients, or by records of the database itself. */
  readonly hasLogGrown: boolean;
}

/**
 * What a follower must have to be in sync: the writes before the comparison began. The checkpoint, whose rows are compared, is later if a
 * client writes before the first reading.
 */
interface ComparisonStart {
  readonly version: string;
  /** Whether the replicas of a database have applied the log of that moment; null if that is not asked. */
  readonly logs: Promise<readonly FollowerLog[] | null> | null;
}

/** The result of a wait for the checkpoint. */
interface CheckpointProgress {
  /** The followers that have applied everything up to the checkpoint. */
  readonly reached: ReadonlySet<string>;
  /** Null unless a database was asked for its log. */
  readonly logs: readonly FollowerLog[] | null;
}

interface CheckpointWait {
  readonly waitMs: Ms;
  /** True if a follower has a suspect row. Only a native client's write or a fault explains it, and only the log tells them apart. */
  readonly hasSuspects: boolean;
  /** How long the followers have had since the start; 0 if one differs without a lag, because the wait so far was not for that one. */
  readonly waitedMs: Ms;
}

/** The timeout of a status request to a node that may be paused, and would then never respond. */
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
  const startMs = awakeNow();
  let check = new ParityCheck(cluster, query, startMs);
  for (let leaders = 1; ; leaders += 1) {
    try {
      return await check.run();
    } catch (error) {
      if (!(error instanceof KvctlError) || leaders === MAX_LEADERS) throw error;
      const next = await check.findNextLeader();
      if (next === null) throw error;
      check = new ParityCheck(next, query, startMs);
    }
  }
}

/** The same for an experiment, which continues without a leader. The only row is then the leader's. */
export function tryCheckParity(cluster: ComparedCluster, query: ParityQuery): Promise<Parity> {
  return checkParity(cluster, query).catch(async (error: unknown) => {
    if (!(error instanceof KvctlError)) throw error;
    const row = await rowForReadFailure(cluster.leader, error);
    return { rows: [row], settleMs: null };
  });
}

function logGraceMs(engine: NodeStatus['engine']): Ms {
  return catchUpLimitMs(LOG_GRACE_MS, { replayMs: replayDelayMs(engine?.settings) });
}

/** The comparison with one leader in one epoch. */
class ParityCheck {
  readonly #cluster: ComparedCluster;
  readonly #query: ParityQuery;
  readonly #statusClient: KvClient;
  readonly #startMs: Ms;
  /** The leader's status at the start; null if it did not respond as a leader. */
  #initialStatus: NodeStatus | null = null;
  /** Identifies the cluster, because the address of a remote follower may lead to another one. */
  #lineage: string | null = null;
  /** An election of etcd keeps the epoch, and may choose the same node again. Only the time without a leader shows that. */
  #wasLeaderless = false;

  constructor({ client, leader, followers, isRemote, onRows }: ComparedCluster, query: ParityQuery, startMs: Ms) {
    this.#cluster = { client, leader, followers, isRemote, onRows };
    this.#query = query;
    this.#startMs = startMs;
    this.#statusClient = new KvClient(leader.isRunning ? {} : { timeoutMs: STATUS_TIMEOUT_MS });
  }

  /** Compares until the result is final. The first comparison usually is, unless a follower is down or has restarted. */
  async run(): Promise<ParityAtVersion> {
    // The health check throws if the leader's store has failed.
    const [initial] = await Promise.all([this.#leaderStatus(), this.#statusClient.health(this.#cluster.leader.url)]);
    this.#initialStatus = initial;
    const ended = new AbortController();
    const start = this.#startAt(initial, ended.signal);
    try {
      for (let pauseMs = SLOW_POLL_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS)) {
        const status = this.#leftMs === 0 ? initial : await this.#waitWhileIdle();
        const parity = await this.#compare(status, start);
        if (parity.rows.some(isMismatch)) await this.#requireNotReplaced(initial);
        if (await this.#isFinal(parity.rows)) return parity;
        await sleep(Math.min(pauseMs, this.#leftMs), this.#query.signal);
      }
    } finally {
      ended.abort();
    }
  }

  /**
   * Records what the followers must have. A gateway can only wait for its log as it is at the time of the request, so that wait begins
   * here. Without time to wait there is no such request, and the checkpoint counts as the start.
   */
  #startAt({ head, store, engine }: NodeStatus, ended: AbortSignal): ComparisonStart {
    const { client, leader } = this.#cluster;
    const { signal, waitsForAll } = this.#query;
    const waitsForLog = waitsForAll && traitsOf(store).hasGateway && this.#leftMs > 0;
    const withinMs = Math.max(this.#leftMs, logGraceMs(engine));
    // A failure leaves the decision to the wait for the checkpoint, which asks the same gateway and reports its errors.
    const logs = waitsForLog ? waitForLog(client, leader, withinMs, AbortSignal.any([signal, ended])).catch(() => null) : null;
    return { version: head, logs };
  }

  async #compare(status: NodeStatus, start: ComparisonStart): Promise<ParityAtVersion> {
    const { read = readRowsIfFew, waitsForAll } = this.#query;
    // Reading much data must not use up the time that followers get.
    const waitMs = this.#leftMs;
    const firstReadAtMs = this.#elapsedMs;
    const first = await read(this.#cluster);

    const suspects = findSuspectFollowers(first, status);
    const unproven = new Set(first.followers.filter(isUnproven).map(({ node }) => node));
    const awaited = status.replicas.filter((replica) => unproven.has(replica.node) && this.#getsSecondReading(replica, waitMs, suspects));
    // An in-place write changes a row without giving it a new version, as a native client does.
    const endWatch = await watchInPlaceWrites(this.#cluster, status.store, selectReadings(first, awaited));
    const doAllLag = suspects.size === 0 && awaited.every((replica) => !hasAcknowledged(replica, status.head));
    const wait = { waitMs, hasSuspects: suspects.size > 0, waitedMs: doAllLag ? firstReadAtMs : 0 };
    const { reached, logs } = await this.#waitForCheckpoint(status, first.checkpoint.head, awaited, wait);

    const secondReadAtMs = this.#elapsedMs;
    const hasFailed = (node: string): boolean => logs?.some((log) => log.node === node && log.state === 'failed') === true;
    const toReadAgain = awaited.filter(({ node }) => reached.has(node) || hasFailed(node));
    const second = await readAgain(this.#cluster, selectReadings(first, toReadAgain));
    const inPlaceWrites = await endWatch();
    const last = await this.#leaderStatus();

    const { version } = start;
    const isRemote = this.#cluster.isRemote === true;
    const judgement = judgeReadings({ startVersion: version, first, reached, second, inPlaceWrites, last, isRemote });
    const reportedLogs = waitsForAll ? await mergeEarlierLogStates(logs, start.logs) : null;
    const rows = addLogStates(judgement.rows, reportedLogs);
    const comparedAtMs = unproven.size === 0 ? firstReadAtMs : secondReadAtMs;
    return {
      ...judgement,
      rows,
      settleMs: rows.every(hasCaughtUp) ? comparedAtMs : null,
      version,
      hasNewerWrites: judgement.hasNewerWrites || last.head !== version,
      hasLogGrown: rows.some((row) => isBehindAgain(row, last)),
    };
  }

  /**
   * Lets the followers catch up before the first reading, which then finds equal digests and makes the second one unnecessary. Ends at
   * the first write, because the readings would differ anyway. Returns the leader's last status.
   */
  #waitWhileIdle(): Promise<NodeStatus> {
    const { gone } = this.#query;
    const giveUpAtMs = awakeNow() + GIVE_UP_MS;
    let head: string | undefined;
    return this.#pollLeader(this.#leftMs, (status) => {
      head ??= status.head;
      const behind = status.replicas.filter(
        (replica) => !hasAcknowledged(replica, status.head) && !gone?.has(replica.node) && !replica.stuck,
      );
      const areAllDown = behind.every((replica) => !replica.is_up);
      return status.head !== head || behind.length === 0 || (areAllDown && awakeNow() > giveUpAtMs);
    });
  }

  /** A database reports which followers have applied its log. For kvctl's store, their acknowledgements show that. */
  async #waitForCheckpoint(
    status: NodeStatus,
    head: string,
    awaited: readonly ReplicaStatus[],
    wait: CheckpointWait,
  ): Promise<CheckpointProgress> {
    const { client, leader } = this.#cluster;
    const { signal, waitsForAll } = this.#query;
    if (traitsOf(status.store).hasGateway && (waitsForAll || awaited.length > 0)) {
      const logs = await waitForLog(client, leader, this.#logTimeoutMs(status, wait), signal);
      if (logs !== null) {
        const applied = logs.filter(({ state }) => state === 'applied');
        return { reached: new Set(applied.map(({ node }) => node)), logs };
      }
    }
    if (awaited.length === 0) return { reached: new Set(), logs: null };
    const isExpected = (replica: ReplicaStatus): boolean => this.#mayCatchUp(replica) && awaited.some(({ node }) => node === replica.node);
    const { replicas } = await this.#pollLeader(wait.waitMs, (now) =>
      now.replicas.filter(isExpected).every((replica) => hasAcknowledged(replica, head)),
    );
    const acknowledging = replicas.filter((replica) => hasAcknowledged(replica, head));
    return { reached: new Set(acknowledging.map(({ node }) => node)), logs: null };
  }

  /** Returns how long to wait until the replicas of a database have applied its log. `LOG_GRACE_MS` exceeds the default delays. */
  #logTimeoutMs({ replicas, engine }: NodeStatus, { waitMs, hasSuspects, waitedMs }: CheckpointWait): Ms {
    const graceMs = logGraceMs(engine);
    // The result of `kvctl parity` depends on the log, so the command waits for the longer of its own time and the grace.
    if (this.#query.waitsForAll) return Math.max(waitMs, graceMs - waitedMs);
    const canAllCatchUp = replicas.every((replica) => this.#mayCatchUp(replica));
    // An experiment exceeds its time only if the log must explain a suspect row.
    if (canAllCatchUp) return hasSuspects ? Math.max(waitMs, graceMs) : waitMs;
    // The gateway waits for every replica, so one that cannot catch up would hold the experiment up for its whole time.
    return hasSuspects ? graceMs : Math.min(waitMs, graceMs);
  }

  /** Returns true if a follower gets a second reading, once it has reached the checkpoint or has failed to apply the log. */
  #getsSecondReading(replica: ReplicaStatus, waitMs: Ms, suspects: ReadonlySet<string>): boolean {
    if (this.#query.waitsForAll) return true;
    // Without a second reading, no difference of a stuck replica could count as wrong, not even a row that was altered.
    if (replica.stuck) return true;
    // An experiment without time to wait asks for the lag of this moment, which a second reading would hide. A follower is still read
    // again if lag does not explain its differences: the leader reports no lag for it, or it has a suspect row.
    const differsWithoutLag = replica.lag_records === 0 || suspects.has(replica.node);
    return this.#mayCatchUp(replica) && (waitMs > 0 || differsWithoutLag);
  }

  #mayCatchUp({ node, is_up: isUp, stuck }: ReplicaStatus): boolean {
    return isUp && !stuck && !this.#query.gone?.has(node);
  }

  /** Returns the leader's last status. */
  #pollLeader(withinMs: Ms, isOver: (status: NodeStatus) => boolean): Promise<NodeStatus> {
    const { signal, waitsForAll } = this.#query;
    const ends = (status: NodeStatus): boolean => isOver(status) || signal.aborted;
    return pollFor(() => this.#leaderStatus(), ends, { withinMs, everyMs: waitsForAll ? SLOW_POLL_MS : POLL_MS });
  }

  /** Returns true if another comparison would not help. */
  async #isFinal(rows: readonly ParityRow[]): Promise<boolean> {
    const { gone, signal, waitsForAll } = this.#query;
    const notInSync = rows.filter((row) => !hasCaughtUp(row) && !gone?.has(row.node));
    if (notInSync.length === 0 || rows.some(isMismatch) || this.#leftMs === 0 || signal.aborted) return true;
    if (waitsForAll || this.#elapsedMs < GIVE_UP_MS) return false;
    // An experiment gives up if all followers that are still behind are unreachable, or cut off in one or both directions.
    const { nodes: links } = await this.#cluster.client.network(this.#cluster.leader.url);
    return notInSync.every(({ node, status }) => status === 'unreachable' || links[node]?.is_partitioned || links[node]?.one_way);
  }

  /** Returns the cluster after a change of the leader; null if `run` has failed for another reason. */
  async findNextLeader(): Promise<ComparedCluster | null> {
    const { leader: last, followers, isRemote } = this.#cluster;
    const { gone, signal, waitsForAll } = this.#query;
    if (gone?.has(last.id)) return null;
    // If a remote leader has never responded, its lineage is unknown, so the search could find the leader of another cluster.
    if (isRemote && this.#lineage === null) return null;
    // This is called only after a search that has found no leader that accepts writes.
    const keepsWaiting = (): boolean => {
      this.#wasLeaderless = true;
      return !signal.aborted;
    };
    const withinMs = Math.max(LEADER_CHANGE_TIMEOUT_MS, waitsForAll ? this.#leftMs : 0);
    const { leader: found } = await waitForOpenLeader(() => this.#findLeader(), { withinMs, everyMs: SLOW_POLL_MS }, keepsWaiting);
    if (found?.phase !== 'open') return null;
    const isSameLeadership = !this.#wasLeaderless && found.node === last.id && found.epoch === this.#initialStatus?.epoch;
    if (isSameLeadership) return null;
    const nodes = [last, ...followers].sort((a, b) => compareNodeIds(a.id, b.id));
    const leader = nodes.find(({ id }) => id === found.node) ?? last;
    return { ...this.#cluster, leader, followers: nodes.filter((node) => node !== leader) };
  }

  /** Throws `node_failed` if the node does not lead the initial epoch: writes that it lacks would count as faults of the others. */
  async #leaderStatus(): Promise<NodeStatus> {
    const { id, url } = this.#cluster.leader;
    const status = await this.#statusClient.status(url);
    this.#lineage ??= status.lineage;
    // In these two phases, the node is a candidate that still contacts the other nodes, or collects their votes.
    if (status.phase === 'looking' || status.phase === 'fencing') {
      this.#wasLeaderless = true;
      throw noLeaderError(id, `waits: ${status.waiting_for}`);
    }
    if (status.role !== 'leader' || status.epoch !== (this.#initialStatus ?? status).epoch) throw noLeaderError(id, 'no longer leads');
    return status;
  }

  /** Throws `node_failed` if another node leads a newer epoch. It asks all nodes, because a leader that is cut off does not detect that. */
  async #requireNotReplaced({ node, epoch }: NodeStatus): Promise<void> {
    const { leader } = await this.#findLeader();
    if (leader !== null && leader.epoch > epoch) throw noLeaderError(node, 'no longer leads');
  }

  #findLeader(): Promise<LeaderSearch> {
    const { leader, followers, isRemote } = this.#cluster;
    const { gone, signal } = this.#query;
    const nodes = [leader, ...followers].filter(({ id }) => !gone?.has(id));
    return findLeaderAmong(nodes, { timeoutMs: STATUS_TIMEOUT_MS, lineage: this.#lineage, isRemote, signal });
  }

  get #elapsedMs(): Ms {
    return awakeNow() - this.#startMs;
  }

  get #leftMs(): Ms {
    return Math.max(0, this.#query.withinMs - this.#elapsedMs);
  }
}

/** Returns true if the first reading has not shown that the follower is in sync. */
function isUnproven(follower: FollowerReading): boolean {
  return isParityRow(follower) ? follower.status !== 'match' : follower.differences.size > 0;
}

/** Returns the readings of those of the replicas whose rows were read. */
function selectReadings({ followers }: FirstReading, replicas: readonly ReplicaStatus[]): FollowerRows[] {
  const withRows = followers.filter((follower): follower is FollowerRows => !isParityRow(follower));
  return withRows.filter((follower) => replicas.some(({ node }) => node === follower.node));
}

/** Returns the followers that have a suspect row: one that kvctl's own writes cannot explain, however far the follower lags. */
function findSuspectFollowers(first: FirstReading, { store, replicas }: NodeStatus): ReadonlySet<string> {
  const head = versionOf(first.checkpoint.head);
  const { keepsTombstones } = traitsOf(store);
  const hasSuspectRow = ({ differences }: FollowerRows): boolean =>
    differences.values().some((pair) => isSuspect(pair, head, keepsTombstones));
  return new Set(
    selectReadings(first, replicas)
      .filter(hasSuspectRow)
      .map(({ node }) => node),
  );
}

function isMismatch({ status }: ParityRow): boolean {
  return status === 'mismatch';
}

/** Returns true if a replica had applied the log, and is behind in the leader's later status. The log must then have grown. */
function isBehindAgain({ node, log }: LogParityRow, { replicas }: NodeStatus): boolean {
  return log === 'applied' && replicas.some((replica) => replica.node === node && replica.is_behind);
}

function noLeaderError(node: string, reason: string): KvctlError {
  const message = `there is no leader to compare with, because ${node} ${reason}`;
  return new KvctlError('node_failed', { message, outline: { lacks: 'leader' } }, { node });
}
