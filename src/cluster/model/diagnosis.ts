/**
 * Decides why a cluster accepts no writes, and which next steps help. `status`, `promote`, `put`, `doctor` and the dashboard all use it, so
 * that none of them recommends a command that would be refused. The caller (inspect/advice.ts) collects the facts as a `SeenCluster`.
 *
 * Begin at `diagnose`. Its result has alternative plans, each a list of next steps that is enough by itself, such as "restart n2" or "lower
 * the quorum to 2".
 *
 * The kinds of steps whose names are not commands:
 * - `ask`: make a dry run of a promotion, which shows why the node cannot lead.
 * - `wait`: the nodes elect a leader by themselves.
 * - `refill`: the leader opens a new epoch by force, so that blank nodes need not wait for the others.
 * - `purge`: the nodes delete their data, and a leader fills them again.
 * - `accept`: the nodes go on with their damaged data.
 * - `renew`: create the cluster again, because no node has data.
 *
 * The trait `successor` says how a store gets its next leader: the nodes elect one (`elected`), an operator promotes one with the votes of
 * a majority (`by majority`), or an operator promotes `any` node without votes.
 */

import { majorityOf } from '../../lib/majority.ts';
import type { Advice, NextStep, Plans, Promotion, Recovery } from '../../lib/next-step.ts';
import { formatPlans } from '../../lib/next-step-text.ts';
import type { CommandsFor } from '../../lib/suggested-command.ts';
import { count } from '../../lib/text.ts';
import type { StoreName } from '../../store/api/store.ts';
import { keepsAllWrites, losslessQuorum } from '../../store/core/durability.ts';
import { traitsOf } from '../../traits/traits.ts';
import { omitUndefined, trueOrAbsent } from './omit-undefined.ts';

/**
 * `cut off`: a partition separates the node from the leader, in one direction or both.
 * `connecting`: it responds, but its link to the leader is down, and no partition explains that.
 * `catching up`: it was away, or is new, and gets what it missed.
 * `stuck`: it will never catch up by itself, like a follower that refuses the leader's token.
 * `unreachable`: its process runs, or runs elsewhere, and does not respond.
 */
export type NodeCondition = 'running' | 'connecting' | 'catching up' | 'stuck' | 'cut off' | 'paused' | 'stopped' | 'unreachable';

/** Returns the name that people see for the state of a node. JSON and CSV have the state itself. */
export function stateName(state: string): string {
  return state === 'stopped' ? 'down' : state;
}

/** After this time, a follower is no longer expected to connect by itself. */
const CONNECT_MS = 30_000;

/** What is known of a node, from outside and by its leader. */
export interface NodeSignals {
  readonly process: 'running' | 'paused' | 'stopped' | 'elsewhere';
  /** True if a partition separates the node from the leader. */
  readonly isCut: boolean;
  /** True if the leader reports its link as down. */
  readonly isConnecting?: boolean;
  /** True if it responds, or if the leader says so: only the leader has to reach it. */
  readonly isAnswering: boolean;
  /** False if the leader still sends it what it missed. */
  readonly isStreaming: boolean;
  readonly isStuck?: boolean;
}

/** Every part of kvctl that names the condition of a node has it from here. */
export function conditionOf({ process, isCut, isConnecting, isAnswering, isStreaming, isStuck }: NodeSignals): NodeCondition {
  if (process === 'paused' || process === 'stopped') return process;
  if (isCut) return 'cut off';
  if (!isAnswering) return 'unreachable';
  if (isStuck) return 'stuck';
  if (isConnecting) return 'connecting';
  return isStreaming ? 'running' : 'catching up';
}

/** The result of a dry run of promoting a node. */
export type NodeCandidacy =
  /** It could lead, and no acknowledged write would be lost. */
  | { readonly kind: 'safe' }
  /** It could lead without force, but a setting of a database's replica may have changed its data. */
  | { readonly kind: 'doubtful' }
  /** It needs a forced promotion, because acknowledged writes may be lost. `why` and `complete` are from its refusal. */
  | { readonly kind: 'unsafe'; readonly why: string; readonly complete?: readonly string[] | undefined }
  /** It cannot lead now. */
  | { readonly kind: 'impossible'; readonly why: string };

export interface SeenNode {
  readonly id: string;
  readonly condition: NodeCondition;
  /** Null while there is a leader that is not cut off, and if the node has not reported it yet. */
  readonly candidacy: NodeCandidacy | null;
  /** True for a node that lost its data and has not been refilled by a leader. It cannot store a write yet, and counts for no majority. */
  readonly isBlank?: boolean;
  /** True for a node that lost the end of its log. It counts for no majority, but can be forced to lead. */
  readonly isOutdated?: boolean;
  /** True for a database's node without data. */
  readonly isEmpty?: boolean;
  /** True for a database's replica whose promotion would give up the writes of all other nodes. */
  readonly hasDiverged?: boolean;
  /** True for a database's node that is down, and returns only by a restart that copies the data of a running leader. */
  readonly needsCopy?: boolean;
  /** True if the state file names it as the leader. */
  readonly isNotedLeader?: boolean;
  /** Higher for the diverged replica with the longer log. */
  readonly logPosition?: number | undefined;
  /** How long it has been `connecting`. */
  readonly connectingMs?: number | undefined;
  /** True if a partition keeps the node from others, and a `heal` that names it would be refused, or would not be enough. */
  readonly isCut?: boolean;
  /** The nodes from which a partition separates it, in one direction or both. Absent if there are none. */
  readonly cutFrom?: readonly string[];
  /** Set if the node cannot run with its files, so that a plain restart does not help. */
  readonly damage?: SeenDamage;
  /** What repairs a node that is stuck. Without this field, a restart does. */
  readonly repair?: Plans;
}

export interface SeenDamage {
  /** True if the files can be read, so that `restart --force` can accept them as they are. */
  readonly isAcceptable: boolean;
  /** True if the node has promised a newer epoch than the running nodes know, so that they may lack its writes. */
  readonly isAhead: boolean;
}

