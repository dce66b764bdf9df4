/**
 * Keeps the settings of a cluster in force during faults, by sending them again to nodes that have restarted.
 *
 * A setting stays in force until an action changes it. The nodes store the quorum. A restarted process has forgotten its network,
 * its cut links, and the settings of its clock and its disk.
 */
import type { KvClient } from '../../store/client/kv-client.ts';
import type { Action } from '../model/action.ts';
import { after, cutsAt, linksFrom, type Settings } from '../spec/runtime-settings.ts';
import { idsOf, type SelectableNodes } from '../spec/selector.ts';
import type { NodeAddress } from '../state/state-file.ts';

/** How far the clock that a node shows may be from the one that it was given: the call takes its time. */
const CLOCK_TOLERANCE_MS = 60_000;
/** A clock that is right, and a disk as it is. */
const SOUND = { clock_offset_ms: 0, disk_delay: null } as const;

export class DesiredSettings {
  readonly #cluster: SelectableNodes & { readonly leader: NodeAddress };
  readonly #client: KvClient;
  #settings: Settings;

  constructor(cluster: SelectableNodes & { readonly leader: NodeAddress }, client: KvClient, settings: Settings) {
    this.#cluster = cluster;
    this.#client = client;
    this.#settings = settings;
  }

  get quorum(): number {
    return this.#settings.quorum;
  }

  get isDiskSlow(): boolean {
    return [...this.#settings.conditions.values()].some(({ disk_delay: delay = null }) => delay !== null);
  }

  /** Returns true if messages from the one node to the other are lost. */
  isCut(from: string, to: string): boolean {
    return this.#settings.cut.get(`${from} ${to}`) ?? false;
  }

  note(action: Action): void {
    this.#settings = this.#after(action);
  }

  /**
   * Records that no link is cut, and that clocks and disks are normal. The caller still has to send the clocks and disks to the
   * nodes.
   */
  noteMended(): void {
    const conditions = new Map([...this.#settings.conditions.keys()].map((id) => [id, SOUND] as const));
    this.#settings = { ...this.#settings, cut: new Map(), conditions };
  }

  /** Sends the clock and the disk of a node, if they were ever changed. */
  async tellCondition({ id, url }: NodeAddress): Promise<void> {
    const condition = this.#settings.conditions.get(id);
    if (condition !== undefined) await this.#client.setFaults(url, condition);
  }

  /** Sends nodes which of their links are cut. Both ends know it, so that this outlives the restart of either. */
  async tellCuts(nodes: readonly NodeAddress[]): Promise<void> {
    const tell = async ({ id, url }: NodeAddress) => {
      const cuts = cutsAt(this.#settings, id);
      if (Object.keys(cuts).length > 0) await this.#client.setNetwork(url, { nodes: cuts }).catch(() => undefined);
    };
    await Promise.all(nodes.map(tell));
  }

  /**
   * A restarted leader has forgotten the network, and a newly promoted one may have missed it. If this one is replaced, the next
   * leader is told.
   */
  async tellLeader(): Promise<void> {
    const { leader } = this.#cluster;
    await this.#client.setNetwork(leader.url, { nodes: linksFrom(this.#settings, leader.id) }).catch(() => undefined);
  }

  /**
   * Returns true if the nodes report the settings of this action. They are asked each time, because a node may have been down
   * when it was told, and some settings show only at the next write. Returns false for an action that tells nodes nothing. Throws
   * what a call to a node throws.
   * @param told the nodes that are meant
   */
  async isInForce(action: Action, told: readonly NodeAddress[]): Promise<boolean> {
    const { quorum, links, conditions } = this.#after(action);
    const { leader } = this.#cluster;
    const faults = () =>
      Promise.all(told.map(async ({ id, url }) => ({ ...(await this.#client.faults(url)), wanted: conditions.get(id) ?? {} })));
    switch (action.kind) {
      case 'quorum':
        return (await this.#client.quorum(leader.url)).write_quorum === quorum;
      case 'network': {
        const { nodes } = await this.#client.network(leader.url);
        const wanted = Object.entries(linksFrom({ links }, leader.id));
        return wanted.every(([id, { delay, loss }]) => nodes[id]?.delay === delay && nodes[id]?.loss === loss);
      }
      case 'slow-disk':
      case 'mend-disk':
        return (await faults()).every(({ disk_delay: delay, wanted }) => delay === (wanted.disk_delay ?? null));
      case 'clock':
        return (await faults()).every(
          ({ wall_clock_ms: wall, wanted }) => Math.abs(wall - Date.now() - (wanted.clock_offset_ms ?? 0)) < CLOCK_TOLERANCE_MS,
        );
      case 'disk':
        return (await faults()).every(({ storage_failure: failure }) => failure !== null);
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

  #after(action: Action): Settings {
    return after(this.#settings, action, (selector) => idsOf(this.#cluster, selector));
  }
}
