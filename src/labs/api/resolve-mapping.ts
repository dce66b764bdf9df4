/** Finds out how the HTTP API of running servers is called: from a mapping file, or by trying. */
import type { ProgressOutput } from '../../io/progress.ts';
import type { Mapping } from '../../store/api/labs/dialect.ts';
import type { LabNode, LabServers } from '../servers.ts';
import { filesIn, sourcesIn, textsOf } from '../source-files.ts';
import type { SourceFile } from '../submission/source-settings.ts';
import { withFollowerReads } from './follower-reads.ts';
import { readMapping } from './mapping-file.ts';
import { describeMapping, recogniseApi } from './recognise-api.ts';
import { verifyMapping } from './verify-api.ts';

export interface CallOptions {
  /** The mapping file with the HTTP API of the servers; by default the API is detected. */
  readonly mapping?: string;
  /** Longest duration of a request, in ms. */
  readonly timeout: number;
}

type Nodes = Pick<LabServers, 'leader' | 'followers'>;

const DOCUMENTS = /\.(md|markdown|txt|rst)$/i;

export type KnownCalls = Required<Pick<LabServers, 'mapping' | 'absent' | 'followers'>>;

/** The same as `resolveApi`, and what the servers answer for keys without a value. */
export async function learnCalls(
  nodes: Nodes,
  options: CallOptions,
  texts: readonly SourceFile[],
  signal: AbortSignal,
): Promise<KnownCalls> {
  const { mapping, followers } = await resolveApi(nodes, options, texts, signal);
  const servers = { leader: nodes.leader, followers, mapping, timeoutMs: options.timeout };
  return { mapping, followers, absent: await verifyMapping(servers, options.mapping === undefined, signal) };
}

/** Does that as a step whose progress is shown. */
export async function detectApi(
  nodes: Nodes,
  options: CallOptions,
  texts: readonly SourceFile[],
  { out, signal }: { readonly out: ProgressOutput; readonly signal: AbortSignal },
): Promise<KnownCalls> {
  const calls = await out.step('detecting the HTTP API of the servers', () => learnCalls(nodes, options, texts, signal));
  out.note(`Detected API: ${describeMapping(calls.mapping)}`);
  return calls;
}

/**
 * Returns the HTTP API of the servers, from the mapping file or by trying, and the followers with the read that they have. `texts` are the
 * documentation and the sources, which may name it.
 */
export async function resolveApi(
  { leader, followers }: Nodes,
  { mapping: file, timeout: timeoutMs }: CallOptions,
  texts: readonly SourceFile[],
  signal: AbortSignal,
): Promise<Pick<LabServers, 'mapping' | 'followers'>> {
  if (file !== undefined) {
    const mapping = await readMapping(file, signal);
    return { mapping, followers: followers.map((peer) => readAs(mapping, peer)) };
  }
  const mapping = await recogniseApi(leader, followers, signal);
  const own = await withFollowerReads({ leader, followers, mapping, timeoutMs }, texts, signal);
  const followerRead = own[0]?.read;
  return { mapping: followerRead === undefined ? mapping : { ...mapping, followerRead }, followers: own };
}

/** Returns the follower with the read that the mapping has for followers. */
export function readAs({ followerRead }: Mapping, peer: LabNode): LabNode {
  return followerRead === undefined ? peer : { ...peer, read: followerRead };
}

/** Returns the documentation and the sources of a submission, which may name its API. */
export function textsIn(root: string): readonly SourceFile[] {
  const documents = filesIn(root).filter((file) => DOCUMENTS.test(file));
  return [...textsOf(root, documents), ...sourcesIn(root)];
}
