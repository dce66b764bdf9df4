/** Reads one key from several nodes at once. A node that cannot be read is a result, and not an error. */
import { KvctlError } from '../../lib/errors.ts';
import type { ReadFreshness, ReadResponse } from '../../store/api/api.ts';
import { type Cluster, fetchVerifiedStatus } from './cluster-ref.ts';
import { type InspectedNode, inspectNodes } from './node-reports.ts';

/** What one node has of the key. */
export type KeyCopy = { readonly node: string } & (
  | { readonly status: 'found'; readonly response: ReadResponse }
  | { readonly status: 'down' | 'paused' }
  | { readonly status: 'missing' | 'unreachable' | 'failed'; readonly error: KvctlError }
);

/** Returns what the node has said about how current its copy is, such as the time without contact to its leader. */
export function freshnessOf(copy: KeyCopy): ReadFreshness {
  if (copy.status === 'found') return copy.response;
  return copy.status === 'missing' ? copy.error.detail : {};
}

type ReadAt = (url: string) => Promise<ReadResponse>;

/** Returns one copy per id, in the order of the cluster. `timeoutMs` limits the check of a remote node's identity. */
export async function readCopies(cluster: Cluster, ids: readonly string[], timeoutMs: number, read: ReadAt): Promise<KeyCopy[]> {
  const nodes = await inspectNodes(cluster);
  return Promise.all(nodes.filter(({ id }) => ids.includes(id)).map((node) => readCopy(cluster, node, timeoutMs, read)));
}

async function readCopy(cluster: Cluster, { id: node, url, process }: InspectedNode, timeoutMs: number, read: ReadAt): Promise<KeyCopy> {
  if (process === 'stopped') return { node, status: 'down' };
  if (process === 'paused') return { node, status: 'paused' };
  try {
    // Another node may listen at the address that a remote cluster reports, so the identity is checked first. The node at the URL that the
    // user gave (`entry`) has identified itself already.
    if (cluster.target === 'remote' && node !== cluster.entry) await fetchVerifiedStatus(cluster, node, timeoutMs);
    const response = await read(url);
    return { node, status: 'found', response };
  } catch (error) {
    // An invalid request fails at every node.
    if (!(error instanceof KvctlError) || error.code === 'bad_request') throw error;
    if (error.code === 'key_not_found') return { node, status: 'missing', error };
    return { node, status: error.code === 'unreachable' ? 'unreachable' : 'failed', error };
  }
}
