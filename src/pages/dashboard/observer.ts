/**
 * Looks at a cluster four times a second, for as long as the dashboard runs, and passes the result to the feed.
 *
 * This must not slow the cluster down. So most looks ask the leader only for its last writes, and one a second asks for
 * everything else. Other nodes are asked if there is no leader or it does not reach them, because another one may then lead them.
 * Processes are also observed from outside, because a killed or paused node cannot answer.
 */

import { accessTo, type Cluster, failoverMsOf, storeOf } from '../../cluster/inspect/cluster-ref.ts';
import { explainMissingFailover, leaderOf } from '../../cluster/inspect/leader-rules.ts';
import { candidacyOf, failuresOf, type InspectedNode, inspectNodes } from '../../cluster/inspect/node-reports.ts';
import type { ClusterSnapshot, DashboardFeed, NodeSnapshot } from '../../cluster/model/dashboard-feed.ts';
import type { DashboardLine } from '../../cluster/model/dashboard-protocol.ts';
import type { Candidacy } from '../../cluster/model/diagnosis.ts';
import { sleep } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';
import type { DumpHeader, NetworkResponse, NodeStatus } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';

const LOOK_MS: Ms = 250;
const THOROUGH_MS: Ms = 1_000;
const CALL_MS: Ms = 1_000;
/** For how long the last answer of a running node counts, so that a busy machine does not make nodes come and go. */
const TIMEOUT_MS: Ms = 3_000;
/** How long a node may ask the others before it says whether it could lead. */
const CANDIDACY_MS: Ms = 30_000;
const CANDIDACY_AGAIN_MS: Ms = 5_000;

export interface ObserverOptions {
  /** Returns the cluster as it is known now; null if there is none. */
  readonly find: () => Cluster | null;
  readonly feed: DashboardFeed;
  /** Writes per second that the dashboard sends. */
  readonly rate: () => number;
  /** See `ShownCluster`. */
  readonly lost: () => number | null;
  /** Receives every new line, in order. */
  readonly onLines: (lines: readonly DashboardLine[]) => void;
}

type NodeAnswer = NodeStatus & { readonly answeredMs: Ms };

interface Candidacies {
  /** The nodes that ran when they were asked. */
  readonly of: string;
  /** The answers so far, by node. */
  readonly found: Map<string, Candidacy>;
  /** When they are asked again; never before all have answered. */
  againMs: Ms;
}

/** Unix time in ms that never goes back, whatever happens to the clock of the machine. */
export function nowMs(): Ms {
  return performance.timeOrigin + performance.now();
}

export class Observer {
  readonly #options: ObserverOptions;
  #client = new KvClient({ timeoutMs: CALL_MS });
  #token: string | null = null;
  #looking: Promise<void> = Promise.resolve();
  #processes: readonly InspectedNode[] = [];
  /** When everything was asked for; 0 to do so with the next look. */
  #thoroughMs = 0;
  readonly #answers = new Map<string, NodeAnswer>();
  readonly #dumps = new Map<string, DumpHeader>();
  #network: NetworkResponse | null = null;
  #leader: NodeAnswer | null = null;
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

