/**
 * What the gateway has found out about the replicas: how their logs relate to that of the primary, and whether they stream.
 *
 * Divergences are kept in a file. Some databases themselves discard the writes that a promotion has given up (`rollsBack`). With the
 * others, a replaced replica must be reseeded.
 *
 * Invariant: the record of a divergence ends only by a conclusive comparison, by new data, or by the promotion that chooses one log.
 */

import type { Advice } from '../../../../lib/next-step.ts';
import { type LogRelation, UNKNOWN_POSITION } from '../engine.ts';
import type { Stored } from '../record-file.ts';
import { byReseeding } from '../stuck-replica.ts';
import { type Fork, MissedPromotions } from './missed-promotions.ts';
import type { Tracker } from './tracker.ts';

export class Replicas {
  readonly #ids: readonly string[];
  readonly #rollsBack: boolean;
  /** The replicas that were found ahead of a primary that was open, or whose primary has begun a new log. */
  readonly #diverged: Stored<number[]>;
  /** A replica that is ahead stays so until it is compared again. */
  readonly #relations = new Map<number, LogRelation>();
  readonly #comparedIncarnations = new Map<number, string | null>();
  /** By node: the process that waits for a log which the primary lacks. It accepts no queries, so it has no incarnation. */
  readonly #stranded = new Map<number, number | null>();
  /** By node: the last link generation in which the replica has streamed. A new one begins whenever all replicas have to connect again. */
  readonly #streamedIn = new Map<number, number>();
  readonly #connecting = new Set<number>();
  readonly #missed = new MissedPromotions();
  readonly #tracker: Tracker;

  constructor(ids: readonly string[], rollsBack: boolean, diverged: Stored<number[]>, tracker: Tracker) {
    this.#tracker = tracker;
    this.#ids = ids;
    this.#rollsBack = rollsBack;
    this.#diverged = diverged;
  }

