/**
 * Polls a cluster four times a second, for as long as the dashboard runs, and passes the result to the feed.
 *
 * This must not slow the cluster down. So most polls ask the leader only for its last writes, and one a second asks for
 * everything else. Other nodes are asked unless the leader streams to them, because they may then roll back, or have another leader.
 * Processes are also observed from outside, because a killed or paused node cannot answer.
 */

import { quorumTimeoutMs } from '../../../bench/analysis/quorums/quorum-timeout.ts';
import { observeNodes } from '../../../cluster/drivers/select-driver.ts';
import {
  accessTo,
  areProcessesKnown,
  type Cluster,
  failoverMsOf,
  recordedLeaderOf,
  storeOf,
} from '../../../cluster/inspect/cluster-ref.ts';
import { explainMissingFailover, leaderOf, newestOf, reportedLeaderOf } from '../../../cluster/inspect/leader-rules.ts';
import { dryRunAt, fetchFailures, type InspectedNode, inspectNodes } from '../../../cluster/inspect/node-reports.ts';
import type { NodeCandidacy } from '../../../cluster/model/diagnosis.ts';
import { cutsIn } from '../../../cluster/spec/runtime-settings.ts';
import { sleep } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import type { NetworkResponse, NodeStatus } from '../../../store/api/api.ts';
import type { StoreName } from '../../../store/api/store.ts';
import { KvClient } from '../../../store/client/kv-client.ts';
import { type ClusterSnapshot, type DashboardFeed, type NodeSnapshot, queryFor, type TraceQuery } from '../model/dashboard-feed.ts';
import type { DashboardLine } from '../model/dashboard-protocol.ts';
import type { NodeReport } from '../model/write-evidence.ts';
import { type DigestSource, Digests } from './digests.ts';
import type { Leadership } from './load.ts';

const POLL_INTERVAL_MS: Ms = 250;
const FULL_POLL_INTERVAL_MS: Ms = 1_000;
const REQUEST_TIMEOUT_MS: Ms = 1_000;
/** How long a node may be silent while it computes its digest. A database sends a blank line each second while it reads rows. */
const DIGEST_SILENCE_MS: Ms = 3_000;
/** For how long the last answer of a running node counts, so that a busy machine does not make nodes come and go. */
const STATUS_TTL_MS: Ms = 3_000;
/** How long a node may ask the others before it says whether it could lead. */
const CANDIDACY_TIMEOUT_MS: Ms = 30_000;
const CANDIDACY_INTERVAL_MS: Ms = 5_000;

export interface ObservedLeader extends Leadership {
  readonly store: StoreName;
  readonly client: Pick<KvClient, 'openDump' | 'get'>;
}

export interface ObserverOptions {
  /** Returns the cluster as it is known now; null if there is none. */
  readonly find: () => Cluster | null;
  readonly feed: DashboardFeed;
  /** Writes per second that the dashboard sends. */
  readonly rate: () => number;
  /** Returns how many acknowledged writes were lost when this epoch began; null if that is unknown. */
  readonly lostIn: (epoch: number) => number | null;
  /** Called right after the lines of each state with a leader, and of each of its traces. */
  readonly onLeader?: (leader: ObservedLeader) => void;
  /** Awaited before each trace. */
  readonly beforeTrace?: (leader: ObservedLeader) => Promise<void>;
  /** Called when another cluster has taken the place of the observed one, or when it runs again after `down`. */
  readonly onReplaced?: () => void;
  /** Receives every new line, in order. */
  readonly onLines: (lines: readonly DashboardLine[]) => void;
}

type ReceivedStatus = NodeStatus & { readonly answeredMs: Ms };

interface Candidacies {
  /** The nodes that ran when they were asked. */
  readonly nodeIds: string;
  /** The answers so far, by node. */
  readonly found: Map<string, NodeCandidacy>;
  /** When they are asked again; never before all have answered. */
  nextPollMs: Ms;
}

