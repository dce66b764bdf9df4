/**
 * Decides whether the nodes that responded to a candidate are enough for an election that loses no write, and explains why not.
 *
 * A write with quorum k is on at least k + 1 of the N + 1 nodes. With R responders, N + 1 - R nodes are missing, so the write is
 * among the responders' rows if R >= N - k + 1. The leader of the newest epoch has all writes by itself. BookKeeper fences by the
 * same rule, and Flexible Paxos explains it. See docs/protocol.md, "Opening an epoch".
 */
import { majorityOf } from '../../lib/majority.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { keepsAllWrites, losslessQuorum } from './durability.ts';
import type { ElectionOptions, LeaderContact, NodeId, NodePosition } from './message.ts';
import { isOlderCopy } from './promise.ts';
import type { Member, QuorumSetting } from './record.ts';
import { isNewer } from './version.ts';

export interface Assessment {
  /** The nodes that count, the candidate included. Blank nodes do not. */
  readonly responders: readonly NodeId[];
  /** All nodes that do not count. */
  readonly missing: readonly NodeId[];
  /** The missing nodes that responded, but hold less than they had stored; see `Position.changes`. */
  readonly outdated: readonly NodeId[];
  /** The missing nodes that responded, but lost their data. */
  readonly blank: readonly NodeId[];
  readonly isMajority: boolean;
  /**
   * True if a majority responded, but too few of them have data that count. Only
   * an operator can force a leader then, which fills the others.
   */
  readonly needsRefill: boolean;
  /** The newest epoch that a responder has reached. */
  readonly reached: number;
  /** The responders that have reached the epoch `reached`, and an outdated candidate that has. */
  readonly sources: readonly NodeId[];
  /** The leader of the epoch `reached`, if it is a responder and was not deposed; otherwise null. */
  readonly leader: NodeId | null;
  /** The newest setting that the sources know of; null if no leader ever reported one. */
  readonly quorum: QuorumSetting | null;
  /** The smallest write quorum that the sources know of, see `Position.kMin`; null if no leader ever reported one. */
  readonly kMin: number | null;
  /** The smallest quorum whose writes are all on the responders: N - R + 1, or 0 if the leader of the newest epoch is among them. */
  readonly losslessForQuorum: number;
  /** The same, counting only responders that cannot have lost the end of their log undetected; see `OpenedEpoch`. */
  readonly certainForQuorum: number;
  /** True if no acknowledged write can be missing. */
  readonly isLossless: boolean;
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
  const reached = Math.max(0, ...holders.map(({ watermark }) => watermark.epoch));
  const sources = holders.filter(({ watermark }) => watermark.epoch === reached);
  const kMins = sources.flatMap(({ kMin }) => (kMin === null ? [] : [kMin]));
  const kMin = kMins.length === 0 ? null : Math.min(...kMins);
  const leader = sources.find(({ promisedEpoch }) => promisedEpoch === reached)?.promisedTo ?? null;
  const blank = positions.filter(({ isBlank }) => isBlank).map(({ node }) => node);
  const isMajority = responders.length >= majorityOf(members.length);
  const isLeader = ({ watermark, ledEpoch }: NodePosition): boolean => watermark.epoch === reached && ledEpoch === reached;
  const quorumKeptBy = (nodes: readonly NodePosition[]): number => losslessQuorum(members.length - nodes.length, nodes.some(isLeader));
  const losslessForQuorum = quorumKeptBy(counted);
  return {
    responders,
    missing: members.map(({ id }) => id).filter((id) => !responders.includes(id)),
    outdated: outdated.map(({ node }) => node),
    blank,
    isMajority,
    needsRefill: !isMajority && holders.length > 0 && responders.length + outdated.length + blank.length >= majorityOf(members.length),
    reached,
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

/** Why an epoch cannot be opened now, with a message that says what an operator can do about it. */
export interface Obstacle {
  readonly code: 'not_open' | 'not_lossless';
  readonly message: string;
}

/** Returns the options of an election that no operator has asked for. */
export function electionOptionsFor(reason: ElectionOptions['reason']): ElectionOptions {
  return { reason, isForced: false, gathers: true, quorum: null };
}

/** The node that wants to lead. */
export interface CandidateInfo {
  readonly nodeId: NodeId;
  readonly members: readonly Member[];
  readonly purpose: ElectionOptions;
}

/**
 * Returns why the epoch cannot be opened, or null if it can. It must not be used at the first start of a cluster.
 * @param own the candidate's own position
 * @param verb the message's words for what the responders did, for example `answer`
 */
export function findElectionObstacle(candidate: CandidateInfo, own: NodePosition, assessment: Assessment, verb: string): Obstacle | null {
  const { nodeId, purpose } = candidate;
  const { isForced, gathers } = purpose;
  const { outdated, isMajority, needsRefill, reached, isLossless } = assessment;
  if (outdated.includes(nodeId) && !isForced) return obstacleOfOutdated(candidate, assessment);
  if (needsRefill && !isForced) return notLossless(describeRefill(assessment));
  if (!isMajority && !needsRefill) return notOpen(describeMinority(candidate, assessment, verb));
  if (gathers && reached > own.watermark.epoch) return notLossless(describeBehind(candidate, own, assessment));
  if (isForced || (gathers && isLossless)) return null;
  const why = gathers ? describeLoss(candidate, assessment, verb) : 'the data of one node alone may lack acknowledged writes';
  const unreachable = unreachableNodes(assessment).join(', ');
  return notLossless(
    `${why}${outdatedSuffix(assessment)}; ${unreachable === '' ? '' : `start ${unreachable}, or `}use --force and lose the missing writes`,
  );
}

/** An outdated node leads only by force, which is needed only if the others cannot elect a leader without a loss. */
function obstacleOfOutdated({ nodeId }: CandidateInfo, assessment: Assessment): Obstacle {
  const { isMajority, isLossless, needsRefill, sources, responders } = assessment;
  const why = describeOutdated([nodeId]);
  const other = sources.find((node) => node !== nodeId) ?? responders[0];
  if (isMajority && isLossless) return notOpen(`${why}: promote ${other}, which fills ${nodeId} again`);
  const unreachable = unreachableNodes(assessment).join(', ');
  if (!isMajority && !needsRefill) return notOpen(`${why}: start ${unreachable}`);
  return notLossless(
    `${why}: ${unreachable === '' ? '' : `start ${unreachable}, or `}promote ${nodeId} with --force, which may lose acknowledged writes`,
  );
}

/**
 * A blank node leads only by force, with the rows that it has left, and only if no node has data that count. Only one of them may, because two
 * nodes without a hard state would start two clusters.
 * @param others the positions of the other nodes that responded
 */
export function obstacleOfBlank(
  { nodeId, members, purpose }: CandidateInfo,
  own: NodePosition,
  others: readonly NodePosition[],
): Obstacle | null {
  if (own.leftoverEpoch === undefined || others.some(({ isBlank, watermark }) => !isBlank && watermark.epoch > 0))
    return notOpen(`${nodeId} is blank: it holds nothing that counts, so promote another node`);
  const why = own.lineage === null ? describeMissingHardState([nodeId]) : describeOutdated([nodeId]);
  const missing = members.map(({ id }) => id).filter((id) => id !== nodeId && !others.some(({ node }) => node === id));
  if (missing.length > 0) return notOpen(`${why}: start ${missing.join(', ')}`);
  const best = bestLeftover([own, ...others]);
  if (purpose.isForced && best === nodeId) return null;
  const message = `${why}: promote ${best} with --force, which may lose acknowledged writes`;
  return best === nodeId ? notLossless(message) : notOpen(message);
}

/** Returns the blank node whose rows are of the newest epoch, and among equals the one whose name sorts first. */
function bestLeftover(positions: readonly NodePosition[]): NodeId | undefined {
  return positions.toSorted((a, b) => (b.leftoverEpoch ?? 0) - (a.leftoverEpoch ?? 0) || (a.node < b.node ? -1 : 1))[0]?.node;
}

export function describeMissingHardState(nodes: readonly NodeId[]): string {
  return `${nodes.join(', ')} ${nodes.length === 1 ? 'has' : 'have'} data, but the file hard-state.json is missing`;
}

/** Returns the nodes that did not respond. */
function unreachableNodes({ missing, blank, outdated }: Assessment): NodeId[] {
  return missing.filter((node) => !blank.includes(node) && !outdated.includes(node));
}

/** Says that too few nodes responded. */
function describeMinority({ members }: CandidateInfo, assessment: Assessment, verb: string): string {
  const { responders, missing } = assessment;
  const needed = majorityOf(members.length);
  const found = `${responders.length} of the ${needed} nodes of a majority ${verb}`;
  return `${found}; missing: ${missing.join(', ')}${outdatedSuffix(assessment)}; start ${needed - responders.length} more`;
}

/** Says which other node has reached an epoch that the candidate has not. */
function describeBehind({ nodeId, purpose }: CandidateInfo, own: NodePosition, { leader, reached, sources }: Assessment): string {
  if (leader === null)
    return `${sources.join(', ')} reached epoch ${reached}, and ${nodeId} only ${own.watermark.epoch}: promote ${sources[0]}`;
  const advice = purpose.reason === 'start' ? '' : `: ask again in a moment, if ${nodeId} is to lead instead`;
  return `${leader} leads epoch ${reached}, which ${nodeId} has not reached yet${advice}`;
}

/** Says which writes may be missing. */
function describeLoss({ members }: CandidateInfo, { responders, kMin, losslessForQuorum }: Assessment, verb: string): string {
  const found = `${responders.length} of ${members.length} nodes ${verb}, and writes were acknowledged with a quorum of ${kMin}`;
  return `${found}: only those with ${losslessForQuorum} or more are certainly there`;
}

function outdatedSuffix({ outdated }: Assessment): string {
  return outdated.length === 0 ? '' : ` (${describeOutdated(outdated)})`;
}

/** Says why only force helps, and what it may lose. */
function describeRefill(assessment: Assessment): string {
  const { responders, blank, outdated, missing } = assessment;
  const unreachable = unreachableNodes(assessment);
  const others = unreachable.length === 0 ? '' : `start ${unreachable.join(', ')}, or `;
  const holders = responders.join(', ');
  const lost = missing.join(', ');
  const have = responders.length === 1 ? 'has' : 'have';
  const reasons = [
    ...(blank.length === 0 ? [] : [`${blank.join(', ')} lost theirs`]),
    ...(outdated.length === 0 ? [] : [describeOutdated(outdated)]),
  ];
  const advice = `${others}use --force to fill the others from ${holders}, and lose the writes that only ${lost} had`;
  return `only ${holders} ${have} data that count, because ${reasons.join(', and ')}: ${advice}`;
}

function describeOutdated(nodes: readonly NodeId[]): string {
  return `${nodes.join(', ')} lost stored writes (a damaged log, or an older copy of the data)`;
}

/**
 * Returns why an automatic failover must not begin, or null if it may: a majority of all nodes must have lost contact with the leader.
 * @param others the positions of the other nodes that responded
 */
export function obstacleOfLeader({ nodeId, members }: CandidateInfo, others: readonly NodePosition[]): Obstacle | null {
  const namesOf = (state: LeaderContact | undefined) => others.filter(({ contact }) => contact === state).map(({ node }) => node);
  const [candidate] = namesOf('candidate');
  if (candidate !== undefined) return notOpen(`${candidate} is taking over already`);
  const missing = [nodeId, ...namesOf('missed')];
  const inContact = namesOf('heard');
  const withoutFailover = namesOf(undefined);
  const needed = majorityOf(members.length);
  if (missing.length >= needed) return null;
  const who = inContact.length === 0 ? '' : `; still in touch with one: ${inContact.join(', ')}`;
  const off = withoutFailover.length === 0 ? '' : `; started without failover: ${withoutFailover.join(', ')}`;
  return notOpen(`${needed} of ${members.length} nodes must miss their leader, and only ${missing.join(', ')} did${who}${off}`);
}

/**
 * The tie-break between concurrent automatic failovers: the candidate whose name sorts first continues, and the others wait for their
 * next election timeout.
 * @param epoch the epoch for which this node has requested votes; 0 if it has not yet
 */
export function obstacleOfRival({ nodeId }: CandidateInfo, others: readonly NodePosition[], epoch: number): Obstacle | null {
  const rival = others.find((each) => each.promisedEpoch >= epoch && each.promisedTo !== null && each.promisedTo < nodeId)?.promisedTo;
  return epoch === 0 || rival === undefined ? null : notOpen(`${rival} wants to lead, too, and goes first`);
}

/** The bootstrap needs every node. Returns null if all have responded. */
export function missingAtBootstrap(others: readonly NodeId[], responded: ReadonlyMap<NodeId, NodePosition>): Obstacle | null {
  const missing = others.filter((node) => !responded.has(node));
  return missing.length === 0 ? null : notOpen(`the first start needs every node; missing: ${missing.join(', ')}`);
}

/** The bootstrap needs nodes without data. Returns null if no node that responded has any. */
export function dataAtBootstrap(lineage: string, positions: readonly NodePosition[]): Obstacle | null {
  if (findForeignNode(lineage, positions) === undefined && !positions.some((position) => position.watermark.epoch > 0)) {
    const withRows = positions.flatMap(({ node, changes }) => (changes > 0 ? node : [])).sort();
    return withRows.length === 0 ? null : notOpen(`this is not a first start: ${describeMissingHardState(withRows)}`);
  }
  const who = positions
    .filter((position) => position.lineage !== null)
    .map((position) => position.node)
    .sort();
  const found = `this node holds no data, but ${who.join(', ')} ${who.length === 1 ? 'does' : 'do'}`;
  return notOpen(`${found}: an empty leader must not lead them; make one of them lead with ${suggest(`promote ${who[0]}`)}`);
}

/** Returns a node that belongs to another cluster, if one responded. */
export function findForeignNode(lineage: string, positions: readonly NodePosition[]): NodePosition | undefined {
  return positions.find((position) => position.lineage !== null && position.lineage !== lineage);
}

export function foreignNodeObstacle({ node, lineage }: NodePosition, ours?: string): Obstacle {
  return notOpen(`${node} belongs to another cluster (lineage ${lineage}${ours === undefined ? '' : `, ours is ${ours}`})`);
}

function notLossless(message: string): Obstacle {
  return { code: 'not_lossless', message };
}

export function notOpen(message: string): Obstacle {
  return { code: 'not_open', message };
}
