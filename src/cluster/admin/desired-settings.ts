/**
 * Sets the write quorum and the network during an experiment, and keeps all settings in force until an action changes them.
 *
 * A setting is recorded before it is sent. If the call fails because the node is down, the node gets the setting when it returns. The
 * table of the network is that of the experiment, and no file records it.
 */

import { assert } from '../../lib/assert.ts';
import type { Ms } from '../../lib/units.ts';
import type { NetworkResponse } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { Action, NetworkChange } from '../model/action.ts';
import { rowOf } from '../spec/network-table.ts';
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
import type { ControlledCluster } from './controlled-cluster.ts';
import { setMeasuredQuorum } from './measured-quorum.ts';
import { askEach } from './send-table.ts';

/** Longer than the leader's own timeout for a change of the quorum, so that its error names the missing nodes. */
const QUORUM_TIMEOUT_MS: Ms = 10_000;
/** How far a node's clock may be from the offset that it was given, because the call takes time. */
const CLOCK_TOLERANCE_MS: Ms = 60_000;
const NO_FAULTS: NodeFaults = { clockOffsetMs: 0, diskDelay: null };

export class DesiredSettings {
  readonly #cluster: ControlledCluster;
  readonly #client: KvClient;
  readonly #responsiveNodes: () => readonly NodeAddress[];
  #settings: RuntimeSettings;
  /** The end of the last `sendNetwork`. The next one waits for it, so that an older table cannot overtake a newer one. */
  #sending: Promise<unknown> = Promise.resolve();

  /** @param responsiveNodes returns the nodes that are neither killed nor paused */
  constructor(cluster: ControlledCluster, client: KvClient, settings: RuntimeSettings, responsiveNodes: () => readonly NodeAddress[]) {
    this.#responsiveNodes = responsiveNodes;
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
    const { leader, lease } = this.#cluster;
    if (lease === undefined) return void (await this.sendNetwork([leader.id]));
    const selected = selectedBy(change, (selector) => idsOf(this.#cluster, selector));
    await lease.overrideNetwork({ links: linkChanges(change, selected) });
  }

  /**
   * Brings back the delays and losses of earlier settings, on a cluster without a lease.
   * @param required the nodes whose errors are thrown
   */
  async restoreLinks({ links }: Pick<RuntimeSettings, 'links'>, required: readonly string[]): Promise<void> {
    assert(this.#cluster.lease === undefined, 'the release of a lease restores its network');
    this.#settings = { ...this.#settings, links };
    await this.sendNetwork(required);
  }

  /** Restarts the leader's sequence of delays with this seed, and returns the leader's network. */
  async restartSequence(seed: number): Promise<NetworkResponse> {
    const { leader, lease } = this.#cluster;
    // Without the override, the next command that sends the table would bring the user's seed back.
    if (lease !== undefined && lease.backup.overrides.seed !== seed) await lease.overrideNetwork({ seed });
    return this.#client.setNetwork(leader.url, { seed });
  }

  /**
   * Sends the whole table to every process that responds.
   * @param required the nodes whose errors are thrown. Another node that fails gets the table when it returns.
   */
  async sendNetwork(required: readonly string[] = []): Promise<void> {
    const { nodes, store } = this.#cluster;
    // The gateway of a database also takes the request for a node that is killed or paused.
    const canReceive = (node: NodeAddress): boolean =>
      traitsOf(store).hasGateway || required.includes(node.id) || this.#responsiveNodes().includes(node);
    await this.#sendInTurn(() => nodes.filter(canReceive), required);
  }

  /** Sends the whole table to nodes that are starting. Returns true if all of them have received it. */
  async sendNetworkTo(nodes: readonly NodeAddress[]): Promise<boolean> {
    return (await this.#sendInTurn(() => nodes, [])).size === nodes.length;
  }

  #sendInTurn(receivers: () => readonly NodeAddress[], required: readonly string[]): Promise<ReadonlyMap<string, NetworkResponse>> {
    const ids = this.#cluster.nodes.map(({ id }) => id);
    const send = ({ id, url }: NodeAddress) => this.#client.setNetwork(url, { nodes: rowOf(this.#settings, id, ids) });
    const sent = this.#sending.then(() => askEach(receivers(), required, send));
    this.#sending = sent.catch(() => undefined);
    return sent;
  }

  /** Records what the action changes, and sends nothing. */
  record(action: Action): void {
    this.#settings = this.#settingsAfter(action);
  }

  /** Records that no link is cut, and that clocks and disks are normal. The caller sends that with `sendNetwork` and `sendFaults`. */
  clearFaults(): void {
    const faults = new Map([...this.#settings.faults.keys()].map((id) => [id, NO_FAULTS]));
    this.#settings = { ...this.#settings, cut: new Map(), faults };
  }

  /** Sends a node the faults of its clock and its disk. */
  async sendFaults({ id, url }: NodeAddress): Promise<void> {
    const faults = this.#settings.faults.get(id);
    if (faults !== undefined) await this.#client.setFaults(url, encodeFaults(faults));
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
        return desired.every(
          ([id, { delay, loss }]) => (actual[id]?.given_delay ?? actual[id]?.delay) === delay && actual[id]?.loss === loss,
        );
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
