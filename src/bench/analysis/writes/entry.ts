/** What the ledger records: an entry for each acknowledged write, and a tally for each step. Times are on the clock of the run. */
import type { Ms } from '../../../lib/units.ts';
import type { DumpedRow } from '../../../store/api/api.ts';

export type Version = DumpedRow['version'];

export interface LedgerWrite {
  readonly key: string;
  readonly version: Version;
  readonly sentMs: Ms;
  readonly acknowledgedMs: Ms;
  /** The node that acknowledged it. */
  readonly node: string;
  /** A safe promotion relies on the quorum of the cluster, and a `put` step may ask for a lower one. */
  readonly quorum: 'none' | 'lower' | 'full';
  /** The total of lost writes leaves out the `warmup` of a load, and the writes that fill the keys or warm up the cluster. */
  readonly kind: 'put' | 'delete' | 'warmup' | 'fill';
}

export interface LedgerEntry extends LedgerWrite {
  readonly step: StepTally;
  /**
   * - `open`: no leader has been read since the write.
   * - `kept`: the leader had it when it was last read. A later change of the leader can still lose it.
   * - `lost`: see loss-proof.ts.
   * - `unknown`: its key was written again between a change of the leader and the next reading, which may hide a loss.
   *   The snapshot of a database's promotion prevents that (snapshot-chain.ts).
   *
   * The last two are final, so a loss is counted once, and stays counted.
   */
  fate: 'open' | 'kept' | 'lost' | 'unknown';
}

export type Fates = Record<'lost' | 'unknown', number>;

/** What became of the writes of one step. Each row of a sweep is a step. */
export class StepTally {
  readonly name: string;
  /** Shared by the rows of one sweep. */
  readonly sweep: string;
  acknowledged = 0;
  /** Its writes that a change of the leader has hit during this step, and in a later step outside of its sweep. */
  readonly own: Fates = { lost: 0, unknown: 0 };
  readonly later: Fates = { lost: 0, unknown: 0 };
  /** What this row has done to the writes of earlier rows of its sweep. */
  readonly ofEarlierRows: Fates = { lost: 0, unknown: 0 };
  /** True from a change of the leader during this step until the next reading. */
  isPending = false;

  constructor(name: string, sweep: string = name) {
    this.name = name;
    this.sweep = sweep;
  }
}
