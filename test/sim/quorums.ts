/**
 * Whether the cluster's quorum is the one that an operator was told, the leader: an epoch opens with the newest one that was confirmed, or with one
 * that was requested since. Part of the oracle (oracle.ts).
 *
 * It goes by what the leader's disk has, not by what the leader says.
 */
import type { QuorumSetting } from '../../src/store/core/record.ts';
import { compareVersions, formatVersion } from '../../src/store/core/version.ts';
import type { EpochHistory } from './epoch-history.ts';
import type { Goals } from './goals.ts';
import type { SimNode } from './sim-node.ts';
import { must } from './violation.ts';

export class Quorums {
  readonly #goals: Goals;
  /** By epoch, what its leader told the others. */
  readonly #told = new Map<number, Set<string>>();
  /** What operators wanted of a node that was to lead, since it started. */
  readonly #wanted = new Map<SimNode, Set<number>>();
  /** The newest that an operator was told to be in force. */
  #confirmed: { readonly setting: QuorumSetting; readonly by: SimNode } | null = null;

  constructor(goals: Goals) {
    this.#goals = goals;
  }

  /** The node was asked to lead with this quorum. A promotion continues after its response. */
  wanted(node: SimNode, quorum: number): void {
    this.#wanted.set(node, (this.#wanted.get(node) ?? new Set()).add(quorum));
  }

  crashed(node: SimNode): void {
    this.#wanted.delete(node);
  }

  /** The node reports that this quorum is in force, and it was not forced. */
  confirms(node: SimNode, quorum: number): void {
    const setting = node.disk.store.position().quorum;
    must(setting?.quorum === quorum, 'I19', () => `${node.id} says that the quorum is ${quorum}, and its disk has ${setting?.quorum}`);
    // A leader that was replaced may hear late that a majority had stored its quorum.
    if (this.#confirmed === null || compareVersions(setting.setAt, this.#confirmed.setting.setAt) > 0)
      this.#confirmed = { setting, by: node };
  }

  /** Returns true if the leader of the epoch has told others such a setting. */
  isTold(epoch: number, quorum: number): boolean {
    return [...(this.#told.get(epoch) ?? [])].some((each) => each.startsWith(`${quorum}@`));
  }

  /** The leader says that this change failed, and that no later leader will use it. It was the first one to this quorum in its epoch. */
  rejects(node: SimNode, quorum: number): void {
    must(
      !this.isTold(node.replica.epoch, quorum),
      'I19',
      () => `${node.id} says that the quorum stays ${node.replica.leader?.quorum}, and told others ${quorum}`,
    );
    this.#goals.reach('a quorum was refused before any node stored it');
  }

  /** A leader stored this setting in its epoch, or sent it, which may come first. */
  told(epoch: number, setting: QuorumSetting): void {
    const told = this.#told.get(epoch) ?? new Set();
    this.#told.set(epoch, told.add(`${setting.quorum}@${formatVersion(setting.setAt)}`));
  }

  opens(history: EpochHistory): void {
    const { leader: node, base: from } = history;
    const base = from?.epoch ?? null;
    // The nodes that had stored it may have lost it. The forced epoch need not have opened.
    const confirmedIn = this.#confirmed?.setting.setAt.epoch ?? 0;
    if (history.isRefill || [...history.chain()].some(({ isRefill, epoch }) => isRefill && epoch > confirmedIn)) this.#confirmed = null;
    const setting = node.disk.store.position().quorum;
    must(
      setting !== null && node.replica.leader?.quorum === setting.quorum,
      'I19',
      () => `${node.id} leads with a quorum of ${node.replica.leader?.quorum}, and its disk has ${setting?.quorum}`,
    );
    const isInherited = base !== null && setting.setAt.epoch < node.replica.epoch;
    // It may come from a leader whose epoch this node has not reached: the quorum is stored before the rows.
    const text = `${setting.quorum}@${formatVersion(setting.setAt)}`;
    must(
      !isInherited || [...this.#told.values()].some((told) => told.has(text)),
      'I19',
      () => `${node.id} goes on from epoch ${base} with a quorum of ${setting.quorum}, which no leader told`,
    );
    // The environment counts at the first start only, so only an operator can want another quorum.
    const isOwnChoice = base !== null && setting.setAt.epoch === node.replica.epoch && setting.setAt.seq === 0;
    must(
      !isOwnChoice || this.#wanted.get(node)?.has(setting.quorum),
      'I19',
      () => `${node.id} leads with a quorum of ${setting.quorum} from epoch ${node.replica.epoch} on, which was not requested`,
    );
    const { quorum } = node.environment;
    if (isInherited && quorum !== null && quorum !== setting.quorum)
      this.#goals.reach('a leader kept the quorum in force although its environment had another one');
    const confirmed = this.#confirmed;
    if (confirmed === null) return;
    const order = compareVersions(setting.setAt, confirmed.setting.setAt);
    must(
      order > 0 || (order === 0 && setting.quorum === confirmed.setting.quorum),
      'I19',
      () =>
        `${node.id} leads with a quorum of ${setting.quorum}, set at ${formatVersion(setting.setAt)}, and ${confirmed.by.id} had confirmed ${confirmed.setting.quorum} at ${formatVersion(confirmed.setting.setAt)}`,
    );
    if (order === 0 && confirmed.by !== node) this.#goals.reach('a quorum that was confirmed held with another leader');
  }
}
