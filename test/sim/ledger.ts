/**
 * What each disk holds, checked at every commit against what really happened (lineage.ts): nothing is invented, nothing goes back but by a recorded
 * rollback, a watermark is honest, and what is not of an epoch's lineage is gone from a disk that reached the epoch.
 *
 * Not here: what was promised or told to whom (epochs.ts, oracle.ts).
 */

import type { Ms } from '../../src/lib/units.ts';
import type { KvRecord, Position, Replacement } from '../../src/store/core/record.ts';
import { compareVersions, formatVersion, type Version, ZERO } from '../../src/store/core/version.ts';
import { type Frame, isOpening } from './disk.ts';
import { type Accepted, type EpochHistory, type Holding, isSame } from './epoch-history.ts';
import type { Goals } from './goals.ts';
import { Lineage, sayVersion } from './lineage.ts';
import { LogEnds } from './log-ends.ts';
import { type Ordinal, ordinalOf } from './ordinal.ts';
import type { SimNode } from './sim-node.ts';
import { must } from './violation.ts';

interface Holder {
  /** What is on its disk, by key. */
  held: Map<string, KvRecord>;
  /** Nothing of its epoch at or below this is missing. */
  honestTo: Version;
  /** The highest that `honestTo` ever was; who rolled back or lost its disk has passed it anyway. */
  passed: Ordinal;
  /** Above the watermark it holds this version, and not all before it; 0: no hole is known. */
  holeBelow: Ordinal;
  /** The epoch that it promised and reached; 0: it did not reach the one that it promised. */
  inEpoch: number;
  /** What it holds in that epoch while its acks count; null while they do not. */
  counted: Holding | null;
  wasWiped: boolean;
  /** The disk was replaced by an older copy or lost the end of its log, and the node may still find that out. */
  isOlderCopy: boolean;
  /** It left an epoch that never opened. */
  leftDeadBranch: boolean;
}

/** Times are sums of real numbers. */
export const ROUNDING_MS = 1e-6;

