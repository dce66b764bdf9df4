/**
 * Injects and undoes faults in a running cluster, for scenarios and chaos. Each call returns when its action has taken effect, with
 * what was observed. A node that returns gets the desired settings, which it has lost or missed.
 *
 * The *desired settings* are the quorum, the network and the faults that the experiment has asked for so far (admin/desired-settings.ts).
 */

import { awakeNow } from '../../io/suspension.ts';
import { retryUntilSuccess, until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { majorityOf } from '../../lib/majority.ts';
import type { Advice } from '../../lib/next-step.ts';
import { count, list } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import { MAX_PROMOTION_MS, type PromoteRequest } from '../../store/api/api.ts';
import { isStreaming } from '../../store/api/lag.ts';
import type { KvClient } from '../../store/client/kv-client.ts';
import { catchUpLimitMs } from '../../traits/database-settings.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { ControlledCluster } from '../admin/controlled-cluster.ts';
import type { DesiredSettings } from '../admin/desired-settings.ts';
import { type LeaderTracker, PROMOTION_TIMEOUT_MS } from '../admin/leader-tracker.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import { mayElectLeader, refineNextSteps } from '../inspect/advice.ts';
import { failoverMsOf } from '../inspect/cluster-ref.ts';
import { notRunningError } from '../inspect/liveness.ts';
import { DEFAULT_WAIT_MS } from '../lifecycle/options.ts';
import { type RestartOptions, restart } from '../lifecycle/restart.ts';
import { type Action, describeAction } from '../model/action.ts';
import { stateName } from '../model/diagnosis.ts';
import { cutChangeOf, type NodePair, pairsOf } from '../spec/runtime-settings.ts';
import { idsOf } from '../spec/selector.ts';
import type { NodeAddress } from '../state/cluster-state.ts';
import { idsIn } from '../state/observe.ts';
import { loadState } from '../state/state-file.ts';
import { DroppedMessages } from './dropped-messages.ts';
import { continueProcesses, type FaultOutcome, kill, pause } from './process-faults.ts';

/** Every action except a change of the quorum or the network. */
export type FaultAction = Exclude<Action, { readonly kind: 'quorum' | 'network' }>;

/** An action that cuts or heals the links between groups of nodes. */
type LinkAction = Extract<Action, { readonly groups: unknown }>;

export interface ActionResult {
  /** What happened, for people. */
  readonly detail: string;
  /** Ids of the affected nodes. */
  readonly nodes: readonly string[];
  /** The links that were cut or healed. */
  readonly pairs: readonly NodePair[];
  /** True if an effect was observed. For a partition, that is the count of dropped messages when it is healed. */
  readonly isObserved: boolean;
  /** The old primary of a database, if a promotion has stopped it. */
  readonly stoppedPrimary?: string;
  /** The followers from which a new leader has first taken writes; absent if there are none. */
  readonly gatheredFrom?: readonly string[];
  /** Why a promotion was refused. */
  readonly refusal?: KvctlError;
}

type StartOutcome = 'ready again' | 'started without a leader';

interface PromotionAttempt extends Pick<ActionResult, 'refusal' | 'gatheredFrom'> {
  /** Names the new leader. Absent if the leader is the same as before. */
  readonly sentence?: string;
}

interface InjectorParts {
  readonly cluster: ControlledCluster;
  readonly client: KvClient;
  readonly settings: DesiredSettings;
  readonly leadership: LeaderTracker;
  readonly signal: AbortSignal;
}

/** A disk fault takes effect at the node's next write. Wait this long for that. */
const DISK_FAILURE_TIMEOUT_MS: Ms = 2_000;
/** How long restarted nodes may take to receive the leader's stream. */
const REJOIN_TIMEOUT_MS: Ms = 30_000;
/** A standby of PostgreSQL that does not follow within this time gets a new base backup. */
const RESEED_TIMEOUT_MS: Ms = 10_000;
const POLL_MS: Ms = 20;

export class FaultInjector {
  readonly #cluster: ControlledCluster;
  readonly #client: KvClient;
  readonly #settings: DesiredSettings;
  readonly #leadership: LeaderTracker;
  readonly #signal: AbortSignal;
  readonly #dropped: DroppedMessages;
  /** The nodes that do not respond, by id. A `signalled` node is paused, or is about to be paused or killed. */
  readonly #unresponsive = new Map<string, 'killed' | 'signalled'>();
  /** The nodes whose disk has failed. They respond, but store nothing until they are restarted. */
  readonly #failedDisks = new Set<string>();
  /**
   * Nodes of PostgreSQL that may have writes which the new primary lacks: the old primary, and standbys that missed the promotion.
   * They follow only after a restart with a new base backup.
   */
  readonly #diverged = new Set<string>();
  /** True after a restart that a partition has left without a leader. The `heal` that gives it a majority completes that restart. */
  #isLeaderAwaitingHeal = false;

  constructor({ cluster, client, settings, leadership, signal }: InjectorParts) {
    this.#cluster = cluster;
    this.#client = client;
    this.#settings = settings;
    this.#leadership = leadership;
    this.#signal = signal;
    this.#dropped = new DroppedMessages(client);
  }

  /** The nodes that are killed or paused, or whose disk has failed. */
  get unavailable(): ReadonlySet<string> {
    return new Set([...this.#unresponsive.keys(), ...this.#failedDisks]);
  }

  /** The nodes that cannot catch up by themselves: those in `unavailable`, and those that have diverged from the primary. */
  get unableToFollow(): ReadonlySet<string> {
    return new Set([...this.unavailable, ...this.#diverged]);
  }

  /** Returns true for a node in `unableToFollow`. */
  cannotFollow(id: string): boolean {
    return this.unableToFollow.has(id);
  }

  isPaused(id: string): boolean {
    return this.#unresponsive.get(id) === 'signalled';
  }

  /** The diverged nodes that can be restarted now, because no other fault affects them. */
  get restartableDiverged(): readonly string[] {
    const { leader } = this.#cluster;
    return [...this.#diverged].filter((id) => !this.unavailable.has(id) && !this.#settings.isCut(leader.id, id));
  }

  /** Returns those of the nodes that are neither killed nor paused. */
  responsive(nodes: readonly NodeAddress[]): NodeAddress[] {
    return nodes.filter(({ id }) => !this.#unresponsive.has(id));
  }

  /** Throws `usage` for a selector that matches no node, and what the cluster throws. */
  async inject(action: FaultAction): Promise<ActionResult> {
    if (isLinkAction(action)) return this.#changeLinks(action);
    const nodes = this.#select(action.nodes);
    const result = (detail: string, isObserved: boolean): ActionResult => ({ detail, nodes, pairs: [], isObserved });
    switch (action.kind) {
      case 'kill':
      case 'pause':
      case 'resume': {
        const outcomes = await this.#sendSignal(action.kind, nodes);
        const hasChanged = outcomes.some(({ before, after }) => before !== after);
        return result(outcomes.map(describeOutcome).join(', '), hasChanged);
      }
      case 'restart': {
        const beganMs = awakeNow();
        const previous = this.#cluster.leader.id;
        const outcome = await this.#restart(nodes, action.mayLackLeader ?? false);
        const ready = `${nodes.join(', ')} ${outcome} after ${Math.round(awakeNow() - beganMs)} ms`;
        return result([ready, ...this.#leadership.describeChange(previous)].join('; '), true);
      }
      case 'promote':
        return this.#injectPromotion(action, nodes);
      case 'disk': {
        const reports = await Promise.all(this.#addresses(nodes).map((node) => this.#failDisk(node, action.failure)));
        const failures = reports.filter((report) => report !== null);
        return result(failures.join(', ') || 'no store failed, because nothing was written', failures.length > 0);
      }
      case 'clock':
      case 'slow-disk':
      case 'mend-disk':
        this.#settings.record(action);
        await Promise.all(this.responsive(this.#addresses(nodes)).map((node) => this.#settings.sendFaults(node)));
        return result(describeAction(action), await this.isInForce(action));
    }
  }

  async #injectPromotion(action: Extract<Action, { kind: 'promote' }>, nodes: readonly string[]): Promise<ActionResult> {
    const [candidate] = this.#addresses(nodes);
    const previous = this.#cluster.leader.id;
    const { sentence, ...outcome }: PromotionAttempt = candidate === undefined ? {} : await this.#promote(candidate, action);
    const hasNewLeader = sentence !== undefined;
    const detail = sentence ?? `${action.nodes} was refused, or led already`;
    let result: ActionResult = { detail, nodes, pairs: [], isObserved: hasNewLeader, ...outcome };
    if (hasNewLeader && (await this.#wasStoppedByPromotion(previous)))
      result = { ...result, detail: `${sentence}; ${previous} was stopped`, stoppedPrimary: previous };
    return result;
  }

  /** Returns the refusal of a promotion as `kvctl promote` reports it, with the next steps that fit the present faults. */
  async explainRefusal(id: string, refusal: KvctlError): Promise<Advice> {
    const state = loadState(this.#cluster.name);
    const observed = await observeNodes(state);
    const candidate = observed.filter(({ node }) => node.id === id);
    return notRunningError(state.name, candidate, observed) ?? refineNextSteps(refusal, state);
  }

  /** Returns true if each node of the action responds and reports the fault of its clock or disk. */
  async isInForce(action: FaultAction): Promise<boolean> {
    const nodes = 'nodes' in action ? this.#addresses(this.#select(action.nodes)) : [];
    if (this.responsive(nodes).length < nodes.length) return false;
    return this.#settings.isInForce(action, nodes).catch(() => false);
  }

  /**
   * Undoes all partitions and the faults of clocks and disks. Returns when one node leads with the desired quorum and network, and all
   * others follow it. The caller has restarted and resumed the nodes. Throws `node_failed` for a node that has crashed.
   */
  async recoverAll(): Promise<void> {
    const { name, nodes } = this.#cluster;
    const crashed = (await observeNodes(loadState(name))).find(({ state }) => state !== 'running');
    if (crashed !== undefined) throw crashError(crashed.node.id);
    this.#settings.clearFaults();
    await this.#settings.sendNetwork(nodes.map(({ id }) => id));
    await this.#leadership.ensureLeader();
    for (const node of this.responsive(nodes)) await this.#settings.sendFaults(node);
    await this.#settings.setQuorum(this.#settings.quorum);
    const followers = nodes.map(({ id }) => id).filter((id) => id !== this.#cluster.leader.id);
    if (await this.#waitUntilFollowing(followers)) return;
    const message = `not all of ${followers.join(', ')} follow the leader after the last fault: see the log of the leader`;
    throw new KvctlError('not_ready', message);
  }

  async #sendSignal(kind: 'kill' | 'pause' | 'resume', ids: readonly string[]): Promise<readonly FaultOutcome[]> {
    const { name, engines } = this.#cluster;
    const options = { engines, signal: this.#signal };
    // The nodes count as unresponsive before the signal is sent, so that no concurrent action waits for them.
    const newlySignalled = kind === 'resume' ? [] : ids.filter((id) => !this.#unresponsive.has(id));
    for (const id of newlySignalled) this.#unresponsive.set(id, 'signalled');
    let outcomes: readonly FaultOutcome[];
    if (kind === 'kill') outcomes = await kill(name, ids, 'SIGKILL', options);
    else if (kind === 'pause') outcomes = await pause(name, ids, { ...options, skipsStopped: true });
    else outcomes = await continueProcesses(name, ids, { ...options, skipsStopped: true });
    // A node that was already stopped, although no action has killed it, has ended by itself.
    const crashed = outcomes.find(({ node, before }) => before === 'stopped' && this.#unresponsive.get(node) !== 'killed');
    if (crashed !== undefined) throw crashError(crashed.node);
    if (kind === 'kill') for (const id of ids) this.#unresponsive.set(id, 'killed');
    if (kind === 'resume') await this.#reapplySettings(outcomes.filter(({ after }) => after === 'running').map(({ node }) => node));
    return outcomes;
  }

  async #restart(ids: readonly string[], mayLackLeader: boolean): Promise<StartOutcome> {
    for (const id of ids) this.#unresponsive.set(id, 'killed');
    if (ids.includes(this.#cluster.leader.id)) this.#isLeaderAwaitingHeal = false;
    const waiting = new AbortController();
    const forwarding = this.#forwardNetworkChanges(this.#addresses(ids), waiting.signal);
    let outcome: StartOutcome;
    try {
      outcome = await this.#startAndWait(ids, mayLackLeader);
    } finally {
      waiting.abort();
      await forwarding;
    }
    for (const id of ids) this.#failedDisks.delete(id);
    await this.#reapplySettings(ids);
    return outcome;
  }

  async #startAndWait(ids: readonly string[], mayLackLeader: boolean): Promise<StartOutcome> {
    // `entry` is the program that the nodes run instead of kvctl's own node, if any. The servers of a database do not use it.
    const { store, entry, waitTimeoutMs, leader } = this.#cluster;
    const staysAway = mayLackLeader && !ids.includes(leader.id) && this.unavailable.has(leader.id);
    const isLeaderless = staysAway && !this.#mayElectWith(ids);
    try {
      const mayNeedBaseBackup = traitsOf(store).copiesOldLeader && !isLeaderless;
      if (mayNeedBaseBackup) await this.#restartWithReseed(ids);
      else await this.#restartWithTable(ids, { entry, waitTimeoutMs, isLeaderless });
    } catch (error) {
      if (!(error instanceof KvctlError) || error.code !== 'not_ready' || isLeaderless) throw error;
      // The experiment has asked for the partition that leaves these nodes without a leader.
      this.#isLeaderAwaitingHeal = error.detail.is_partitioned === true;
      // Even a majority can report that it cannot elect a leader, because that could lose writes.
      if (this.#isLeaderAwaitingHeal || (staysAway && error.detail.is_leaderless === true)) return 'started without a leader';
      // The nodes run, but a concurrent fault has killed or replaced the leader. They are ready when they follow the next one.
      if (ids.includes(this.#cluster.leader.id)) await this.#leadership.ensureLeader();
      if (!(await this.#waitUntilFollowing(ids))) throw error;
    }
    return isLeaderless ? 'started without a leader' : 'ready again';
  }

  /** Returns true if the cluster elects its leaders, and has a majority for that once these nodes run. */
  #mayElectWith(ids: readonly string[]): boolean {
    const { name, nodes, store } = this.#cluster;
    const elects = traitsOf(store).successor === 'elected' || failoverMsOf(loadState(name)) > 0;
    const running = nodes.map(({ id }) => id).filter((id) => ids.includes(id) || !this.unavailable.has(id));
    const reachedBy = (id: string): number => running.filter((other) => !this.#settings.isCut(id, other)).length;
    return elects && running.some((id) => reachedBy(id) >= majorityOf(nodes.length));
  }

  async #restartWithTable(
    ids: readonly string[],
    options: Pick<RestartOptions, 'entry' | 'waitTimeoutMs' | 'isLeaderless'>,
  ): Promise<void> {
    const network = () => this.#settings.current;
    const { name, engines } = this.#cluster;
    await restart(name, ids, { ...options, engines, force: true, awaitsLaterStarts: true, signal: this.#signal, network });
  }

  /** Passes on to restarting nodes what concurrent actions change, until `signal` aborts. Their start may be waiting for a `heal`. */
  async #forwardNetworkChanges(nodes: readonly NodeAddress[], signal: AbortSignal): Promise<void> {
    let delivered = this.#settings.current;
    const forward = async (): Promise<boolean> => {
      const { current } = this.#settings;
      if (current !== delivered && (await this.#settings.sendNetworkTo(nodes))) delivered = current;
      return signal.aborted;
    };
    await until(forward, { withinMs: Number.POSITIVE_INFINITY, everyMs: POLL_MS });
  }

  /** The primary may be killed or replaced during the base backup. The next attempt then copies the next primary. */
  async #restartWithReseed(ids: readonly string[]): Promise<void> {
    const { waitTimeoutMs = REJOIN_TIMEOUT_MS } = this.#cluster;
    const pollOptions = { withinMs: waitTimeoutMs, everyMs: POLL_MS, signal: this.#signal };
    // A base backup needs an available primary, so each attempt waits for one, unless this restart starts the primary itself.
    const hasPrimary = () => ids.includes(this.#cluster.leader.id) || !this.unavailable.has(this.#cluster.leader.id);
    const attempt = async () => {
      await until(hasPrimary, pollOptions);
      await this.#restartWithTable(ids, { waitTimeoutMs: RESEED_TIMEOUT_MS });
    };
    await retryUntilSuccess(attempt, pollOptions);
    for (const id of ids) this.#diverged.delete(id);
  }

  /** Marks restarted or resumed nodes as responsive, and sends them the settings that they have lost or missed. */
  async #reapplySettings(ids: readonly string[]): Promise<void> {
    for (const id of ids) this.#unresponsive.delete(id);
    await this.#settings.sendNetwork();
    for (const node of this.#addresses(ids)) await this.#settings.sendFaults(node).catch(() => undefined);
  }

  async #changeLinks(action: LinkAction): Promise<ActionResult> {
    const ids = this.#cluster.nodes.map(({ id }) => id);
    const groups = action.groups.map((group) => idsOf(this.#cluster, group));
    const pairs = pairsOf(ids, groups);
    if (pairs.length === 0 && action.kind !== 'heal') {
      throw new KvctlError('usage', `expected nodes on both sides of the cut, got ${action.groups.join(' | ')}`);
    }
    const endpoints = this.responsive(this.#addresses(pairs.flat()));
    // For a cut, this saves the counters of the links. For a heal, it returns by how much they have grown since.
    const dropped = await this.#dropped.count(cutChangeOf(action.kind), pairs, endpoints);
    this.#settings.record(action);
    await this.#settings.sendNetwork();
    if (this.#isLeaderAwaitingHeal && this.#canLeaderReachMajority()) await this.#completeRestart();
    let detail = describeAction(action);
    if (dropped !== 0) detail += `: the partition had blocked ${count(dropped, 'message')}`;
    // If one group is cut off from the rest, only its members count as affected.
    const nodes = groups.length === 1 ? groups.flat() : [...new Set(pairs.flat())];
    return { detail, nodes, pairs, isObserved: dropped > 0 };
  }

  #canLeaderReachMajority(): boolean {
    const { leader, nodes } = this.#cluster;
    const isConnected = ({ id }: NodeAddress): boolean => !this.#settings.isCut(leader.id, id) && !this.#settings.isCut(id, leader.id);
    return this.responsive(nodes).filter(isConnected).length >= majorityOf(nodes.length);
  }

  async #completeRestart(): Promise<void> {
    this.#isLeaderAwaitingHeal = false;
    await this.#leadership.refresh(this.#cluster.waitTimeoutMs ?? REJOIN_TIMEOUT_MS);
  }

  /** Returns the node's report of its failed store; null if the store did not fail in time. */
  async #failDisk({ id, url }: NodeAddress, failure: 'fail-write' | 'fail-fsync'): Promise<string | null> {
    await this.#client.setFaults(url, { disk: failure });
    this.#failedDisks.add(id);
    const readFailure = async () => {
      const error = await this.#client.health(url).catch((thrown: unknown) => thrown);
      if (!(error instanceof KvctlError) || error.code !== 'storage_failed') return null;
      return `${id} is unhealthy: its store reports ${failure === 'fail-write' ? 'a failed write' : 'a failed fsync'}`;
    };
    return until(readFailure, { withinMs: DISK_FAILURE_TIMEOUT_MS, everyMs: POLL_MS, signal: this.#signal });
  }

  async #promote(node: NodeAddress, { isForced, isAlone }: Extract<Action, { kind: 'promote' }>): Promise<PromotionAttempt> {
    const { nodes, store } = this.#cluster;
    const previous = this.#cluster.leader.id;
    let request: PromoteRequest = { timeout_ms: this.#promotionTimeoutMs(node) };
    // With `isAlone`, the candidate leads with its own data, and gathers no writes from the other nodes.
    if (isAlone) request = { ...request, force: true, gather: 'none' };
    else if (isForced) request = { ...request, force: true };
    // `copiesOldLeader`: the old primary can follow the new one only after a new base backup.
    const mayDiverge = traitsOf(store).copiesOldLeader && node.id !== previous;
    this.#leadership.expectPromotion(node.id);
    if (mayDiverge) this.#diverged.add(previous);
    try {
      const { epoch, responders, missing, recovered_from: sources = [] } = await this.#client.promote(node.url, request);
      if (mayDiverge) for (const id of missing) this.#diverged.add(id);
      this.#leadership.setLeader(node);
      this.#isLeaderAwaitingHeal = false;
      if (node.id === previous) return {};
      // The responders of a database have not voted: they are the nodes that follow.
      const votes = traitsOf(store).successor === 'by majority' ? ` (${responders.length} of ${nodes.length} nodes agreed)` : '';
      const sentence = `${node.id} leads epoch ${epoch}${votes}`;
      const gatheredFrom = sources.filter((id) => id !== previous);
      return gatheredFrom.length === 0 ? { sentence } : { sentence: `${sentence}, with writes from ${list(gatheredFrom)}`, gatheredFrom };
    } catch (error) {
      if (!(error instanceof KvctlError)) throw error;
      // The promotion was rejected before it changed anything.
      if (error.code === 'not_lossless') return { refusal: error };
      if (traitsOf(store).successor === 'elected' && this.#settings.isCut(previous, node.id)) {
        const finding = `the partition that cuts ${node.id} off from ${previous} also cuts it off from the other followers of ${traitsOf(store).title}, so they cannot elect it`;
        return { refusal: new KvctlError('not_ready', { finding, message: finding, next: [[{ kind: 'heal', nodes: [] }]] }, {}, error) };
      }
      // Unless any node can be promoted (`successor` is `any`), a leader needs a majority. If the faults leave none, there is no leader to
      // wait for.
      if (traitsOf(store).successor !== 'any' && !(await mayElectLeader(loadState(this.#cluster.name)))) return { refusal: error };
      // The outcome is unknown. Nodes that have promised the new epoch reject the old leader, so the cluster needs a new one.
      const isForceUnanswered = request.force === true && error.code === 'unreachable';
      const epoch = await this.#leadership.ensureLeader(isForceUnanswered ? { candidate: node, request } : undefined);
      const { id } = this.#cluster.leader;
      return id === previous ? { refusal: error } : { refusal: error, sentence: `${id} leads epoch ${epoch}` };
    } finally {
      // The old primary was marked as diverged in advance, but may still lead after a failure. The node that leads has not diverged.
      this.#diverged.delete(this.#cluster.leader.id);
    }
  }

  /** Returns a timeout from `PROMOTION_TIMEOUT_MS`, the shortest, to `MAX_PROMOTION_MS`. `waitTimeoutMs` is the user's explicit timeout. */
  #promotionTimeoutMs(candidate: NodeAddress): Ms {
    const { nodes, store, waitTimeoutMs } = this.#cluster;
    // A candidate applies what it gathers only after the delay of its replay.
    const shortestMs = catchUpLimitMs(PROMOTION_TIMEOUT_MS, { replayMs: this.#cluster.replayDelayMs });
    const clamp = (wantedMs: Ms): Ms => Math.max(shortestMs, Math.min(wantedMs, MAX_PROMOTION_MS));
    const isReached = ({ id }: NodeAddress): boolean =>
      !this.cannotFollow(id) && !this.#settings.isCut(candidate.id, id) && !this.#settings.isCut(id, candidate.id);
    // Without faults, the timeout is long, because a follower may need that time to catch up.
    if (nodes.every(isReached)) return clamp(waitTimeoutMs ?? DEFAULT_WAIT_MS);
    // A database that can promote any node needs no majority, so an explicit timeout applies even under faults.
    if (traitsOf(store).successor === 'any') return clamp(waitTimeoutMs ?? PROMOTION_TIMEOUT_MS);
    // The faults may leave no majority, and the promotion would then only use up its time.
    return PROMOTION_TIMEOUT_MS;
  }

  async #wasStoppedByPromotion(oldLeader: string): Promise<boolean> {
    if (!this.#diverged.has(oldLeader) || this.#unresponsive.get(oldLeader) === 'killed') return false;
    return idsIn(await observeNodes(loadState(this.#cluster.name)), 'stopped').includes(oldLeader);
  }

  /** Returns false if one of the nodes is stopped, or does not receive the leader's stream in time. */
  async #waitUntilFollowing(ids: readonly string[]): Promise<boolean> {
    const observed = await observeNodes(loadState(this.#cluster.name));
    if (observed.some(({ node, state }) => ids.includes(node.id) && state === 'stopped')) return false;
    const areFollowing = async () => {
      // The leader may change between two attempts.
      const { leader } = this.#cluster;
      const replicas = (await this.#client.replicaStatus(leader.url).catch(() => null))?.replicas ?? [];
      const isFollowing = (id: string) => replicas.some((replica) => replica.node === id && isStreaming(replica));
      return ids.every((id) => id === leader.id || isFollowing(id));
    };
    const withinMs = this.#cluster.waitTimeoutMs ?? REJOIN_TIMEOUT_MS;
    return (await until(areFollowing, { withinMs, everyMs: POLL_MS, signal: this.#signal })) !== null;
  }

  /** Throws `usage` if no node matches the selector. */
  #select(selector: string): string[] {
    const ids = idsOf(this.#cluster, selector);
    if (ids.length > 0) return ids;
    throw new KvctlError('usage', `expected at least one node, got ${JSON.stringify(selector)}, which matches no node`);
  }

  #addresses(ids: readonly string[]): NodeAddress[] {
    return this.#cluster.nodes.filter(({ id }) => ids.includes(id));
  }
}

function isLinkAction(action: Action): action is LinkAction {
  return 'groups' in action;
}

function describeOutcome({ node, before, after }: FaultOutcome): string {
  return before === after ? `${node} was ${stateName(after)} already` : `${node} ${stateName(before)} → ${stateName(after)}`;
}

function crashError(id: string): KvctlError {
  return new KvctlError('node_failed', `expected ${id} to run, but it had ended by itself: its log tells why`, { node: id });
}
