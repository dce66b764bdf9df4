/** Evaluates the settings that a database allows on a topology, and chooses one. docs/choose-a-quorum.md documents the rule. */
import type { MeasuredDescriptor } from '../descriptor.ts';
import { isSameSetting } from './compare.ts';
import { type EvaluationInput, evaluate, type Latency, LOCAL_LEVELS } from './evaluate.ts';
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
  const usual = settingsOf(traits, topology, costs.quorums)
    .map((setting) => evaluate(subject, setting))
    .filter(({ commits_hang: hangs }) => !hangs);
  const present = topology.present === undefined ? null : evaluate(subject, topology.present);
  // A few seconds of observation are no reason to change the list of a server that has one.
  const choices = present?.setting.quorum ? [evaluate(subject, { ...present.setting, ...commonOf(topology) })] : usual;
  const chosen = topology.manager?.owns_setting
    ? null
    : choose(
        choices.filter(({ copies, commits_hang: hangs }) => copies > 1 && !hangs),
        costs,
      );
  if (chosen === null) return { topology, present, candidates: usual, chosen, lines: [] };
  const others = usual.filter(({ setting }) => !isSameSetting(setting, chosen.setting));
  const candidates = usual.includes(chosen) ? usual : [chosen, ...others].toSorted((a, b) => a.setting.quorum - b.setting.quorum);
  const isSet = present !== null && isSameSetting(present.setting, chosen.setting);
  return { topology, present, candidates, chosen, lines: isSet ? [] : advice.linesOf(chosen.setting, topology) };
}

/** Returns the settings that are compared, by ascending quorum. */
export function settingsOf(traits: MeasuredDescriptor['traits'], topology: Topology, quorums: readonly number[]): readonly Setting[] {
  const { length: followers } = topology.replicas;
  const pools = traits.namesReplicas ? poolsOf(topology) : [topology.replicas.map(({ id }) => id)];
  return (traits.onlyQuorum === null ? quorums : [traits.onlyQuorum(followers)])
    .filter((quorum) => quorum <= (traits.mostQuorum ?? followers))
    .flatMap((quorum) => (quorum === 0 ? [[]] : pools).map((replicas): Setting => ({ quorum, replicas, ...commonOf(topology) })));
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
 * A standby stays in a setting that has it, even if it is behind or not connected now. If all have replication filters, these are taken
 * as intended.
 */
function poolsOf(topology: Topology): readonly (readonly string[])[] {
  const { primary, replicas, present } = topology;
  const isKept = ({ id, condition }: TopologyReplica): boolean =>
    present?.replicas.includes(id) === true && (condition === 'not connected' || (condition === 'not applying' && present.quorum > 0));
  const hasFullCopy = replicas.some(({ condition }) => condition === 'streaming');
  const fit = replicas.filter(
    (replica) => replica.condition === 'streaming' || isKept(replica) || (!hasFullCopy && replica.condition === 'filtered'),
  );
  const remote = fit.filter(({ zone }) => zone !== undefined && zone !== primary.zone);
  const pools = [fit, remote]
    .filter((pool) => pool.length > 0)
    .map((pool) =>
      namesakesOf(
        pool.map(({ id }) => id),
        topology,
      ),
    );
  return [...new Map(pools.map((pool) => [`${pool}`, pool])).values()];
}

/** A name in a setting stands for every replica that has it. */
function namesakesOf(ids: readonly string[], { replicas }: Topology): readonly string[] {
  const names = replicas.filter(({ id }) => ids.includes(id)).map(({ name }) => name.toLowerCase());
  return replicas.filter(({ name }) => names.includes(name.toLowerCase())).map(({ id }) => id);
}

function choose(candidates: readonly Evaluation[], { isAlike }: Costs): Evaluation | null {
  const ranked = candidates.toSorted((a, b) => byProtection(a, b) || a.setting.quorum - b.setting.quorum);
  const [first, ...others] = ranked;
  if (first === undefined) return null;
  let chosen = first;
  for (const other of others) {
    const isMeasured = !other.is_estimated && !chosen.is_estimated;
    if (
      isMeasured &&
      other.setting.quorum > chosen.setting.quorum &&
      byProtection(other, first) === 0 &&
      isAlike(other.setting.quorum, chosen.setting.quorum)
    )
      chosen = other;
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
