/**
 * Says which acknowledged writes are lost, by what is known at one moment. Each of these proves the loss of write 1.17:
 * - The leader lacks its key, or has an older version of it, such as 1.12.
 * - The leader has overwritten the key, but the snapshot of a promotion lacks the write (snapshot-chain.ts).
 * - There is a write 2.15. kvctl's own nodes continue the sequence numbers in a new epoch, so that leader had only the writes up to 14.
 * - Another write was acknowledged as 1.17 later, as after a restart of all nodes without their data.
 *
 * A write is *recent* if it was acknowledged since the ledger (ledger.ts) was last settled.
 */
import { isNewer } from '../../../cluster/model/key-verdict.ts';
import type { Ms } from '../../../lib/units.ts';
import type { StoreTraits } from '../../../traits/traits.ts';
import type { LedgerWrite, Version } from './entry.ts';
import type { LeaderHistory } from './leader-history.ts';
import type { SnapshotChain } from './snapshot-chain.ts';

export type Traits = Pick<StoreTraits, 'hasGateway' | 'isDurable' | 'keepsTombstones'>;

/** What the leader has of the written keys. */
export type LeaderRows = ReadonlyMap<string, { readonly version: Version; readonly isDeleted: boolean }>;

interface LossEvidence {
  readonly traits: Traits;
  readonly history: LeaderHistory;
  /** Null if the leader could not be read. */
  readonly rows: LeaderRows | null;
  /** When the ledger last judged all its writes. */
  readonly settledMs: Ms;
  /** The writes since then, in the order of their acknowledgements. */
  readonly recent: readonly LedgerWrite[];
  /** The snapshots of the promotions since then. */
  readonly snapshots: SnapshotChain;
  readonly mayBeDeleted: (write: LedgerWrite) => boolean;
}

/** By epoch: the lowest sequence number that was seen in it. */
type FirstSeqs = Map<number, number>;

export class LossProof {
  readonly rows: LeaderRows | null;
  readonly #evidence: LossEvidence;
  readonly #lastWriteByVersion: ReadonlyMap<string, LedgerWrite>;
  /** The first sequence numbers among the versions that the leader has. */
  readonly #firstSeqsOfRows: FirstSeqs = new Map();
  /**
   * The same for the recent writes, in one group for each period between two restarts. A store that is not durable may begin its numbers
   * again at a restart, so the numbers of two periods must not be mixed. The key of a group is the time of the restart that ends its
   * period. With restarts at 5 s and 9 s, the keys are 5000, 9000 and Infinity. A durable store has only the group Infinity.
   */
  readonly #firstSeqsUntilRestart = new Map<Ms, FirstSeqs>();
  /** Caches `#firstReusedSeq`, which is the same for many writes. */
  readonly #firstReusedSeqs = new Map<string, number>();

