/** All connections of one load: those to the leader, and those to each node that gets reads. */
import type { Connect } from './connect.ts';
import { ConnectionPool } from './connection-pool.ts';
import { ReadNode } from './read-node.ts';

export class LoadConnections {
  readonly leader: ConnectionPool;
  /** They get the reads. Without any, the reads go to the leader. */
  readonly readNodes: readonly ReadNode[];
  /** How many connections to the leader `open` makes. */
  readonly count: number;

  constructor(count: number, toLeader: Connect, toReadNodes: readonly Connect[] = []) {
    this.count = count;
    this.leader = new ConnectionPool(toLeader);
    this.readNodes = toReadNodes.map((connect) => new ReadNode(connect));
  }

  async open(): Promise<void> {
    await Promise.all([this.leader, ...this.readNodes].map((target) => target.open(this.count)));
  }

  async close(): Promise<void> {
    await Promise.all([this.leader, ...this.readNodes].map((target) => target.close()));
  }
}

interface Closable {
  close(): Promise<unknown>;
}

/** Runs `work`, and then closes the connections. An abort closes them at once, which ends the requests that are under way. */
export async function closingAfter<T>(connections: Closable, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
  const closeOnAbort = (): void => void connections.close();
  signal.addEventListener('abort', closeOnAbort);
  try {
    return await work();
  } finally {
    signal.removeEventListener('abort', closeOnAbort);
    await connections.close();
  }
}
