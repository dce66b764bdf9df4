/**
 * Says what the rows that kvctl's own nodes have rolled back show about an acknowledged write.
 *
 * A node keeps only the newest write of each key. So a rolled-back row stands for the earlier writes of its key, too, down to the version
 * that the new leader had instead. If n1 rolls back 1.9 and the leader had 1.4, the write 1.6 of that key is lost as well.
 */
import { compareDumpedVersions, isNewer } from '../../../cluster/model/key-verdict.ts';
import type { LedgerWrite, Version } from './entry.ts';

export interface RolledBackRow {
  readonly key: string;
  readonly version: Version;
  /** The leader's version of the key when the node rolled its own back; null if the leader had none. */
  readonly instead: Version | null;
  /** False if the node knew that the election had found every acknowledged write. */
  readonly mayLoseAcknowledged: boolean;
}

type Write = Pick<LedgerWrite, 'key' | 'version'>;

export class RolledBackWrites {
  readonly #byKey: ReadonlyMap<string, readonly RolledBackRow[]>;

  /** @param rows those of all nodes, after every node has joined the last leader */
  constructor(rows: readonly RolledBackRow[]) {
    this.#byKey = Map.groupBy(rows, ({ key }) => key);
  }

  /** Returns true if a node has rolled back this very write. */
  has(write: Write): boolean {
    return this.#rowsFor(write).some(({ version }) => compareDumpedVersions(version, write.version) === 0);
  }

  /** Returns true if a later leader lacked the write. */
  isLost(write: Write): boolean {
    return this.#rowsFor(write).some(({ instead }) => instead === null || isNewer(write.version, instead));
  }

  /** Returns true if a leader had overwritten the key before the rollback, which then does not show whether that leader had the write. */
  mayHideLoss(write: Write): boolean {
    return this.#rowsFor(write).some(
      ({ version, instead, mayLoseAcknowledged }) => mayLoseAcknowledged && instead !== null && isNewer(instead, version),
    );
  }

  /** Returns the rows that are this write, or that have overwritten it. */
  #rowsFor({ key, version }: Write): RolledBackRow[] {
    return (this.#byKey.get(key) ?? []).filter((row) => !isNewer(version, row.version));
  }
}
