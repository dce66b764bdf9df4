/** Returns how many of the nodes are a majority: more than half of them. */
export function majorityOf(nodes: number): number {
  return Math.floor(nodes / 2) + 1;
}

/**
 * Returns the size of a majority, and how many followers a promotion needs to lose no acknowledged write: N - k + 1, and at least
 * a majority where only that may elect a leader. Null means that all followers together are not enough.
 */
export function promotionOf(k: number, followers: number, needsMajority = true) {
  const majority = majorityOf(followers + 1);
  const needed = Math.max(followers - k + 1, needsMajority ? majority : 1);
  return { majority, lossless_promotion_needs: needed <= followers ? needed : null };
}

/** Returns how many followers may fail before writes with quorum k stop. */
export function toleratedOutages(k: number, followers: number): number {
  return Math.max(0, followers - k);
}

/**
 * Returns how many nodes, including the leader, can fail so that a failover is still possible and loses no acknowledged write. A
 * write is on the leader and k followers. Where only a majority may elect a leader, it must be left as well.
 */
export function survivedFailures(k: number, followers: number, needsMajority = true): number {
  return Math.min(k, needsMajority ? followers + 1 - majorityOf(followers + 1) : followers);
}
