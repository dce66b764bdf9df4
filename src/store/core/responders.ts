/**
 * The safety rules of an election. `assess` sums up the positions of the nodes that responded to a candidate, and `judge`
 * gives the verdict on that sum. The functions after them have the rules of special cases. obstacle-text.ts has the sentences.
 *
 * A candidate may lead if it has a majority, no responder has reached a newer epoch, and the responders have every acknowledged write.
 * The last rule is needed because the write quorum may be less than a majority. With N followers, a write with quorum k is on at least
 * k + 1 of the N + 1 nodes. With R responders, the candidate included, N + 1 - R nodes are missing, so the write is on a responder if
 * R >= N - k + 1. The leader of the newest epoch has all writes by itself. BookKeeper fences by the same rule, and Flexible Paxos
 * explains it. See INTERNALS.md, "Opening an epoch".
 */
import { majorityOf } from '../../lib/majority.ts';
import { keepsAllWrites, losslessQuorum } from './durability.ts';
import type { ElectionOptions, LeaderContact, NodeId, NodePosition } from './message.ts';
import { isOlderCopy } from './promise.ts';
import type { Member, QuorumSetting } from './record.ts';
import { isNewer } from './version.ts';

export interface Assessment {
  /** The nodes that count, the candidate included. Invariant: each member is either here or in `missing`. */
  readonly responders: readonly NodeId[];
  /** The nodes that do not count: those that did not respond, and those in `outdated` and `blank`. */
  readonly missing: readonly NodeId[];
  /** These responded, but hold less than they had stored; see `Position.changes`. */
  readonly outdated: readonly NodeId[];
  /** These responded, but lost their data. */
  readonly blank: readonly NodeId[];
  /** True if `responders` are a majority of all members. Two such majorities share a node, so they cannot win the same epoch. */
  readonly isMajority: boolean;
  /** True if only the outdated and blank nodes would complete a majority. Invariant: never together with `isMajority`. */
  readonly needsRefill: boolean;
  /** The newest epoch that a responder has reached. Its leader gathered all earlier writes, so nodes of older epochs add nothing. */
  readonly newestEpoch: number;
  /** The nodes whose rows the new epoch continues: the responders that have reached `newestEpoch`, and an outdated candidate that has. */
  readonly sources: readonly NodeId[];
  /** The leader of `newestEpoch`, if it is a responder and was not deposed; otherwise null. */
  readonly leader: NodeId | null;
  /** The newest setting that the sources know of; null if no leader ever reported one. */
  readonly quorum: QuorumSetting | null;
  /**
   * The k of the rule above: the smallest quorum with which a write that some node may lack was acknowledged; see `Position.kMin`. Null
   * if no leader ever reported one.
   */
  readonly kMin: number | null;
  /** Every write with at least this quorum is on a responder. It is N - R + 1, or 0 if the leader of `newestEpoch` is a responder. */
  readonly losslessForQuorum: number;
  /**
   * The same, counting only responders that have caught up since their start, and so cannot have lost the end of their log undetected.
   * It never forbids an election; see `OpenedEpoch`. Invariant: `certainForQuorum >= losslessForQuorum`.
   */
  readonly certainForQuorum: number;
  /** True if every acknowledged write is on a responder: `losslessForQuorum <= kMin`. */
  readonly isLossless: boolean;
}

/** The node that wants to lead. */
export interface CandidateInfo {
  readonly nodeId: NodeId;
  readonly members: readonly Member[];
  readonly options: ElectionOptions;
}

/** A rule of `findBrokenRule`. */
export type Rule = 'outdated' | 'needs-refill' | 'minority' | 'behind' | 'not-gathered' | 'may-lose-writes';

/** Why an election cannot proceed now. */
export type Obstacle =
  /** `votedEpoch` is null if the assessment is that of the pre-vote. */
  | { readonly t: Rule; readonly own: NodePosition; readonly assessment: Assessment; readonly votedEpoch: number | null }
  /** The candidate is blank, and has no rows left, or another node has data that count. */
  | { readonly t: 'blank' }
  /** All nodes that responded are blank. Only `best` may lead, by force, and only if no node is `missing`. */
  | { readonly t: 'all-blank'; readonly hasHardState: boolean; readonly missing: readonly NodeId[]; readonly best: NodeId }
  | { readonly t: 'foreign-node'; readonly node: NodeId; readonly lineage: string | null; readonly ours: string }
  /** Too few nodes have lost contact with the leader. */
  | {
      readonly t: 'leader-heard';
      readonly missed: readonly NodeId[];
      readonly heard: readonly NodeId[];
      readonly withoutFailover: readonly NodeId[];
    }
  | { readonly t: 'other-candidate' | 'lost-tie-break' | 'handover'; readonly node: NodeId }
  | { readonly t: 'bootstrap-lacks-nodes' | 'bootstrap-finds-rows' | 'bootstrap-finds-cluster'; readonly nodes: readonly NodeId[] }
  /** No rule is broken, and the election waits for responses that can make it safer, or for its own disk. */
  | { readonly t: 'awaits-pre-votes' | 'awaits-store' }
  | { readonly t: 'awaits-votes'; readonly nodes: readonly NodeId[] };

