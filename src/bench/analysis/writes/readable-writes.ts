/**
 * Decides which writes the reads of a load should have seen. A read that misses such a write is stale (staleness.ts), unless the write had
 * been lost by then. So each write that may not have survived gets a `loss`, with the time from which it may be gone.
 *
 * The *threat* to a write is the first succession (leader-history.ts) that could have lost it.
 *
 * If the last leader has overwritten a key, its data do not show whether an earlier write of that key survived. That write counts as having
 * survived if it was protected (`isProtected` in leader-history.ts). Otherwise it may be lost.
 */
import { compareDumpedVersions } from '../../../cluster/model/key-verdict.ts';
import type { Ms } from '../../../lib/units.ts';
import { beginningOf } from '../event-times.ts';
import type { AcknowledgedWrite } from '../followers/staleness.ts';
import type { LedgerEntry } from './entry.ts';
import { threatTo } from './leader-history.ts';
import type { WriteLedger } from './ledger.ts';
import type { LossProof } from './loss-proof.ts';

/** The loss of a write that may have been gone since before the load. */
const POSSIBLE_LOSS = { fromMs: Number.NEGATIVE_INFINITY, isCertain: false };

/** The newest write of each key before a load. */
export interface EarlierWrites {
  /** The writes that the leader had when the load began. */
  readonly present: readonly LedgerEntry[];
  /** The writes that the leader may have lacked. A lost write is replaced by the version that the leader had of its key. */
  readonly doubtful: readonly AcknowledgedWrite[];
}

/** Call it before the ledger gets the writes and the marks of the load, which began at `beganMs`. */
export function earlierWrites(ledger: WriteLedger, beganMs: Ms): EarlierWrites {
  const { atMs: readMs = Number.NEGATIVE_INFINITY, proof } = ledger.lastRead ?? {};
  const lastSuccessionMs = ledger.history.successions.at(-1)?.event.at_ms ?? Number.NEGATIVE_INFINITY;
  const present: LedgerEntry[] = [];
  const doubtful: AcknowledgedWrite[] = [];
  for (const entry of ledger.newest.values()) {
    // The fates of all writes are settled only by a final reading: one of a leader that accepts writes. After another reading, a lost write
    // may not have that fate yet, so the proof of the last reading is asked, too. It can judge only the writes acknowledged before it.
    const isLost = entry.fate === 'lost' || (entry.acknowledgedMs < readMs && proof?.isLost(entry));
    const isUncheckedSinceSuccession = lastSuccessionMs > Math.max(readMs, entry.sentMs);
    const write = toAcknowledgedWrite(ledger, entry, beganMs);
    if (isLost) {
      const row = proof?.rows?.get(entry.key);
      // The leader's version may never have been acknowledged, so a read that misses it stays unjudged.
      if (row !== undefined) doubtful.push({ ...write, version: row.version, mayLeaveNoValue: row.isDeleted, loss: POSSIBLE_LOSS });
    } else if (isUncheckedSinceSuccession) {
      doubtful.push({ ...write, loss: POSSIBLE_LOSS });
    } else {
      present.push(entry);
    }
  }
  return { present, doubtful };
}

interface LoadWrites {
  readonly beganMs: Ms;
  readonly earlier: EarlierWrites;
  /** The writes of the load itself. */
  readonly own: readonly LedgerEntry[];
  /** What is known at its end; null if no read depends on that. */
  readonly proof: LossProof | null;
}

/** Returns the writes on the clock of the load, with a `loss` for each that has not certainly survived the load. */
export function readableWrites(ledger: WriteLedger, { beganMs, earlier, own, proof }: LoadWrites): AcknowledgedWrite[] {
  const { history } = ledger;
  const entries = [...earlier.present, ...own];
  if (proof === null) return [...earlier.doubtful, ...entries.map((entry) => toAcknowledgedWrite(ledger, entry, beganMs))];
  const changes = history.successions.filter(({ event }) => beginningOf(event) >= beganMs);
  const changesMs = changes.map(({ event }) => beginningOf(event));
  // True if even a write that waited for a quorum is lost, as when all nodes restart without their data. Protection then proves nothing.
  const isPromiseBroken = entries.some((entry) => entry.quorum !== 'none' && proof.isLost(entry));
  const lossOf = (entry: LedgerEntry, isEarlier: boolean): AcknowledgedWrite['loss'] => {
    const threat = threatTo(entry, changes);
    if (threat === undefined) return undefined;
    const threatMs = beginningOf(threat.event);
    const fromMs = threatMs - beganMs;
    if (proof.isLost(entry)) {
      // After two successions, it is unknown which of them has lost the write.
      const isTimeKnown = threatMs === changesMs.at(-1);
      // Of the writes before the load, only the newest of each key is listed. If the leader has the key, an older one may have survived.
      const mayOlderWriteRemain = isEarlier && proof.rows?.get(entry.key) !== undefined;
      return { fromMs, isCertain: isTimeKnown && !mayOlderWriteRemain };
    }
    if (hasSurvived(entry, proof)) return undefined;
    if (!isPromiseBroken && history.isProtected(entry, beganMs)) return undefined;
    return { fromMs, isCertain: false };
  };
  const judged = entries.map((entry, index) => ({
    ...toAcknowledgedWrite(ledger, entry, beganMs),
    loss: lossOf(entry, index < earlier.present.length),
  }));
  return [...earlier.doubtful, ...judged];
}

/** Returns true if the leader's data show that a write has survived. Call it only for a write that the proof does not show to be lost. */
function hasSurvived(entry: LedgerEntry, { rows }: LossProof): boolean {
  if (rows === null) return false;
  const stored = rows.get(entry.key);
  // A missing key would have proven the loss, unless the key may have been deleted. The write then counts as having survived.
  if (stored === undefined) return true;
  return compareDumpedVersions(stored.version, entry.version) === 0;
}

function toAcknowledgedWrite(ledger: WriteLedger, entry: LedgerEntry, beganMs: Ms): AcknowledgedWrite {
  const { key, version, acknowledgedMs } = entry;
  return { key, version, acknowledgedMs: acknowledgedMs - beganMs, mayLeaveNoValue: ledger.mayBeDeleted(entry) };
}
