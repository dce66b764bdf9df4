/** What a node reports about itself, its replicas and its links. It only reads the servers and the state of the gateway. */

import { until } from '../../io/wait.ts';
import { formatDistribution } from '../../lib/distribution.ts';
import { type Advice, encodePlans } from '../../lib/next-step.ts';
import { formatAdvice } from '../../lib/next-step-text.ts';
import { currentCluster } from '../../lib/suggested-command.ts';
import type { Ms } from '../../lib/units.ts';
import type { NetworkResponse, NodeStatus, ReplicaStatus } from '../../store/api/api.ts';
import { type EngineStatus, formatSeq, isRefused, versionOf } from '../engine.ts';
import type { Context, Member } from './context.ts';
import { type Opening, whyOutdated } from './opening.ts';
import { NODE_STATUS_TIMEOUT_MS, type Observation } from './servers.ts';

/** How long a status waits for the comparisons after a rewind. Until they end, the primary would seem to need a successor. */
const REOPEN_MS: Ms = 2_000;
const POLL_MS: Ms = 10;

type Condition = Pick<
  NodeStatus,
  'role' | 'phase' | 'waiting_for' | 'waiting_finding' | 'stuck' | 'is_outdated' | 'is_blocked' | 'replicas'
>;

export class Reporter {
  readonly #context: Context;
  readonly #opening: Opening;
  /** When each replica last responded to a poll for a report, and when it was last seen caught up. No decision reads these. */
  readonly #heardAt = new Map<number, Ms>();
  readonly #caughtUpAt: Ms[];

  constructor(context: Context, opening: Opening) {
    this.#context = context;
    this.#opening = opening;
    this.#caughtUpAt = context.servers.all.map(() => context.time.now());
  }

