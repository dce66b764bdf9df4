/**
 * The rules that decide from the statuses of nodes which one is the leader. leader.ts applies them to a cluster.
 *
 * An epoch is open only once a majority of all nodes has reached it. So a node that takes writes certainly leads if a majority
 * knows no newer epoch. All nodes are asked at once, and the result is returned as soon as it is certain, so a hanging node
 * causes no delay.
 */

import { type PollOptions, pollFor } from '../../io/wait.ts';
import type { KvctlError } from '../../lib/errors.ts';
import { majorityOf, promotionOf } from '../../lib/majority.ts';
import { compareNodeIds } from '../../lib/node-order.ts';
import type { Ms } from '../../lib/units.ts';
import type { NodeStatus, ReplicaStatus } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { compareVersions, parseVersion, type Version, ZERO } from '../../store/core/version.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { NodeAddress } from '../state/cluster-state.ts';

export interface StatusQuery {
  readonly timeoutMs: Ms;
  /** Identifies the cluster where another one may be reached at the same addresses; null if that is not known. */
  readonly lineage?: string | null | undefined;
  /**
   * True if some nodes may be unreachable from here. Then the leader's recent knowledge of them counts, too. A caller that can
   * ask all nodes does not rely on it, because the leader may have been cut off a moment ago.
   */
  readonly isRemote?: boolean | undefined;
  /** How long `askNodes` still waits for further answers once it has enough. */
  readonly lingerMs?: Ms;
  /** Called for each request that fails. */
  readonly onError?: (id: string, error: KvctlError) => void;
  /** Ends the requests, as if they had failed. */
  readonly signal?: AbortSignal | undefined;
}

export interface LeaderSearch {
  readonly leader: NodeStatus | null;
  /** The nodes that had answered when the leader was certain. Without a leader, all nodes that answer. */
  readonly answers: readonly NodeStatus[];
  /** Set if the leader is unknown, because these running nodes have not responded in time. */
  readonly timedOut?: { readonly nodes: readonly string[]; readonly afterMs: Ms };
}

/** A leader sends heartbeats at least twice a second. */
const RECENT_CONTACT_MS: Ms = 1_200;

export async function findLeaderAmong(nodes: readonly NodeAddress[], query: StatusQuery): Promise<LeaderSearch> {
  const answers = await askNodes(nodes, query, (some) => certainLeader(some, query.isRemote) !== null);
  return { leader: leaderOf(answers), answers };
}

/**
 * Calls `find` until a leader accepts writes, until `keepsWaiting` rejects a result without one, or until the time is over. Returns the
 * last result.
 */
export async function waitForOpenLeader(
  find: () => Promise<LeaderSearch>,
  pollOptions: PollOptions,
  keepsWaiting: (found: LeaderSearch) => boolean | Promise<boolean> = () => true,
): Promise<LeaderSearch> {
  const attempt = async (): Promise<{ readonly found: LeaderSearch; readonly isFinal: boolean }> => {
    const found = await find();
    return { found, isFinal: found.leader?.phase === 'open' || !(await keepsWaiting(found)) };
  };
  const { found } = await pollFor(attempt, ({ isFinal }) => isFinal, pollOptions);
  return found;
}

/** Asks all nodes for their status at once, and returns the responses. It returns early if `areEnough` accepts the responses so far. */
export async function askNodes(
  nodes: readonly NodeAddress[],
  { timeoutMs, lineage = null, lingerMs, onError, signal }: StatusQuery,
  areEnough: (answers: readonly NodeStatus[]) => boolean = () => false,
): Promise<NodeStatus[]> {
  const client = new KvClient({ timeoutMs });
  const answers: NodeStatus[] = [];
  const enough = Promise.withResolvers<void>();
  const ask = async ({ id, url }: NodeAddress): Promise<void> => {
    const answer = await client.status(url).catch((error: KvctlError) => void onError?.(id, error));
    // Another program may listen at that address, or a node of another cluster.
    if (answer === undefined || !isNodeOf(lineage, id, answer)) return;
    answers.push(answer);
    if (!areEnough(answers)) return;
    if (lingerMs === undefined) enough.resolve();
    else setTimeout(enough.resolve, lingerMs).unref();
  };
  const stop = (): void => enough.resolve();
  signal?.addEventListener('abort', stop);
  await Promise.race([Promise.all(nodes.map(ask)), enough.promise]);
  signal?.removeEventListener('abort', stop);
  await client.close();
  return [...answers];
}