export interface SeenCluster {
  readonly nodes: readonly SeenNode[];
  /** The node that takes writes; null if none does. */
  readonly leader: string | null;
  /** The leader, or the last one that was seen. */
  readonly lastLeader: string | null;
  readonly quorum: number;
  /** The smallest quorum of a write that some node may lack; by default `quorum`. */
  readonly kMin?: number;
  readonly store: StoreName;
  /** True if a database commits writes without their copies. */
  readonly isUnreplicated?: boolean;
  /** How long the leader may be silent before another node takes over by itself; 0 or absent if automatic failover is off. */
  readonly failoverMs?: number;
  /** Only without a leader: true if automatic failover is on, and no node has said why it cannot take over. */
  readonly hasSuccessor?: boolean;
  /** True if the cluster has never had a leader. The first one needs every node, and no promotion. */
  readonly isFirstStart?: boolean;
  /** True if the nodes are probably still starting, so that no change helps. */
  readonly isStarting?: boolean;
}

export interface Diagnosis {
  /** `too few`: a node leads, but fewer followers than the quorum can have a write. `connecting`: enough can, once they connect. */
  readonly kind: 'too few' | 'connecting' | 'no leader';
  /** How many nodes can have a write: followers if one leads, else all. */
  readonly available: number;
  /** The last leader, if its process runs and does not respond: perhaps it is only slow. */
  readonly unresponsiveLeader: string | null;
  /** Present if a follower is stuck. It may still acknowledge writes that it cannot apply. */
  readonly hasStuckFollower?: true;
  /** Present if the followers that are cut off from the leader are enough to elect another one, and to store its writes. */
  readonly mayFailOver?: true;
  /** The leader, if a partition separates it from all followers. */
  readonly cutOffLeader?: string;
  /** Present if the nodes elect a leader that will have too few followers: the number of its followers. */
  readonly followersAfterFailover?: number;
  /** Alternative plans. Each is a sequence of steps that is enough by itself. */
  readonly plans: Plans;
}

/** Whether the node can store writes without a repair, so that a quorum may count on it. */
export function isAvailable({ condition }: Pick<SeenNode, 'condition'>): boolean {
  return condition === 'running' || condition === 'connecting' || condition === 'catching up';
}

export type Availability = Pick<SeenNode, 'id' | 'condition' | 'isCut' | 'cutFrom' | 'isBlank' | 'needsCopy'>;

/**
 * Marks the nodes that a partition separates from the leader. Without a leader, the available node with the fewest cut links takes its
 * place. If a leader is separated from all its followers, it is the one node that is cut off. A single link does not show which of its ends
 * is cut off, so an only follower still counts as that node.
 * @param cuts the directions that are cut, like `n1 n2`
 */
export function withPartitions(nodes: readonly Availability[], leader: string | null, cuts: ReadonlySet<string>): Availability[] {
  const ids = nodes.map(({ id }) => id);
  const cutFrom = (node: string): string[] => ids.filter((id) => cuts.has(`${id} ${node}`) || cuts.has(`${node} ${id}`));
  const [bestConnected] = nodes.filter(isAvailable).sort((a, b) => cutFrom(a.id).length - cutFrom(b.id).length);
  // A node counts as cut off if a partition separates it from this one.
  const referenceNode = leader ?? bestConnected?.id ?? '';
  const isCutOffNode = (id: string): boolean => cutFrom(referenceNode).includes(id);
  const isLeaderCutOff = leader !== null && nodes.length > 2 && cutFrom(leader).length === nodes.length - 1;
  const marked = nodes.map(({ id, condition, isBlank }): Availability => {
    if (isLeaderCutOff && id === leader) return { id, condition: 'cut off', isCut: false };
    // The leader reports every follower as cut off, but one that reaches another follower is not.
    const reachesOthers = cutFrom(id).length < nodes.length - 1 && (isAvailable({ condition }) || condition === 'cut off');
    if (isLeaderCutOff && !isBlank) return { id, condition: reachesOthers ? 'running' : condition, isCut: false };
    // A node without data also needs its links to the other followers; see `canRefillBlankNodes`.
    if (isBlank && cutFrom(id).length > 0) return { id, condition: 'cut off', isCut: true };
    const isCutOff = isCutOffNode(id);
    // `isCut` does not repeat the condition `cut off`. It makes `bringBack` heal all links, instead of those of the named nodes.
    if (isAvailable({ condition }) || condition === 'cut off') {
      if (!isCutOff) return { id, condition, isCut: false };
      // A `heal` that names two nodes leaves the link between them cut, and without a leader a candidate needs that link.
      return { id, condition: 'cut off', isCut: leader === null && cutFrom(id).some(isCutOffNode) };
    }
    // The node is unavailable for another reason, and keeps that condition. When it returns, it needs its link to the leader.
    if (leader !== null) return { id, condition, isCut: isCutOff };
    // Without a leader, it needs its links to all nodes that are not cut off themselves.
    return { id, condition, isCut: !cutFrom(id).every(isCutOffNode) };
  });
  return marked.map((node) => (cutFrom(node.id).length === 0 ? node : { ...node, cutFrom: cutFrom(node.id) }));
}

/** Returns the followers that can store what the leader sends now. A leader that is cut off reaches none. */
export function reachableFollowers<Node extends Pick<SeenNode, 'id' | 'condition' | 'isBlank'>>(cluster: {
  readonly nodes: readonly Node[];
  readonly leader: string | null;
}): readonly Node[] {
  const { nodes, leader } = cluster;
  if (nodes.some(({ id, condition }) => id === leader && condition === 'cut off')) return [];
  const canRefill = canRefillBlankNodes(nodes);
  return nodes.filter((node) => node.id !== leader && isAvailable(node) && (canRefill || !node.isBlank));
}

/**
 * Returns true if nodes without data can be filled again. They must first recover the epochs that they promised, from a
 * majority of the other nodes that has data, or else from all other nodes. See docs/protocol.md, "Nodes that lost their data".
 */
