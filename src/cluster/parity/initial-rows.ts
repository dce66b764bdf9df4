/**
 * The leader's rows at the beginning of a comparison. A native client writes without a new version, so only these rows show at once
 * that it has written a key since. Without them, confirm-differences.ts has to wait for the log again.
 */
import { KvctlError } from '../../lib/errors.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import type { KvClient } from '../../store/client/kv-client.ts';
import { versionOf } from '../model/replica-diff.ts';

/** The digests of the rows, by key. */
export type InitialRows = ReadonlyMap<string, string | null>;

/** Limits the memory. */
const MAX_KEYS = 100_000;

/**
 * Redis is left out, because it cannot report its position during a dump. The number of writes stands for that of the keys, which
 * takes a whole scan.
 */
export function needsInitialRows({ store, head, replicas }: NodeStatus): boolean {
  const isAtRest = replicas.every((replica) => !replica.is_up || replica.lag_records === 0);
  return store !== 'redis' && !isAtRest && versionOf(head).seq <= MAX_KEYS;
}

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