/** Unix time in ms that never goes back, whatever happens to the clock of the machine. */
export function nowMs(): Ms {
  return performance.timeOrigin + performance.now();
}

export class Observer {
  readonly #options: ObserverOptions;
  #client = new KvClient({ timeoutMs: REQUEST_TIMEOUT_MS });
  #digestClient = new KvClient({ timeoutMs: DIGEST_SILENCE_MS });
  /** The token and the stopped nodes with which the client was made. */
  #access = '';
  /** A cluster that is created again has another token, or another lineage. */
  #identity: { readonly token: Cluster['token']; readonly lineage: string | null } | null = null;
  #replacedMs: Ms | null = null;
  /** True while a cluster that was observed does not run. */
  #isDown = false;
  #quorumTimeoutMs: Ms = quorumTimeoutMs({});
  #traceQueue: Promise<void> = Promise.resolve();
  #pollQueue: Promise<void> = Promise.resolve();
  #processes: readonly InspectedNode[] = [];
  /** When everything was asked for; 0 to do so with the next poll. */
  #lastFullPollMs = 0;
  readonly #statuses = new Map<string, ReceivedStatus>();
  #digests = new Digests(nowMs);
  #network: NetworkResponse | null = null;
  #leader: ReceivedStatus | null = null;
  /** The leader of a remote cluster if only its followers respond. */
  #reportedLeader: string | null = null;
  #candidacies: Candidacies | null = null;
  /** Nodes that answer, but take nothing more until they are started again. */
  #failed: ReadonlySet<string> = new Set();

  constructor(options: ObserverOptions) {
    this.#options = options;
  }

  /** Returns the address of the node that takes writes; null if none does. */
  get leaderUrl(): string | null {
    return this.#processes.find(({ id }) => id === this.#leader?.node)?.url ?? null;
  }

  /** Returns the node that takes writes; null if none does. */
  get leader(): ObservedLeader | null {
    const url = this.leaderUrl;
    if (url === null || this.#leader === null) return null;
    return { url, epoch: this.#leader.epoch, store: this.#leader.store, client: this.#digestClient };
  }

  /** Polls until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const begunMs = nowMs();
      await this.#enqueuePoll();
      await sleep(Math.max(0, begunMs + POLL_INTERVAL_MS - nowMs()), signal);
    }
    await this.#closeClients();
  }

  /** Polls everything that an action may have changed, after the poll that is in progress. */
  refresh(): Promise<void> {
    return this.#pollQueue.then(() => {
      this.#lastFullPollMs = 0;
      return this.#enqueuePoll();
    });
  }

  #enqueuePoll(): Promise<void> {
    this.#pollQueue = this.#pollQueue
      .then(() => this.#poll())
      .catch((error: unknown) => {
        // A state file that is being replaced, or a Docker that does not answer: the next poll tries again.
        if (!(error instanceof KvctlError)) throw error;
      });
    return this.#pollQueue;
  }

