/**
 * What each candidate heard from those whom it asked: who promised it the epoch, who handed over everything that it holds, and so on how many nodes the
 * opening rests. Counted from the answers that arrived, not from what the candidate makes of them.
 */
import type { NodeId, NodePosition, PeerRequest, PeerResponse, RowsRequest, VoteRequest } from '../../src/store/core/message.ts';
import { isNewer } from '../../src/store/core/version.ts';
import type { EpochHistory } from './epoch-history.ts';
import type { SimNode } from './sim-node.ts';

interface Asked {
  readonly to: NodeId;
  readonly message: VoteRequest | RowsRequest;
}

interface Candidate {
  epoch: number;
  readonly promised: Map<NodeId, NodePosition>;
  readonly blankVoters: Set<NodeId>;
  readonly complete: Set<NodeId>;
  /** The nodes to which a request of this epoch has failed. */
  readonly failed: Set<NodeId>;
  hasHeardBlank: boolean;
  readonly asked: Map<number, Asked>;
}

/** What an opening rests on. */
export interface Support {
  /** Nodes that count, the candidate aside, by id. */
  readonly responders: ReadonlyMap<NodeId, NodePosition>;
  /** The nodes that promised the epoch and have answered every request, whether their rows are gathered or not. */
  readonly answering: readonly NodeId[];
  /** The same for the blank nodes. */
  readonly blankVoters: readonly NodeId[];
  /** Where the candidate stood itself. */
  readonly own: NodePosition;
  /** The candidate is known to hold less than it had stored, so it does not count. */
  readonly isOutdated: boolean;
  readonly hasHeardBlank: boolean;
  /** Number of responders that are not outdated, the candidate included. */
  readonly holders: number;
}

export class Candidacies {
  readonly #candidates: readonly Candidate[];

  constructor(nodes: number) {
    this.#candidates = Array.from({ length: nodes }, () => ({
      epoch: 0,
      promised: new Map(),
      blankVoters: new Set(),
      complete: new Set(),
      failed: new Set(),
      hasHeardBlank: false,
      asked: new Map(),
    }));
  }

  asks(node: SimNode, to: NodeId, request: number, message: PeerRequest): void {
    if (message.t === 'vote' || message.t === 'rows') this.#of(node).asked.set(request, { to, message });
  }

  answered(node: SimNode, request: number, answer: PeerResponse): void {
    const candidate = this.#of(node);
    const asked = candidate.asked.get(request);
    if (!candidate.asked.delete(request) || asked === undefined) return;
    const { to, message } = asked;
    if (message.epoch > candidate.epoch) {
      candidate.epoch = message.epoch;
      candidate.promised.clear();
      candidate.complete.clear();
      candidate.blankVoters.clear();
      candidate.failed.clear();
      candidate.hasHeardBlank = false;
    } else if (message.epoch < candidate.epoch) return;
    if (answer.t === 'refused') candidate.failed.add(to);
    if (answer.t === 'rows' && !isNewer(answer.page.head, answer.page.coversTo)) candidate.complete.add(to);
    if (answer.t !== 'position') return;
    candidate.hasHeardBlank ||= answer.isBlank;
    if (answer.promisedEpoch !== message.epoch || answer.promisedTo !== node.id) return;
    if (answer.isBlank) candidate.blankVoters.add(to);
    else candidate.promised.set(to, answer);
  }

  failed(node: SimNode, request: number): void {
    const { asked, failed } = this.#of(node);
    const to = asked.get(request)?.to;
    if (asked.delete(request) && to !== undefined) failed.add(to);
  }

  crashed(node: SimNode): void {
    const candidate = this.#of(node);
    // Without its data, it may ask for an older epoch than before.
    candidate.epoch = 0;
    candidate.asked.clear();
    candidate.promised.clear();
    candidate.complete.clear();
  }

  /** When the candidate begins the epoch. Who reached the same epoch as it counts only with all that it holds. */
  supportOf(node: SimNode, epoch: number): Support {
    const { epoch: asked, promised, blankVoters, complete, failed, hasHeardBlank } = this.#of(node);
    const own = node.replica.nodePosition();
    const counted = [...promised].filter(([id, { watermark }]) => complete.has(id) || watermark.epoch !== own.watermark.epoch);
    const isAsked = asked === epoch;
    const others = (isAsked ? counted : []).map(([, position]) => position);
    const isOutdated = node.disk.isBehindMark || isRememberedAhead(own, [own, ...others]);
    return {
      responders: new Map(isAsked ? counted : []),
      answering: isAsked ? [...promised.keys()].filter((id) => !failed.has(id)) : [],
      blankVoters: isAsked ? [...blankVoters].filter((id) => !failed.has(id)) : [],
      own,
      isOutdated,
      hasHeardBlank,
      holders: (isOutdated ? 0 : 1) + others.filter((each) => !isRememberedAhead(each, [own, ...others])).length,
    };
  }

  #of(node: SimNode): Candidate {
    return this.#candidates[node.index] as Candidate;
  }
}

/**
 * Returns the smallest quorum for which the new leader certainly knows every acknowledged write: N - R + 1 for R nodes that answered, or 0
 * if the leader of the previous epoch is among them. See INTERNALS.md, "Opening an epoch".
 */
export function needKeptBy({ base }: EpochHistory, { responders, own, isOutdated }: Support, nodes: number): number {
  if (base === null) return 0;
  const positions = [own, ...responders.values()];
  const counted = positions.filter((each) => (each === own ? !isOutdated : !isRememberedAhead(each, positions)));
  return counted.some(({ node, ledEpoch }) => node === base.leader.id && ledEpoch === base.epoch) ? 0 : nodes - counted.length;
}

/** Returns true if some node remembers more commits than this one holds, on the same disk and from before its present start. */
function isRememberedAhead(held: NodePosition, positions: readonly NodePosition[]): boolean {
  const remembered = positions.flatMap(({ peers }) => peers.get(held.node) ?? []);
  const earlier = remembered.filter(({ incarnation, start }) => incarnation === held.incarnation && start !== held.start);
  return held.changes < Math.max(0, ...earlier.map(({ changes }) => changes));
}
