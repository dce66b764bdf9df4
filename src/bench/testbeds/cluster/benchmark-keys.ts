/** The keys of a benchmark on a cluster that others use: they have names of their own, and are removed afterwards. */
import { randomBytes } from 'node:crypto';
import type { AtLeader, ClusterWithLeader } from '../../../cluster/admin/at-leader.ts';
import { storeOf } from '../../../cluster/inspect/cluster-ref.ts';
import { traitsOf } from '../../../databases/traits.ts';

/** Every key of a benchmark begins with this prefix, which no other program is expected to use. */
const BENCHMARK_PREFIX = 'kvctl_bench_';
const KEYS_PER_PAGE = 500;
const CONCURRENT_DELETES = 50;

/** Returns a key prefix that is unique to one run, because a run on another machine may use the cluster at the same time. */
export function newPrefix(): string {
  return `${BENCHMARK_PREFIX}${randomBytes(3).toString('hex')}_`;
}

/** Removes the keys that begin with `prefix`, by default those of all runs. Returns a message if some remain. */
export async function removeBenchmarkKeys(atLeader: AtLeader, prefix: string = BENCHMARK_PREFIX): Promise<string[]> {
  try {
    await atLeader((target) => removeKeys(target, prefix));
    return [];
  } catch (error) {
    return [`the keys that begin with ${prefix} were not removed: ${(error as Error).message}`];
  }
}

/** Passes over the keys once, so it ends even if another run keeps writing. */
async function removeKeys({ cluster, client, leader }: ClusterWithLeader, prefix: string): Promise<void> {
  // A delete that waits for no follower does not wait for the simulated delays either.
  const options = traitsOf(storeOf(cluster)).canSkipQuorum ? { quorum: 0 } : {};
  let after: string | undefined;
  do {
    const { items, next } = await client.list(leader.url, { prefix, after, limit: KEYS_PER_PAGE });
    for (let from = 0; from < items.length; from += CONCURRENT_DELETES) {
      const batch = items.slice(from, from + CONCURRENT_DELETES);
      await Promise.all(batch.map(({ key }) => client.del(leader.url, key, options)));
    }
    after = next ?? undefined;
  } while (after !== undefined);
}
