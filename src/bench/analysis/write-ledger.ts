/**
 * Accounts for the acknowledged writes of all steps on one cluster. LostWrites judges them whenever a changed leader is read.
 *
 * A write is open, lost or hidden. It is hidden if its key was written again between a change of the leader and the next reading, and
 * neither the versions nor its quorum decide. Only an open write is judged again, so a loss is counted once, and stays counted.
 */
import { TRAITS } from '../../cluster/model/action.ts';
import { isNewer, versionOf } from '../../cluster/model/key-verdict.ts';
import type { StoreTraits } from '../../databases/traits.ts';
import type { Ms } from '../../lib/units.ts';
import type { DumpedRow } from '../../store/api/api.ts';
import { LostWrites } from './lost-writes.ts';
import type { Contradiction, Mark } from './result-schema.ts';
import { beginningOf } from './timeline.ts';

type Version = DumpedRow['version'];

/** Its times are on the clock of the run. */
export interface LedgerWrite {
  readonly key: string;
  readonly version: string;
  readonly sentMs: Ms;
  readonly acknowledgedMs: Ms;
  /** True if it waited for a quorum that a safe promotion relies on. */
  readonly hasQuorum: boolean;
  readonly isDelete?: boolean;
  /** A warm-up is evidence, and is not counted. */
  readonly isWarmUp?: boolean;
  /** True if its own load has counted it as lost. */
  readonly isLost?: boolean;
}

export interface Entry extends LedgerWrite {
  state: 'open' | 'lost' | 'hidden';
  mayLeaveNoValue: boolean;
  /** True for a delete, and for a write that a failed delete followed. */
  mayBeDeleted: boolean;
  /** When a leader was last known to have the write, and the epoch of that leader. */
  seenMs: Ms;
  seenEpoch: number;
}

/** The leader was killed, restarted or replaced. */
export interface LeaderChange {
  readonly beganMs: Ms;
  readonly doneMs: Ms;
  readonly isRestart: boolean;
}

export interface LedgerTotals {
  readonly acknowledged: number;
  readonly lost: number;
  readonly hidden: number;
  /** What preceded the losses, in order. */
  readonly faults: readonly string[];
}

/** When a leader of this epoch was read, and the marks until then. */
export interface Reading {
  readonly atMs: Ms;
  readonly epoch: number;
  readonly marks: readonly Mark[];
}

type Traits = Pick<StoreTraits, 'hasGateway' | 'isDurable' | 'keepsTombstones'>;

export class WriteLedger {
  readonly #traits: Traits;
  /** In the order of their acknowledgements. */
  #open: Entry[] = [];
  readonly #newestByKey = new Map<string, Entry>();
  /** The changes since the last reading. */
  #changes: LeaderChange[] = [];
  #newestEpoch = 0;
  readonly #totals = { acknowledged: 0, lost: 0, hidden: 0 };
  readonly #faults = new Set<string>();

  constructor(traits: Traits) {
    this.#traits = traits;
  }

