/** Sends the table of the network to running processes. A process that starts gets it in its environment instead (spec/node-plan.ts). */
import type { NetworkResponse } from '../../store/api/api.ts';
import type { KvClient } from '../../store/client/kv-client.ts';
import { requestOf } from '../spec/network-table.ts';
import type { NetworkRow, NodeAddress } from '../state/cluster-state.ts';

/** The client of one request. */
export type ClientFor = (id: string) => KvClient;

/**
 * Sends each node its row, and returns the responses by node. The gateway of a database takes the row of each node at that node's port.
 * @param required the nodes whose errors are thrown, once all requests have ended. Another node that fails is missing from the result.
 */
export function sendTable(
  clientFor: ClientFor,
  nodes: readonly NodeAddress[],
  rowOf: (id: string) => NetworkRow,
  required: readonly string[] = [],
): Promise<Map<string, NetworkResponse>> {
  return askEach(nodes, required, ({ id, url }) => clientFor(id).setNetwork(url, requestOf(rowOf(id))));
}

/** Returns the network that each node reports. `required` is as for `sendTable`. */
export function readNetworks(
  clientFor: ClientFor,
  nodes: readonly NodeAddress[],
  required: readonly string[],
): Promise<Map<string, NetworkResponse>> {
  return askEach(nodes, required, ({ id, url }) => clientFor(id).network(url));
}

async function askEach(
  nodes: readonly NodeAddress[],
  required: readonly string[],
  ask: (node: NodeAddress) => Promise<NetworkResponse>,
): Promise<Map<string, NetworkResponse>> {
  const results = await Promise.allSettled(nodes.map(ask));
  const responses = new Map<string, NetworkResponse>();
  for (const [index, { id }] of nodes.entries()) {
    const result = results[index] as PromiseSettledResult<NetworkResponse>;
    if (result.status === 'fulfilled') responses.set(id, result.value);
    else if (required.includes(id)) throw result.reason;
  }
  return responses;
}
