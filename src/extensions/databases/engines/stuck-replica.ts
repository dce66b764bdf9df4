/** The remedy for a replica that will never catch up by itself. It deletes nothing, because the replica may have the only copy of a write. */
import type { Plans } from '../../../lib/next-step.ts';

/** @param nodes the replica, and the primary if its files can be copied only while it is stopped */
export function byReseeding(...nodes: readonly number[]): Plans {
  return [[{ kind: 'reseed', nodes: nodes.map((node) => `n${node + 1}`) }]];
}