/** Returns the options of an election that no operator has asked for. */
export function electionOptionsFor(reason: ElectionOptions['reason']): ElectionOptions {
  return { reason, isForced: false, gathers: true, quorum: null };
}

/** `unsafe`: the candidate may lead only because it is forced, and acknowledged writes may be lost. */
export type ElectionVerdict = { readonly t: 'safe' | 'unsafe' } | { readonly t: 'refused'; readonly rule: Rule };

/** Judges a pre-vote, which is all that a dry run has, and a vote alike. */
export function judge(options: ElectionOptions, own: NodePosition, assessment: Assessment): ElectionVerdict {
  const rule = findBrokenRule(options, own, assessment);
  if (rule !== null) return { t: 'refused', rule };
  return { t: assessment.isLossless && assessment.isMajority && options.gathers ? 'safe' : 'unsafe' };
}

/** Returns the first rule that forbids the candidate to lead; null if it may. The first start of a cluster has other rules. */
function findBrokenRule({ isForced, gathers }: ElectionOptions, own: NodePosition, assessment: Assessment): Rule | null {
  const { outdated, isMajority, needsRefill, newestEpoch, isLossless } = assessment;
  // Force accepts a loss of data here.
  if (outdated.includes(own.node) && !isForced) return 'outdated';
  if (needsRefill && !isForced) return 'needs-refill';
  // Even force needs a majority of responses, against two leaders.
  if (!isMajority && !needsRefill) return 'minority';
  // Even by force, gathering must not mix the rows of two epochs.
  if (gathers && newestEpoch > own.watermark.epoch) return 'behind';
  // Force accepts the loss of acknowledged writes.
  if (isForced) return null;
  if (!gathers) return 'not-gathered';
  return isLossless ? null : 'may-lose-writes';
}

/**
 * An outdated candidate does not count, but the new epoch would continue its data, so it is a source.
 * @param others the positions of the other nodes that responded
 */
export function assess(own: NodePosition, others: readonly NodePosition[], members: readonly Member[]): Assessment {
  const positions = [own, ...others];
  const outdated = positions.filter((each) => !each.isBlank && isOlderCopy(each, positions));
  const counted = positions.filter((each) => !each.isBlank && !outdated.includes(each));
  const responders = members.map(({ id }) => id).filter((id) => counted.some(({ node }) => node === id));
  const holders = outdated.includes(own) ? [own, ...counted] : counted;
  const newestEpoch = Math.max(0, ...holders.map(({ watermark }) => watermark.epoch));
  const sources = holders.filter(({ watermark }) => watermark.epoch === newestEpoch);
  const kMins = sources.flatMap(({ kMin }) => (kMin === null ? [] : [kMin]));
  const kMin = kMins.length === 0 ? null : Math.min(...kMins);
  const leader = sources.find(({ promisedEpoch }) => promisedEpoch === newestEpoch)?.promisedTo ?? null;
  const blank = positions.filter(({ isBlank }) => isBlank).map(({ node }) => node);
  const isMajority = responders.length >= majorityOf(members.length);
  const isLeader = ({ watermark, ledEpoch }: NodePosition): boolean => watermark.epoch === newestEpoch && ledEpoch === newestEpoch;
  const quorumKeptBy = (nodes: readonly NodePosition[]): number => losslessQuorum(members.length - nodes.length, nodes.some(isLeader));
  const losslessForQuorum = quorumKeptBy(counted);
  return {
    responders,
    missing: members.map(({ id }) => id).filter((id) => !responders.includes(id)),
    outdated: outdated.map(({ node }) => node),
    blank,
    isMajority,
    needsRefill: !isMajority && holders.length > 0 && responders.length + outdated.length + blank.length >= majorityOf(members.length),
    newestEpoch,
    sources: members.map(({ id }) => id).filter((id) => sources.some(({ node }) => node === id)),
    leader: leader !== null && responders.includes(leader) ? leader : null,
    quorum: sources.reduce((newest: QuorumSetting | null, { quorum }) => newerOf(newest, quorum), null),
    kMin,
    losslessForQuorum,
    certainForQuorum: quorumKeptBy(counted.filter(({ hasCaughtUp }) => hasCaughtUp)),
    isLossless: keepsAllWrites(losslessForQuorum, kMin),
  };
}

