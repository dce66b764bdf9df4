/**
 * A read goes back in time if it returns an older version of its key than a read that had ended before it was sent, by any client of its
 * load. A store with monotonic reads has none. An absent value is older than every version.
 */
import { isNewer, versionOf } from '../../../cluster/model/key-verdict.ts';
import type { Sample } from '../../../store/client/sample.ts';
import type { Version } from '../writes/entry.ts';

type Read = Pick<Sample, 'key' | 'version' | 'startMs' | 'endMs'>;

/** Returns those of the successful reads that go back in time. It sorts them twice, and then passes over them once. */
export function backwardReads<Item extends Read>(reads: readonly Item[]): Set<Item> {
  const byEnd = reads.toSorted((a, b) => a.endMs - b.endMs);
  const newestSeen = new Map<string, Version>();
  const isOlderThanSeen = ({ key, version }: Read): boolean => {
    const seen = newestSeen.get(key);
    return seen !== undefined && (version === null || isNewer(seen, versionOf(version)));
  };
  const found = new Set<Item>();
  let ended = 0;
  for (const read of reads.toSorted((a, b) => a.startMs - b.startMs)) {
    for (let earlier = byEnd[ended]; earlier !== undefined && earlier.endMs < read.startMs; earlier = byEnd[++ended]) {
      if (earlier.version !== null && !isOlderThanSeen(earlier)) newestSeen.set(earlier.key, versionOf(earlier.version));
    }
    if (isOlderThanSeen(read)) found.add(read);
  }
  return found;
}
