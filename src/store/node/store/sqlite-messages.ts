/**
 * The messages between the main thread and the writer thread. Each commit gets one answer, in the order of the commits.
 *
 * Rows are sent as columns, because copying 64 rows to another thread takes 15 us in this form and 53 us as objects (Node 24).
 */
import type { DamageReport } from '../../api/damage.ts';
import type { Content, KvRecord } from '../../core/record.ts';
import type { DiskFault } from './disk-fault.ts';
import type { HistoryRow, PositionRow } from './sqlite-format.ts';

export interface Columns {
  readonly keys: readonly string[];
  /** A null is a tombstone. */
  readonly values: readonly (string | null)[];
  /** Four numbers for each row: epoch, seq, need and timestamp. */
  readonly numbers: Float64Array;
}

export interface CommitRequest {
  readonly kind: 'commit';
  /** At most one row for each key. */
  readonly rows: Columns;
  /** The position as a row of the table `node`; null to keep the stored one. */
  readonly position: PositionRow | null;
  /** The openings of epochs; null to keep the stored ones. */
  readonly history: readonly HistoryRow[] | null;
  /** Keys whose rows are removed before `rows` are written. */
  readonly removed: readonly string[];
  readonly previousOf: readonly string[];
}

export type WriterRequest =
  /** Comes first, and once. */
  | { readonly kind: 'open'; readonly fault: DiskFault | null; readonly isChecked: boolean }
  | CommitRequest
  | { readonly kind: 'fault'; readonly fault: DiskFault | null }
  | { readonly kind: 'close' };

export type WriterResponse =
  /** The thread runs, and has not touched the file yet. */
  | { readonly kind: 'loaded' }
  /** The file is open and has been checked. */
  | { readonly kind: 'ready' }
  | { readonly kind: 'refused'; readonly message: string; readonly damage: DamageReport | null }
  /**
   * `previous` has the rows that were asked for, except those that did not exist. `rowCountDelta` is the change in the number of rows, and
   * `content` describes all rows after the commit.
   */
  | { readonly kind: 'persisted'; readonly previous: Columns | null; readonly rowCountDelta: number; readonly content: Content }
  | { readonly kind: 'failed'; readonly message: string; readonly damage: DamageReport | null }
  /** Another program has locked the file, and nothing was written. */
  | { readonly kind: 'locked'; readonly message: string }
  /** Not an answer to a commit: a commit has waited long for another program, or does so no more. */
  | { readonly kind: 'waiting'; readonly isLocked: boolean };

export const NUMBERS_PER_ROW = 4;

export function packRows(records: readonly KvRecord[]): Columns {
  const keys: string[] = [];
  const values: (string | null)[] = [];
  const numbers = new Float64Array(records.length * NUMBERS_PER_ROW);
  let at = 0;
  for (const { key, value, version, quorum, timestampMs } of records) {
    keys.push(key);
    values.push(value);
    numbers[at++] = version.epoch;
    numbers[at++] = version.seq;
    numbers[at++] = quorum;
    numbers[at++] = timestampMs;
  }
  return { keys, values, numbers };
}

export function unpackRows({ keys, values, numbers }: Columns): KvRecord[] {
  return keys.map((key, i) => {
    const at = i * NUMBERS_PER_ROW;
    return {
      key,
      value: values[i] as string | null,
      version: { epoch: numbers[at] as number, seq: numbers[at + 1] as number },
      quorum: numbers[at + 2] as number,
      timestampMs: numbers[at + 3] as number,
    };
  });
}