function newerOf(a: QuorumSetting | null, b: QuorumSetting | null): QuorumSetting | null {
  return a === null || (b !== null && isNewer(b.setAt, a.setAt)) ? b : a;
}

/** Returns true if `other` has reached a newer epoch than `own`, which therefore cannot lead it. */
export function isAhead(other: NodePosition, own: NodePosition): boolean {
  return !other.isBlank && other.watermark.epoch > own.watermark.epoch;
}

/**
 * A blank node leads only by force, with the rows that it has left, and only if no node has data that count. Only one of them may, because two
 * nodes without a hard state would start two clusters.
 * @param others the positions of the other nodes that responded
 */
export function obstacleOfBlank(
  { nodeId, members, options }: CandidateInfo,
  own: NodePosition,
  others: readonly NodePosition[],
): Obstacle | null {
  if (own.leftoverEpoch === undefined || others.some(({ isBlank, watermark }) => !isBlank && watermark.epoch > 0)) return { t: 'blank' };
  const missing = members.map(({ id }) => id).filter((id) => id !== nodeId && !others.some(({ node }) => node === id));
  const best = others.reduce(withBetterLeftover, own).node;
  if (missing.length === 0 && options.isForced && best === nodeId) return null;
  return { t: 'all-blank', hasHardState: own.lineage !== null, missing, best };
}

/** Returns the blank node whose rows are of the newer epoch, and among equals the one whose name sorts first. */
function withBetterLeftover(a: NodePosition, b: NodePosition): NodePosition {
  const lead = (a.leftoverEpoch ?? 0) - (b.leftoverEpoch ?? 0);
  return lead > 0 || (lead === 0 && a.node < b.node) ? a : b;
}

/**
 * An automatic failover begins only if a majority of all nodes have lost contact with the leader.
 * @param others the positions of the other nodes that responded
 */
export function obstacleOfLeader({ nodeId, members }: CandidateInfo, others: readonly NodePosition[]): Obstacle | null {
  const namesOf = (state: LeaderContact | undefined): NodeId[] => others.filter(({ contact }) => contact === state).map(({ node }) => node);
  const [candidate] = namesOf('candidate');
  if (candidate !== undefined) return { t: 'other-candidate', node: candidate };
  const missed = [nodeId, ...namesOf('missed')];
  if (missed.length >= majorityOf(members.length)) return null;
  return { t: 'leader-heard', missed, heard: namesOf('heard'), withoutFailover: namesOf(undefined) };
}

/**
 * The tie-break between concurrent automatic failovers: the candidate whose name sorts first continues, and the others wait for their
 * next election timeout.
 * @param epoch the epoch for which this node has requested votes
 */
export function obstacleOfRival({ nodeId }: CandidateInfo, others: readonly NodePosition[], epoch: number): Obstacle | null {
  const rival = others.find((each) => each.promisedEpoch >= epoch && each.promisedTo !== null && each.promisedTo < nodeId)?.promisedTo;
  return rival === undefined || rival === null ? null : { t: 'lost-tie-break', node: rival };
}

/** The first start of a cluster needs every node. */
export function missingAtBootstrap(others: readonly NodeId[], responded: ReadonlyMap<NodeId, NodePosition>): Obstacle | null {
  const nodes = others.filter((node) => !responded.has(node));
  return nodes.length === 0 ? null : { t: 'bootstrap-lacks-nodes', nodes };
}

/** The first start of a cluster needs nodes without data. */
export function dataAtBootstrap(lineage: string, positions: readonly NodePosition[]): Obstacle | null {
  const namesOf = (isMeant: (position: NodePosition) => boolean): NodeId[] =>
    positions
      .filter(isMeant)
      .map(({ node }) => node)
      .sort();
  if (obstacleOfForeignNode(lineage, positions) !== null || positions.some(({ watermark }) => watermark.epoch > 0))
    return { t: 'bootstrap-finds-cluster', nodes: namesOf((position) => position.lineage !== null) };
  const nodes = namesOf(({ changes }) => changes > 0);
  return nodes.length === 0 ? null : { t: 'bootstrap-finds-rows', nodes };
}

/** No node that responded may belong to another cluster. */
export function obstacleOfForeignNode(ours: string, positions: readonly NodePosition[]): Obstacle | null {
  const foreign = positions.find(({ lineage }) => lineage !== null && lineage !== ours);
  return foreign === undefined ? null : { t: 'foreign-node', node: foreign.node, lineage: foreign.lineage, ours };
}
