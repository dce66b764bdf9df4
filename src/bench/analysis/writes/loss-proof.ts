/**
 * Says which acknowledged writes are gone, by what is known at one moment. Each of these proves a loss:
 * - The leader lacks the key, or has an older version of it.
 * - A later epoch counts on from before the write. kvctl's own nodes continue the sequence numbers, so that leader never had it.
 * - The number of the write was given out again, as after a restart of all nodes without their data.
 */
import { isNewer } from '../../../cluster/model/key-verdict.ts';
import type { StoreTraits } from '../../../databases/traits.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Version, Write } from './entry.ts';
import type { LeaderHistory } from './leader-history.ts';

export type Traits = Pick<StoreTraits, 'hasGateway' | 'isDurable' | 'keepsTombstones'>;

/** What the leader has of the written keys. */
export type LeaderRows = ReadonlyMap<string, { readonly version: Version; readonly isDeleted: boolean }>;

interface Evidence {
  readonly traits: Traits;
  readonly history: LeaderHistory;
  /** Null if the leader could not be read. */
  readonly rows: LeaderRows | null;
  /** When the ledger was last settled, and the writes since then in the order of their acknowledgements. */
  readonly settledMs: Ms;
  readonly recent: readonly Write[];
  readonly mayBeDeleted: (write: Write) => boolean;
}

export class LossProof {
  readonly rows: LeaderRows | null;
  readonly #evidence: Evidence;
  readonly #lastByVersion: ReadonlyMap<string, Write>;
  /** The lowest sequence number of each epoch among the rows. */
  readonly #ofRows = new Map<number, number>();
  /** The same among the recent writes, by the restart after them at which the numbers may have begun again. */
  readonly #ofWrites = new Map<Ms, Map<number, number>>();
  readonly #reusedFrom = new Map<string, number>();

  constructor(evidence: Evidence) {
    const { rows, recent, history, traits } = evidence;
    this.rows = rows;
    this.#evidence = evidence;
    this.#lastByVersion = new Map(recent.map((write) => [nameOf(write.version), write]));
    for (const { version } of rows?.values() ?? []) noteVersion(this.#ofRows, version);
    for (const { version, acknowledgedMs } of recent) {
      const untilMs = (traits.isDurable ? undefined : history.restartSince(acknowledgedMs)?.at_ms) ?? Number.POSITIVE_INFINITY;
      if (!this.#ofWrites.has(untilMs)) this.#ofWrites.set(untilMs, new Map());
      noteVersion(this.#ofWrites.get(untilMs) as Map<number, number>, version);
    }
  }

  /** The write must be older than this proof. */
  isLost(write: Write): boolean {
    const isRecent = write.acknowledgedMs >= this.#evidence.settledMs;
    const isAcknowledgedAgain = isRecent && (this.acknowledgementOf(write.version) ?? write) !== write;
    return this.#isMissing(write) || isAcknowledgedAgain || write.version.seq >= this.#firstReusedSeq(write, isRecent);
  }

  /** Returns the last of the recent writes that has this version. */
  acknowledgementOf(version: Version): Write | undefined {
    return this.#lastByVersion.get(nameOf(version));
  }

  #isMissing(write: Write): boolean {
    if (this.rows === null) return false;
    const row = this.rows.get(write.key);
    if (row !== undefined) return isNewer(write.version, row.version);
    return this.#evidence.traits.keepsTombstones || !this.#evidence.mayBeDeleted(write);
  }

  #firstReusedSeq({ version: { epoch }, acknowledgedMs }: Write, isRecent: boolean): number {
    const { traits, history } = this.#evidence;
    // Nodes that have all lost their data begin with the first epoch again, so the epochs before a restart are not later ones.
    const sinceMs = (traits.isDurable ? undefined : history.restartBefore(acknowledgedMs)?.at_ms) ?? Number.NEGATIVE_INFINITY;
    const question = `${epoch} ${sinceMs} ${isRecent}`;
    const known = this.#reusedFrom.get(question);
    if (known !== undefined) return known;
    const ofWrites = [...this.#ofWrites].flatMap(([untilMs, firstSeqs]) => (untilMs > sinceMs ? [...firstSeqs] : []));
    const ofLaterEpochs = traits.hasGateway ? [] : [...this.#ofRows, ...ofWrites].filter(([other]) => other > epoch);
    const ofOwnEpoch = isRecent ? [] : ofWrites.filter(([other]) => other === epoch);
    const first = Math.min(...[...ofLaterEpochs, ...ofOwnEpoch].map(([, seq]) => seq));
    this.#reusedFrom.set(question, first);
    return first;
  }
}

function noteVersion(firstSeqs: Map<number, number>, { epoch, seq }: Version): void {
  firstSeqs.set(epoch, Math.min(seq, firstSeqs.get(epoch) ?? seq));
}

function nameOf({ epoch, seq }: Version): string {
  return `${epoch}.${seq}`;
}
