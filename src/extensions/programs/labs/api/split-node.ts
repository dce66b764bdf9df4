/**
 * Finds a *split node*: one that does not agree with itself, because several processes with separate data share its port.
 *
 * The proof is a read that lacks a value, and was sent after another read of the same node had returned that value. Lag cannot explain that.
 */
import type { LabNode, Servers } from '../servers.ts';
import { Api, freshText, type LabRead, type Reply, shows } from './client.ts';

export interface SplitNode {
  readonly node: LabNode;
  readonly reply: Reply;
  /** A read that returned the value of that write, and all later ones. */
  readonly reads: readonly LabRead[];
}

export const SPLIT_CAUSE =
  'The server runs as several worker processes, and each has its own data: start only one, as in `gunicorn -w 1 --threads 16`.';

/** Reads go out at the same time, because a server may give every connection to the same process as long as that one is idle. */
export const READS_AT_ONCE = 4;
/** With four processes that take turns at random, all reads miss a given one with a probability of 0.01 %. */
export const READ_ROUNDS = 8;
/** How long a node may take to show the write, in ms. */
const SHOWN_MS = 2_000;
const PAUSE_MS = 20;

/** Returns the first split node, the leader before its followers; null if there is none, or if a write fails. */
export async function findSplitNode(servers: Servers, signal: AbortSignal): Promise<SplitNode | null> {
  const api = new Api(servers, signal);
  const [key, value] = [freshText('key'), freshText('value')];
  const reply = await api.write(servers.leader, key, value);
  if (reply.outcome !== 'success') return null;
  const nodes = [servers.leader, ...servers.followers];
  const pollOptions = { withinMs: SHOWN_MS, everyMs: PAUSE_MS, signal };
  const firstReads = await Promise.all(nodes.map((node) => api.readUntil(node, key, (read) => shows(read, value), pollOptions)));
  for (const [index, node] of nodes.entries()) {
    const reads = [firstReads[index] as LabRead];
    if (!shows(reads[0] as LabRead, value)) continue;
    for (let round = 0; round < READ_ROUNDS; round++) {
      reads.push(...(await Promise.all(Array.from({ length: READS_AT_ONCE }, () => api.read(node, key)))));
      if (reads.some(lacksKey)) return { node, reply, reads };
    }
  }
  return null;
}

/** A refusal such as 429 says nothing about the data. */
function lacksKey({ outcome, status }: LabRead): boolean {
  return outcome === 'absent' && status !== 429;
}

export function describeSplit({ node, reads }: SplitNode): string {
  const later = reads.slice(1);
  const missing = later.filter(lacksKey).length;
  return `${node.name} returned a value, and then had none for the same key in ${missing} of ${later.length} reads over new connections.`;
}
