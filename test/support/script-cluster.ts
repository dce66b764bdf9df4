/** The cluster of the golden scripts and of other tests of the core, which decide themselves what moves, and what goes wrong. */

import type { ReplicaEnvironment } from '../../src/cluster/simulation/new-replica.ts';
import {
  CoreCluster,
  type CoreClusterOptions,
  type CoreNode,
  digestOf,
  type VirtualMessage,
} from '../../src/cluster/simulation/stepped-cluster.ts';
import { assert } from '../../src/lib/assert.ts';
import type { Input, PeerRequest } from '../../src/store/core/message.ts';
import { MemoryStore } from '../../src/store/node/store/memory.ts';

interface ScriptClusterOptions extends CoreClusterOptions {
  /** If true, a node loses its data when it stops. */
  readonly isVolatile?: boolean;
  /** If true, commits and promises wait for a call of `stored`. */
  readonly isDiskManual?: boolean;
}

export class ScriptCluster extends CoreCluster {
  readonly #isVolatile: boolean;
  readonly #isDiskManual: boolean;

  constructor({ isVolatile = false, isDiskManual = false, ...options }: ScriptClusterOptions) {
    super(options);
    this.#isVolatile = isVolatile;
    this.#isDiskManual = isDiskManual;
  }

  override drive(node: CoreNode, ...inputs: readonly Input[]): void {
    super.drive(node, ...inputs);
    if (!this.#isDiskManual) this.completeCommit(node);
  }

  override start(node: CoreNode, environment?: ReplicaEnvironment): void {
    if (this.#isVolatile) this.wipe(node);
    super.start(node, environment);
  }

  /** Stops the node when its disk has just completed what it was storing. */
  crashStored(node: CoreNode): void {
    if (node.committing !== null) this.applyCommit(node, node.committing);
    this.crash(node);
  }

  diskFails(node: CoreNode, reason: string): void {
    assert(node.committing?.t === 'persist', `${node.id} is storing records`);
    node.committing = null;
    this.drive(node, { t: 'storeFailed', reason });
  }

  /** Removes everything that the node has stored. */
  wipe(node: CoreNode): void {
    assert(!node.isRunning, `${node.id} is down`);
    node.store = new MemoryStore(digestOf);
    node.hard = null;
    node.markedChanges = 0;
  }

  /** Breaks the connection: the message is lost, and the caller notices. */
  drop(message: VirtualMessage): void {
    this.removeFromPool(message);
    this.timeOut(message);
  }

  duplicate(message: VirtualMessage): void {
    this.pool.push({ ...message, id: ++this.messages });
  }

  /** Adds a request that no replica made. Its response is discarded. */
  send(from: CoreNode, to: CoreNode, request: PeerRequest): VirtualMessage {
    const call = { from: from.id, fromLife: from.life, to: to.id, request: 0, isOver: true };
    const message = { id: ++this.messages, from: from.id, to: to.id, call, body: { t: 'request', message: request } as const };
    this.pool.push(message);
    return message;
  }

  /** Delivers messages, stores and reads until nothing is left to do. Time does not advance. */
  settle(): void {
    for (let moves = 0; this.#move(); moves++) assert(moves < 100_000, 'the cluster comes to rest');
  }

  #move(): boolean {
    const storing = this.nodes.find(({ committing, isRunning }) => committing !== null && isRunning);
    const [message] = this.pool;
    if (storing !== undefined) this.completeCommit(storing);
    else if (message !== undefined) this.deliver(message);
    return storing !== undefined || message !== undefined;
  }
}
