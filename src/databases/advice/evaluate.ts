/**
 * What a setting costs and protects on a topology. Every figure of the advice for a database comes from here.
 *
 * The figures are those of the worst case: the replicas that acknowledge a write are the least useful ones that the setting allows.
 * Those about a failover rank the settings, and assume that the replica that has received most is promoted.
 */
import { majorityOf, survivedFailures } from '../../lib/majority.ts';
import type { StoreTraits } from '../descriptor.ts';
import type { Evaluation, Setting, Topology, TopologyReplica } from './topology.ts';

/** Returns the mean latency of writes that wait for the fastest `quorum` of these replicas, at a level of `synchronous_commit`. */
export type Latency = (quorum: number, ids: readonly string[], level?: string) => Pick<Evaluation, 'ms' | 'is_estimated'>;

/** What evaluations of one topology have in common. */
export interface EvaluationInput {
  readonly topology: Topology;
  readonly successor: StoreTraits['successor'];
  readonly latency: Latency;
}

/** The levels of `synchronous_commit` at which a commit waits for no standby. */
export const LOCAL_LEVELS: readonly string[] = ['off', 'local'];

export function evaluate({ topology, successor, latency }: EvaluationInput, setting: Setting): Evaluation {
  const { primary, replicas } = topology;
  const quorum = LOCAL_LEVELS.includes(setting.level ?? '') ? 0 : setting.quorum;
  const members = membersOf(setting, topology);
  const connected = quorum === 0 ? replicas.filter(isConnected) : members.filter(isConnected);
  const canAcknowledge = ({ condition }: TopologyReplica): boolean =>
    quorum === 0 || setting.level !== 'remote_apply' || condition === 'streaming';
  const acknowledging = connected.filter(canAcknowledge);
  // An ordered list passes over a replica only if it is not connected, so one that never acknowledges blocks all after it.
  const blocker = setting.is_ordered ? connected.findIndex((replica) => !canAcknowledge(replica)) : -1;
  const usable = blocker === -1 ? acknowledging : connected.slice(0, blocker);
  const hangs = usable.length < quorum;
  const awaited = setting.is_ordered ? usable.slice(0, quorum) : usable;
  const needed = Math.max(quorum, primary.min_replicas ?? 0);
  const needsMajority = successor !== 'any';
  const keepsWrites = primary.is_persistent || setting.enables_persistence === true;

  /** Returns how many of the replicas that acknowledge a write can be promoted and are not lost, at least. */
  const promotableCopies = (isLost: (replica: TopologyReplica) => boolean): number => {
    const useless = members.filter((replica) =>
      isConnected(replica) && !canAcknowledge(replica) ? false : isLost(replica) || !isPromotable(replica),
    );
    return keepsWrites ? Math.max(0, quorum - useless.length) : 0;
  };
  const outcomeOf = (zone: string): Evaluation['zones'][number]['outcome'] => {
    // A replica without a zone may be in any.
    const isInside = (replica: TopologyReplica): boolean => (replica.zone ?? zone) === zone;
    if (zone !== primary.zone) return usable.filter((replica) => !isInside(replica)).length >= needed ? 'writes go on' : 'writes stop';
    const canElect = !needsMajority || replicas.filter((replica) => !isInside(replica)).length >= majorityOf(replicas.length + 1);
    // An elected leader has all committed writes, because its majority overlaps that of each write.
    const hasWrites = successor === 'elected' || promotableCopies(isInside) > 0;
    return canElect && hasWrites ? 'safe failover' : 'no safe failover';
  };
  const zones = primary.zone === undefined ? [] : [...new Set([primary.zone, ...replicas.flatMap(({ zone }) => zone ?? [])])];
  const ids = awaited.map(({ id }) => id);
  return {
    setting,
    commits_hang: hangs,
    ...(hangs ? { ms: null, is_estimated: false } : latency(quorum, ids, setting.level)),
    copies: quorum + 1,
    may_be_down: Math.max(0, usable.length - needed),
    safe_failover_after: survivedFailures(
      promotableCopies(() => false),
      replicas.length,
      needsMajority,
    ),
    zones: zones.map((name) => ({ name, outcome: outcomeOf(name) })),
  };
}

/** Returns the replicas whose acknowledgements count, in the order of the setting. */
export function membersOf(setting: Setting, { replicas }: Topology): readonly TopologyReplica[] {
  return setting.replicas.flatMap((id) => replicas.filter((replica) => replica.id === id && replica.condition !== 'cascading'));
}

/** Returns true if a write that has this quorum is certainly in another zone than the primary. A replica without a zone may be in any. */
export function leavesZone(setting: Setting, topology: Topology): boolean {
  const { zone } = topology.primary;
  return zone !== undefined && setting.quorum > membersOf(setting, topology).filter((replica) => (replica.zone ?? zone) === zone).length;
}

export function isConnected({ condition, is_silent: isSilent }: TopologyReplica): boolean {
  return condition !== 'not connected' && condition !== 'cascading' && isSilent !== true;
}

/** A replica that is not connected acknowledges a write only after it has returned. */
export function isPromotable({ condition }: TopologyReplica): boolean {
  return condition === 'streaming' || condition === 'not connected';
}