function canRefillBlankNodes(nodes: readonly DataState[]): boolean {
  return nodes.every(isAvailable) || intactNodes(nodes).length >= majorityOf(nodes.length - 1);
}

type DataState = Pick<SeenNode, 'condition' | 'isBlank' | 'isOutdated'>;

/** Returns the nodes that are available and have all their data. */
function intactNodes<Node extends DataState>(nodes: readonly Node[]): readonly Node[] {
  return nodes.filter((node) => isAvailable(node) && !node.isBlank && !node.isOutdated);
}

/**
 * Returns true if enough nodes reach each other to choose a leader that has every acknowledged write. While a node leads, only the
 * followers that are cut off from it count.
 */
export function canElect(cluster: SeenCluster): boolean {
  return safeElectorates(cluster).length > 0;
}

/** Returns the electorates that have every acknowledged write among them, so that their candidate could lead without force. */
function safeElectorates(cluster: SeenCluster): (readonly SeenNode[])[] {
  const { nodes, lastLeader, quorum, kMin = quorum } = cluster;
  const hasAllWrites = (voters: readonly SeenNode[]): boolean =>
    voters.some(({ id }) => id === lastLeader) || keepsAllWritesWithout(nodes.length - voters.length, kMin);
  return electorates(cluster).filter(hasAllWrites);
}

/**
 * Returns true if no acknowledged write can be only on the missing nodes, even if the last leader is one of them. For example, a write of
 * quorum 2 is on three nodes with its leader, so two nodes may be missing.
 * @param kMin the smallest quorum of a write that some node may lack
 */
function keepsAllWritesWithout(missingNodes: number, kMin: number): boolean {
  const isLastLeaderPresent = false;
  return keepsAllWrites(losslessQuorum(missingNodes, isLastLeaderPresent), kMin);
}

/**
 * The *electorate* of a candidate is the list of voters that it reaches, including itself. Returns the electorates that are large enough:
 * a majority of all nodes, or a single node if the store promotes without votes.
 */
function electorates({ nodes, leader, store }: SeenCluster): (readonly SeenNode[])[] {
  const canVote = (node: SeenNode): boolean => (isAvailable(node) || node.condition === 'cut off') && !node.isBlank && !node.isOutdated;
  const voters = nodes.filter((node) => canVote(node) && (leader === null || node.cutFrom?.includes(leader)));
  const needed = traitsOf(store).successor === 'any' ? 1 : majorityOf(nodes.length);
  const reachedByEach = voters.map(({ cutFrom = [] }) => voters.filter(({ id }) => !cutFrom.includes(id)));
  return reachedByEach.filter((reached) => reached.length >= needed);
}

/** Returns why automatic failover does not replace a leader that is gone; null if it does, is off, or the state of a node is unknown. */
export function whyNoFailover(cluster: SeenCluster): string | null {
  if (cluster.leader !== null || !cluster.failoverMs || canElect(cluster)) return null;
  // The other nodes may reach a node that kvctl does not.
  if (cluster.nodes.some(({ condition }) => condition === 'unreachable')) return null;
  return electorates(cluster).length === 0 ? 'a failover needs a majority of the nodes' : 'a failover could lose acknowledged writes';
}

/** Returns null if the cluster needs no repair to take writes. */
export function diagnose(cluster: SeenCluster): Diagnosis | null {
  const { leader, lastLeader, isStarting } = cluster;
  let diagnosis: Diagnosis | null;
  if (leader === null) {
    const leaderless = withStuckAsAvailable(cluster);
    const cautious = withoutPrematurePromotion(diagnoseNoLeader(leaderless), leaderless);
    diagnosis = markLastLeader(cautious, lastLeader);
  } else {
    diagnosis = diagnoseQuorum(withOverdueUnreachable(cluster), leader);
  }
  return diagnosis !== null && isStarting ? { ...diagnosis, plans: [[{ kind: 'status' }]] } : diagnosis;
}

/**
 * Like `diagnose`, after a command that `undo` reverses. With n3 and n4 down, `kill n5` may stop the writes. A restart of any of the three
 * helps, but the user expects that of n5. So the first plan is `undo` if that is enough.
 */
export function diagnoseAfterFault(cluster: SeenCluster, undo: Recovery): Diagnosis | null {
  // Without nodes, `heal` restores all links.
  const isUndone = ({ id, condition }: SeenNode): boolean => (undo.nodes.length === 0 ? condition === 'cut off' : undo.nodes.includes(id));
  const isPartOfUndo = (step: NextStep): boolean =>
    step.kind === undo.kind && (undo.nodes.length === 0 || step.nodes.every((id) => undo.nodes.includes(id)));
  // A plan brings back the first nodes of the list that it needs, so the nodes of `undo` are moved to the front.
  const undoneFirst = cluster.nodes.toSorted((a, b) => Number(isUndone(b)) - Number(isUndone(a)));
  const preferred = diagnose({ ...cluster, nodes: undoneFirst });
  const [first, ...others] = preferred?.plans ?? [];
  if (preferred === null || !first?.every(isPartOfUndo)) return diagnose(cluster);
  return { ...preferred, plans: [[undo], ...others] };
}

/** Returns true if a follower has been connecting for so long that it counts as unreachable. */
export function isOverdue({ condition, connectingMs = 0 }: SeenNode): boolean {
  return condition === 'connecting' && connectingMs >= CONNECT_MS;
}

function withOverdueUnreachable(cluster: SeenCluster): SeenCluster {
  return { ...cluster, nodes: cluster.nodes.map((node) => (isOverdue(node) ? { ...node, condition: 'unreachable' } : node)) };
}

/** For a cluster that needs no repair. Returns null unless its quorum depends on followers that are connecting. */
export function diagnoseConnecting(cluster: SeenCluster): Diagnosis | null {
  const available = reachableFollowers(cluster).filter(({ condition }) => condition !== 'connecting').length;
  return cluster.quorum <= available ? null : { kind: 'connecting', available, unresponsiveLeader: null, plans: [[{ kind: 'status' }]] };
}