  async status(node: number): Promise<NodeStatus> {
    const { leadership, servers, config, quorums, processes, time } = this.#context;
    // A server that is still starting gets a status that says what it waits for. If its port is closed, it is down: the error
    // is passed on, so that another node can be promoted.
    const seen = await this.#observe(node).catch((error) => {
      const isStarting = node === leadership.roles.primary && leadership.phase.name !== 'open' && this.#opening.obstacle !== null;
      if ((isStarting || servers.whyNeverOpens(node) !== null) && !isRefused(error.cause)) return null;
      throw error;
    });
    const { roles, quorum } = leadership;
    const version = seen === null ? '0.0' : formatSeq(seen.head);
    const { replicas, ...condition } = await (node === roles.primary ? this.#primaryCondition(seen) : this.#replicaCondition(node, seen));
    return {
      node: servers.idOf(node),
      ...condition,
      epoch: roles.epoch,
      lineage: config.lineage,
      incarnation: servers.idOf(node),
      is_blank: false,
      ...(seen?.isEmpty && { is_empty: true }),
      ...(this.#context.hold.isOn && { is_held: true }),
      ...(seen?.isFull && { is_full: true }),
      ...(this.#context.replicas.mayHaveDiverged(node) && !seen?.isEmpty && { has_diverged: true, log_position: seen?.received }),
      is_draining: false,
      members: [...config.members],
      leader: servers.idOf(roles.primary),
      head: version,
      watermark: version,
      committed_through: version,
      write_quorum: quorum,
      k_min: quorums.kMin,
      forced_epoch: null,
      waiting_writes: quorums.pending.size,
      keys: 0,
      store: config.engine,
      ...this.#settings(),
      dialect: 'native',
      data_dir: null,
      pid: processes.pidOf(node) ?? 0,
      uptime_ms: time.now(),
      loop: this.#loop(),
      notices: [],
      replicas,
    };
  }

  /** Polls each follower, and compares it with a status of the primary that was read just before. */
  replicas(primary: EngineStatus): Promise<ReplicaStatus[]> {
    const { servers, leadership } = this.#context;
    return Promise.all(servers.except(leadership.roles.primary).map((node) => this.#replicaStatus(node, primary)));
  }

  /** Returns the links of a node to all others. */
  network(node: number): NetworkResponse {
    const { leadership, network, servers, links } = this.#context;
    const { primary } = leadership.roles;
    const settingOf = (other: number): NetworkResponse['nodes'][string] => ({
      delay: formatDistribution({ kind: 'constant', value: network.delayOf(other, primary) }),
      loss: network.lossOf(other),
      is_partitioned: network.isCut(node, other),
      one_way: null,
      // The link between the primary and a follower is that follower's.
      blocked: [node, other].includes(primary) ? (links[node === primary ? other : node]?.blocked ?? 0) : 0,
    });
    const nodes = Object.fromEntries(servers.except(node).map((other) => [servers.idOf(other), settingOf(other)]));
    return { seed: network.seeding.seed, writes_since_seed: network.seeding.writes, nodes };
  }

  #settings(): Pick<NodeStatus, 'engine' | 'drifts' | 'effective_quorum' | 'is_unreplicated'> {
    const { leadership, readings, servers, engine } = this.#context;
    const { quorum, roles } = leadership;
    const ofPrimary = readings.of(roles.primary);
    const changed = Object.fromEntries(ofPrimary.drifts.map(({ name, value }) => [name, value]));
    const drifts = servers.all.flatMap((node) =>
      readings.of(node).drifts.map(({ missingCopies: _, ...drift }) => ({ node: servers.idOf(node), ...drift })),
    );
    const effective = readings.effectiveQuorum(quorum);
    const isUnreplicated = effective < quorum || (quorum > 0 && ofPrimary.hasStoppedWaiting === true);
    return {
      engine: { version: this.#opening.version, settings: { ...engine.settings(quorum, roles.primary), ...changed } },
      ...(drifts.length > 0 && { drifts }),
      ...(effective < quorum && { effective_quorum: effective }),
      ...(isUnreplicated && { is_unreplicated: true }),
    };
  }

  async #observe(node: number): Promise<Observation> {
    const { servers, rewinds, leadership, time } = this.#context;
    const seen = await servers.observe(node, NODE_STATUS_TIMEOUT_MS);
    if (node !== leadership.roles.primary || rewinds.rewoundFrom === undefined) return seen;
    await until(() => rewinds.rewoundFrom === undefined, { withinMs: REOPEN_MS, everyMs: POLL_MS, time });
    return servers.observe(node, NODE_STATUS_TIMEOUT_MS);
  }

  async #primaryCondition(seen: Observation | null): Promise<Condition> {
    const { leadership, servers } = this.#context;
    const { name, incarnation } = leadership.phase;
    if (name === 'outdated' && (seen === null || seen.incarnation === incarnation))
      return { role: 'leader', phase: 'looking', waiting_for: whyOutdated(this.#context), is_outdated: true, replicas: [] };
    const { obstacle } = this.#opening;
    const replicas = seen === null ? [] : await this.replicas(seen);
    if (name === 'open' && seen?.isComplete) return { role: 'leader', phase: 'open', waiting_for: null, replicas };
    const waitingFor = `${servers.title} to take writes${obstacle === null ? '' : ` (${obstacle})`}`;
    return { role: 'leader', phase: 'installing', waiting_for: waitingFor, replicas };
  }

  async #replicaCondition(node: number, seen: Observation | null): Promise<Condition> {
    const { leadership, servers } = this.#context;
    const blocked = seen !== null && seen.received > seen.position ? await servers.whyReplayIsBlocked(node) : null;
    const following = { role: 'follower', phase: 'following', waiting_for: blocked, replicas: [] } satisfies Condition;
    if (blocked !== null) return { ...following, is_blocked: true };
    const stuck = leadership.phase.name === 'outdated' ? null : await servers.whyReplicaIsStuck(node);
    if (stuck === null) return following;
    return { ...following, waiting_for: formatAdvice(stuck, currentCluster()), waiting_finding: stuck.finding, stuck: encoded(stuck) };
  }

  async #replicaStatus(node: number, primary: EngineStatus): Promise<ReplicaStatus> {
    const { servers, config, network, leadership, time } = this.#context;
    const seen = await servers.tryObserve(node);
    const now = time.now();
    const stranded = servers.whyNeverOpens(node);
    if (seen !== null || stranded !== null) this.#heardAt.set(node, now);
    const isCaughtUp = seen !== null && (await servers.isInSync(node, seen, primary));
    if (isCaughtUp) this.#caughtUpAt[node] = now;
    const heardAt = this.#heardAt.get(node);
    // A stuck replica keeps reconnecting, so `isStreaming` alternates. It is reported steadily as up.
    const stuck = seen === null ? stranded : await servers.whyReplicaIsStuck(node, primary.position - seen.position);
    const isStuck = stuck !== null;
    const lag = seen && (isCaughtUp ? 0 : lagOf(seen, primary));
    const { id, url } = config.members[node] as Member;
    return {
      node: id,
      url,
      link: !isStuck && (seen === null || (seen.isStreaming && seen.isComplete && this.#isSettled(node))) ? 'stream' : 'catch-up',
      is_up: (seen?.isStreaming === true || isStuck) && !network.isCut(node, leadership.roles.primary),
      silent_ms: heardAt === undefined ? null : now - heardAt,
      ...(seen?.isStreaming === false && !isStuck && { connecting_ms: servers.connectingMs(node) }),
      is_blank: false,
      watermark: formatSeq(seen?.head ?? 0),
      lag_records: lag,
      ...(seen !== null && lag === null && { is_behind: true }),
      ...(isStuck && { stuck: encoded(stuck) }),
      lag_ms: isCaughtUp ? 0 : now - (this.#caughtUpAt[node] ?? now),
      in_flight: 0,
      queued: 0,
    };
  }

  /** Returns true if the delay and the hold of a replica are in force, so that `up` and `restart` do not return before. */
  #isSettled(node: number): boolean {
    const { replicas, leadership, hold, reconciler } = this.#context;
    const role = reconciler.roleOf(node);
    return (
      replicas.isStreaming(node, leadership.linkGeneration) &&
      (!hold.isOn || hold.isReleased || (role?.name === 'replica' && role.isHeld === true))
    );
  }

  /** The links turn the event loop without work to end their delays precisely (clock.ts). That time counts as idle. */
  #loop(): NodeStatus['loop'] {
    const busyWaitMs = this.#context.links.reduce((sum, link) => sum + link.busyWaitMs, 0);
    const { active, idle } = performance.eventLoopUtilization();
    const { user, system } = process.cpuUsage();
    return {
      active_ms: Math.max(0, active - busyWaitMs),
      idle_ms: idle + busyWaitMs,
      cpu_user_ms: user / 1000,
      cpu_system_ms: system / 1000,
      rss_bytes: process.memoryUsage.rss(),
    };
  }
}

/**
 * Returns how many of kvctl's writes a follower that is behind lacks. Null if that is unknown: it lacks only writes of other clients,
 * or it is in another epoch, whose numbers begin after a gap.
 */
function lagOf(follower: EngineStatus, primary: EngineStatus): number | null {
  const isSameEpoch = versionOf(follower.head).epoch === versionOf(primary.head).epoch;
  return isSameEpoch && primary.head > follower.head ? primary.head - follower.head : null;
}

function encoded({ finding, next }: Advice): NonNullable<NodeStatus['stuck']> {
  return { finding, next: encodePlans(next) };
}