  async #poll(): Promise<void> {
    const { find, feed, onLines, onLeader } = this.#options;
    const cluster = find();
    const isFullPollDue = nowMs() - this.#lastFullPollMs >= FULL_POLL_INTERVAL_MS;
    if (cluster === null) this.#processes = [];
    // Inspecting containers is slow, so it is done only in a full poll.
    else if (isFullPollDue || cluster.target !== 'compose') this.#processes = await inspectNodes(cluster);
    if (cluster === null || (this.#processes.every(({ process }) => process === 'stopped') && !(await wasKilled(cluster)))) {
      this.#leader = null;
      this.#isDown = this.#identity !== null;
      return onLines(feed.observe(null, nowMs()));
    }
    await this.#switchClientIfNeeded(cluster);
    // `elsewhere`: another machine has started the node, so it may run although it has no process here.
    const running = this.#processes.filter(({ process }) => process === 'running' || process === 'elsewhere');
    if (isFullPollDue || this.#isDown || this.#leaderWithOpenEpoch(running) === null) await this.#pollFully(cluster, running);
    onLines(feed.observe(this.#snapshot(cluster), nowMs()));
    const observed = this.leader;
    if (observed === null) return;
    onLeader?.(observed);
    await this.readTrace();
    onLeader?.(observed);
  }

  /** Reads the leader's last writes, without waiting for a poll of the nodes. */
  readTrace(): Promise<void> {
    // An older trace must not replace a newer one.
    this.#traceQueue = this.#traceQueue.then(() => this.#readTrace());
    return this.#traceQueue;
  }

  async #readTrace(): Promise<void> {
    const { feed, onLines, beforeTrace } = this.#options;
    const [leader, observed] = [this.#leader, this.leader];
    if (leader === null || observed === null) return;
    await beforeTrace?.({ ...observed, client: this.#client });
    const merge = async ({ since, stride }: TraceQuery, wanted?: readonly string[]): Promise<void> => {
      const trace = await this.#client.traceSample(observed.url, since, stride).catch(() => null);
      if (trace === null) {
        // The node may no longer lead, so make the next poll a full one.
        this.#lastFullPollMs = 0;
        return;
      }
      const items = trace.items.filter(({ version }) => wanted?.includes(version) ?? true);
      onLines(feed.mergeTrace({ ...trace, items }, `${leader.node} ${leader.pid}`, nowMs()));
    };
    await merge(feed.traceQuery(leader, nowMs()));
    for (const version of feed.singlesToTrace(leader.epoch, nowMs())) await merge(queryFor(version), [version]);
  }

  async #pollFully(cluster: Cluster, running: readonly InspectedNode[]): Promise<void> {
    this.#lastFullPollMs = nowMs();
    // Ask the last leader first, and then only the nodes to which it does not stream.
    const previousLeader = this.#leader?.node;
    await this.#fetchStatuses(running.filter(({ id }) => id === previousLeader));
    const known = streamingFollowers(this.#leaderWithOpenEpoch(running)).map(({ node }) => node);
    // If it did not answer, it is asked once more with the others: perhaps this machine slept.
    await this.#fetchStatuses(known.length === 0 ? running : running.filter(({ id }) => id !== previousLeader && !known.includes(id)));
    this.#leader = this.#leaderWithOpenEpoch(running);
    if (this.#leader !== null) this.#quorumTimeoutMs = quorumTimeoutMs(this.#leader.changed_settings ?? {});
    this.#detectReplacement(cluster);
    const mayBeUnreached = cluster.target === 'remote' && cluster.compose === undefined && this.#leader === null;
    this.#reportedLeader = (mayBeUnreached ? reportedLeaderOf(this.#recentStatuses)?.node : null) ?? null;
    const { leaderUrl } = this;
    if (leaderUrl !== null) this.#network = await this.#client.network(leaderUrl).catch(() => this.#network);
    await this.#fetchFailures(running);
    if (leaderUrl === null && this.#reportedLeader === null) this.#fetchCandidacies(running);
    else this.#candidacies = null;
    void this.#digests.update(this.#digestSources(running), this.#leader?.node ?? '');
  }

  #detectReplacement({ token }: Cluster): void {
    const known = this.#identity;
    const isSameToken = known?.token === token;
    const lineage = this.#leader?.lineage ?? (isSameToken ? (known?.lineage ?? null) : null);
    this.#identity = { token, lineage };
    if (known === null || (!this.#isDown && isSameToken && (known.lineage ?? lineage) === lineage)) return;
    this.#isDown = false;
    this.#replacedMs = nowMs();
    this.#options.onReplaced?.();
  }

  #reported(cluster: Cluster): ClusterSnapshot['reported'] {
    const newest = newestOf(this.#recentStatuses);
    if (!newest) return undefined;
    const lastLeader = newest.epoch === 0 ? null : (newest.leader ?? recordedLeaderOf(cluster));
    return { lastLeader, epoch: newest.epoch, quorum: newest.write_quorum };
  }

  #snapshot(cluster: Cluster): ClusterSnapshot {
    const reached = reachedBy(this.#leader);
    const nodes = this.#processes.map(({ id, process: processState, isDisconnected }): NodeSnapshot => {
      const status = this.#statuses.get(id);
      const isRecent = nowMs() - (status?.answeredMs ?? 0) < STATUS_TTL_MS;
      const hasResponded = reached.includes(id) || isRecent;
      const isAnswering = hasResponded && !this.#failed.has(id);
      return {
        id,
        process: processState,
        isDisconnected,
        isAnswering,
        cutFrom: isRecent && processState !== 'stopped' ? (status?.cut_from ?? []) : [],
        isEqual: this.#digests.isEqual(id, this.#leader?.node ?? ''),
        candidacy: this.#candidacies?.found.get(id) ?? null,
        report: reportOf(id, status, this.#leader),
      };
    });
    const isManaged = cluster.target !== 'remote';
    const reported = this.#reported(cluster);
    const isOwn = isManaged && cluster.owner?.pid === process.pid;
    return {
      name: cluster.name,
      store: storeOf(cluster),
      isOwn,
      hasProcesses: areProcessesKnown(cluster),
      ...(this.#reportedLeader !== null && { reportedLeader: this.#reportedLeader }),
      ...(this.#replacedMs !== null && { replacedMs: this.#replacedMs }),
      ...(isManaged && cluster.forced?.leader === (this.#leader?.node ?? reported?.lastLeader ?? null) && { hasForcedQuorum: true }),
      reported,
      failoverMs: failoverMsOf(cluster),
      quorumTimeoutMs: this.#quorumTimeoutMs,
      hasSuccessor: this.#hasSuccessor,
      rate: this.#options.rate(),
      lost: this.#leader === null ? null : this.#options.lostIn(this.#leader.epoch),
      leader: this.#leader,
      network: this.#network,
      nodes,
    };
  }

  get #recentStatuses(): ReceivedStatus[] {
    return [...this.#statuses.values()].filter(({ answeredMs }) => nowMs() - answeredMs < STATUS_TTL_MS);
  }

  /** True if a node may still take over by itself. */
  get #hasSuccessor(): boolean {
    if (this.#leader !== null) return false;
    const recent = this.#recentStatuses;
    return recent.some(({ failover }) => failover) && explainMissingFailover(recent) === null;
  }

  /** Replaces the client and forgets all responses of the nodes if the token has changed, which means that the cluster was recreated. */
  async #switchClientIfNeeded(cluster: Cluster): Promise<void> {
    const access = JSON.stringify([cluster.token, accessTo(cluster).stoppedUrls]);
    if (access === this.#access) return;
    await this.#closeClients();
    this.#access = access;
    this.#client = new KvClient({ ...accessTo(cluster), timeoutMs: REQUEST_TIMEOUT_MS });
    this.#digestClient = new KvClient({ ...accessTo(cluster), timeoutMs: DIGEST_SILENCE_MS });
    this.#statuses.clear();
    this.#digests = new Digests(nowMs);
    this.#network = null;
    this.#leader = null;
    this.#candidacies = null;
    this.#failed = new Set();
  }

  async #closeClients(): Promise<void> {
    await Promise.all([this.#client.close(), this.#digestClient.close()]);
  }

  async #fetchStatuses(nodes: readonly InspectedNode[]): Promise<void> {
    const ask = async ({ id, url }: InspectedNode): Promise<void> => {
      const status = await this.#client.status(url).catch(() => null);
      if (status?.node !== id) return;
      const answeredMs = nowMs();
      // The status of a database does not have the partitions.
      const cutFrom = status.cut_from ?? (await this.#client.network(url).then(cutsIn, () => []));
      this.#statuses.set(id, { ...status, cut_from: cutFrom, answeredMs });
    };
    await Promise.all(nodes.map(ask));
  }

  /** A follower that gets all records is well, so only the others are asked. */
  async #fetchFailures(running: readonly InspectedNode[]): Promise<void> {
    const streaming = this.#leader?.replicas.filter(({ link }) => link === 'stream').map(({ node }) => node) ?? [];
    const asked = running.filter(({ id }) => id !== this.#leader?.node && !streaming.includes(id));
    this.#failed = new Set((await fetchFailures(this.#client, asked)).keys());
  }

  #leaderWithOpenEpoch(running: readonly InspectedNode[]): ReceivedStatus | null {
    const recent = running
      .flatMap(({ id }) => this.#statuses.get(id) ?? [])
      .filter(({ answeredMs }) => nowMs() - answeredMs < STATUS_TTL_MS);
    const leader = leaderOf(recent);
    return leader?.phase === 'open' ? leader : null;
  }

  /** Returns no nodes while writes are on their way, because the digests then differ anyway. */
  #digestSources(running: readonly InspectedNode[]): DigestSource[] {
    const leader = this.#leader;
    if (leader === null || leader.replicas.some((replica) => replica.is_up && replica.lag_records !== 0)) return [];
    return running.map(({ id, url, pid }) => {
      const link = leader.replicas.find(({ node }) => node === id);
      const position = JSON.stringify([pid, leader.pid, leader.epoch, link?.is_up, link?.link, (link ?? leader).watermark]);
      return { id, position, read: () => this.#digestClient.dumpHeader(url) };
    });
  }

  /**
   * Asks each node whether it could lead, every CANDIDACY_INTERVAL_MS and when the set of running nodes changes. Runs in the background,
   * because a node needs seconds to find out if a follower is silent.
   */
  #fetchCandidacies(running: readonly InspectedNode[]): void {
    const nodeIds = running.map(({ id }) => id).join(' ');
    const known = this.#candidacies?.nodeIds === nodeIds ? this.#candidacies : null;
    if (known !== null && nowMs() < known.nextPollMs) return;
    const candidacies: Candidacies = { nodeIds, found: known?.found ?? new Map(), nextPollMs: Number.POSITIVE_INFINITY };
    this.#candidacies = candidacies;
    const ask = async ({ id, url }: InspectedNode): Promise<void> => {
      candidacies.found.set(id, (await dryRunAt(this.#client, url, CANDIDACY_TIMEOUT_MS)).candidacy);
    };
    void Promise.all(running.map(ask)).then(() => {
      candidacies.nextPollMs = nowMs() + CANDIDACY_INTERVAL_MS;
    });
  }
}

/** Returns true if stopped nodes can be restarted one by one. `down` forgets their processes, and removes their containers. */
async function wasKilled(cluster: Cluster): Promise<boolean> {
  if (cluster.target === 'remote') return cluster.compose !== undefined;
  return (await observeNodes(cluster)).some(({ node, container }) => node.pid !== null || container !== null);
}

/** Returns the followers that get all records. The leader knows the watermarks of only these for certain. */
function streamingFollowers(leader: NodeStatus | null): NodeStatus['replicas'] {
  return leader?.replicas.filter(({ is_up, link }) => is_up && link === 'stream') ?? [];
}

/** Returns the newer one of what the node itself and the leader have said about its data; null if neither has said anything. */
function reportOf(id: string, own: ReceivedStatus | undefined, leader: ReceivedStatus | null): NodeReport | null {
  const replica = streamingFollowers(leader).find(({ node }) => node === id);
  if (leader !== null && replica !== undefined && leader.answeredMs > (own?.answeredMs ?? 0)) {
    const { answeredMs, epoch } = leader;
    return { answeredMs, epoch, watermark: replica.watermark, isBlank: replica.is_blank, incarnation: null };
  }
  if (own === undefined) return null;
  return { answeredMs: own.answeredMs, epoch: own.epoch, watermark: own.watermark, isBlank: own.is_blank, incarnation: own.incarnation };
}

/** Returns the followers from which the leader has an answer to its last request. */
function reachedBy(leader: NodeStatus | null): readonly string[] {
  return leader?.replicas.filter(({ is_up }) => is_up).map(({ node }) => node) ?? [];
}
