/**
 * Has each acknowledged write on one cluster, with its step and its fate (entry.ts). A reading of the leader settles the fates.
 *
 * The kept writes of a key form a stack. A leader that has a write also has those below it, so a reading looks only at the top. Its
 * cost therefore depends on the keys and on the new writes, and not on the writes that earlier readings have settled.
 */
import { compareDumpedVersions, isNewer } from '../../../cluster/model/key-verdict.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Contradiction, Mark } from '../schemas/result-schema.ts';
import { beginningOf } from '../timeline.ts';
import type { Entry, StepTally, Version, Write } from './entry.ts';
import { LeaderHistory, threatTo } from './leader-history.ts';
import { type LeaderRows, LossProof, type Traits } from './loss-proof.ts';

export interface Reading {
  readonly atMs: Ms;
  readonly epoch: number;
  readonly rows: LeaderRows;
  /** False if the node may not have what the cluster has, for example because it still collects writes from its followers. */
  readonly isFinal: boolean;
}

/** From the time at which a leader was last known to have a lost write, to the change of the leader after which it was missed. */
export interface LossPeriod {
  readonly fromMs: Ms;
  readonly toMs: Ms;
}

export class WriteLedger {
  readonly history: LeaderHistory;
  readonly lossPeriods: LossPeriod[] = [];
  /** The last reading, and what it proves. */
  lastRead: { readonly atMs: Ms; readonly proof: LossProof } | null = null;
  readonly #traits: Traits;
  /** The writes since the last final reading, in the order of their acknowledgements. */
  #recent: Entry[] = [];
  /** By key, in ascending order of the versions. A quorum can decide the fate of a whole stack, so the writes that had one have their own. */
  readonly #kept = { withQuorum: new Map<string, Entry[]>(), others: new Map<string, Entry[]>() };
  readonly #newest = new Map<string, Entry>();
  /** When each key was last deleted. A delete that failed may still have happened. */
  readonly #deletedMs = new Map<string, Ms>();
  /** The last final reading, and the number of the changes before it. */
  #settled = { atMs: Number.NEGATIVE_INFINITY, epoch: 0, rows: new Map() as LeaderRows, changes: 0 };
  #newestEpoch = 0;
  /** The number of counted writes that can still be lost, and the steps that have threatened them since the last final reading. */
  #countedAtStake = 0;
  readonly #pending = new Set<StepTally>();

  constructor(traits: Traits, leader: string) {
    this.#traits = traits;
    this.history = new LeaderHistory(leader);
  }

