/**
 * Checks whether nodes keep their promises: what every disk promised, which epochs were begun and opened, and who knows the smallest
 * quorum of all writes. See INTERNALS.md, "Opening an epoch".
 *
 * Only what is on disk counts. What a node promised before it lost its disk is remembered here, because others may have counted it.
 */

import { majorityOf } from '../../src/lib/majority.ts';
import type { HardState } from '../../src/store/core/record.ts';
import { formatVersion } from '../../src/store/core/version.ts';
import { Candidacies, needKeptBy, type Support } from './candidacies.ts';
import type { Frame } from './disk.ts';
import type { EpochHistory } from './epoch-history.ts';
import type { Goals } from './goals.ts';
import type { ClusterView, SimNode } from './sim-node.ts';
import { must } from './violation.ts';

interface Promises {
  hard: HardState | null;
  /** The highest that it ever made; a wiped disk has made it anyway. */
  epoch: number;
  /** The highest epoch that it reached while not blank. */
  reached: number;
  /** Promised when its disk was lost, and possibly needed by an epoch that is open. */
  lost: number;
  /** As last written down. */
  kMin: number | null;
  /** Its disk was replaced by an older copy, which it may not have noticed yet. */
  isCopy: boolean;
  /** Another node has lost the end of its log since, and with it perhaps what it knew of this node. */
  mayBeUntold: boolean;
}

/** What a node began an epoch with. */
interface Basis {
  readonly node: SimNode;
  readonly support: Support;
  /** The smallest need on the disks of those who were fenced for it, by index. */
  readonly kMins: ReadonlyMap<number, number | null>;
}

export class Epochs {
  /** The newest that is open. */
  opened = 0;
  readonly candidacies: Candidacies;
  /** Whose disk took the opening of each epoch: its only leader. */
  readonly #leaders = new Map<number, SimNode>();
  /** As each node asked its disk to take the opening: what comes meanwhile does not belong to it. */
  readonly #wanted = new Map<number, Basis>();
  /** Who promised an epoch to itself and has not begun it. */
  readonly #candidates = new Set<SimNode>();
  /** The newest epoch that others had promised to a candidate when it crashed. */
  #abandoned: { readonly epoch: number; readonly by: SimNode } | null = null;
  readonly #promises: readonly Promises[];
  readonly #majority: number;
  readonly #goals: Goals;