/** Returns true if the answer came from that node of this cluster, and not from another one that has the same address here. */
export function isNodeOf(lineage: string | null, id: string, answer: NodeStatus): boolean {
  return answer.node === id && (answer.lineage === null || lineage === null || answer.lineage === lineage);
}

/**
 * Returns the leader according to these answers: the node that takes writes in the newest epoch, unless it was replaced.
 * Otherwise returns the node that is about to lead; null if there is none.
 */
export function leaderOf<Status extends NodeStatus>(answers: readonly Status[]): Status | null {
  const open = answers.filter((answer) => answer.phase === 'open' && !isReplaced(answer, answers));
  if (open.length > 0) return newestOf(open);
  const candidates = answers.filter(({ role, phase }) => role === 'leader' && phase !== 'open');
  return newestOf(candidates);
}

/** Returns the leader if the missing answers cannot change the result; null if that is not certain yet. */
export function certainLeader(answers: readonly NodeStatus[], isRemote = false): NodeStatus | null {
  return newestOf(answers.filter((answer) => hasMajoritySupport(answer, answers, isRemote)));
}

/** Returns the leader if it accepts writes and no node has promised a newer epoch, which would soon replace it; otherwise null. */
export function unchallengedLeader(answers: readonly NodeStatus[]): NodeStatus | null {
  const leader = leaderOf(answers);
  return leader?.phase === 'open' && leader.epoch === newestOf(answers)?.epoch ? leader : null;
}

/** Returns the answer with the newest epoch, and of several the last one; null if there is none. */
export function newestOf<Status extends NodeStatus>(answers: readonly Status[]): Status | null {
  let newest: Status | null = null;
  for (const answer of answers) {
    if (newest === null || answer.epoch >= newest.epoch) newest = answer;
  }
  return newest;
}

/**
 * Returns true for a leader that was cut off and does not know its successor. Either the successor has responded as an open leader, or a
 * node follows a leader of a newer epoch, and the old leader has lost its majority. A candidate that is stuck in a newer epoch, which no
 * other node knows, replaces no leader.
 */
export function isReplaced(leader: NodeStatus, answers: readonly NodeStatus[]): boolean {
  if (leader.phase !== 'open') return false;
  const newer = answers.filter(({ epoch }) => epoch > leader.epoch);
  if (newer.some(({ phase }) => phase === 'open')) return true;
  return newer.some(isFollowing) && !hasMajoritySupport(leader, answers);
}

function isFollowing({ node, leader }: NodeStatus): boolean {
  return leader !== null && leader !== node;
}

/** Returns true if the node takes writes, and a majority knows no newer epoch. A node that has lost its data may have forgotten one. */
function hasMajoritySupport(
  { phase, epoch, members, replicas, store }: NodeStatus,
  answers: readonly NodeStatus[],
  isRemote = false,
): boolean {
  if (phase !== 'open') return false;
  // One process speaks for all nodes of a database.
  if (traitsOf(store).hasGateway) return true;
  const supporters = new Set(answers.filter((answer) => answer.epoch <= epoch && !answer.is_blank).map(({ node }) => node));
  if (isRemote) for (const { node } of replicas.filter(isResponding)) supporters.add(node);
  return supporters.size >= majorityOf(members.length);
}

/** Returns true if the follower has just responded to its leader. */
export function isResponding({ is_up, silent_ms }: ReplicaStatus): boolean {
  return is_up && (silent_ms ?? RECENT_CONTACT_MS) < RECENT_CONTACT_MS;
}