/** Diagnoses a cluster that has a leader. Returns null if enough followers can store a write. */
function diagnoseQuorum(cluster: SeenCluster, leader: string): Diagnosis | null {
  const { nodes, quorum } = cluster;
  const followers = nodes.filter(({ id }) => id !== leader);
  const available = reachableFollowers(cluster).length;
  if (quorum <= available) return null;
  if (nodes.some(({ id, condition }) => id === leader && condition === 'cut off')) return diagnoseCutOffLeader(cluster, leader);
  const unavailable = followers.filter((node) => !isAvailable(node));
  const needed = followersToRecover(cluster, followers, quorum - available);
  const recoverySteps = recoverFollowers(needed, nodes);
  // Blank followers wait until all other nodes are back, unless an operator decides that those never will.
  const areBlanksBlocked = followers.some((node) => node.isBlank && isAvailable(node)) && !canRefillBlankNodes(nodes);
  // The new epoch of a refill needs a majority, too.
  const mayRefill = areBlanksBlocked && nodes.filter(isAvailable).length >= majorityOf(nodes.length);
  const refill: readonly NextStep[] = mayRefill
    ? [{ kind: 'refill', nodes: [leader] }, ...lowerQuorumSteps(cluster, followers.length - unavailable.length)]
    : [];
  const plans = [recoverySteps, refill, areBlanksBlocked ? [] : lowerQuorumSteps(cluster, available)];
  return omitUndefined<Diagnosis>({
    kind: 'too few',
    available,
    unresponsiveLeader: null,
    hasStuckFollower: trueOrAbsent(followers.some(isStuck)),
    mayFailOver: trueOrAbsent(hasFailover(cluster) && successorsOf(cluster).length > 0),
    plans: plans.filter((plan) => plan.length > 0),
  });
}

/** Returns the unavailable followers that a plan brings back. Usually these are only as many as the quorum lacks. */
function followersToRecover(cluster: SeenCluster, followers: readonly SeenNode[], lacking: number): readonly SeenNode[] {
  // Nodes that need no new data come first, because they are cheaper to bring back.
  const needsData = (node: SeenNode): boolean => isDamaged(node) || needsRepair(node) || node.needsCopy === true;
  const unavailable = followers.filter((node) => !isAvailable(node)).sort((a, b) => Number(needsData(a)) - Number(needsData(b)));
  // A node of the memory store returns blank. If blank nodes cannot be refilled now, the plan must bring back all unavailable nodes.
  const needsRefill = cluster.store === 'memory' || followers.some(({ isBlank }) => isBlank);
  if (needsRefill && !canRefillBlankNodes(cluster.nodes)) return unavailable;
  // A leader that is cut off may not know that it was replaced. Its successor then needs a majority to lead again.
  if (unavailable.some(({ isNotedLeader, isCut }) => isNotedLeader && isCut)) return unavailable;
  // The same can happen at any moment if the followers that are cut off can elect a leader by themselves.
  if (hasFailover(cluster) && canElect(cluster)) return unavailable;
  return unavailable.slice(0, lacking);
}

/** Returns the steps that let these followers store writes again: those that bring them back, then repairs, and then purges. */
function recoverFollowers(needed: readonly SeenNode[], allNodes: readonly SeenNode[]): NextStep[] {
  const steps: NextStep[] = bringBack(needed.filter((node) => !isDamaged(node) && !isStuck(node)));
  for (const node of needed.filter(needsRepair)) {
    const [firstRepair = []] = node.repair ?? [bringBack([node])];
    steps.push(...firstRepair);
  }
  if (needed.some(isDamaged)) steps.push(...purgeSteps(allNodes, true));
  return steps;
}

/** A lower quorum is no plan here, because the writes that such a leader acknowledges are lost if another node takes over. */
function diagnoseCutOffLeader(cluster: SeenCluster, leader: string): Diagnosis {
  const conditionAfterHeal = (node: SeenNode): NodeCondition => {
    if (node.id === leader) return 'running';
    return isAvailable(node) && needsRepair(node) ? 'stuck' : node.condition;
  };
  const connect = (node: SeenNode): SeenNode => ({
    ...node,
    condition: conditionAfterHeal(node),
    cutFrom: node.id === leader ? [] : (node.cutFrom ?? []).filter((id) => id !== leader),
  });
  // Followers may be missing even after the heal.
  const [afterHeal = []] = diagnoseQuorum({ ...cluster, nodes: cluster.nodes.map(connect) }, leader)?.plans ?? [];
  const byHeal: NextStep[] = [{ kind: 'heal', nodes: [leader] }, ...afterHeal];
  const diagnosis = { kind: 'too few', available: 0, unresponsiveLeader: null, cutOffLeader: leader, plans: [byHeal] } as const;
  const successors = successorsOf(cluster);
  if (successors.length > 0 && hasFailover(cluster)) return { ...diagnosis, mayFailOver: true };
  // A dry run, if there was one, may have found an obstacle that the conditions do not show.
  const successor = successors.find(({ candidacy }) => candidacy === null || candidacy.kind === 'safe');
  return successor === undefined
    ? diagnosis
    : { ...diagnosis, plans: [byHeal, [{ kind: 'promote', nodes: [successor.id], isForced: false }]] };
}

/** Returns the followers that are cut off from the leader, and could replace it without force and with enough followers for the quorum. */
function successorsOf(cluster: SeenCluster): SeenNode[] {
  const sufficient = safeElectorates(cluster).filter((voters) => voters.length - 1 >= cluster.quorum);
  const reachesAll = (node: SeenNode, voters: readonly SeenNode[]): boolean => voters.every(({ id }) => !node.cutFrom?.includes(id));
  return cluster.nodes.filter((node) => sufficient.some((voters) => voters.includes(node) && reachesAll(node, voters)));
}

function hasFailover({ failoverMs = 0, store }: SeenCluster): boolean {
  return failoverMs > 0 || traitsOf(store).successor === 'elected';
}

function isStuck({ condition }: Availability): boolean {
  return condition === 'stuck';
}