  constructor(evidence: LossEvidence) {
    const { rows, recent, history, traits } = evidence;
    this.rows = rows;
    this.#evidence = evidence;
    this.#lastWriteByVersion = new Map(recent.map((write) => [versionText(write.version), write]));
    for (const { version } of rows?.values() ?? []) noteVersion(this.#firstSeqsOfRows, version);
    for (const { version, acknowledgedMs } of recent) {
      const nextRestart = traits.isDurable ? undefined : history.restartSince(acknowledgedMs);
      const restartMs = nextRestart?.at_ms ?? Number.POSITIVE_INFINITY;
      const firstSeqs = this.#firstSeqsUntilRestart.get(restartMs) ?? new Map();
      noteVersion(firstSeqs, version);
      this.#firstSeqsUntilRestart.set(restartMs, firstSeqs);
    }
  }

  /** Returns false for a write that has survived, and for one whose fate is unknown. The write must be older than this proof. */
  isLost(write: LedgerWrite): boolean {
    if (this.#isMissingFromLeader(write) || this.#isMissingFromSnapshot(write)) return true;
    const isRecent = write.acknowledgedMs >= this.#evidence.settledMs;
    if (isRecent && this.#isAcknowledgedAgain(write)) return true;
    return write.version.seq >= this.#firstReusedSeq(write, isRecent);
  }

  /** The same for a write whose key is unknown, as in the trace of a leader. It is lost if it would be lost with any key. */
  isVersionLost(version: Version): boolean {
    if (version.seq >= this.#firstSeqOfLaterEpochs(version.epoch, Number.NEGATIVE_INFINITY)) return true;
    // No row is newer, so nothing has overwritten the write. Without tombstones, it may have been a delete, or may have been deleted.
    if (this.rows === null || !this.#evidence.traits.keepsTombstones) return false;
    return this.rows.values().every((row) => isNewer(version, row.version));
  }

  /** Returns the last of the recent writes that has this version. */
  lastWriteWith(version: Version): LedgerWrite | undefined {
    return this.#lastWriteByVersion.get(versionText(version));
  }

  #isMissingFromLeader(write: LedgerWrite): boolean {
    if (this.rows === null) return false;
    const row = this.rows.get(write.key);
    if (row !== undefined) return isNewer(write.version, row.version);
    // The leader has no row for the key. That proves a loss if a delete would have left a row (a tombstone), or if nobody deleted the key.
    return this.#evidence.traits.keepsTombstones || !this.#evidence.mayBeDeleted(write);
  }

  /**
   * A version from a later epoch may have overwritten the write. The snapshots show which version of the key the promoted nodes began with.
   * The write is lost if one of these nodes lacked the key (`inherited` is null), or had an older version.
   */
  #isMissingFromSnapshot({ key, version }: LedgerWrite): boolean {
    const latest = this.#latestVersion(key);
    if (latest === null || latest.epoch <= version.epoch) return false;
    const inherited = this.#evidence.snapshots.traceBack(key, latest, version.epoch);
    return inherited === null || isNewer(version, inherited);
  }

  /** Returns the leader's version of a key. If the leader could not be read, the beginning of the last promotion's epoch stands for it. */
  #latestVersion(key: string): Version | null {
    if (this.rows !== null) return this.rows.get(key)?.version ?? null;
    const { newestEpoch } = this.#evidence.snapshots;
    return newestEpoch === null ? null : { epoch: newestEpoch, seq: 0 };
  }

  /** Returns true if a later write was acknowledged with the same version as this recent write. */
  #isAcknowledgedAgain(write: LedgerWrite): boolean {
    const last = this.lastWriteWith(write.version);
    return last !== undefined && last !== write;
  }

  /**
   * Returns the lowest sequence number of the write's epoch that a later leader has given out again; Infinity if there is none. The writes
   * of the epoch with this number or a higher one are lost.
   */
  #firstReusedSeq({ version: { epoch }, acknowledgedMs }: LedgerWrite, isRecent: boolean): number {
    const { traits, history } = this.#evidence;
    // Nodes that have all lost their data begin with epoch 1 again. An epoch 2 from before that restart did not follow the new epoch 1, so
    // only the writes since the last restart before this write are evidence.
    const previousRestart = traits.isDurable ? undefined : history.restartBefore(acknowledgedMs);
    const sinceMs = previousRestart?.at_ms ?? Number.NEGATIVE_INFINITY;
    const cacheKey = `${epoch} ${sinceMs} ${isRecent}`;
    const cached = this.#firstReusedSeqs.get(cacheKey);
    if (cached !== undefined) return cached;

    const inLaterEpoch = this.#firstSeqOfLaterEpochs(epoch, sinceMs);
    // A recent write is not compared with its own epoch, because the earlier recent writes of the epoch rightly have lower numbers.
    const inSameEpoch = isRecent ? Number.POSITIVE_INFINITY : this.#firstRecentSeqOfEpoch(epoch, sinceMs);
    const firstReused = Math.min(inLaterEpoch, inSameEpoch);
    this.#firstReusedSeqs.set(cacheKey, firstReused);
    return firstReused;
  }

  /** If epoch 2 has a write 2.15, its leader had only the writes up to 1.14. The result for epoch 1 is then 15. */
  #firstSeqOfLaterEpochs(epoch: number, sinceMs: Ms): number {
    // Only kvctl's own nodes continue their numbers in a new epoch. A database (`hasGateway`) does not show where a later epoch began.
    if (this.#evidence.traits.hasGateway) return Number.POSITIVE_INFINITY;
    const firstSeqs = [...this.#firstSeqsOfRows, ...this.#firstSeqsSince(sinceMs)];
    return lowestSeq(firstSeqs.filter(([otherEpoch]) => otherEpoch > epoch));
  }

  /**
   * Recent writes should have higher numbers than all older writes of their epoch. If 1.17 is an older write, and a recent write has the
   * version 1.12, a leader has given out the numbers from 12 again. The result is then 12.
   */
  #firstRecentSeqOfEpoch(epoch: number, sinceMs: Ms): number {
    return lowestSeq(this.#firstSeqsSince(sinceMs).filter(([otherEpoch]) => otherEpoch === epoch));
  }

  /** Returns the first sequence numbers of the recent writes since a restart. An epoch can occur once for each later restart. */
  #firstSeqsSince(sinceMs: Ms): [epoch: number, seq: number][] {
    const groups = [...this.#firstSeqsUntilRestart].filter(([restartMs]) => restartMs > sinceMs);
    return groups.flatMap(([, firstSeqs]) => [...firstSeqs]);
  }
}

/** Returns Infinity for an empty list. */
function lowestSeq(firstSeqs: readonly [epoch: number, seq: number][]): number {
  return Math.min(...firstSeqs.map(([, seq]) => seq));
}

function noteVersion(firstSeqs: FirstSeqs, { epoch, seq }: Version): void {
  firstSeqs.set(epoch, Math.min(seq, firstSeqs.get(epoch) ?? seq));
}

function versionText({ epoch, seq }: Version): string {
  return `${epoch}.${seq}`;
}
