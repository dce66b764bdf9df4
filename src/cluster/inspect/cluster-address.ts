/** Recognises the addresses of a cluster in the variables of a shell. */
import { HOST } from '../spec/node-plan.ts';
import { portCount } from '../spec/spec.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { clusterPaths } from '../state/paths.ts';
import { readState } from '../state/state-file.ts';

/** Returns true if the URL leads to a port of the cluster. */
export function isClusterAddress({ spec, nodes }: ClusterState, text: string): boolean {
  const url = URL.parse(text);
  const firstPort = nodes[0]?.port;
  if (url === null || firstPort === undefined || ![HOST, 'localhost'].includes(url.hostname)) return false;
  const port = Number(url.port);
  return port >= firstPort && port < firstPort + portCount(spec);
}

/** Returns a note if a variable of `kvctl env` leads to the cluster in the calling shell. Call it before the state file is deleted. */
export function shellVariableNotes(name: string): string[] {
  let state: ClusterState | null;
  try {
    state = readState(clusterPaths(name));
  } catch {
    // --purge also deletes a cluster whose state file is damaged.
    return [];
  }
  const variable = ['DATABASE_URL', 'KVCTL_URL'].find((each) => state !== null && isClusterAddress(state, process.env[each] ?? ''));
  if (variable === undefined) return [];
  return [`this shell's variables, such as ${variable}, still point to cluster "${name}": open a new shell to use another server`];
}
