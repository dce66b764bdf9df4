/** The limits on changing the write quorum of an existing cluster. */

import { majorityOf } from '../../lib/majority.ts';
import { count } from '../../lib/text.ts';
import type { StoreName } from '../../store/api/store.ts';
import { traitsOf } from '../../traits/traits.ts';

/** Explains why an existing cluster refuses a quorum. It names the cluster, because the user may have forgotten that it exists. */
export function describeTooFewFollowers(name: string, followers: number, quorum: number): string {
  return `expected a quorum from 0 to ${followers}, because cluster "${name}" has ${count(followers, 'follower')}, got ${quorum}`;
}

/**
 * Returns true if a benchmark may change the quorum of a running cluster. It must restore it afterwards, and a lower quorum takes effect
 * only when a majority of the nodes has stored it. Databases need no majority for that.
 * @param unreached the number of followers that the leader does not reach
 */
export function canRestoreQuorum(store: StoreName, nodes: number, unreached: number): boolean {
  return traitsOf(store).hasGateway || nodes - unreached >= majorityOf(nodes);
}