  /** True if the leader has changed since the last final reading. */
  get needsReading(): boolean {
    return this.isPending || (this.#newest.size > 0 && this.history.changedMs > this.#settled.atMs);
  }

  /** True if that may have lost a write which the account counts. */
  get isPending(): boolean {
    return this.#pending.size > 0;
  }

  /** The newest acknowledged write of each key. */
  get newest(): ReadonlyMap<string, Entry> {
    return this.#newest;
  }

  /**
   * Call it before `addMark` for the changes during these writes.
   * @param writes in the order of their acknowledgements
   */
  add(writes: readonly Write[], step: StepTally): Entry[] {
    return writes.map(({ key, version, sentMs, acknowledgedMs, node, quorum, kind }) => {
      const entry: Entry = { key, version, sentMs, acknowledgedMs, node, quorum, kind, step, fate: 'open' };
      this.#recent.push(entry);
      if (supersedes(entry, this.#newest.get(key))) this.#newest.set(key, entry);
      if (kind === 'delete') this.addDeleteAttempt(key, acknowledgedMs);
      this.#newestEpoch = Math.max(this.#newestEpoch, version.epoch);
      if (isCounted(entry)) {
        step.acknowledged += 1;
        this.#countedAtStake += 1;
      }
      return entry;
    });
  }

  addDeleteAttempt(key: string, atMs: Ms): void {
    this.#deletedMs.set(key, atMs);
  }

  mayBeDeleted({ key, acknowledgedMs }: Write): boolean {
    return (this.#deletedMs.get(key) ?? Number.NEGATIVE_INFINITY) >= acknowledgedMs;
  }

  addMark(mark: Mark, step: StepTally): void {
    if (this.history.add(mark, step)) this.addThreat(step);
  }

  /** Asks for a reading, because this step may have lost a write. */
  addThreat(step: StepTally): void {
    if (this.#countedAtStake === 0) return;
    step.isPending = true;
    this.#pending.add(step);
  }

  /** Frees memory in a run without an account, whose later reads depend only on the newest write of each key. */
  forgetOverwritten(): void {
    this.#recent = this.#recent.filter((entry) => this.#newest.get(entry.key) === entry);
  }

  /** Returns true for a leader that has missed its own replacement. Its data do not show what the cluster has. */
  isOutdated(epoch: number): boolean {
    return this.#followsOwnRules && epoch < this.#newestEpoch;
  }

  /** Returns what a reading proves, or without one, what the versions alone prove. Only a final reading settles the fates. */
  judge(reading: Reading | null): LossProof {
    const proof = new LossProof({
      traits: this.#traits,
      history: this.history,
      rows: reading?.rows ?? null,
      settledMs: this.#settled.atMs,
      recent: this.#recent,
      mayBeDeleted: (write) => this.mayBeDeleted(write),
    });
    if (reading !== null) this.lastRead = { atMs: reading.atMs, proof };
    if (reading?.isFinal) this.#settle(proof, reading);
    return proof;
  }

  /** Closes the writes that are proven to be lost, and returns them. */
  closeLost(proof: LossProof): Entry[] {
    const lost = this.#recent.filter((entry) => entry.fate === 'open' && proof.isLost(entry));
    for (const stack of this.#stacks()) while (stack.length > 0 && proof.isLost(stack.at(-1) as Entry)) lost.push(stack.pop() as Entry);
    this.#close(lost, 'lost');
    return lost;
  }

  /**
   * Counts the lost writes of one load, by its own proof if the reading was not final. This count includes the warm-up, so the account
   * then includes its lost writes, too.
   */
  countLost(ofLoad: readonly Entry[], proof: LossProof): { readonly lost: number; readonly unprotected: number } {
    const proven = ofLoad.filter((entry) => entry.fate === 'open' && proof.isLost(entry));
    this.#close(proven, 'lost');
    const lost = ofLoad.filter(({ fate }) => fate === 'lost');
    for (const { step } of lost.filter((entry) => !isCounted(entry))) {
      step.acknowledged += 1;
      step.own.lost += 1;
    }
    const unprotected = lost.filter((entry) => !this.history.isProtected(entry, entry.sentMs, entry.acknowledgedMs));
    return { lost: lost.length, unprotected: unprotected.length };
  }

  /**
   * Returns how a `get` contradicts the newest acknowledged write of its key; null if it does not.
   * @param version what the read returned; null if it found no value
   */
  contradictionOf(key: string, version: Version | null): Contradiction | null {
    const newest = this.#newest.get(key);
    if (newest === undefined || newest.kind === 'fill') return null;
    const isMissed = version === null ? !this.mayBeDeleted(newest) : this.#precedes(version, newest);
    if (!isMissed) return null;
    if (newest.fate === 'lost') return newest.kind === 'delete' ? 'lost_delete' : 'lost';
    const isThreatened = this.history.changedMs >= this.#seenMs(newest) || (newest.fate === 'open' && newest.node !== this.history.leader);
    if (isThreatened || newest.fate === 'unknown') return 'stale_or_lost';
    return newest.kind === 'delete' ? 'deleted' : 'stale';
  }

  /** A replaced leader acknowledges lower versions than its successor did before. */
  #precedes(version: Version, write: Entry): boolean {
    const order = compareDumpedVersions(version, write.version);
    if (order <= 0) return order < 0;
    const others = [this.#recent, ...Object.values(this.#kept).map((stacks) => stacks.get(write.key) ?? [])].flat();
    return others.some((other) => compareDumpedVersions(other.version, version) === 0 && other.acknowledgedMs < write.sentMs);
  }

  /** Only the rules of kvctl's own nodes are known. They do not hold for nodes that may all have lost their data. */
  get #followsOwnRules(): boolean {
    const { hasGateway, isDurable } = this.#traits;
    return !hasGateway && (isDurable || this.history.restartSince(this.#settled.atMs) === undefined);
  }

  #settle(proof: LossProof, { atMs, epoch, rows }: Reading): void {
    const lost = this.closeLost(proof);
    // The account needs more than the promise of a quorum, and any loss shows that the promise was broken.
    const isPromiseProven = this.#followsOwnRules && lost.length === 0;
    const hasDestroyedEarlierRows = lost.some((entry) => this.#destroyerOf(entry) !== undefined);
    const isInDoubt = (entry: Entry): boolean => {
      if (isPromiseProven && entry.quorum === 'full' && this.history.isProtected(entry, this.#seenMs(entry))) return false;
      // All rows of a sweep write the same keys, and the followers catch up between two rows.
      if (!hasDestroyedEarlierRows && this.#destroyerOf(entry) !== undefined) return false;
      return this.#mayHideLoss(entry, proof);
    };
    for (const stack of this.#stacks()) if (stack.length > 0 && isInDoubt(stack.at(-1) as Entry)) this.#close(stack.splice(0), 'unknown');
    const open = this.#recent.filter(({ fate }) => fate === 'open');
    const { doubtful = [], kept = [] } = Object.groupBy(open, (entry) => (isInDoubt(entry) ? 'doubtful' : 'kept'));
    this.#close(doubtful, 'unknown');
    for (const entry of kept.sort((a, b) => compareDumpedVersions(a.version, b.version))) this.#keep(entry);
    for (const step of this.#pending) step.isPending = false;
    this.#pending.clear();
    this.#recent = [];
    this.#settled = { atMs, epoch, rows, changes: this.history.changes.length };
    this.#newestEpoch = epoch;
  }

  /** Returns true if the key has a newer version from a leader that may not have had the write. A database keeps its epoch in a restart. */
  #mayHideLoss(entry: Entry, proof: LossProof): boolean {
    const stored = proof.rows?.get(entry.key)?.version;
    if (stored === undefined || !isNewer(stored, entry.version)) return false;
    const seenEpoch = entry.fate === 'kept' ? this.#settled.epoch : entry.version.epoch;
    if (stored.epoch > seenEpoch) return true;
    const restart = this.history.restartSince(this.#seenMs(entry));
    if (restart === undefined) return false;
    const overwrite = proof.acknowledgementOf(stored);
    if (overwrite !== undefined) return overwrite.acknowledgedMs >= beginningOf(restart);
    const storedBefore = this.#settled.rows.get(entry.key)?.version;
    return storedBefore === undefined || isNewer(stored, storedBefore);
  }

  /** Returns when a leader was last known to have the write. */
  #seenMs({ sentMs }: Entry): Ms {
    return Math.max(sentMs, this.#settled.atMs);
  }

  /** Returns the step in which the leader changed first since it had the write. */
  #causeOf(entry: Entry): StepTally {
    const { changes } = this.history;
    const change = entry.fate === 'kept' ? changes[this.#settled.changes] : threatTo(entry, changes);
    const isOfReplacedLeader = change !== undefined && entry.fate === 'open' && change.mark.at_ms < entry.sentMs;
    return change === undefined || isOfReplacedLeader ? entry.step : change.step;
  }

  /** Returns that step if it is a later row of the write's sweep. */
  #destroyerOf(entry: Entry): StepTally | undefined {
    const cause = this.#causeOf(entry);
    return cause !== entry.step && cause.sweep === entry.step.sweep ? cause : undefined;
  }

  #close(entries: readonly Entry[], fate: 'lost' | 'unknown'): void {
    let fromMs = Number.POSITIVE_INFINITY;
    for (const entry of entries) {
      if (entry.kind !== 'fill') fromMs = Math.min(fromMs, this.#seenMs(entry));
      if (isCounted(entry)) {
        const { step } = entry;
        const fates = this.#destroyerOf(entry)?.ofEarlierRows ?? (this.#causeOf(entry) === step ? step.own : step.later);
        fates[fate] += 1;
        this.#countedAtStake -= 1;
      }
      entry.fate = fate;
    }
    if (fate === 'lost' && Number.isFinite(fromMs)) this.lossPeriods.push({ fromMs, toMs: Math.max(fromMs, this.history.changedMs) });
  }

  #keep(entry: Entry): void {
    const stacks = entry.quorum === 'full' ? this.#kept.withQuorum : this.#kept.others;
    const stack = stacks.get(entry.key);
    if (stack === undefined) stacks.set(entry.key, [entry]);
    else stack.push(entry);
    entry.fate = 'kept';
  }

  #stacks(): Entry[][] {
    return [...this.#kept.withQuorum.values(), ...this.#kept.others.values()];
  }
}

function isCounted({ kind }: Write): boolean {
  return kind === 'put' || kind === 'delete';
}

/** Versions order only concurrent writes, because they begin again if all nodes lose their data. */
function supersedes(write: Write, previous: Write | undefined): boolean {
  return previous === undefined || write.sentMs > previous.acknowledgedMs || isNewer(write.version, previous.version);
}