/** A replica that is cut off can be stuck, too. */
function needsRepair(node: SeenNode): boolean {
  return isStuck(node) || node.repair !== undefined;
}

/**
 * A stuck replica is repaired only under a leader, because its restart could otherwise discard the only copy of a write. So it counts as
 * available while there is no leader. Its `repair` is always set, even to an empty list, so that `needsRepair` still detects it.
 */
function withStuckAsAvailable(cluster: SeenCluster): SeenCluster {
  const asAvailable = (node: SeenNode): SeenNode => ({ ...node, condition: 'catching up', repair: node.repair ?? [] });
  return { ...cluster, nodes: cluster.nodes.map((node) => (isStuck(node) ? asAvailable(node) : node)) };
}

/**
 * A leader that is paused or does not respond may still have every write, so force is advised only once it is known to be gone. At the
 * first start, all plans are replaced, because the first leader needs every node and no promotion.
 */
function withoutPrematurePromotion(diagnosis: Diagnosis, { nodes, lastLeader, isFirstStart }: SeenCluster): Diagnosis {
  // If the last leader is unknown, it may be any node.
  const possibleLeaders = lastLeader === null ? nodes : nodes.filter(({ id }) => id === lastLeader);
  const mayReturn = possibleLeaders.some(({ condition }) => condition === 'unreachable' || condition === 'paused');
  if (!isFirstStart) {
    if (!mayReturn) return diagnosis;
    const plans = withoutForcedPromotion(diagnosis.plans);
    if (plans.length > 0) return { ...diagnosis, plans };
  }
  const recovery = bringBack(nodes.filter((node) => !isAvailable(node)));
  return { ...diagnosis, plans: [recovery.length > 0 ? recovery : [{ kind: 'status' }]] };
}

export function withoutForcedPromotion(plans: Plans): Plans {
  return plans.filter((steps) => !steps.some((step) => step.kind === 'promote' && step.isForced));
}

function markLastLeader(diagnosis: Diagnosis, lastLeader: string | null): Diagnosis {
  const marked = (step: NextStep): NextStep =>
    step.kind === 'promote' && step.nodes[0] === lastLeader ? { ...step, isLastLeader: true } : step;
  return { ...diagnosis, plans: diagnosis.plans.map((steps) => steps.map(marked)) };
}

function diagnoseNoLeader(cluster: SeenCluster): Diagnosis {
  const { nodes, lastLeader, quorum, hasSuccessor = false } = cluster;
  const available = intactNodes(nodes).length;
  const unavailable = nodes.filter((node) => !isAvailable(node));
  if (hasSuccessor && canElect(cluster)) {
    // Waiting does not help if the next leader will lack followers.
    const followers = nodes.filter(isAvailable).length - 1;
    const lacking = Math.max(0, quorum - followers);
    const recovery = bringBack(unavailable.filter((node) => !isDamaged(node)).slice(0, lacking));
    if (recovery.length === 0) return { kind: 'no leader', available, unresponsiveLeader: null, plans: [[{ kind: 'wait' }]] };
    return { kind: 'no leader', available, unresponsiveLeader: null, followersAfterFailover: followers, plans: [recovery] };
  }
  if (nodes.some(isDamaged)) return { kind: 'no leader', available, unresponsiveLeader: null, plans: plansForDamage(cluster) };
  const last = unavailable.find(({ id }) => id === lastLeader);
  const unresponsiveLeader = last?.condition === 'unreachable' ? last.id : null;
  return { kind: 'no leader', available, unresponsiveLeader, plans: plansForNewLeader(cluster) };
}

/** Returns the plans for a cluster that has no leader and no damaged node, and in which no failover is under way. */
function plansForNewLeader(cluster: SeenCluster): Plans {
  const { nodes, lastLeader, quorum, store, hasSuccessor = false } = cluster;
  const available = intactNodes(nodes).length;
  const unavailable = nodes.filter((node) => !isAvailable(node));
  const last = unavailable.find(({ id }) => id === lastLeader);
  // The unavailable nodes that will still have their data when they are back.
  const returning = unavailable.filter((node) => returnsWithData(node, store));
  // A leader without its data must not lead those that have some.
  const isEmptied = last !== undefined && !returning.includes(last);
  // The other unavailable nodes, beginning with those that have data.
  const others = [...new Set([...returning, ...unavailable])].filter((node) => node !== last);
  // Unless the store can promote any node by itself, every leader needs the votes of a majority, even the last one.
  const { successor } = traitsOf(store);
  const needsVotes = successor !== 'any';
  const missingVotes = needsVotes ? Math.max(0, majorityOf(nodes.length) - available) : 0;
  // The next leader takes writes only if enough followers can store them.
  const missingForQuorum = Math.min(quorum + 1 - available, unavailable.length);
  const neededNodes = Math.max(missingVotes, missingForQuorum);
  if (successor === 'elected') {
    const steps: readonly NextStep[] = missingVotes === 0 ? [{ kind: 'wait' }] : bringBack(unavailable.slice(0, missingVotes));
    return [steps];
  }

  const lacksMajorityWithData = needsVotes && available + returning.length < majorityOf(nodes.length);
  if (lacksMajorityWithData) return [forcedRefillSteps(cluster, returning)];
  const hasLeaderLostData = isEmptied || nodes.some(({ id, isBlank, isOutdated }) => id === lastLeader && (isBlank || isOutdated));
  // The last leader cannot supply its writes, so the nodes with data return, and one of them is promoted unless a failover will follow.
  if (missingVotes > 0 && hasLeaderLostData && !hasSuccessor) return [promotionAfterReturn(cluster, returning)];

  // This is at most one step, `promote` or `ask`. It is not recommended while votes are missing.
  const promotionSteps = missingVotes > 0 ? [] : recommendPromotion(cluster);
  const [step] = promotionSteps;
  // The step `ask` advises a dry run, which would only report that nodes are missing.
  const haveAllDeclined = nodes.filter(isAvailable).every(({ candidacy, isEmpty }) => isEmpty || candidacy?.kind === 'impossible');
  if (step?.kind === 'ask' && haveAllDeclined && returning.length > 0) return [bringBack(returning)];

  // The best plan brings back the last leader, because that node has every write.
  const canLastLeaderReturn = last !== undefined && !isEmptied;
  const lastLeaderPlans = canLastLeaderReturn ? [bringBack([last, ...others].slice(0, Math.max(1, neededNodes)))] : [];
  if (step?.kind === 'promote') return plansWithPromotion(cluster, step, lastLeaderPlans);

  // No node is known to be promotable. The alternative to the last leader's return brings back other nodes, and then makes the dry run, if any.
  const byOtherNodes = [...bringBack(others.slice(0, neededNodes)), ...promotionSteps];
  const plans = canLastLeaderReturn && step === undefined ? lastLeaderPlans : [...lastLeaderPlans, byOtherNodes];
  if (plans.flat().length > 0) return plans;
  // Without any step, only empty nodes run.
  return returning.length > 0 ? [bringBack(returning)] : [[{ kind: 'status' }]];
}

