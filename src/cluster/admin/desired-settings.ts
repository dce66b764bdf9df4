/**
 * Sets the write quorum and the network during an experiment, and keeps all settings in force until an action changes them.
 *
 * A setting is recorded before it is sent. If the call fails because the node is down, the node gets the setting when it returns.
 */
import type { Ms } from '../../lib/units.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import type { Action, NetworkChange } from '../model/action.ts';
import {
  applyAction,
  encodeFaults,
  linkChanges,
  linksFrom,
  type NodeFaults,
  type RuntimeSettings,
  selectedBy,
} from '../spec/runtime-settings.ts';
import { idsOf } from '../spec/selector.ts';
import type { NodeAddress } from '../state/cluster-state.ts';
import { setMeasuredQuorum } from './change-settings.ts';
import type { ControlledCluster } from './controlled-cluster.ts';
import { sendSettings } from './send-settings.ts';

/** Longer than the leader's own timeout for a change of the quorum, so that its error names the missing nodes. */
const QUORUM_TIMEOUT_MS: Ms = 10_000;
/** How far a node's clock may be from the offset that it was given, because the call takes time. */
const CLOCK_TOLERANCE_MS: Ms = 60_000;
const NO_FAULTS: NodeFaults = { clockOffsetMs: 0, diskDelay: null };

export class DesiredSettings {
  readonly #cluster: ControlledCluster;
  readonly #client: KvClient;
  #settings: RuntimeSettings;

  constructor(cluster: ControlledCluster, client: KvClient, settings: RuntimeSettings) {
    this.#cluster = cluster;
    this.#client = client;
    this.#settings = settings;
  }

  get current(): RuntimeSettings {
    return this.#settings;
  }

  get quorum(): number {
    return this.#settings.quorum;
  }

  get isDiskSlow(): boolean {
    return [...this.#settings.faults.values()].some(({ diskDelay = null }) => diskDelay !== null);
  }

  /** Returns true if messages from the one node to the other are lost. */
  isCut(from: string, to: string): boolean {
    return this.#settings.cut.get(`${from} ${to}`) ?? false;
  }

  /**
   * Returns the previous quorum, once writes need the new one.
   * @param isForced true to lower the quorum at once, even if most nodes are down; ignored if the cluster has a lease
   */
  async setQuorum(quorum: number, isForced = false): Promise<number> {
    const { access, leader, lease } = this.#cluster;
    this.record({ kind: 'quorum', quorum });
    // A cluster that was running before the experiment has a lease, which restores the user's quorum at the end.
    if (lease !== undefined) return lease.setQuorum(quorum);
    return setMeasuredQuorum(new KvClient({ ...access, timeoutMs: QUORUM_TIMEOUT_MS }), leader.url, quorum, isForced);
  }

  async setNetwork(change: NetworkChange): Promise<void> {
    this.record({ kind: 'network', change });
    const { leader } = this.#cluster;
    const selected = selectedBy(change, (selector) => idsOf(this.#cluster, selector));
    // The leader has no link to itself.
    const { [leader.id]: _, ...nodes } = linkChanges(change, selected);
    await this.#client.setNetwork(leader.url, { nodes });
  }

  /** Records what the action changes, and sends nothing. */
  record(action: Action): void {
    this.#settings = this.#settingsAfter(action);
  }

  /** Records that no link is cut, and that clocks and disks are normal. The caller sends that with `sendFaults`. */
  clearFaults(): void {
    const faults = new Map([...this.#settings.faults.keys()].map((id) => [id, NO_FAULTS]));
    this.#settings = { ...this.#settings, cut: new Map(), faults };
  }

  /** Sends a node the faults of its clock and its disk. */
  sendFaults(node: NodeAddress): Promise<void> {
    return sendSettings(this.#client, node, this.#settings, ['faults']);
  }

  /** Sends nodes their cut links. Both ends of a link enforce the cut, so a call that fails is ignored. */
  async sendCuts(nodes: readonly NodeAddress[]): Promise<void> {
    await Promise.allSettled(nodes.map((node) => sendSettings(this.#client, node, this.#settings, ['cuts'])));
  }

  /** Sends the leader the delays and losses. A call that fails is ignored, because the next leader gets them, too. */
  async sendToLeader(): Promise<void> {
    await sendSettings(this.#client, this.#cluster.leader, this.#settings, ['links']).catch(() => undefined);
  }

  /**
   * Returns true if the nodes report the settings of this action, and false for an action that changes no setting. Throws what a call to
   * a node throws.
   * @param nodes the nodes that the action names
   */
  async isInForce(action: Action, nodes: readonly NodeAddress[]): Promise<boolean> {
    const { quorum, links, faults } = this.#settingsAfter(action);
    const { leader } = this.#cluster;
    const readActualAndDesiredFaults = () =>
      Promise.all(
        nodes.map(async ({ id, url }) => ({ actual: await this.#client.faults(url), desired: encodeFaults(faults.get(id) ?? {}) })),
      );
    switch (action.kind) {
      case 'quorum':
        return (await this.#client.quorum(leader.url)).write_quorum === quorum;
      case 'network': {
        const { nodes: actual } = await this.#client.network(leader.url);
        const desired = Object.entries(linksFrom({ links }, leader.id));
        return desired.every(([id, { delay, loss }]) => actual[id]?.delay === delay && actual[id]?.loss === loss);
      }
      case 'slow-disk':
      case 'mend-disk':
        return (await readActualAndDesiredFaults()).every(({ actual, desired }) => actual.disk_delay === (desired.disk_delay ?? null));
      case 'clock':
        return (await readActualAndDesiredFaults()).every(({ actual, desired }) => {
          const offsetMs = actual.wall_clock_ms - Date.now();
          return Math.abs(offsetMs - (desired.clock_offset_ms ?? 0)) < CLOCK_TOLERANCE_MS;
        });
      case 'disk':
        return (await readActualAndDesiredFaults()).every(({ actual }) => actual.storage_failure !== null);
      case 'kill':
      case 'pause':
      case 'resume':
      case 'restart':
      case 'promote':
      case 'partition':
      case 'one-way':
      case 'heal':
        return false;
    }
  }

  #settingsAfter(action: Action): RuntimeSettings {
    return applyAction(this.#settings, action, (selector) => idsOf(this.#cluster, selector));
  }
}
