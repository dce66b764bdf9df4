/** Who watches a simulated cluster from outside: the oracle, which judges, the clients, who wait, and the play, which tells. */
import type { Effect, Input, PeerRequest, PeerResponse, PutInput, ScanRange } from '../../src/store/core/message.ts';
import type { Version } from '../../src/store/core/version.ts';
import type { Frame } from './disk.ts';
import type { ClusterView, SimNode } from './sim-node.ts';

/** `wiped`: it lost everything on its disk. `restored`: it got an older copy. `truncated`: it lost the end of its log. */
export type LifeEvent = 'started' | 'crashed' | 'wiped' | 'restored' | 'truncated' | 'lost its hard state';

export interface Observer {
  /** Before everything else. */
  watches?(cluster: ClusterView): void;
  /** A node is about to take the input. */
  input?(node: SimNode, input: Input): void;
  /** A node has taken the input, and its effects are not carried out yet. */
  stepped?(node: SimNode, input: Input, effects: readonly Effect[]): void;
  /** A node took a write. `version` is the one it took for it, null if it refused. */
  admitted?(node: SimNode, put: PutInput, version: Version | null): void;
  effect?(node: SimNode, effect: Effect): void;
  /** The node reads a page of changes. */
  scans?(node: SimNode, range: ScanRange): void;
  /** The node answers this request of another; everything it speaks of must be durable. */
  responded?(node: SimNode, request: PeerRequest, answer: PeerResponse): void;
  /** The disk finished something; `isLate`: in a crash, so that the node never heard of it. */
  kept?(node: SimNode, frame: Frame, isLate: boolean): void;
  /** A crash took it. */
  lost?(node: SimNode, frame: Frame, isTorn: boolean): void;
  lived?(node: SimNode, what: LifeEvent): void;
  /** For people: a fault, a phase. */
  said?(text: string): void;
}
