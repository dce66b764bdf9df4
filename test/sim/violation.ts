/**
 * What must hold, and the error that says it did not. The numbers name them in failures.
 *
 * I12 is the gateway's, but for quorums that are none.
 */
export const INVARIANTS = {
  I1: 'an acknowledged write survives every crash, restart and promotion that had to keep it',
  I2: 'a success, and an ack, speak only of what is durable',
  I3: 'committed reads and writes of a key are linearizable',
  I4: "no replica's version of a key ever goes back but by a recorded rollback, and versions grow by one",
  I5: 'once everything is healed, all replicas become equal',
  I6: 'one leader per epoch; a promise is kept, and an epoch opens on a majority',
  I7: 'a write that failed with a definite error is never seen',
  I8: 'a write takes effect at most once, is answered once, what was committed stays so, and what an epoch opened without never returns',
  I9: 'a node holds everything up to its watermark',
  I10: 'with enough healthy followers a write succeeds, whatever the others do',
  I12: 'a request that is wrong is refused as such',
  I13: 'nothing of another lineage is stored or counted',
  I14: 'a success never reports fewer acks than the write needed when it was admitted',
  I15: 'after two promotions at once a healthy cluster has a leader without further help, and the other operator is told who it is',
  I16: 'a leader that a majority hears is not replaced without an operator',
  I17: 'once everything is healed, a cluster with failover has a leader without an operator',
  I18: 'each node waits for a time of its own before it looks for a successor to its leader',
  I19: 'a confirmed quorum stays in force under every leader until the next change',
  I20: 'a leader without responses from a majority reports it, and does not prevent a failover',
  I21: 'a write that expects a version replaces that one, pending or not, and is refused only if another one is the newest',
  I22: 'a node names the nodes that clients should ask or wait for, at the addresses of its environment',
  I23: 'a leader that is told to shut down tells the others in time, even if some of them are slow',
  I24: 'without force, an acknowledged write is lost only if a responder lost it undetected, and no node that answered still had it',
  I25: 'a node that rolls back an acknowledged write reports it',
  I26: 'a dry run disturbs no election, and no other dry run',
  I27: 'if a response calls a promotion safe, each write that was acknowledged with an unforced quorum is on a node whose data it uses',
  I28: 'in an unchanged state, a dry run and its promotion have the same verdict',
  floor: "no follower hears of a write before that write's own delay to it is over",
  frozen: 'a leader whose network is frozen sends no record, no page and no rows of a rollback',
  k_min: 'every message and a majority of the disks know the smallest need that must be honoured',
  core: "no assertion of the core's own fails",
} as const;

export type Invariant = keyof typeof INVARIANTS;

export class Violation extends Error {
  override readonly name = 'Violation';
  readonly invariant: Invariant;

  constructor(invariant: Invariant, message: string) {
    super(message);
    this.invariant = invariant;
  }
}

/** Throws unless the condition holds; the message, made only then, says what should have been true. */
export function must(condition: unknown, invariant: Invariant, message: () => string): asserts condition {
  if (!condition) throw new Violation(invariant, message());
}
