/** Recognises the addresses of a cluster in the variables of a shell. */
import { HOST } from '../spec/node-plan.ts';
import { portCount } from '../spec/spec.ts';
import type { ClusterState } from '../state/cluster-state.ts';

/** Returns true if the URL leads to a port of the cluster. */
export function isClusterAddress({ spec, nodes }: ClusterState, text: string): boolean {
  const url = URL.parse(text);
  const firstPort = nodes[0]?.port;
  if (url === null || firstPort === undefined || ![HOST, 'localhost'].includes(url.hostname)) return false;
  const port = Number(url.port);
  return port >= firstPort && port < firstPort + portCount(spec);
}
