/** The requests of an election: which are in flight, which have failed, and when each node may be asked again. election.ts handles the responses. */
import type { Ms } from '../../lib/units.ts';
import type { NodeId } from './message.ts';

const RETRY_MS = 100;
/** Interval at which a node that has responded is polled again. Its position changes only slowly. */
const REPOLL_MS = RETRY_MS * 5;

interface InFlight<Question> {
  readonly node: NodeId;
  readonly kind: Question;
}

export class ElectionRequests<Question> {
  readonly #inFlight = new Map<number, InFlight<Question>>();
  /** When a node may be asked again. */
  readonly #retryAt = new Map<NodeId, Ms>();
  /** Nodes whose last request of this phase has failed. */
  readonly #failed = new Set<NodeId>();
  /**
   * Nodes that are polled again although they have responded, because their positions prevent the election. Their last responses
   * count until the next ones arrive.
   */
  readonly #repolled = new Set<NodeId>();

  onSent(request: number, node: NodeId, kind: Question): void {
    this.#inFlight.set(request, { node, kind });
    this.#repolled.delete(node);
  }

  /** Removes a request, and returns it; undefined if it was dropped. */
  take(request: number): InFlight<Question> | undefined {
    const inFlight = this.#inFlight.get(request);
    this.#inFlight.delete(request);
    return inFlight;
  }

  onResponse(node: NodeId): void {
    this.#failed.delete(node);
  }

  /** The node did not respond, or its response is of no use. */
  onFailure(node: NodeId, now: Ms): void {
    this.#failed.add(node);
    this.#retryAt.set(node, now + RETRY_MS);
  }

  hasFailed(node: NodeId): boolean {
    return this.#failed.has(node);
  }

  mustAskAgain(node: NodeId): boolean {
    return this.#repolled.has(node);
  }

  /** Asks these nodes again after a while, although they have responded. */
  askAgain(nodes: readonly { readonly node: NodeId }[], now: Ms, afterMs: Ms = REPOLL_MS): void {
    for (const { node } of nodes) {
      if (this.#repolled.has(node) || this.#isInFlight(node)) continue;
      this.#repolled.add(node);
      this.#retryAt.set(node, now + afterMs);
    }
  }

  mayAsk(node: NodeId, now: Ms): boolean {
    return !this.#isInFlight(node) && now >= (this.#retryAt.get(node) ?? Number.NEGATIVE_INFINITY);
  }

  /** Returns when the node may be asked; Infinity if it may be now, or if its response is waited for. */
  nextAt(node: NodeId, now: Ms): Ms {
    const at = this.#retryAt.get(node) ?? now;
    return at > now && !this.#isInFlight(node) ? at : Number.POSITIVE_INFINITY;
  }

  /** Prepares a new pre-vote. */
  resetForPreVote(): void {
    this.#repolled.clear();
    this.#failed.clear();
  }

  /** Prepares the vote. Pre-votes that are still in flight are dropped, because a vote includes the node's position. */
  resetForVote(): void {
    this.#retryAt.clear();
    this.#failed.clear();
    this.#inFlight.clear();
  }

  #isInFlight(node: NodeId): boolean {
    for (const inFlight of this.#inFlight.values()) if (inFlight.node === node) return true;
    return false;
  }
}
