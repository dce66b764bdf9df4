/**
 * Causes and undoes faults in a running cluster, for scenarios and chaos. Each action returns when it has taken effect, with what
 * was observed. Nodes that come back and new leaders get the settings in force (kept-settings.ts).
 */

import { traitsOf } from '../../databases/traits.ts';
import { retryUntilSuccess, sleep, until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import type { StoreName } from '../../store/api/store.ts';
import type { Access } from '../../store/client/handshake-agent.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { setMeasuredQuorum, settingsInForce } from '../admin/change-settings.ts';
import { DesiredSettings } from '../admin/desired-settings.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import { failoverMsOf } from '../inspect/cluster-ref.ts';
import { askNodes, certainLeader, findLeader, leaderOf, newestOf } from '../inspect/find-leader.ts';
import { restart, type WaitOptions } from '../lifecycle/up-down-restart.ts';
import { type Action, describeAction, type NetworkChange } from '../model/action.ts';
import { cutChangeOf, linkChanges, type Pair, pairsOf, type Settings, selectedBy } from '../spec/runtime-settings.ts';
import { idsOf } from '../spec/selector.ts';
import { loadState, type NodeAddress } from '../state/state-file.ts';
import { DroppedMessages } from './dropped-messages.ts';
import { heal } from './partitions.ts';
import { type FaultOutcome, pause as freeze, kill, resume } from './process-faults.ts';

export interface InjectedCluster extends Pick<WaitOptions, 'entry' | 'waitTimeoutMs'> {
  readonly name: string;
  readonly access: Access;
  readonly nodes: readonly NodeAddress[];
  /** Who leads, as far as is known here; a promotion changes it. */
  leader: NodeAddress;
  /** True for a cluster elsewhere, some of whose nodes may not be reached from here. */
  readonly isRemote?: boolean | undefined;
  /** The store of the cluster. It is undefined if these are kvctl's own nodes. */
  readonly store?: StoreName | undefined;
}

export interface Performed {
  /** What became of it, for people. */
  readonly detail: string;
  /** Ids of the nodes that it was done to. */
  readonly nodes: readonly string[];
  /** The links that it cut or healed. */
  readonly pairs: readonly Pair[];
  /** Whether an effect was seen. That of a cut link shows when it is healed, by the messages that were dropped. */
  readonly isSeen: boolean;
}

/** How long a node may take to answer an admin call: a leader that is frozen must not hold up everything else. */
const CALL_MS = 4_000;
const QUORUM_MS = 10_000;
/** How long a store may take to fail once it was told to: it does so at its next write. */
const STORAGE_MS = 2_000;
/** How long restarted nodes may take to follow, and how long a leader may take to be found. */
const STREAMING_MS = 30_000;
const PROMOTE_MS = 3_000;
/** After this time a node that does not follow the primary of PostgreSQL gets another copy of its data. */
const COPY_MS = 10_000;
const POLL_MS = 20;
/** How often every node is asked whether it leads now, while that may change. */
const WATCH_MS = 50;

export class FaultInjector {
  readonly #cluster: InjectedCluster;
  readonly #client: KvClient;
  readonly #signal: AbortSignal;
  readonly #dropped: DroppedMessages;
  readonly #settings: DesiredSettings;
  /** Nodes that are dead, frozen, or have a store that failed. */
  readonly #unavailable = new Map<string, 'killed' | 'paused' | 'broken'>();
  /** Nodes of PostgreSQL that have writes which the new primary lacks, as an old primary may. They follow only with a copy of its data. */
  readonly #leftBehind = new Set<string>();
  /** The node that was last to be promoted here, until it or another one is seen to lead. */
  #promoted: string | null = null;

  /** Asks the leader for its quorum and its network, which stay in force until an action changes them. */
  static async begin(cluster: InjectedCluster, signal: AbortSignal): Promise<FaultInjector> {
    const client = new KvClient({ ...cluster.access, timeoutMs: CALL_MS });
    return new FaultInjector(cluster, client, signal, await settingsInForce(cluster, client));
  }

  private constructor(cluster: InjectedCluster, client: KvClient, signal: AbortSignal, settings: Settings) {
    this.#cluster = cluster;
    this.#client = client;
    this.#dropped = new DroppedMessages(client);
    this.#signal = signal;
    this.#settings = new DesiredSettings(cluster, client, settings);
  }

  /** The nodes that are dead, frozen, or have a store that failed. */
  get unavailable(): ReadonlySet<string> {
    return new Set(this.#unavailable.keys());
  }

  /** True for a node that is dead, frozen, or has a store that failed, and for one that a promotion ended. */
  isUnavailable(id: string): boolean {
    return this.#unavailable.has(id) || this.#leftBehind.has(id);
  }

  /** The nodes that follow a promoted one only after a restart, but for those that a fault still holds. */
  get leftBehind(): readonly string[] {
    const { leader } = this.#cluster;
    return [...this.#leftBehind].filter((id) => !this.#unavailable.has(id) && !this.#settings.isCut(leader.id, id));
  }

  /** The quorum that is to be in force. */
  get quorum(): number {
    return this.#settings.quorum;
  }

  get isDiskSlow(): boolean {
    return this.#settings.isDiskSlow;
  }

  async close(): Promise<void> {
    await this.#client.close();
  }

  /**
   * Detects new leaders until aborted, after promotions and failovers. Calls `onChange`, and sends the settings to the node. A
   * paused node does not delay the others.
   */
  watchLeader(signal: AbortSignal, onChange: (leader: NodeAddress, isByItself: boolean) => void | Promise<void>, everyMs = WATCH_MS): void {
    const { nodes } = this.#cluster;
    let { leader } = this.#cluster;
    /** What each node said last. */
    const said = new Map<string, NodeStatus>();
    const watch = async ({ id, url }: NodeAddress) => {
      while (!signal.aborted) {
        const status = await this.#client.status(url).catch(() => null);
        said.delete(id);
        if (status !== null) said.set(id, status);
        const found = certainLeader([...said.values()], this.#cluster.isRemote);
        const next = nodes.find((node) => node.id === found?.node);
        if (next !== undefined && next.id !== leader.id && !signal.aborted) {
          const isByItself = this.#promoted !== next.id;
          this.#promoted = null;
          leader = next;
          this.#cluster.leader = next;
          await onChange(next, isByItself);
          await this.#settings.tellLeader();
        }
        await sleep(everyMs, signal);
      }
    };
    for (const node of nodes) void watch(node);
  }

  /**
   * Another node may have taken over by itself. Then it is the leader from now on, and is told what was set.
   * @param withinMs how long to wait for a leader if there is none
   */
  async noticeLeader(withinMs = 0): Promise<void> {
    const { nodes, isRemote } = this.#cluster;
    const look = async () => {
      const { leader } = await findLeader(this.#reached(nodes), { timeoutMs: CALL_MS, isRemote });
      return leader?.phase === 'open' ? (nodes.find(({ id }) => id === leader.node) ?? null) : null;
    };
    const next = await until(look, { withinMs, everyMs: POLL_MS, signal: this.#signal });
    if (next === null || next.id === this.#cluster.leader.id) return;
    this.#cluster.leader = next;
    await this.#settings.tellLeader();
  }

  /** Throws `usage` for a selector that means no node, and what the cluster throws. */
  async perform(action: Action): Promise<Performed> {
    const done = (detail: string, nodes: readonly string[], isSeen = true): Performed => ({ detail, nodes, pairs: [], isSeen });
    switch (action.kind) {
      case 'quorum': {
        const previous = await this.setQuorum(action.quorum);
        const isSame = previous === action.quorum;
        const detail = isSame ? `quorum ${previous}, as before` : `quorum ${previous} → ${action.quorum}`;
        return done(detail, [], !isSame && (await this.shows(action)));
      }
      case 'network':
        await this.setNetwork(action.change);
        return done(describeAction(action), idsOf(this.#cluster, action.change.nodes), await this.shows(action));
      case 'kill':
      case 'pause':
      case 'resume':
        return this.#signalNodes(action.kind, this.#named(action.nodes));
      case 'restart': {
        const nodes = this.#named(action.nodes);
        const beganMs = performance.now();
        await this.#restart(nodes);
        return done(`${nodes.join(', ')} ready again after ${Math.round(performance.now() - beganMs)} ms`, nodes);
      }
      case 'promote': {
        const [node] = this.#addresses(this.#named(action.nodes));
        const leads = node === undefined ? null : await this.#promote(node, action.isAlone ?? false);
        return done(leads ?? `${action.nodes} was refused, or led already`, this.#named(action.nodes), leads !== null);
      }
      case 'partition':
      case 'one-way':
      case 'heal':
        return this.#changeLinks(action);
      case 'disk': {
        const nodes = this.#named(action.nodes);
        const failures = await Promise.all(this.#addresses(nodes).map((node) => this.#failDisk(node, action.failure)));
        const seen = failures.filter((failure) => failure !== null);
        return done(seen.join(', ') || 'no store failed, because nothing was written', nodes, seen.length > 0);
      }
      case 'clock':
      case 'slow-disk':
      case 'mend-disk': {
        const nodes = this.#named(action.nodes);
        this.#settings.note(action);
        await Promise.all(this.#reached(this.#addresses(nodes)).map((node) => this.#settings.tellCondition(node)));
        return done(describeAction(action), nodes, await this.shows(action));
      }
    }
  }

  /** True if the nodes say that they do what this action told them. One that is away, or was told nothing by it, does not. */
  async shows(action: Action): Promise<boolean> {
    const named = 'nodes' in action ? this.#named(action.nodes) : [];
    const ids = action.kind === 'network' ? this.#meant(action.change.nodes) : named;
    // The leader knows of quorum and network, each node of itself.
    const asked = action.kind === 'network' || action.kind === 'quorum' ? [this.#cluster.leader.id] : ids;
    if (asked.some((id) => this.#isSilent(id))) return false;
    return this.#settings.isInForce(action, this.#addresses(ids)).catch(() => false);
  }

  /** Returns the quorum before, once writes need the new one. */
  async setQuorum(quorum: number): Promise<number> {
    const { access, leader } = this.#cluster;
    this.#settings.note({ kind: 'quorum', quorum });
    // A majority of the nodes has to record a lower one. After some seconds the leader itself reports why that has not happened,
    // and which nodes are missing.
    return setMeasuredQuorum(new KvClient({ ...access, timeoutMs: QUORUM_MS }), leader.url, quorum);
  }

  async setNetwork(change: NetworkChange): Promise<void> {
    this.#settings.note({ kind: 'network', change });
    const { leader } = this.#cluster;
    const selected = selectedBy(change, (selector) => idsOf(this.#cluster, selector));
    const { [leader.id]: _, ...nodes } = linkChanges(change, selected);
    await this.#client.setNetwork(leader.url, { nodes });
  }

  /**
   * After any combination of faults: all nodes run and reach each other, clocks and disks are normal, one node leads with the
   * quorum and the network that were set last, and all others follow it. Throws `node_failed` for a node that ended by itself.
   */
  async mendAll(): Promise<void> {
    const { name, nodes } = this.#cluster;
    const dead = (await observeNodes(loadState(name))).find(({ state }) => state !== 'running');
    if (dead !== undefined) throw endedByItself(dead.node.id);
    await heal(loadState(name), []);
    this.#settings.noteMended();
    await this.#findLeader();
    for (const node of this.#reached(nodes)) await this.#settings.tellCondition(node);
    await this.#settings.tellLeader();
    await this.setQuorum(this.quorum);
    const others = nodes.map(({ id }) => id).filter((id) => id !== this.#cluster.leader.id);
    const missing = `expected ${others.join(', ')} to follow once everything was healed: the log of the leader tells why not`;
    // A comparison of the replicas that follows would not wait for a link that is still in its backoff.
    await this.#untilFollowing(others, new KvctlError('not_ready', missing));
  }

  async #signalNodes(kind: 'kill' | 'pause' | 'resume', ids: readonly string[]): Promise<Performed> {
    const { name } = this.#cluster;
    const options = { signal: this.#signal };
    if (kind !== 'resume') for (const id of ids) if (!this.#unavailable.has(id)) this.#unavailable.set(id, 'paused');
    const outcomes = await (kind === 'kill'
      ? kill(name, ids, 'SIGKILL', options)
      : (kind === 'pause' ? freeze : resume)(name, ids, { ...options, leavesStopped: true }));
    const dead = outcomes.find(({ node, before }) => before === 'stopped' && this.#unavailable.get(node) !== 'killed');
    if (dead !== undefined) throw endedByItself(dead.node);
    if (kind === 'kill') for (const id of ids) this.#unavailable.set(id, 'killed');
    if (kind === 'resume') await this.#welcome(outcomes.flatMap(({ node, after }) => (after === 'running' ? [node] : [])));
    return {
      detail: outcomes.map(describeOutcome).join(', '),
      nodes: ids,
      pairs: [],
      isSeen: outcomes.some(({ before, after }) => before !== after),
    };
  }

  async #restart(ids: readonly string[]): Promise<void> {
    const { name, entry, waitTimeoutMs } = this.#cluster;
    for (const id of ids) this.#unavailable.set(id, 'killed');
    try {
      if (traitsOf(this.#cluster.store ?? 'sqlite').copiesOldLeader) await this.#restartWithCopy(ids);
      else await restart(name, ids, { force: true, signal: this.#signal, entry, waitTimeoutMs });
    } catch (error) {
      if (!(error instanceof KvctlError) || error.code !== 'not_ready') throw error;
      // Another node leads or is about to, and this one follows it. Or the leader was killed during the waiting: then these nodes
      // run, and are of use once it is back.
      if (ids.includes(this.#cluster.leader.id)) await this.#findLeader();
      await this.#untilFollowing(ids, error);
    }
    await this.#welcome(ids);
  }

  /** The primary may die or be replaced while its data are copied. Then the next attempt takes those of the next one. */
  async #restartWithCopy(ids: readonly string[]): Promise<void> {
    const { name, waitTimeoutMs = STREAMING_MS } = this.#cluster;
    const pollOptions = { withinMs: waitTimeoutMs, everyMs: POLL_MS, signal: this.#signal };
    const hasPrimary = () => ids.includes(this.#cluster.leader.id) || !this.#unavailable.has(this.#cluster.leader.id);
    const copy = async () => {
      await until(hasPrimary, pollOptions);
      await restart(name, ids, { force: true, signal: this.#signal, waitTimeoutMs: COPY_MS });
    };
    await retryUntilSuccess(copy, pollOptions);
    for (const id of ids) this.#leftBehind.delete(id);
  }

  /** Nodes that run again are told what they have forgotten, or missed. */
  async #welcome(ids: readonly string[]): Promise<void> {
    for (const id of ids) this.#unavailable.delete(id);
    const nodes = this.#addresses(ids);
    await this.#settings.tellCuts(nodes);
    for (const node of nodes) await this.#settings.tellCondition(node).catch(() => undefined);
    if (ids.includes(this.#cluster.leader.id)) await this.#settings.tellLeader();
  }

  async #changeLinks(action: Extract<Action, { readonly groups: unknown }>): Promise<Performed> {
    const ids = this.#cluster.nodes.map(({ id }) => id);
    const groups = action.groups.map((group) => idsOf(this.#cluster, group));
    const pairs = pairsOf(ids, groups);
    if (pairs.length === 0 && action.kind !== 'heal') {
      throw new KvctlError('usage', `expected nodes on both sides of the cut, got ${action.groups.join(' | ')}`);
    }
    const present = this.#reached(this.#addresses(pairs.flat()));
    const dropped = await this.#dropped.count(cutChangeOf(action.kind), pairs, present);
    this.#settings.note(action);
    await this.#settings.tellCuts(present);
    const detail = `${describeAction(action)}${dropped === 0 ? '' : `: ${dropped} messages were dropped until then`}`;
    // Of a group that is cut from all others only its own names are of interest.
    return { detail, nodes: groups.length === 1 ? (groups[0] ?? []) : [...new Set(pairs.flat())], pairs, isSeen: dropped > 0 };
  }

  /** Returns what the node says of its store once that has failed; null if it did not in time. */
  async #failDisk({ id, url }: NodeAddress, failure: 'fail-write' | 'fail-fsync'): Promise<string | null> {
    await this.#client.setFaults(url, { disk: failure });
    this.#unavailable.set(id, 'broken');
    const failureOf = async () => {
      const error = await this.#client.health(url).catch((thrown: unknown) => thrown);
      if (!(error instanceof KvctlError) || error.code !== 'storage_failed') return null;
      return `${id} is unhealthy: ${/got "(.*?)"/.exec(error.message)?.[1] ?? error.message}`;
    };
    return until(failureOf, { withinMs: STORAGE_MS, everyMs: POLL_MS, signal: this.#signal });
  }

  /** Returns who leads now; null if the promotion was refused, which changes nothing, or if the node led already. */
  async #promote(node: NodeAddress, isAlone: boolean): Promise<string | null> {
    const before = this.#cluster.leader.id;
    this.#promoted = node.id;
    const alone = isAlone ? ({ force: true, gather: 'none' } as const) : {};
    const isCopied = traitsOf(this.#cluster.store ?? 'sqlite').copiesOldLeader && node.id !== before;
    if (isCopied) this.#leftBehind.add(before);
    try {
      const { epoch, responders, missing } = await this.#client.promote(node.url, { timeout_ms: PROMOTE_MS, ...alone });
      this.#cluster.leader = node;
      if (isCopied) for (const id of missing) this.#leftBehind.add(id);
      await this.#settings.tellLeader();
      return node.id === before ? null : `${node.id} leads epoch ${epoch} (${responders.length} of ${this.#cluster.nodes.length} promised)`;
    } catch (error) {
      if (!(error instanceof KvctlError)) throw error;
      if (error.code === 'not_lossless') return null;
      // It is unknown whether it took place, and nodes may have promised a new epoch: a leader is needed before anything else is done.
      const epoch = await this.#findLeader();
      await this.#settings.tellLeader();
      return this.#cluster.leader.id === before ? null : `${this.#cluster.leader.id} leads epoch ${epoch}`;
    } finally {
      this.#leftBehind.delete(this.#cluster.leader.id);
    }
  }

  /**
   * Waits until a node leads. Unless nodes take over by themselves, it promotes one after the other until then. Returns the
   * leader's epoch.
   */
  async #findLeader(): Promise<number> {
    const { name, nodes } = this.#cluster;
    const hasFailover = failoverMsOf(loadState(name)) > 0;
    let turn = 0;
    const findOrPromote = async () => {
      this.#signal.throwIfAborted();
      const answers = await askNodes(this.#reached(nodes), { timeoutMs: CALL_MS });
      const found = leaderOf(answers);
      const leader = nodes.find(({ id }) => id === found?.node);
      // If another node already knows a newer epoch, this leader will be replaced soon, so keep waiting.
      if (leader !== undefined && found?.phase === 'open' && found.epoch === newestOf(answers)?.epoch) {
        this.#cluster.leader = leader;
        return found.epoch;
      }
      if (hasFailover) return null;
      const next = nodes[turn++ % nodes.length];
      if (next !== undefined && answers.some(({ node }) => node === next.id))
        await this.#client.promote(next.url, { timeout_ms: PROMOTE_MS }).catch(() => undefined);
      return null;
    };
    const epoch = await until(findOrPromote, { withinMs: STREAMING_MS, everyMs: POLL_MS, signal: this.#signal });
    if (epoch !== null) return epoch;
    throw new KvctlError(
      'not_ready',
      `expected some node to lead within ${STREAMING_MS / 1000} s, but none does: the logs of the nodes tell why`,
    );
  }

  /** Throws `late` if they do not follow in time. */
  async #untilFollowing(ids: readonly string[], late: KvctlError): Promise<void> {
    const observed = await observeNodes(loadState(this.#cluster.name));
    if (observed.some(({ node, state }) => ids.includes(node.id) && state === 'stopped')) throw late;
    const areFollowing = async () => {
      // Another node may lead by now.
      const { leader } = this.#cluster;
      const replicas = (await this.#client.replicaStatus(leader.url).catch(() => null))?.replicas ?? [];
      const isFollowing = (id: string) => replicas.some((replica) => replica.node === id && replica.link === 'stream' && replica.is_up);
      return ids.every((id) => id === leader.id || isFollowing(id));
    };
    const pollOptions = { withinMs: this.#cluster.waitTimeoutMs ?? STREAMING_MS, everyMs: POLL_MS, signal: this.#signal };
    if ((await until(areFollowing, pollOptions)) === null) throw late;
  }

  /** The leader is a follower as soon as another one does. */
  #meant(selector: string): string[] {
    return selector === 'followers' ? this.#cluster.nodes.map(({ id }) => id) : idsOf(this.#cluster, selector);
  }

  #isSilent(id: string): boolean {
    const state = this.#unavailable.get(id);
    return state === 'killed' || state === 'paused';
  }

  /** Returns those of the nodes that can be told something. The others are told when they are back. */
  #reached(nodes: readonly NodeAddress[]): NodeAddress[] {
    return nodes.filter(({ id }) => !this.#isSilent(id));
  }

  /** Throws `usage` if no node matches the selector. */
  #named(selector: string): string[] {
    const ids = idsOf(this.#cluster, selector);
    if (ids.length > 0) return ids;
    throw new KvctlError('usage', `expected at least one node, got ${JSON.stringify(selector)}, which matches no node`);
  }

  #addresses(ids: readonly string[]): NodeAddress[] {
    return this.#cluster.nodes.filter(({ id }) => ids.includes(id));
  }
}

function describeOutcome({ node, before, after }: FaultOutcome): string {
  return before === after ? `${node} was ${after} already` : `${node} ${before} → ${after}`;
}

function endedByItself(id: string): KvctlError {
  return new KvctlError('node_failed', `expected ${id} to run, but it had ended by itself: its log tells why`, { node: id });
}
