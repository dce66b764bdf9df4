/**
 * The leader's rows at the beginning of a comparison. A native client writes without a new version, so only these rows show at once
 * that it has written a key since. Without them, confirm-differences.ts has to wait for the log again.
 */
import { KvctlError } from '../../lib/errors.ts';
import type { KvClient } from '../../store/client/kv-client.ts';

/** The digests of the rows, by key. */
export type InitialRows = ReadonlyMap<string, string | null>;

/** Limits the memory. */
const MAX_KEYS = 100_000;

/** Returns null unless all rows were read before the signal aborted, because a key that was left out would count as new. */
export async function readInitialRows(client: KvClient, url: string, signal: AbortSignal): Promise<InitialRows | null> {
  try {
    const dump = await client.openDump(url, signal);
    try {
      if (dump.count > MAX_KEYS) return null;
      const rows = new Map<string, string | null>();
      for await (const batch of dump.batches) for (const { key, digest } of batch) rows.set(key, digest);
      return rows;
    } finally {
      dump.end();
    }
  } catch (error) {
    // The comparison reports a leader that cannot be read.
    if (error instanceof KvctlError || signal.aborted) return null;
    throw error;
  }
}