/**
 * Returns the plans if a node can be promoted now. A plan that loses no writes comes before a forced promotion.
 * @param lastLeaderPlans the plan that brings back the last leader; empty if there is none
 */
function plansWithPromotion(cluster: SeenCluster, step: Promotion, lastLeaderPlans: Plans): Plans {
  const { nodes, lastLeader, store } = cluster;
  const unavailable = nodes.filter((node) => !isAvailable(node));
  const nodesWithData = unavailable.filter((node) => returnsWithData(node, store) && node.id !== lastLeader);
  const refilled = unavailable.filter((node) => !returnsWithData(node, store));
  const byPromotion = promotionPlan(cluster, step, nodesWithData, refilled);
  if (lastLeaderPlans.length > 0) return [...lastLeaderPlans, byPromotion];
  if (!step.isForced || nodesWithData.length === 0) return [byPromotion];
  // A replica of a database counts for a safe promotion only after it has caught up, so its return may not make force unnecessary.
  const needsVotes = traitsOf(store).successor !== 'any';
  const afterTheirReturn = needsVotes ? promotionAfterReturn(cluster, nodesWithData) : byPromotion;
  return [afterTheirReturn, promotionPlan(cluster, step, [], refilled)];
}

/** The memory store keeps no data on disk, so its nodes lose their data when they stop. */
function returnsWithData(node: SeenNode, store: StoreName): boolean {
  return !node.isBlank && !node.needsCopy && (store !== 'memory' || node.condition !== 'stopped');
}

/**
 * Adds to a promotion the steps that bring back the followers which its quorum needs, or else lower the quorum. A restart comes afterwards,
 * because it reports a missing leader as an error. But before a forced promotion, all nodes with data return, because each may have
 * the only copy of a write.
 * @param nodesWithData the unavailable nodes with data on which the plan may count
 * @param refilled those that get their data from the new leader
 */
function promotionPlan(
  cluster: SeenCluster,
  step: Promotion,
  nodesWithData: readonly SeenNode[],
  refilled: readonly SeenNode[],
): NextStep[] {
  // The old primary of PostgreSQL follows the new one only after a restart, like a replica that is stuck.
  const oldLeaderNeedingCopy = traitsOf(cluster.store).copiesOldLeader ? cluster.lastLeader : null;
  const others = cluster.nodes.filter((node) => isAvailable(node) && !step.nodes.includes(node.id));
  const unableToFollow = others.filter((node) => node.id === oldLeaderNeedingCopy || needsRepair(node));
  const stuck = unableToFollow.map((node): SeenNode => ({ ...node, condition: 'stuck' }));
  const followers = others.length - stuck.length;
  const lackingFollowers = Math.max(0, cluster.quorum - followers);
  const needed = [...nodesWithData, ...refilled, ...stuck].slice(0, lackingFollowers);
  const returnsWithoutRestart = ({ condition }: SeenNode): boolean => condition === 'paused' || condition === 'cut off';
  const returnBefore = nodesWithData.filter((node) => step.isForced || (needed.includes(node) && returnsWithoutRestart(node)));
  const returnAfter = needed.filter((node) => !returnBefore.includes(node));
  const lowering = lowerQuorumSteps(cluster, followers + needed.length);
  const promotion = becomesSafe(cluster, step, returnBefore) ? { ...step, isForced: false } : step;
  return [...bringBack(returnBefore), promotion, ...bringBack(returnAfter), ...lowering];
}

/** A dry run has judged the present state. Returns true if the promotion needs no force once these nodes have returned. */
function becomesSafe({ nodes, store, quorum, kMin = quorum }: SeenCluster, step: Promotion, returning: readonly SeenNode[]): boolean {
  const candidate = intactNodes(nodes).find(({ id }) => step.nodes.includes(id));
  if (returning.length === 0 || candidate?.candidacy?.kind !== 'unsafe') return false;
  const present = [...intactNodes(nodes), ...returning.filter(({ isOutdated }) => !isOutdated)];
  const areEnough = ({ length }: readonly SeenNode[]): boolean => keepsAllWritesWithout(nodes.length - length, kMin);
  if (traitsOf(store).successor !== 'any') return present.length >= majorityOf(nodes.length) && areEnough(present);
  // A database's replica that starts again counts only after it has caught up with a primary.
  const { complete = [] } = candidate.candidacy;
  return areEnough(present.filter(({ id, condition }) => complete.includes(id) && condition !== 'stopped' && condition !== 'unreachable'));
}

/** The last leader has lost data, and no dry run is safe yet. All nodes with data return, and one is promoted. */
function promotionAfterReturn({ nodes, lastLeader, quorum, kMin = quorum }: SeenCluster, returning: readonly SeenNode[]): NextStep[] {
  const nodesWithData = [...intactNodes(nodes), ...returning].filter(({ id }) => id !== lastLeader);
  const isForced = !keepsAllWritesWithout(nodes.length - nodesWithData.length, kMin);
  const emptied = nodes.filter((node) => !isAvailable(node) && !returning.includes(node));
  const lacking = Math.max(0, quorum + 1 - (nodes.length - emptied.length));
  const promotion = nodesWithData.slice(0, 1).map(({ id }): NextStep => ({ kind: 'promote', nodes: [id], isForced }));
  return [...bringBack(returning), ...promotion, ...bringBack(emptied.slice(0, lacking))];
}

