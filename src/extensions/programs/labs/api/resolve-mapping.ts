/** Finds out how the HTTP API of running servers is called: from a mapping file, or by trying. */
import { list } from '../../../../lib/text.ts';
import type { Mapping } from '../../../../store/api/labs/dialect.ts';
import type { LabNode, LabServers } from '../servers.ts';
import { filesIn, sourcesIn, textsOf } from '../source-files.ts';
import type { SourceFile } from '../submission/source-settings.ts';
import { withFollowerReads } from './follower-reads.ts';
import { callsIn, mappingRemarks, readMapping } from './mapping-file.ts';
import { recogniseApi } from './recognise-api.ts';
import { pathsIn } from './source-paths.ts';
import { verifyMapping } from './verify-api.ts';

export interface CallOptions {
  /** The argument of --mapping. */
  readonly mapping?: string;
  /** Longest duration of a request, in ms. */
  readonly timeout: number;
}

type Nodes = Pick<LabServers, 'leader' | 'followers'>;

const DOCUMENTS = /\.(md|markdown|txt|rst)$/i;

export type KnownCalls = Required<Pick<LabServers, 'mapping' | 'absent' | 'followers'>>;

interface GivenCalls {
  /** The calls of the mapping file. */
  readonly calls?: Partial<Mapping>;
  readonly timeout: number;
}

/** Reads the mapping file of servers that already run. The remarks are for the report. */
export async function givenCalls(
  { mapping: file, timeout }: CallOptions,
  signal: AbortSignal,
): Promise<GivenCalls & { readonly remarks: readonly string[] }> {
  if (file === undefined) return { timeout, remarks: [] };
  const { parts } = await readMapping(file, signal);
  const calls = callsIn(parts);
  const unused = Object.keys(parts).filter((name) => !(name in calls));
  const notes = unused.length === 0 ? [] : [`Without a Compose file, kvctl did not use its ${list(unused)}.`];
  return { calls, timeout, remarks: [...mappingRemarks(file), ...notes] };
}

/** The same as `resolveApi`, and what the servers answer for keys without a value. */
export async function learnCalls(nodes: Nodes, given: GivenCalls, texts: readonly SourceFile[], signal: AbortSignal): Promise<KnownCalls> {
  const { mapping, followers } = await resolveApi(nodes, given, texts, signal);
  const servers = { leader: nodes.leader, followers, mapping, timeoutMs: given.timeout };
  return { mapping, followers, absent: await verifyMapping(servers, given.calls?.read === undefined, signal) };
}

/**
 * Returns the HTTP API of the servers, and the followers with the read that they have. Nothing is tried if the write and the read are
 * given. `texts` are the documentation and the sources of a submission that kvctl started.
 */
export async function resolveApi(
  { leader, followers }: Nodes,
  { calls = {}, timeout: timeoutMs }: GivenCalls,
  texts: readonly SourceFile[],
  signal: AbortSignal,
): Promise<Pick<LabServers, 'mapping' | 'followers'>> {
  const found = isWholeApi(calls) ? calls : await recogniseApi(leader, followers, signal, { ...calls, paths: pathsIn(texts) });
  const mapping = { ...found, ...calls };
  if (describesFollowers(calls)) return { mapping, followers: followers.map((peer) => readAs(mapping, peer)) };
  const own = await withFollowerReads({ leader, followers, mapping, timeoutMs }, texts, signal);
  const followerRead = own[0]?.read;
  return { mapping: followerRead === undefined ? mapping : { ...mapping, followerRead }, followers: own };
}

function isWholeApi(calls: Partial<Mapping>): calls is Mapping {
  return calls.write !== undefined && calls.read !== undefined;
}

/** Returns true if these calls of a mapping file say how followers are read, so that no other read is searched. */
export function describesFollowers(calls: Partial<Mapping>): boolean {
  return calls.followerRead !== undefined || isWholeApi(calls);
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
