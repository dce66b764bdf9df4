/** Makes the connections of a load. To a node of kvctl they use HTTP, and the engines provide those to a database. */
import type { ConnectedCluster, Connector, Engines } from '../../cluster/drivers/engines.ts';
import type { Ms } from '../../lib/units.ts';
import { NUMBER_SETTINGS } from '../../store/api/settings.ts';
import type { StoreName } from '../../store/api/store.ts';
import { type LoadClient, LoadConnection } from '../../store/client/load-client.ts';
import { traitsOf } from '../../traits/traits.ts';

/** Returns a new connection to one node. */
export type Connect = () => LoadClient;

/** Timeout of a request with the default quorum timeout (5 s). It is far above that, so only a node that is stuck reaches it. */
export const REQUEST_TIMEOUT_MS: Ms = 30_000;
/** Timeout of a read that waits for no other node. */
export const READ_TIMEOUT_MS: Ms = 5_000;

/** Extends the timeout of a client by as much as the quorum timeout exceeds its default, so that the leader always gives up first. */
export function clientTimeoutMs(usualMs: Ms, quorumTimeoutMs: Ms): Ms {
  return usualMs + Math.max(0, quorumTimeoutMs - NUMBER_SETTINGS.QUORUM_TIMEOUT_MS.default);
}

export async function connectorOf(
  cluster: ConnectedCluster & { readonly store: StoreName },
  engines: Engines,
  quorumTimeoutMs: Ms = NUMBER_SETTINGS.QUORUM_TIMEOUT_MS.default,
): Promise<Connector> {
  const { engine } = traitsOf(cluster.store);
  if (engine !== null) return engines.connector(engine, cluster);
  const timeoutMs = clientTimeoutMs(REQUEST_TIMEOUT_MS, quorumTimeoutMs);
  return { toLeader: async ({ url }) => toNode(url, timeoutMs), forReads: ({ url }) => forLocalReads(url) };
}

export function toNode(url: string, timeoutMs = REQUEST_TIMEOUT_MS): Connect {
  return () => new LoadConnection(url, timeoutMs);
}

export function forLocalReads(url: string): Connect {
  return () => new LoadConnection(url, READ_TIMEOUT_MS, { readsLocally: true });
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
      get: (key, minVersion) => current.get(key, minVersion),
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
