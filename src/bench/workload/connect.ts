/** Makes the connections of a load. To a node of kvctl they use HTTP, and the engines provide those to a database. */
import type { ConnectedCluster, Connector, Engines } from '../../cluster/drivers/engines.ts';
import type { Ms } from '../../lib/units.ts';
import type { StoreName } from '../../store/api/store.ts';
import { type LoadClient, LoadConnection } from '../../store/client/load-client.ts';
import { traitsOf } from '../../traits/traits.ts';

/** Returns a new connection to one node. */
export type Connect = () => LoadClient;

/**
 * Timeout of a request. It is far above the quorum timeout of the nodes (5 s), so only a node that is stuck reaches it. A load never ends
 * later than this after its duration.
 */
export const REQUEST_TIMEOUT_MS: Ms = 30_000;
/** Timeout of a read that waits for no other node. */
export const READ_TIMEOUT_MS: Ms = 5_000;

export const OWN_CONNECTOR: Connector = {
  toLeader: async ({ url }) => toNode(url),
  forReads:
    ({ url }) =>
    () =>
      new LoadConnection(url, READ_TIMEOUT_MS, { readsLocally: true }),
};

export async function connectorOf(cluster: ConnectedCluster & { readonly store: StoreName }, engines: Engines): Promise<Connector> {
  const { engine } = traitsOf(cluster.store);
  return engine === null ? OWN_CONNECTOR : engines.connector(engine, cluster);
}

export function toNode(url: string): Connect {
  return () => new LoadConnection(url, REQUEST_TIMEOUT_MS);
}

/**
 * Connections that follow the leader. After a promotion during a load, `moveTo` reconnects them all to the new leader. Requests to the
 * old leader end as unanswered, so that no client waits for a paused node.
 */
export class MovingTarget {
  /** For each open connection, the function that reconnects it. */
  readonly #reconnectors = new Set<() => void>();
  #target: Connect;
  #node: string;

  constructor(target: Connect, node: string) {
    this.#node = node;
    this.#target = target;
  }

  readonly connect: Connect = () => {
    let current = this.#target();
    const move = () => {
      void current.close();
      current = this.#target();
      client.node = this.#node;
    };
    this.#reconnectors.add(move);
    const client: LoadClient & { node: string } = {
      node: this.#node,
      open: () => current.open(),
      put: (key, valueText, quorum) => current.put(key, valueText, quorum),
      get: (key) => current.get(key),
      close: () => {
        this.#reconnectors.delete(move);
        return current.close();
      },
    };
    return client;
  };

  moveTo(target: Connect, node: string): void {
    this.#node = node;
    this.#target = target;
    for (const move of this.#reconnectors) move();
  }
}
