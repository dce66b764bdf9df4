/** Evaluates the settings that a database allows on a topology, and chooses one. docs/choose-a-quorum.md documents the rule. */
import type { MeasuredDescriptor } from '../descriptor.ts';
import { type EvaluationInput, evaluate, isPromotable, type Latency, LOCAL_LEVELS } from './evaluate.ts';
import type { Advice, Evaluation, Setting, Topology, TopologyReplica } from './topology.ts';

export interface Costs {
  /** The quorums at which writes succeeded, ascending. */
  readonly quorums: readonly number[];
  readonly latency: Latency;
  /** Returns true if waiting for this quorum of all replicas certainly takes as long as waiting for the lower one. */
  readonly isAlike: (quorum: number, lower: number) => boolean;
}

export function advise({ traits, advice }: MeasuredDescriptor, topology: Topology, costs: Costs): Advice {
  if (topology.obstacle !== undefined) return { topology, present: null, candidates: [], chosen: null, lines: [] };
  const subject: EvaluationInput = { topology, successor: traits.successor, latency: costs.latency };
  const { length: followers } = topology.replicas;
  const quorums = traits.onlyQuorum === null ? costs.quorums : [traits.onlyQuorum(followers)];
  const pools = traits.namesReplicas ? poolsOf(topology) : [topology.replicas.map(({ id }) => id)];
  const candidates = quorums
    .filter((quorum) => quorum <= (traits.mostQuorum ?? followers))
    .flatMap((quorum) => (quorum === 0 ? [[]] : pools).map((replicas): Setting => ({ quorum, replicas, ...commonOf(topology) })))
    .map((setting) => evaluate(subject, setting))
    .filter(({ commits_hang: hangs }) => !hangs);
  const chosen = choose(candidates, costs);
  const needsChange = chosen !== null && (topology.present === undefined || !isSame(topology.present, chosen.setting));
  return {
    topology,
    present: topology.present === undefined ? null : evaluate(subject, topology.present),
    candidates,
    chosen,
    lines: needsChange ? advice.linesOf(chosen.setting, topology) : [],
  };
}

/** Returns the candidate with this quorum that protects best. */
export function candidateAt({ candidates, chosen }: Advice, quorum: number): Evaluation | undefined {
  if (chosen?.setting.quorum === quorum) return chosen;
  return candidates.filter(({ setting }) => setting.quorum === quorum).toSorted(byProtection)[0];
}

/** A level that waits for standbys is kept, because readers may depend on it. */
function commonOf({ present, primary }: Topology): Pick<Setting, 'level' | 'enables_persistence'> {
  const level = present?.level;
  return {
    ...(level === undefined ? {} : { level: LOCAL_LEVELS.includes(level) ? 'on' : level }),
    ...(primary.is_persistent ? {} : { enables_persistence: true }),
  };
}

/**
 * Returns the sets of replicas that a setting may name: all that can be promoted, and those of them in other zones than the primary.
 * A replica that is not connected stays in a setting that has it.
 */
function poolsOf({ primary, replicas, present }: Topology): readonly string[][] {
  const isKept = ({ id, condition }: TopologyReplica): boolean => condition !== 'not connected' || present?.replicas.includes(id) === true;
  const fit = replicas.filter((replica) => isPromotable(replica) && isKept(replica));
  const remote = fit.filter(({ zone }) => zone !== undefined && zone !== primary.zone);
  // A name stands for every replica that has it.
  const namedBy = (pool: readonly TopologyReplica[]): string[] =>
    replicas.filter(({ name }) => pool.some((member) => member.name.toLowerCase() === name.toLowerCase())).map(({ id }) => id);
  const pools = [fit, remote].filter((pool) => pool.length > 0).map(namedBy);
  return [...new Map(pools.map((pool) => [`${pool}`, pool])).values()];
}

function choose(candidates: readonly Evaluation[], { isAlike }: Costs): Evaluation | null {
  const ranked = candidates.filter(({ setting }) => setting.quorum > 0).toSorted(byProtection);
  const [first, ...others] = ranked;
  if (first === undefined) return null;
  let chosen = first;
  for (const other of others) {
    const isMeasured = !other.is_estimated && !chosen.is_estimated;
    if (isMeasured && byProtection(other, first) === 0 && isAlike(other.setting.quorum, chosen.setting.quorum)) chosen = other;
  }
  return chosen;
}

/** Sorts the best first. Equal ones keep their order. */
function byProtection(a: Evaluation, b: Evaluation): number {
  const [ofA, ofB] = [meritsOf(a), meritsOf(b)];
  return ofB.map((merit, index) => merit - (ofA[index] ?? 0)).find((difference) => difference !== 0) ?? 0;
}

/** The most important first. */
function meritsOf({ zones, may_be_down: mayBeDown, safe_failover_after: failures }: Evaluation): readonly number[] {
  const zonesWith = (wanted: string): number => zones.filter(({ outcome }) => outcome === wanted).length;
  return [zonesWith('safe failover'), Math.min(1, failures), Math.min(mayBeDown, failures), zonesWith('writes go on')];
}

function isSame(present: Setting, other: Setting): boolean {
  const hasOrder = present.is_ordered === true && present.quorum < present.replicas.length;
  const hasSameReplicas = `${present.replicas.toSorted()}` === `${other.replicas.toSorted()}`;
  return !hasOrder && hasSameReplicas && present.quorum === other.quorum && present.level === other.level;
}