function isDamaged({ damage }: SeenNode): boolean {
  return damage !== undefined;
}

/** Returns the plans for a cluster that has no leader and damaged nodes. One that may lose data is offered only if no other exists. */
function plansForDamage({ nodes, lastLeader, quorum, kMin = quorum }: SeenCluster): Plans {
  const damaged = nodes.filter(isDamaged);
  const safe = nodes.find(({ candidacy }) => candidacy?.kind === 'safe');
  if (safe !== undefined) return [[{ kind: 'promote', nodes: [safe.id], isForced: false }, ...purgeSteps(nodes, true)]];
  const absent = nodes.filter((node) => !isAvailable(node) && !isDamaged(node));
  if (absent.length > 0) return [bringBack(absent)];
  const candidates = intactNodes(nodes);
  const next = candidates.find(({ id }) => id === lastLeader) ?? candidates[0];
  const refill: readonly NextStep[] = next === undefined ? [] : [...purgeSteps(nodes, false), { kind: 'refill', nodes: [next.id] }];
  // An acknowledged write is on its leader and on at least kMin followers.
  const hasEveryWrite = next !== undefined && (next.id === lastLeader || nodes.length - candidates.length <= kMin);
  if (hasEveryWrite && !damaged.some(({ damage }) => damage?.isAhead)) return [refill];
  const acceptable = damaged.filter(({ damage }) => damage?.isAcceptable).map(({ id }) => id);
  const accept: readonly NextStep[] = acceptable.length === 0 ? [] : [{ kind: 'accept', nodes: acceptable }];
  return [accept, refill].filter((plan) => plan.length > 0);
}

/**
 * Without force, `restart --purge` needs a leader, and a majority that keeps its data (inspect/data-loss-check.ts). A cluster of two nodes
 * needs no such majority, because it never has one when its only follower is purged.
 */
function purgeSteps(nodes: readonly SeenNode[], hasLeader: boolean): readonly NextStep[] {
  const kept = nodes.filter((node) => !isDamaged(node) && !node.isBlank).length;
  const isForced = !hasLeader || (kept < majorityOf(nodes.length) && nodes.length > 2);
  return [{ kind: 'purge', nodes: nodes.filter(isDamaged).map(({ id }) => id), isForced }];
}

/**
 * Returns the plan if too few nodes have data for a majority. All nodes with data return, and so do enough empty nodes for a majority and
 * for the quorum. One node is then promoted by force, and refills the empty ones.
 */
function forcedRefillSteps(cluster: SeenCluster, returning: readonly SeenNode[]): readonly NextStep[] {
  const { nodes, quorum } = cluster;
  // A blank node reports that it can be forced if it has rows left, and all others are blank, too.
  const hasRows = ({ isBlank, candidacy }: SeenNode): boolean => !isBlank || candidacy?.kind === 'unsafe';
  const candidates = [...candidatesByPreference(cluster).filter((node) => isAvailable(node) && hasRows(node)), ...returning];
  const next = candidates.find(({ candidacy }) => candidacy?.kind === 'unsafe') ?? candidates[0];
  const unavailableBlanks = nodes.filter((node) => node.isBlank && !isAvailable(node));
  if (next === undefined) return unavailableBlanks.length > 0 ? bringBack(unavailableBlanks) : [{ kind: 'renew' }];
  const emptied = nodes.filter((node) => !isAvailable(node) && !returning.includes(node));
  const missing = Math.max(majorityOf(nodes.length), quorum + 1) - (nodes.length - emptied.length);
  const recoverySteps = bringBack([...returning, ...emptied.slice(0, Math.max(0, missing))]);
  return [...recoverySteps, { kind: 'promote', nodes: [next.id], isForced: true }];
}

/**
 * The last leader comes first if it is intact, because it has every write. Outdated nodes come next, because their rows are certainly
 * kept only if they are forced to lead. Replicas that are stuck come last, the longest log first. Empty ones are left out.
 */
function candidatesByPreference({ nodes, lastLeader }: SeenCluster): readonly SeenNode[] {
  const rankOf = ({ id, isOutdated, isBlank, hasDiverged, repair }: SeenNode): number => {
    if (hasDiverged || repair !== undefined) return 3;
    if (isOutdated) return 1;
    return id === lastLeader && !isBlank ? 0 : 2;
  };
  return nodes.filter(({ isEmpty }) => !isEmpty).sort((a, b) => rankOf(a) - rankOf(b) || (b.logPosition ?? 0) - (a.logPosition ?? 0));
}

/** Recommends a safe promotion if there is one, else a forced one, else a dry run that shows why no node can lead. */
function recommendPromotion(cluster: SeenCluster): readonly NextStep[] {
  const select = (kind: NodeCandidacy['kind']) => candidatesByPreference(cluster).find(({ candidacy }) => candidacy?.kind === kind);
  const next = select('safe') ?? select('doubtful') ?? select('unsafe');
  if (next !== undefined) return [{ kind: 'promote', nodes: [next.id], isForced: next.candidacy?.kind === 'unsafe' }];
  const filled = cluster.nodes.filter(({ isEmpty }) => !isEmpty);
  const first = intactNodes(filled)[0] ?? filled.find(isAvailable);
  return first === undefined ? [] : [{ kind: 'ask', nodes: [first.id] }];
}

/**
 * Returns the step that lowers the quorum to the number of available followers, if that is possible. The quorum of etcd is fixed. In
 * kvctl's store, a majority of the nodes must be available to store a lower quorum.
 */
