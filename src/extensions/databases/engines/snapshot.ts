/** How an engine shows what a promoted node had before its first write (gateway/promotion-snapshots.ts). The numbers are `EngineRow.seq`. */
import { sleep } from '../../../io/wait.ts';
import type { Ms } from '../../../lib/units.ts';

export type SnapshotContents =
  /** For an engine that logs its writes in the order of their numbers: the node had this write and all before it in its log. */
  | { readonly head: number }
  /** For an engine in which that is true only within each key: the number of each key's newest write, also of a delete. */
  | { readonly seqByKey: ReadonlyMap<string, number> };

/** Reads one snapshot of one node. Call each method once, in this order. `close` may come at any time. */
export interface SnapshotReader {
  /** Fixes the moment that `read` shows. Call it after `Engine.lead`. It takes one round trip at most, however many keys there are. */
  begin(): Promise<void>;
  /** The node may take writes meanwhile. */
  read(): Promise<SnapshotContents>;
  close(): void;
}

/** How many keys are asked of an engine at once. A snapshot has no values, so this can be more than `SCAN_ROWS`. */
export const SNAPSHOT_ROWS = 1_000;

/** A long scan competes with the first writes of the new primary for the processors, which would lengthen the outage. So it waits first. */
const BEFORE_LONG_SCAN_MS: Ms = 500;

export interface SnapshotRow {
  readonly key: string;
  readonly seq: number;
}

/** @param nextBatch returns the next `SNAPSHOT_ROWS` keys, and fewer at the end */
export async function readInBatches(nextBatch: () => Promise<readonly SnapshotRow[]>): Promise<SnapshotContents> {
  const seqByKey = new Map<string, number>();
  for (let isFirst = true; ; isFirst = false) {
    const rows = await nextBatch();
    for (const { key, seq } of rows) seqByKey.set(key, seq);
    if (rows.length < SNAPSHOT_ROWS) return { seqByKey };
    if (isFirst) await sleep(BEFORE_LONG_SCAN_MS);
  }
}
