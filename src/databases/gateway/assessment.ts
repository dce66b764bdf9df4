/** Decides what a promotion would keep, from the observations of one moment. A log has no holes, so the longest one contains all others. */
import { KvctlError } from '../../lib/errors.ts';
import type { Plans } from '../../lib/next-step.ts';
import { keepsAllWrites, losslessQuorum } from '../../store/core/durability.ts';
import { UNKNOWN_POSITION } from '../engine.ts';
import type { Context } from './context.ts';
import type { Observation } from './servers.ts';
import type { GatewayState } from './state.ts';

/** By node; null for one that does not respond, or that the candidate does not reach. */
export type Observations = readonly (Observation | null)[];

export interface Candidacy {
  readonly candidate: number;
  /** With `none`, the candidate leads with its own data. */
  readonly gather: 'all' | 'none';
}

export interface Assessment {
  /** They have only what each node can pass on. */
  readonly observations: Observations;
  readonly unreachable: readonly number[];
  /** The nodes that respond, but may lack writes that they have acknowledged. */
  readonly incomplete: readonly number[];
  /** The replicas with writes that the primary had lost when it opened. No node then has all writes. */
  readonly diverged: readonly number[];
  /** The node from which the candidate catches up: the primary if it is open, else the replica with the longest log. */
  readonly source: number;
  /** The smallest write quorum at which every acknowledged write is on a node that counts. */
  readonly minSafeQuorum: number;
  /** The smallest quorum that a write beyond the source's log may have used. */
  readonly kMin: number;
  readonly isLossless: boolean;
}

export function assess(state: GatewayState, { candidate, gather }: Candidacy, seen: Observations, diverged: readonly number[]): Assessment {
  const { primary } = state.leadership.roles;
  const observations = seen.map((each) => each && asEvidence(each));
  const all = [...observations.keys()];
  const unreachable = all.filter((node) => observations[node] === null);
  const incomplete = all.filter((node) => observations[node]?.isComplete === false);
  const hasPrimary = observations[primary]?.isComplete === true;
  const replicas = observations.map((each, node) => (node === primary || diverged.includes(node) ? null : each));
  const longest = hasPrimary ? primary : nodeWithLongestLog(replicas, candidate);
  const source = gather === 'none' || diverged.includes(candidate) ? candidate : longest;
  const minSafeQuorum = losslessQuorum(unreachable.length + incomplete.length, hasPrimary);
  const kMin = state.quorums.kMinAfter(observations[source]?.received ?? UNKNOWN_POSITION);
  const isLossless = gather === 'all' && diverged.length === 0 && keepsAllWrites(minSafeQuorum, kMin);
  return { observations, unreachable, incomplete, diverged, source, minSafeQuorum, kMin, isLossless };
}

/** A node counts only if it can pass on all that it has acknowledged. */
function asEvidence(seen: Observation): Observation {
  if (seen.hasReplayFailed) return { ...seen, received: seen.position, isComplete: false };
  return seen.received === UNKNOWN_POSITION ? { ...seen, isComplete: false } : seen;
}

/** @param preferred wins among equals */
export function nodeWithLongestLog(observations: Observations, preferred: number): number {
  const receivedBy = (node: number): number => observations[node]?.received ?? Number.NEGATIVE_INFINITY;
  return [...observations.keys()].reduce((best, node) => (receivedBy(node) > receivedBy(best) ? node : best), preferred);
}

type IdsOf = (nodes: readonly number[]) => string[];

export function notLosslessError({ leadership, servers }: Context, { candidate, gather }: Candidacy, assessment: Assessment): KvctlError {
  const { quorum, roles } = leadership;
  const idsOf: IdsOf = (nodes) => servers.idsOf(nodes);
  const why = gather === 'none' ? 'other nodes may have more writes' : describeRisk(assessment, quorum, idsOf);
  const finding = `expected to lose no acknowledged write, but ${why}`;
  const missing = idsOf(assessment.unreachable);
  const canReturn = assessment.diverged.length === 0 && missing.length > 0;
  const next: Plans = [
    [canReturn ? { kind: 'restart', nodes: missing } : { kind: 'status' }],
    [{ kind: 'promote', nodes: idsOf([nodeToForce(candidate, assessment)]), isForced: true, isAlone: gather === 'none' }],
  ];
  const wasComplete = (node: number): boolean => {
    const seen = servers.lastSeen(node);
    return seen !== null && asEvidence(seen).isComplete;
  };
  const complete = canReturn ? idsOf(servers.except(roles.primary).filter(wasComplete)) : undefined;
  return new KvctlError('not_lossless', { finding, next }, { missing, complete });
}

/** A diverged replica gathers nothing, so the one with the longest log keeps the most. */
function nodeToForce(candidate: number, { observations, diverged }: Assessment): number {
  if (!diverged.includes(candidate) || observations[candidate]?.received === UNKNOWN_POSITION) return candidate;
  const rivals = observations.map((seen, node) => (diverged.includes(node) ? seen : null));
  return nodeWithLongestLog(rivals, candidate);
}

function describeRisk({ observations, unreachable, incomplete, diverged, kMin }: Assessment, quorum: number, idsOf: IdsOf): string {
  const names = (nodes: readonly number[]): string => idsOf(nodes).join(', ');
  if (diverged.length > 0) return `the logs of the primary and ${names(diverged)} have diverged`;
  const failed = incomplete.filter((node) => observations[node]?.hasReplayFailed);
  const doubt =
    failed.length > 0 ? `${names(failed)} cannot apply the received log` : `${names(incomplete)} may have lost data and not caught up`;
  const earlier = kMin < quorum ? ` (the quorum was ${kMin} before it was raised)` : '';
  if (unreachable.length === 0) return `${doubt}${earlier}`;
  return `${names(unreachable)} may have writes that no other node has${incomplete.length === 0 ? '' : `, because ${doubt}`}${earlier}`;
}
