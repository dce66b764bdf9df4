/**
 * Controls a running cluster during an experiment. It connects three parts, and passes each action of a scenario or of chaos to one of them:
 * - `settings` sets the write quorum and the network,
 * - `leadership` tracks which node leads,
 * - `faults` kills, pauses, partitions and promotes nodes.
 */
import { KvClient } from '../../store/client/kv-client.ts';
import { ADMIN_TIMEOUT_MS, type ControlledCluster } from '../admin/controlled-cluster.ts';
import { DesiredSettings } from '../admin/desired-settings.ts';
import { LeaderTracker } from '../admin/leader-tracker.ts';
import { type Action, describeAction } from '../model/action.ts';
import { tableOf } from '../spec/network-table.ts';
import type { RuntimeSettings } from '../spec/runtime-settings.ts';
import { idsOf } from '../spec/selector.ts';
import { loadState } from '../state/state-file.ts';
import { type ActionResult, FaultInjector } from './injector.ts';

export class ClusterControl {
  readonly settings: DesiredSettings;
  readonly leadership: LeaderTracker;
  readonly faults: FaultInjector;
  readonly #cluster: ControlledCluster;
  readonly #client: KvClient;

  /** Begins with the leader's quorum and the cluster's table of the network. They stay in force until an action changes them. */
  static async open(cluster: ControlledCluster, signal: AbortSignal): Promise<ClusterControl> {
    const client = new KvClient({ ...cluster.access, timeoutMs: ADMIN_TIMEOUT_MS });
    const { write_quorum: quorum } = await client.quorum(cluster.leader.url);
    const table = cluster.lease?.table ?? tableOf(loadState(cluster.name));
    return new ClusterControl(cluster, client, signal, { ...table, quorum, faults: new Map() });
  }

  private constructor(cluster: ControlledCluster, client: KvClient, signal: AbortSignal, initial: RuntimeSettings) {
    const responsiveNodes = () => this.faults.responsive(cluster.nodes);
    const settings = new DesiredSettings(cluster, client, initial, responsiveNodes);
    this.settings = settings;
    this.leadership = new LeaderTracker({ cluster, client, signal, responsiveNodes });
    this.faults = new FaultInjector({ cluster, client, settings, signal, leadership: this.leadership });
    this.#cluster = cluster;
    this.#client = client;
  }

  async close(): Promise<void> {
    await this.#client.close();
  }

  /** Returns when the action has taken effect. Throws `usage` for a selector that matches no node, and what the cluster throws. */
  async perform(action: Action): Promise<ActionResult> {
    switch (action.kind) {
      case 'quorum': {
        const previous = await this.settings.setQuorum(action.quorum, action.isForced);
        if (previous === action.quorum) return { detail: `quorum ${previous}, as before`, nodes: [], pairs: [], isObserved: false };
        return { detail: `quorum ${previous} → ${action.quorum}`, nodes: [], pairs: [], isObserved: await this.isInForce(action) };
      }
      case 'network': {
        await this.settings.setNetwork(action.change);
        const nodes = idsOf(this.#cluster, action.change.nodes);
        return { detail: describeAction(action), nodes, pairs: [], isObserved: await this.isInForce(action) };
      }
      default:
        return this.faults.inject(action);
    }
  }

  /** Returns true if the nodes report the effect of this action. The leader reports quorum and network, and each node its own faults. */
  async isInForce(action: Action): Promise<boolean> {
    if (action.kind !== 'quorum' && action.kind !== 'network') return this.faults.isInForce(action);
    const isLeaderResponsive = this.faults.responsive([this.#cluster.leader]).length > 0;
    // The list of nodes is empty, because only the leader is asked about the quorum and the network.
    return isLeaderResponsive && this.settings.isInForce(action, []).catch(() => false);
  }
}