/** A leader that kvctl cannot reach, as one of its followers reports it. */
export interface ReportedLeader {
  readonly node: string;
  readonly follower: NodeStatus;
  /** The follower has had a request of the leader within this time. */
  readonly silentMs: Ms;
}

/** Returns the leader of the newest epoch if it is not among the answers, but has just reached a follower that is; otherwise null. */
export function reportedLeaderOf(answers: readonly NodeStatus[]): ReportedLeader | null {
  const newestEpoch = newestOf(answers)?.epoch;
  for (const follower of answers) {
    const { leader: node, epoch, committed_through: committed } = follower;
    const silentMs = recentSilenceOf(follower);
    // A leader reports commits only after it has opened its epoch.
    const isOpen = epoch === newestEpoch && parseVersion(committed)?.epoch === epoch;
    if (node === null || silentMs === null || !isOpen) continue;
    const hasLeaderResponded = answers.some((answer) => answer.node === node);
    if (!hasLeaderResponded) return { node, follower, silentMs };
  }
  return null;
}

/** Returns the time since the node's last request from its leader, if that was recent; otherwise null. */
function recentSilenceOf({ leader_silent_ms: silentMs = null }: NodeStatus): Ms | null {
  return silentMs !== null && silentMs < RECENT_CONTACT_MS ? silentMs : null;
}

/**
 * Returns why none of the nodes takes over by itself; null as long as one may. Each node reports a reason only after its pre-vote. Until
 * all have done so, the number of running nodes may already show that the failover cannot succeed.
 * @param running the ids of the nodes that run; null if that is unknown
 */
export function explainMissingFailover(answers: readonly NodeStatus[], running: readonly string[] | null = null): string | null {
  // A node that has lost its data (`is_blank`) never takes over, and so reports no reason.
  const reasons = answers.filter(({ failover, is_blank }) => failover && !is_blank).map(({ failover }) => failover?.waiting_for ?? null);
  const haveAllGivenReasons = reasons.length > 0 && !reasons.includes(null);
  if (haveAllGivenReasons) return reasons[0] ?? null;
  return running === null ? null : explainTooFewRunning(answers, running);
}

/** Returns why the running nodes are too few for a failover; null if they are enough, or if none of them has responded. */
function explainTooFewRunning(answers: readonly NodeStatus[], running: readonly string[]): string | null {
  if (running.length === 0) return 'no node runs';
  const last = newestOf(answers);
  if (last === null) return null;
  // If the last leader is down, enough followers must run that each acknowledged write is on one of them. If it runs, a majority is enough.
  if (last.leader === null || !running.includes(last.leader)) {
    // `k_min` is the smallest quorum of a write that some node may still lack.
    const quorum = Math.min(...answers.map(({ k_min }) => k_min ?? Number.POSITIVE_INFINITY));
    return explainMissingMajority(running.length, quorum, last.members.length - 1);
  }
  const majority = majorityOf(last.members.length);
  return running.length >= majority ? null : `that needs ${majority} of ${last.members.length} nodes, and ${running.length} run`;
}

/**
 * Returns why this many followers cannot replace a leader that is gone without losing anything; null if they can.
 * @param quorum the smallest one that an acknowledged write may have had
 */
function explainMissingMajority(left: number, quorum: number, followers: number): string | null {
  const { lossless_promotion_needs: needed } = promotionOf(quorum, followers);
  if (needed === null) return followers === 1 ? 'one follower alone is not a majority' : `all ${followers} followers together are too few`;
  if (left >= needed) return null;
  return `that needs ${needed} of ${followers} followers, and ${left} ${left === 1 ? 'is' : 'are'} left`;
}

/** Returns the node that is the least behind, and among equals the first by name. */
export function mostAdvancedOf<Node extends { readonly node: string; readonly watermark: string | null }>(
  statuses: readonly Node[],
): Node | null {
  const versionOf = ({ watermark }: Node): Version => parseVersion(watermark ?? '') ?? ZERO;
  const byName = statuses.toSorted((a, b) => compareNodeIds(a.node, b.node));
  return byName.toSorted((a, b) => compareVersions(versionOf(b), versionOf(a)))[0] ?? null;
}