  get totals(): LedgerTotals {
    return { ...this.#totals, faults: [...this.#faults] };
  }

  /** True if a change of the leader may have lost a write since the last reading. */
  get needsReading(): boolean {
    return this.#changes.length > 0 && this.#open.length > 0;
  }

  has(key: string): boolean {
    return this.#newestByKey.has(key);
  }

  /**
   * Call it before `addChange` for the changes during these writes.
   * @param writes in the order of their acknowledgements
   */
  add(writes: readonly LedgerWrite[]): void {
    for (const write of writes) {
      const { key, version, sentMs, isDelete = false, isWarmUp = false } = write;
      const { epoch } = versionOf(version);
      const mayLeaveNoValue = isDelete && !this.#traits.keepsTombstones;
      const entry: Entry = { ...write, state: 'open', mayLeaveNoValue, mayBeDeleted: isDelete, seenMs: sentMs, seenEpoch: epoch };
      if (isDelete) this.addDeleteAttempt(key);
      this.#open.push(entry);
      if (supersedes(entry, this.#newestByKey.get(key))) this.#newestByKey.set(key, entry);
      if (!isWarmUp) this.#totals.acknowledged += 1;
      this.#newestEpoch = Math.max(this.#newestEpoch, epoch);
    }
  }

  /** A delete that failed may still have happened. */
  addDeleteAttempt(key: string): void {
    const newest = this.#newestByKey.get(key);
    if (newest !== undefined) newest.mayBeDeleted = true;
    if (this.#traits.keepsTombstones) return;
    for (const entry of this.#open) if (entry.key === key) entry.mayLeaveNoValue = true;
  }

  /** A change before the first write threatens none. */
  addChange(change: LeaderChange): void {
    if (this.#open.length > 0) this.#changes.push(change);
  }

  /** Closes the writes that their own load has counted as lost. */
  closeCountedLosses(marks: readonly Mark[]): void {
    const counted = this.#open.filter(({ isLost }) => isLost);
    this.#closeAsLost(counted, marks);
  }

  /** Returns true for a leader that has missed its own replacement. Its data do not show what the cluster has. */
  isOutdated(epoch: number): boolean {
    return this.#continuesNumbers && epoch < this.#newestEpoch;
  }

  /** Returns the judge of the open writes, which takes the rows of the leader. */
  judge(): LostWrites<Entry> {
    return new LostWrites(this.#open, { continuesNumbers: this.#continuesNumbers });
  }

  /** @param judge has all rows of the leader */
  settle(judge: LostWrites<Entry>, { atMs, epoch, marks }: Reading): void {
    const lost = judge.all();
    const acknowledgements = new Map(this.#open.map(({ version, acknowledgedMs }) => [version, acknowledgedMs]));
    // Only the rules of kvctl's own nodes are known, and any loss shows that they did not apply.
    const doQuorumsProtect = !this.#traits.hasGateway && !this.#mayHaveLostData && lost.length === 0;
    const unsafeUntilMs = marks.findLast((mark) => mark.is_forced || mark.quorum === 0)?.at_ms ?? Number.NEGATIVE_INFINITY;
    this.#closeAsLost(lost, marks);
    for (const entry of this.#open) {
      const newer = judge.newerVersionThan(entry);
      const isProtected = doQuorumsProtect && entry.hasQuorum && entry.seenMs > unsafeUntilMs;
      const isKnown = newer === null || isProtected || this.#isOverwrittenInTime(entry, newer, acknowledgements);
      if (!isKnown) entry.state = 'hidden';
      if (!isKnown && !entry.isWarmUp) this.#totals.hidden += 1;
      entry.seenMs = atMs;
      entry.seenEpoch = epoch;
    }
    this.#open = this.#open.filter(({ state }) => state === 'open');
    this.#changes = [];
    this.#newestEpoch = epoch;
  }

  /** Counts what the versions alone prove, for a leader that cannot be read. */
  settleByVersions(marks: readonly Mark[]): void {
    this.#closeAsLost(this.judge().provenByVersions(), marks);
  }

  /**
   * Returns how a read contradicts the newest acknowledged write of its key; null if it does not.
   * @param version what the read returned; null if it found no value
   */
  contradictionOf(key: string, version: string | null): Contradiction | null {
    const newest = this.#newestByKey.get(key);
    if (newest === undefined) return null;
    const isMissed = version === null ? !newest.mayBeDeleted : this.#precedes(version, newest);
    if (!isMissed) return null;
    if (newest.state === 'lost') return newest.isDelete ? 'lost_delete' : 'lost';
    const isThreatened = this.#changes.some(({ doneMs }) => doneMs >= newest.seenMs);
    if (isThreatened || newest.state === 'hidden') return 'stale_or_lost';
    return newest.isDelete ? 'deleted' : 'stale';
  }

  /** A replaced leader acknowledges lower versions than its successor did before. */
  #precedes(version: string, write: Entry): boolean {
    if (isNewer(versionOf(write.version), versionOf(version))) return true;
    return this.#open.some((earlier) => earlier.version === version && earlier.acknowledgedMs < write.sentMs);
  }

  /** Nodes that have all lost their data begin with the first version again. */
  get #mayHaveLostData(): boolean {
    return !this.#traits.isDurable && this.#changes.some(({ isRestart }) => isRestart);
  }

  get #continuesNumbers(): boolean {
    return !this.#traits.hasGateway && !this.#mayHaveLostData;
  }

  /** Returns true if the newer version is of a leader that had the write. A database keeps its epoch when it restarts. */
  #isOverwrittenInTime({ seenMs, seenEpoch }: Entry, newer: Version, acknowledgements: ReadonlyMap<string, Ms>): boolean {
    if (newer.epoch > seenEpoch) return false;
    const restart = this.#changes.find(({ isRestart, doneMs }) => isRestart && doneMs >= seenMs);
    const overwrittenMs = acknowledgements.get(`${newer.epoch}.${newer.seq}`) ?? Number.POSITIVE_INFINITY;
    return restart === undefined || overwrittenMs < restart.beganMs;
  }

  #closeAsLost(entries: readonly Entry[], marks: readonly Mark[]): void {
    for (const entry of entries) entry.state = 'lost';
    this.#open = this.#open.filter(({ state }) => state === 'open');
    // The count of a load includes its warm-up, and the two counts must agree.
    const counted = entries.filter(({ isWarmUp, isLost }) => !isWarmUp || isLost);
    this.#totals.acknowledged += counted.filter(({ isWarmUp }) => isWarmUp).length;
    this.#totals.lost += counted.length;
    const sinceMs = counted.reduce((first, { seenMs }) => Math.min(first, seenMs), Number.POSITIVE_INFINITY);
    const untilMs = this.#changes.at(-1)?.doneMs ?? Number.NEGATIVE_INFINITY;
    const between = marks.filter((mark) => (mark.until_ms ?? mark.at_ms) >= sinceMs && beginningOf(mark) <= untilMs);
    for (const { text } of between.filter(isFault)) this.#faults.add(text);
  }
}

/** Versions order only concurrent writes, because they begin again if all nodes lose their data. */
function supersedes(write: Entry, previous: Entry | undefined): boolean {
  if (previous === undefined || write.sentMs > previous.acknowledgedMs) return true;
  return isNewer(versionOf(write.version), versionOf(previous.version));
}

const LASTING_FAULTS = Object.entries(TRAITS).flatMap(([kind, { endedBy }]) => (endedBy.length > 0 ? [kind] : []));

function isFault({ kind }: Mark): boolean {
  return [...LASTING_FAULTS, 'restart', 'promote', 'takeover'].includes(kind);
}