function lowerQuorumSteps({ nodes, store, quorum }: SeenCluster, available: number): readonly NextStep[] {
  const { onlyQuorum, successor } = traitsOf(store);
  const isPossible = onlyQuorum === null && (successor === 'any' || available + 1 >= majorityOf(nodes.length));
  return isPossible && available < quorum ? [{ kind: 'quorum', quorum: available }] : [];
}

/** Returns the steps that make these nodes available, in this order: a paused node would miss a heal, and a restart waits for the links. */
export function bringBack(unavailable: readonly Availability[]): Recovery[] {
  const select = (...conditions: readonly NodeCondition[]) =>
    unavailable.filter((node) => conditions.includes(node.needsCopy ? 'stopped' : node.condition)).map(({ id }) => id);
  const healsAll = unavailable.some(({ isCut }) => isCut);
  const steps: readonly Recovery[] = [
    { kind: 'resume', nodes: select('paused') },
    { kind: 'heal', nodes: healsAll ? [] : select('cut off') },
    { kind: 'restart', nodes: select('stopped', 'unreachable', 'stuck') },
  ];
  return steps.filter(({ kind, nodes }) => nodes.length > 0 || (kind === 'heal' && healsAll));
}

/**
 * Corrects the next steps in a node's error. A node cannot tell why another node is silent, so it advises a restart, or forcing a change of
 * the quorum. kvctl knows whether that node is down, paused or cut off, and puts the matching steps first. They replace a plain restart.
 */
export function refinePlans(plans: Plans, nodes: readonly Availability[]): Plans {
  const recovery = bringBack(nodes.filter((node) => !isAvailable(node) && !isStuck(node)));
  const others = plans.filter((steps) => steps.some(({ kind }) => kind !== 'restart'));
  const hasPlainRestart = others.length < plans.length;
  const lacksNodes = hasPlainRestart || plans.flat().some((step) => step.kind === 'quorum' && step.isForced);
  return lacksNodes && recovery.length > 0 ? [recovery, ...others] : plans;
}

export interface DiagnosisText extends Advice {
  /** The commands to type; empty if there are none. */
  readonly advice: string;
  /** `database`: its quorum was weakened outside kvctl, or it is full. The other kinds are those of `Diagnosis`. */
  readonly kind: Diagnosis['kind'] | 'database';
  /** The part of the finding that says why writes fail. */
  readonly cause: string;
  /** Present if the finding says why automatic failover does not replace the leader. */
  readonly explainsFailover?: true;
}

/** Returns true if the diagnosis advises a command that changes the cluster. */
export function hasRemedy(diagnosis: Advice | null): boolean {
  return diagnosis?.next.flat().some(({ kind }) => kind !== 'wait' && kind !== 'status') ?? false;
}

export function unreplicatedFinding(store: StoreName): string {
  return `writes are unreplicated (${traitsOf(store).title} commits them without their copies, so kvctl counts them as failed)`;
}

type QuorumSetting = Pick<SeenCluster, 'quorum' | 'store' | 'isUnreplicated'>;

/** Returns the diagnosis as text for a terminal. */
export function formatDiagnosis(cluster: QuorumSetting, diagnosis: Diagnosis, target: CommandsFor): DiagnosisText {
  const { kind, plans } = diagnosis;
  const finding = describeDiagnosis(cluster, diagnosis);
  return { kind, finding, cause: describeCause(cluster.quorum, diagnosis), next: plans, advice: formatPlans(plans, target) };
}

/** Returns what happens to writes, and why. */
export function describeDiagnosis({ quorum, store, isUnreplicated }: QuorumSetting, diagnosis: Diagnosis): string {
  const { kind, unresponsiveLeader, hasStuckFollower, mayFailOver } = diagnosis;
  const cause = describeCause(quorum, diagnosis);
  if (kind === 'connecting' || unresponsiveLeader !== null) return cause;
  if (kind === 'too few' && isUnreplicated) return `${unreplicatedFinding(store)}: ${cause}`;
  if (hasStuckFollower) return `writes may fail: ${cause}`;
  return `${mayFailOver ? 'writes fail unless another node takes over' : 'every write fails'}: ${cause}`;
}

function describeCause(quorum: number, { kind, available, unresponsiveLeader, followersAfterFailover, cutOffLeader }: Diagnosis): string {
  if (kind === 'connecting') {
    const howMany = available === 0 ? 'none' : `only ${available}`;
    const connected = `${howMany} ${available > 1 ? 'have' : 'has'} connected so far`;
    return `a write needs ${count(quorum, 'follower')}, and ${connected}`;
  }
  if (unresponsiveLeader !== null) return `the last leader, ${unresponsiveLeader}, does not respond`;
  if (followersAfterFailover !== undefined) return `even after a failover, ${describeShortage(quorum, followersAfterFailover)}`;
  if (cutOffLeader !== undefined) return describeCutOffLeader(cutOffLeader);
  return kind === 'no leader' ? 'there is no leader' : describeShortage(quorum, available);
}

export function describeCutOffLeader(leader: string): string {
  return `the leader, ${leader}, is cut off from all followers`;
}

function describeShortage(quorum: number, available: number): string {
  return `${count(quorum, 'follower')} must store it, and ${available === 0 ? 'none' : `only ${available}`} can`;
}

/** Like `formatDiagnosis`, for a write with --quorum. Other writes may succeed, and a lower quorum of the cluster would not help it. */
export function formatForOwnQuorum(cluster: QuorumSetting, diagnosis: Diagnosis, target: CommandsFor): DiagnosisText {
  const { kind, available, plans } = diagnosis;
  if (kind !== 'too few' || diagnosis.cutOffLeader !== undefined) return formatDiagnosis(cluster, diagnosis, target);
  const next = plans.filter((steps) => steps.every((step) => step.kind !== 'quorum'));
  const finding = `--quorum ${cluster.quorum} needs more followers than the ${available} that can store the write`;
  const lowering = plans.some(([step]) => step?.kind === 'quorum') ? `lower the option to --quorum ${available}` : '';
  const advice = [formatPlans(next, target), lowering].filter((text) => text !== '').join(', or ');
  return { kind, finding, cause: finding, next, advice };
}
