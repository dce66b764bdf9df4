/** Sends the table of the network to running processes. A process that starts gets it in its environment instead (spec/node-plan.ts). */
import type { NetworkResponse } from '../../store/api/api.ts';
import type { KvClient } from '../../store/client/kv-client.ts';
import type { LinkChanges } from '../spec/runtime-settings.ts';
import type { NodeAddress } from '../state/cluster-state.ts';

export interface DelaySequence {
  readonly seed: number;
  readonly isRestarted: boolean;
}

/** A seed in a request restarts the node's sequence of delays, so it is otherwise sent only to a node that has another one. */
export async function sendRow(
  client: KvClient,
  url: string,
  nodes: LinkChanges,
  { seed, isRestarted }: DelaySequence,
): Promise<NetworkResponse> {
  const response = await client.setNetwork(url, isRestarted ? { seed, nodes } : { nodes });
  return response.seed === seed ? response : client.setNetwork(url, { seed });
}

/**
 * Returns the responses by node. The gateway of a database takes the request for each node at that node's port.
 * @param required the nodes whose errors are thrown, once all requests have ended. Another node that fails is missing from the result.
 */
export async function askEach(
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