  /** Looks until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const begunMs = nowMs();
      await this.#lookNext();
      await sleep(Math.max(0, begunMs + LOOK_MS - nowMs()), signal);
    }
    await this.#client.close();
  }

  /** Looks at everything that an action may have changed, after the look that is under way. */
  lookAgain(): Promise<void> {
    return this.#looking.then(() => {
      this.#thoroughMs = 0;
      return this.#lookNext();
    });
  }

  #lookNext(): Promise<void> {
    this.#looking = this.#looking
      .then(() => this.#look())
      .catch((error: unknown) => {
        // A state file that is being replaced, or a Docker that does not answer: the next look will tell more.
        if (!(error instanceof KvctlError)) throw error;
      });
    return this.#looking;
  }

  async #look(): Promise<void> {
    const { find, feed, onLines } = this.#options;
    const cluster = find();
    const isDue = nowMs() - this.#thoroughMs >= THOROUGH_MS;
    if (cluster === null) this.#processes = [];
    else if (isDue || cluster.target !== 'compose') this.#processes = await inspectNodes(cluster);
    if (cluster === null || this.#processes.every(({ process }) => process === 'stopped')) {
      this.#leader = null;
      return onLines(feed.observe(null, nowMs()));
    }
    await this.#useAccess(cluster);
    const running = this.#processes.filter(({ process }) => process === 'running' || process === 'elsewhere');
    if (isDue || this.#openLeader(running) === null) await this.#lookThoroughly(running);
    onLines(feed.observe(this.#seen(cluster), nowMs()));
    const [leader, leaderUrl] = [this.#leader, this.leaderUrl];
    if (leader === null || leaderUrl === null) return;
    const { since, stride } = feed.traceQuery(leader, nowMs());
    const trace = await this.#client.traceSample(leaderUrl, since, stride).catch(() => null);
    // A node that does not answer this perhaps leads no more.
    if (trace === null) this.#thoroughMs = 0;
    else onLines(feed.mergeTrace(trace, `${leader.node} ${leader.pid}`, nowMs()));
  }

  async #lookThoroughly(running: readonly InspectedNode[]): Promise<void> {
    this.#thoroughMs = nowMs();
    const before = this.#leader?.node;
    await this.#ask(running.filter(({ id }) => id === before));
    const reached = reachedBy(this.#openLeader(running));
    // If it did not answer, it is asked once more with the others: perhaps this machine slept.
    await this.#ask(reached.length === 0 ? running : running.filter(({ id }) => id !== before && !reached.includes(id)));
    this.#leader = this.#openLeader(running);
    const { leaderUrl } = this;
    if (leaderUrl !== null) this.#network = await this.#client.network(leaderUrl).catch(() => this.#network);
    await this.#askFailures(running);
    if (leaderUrl === null) this.#askCandidates(running);
    else this.#candidacies = null;
    await this.#compare(running);
  }

  #seen(cluster: Cluster): ClusterSnapshot {
    const reached = reachedBy(this.#leader);
    const nodes = this.#processes.map(({ id, process, isDisconnected }): NodeSnapshot => {
      const answer = this.#answers.get(id);
      const isRecent = nowMs() - (answer?.answeredMs ?? 0) < TIMEOUT_MS;
      const hasAnswered = reached.includes(id) || isRecent;
      const isAnswering = hasAnswered && !this.#failed.has(id);
      return {
        id,
        process,
        isDisconnected,
        isAnswering,
        isEqual: this.#isEqual(id),
        candidacy: this.#candidacies?.found.get(id) ?? null,
        isBlank: answer?.is_blank ?? false,
        watermark: isRecent ? (answer?.watermark ?? null) : null,
      };
    });
    const hasProcesses = cluster.target !== 'remote';
    const isOwn = hasProcesses && cluster.owner?.pid === process.pid;
    return {
      name: cluster.name,
      store: storeOf(cluster),
      isOwn,
      hasProcesses,
      failoverMs: failoverMsOf(cluster),
      hasSuccessor: this.#hasSuccessor,
      rate: this.#options.rate(),
      lost: this.#options.lost(),
      leader: this.#leader,
      network: this.#network,
      nodes,
    };
  }

  /** True if a node may still take over by itself. */
  get #hasSuccessor(): boolean {
    if (this.#leader !== null) return false;
    const recent = [...this.#answers.values()].filter(({ answeredMs }) => nowMs() - answeredMs < TIMEOUT_MS);
    return recent.some(({ failover }) => failover) && explainMissingFailover(recent) === null;
  }

  /** Another cluster of the same name has another token. */
  async #useAccess(cluster: Cluster): Promise<void> {
    const { token } = cluster;
    if (token === this.#token) return;
    await this.#client.close();
    this.#token = token;
    this.#client = new KvClient({ ...accessTo(cluster), timeoutMs: CALL_MS });
    this.#answers.clear();
    this.#dumps.clear();
    this.#network = null;
    this.#candidacies = null;
  }

  async #ask(nodes: readonly InspectedNode[]): Promise<void> {
    const ask = async ({ id, url }: InspectedNode): Promise<void> => {
      const status = await this.#client.status(url).catch(() => null);
      if (status?.node === id) this.#answers.set(id, { ...status, answeredMs: nowMs() });
    };
    await Promise.all(nodes.map(ask));
  }

  /** A follower that gets all records is well, so only the others are asked. */
  async #askFailures(running: readonly InspectedNode[]): Promise<void> {
    const streaming = this.#leader?.replicas.filter(({ link }) => link === 'stream').map(({ node }) => node) ?? [];
    const asked = running.filter(({ id }) => id !== this.#leader?.node && !streaming.includes(id));
    this.#failed = new Set((await failuresOf(this.#client, asked)).keys());
  }

  #openLeader(running: readonly InspectedNode[]): NodeAnswer | null {
    const recent = running.flatMap(({ id }) => this.#answers.get(id) ?? []).filter(({ answeredMs }) => nowMs() - answeredMs < TIMEOUT_MS);
    const leader = leaderOf(recent);
    return leader?.phase === 'open' ? leader : null;
  }

  /** Reads the checksums of all data, but not while writes are on their way: then they differ anyway. */
  async #compare(running: readonly InspectedNode[]): Promise<void> {
    this.#dumps.clear();
    if (this.#leader === null || this.#leader.replicas.some((replica) => replica.is_up && replica.lag_records !== 0)) return;
    const read = async ({ id, url }: InspectedNode): Promise<void> => {
      const header = await this.#client.dumpHeader(url).catch(() => null);
      if (header !== null) this.#dumps.set(id, header);
    };
    await Promise.all(running.map(read));
  }

  /** Different checksums say something only of nodes that have got the same writes. */
  #isEqual(id: string): boolean | null {
    const [own, leaders] = [this.#dumps.get(id), this.#dumps.get(this.#leader?.node ?? '')];
    if (own === undefined || leaders === undefined) return null;
    if (own.digest === leaders.digest) return true;
    return own.head === leaders.head && own.watermark === leaders.watermark ? false : null;
  }

  /**
   * Asks each node whether it could lead, now and then and when other nodes answer than before. Runs in the background, because a
   * node needs seconds to find out if a follower is silent.
   */
  #askCandidates(running: readonly InspectedNode[]): void {
    const of = running.map(({ id }) => id).join(' ');
    const known = this.#candidacies?.of === of ? this.#candidacies : null;
    if (known !== null && nowMs() < known.againMs) return;
    const candidacies: Candidacies = { of, found: known?.found ?? new Map(), againMs: Number.POSITIVE_INFINITY };
    this.#candidacies = candidacies;
    const ask = async ({ id, url }: InspectedNode): Promise<void> => {
      candidacies.found.set(id, await candidacyOf(this.#client, url, CANDIDACY_MS));
    };
    void Promise.all(running.map(ask)).then(() => {
      candidacies.againMs = nowMs() + CANDIDACY_AGAIN_MS;
    });
  }
}

/** Returns the followers from which the leader has an answer to its last request. */
function reachedBy(leader: NodeStatus | null): readonly string[] {
  return leader?.replicas.filter(({ is_up }) => is_up).map(({ node }) => node) ?? [];
}