  constructor(nodes: number, goals: Goals) {
    this.#promises = Array.from({ length: nodes }, () => ({
      hard: null,
      epoch: 0,
      reached: 0,
      lost: 0,
      kMin: null,
      isCopy: false,
      mayBeUntold: false,
    }));
    this.candidacies = new Candidacies(nodes);
    this.#majority = majorityOf(nodes);
    this.#goals = goals;
  }

  /** The node that began the newest epoch. */
  get lastLeader(): SimNode | null {
    return this.#leaders.get(Math.max(0, ...this.#leaders.keys())) ?? null;
  }

  /** The epoch began: whether it is its leader's, how much it certainly found, and whether that is enough for what those it rests on know to be needed. */
  begun(history: EpochHistory, isForced: boolean): void {
    const { epoch, base, leader } = history;
    const basis = this.#wanted.get(epoch);
    must(basis?.node === leader, 'I6', () => `${leader.id} begins epoch ${epoch}, which ${basis?.node.id ?? 'no node'} asked for last`);
    const { hard } = this.#of(leader);
    must(
      hard?.promisedEpoch === epoch && hard.promisedTo === leader.id,
      'I6',
      () => `${leader.id} begins epoch ${epoch}, and promised ${hard?.promisedEpoch} to ${hard?.promisedTo}`,
    );
    const promised = this.#promises.filter((each) => each.epoch >= epoch).length;
    must(
      promised >= this.#majority,
      'I6',
      () => `${leader.id} begins epoch ${epoch}, which ${promised} of ${this.#majority} nodes promised`,
    );
    this.#candidates.delete(leader);
    this.#leaders.set(epoch, leader);
    const { support } = basis;
    history.keptNeed = needKeptBy(history, support, this.#promises.length);
    history.isRefill = base !== null && this.isRefill(epoch);
    must(
      isForced || !history.isRefill,
      'I6',
      () =>
        `${leader.id} begins epoch ${epoch} with ${support.holders} of the ${this.#majority} nodes with data that a majority has, and not by force`,
    );
    if (history.isRefill) this.#goals.reach('an operator forced a leader when too few nodes had data');
    if (support.isOutdated) this.#goals.reach('an outdated node was forced to lead');
    if (support.hasHeardBlank) this.#goals.reach('a blank node did not count for a promotion');
    if (isForced || base === null) return;
    for (const [index, written] of basis.kMins) {
      // An outdated candidate may have lost what it wrote last, but is bound by what it still has.
      const kMin = index === leader.index && support.isOutdated ? support.own.kMin : written;
      const isSource = index === leader.index || support.responders.get(`n${index + 1}`)?.watermark.epoch === base.epoch;
      must(
        !isSource || kMin === null || history.keptNeed <= kMin,
        'k_min',
        () => `${leader.id} begins epoch ${epoch}, which keeps what needed ${history.keptNeed} acks, and n${index + 1} knows of ${kMin}`,
      );
    }
  }

  /** Returns true if the opening of the epoch rests on fewer nodes with data than a majority. */
  isRefill(epoch: number): boolean {
    const basis = this.#wanted.get(epoch);
    return basis !== undefined && basis.support.holders < this.#majority;
  }

  /** The node asks its disk to take the opening of the epoch. */
  wants(node: SimNode, epoch: number): void {
    const fenced = [...this.#promises.entries()].filter(([, { hard }]) => hard?.promisedEpoch === epoch && !hard.blank);
    const kMins = new Map(fenced.map(([index, { kMin }]) => [index, kMin]));
    this.#wanted.set(epoch, { node, support: this.candidacies.supportOf(node, epoch), kMins });
  }

  kept(node: SimNode, { commit }: Frame): void {
    const promises = this.#of(node);
    if (commit.t === 'saveHard') this.#saved(node, promises, commit.state);
    else if (commit.position !== undefined) promises.kMin = commit.position.kMin;
    const { hard, store } = node.disk;
    if (hard !== null && !hard.blank) promises.reached = Math.max(promises.reached, store.position().watermark.epoch);
  }

  crashed(node: SimNode): void {
    const epoch = this.#of(node).hard?.promisedEpoch ?? 0;
    const isFenced = this.#candidates.delete(node) && this.candidacies.supportOf(node, epoch).responders.size > 0;
    if (isFenced && epoch > (this.#abandoned?.epoch ?? 0)) this.#abandoned = { epoch, by: node };
    this.candidacies.crashed(node);
  }

  wiped(node: SimNode, isCopy = false): void {
    const promises = this.#of(node);
    promises.isCopy = isCopy;
    promises.mayBeUntold = false;
    promises.lost = Math.min(promises.hard?.promisedEpoch ?? 0, this.opened);
    promises.hard = null;
  }

  /** A node lost the end of its log, and kept its hard state. */
  truncated(node: SimNode): void {
    for (const promises of this.#promises) if (promises !== this.#of(node)) promises.mayBeUntold = promises.isCopy;
  }

  /** The node says that its epoch is open. */
  open(node: SimNode): void {
    const { epoch } = node.replica;
    const leader = this.#leaders.get(epoch);
    must(leader === node, 'I6', () => `${node.id} opens epoch ${epoch}, which ${leader?.id ?? 'no node'} began`);
    const installed = this.#promises.filter(({ reached }) => reached >= epoch).length;
    must(installed >= this.#majority, 'I6', () => `${node.id} opens epoch ${epoch}, which ${installed} of ${this.#majority} nodes reached`);
    this.opened = Math.max(this.opened, epoch);
    const isFinished = this.#abandoned !== null && epoch > this.#abandoned.epoch;
    if (isFinished && this.#abandoned?.by !== node)
      this.#goals.reach('a candidate crashed after it had fenced others, and another one finished');
    if (isFinished) this.#abandoned = null;
  }

  /** A lower quorum is in force, and not by force. */
  lowered(node: SimNode, quorum: number): void {
    const recorded = this.#promises.filter(({ kMin }) => kMin !== null && kMin <= quorum).length;
    must(
      recorded >= this.#majority,
      'k_min',
      () => `${node.id} lowered its quorum to ${quorum}, which ${recorded} of ${this.#majority} disks know`,
    );
    this.#goals.reach('a lower quorum was recorded by a majority');
  }

  /** Disks, wiped ones aside, that know of a need this small. */
  isSmallestNeedKnown(need: number, cluster: ClusterView): boolean {
    if (cluster.world.store === 'memory') return true;
    return this.#promises.filter(({ kMin }) => kMin !== null && kMin <= need).length >= this.#majority;
  }

  #saved(node: SimNode, promises: Promises, state: HardState): void {
    const before = promises.hard;
    const { promisedEpoch, blank } = state;
    if (before === null) {
      if (this.opened > 0) {
        // A late request for an epoch that is open elects no other leader. The next message of that leader shows that the data are a copy.
        const isLate = promises.isCopy && promisedEpoch <= this.opened;
        const isForced = promises.isCopy && state.promisedTo === node.id;
        must(blank || isLate || isForced || promises.mayBeUntold, 'I6', () => `${node.id} lost its memory, and is not blank`);
        const { lost } = promises;
        must(
          promisedEpoch >= lost,
          'I6',
          () => `${node.id} lost a promise of epoch ${lost}, and took over ${promisedEpoch} from the others`,
        );
        this.#goals.reach('a node lost its disk and came back blank');
        const holders = this.#promises.filter(({ hard }) => hard?.blank === false).length;
        if (holders < majorityOf(this.#promises.length - 1) && promisedEpoch <= this.opened)
          this.#goals.reach('a leader filled nodes again that were no majority without it');
      }
    } else {
      must(
        promisedEpoch >= before.promisedEpoch,
        'I6',
        () => `${node.id} promised epoch ${before.promisedEpoch}, and now ${promisedEpoch}`,
      );
      // The leader of the epoch has a majority, so promises to other nodes are void. A node that finds that its data are an older copy
      // takes over what others promised, and counts for no candidate.
      const isOneLeader =
        blank ||
        promisedEpoch > before.promisedEpoch ||
        state.promisedTo === before.promisedTo ||
        state.promisedTo === this.#leaders.get(promisedEpoch)?.id;
      must(isOneLeader, 'I6', () => `${node.id} promised epoch ${promisedEpoch} to ${before.promisedTo}, and now to ${state.promisedTo}`);
      const { watermark } = node.disk.store.position();
      const isFilled = !before.blank || blank || watermark.epoch === promisedEpoch;
      must(isFilled, 'I6', () => `${node.id} is blank until it reached epoch ${promisedEpoch}, and is at ${formatVersion(watermark)}`);
    }
    if (promisedEpoch > (before?.promisedEpoch ?? 0)) {
      this.#candidates.delete(node);
      if (state.promisedTo === node.id) this.#candidates.add(node);
      if (this.#candidates.size > 1) this.#goals.reach('two candidates were under way at once');
    }
    promises.hard = state;
    promises.epoch = Math.max(promises.epoch, promisedEpoch);
  }

  #of(node: SimNode): Promises {
    return this.#promises[node.index] as Promises;
  }
}
