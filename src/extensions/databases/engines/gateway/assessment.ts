/**
 * Decides whether a promotion would keep all acknowledged writes, from one observation of each node. The log of a database has no holes,
 * so the longest log contains all others.
 *
 * For example, at quorum 2 each acknowledged write is on two replicas. If the primary and one replica are unreachable, another replica
 * still has each write, and the promotion is lossless once the candidate has caught up from the longest log. With two replicas unreachable,
 * it is not.
 */
import { KvctlError } from '../../../../lib/errors.ts';
import type { Plans } from '../../../../lib/next-step.ts';
import { keepsAllWrites, losslessQuorum } from '../../../../store/core/durability.ts';
import { UNKNOWN_POSITION } from '../engine.ts';
import type { GatewayContext } from './context.ts';
import type { Observation } from './servers.ts';
import type { GatewayState } from './state.ts';

/** One observation for each node. It is null if the node does not respond, or if a partition separates it from the candidate. */
export type Observations = readonly (Observation | null)[];

export interface PromotionChoice {
  readonly candidate: number;
  /** With `all`, the candidate catches up from the longest log. With `none`, it leads with its own data. */
  readonly gather: 'all' | 'none';
}

/** Whether a promotion is lossless, with the observations by which that was decided. */
export interface Assessment {
  /** The observations, reduced to what each node can pass on to the candidate. */
  readonly observations: Observations;
  readonly unreachable: readonly number[];
  /** The nodes that respond, but may lack writes that they have acknowledged. */
  readonly incomplete: readonly number[];
  /** The replicas with writes that the primary had lost when it opened. No node then has all writes. */
  readonly diverged: readonly number[];
  /** The node from which the candidate catches up: the primary if it is open, else the replica with the longest log. */
  readonly source: number;
  /** The smallest write quorum at which every acknowledged write is on a node that responds and is complete. */
  readonly minSafeQuorum: number;
  /** The smallest quorum that a write beyond the source's log may have used. After a raise of the quorum, that is the earlier one. */
  readonly kMin: number;
  readonly isLossless: boolean;
}

export function assess(
  state: GatewayState,
  { candidate, gather }: PromotionChoice,
  seen: Observations,
  diverged: readonly number[],
): Assessment {
  const { primary } = state.leadership.roles;
  const observations = seen.map((observation) => observation && limitToTransferable(observation));
  const all = [...observations.keys()];
  const unreachable = all.filter((node) => observations[node] === null);
  const incomplete = all.filter((node) => observations[node]?.isComplete === false);
  const isPrimaryComplete = observations[primary]?.isComplete === true;
  const source = chooseSource({ candidate, gather }, observations, primary, diverged);
  const minSafeQuorum = losslessQuorum(unreachable.length + incomplete.length, isPrimaryComplete);
  const kMin = state.quorums.kMinAfter(observations[source]?.received ?? UNKNOWN_POSITION);
  const isLossless = gather === 'all' && diverged.length === 0 && keepsAllWrites(minSafeQuorum, kMin);
  return { observations, unreachable, incomplete, diverged, source, minSafeQuorum, kMin, isLossless };
}

/** Returns the node from which the candidate catches up, or the candidate itself if it leads with its own data. */
function chooseSource(
  { candidate, gather }: PromotionChoice,
  observations: Observations,
  primary: number,
  diverged: readonly number[],
): number {
  if (gather === 'none') return candidate;
  // A diverged candidate cannot catch up from another node.
  if (diverged.includes(candidate)) return candidate;
  if (observations[primary]?.isComplete === true) return primary;
  const possibleSources = observations.map((observation, node) => (node === primary || diverged.includes(node) ? null : observation));
  return nodeWithLongestLog(possibleSources, candidate);
}

/**
 * Reduces an observation to what the node can pass on to the candidate. A node that has received the log up to 120, but whose replay has
 * failed at 100, can pass on only 100. It does not count as complete, and neither does a node whose position is unknown.
 */
function limitToTransferable(seen: Observation): Observation {
  if (seen.hasReplayFailed) return { ...seen, received: seen.position, isComplete: false };
  return seen.received === UNKNOWN_POSITION ? { ...seen, isComplete: false } : seen;
}

/** Returns the node that has received the most. If `preferred` has received as much, it is returned. */
export function nodeWithLongestLog(observations: Observations, preferred: number): number {
  const receivedBy = (node: number): number => observations[node]?.received ?? Number.NEGATIVE_INFINITY;
  return [...observations.keys()].reduce((best, node) => (receivedBy(node) > receivedBy(best) ? node : best), preferred);
}

type IdsOf = (nodes: readonly number[]) => string[];

export function notLosslessError(
  { leadership, servers }: GatewayContext,
  { candidate, gather }: PromotionChoice,
  assessment: Assessment,
): KvctlError {
  const { quorum, roles } = leadership;
  const idsOf: IdsOf = (nodes) => servers.idsOf(nodes);
  const why = gather === 'none' ? 'other nodes may have more writes' : describeRisk(assessment, quorum, idsOf);
  const finding = `expected to lose no acknowledged write, but ${why}`;
  const missing = idsOf(assessment.unreachable);
  const wouldRestartHelp = assessment.diverged.length === 0 && missing.length > 0;
  const next: Plans = [
    [wouldRestartHelp ? { kind: 'restart', nodes: missing } : { kind: 'status' }],
    [{ kind: 'promote', nodes: idsOf([nodeToForce(candidate, assessment)]), isForced: true, isAlone: gather === 'none' }],
  ];
  // The error lists the replicas that were complete when they were last seen. The diagnosis of the cluster uses that list to decide
  // whether the promotion becomes safe when the missing nodes return.
  const wasComplete = (node: number): boolean => {
    const seen = servers.lastSeen(node);
    return seen !== null && limitToTransferable(seen).isComplete;
  };
  const complete = wouldRestartHelp ? idsOf(servers.except(roles.primary).filter(wasComplete)) : undefined;
  return new KvctlError('not_lossless', { finding, next }, { missing, complete });
}

/**
 * Returns the node to suggest for `--force`, which is usually the candidate. A diverged candidate cannot catch up from another node, so the
 * diverged replica with the longest log keeps the most writes. If the length of the candidate's log is unknown, no other log is known to be
 * longer, so the candidate stays.
 */
function nodeToForce(candidate: number, { observations, diverged }: Assessment): number {
  if (!diverged.includes(candidate) || observations[candidate]?.received === UNKNOWN_POSITION) return candidate;
  const divergedObservations = observations.map((seen, node) => (diverged.includes(node) ? seen : null));
  return nodeWithLongestLog(divergedObservations, candidate);
}

function describeRisk({ observations, unreachable, incomplete, diverged, kMin }: Assessment, quorum: number, idsOf: IdsOf): string {
  const names = (nodes: readonly number[]): string => idsOf(nodes).join(', ');
  if (diverged.length > 0) return `the logs of the primary and ${names(diverged)} have diverged`;
  const failed = incomplete.filter((node) => observations[node]?.hasReplayFailed);
  let doubt = `${names(incomplete)} may have lost data and not caught up`;
  if (failed.length > 0) doubt = `${names(failed)} cannot apply the received log`;
  const quorumNote = kMin < quorum ? ` (the quorum was ${kMin} before it was raised)` : '';
  if (unreachable.length === 0) return `${doubt}${quorumNote}`;

  const risk = `${names(unreachable)} may have writes that no other node has`;
  if (incomplete.length === 0) return `${risk}${quorumNote}`;
  return `${risk}, because ${doubt}${quorumNote}`;
}