  /** The replicas that have records which the primary lacks. */
  get ahead(): number[] {
    return [...this.#ids.keys()].filter((node) => this.#relations.get(node) === 'ahead');
  }

  /** The replicas that are ahead of a primary which has taken writes since, so that no log has all writes. */
  get diverged(): number[] {
    return this.ahead.filter((node) => this.#diverged.value.includes(node));
  }

  /** The nodes that cannot roll back, and have not streamed since a promotion by this gateway. */
  get missedPromotion(): number[] {
    return this.#missed.nodes;
  }

  /** The nodes of `missedPromotion` that cannot follow the present primary with their data. A comparison overrules the positions. */
  get needingCopy(): number[] {
    return this.missedPromotion.filter((node) => {
      if (this.#missed.isFormerPrimary(node)) return true;
      const relation = this.#relations.get(node) ?? 'unknown';
      return relation === 'unknown' ? this.#missed.hasGivenUpRecords(node) : relation === 'replaced';
    });
  }

  /** True if a divergence is on record, even if this gateway has not confirmed it. */
  mayHaveDiverged(node: number): boolean {
    return this.#diverged.value.includes(node);
  }

  /** True if a replica is ahead, but has not diverged. A promotion can then still recover what the primary has lost. */
  get isPrimaryOutdated(): boolean {
    return this.ahead.some((node) => !this.mayHaveDiverged(node));
  }

  isCompared(node: number): boolean {
    return this.#relations.has(node) || this.#stranded.has(node);
  }

  strandedProcessOf(node: number): number | null {
    return this.#stranded.get(node) ?? null;
  }

  /**
   * Returns true if a comparison has shown that the replica can follow the primary. One that is ahead may not, and neither may one with
   * writes that a promotion has replaced, unless it rolls them back. The primary would overwrite its data, or count its acknowledgements.
   */
  mayFollow(node: number): boolean {
    const relation = this.#relations.get(node);
    if (relation === undefined || relation === 'ahead') return false;
    if (relation === 'replaced') return this.#rollsBack;
    return true;
  }

  /** Returns why a replica may not follow; null if it may, or if this incarnation was not compared. */
  whyExcluded(node: number, incarnation: string, primary: number): Advice | null {
    const isCompared = this.#relations.has(node) && this.#comparedIncarnations.get(node) === incarnation;
    if (!isCompared || this.mayFollow(node)) return null;
    const id = this.#ids[node] ?? '';
    const primaryId = this.#ids[primary];
    if (this.#relations.get(node) === 'replaced')
      return { finding: `${id} has writes that the promotion of ${primaryId} gave up`, next: byReseeding(node) };
    const finding = `${id} has writes that ${primaryId} has lost`;
    // Without a divergence, a promotion can still recover these writes, so reseeding the replica is not suggested.
    if (!this.mayHaveDiverged(node)) return { finding, next: [] };
    if (this.#isOtherDivergedLogLonger(node)) return { finding, next: byReseeding(node) };
    return { finding, next: [...byReseeding(node), [{ kind: 'promote', nodes: [id], isForced: true, isAlone: true }]] };
  }

  /**
   * Returns true if another diverged replica has received more of the log. A diverged replica is promoted with only its own data, so
   * promoting this one would give that up.
   */
  #isOtherDivergedLogLonger(node: number): boolean {
    const received = this.#receivedBy(node);
    return received !== UNKNOWN_POSITION && this.#diverged.value.some((other) => this.#receivedBy(other) > received);
  }

  /** Returns how far a node had received the log when it was last observed. */
  #receivedBy(node: number): number {
    return this.#tracker.of(node).stored ?? UNKNOWN_POSITION;
  }

  /** @param hasPrimaryOpened true if the primary may have taken writes since its start */
  recordComparison(node: number, incarnation: string | null, found: LogRelation, hasPrimaryOpened: boolean): void {
    // A known divergence stays, even if the primary has since removed the part of its log that showed it.
    const relation = found === 'unknown' && this.mayHaveDiverged(node) ? 'ahead' : found;
    this.#stranded.delete(node);
    this.#relations.set(node, relation);
    this.#comparedIncarnations.set(node, incarnation);
    if (relation !== 'ahead') this.#endDivergence(node);
    else if (hasPrimaryOpened && !this.mayHaveDiverged(node)) this.#diverged.save([...this.#diverged.value, node]);
  }

  recordEmptied(node: number): void {
    this.#relations.delete(node);
    this.#endDivergence(node);
  }

  recordStranded(node: number, pid: number | null): void {
    this.#relations.delete(node);
    this.#stranded.set(node, pid);
  }

  /** The primary may have taken writes in its new log, so each replica has diverged until a comparison shows otherwise. */
  recordRewind(primary: number): void {
    this.#relations.clear();
    this.#diverged.save([...this.#ids.keys()].filter((node) => node !== primary));
  }

  #endDivergence(node: number): void {
    if (this.mayHaveDiverged(node)) this.#diverged.save(this.#diverged.value.filter((other) => other !== node));
  }

  /** Records that the replica or the primary has started, perhaps with other data. A replica stays `ahead` until it is compared again. */
  invalidateComparison(node: number): void {
    this.#stranded.delete(node);
    if (this.#relations.get(node) !== 'ahead') this.#relations.delete(node);
  }

  /**
   * Records a promotion. It discards all comparisons and divergences, because they were relative to the old primary. A replica that rolls
   * back by itself gets the relation `unknown`, with which it may follow at once. Any other replica must be compared first.
   */
  recordPromotion(primary: number, fork: Fork | null): void {
    this.#stranded.clear();
    this.#relations.clear();
    const nodes = [...this.#ids.keys()];
    if (this.#rollsBack) {
      for (const node of nodes) if (node !== primary) this.#relations.set(node, 'unknown');
    } else {
      const received = nodes.map((node) => this.#receivedBy(node));
      this.#missed.recordPromotion(primary, received, fork);
    }
    if (this.#diverged.value.length > 0) this.#diverged.save([]);
  }

  hasStreamed(node: number, linkGeneration: number): boolean {
    return this.#streamedIn.get(node) === linkGeneration;
  }

  hasEverStreamed(node: number): boolean {
    return this.#streamedIn.has(node);
  }

  isConnecting(node: number): boolean {
    return this.#connecting.has(node);
  }

  isStreaming(node: number, linkGeneration: number): boolean {
    return this.hasStreamed(node, linkGeneration) && !this.isConnecting(node);
  }

  recordConnecting(node: number): void {
    this.#connecting.add(node);
  }

  recordStreaming(node: number, linkGeneration: number): void {
    this.#connecting.delete(node);
    this.#missed.recordFollowing(node);
    this.#streamedIn.set(node, linkGeneration);
  }
}
