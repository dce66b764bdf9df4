/** How an engine shows what a promoted node had before its first write (gateway/promotion-snapshots.ts). The numbers are `EngineRow.seq`. */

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
