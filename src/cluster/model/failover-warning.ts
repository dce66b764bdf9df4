/** Says if the options of a cluster make its automatic failover useless. */

/** Returns a sentence if writes cannot go on without the leader, although the cluster has failover; null if they can. */
export function failoverWarning(quorum: number, followers: number): string | null {
  if (followers < 2) return 'no node can take over by itself: that needs a majority without the leader, so at least two followers';
  if (quorum === 0)
    return 'no node can take over by itself: with quorum 0 an acknowledged write may be only on the leader; use a quorum of at least 1';
  if (quorum < followers) return null;
  return (
    `after a failover, writes fail until the old leader is back, because they need ${quorum} followers: ` +
    `use a quorum of at most ${followers - 1}`
  );
}
