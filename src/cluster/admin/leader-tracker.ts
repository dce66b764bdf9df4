/**
 * Keeps `cluster.leader` of an experiment up to date, across promotions and failovers. No other code assigns it.
 *
 * A promotion is a change of the leader that this process has asked for. Any other change counts as a failover.
 */
import { until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';
import type { PromoteRequest } from '../../store/api/api.ts';
import type { KvClient } from '../../store/client/kv-client.ts';
import { failoverMsOf } from '../inspect/cluster-ref.ts';
import { watchLeader } from '../inspect/leader.ts';
import { askNodes, findLeaderAmong, unchallengedLeader, waitForOpenLeader } from '../inspect/leader-rules.ts';
import type { NodeAddress } from '../state/cluster-state.ts';
import { loadState } from '../state/state-file.ts';
import { ADMIN_TIMEOUT_MS, type ControlledCluster } from './controlled-cluster.ts';

export interface LeaderTrackerParts {
  readonly cluster: ControlledCluster;
  readonly client: KvClient;
  readonly signal: AbortSignal;
  /** Returns the nodes that are neither killed nor paused. A request to another one would wait until its timeout. */
  readonly responsiveNodes: () => readonly NodeAddress[];
}

interface Promotion {
  readonly candidate: NodeAddress;
  readonly request: PromoteRequest;
}

export const PROMOTION_TIMEOUT_MS: Ms = 3_000;
const ELECTION_TIMEOUT_MS: Ms = 30_000;
const POLL_MS: Ms = 20;
const WATCH_INTERVAL_MS: Ms = 50;

export class LeaderTracker {
  readonly #parts: LeaderTrackerParts;
  /** The node that this process promoted last, until `watch` sees a new leader. */
  #promoted: string | null = null;
  /** The node that `ensureLeader` has promoted on its own, because no node was leading. The next `expectPromotion` clears it. */
  #promotedUnasked: string | null = null;

  constructor(parts: LeaderTrackerParts) {
    this.#parts = parts;
  }

  /** Records that this process is about to promote the node, so that `watch` does not report it as a failover. */
  expectPromotion(id: string): void {
    this.#promoted = id;
    this.#promotedUnasked = null;
  }

  setLeader(leader: NodeAddress): void {
    this.#parts.cluster.leader = leader;
  }

  /** Returns a sentence if another node leads now, and says whether `ensureLeader` has promoted it. */
  describeChange(previous: string): string[] {
    const { id } = this.#parts.cluster.leader;
    if (id === previous) return [];
    return [id === this.#promotedUnasked ? `kvctl promoted ${id}, because no node was the leader` : `${id} is the leader now`];
  }

  /** Calls `onChange` for each new leader, until `signal` aborts. */
  watch(
    signal: AbortSignal,
    onChange: (leader: NodeAddress, isFailover: boolean) => void | Promise<void>,
    everyMs = WATCH_INTERVAL_MS,
  ): void {
    const { cluster, client } = this.#parts;
    let reported = cluster.leader;
    watchLeader(cluster.nodes, { client, isRemote: cluster.isRemote, everyMs, signal }, async (leader) => {
      if (leader.id === reported.id) return;
      const isFailover = this.#promoted !== leader.id;
      this.#promoted = null;
      reported = leader;
      cluster.leader = leader;
      await onChange(leader, isFailover);
    });
  }

  /**
   * Detects a failover that has happened since the last call.
   * @param withinMs how long to wait if no node accepts writes
   */
  async refresh(withinMs: Ms = 0): Promise<void> {
    const { cluster, signal, responsiveNodes } = this.#parts;
    const find = () => findLeaderAmong(responsiveNodes(), { timeoutMs: ADMIN_TIMEOUT_MS, isRemote: cluster.isRemote });
    const { leader } = await waitForOpenLeader(find, { withinMs, everyMs: POLL_MS, signal });
    const node = cluster.nodes.find(({ id }) => id === leader?.node);
    if (leader?.phase === 'open' && node !== undefined && node.id !== cluster.leader.id) this.setLeader(node);
  }

  /**
   * Waits until a node leads, and returns its epoch. Without automatic failover, promotes one node after the other until then.
   * Throws `not_ready`.
   * @param forced a forced promotion that got no response. It is repeated before the others, which are refused if they could lose writes.
   */
  async ensureLeader(forced?: Promotion): Promise<number> {
    const { cluster, client, signal, responsiveNodes } = this.#parts;
    const hasFailover = failoverMsOf(loadState(cluster.name)) > 0;
    const unasked = cluster.nodes.map((candidate) => ({ candidate, request: {} }));
    const promotions: readonly Promotion[] = forced === undefined ? unasked : [forced, ...unasked];
    let attempts = 0;
    const findOrPromote = async () => {
      signal.throwIfAborted();
      const statuses = await askNodes(responsiveNodes(), { timeoutMs: ADMIN_TIMEOUT_MS });
      // A leader is unchallenged if it accepts writes, and no node has promised a newer epoch to another candidate.
      const found = unchallengedLeader(statuses);
      const leader = cluster.nodes.find(({ id }) => id === found?.node);
      if (found !== null && leader !== undefined) {
        cluster.leader = leader;
        return found.epoch;
      }
      if (hasFailover) return null;
      const { candidate, request } = promotions[attempts % promotions.length] as Promotion;
      attempts += 1;
      if (statuses.some(({ node }) => node === candidate.id)) {
        this.#promotedUnasked = candidate.id === forced?.candidate.id ? null : candidate.id;
        await client.promote(candidate.url, { ...request, timeout_ms: PROMOTION_TIMEOUT_MS }).catch(() => undefined);
      }
      return null;
    };
    const epoch = await until(findOrPromote, { withinMs: ELECTION_TIMEOUT_MS, everyMs: POLL_MS, signal });
    if (epoch !== null) return epoch;
    throw new KvctlError('not_ready', `no node became the leader within ${ELECTION_TIMEOUT_MS / 1000} s: see the logs of the nodes`);
  }
}