export class Ledger {
  readonly lineage: Lineage;
  readonly logEnds = new LogEnds((node) => this.#of(node).held);
  /** When each node may hear of a write in its own epoch, by the write and the node's index. */
  readonly dueAt = new Map<Ordinal, readonly Ms[]>();
  readonly #holders: readonly Holder[];
  readonly #goals: Goals;
  readonly #isAlone: (node: SimNode, epoch: number) => boolean;

  /** @param isAlone an operator made the node lead the epoch with its own data */
  constructor(nodes: number, goals: Goals, isAlone: (node: SimNode, epoch: number) => boolean = () => false) {
    this.#goals = goals;
    this.#isAlone = isAlone;
    this.lineage = new Lineage(nodes);
    this.#holders = Array.from({ length: nodes }, () => ({
      held: new Map(),
      honestTo: ZERO,
      passed: 0,
      holeBelow: 0,
      inEpoch: 0,
      counted: null,
      wasWiped: false,
      isOlderCopy: false,
      leftDeadBranch: false,
    }));
  }

  /** What the disk holds of the key. */
  held(node: SimNode, key: string): Ordinal {
    const record = this.#of(node).held.get(key);
    return record === undefined ? 0 : ordinalOf(record.version);
  }

  /** The disk holds this record, or a newer one of its key. */
  holds(node: SimNode, { key, version }: KvRecord): boolean {
    return this.held(node, key) >= ordinalOf(version);
  }

  ackers(accepted: Accepted): number {
    return this.lineage.epochs.get(accepted.record.version.epoch)?.ackers(accepted) ?? 0;
  }

  /** That all but the leader passed. Infinity if there are no others. */
  lowestWatermark(leader: SimNode): Ordinal {
    let lowest = Number.POSITIVE_INFINITY;
    for (const [index, { passed }] of this.#holders.entries()) if (index !== leader.index) lowest = Math.min(lowest, passed);
    return lowest;
  }

  mayHearAt(node: SimNode, version: Version): Ms {
    return this.dueAt.get(ordinalOf(version))?.[node.index] ?? 0;
  }

  /** A commit became durable. Answers the epoch that began by it, or null. */
  kept(node: SimNode, frame: Frame, now: Ms): EpochHistory | null {
    const { commit, isLeaders } = frame;
    const holder = this.#of(node);
    let begun: EpochHistory | null = null;
    if (commit.t === 'persist') {
      const { replacements = [], position } = commit;
      for (const replacement of replacements) this.#replaced(node, holder, replacement);
      for (const record of commit.records) this.#stored(node, holder, record, isLeaders, now);
      for (const { key } of [...replacements, ...commit.records]) this.#checkRow(node, key, holder.held.get(key));
      if (position === undefined && commit.records.some((row) => this.#isRegained(node, row)))
        this.#goals.reach('a restarted leader gathered an acknowledged write that it had lost');
      if (position !== undefined) begun = this.#moved(node, holder, position);
      const newest = commit.records.reduce((top, { version }) => Math.max(top, ordinalOf(version)), 0);
      if (!isLeaders && newest > ordinalOf(holder.honestTo)) holder.holeBelow = Math.max(newest, holder.holeBelow);
    }
    this.#recount(node, holder, commit.t === 'persist' ? commit.records : []);
    return begun;
  }

  wiped(node: SimNode): void {
    const holder = this.#of(node);
    holder.held = new Map();
    holder.honestTo = ZERO;
    holder.holeBelow = 0;
    holder.inEpoch = 0;
    holder.counted = null;
    holder.wasWiped = true;
    holder.isOlderCopy = false;
    holder.leftDeadBranch = false;
  }

  isOlderCopy(node: SimNode): boolean {
    return this.#of(node).isOlderCopy;
  }

  /** Its disk holds what it held at some time before; it counts for nothing until it is filled again. */
  restored(node: SimNode): void {
    this.wiped(node);
    this.#wentBack(node);
  }

  /** Its disk has lost its newest commits. */
  truncated(node: SimNode): void {
    const before = [...this.#of(node).held.values()];
    this.#wentBack(node);
    const lost = before.filter((row) => !this.holds(node, row));
    if (node.disk.isBehindMark) return this.#goals.reach('a node detected that it had lost the end of its log');
    this.logEnds.loses(node, lost);
    if (lost.length > 0) this.#goals.reach('a node lost the end of its log undetected');
  }

  #wentBack(node: SimNode): void {
    const holder = this.#of(node);
    const { store } = node.disk;
    holder.held = new Map([...store.dump({ tombstones: true }).rows()].map((row) => [row.key, row]));
    holder.honestTo = store.position().watermark;
    holder.holeBelow = 0;
    holder.isOlderCopy = true;
  }

  /** Returns true if the node accepted the write as a leader, had its quorum for it, and lost it. */
  #isRegained(node: SimNode, row: KvRecord): boolean {
    const [history, accepted] = [this.lineage.epochs.get(row.version.epoch), this.lineage.find(row.version)];
    const isLost = this.logEnds.lostBy(node).some((lost) => isSame(lost, row));
    return isLost && history?.leader === node && accepted !== undefined && history.hasQuorum(accepted);
  }

  #of(node: SimNode): Holder {
    return this.#holders[node.index] as Holder;
  }

  /** Only what is kept in a file, and not what was committed, may be taken away. */
  #replaced(node: SimNode, holder: Holder, { key, record, rolledBack, mayLoseAcknowledged }: Replacement): void {
    const there = holder.held.get(key);
    must(
      there !== undefined && isSame(there, rolledBack),
      'I4',
      () => `${node.id} rolls back ${sayVersion(rolledBack)}, and its disk held ${there === undefined ? 'nothing' : sayVersion(there)}`,
    );
    this.#goals.reach('a row was rolled back');
    if (this.lineage.epochs.get(rolledBack.version.epoch)?.leader === node)
      this.#goals.reach('a deposed leader rolled back what it had written itself');
    const accepted = this.lineage.find(rolledBack.version);
    // What the epoch that it comes to could not but keep; the loss of what it could miss is judged when it opens.
    const from = this.lineage.epochs.get(rolledBack.version.epoch);
    const to = this.lineage.epochs.get(node.disk.hard?.promisedEpoch ?? 0);
    const isLess = ordinalOf(record?.version ?? ZERO) < ordinalOf(rolledBack.version);
    const step = from === undefined ? undefined : to?.stepFrom(from);
    const keptNeed = step?.keptNeed ?? 0;
    const isLost = isLess && accepted?.voidedBy === null && rolledBack.quorum >= keptNeed && from?.hasQuorum(accepted) === true;
    const isExcused = step !== undefined && this.logEnds.wasLostFor(step.epoch, rolledBack);
    must(!isLost || isExcused, 'I8', () => `${node.id} rolls back ${sayVersion(rolledBack)}, which is committed`);
    const isMissing = isLess || (step !== undefined && step.startOf(key) < ordinalOf(rolledBack.version));
    const isAcknowledged = isMissing && accepted !== undefined && from?.hasQuorum(accepted) === true;
    must(
      mayLoseAcknowledged || !isAcknowledged,
      'I25',
      () => `${node.id} rolls back ${sayVersion(rolledBack)} silently, which had its quorum`,
    );
    if (isAcknowledged) this.#goals.reach('the rollback of an acknowledged write was reported');
    if (isLess && !mayLoseAcknowledged) this.#goals.reach('a rollback was known to lose no acknowledged write');
    if (record === null) {
      holder.held.delete(key);
      return;
    }
    must(
      this.lineage.isKnown(record),
      'I13',
      () => `${node.id} stores ${sayVersion(record)}, which no leader of this lineage made durable`,
    );
    holder.held.set(key, record);
  }

  #stored(node: SimNode, holder: Holder, record: KvRecord, isLeaders: boolean, now: Ms): void {
    const { lineage } = this;
    const { key, version } = record;
    if (isLeaders && !lineage.isKnown(record)) lineage.append(node, record);
    if (isLeaders && lineage.epochs.get(version.epoch)?.leader === node) {
      const accepted = lineage.find(version);
      if (accepted !== undefined) accepted.isStored = true;
      // A leader lacks nothing of its epoch, whatever its watermark says.
      holder.passed = Math.max(holder.passed, ordinalOf(version));
    } else {
      must(lineage.isKnown(record), 'I13', () => `${node.id} stores ${sayVersion(record)}, which no leader of this lineage accepted`);
      // What comes in a newer epoch waited for that epoch.
      const dueAt = node.disk.hard?.promisedEpoch === version.epoch ? this.mayHearAt(node, version) : 0;
      must(now >= dueAt - ROUNDING_MS, 'floor', () => `${node.id} holds ${formatVersion(version)} at ${now}, and it was due at ${dueAt}`);
    }
    const there = this.held(node, key);
    if (ordinalOf(version) > there) holder.held.set(key, record);
    else if (ordinalOf(version) < there) this.#goals.reach('a record was acked that a newer one had superseded');
  }

  #checkRow(node: SimNode, key: string, expected: KvRecord | undefined): void {
    const { store } = node.disk;
    const there = store.get(key);
    const isThere = expected === undefined ? there === null : there !== null && isSame(there, expected);
    must(
      isThere,
      'I4',
      () =>
        `the disk of ${node.id} holds ${there === null ? 'nothing' : sayVersion(there)} of ${key}, and was given ${expected === undefined ? 'nothing' : sayVersion(expected)}`,
    );
  }

  #moved(node: SimNode, holder: Holder, position: Position): EpochHistory | null {
    const { watermark } = position;
    const { lineage } = this;
    const { hard } = node.disk;
    const before = holder.honestTo;
    if (compareVersions(watermark, before) < 0) {
      // Not within its epoch: then it only rolls back what a newer one does not have.
      const isRollback = (hard?.promisedEpoch ?? 0) > before.epoch;
      // A disk that is an older copy of itself is filled from the beginning.
      const isFilledAgain = holder.isOlderCopy && hard?.blank === true;
      must(
        isRollback || isFilledAgain,
        'I4',
        () => `the watermark of ${node.id} went back from ${formatVersion(before)} to ${formatVersion(watermark)}`,
      );
      holder.holeBelow = 0;
      holder.leftDeadBranch ||= lineage.epochs.get(before.epoch)?.isOpen === false;
    }
    const begun = isOpening(node, position, before.epoch)
      ? lineage.begin(node, watermark, before.epoch, holder.held, this.#isAlone(node, watermark.epoch))
      : null;
    const history = lineage.epochs.get(watermark.epoch);
    must(
      history !== undefined || watermark.epoch === 0,
      'I9',
      () => `${node.id} says ${formatVersion(watermark)}, an epoch that never began`,
    );
    if (history !== undefined) this.#checkHonest(node, history, watermark, before);
    holder.honestTo = watermark;
    holder.passed = Math.max(holder.passed, ordinalOf(watermark));
    if (holder.holeBelow > 0 && ordinalOf(watermark) >= holder.holeBelow) {
      this.#goals.reach('a hole below a newer record was healed');
      holder.holeBelow = 0;
    }
    return begun;
  }

  /** Everything at or below the watermark is there: when it comes to an epoch all of it, within the epoch what is new. */
  #checkHonest(node: SimNode, history: EpochHistory, watermark: Version, before: Version): void {
    const has = (record: KvRecord) => {
      must(
        this.holds(node, record),
        'I9',
        () => `${node.id} says it holds everything up to ${formatVersion(watermark)}, and lacks ${sayVersion(record)}`,
      );
    };
    const isNew = before.epoch !== watermark.epoch || before.seq > watermark.seq;
    if (isNew) for (const record of history.start.values()) has(record);
    for (let seq = isNew ? history.head + 1 : Math.max(before.seq, history.head) + 1; seq <= watermark.seq; seq++) {
      const accepted = history.at(seq);
      must(
        accepted !== undefined,
        'I9',
        () => `${node.id} says ${formatVersion(watermark)}, and epoch ${history.epoch} goes to ${history.head + history.accepted.length}`,
      );
      has(accepted.record);
    }
  }

  /** Where it stands is known by what is on its disk: it reached the epoch that it promised, and its acks count if it is not blank. */
  #recount(node: SimNode, holder: Holder, records: readonly KvRecord[]): void {
    const { hard } = node.disk;
    const { epoch } = holder.honestTo;
    const inEpoch = hard !== null && epoch === hard.promisedEpoch ? epoch : 0;
    const history = this.lineage.epochs.get(inEpoch);
    const isNew = inEpoch !== holder.inEpoch;
    holder.inEpoch = inEpoch;
    if (history === undefined) {
      holder.counted = null;
      return;
    }
    for (const record of isNew ? holder.held.values() : records) {
      const row = holder.held.get(record.key);
      const isRight = row === undefined || history.hasRow(row);
      must(
        isRight,
        'I8',
        () => `${node.id} is in epoch ${inEpoch} and holds ${sayVersion(row as KvRecord)}, which that epoch does not have`,
      );
    }
    const counted = hard?.blank === false ? (history.counted[node.index] as Holding) : null;
    if (isNew && holder.leftDeadBranch) this.#goals.reach('a node came back from an epoch that never opened');
    if (isNew) holder.leftDeadBranch = false;
    const isFilled = counted !== null && counted !== holder.counted;
    holder.counted = counted;
    if (counted === null) return;
    for (const { key } of isFilled ? holder.held.values() : records)
      counted.set(key, Math.max(counted.get(key) ?? 0, this.held(node, key)));
    if (isFilled && holder.wasWiped) this.#goals.reach('a blank node was filled and counts again');
    if (isFilled) holder.wasWiped = false;
  }
}
