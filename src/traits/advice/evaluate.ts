/**
 * What a setting costs and protects on a topology. Every figure of the advice for a database comes from here.
 *
 * The figures are those of the worst case: the replicas that acknowledge a write are the least useful ones that the setting allows.
 * Those about a failover rank the settings, and assume that the replica that has received most is promoted.
 */
import { majorityOf, survivedFailures } from '../../lib/majority.ts';
import type { StoreTraits } from '../descriptor.ts';
import type { Evaluation, Setting, SettingLatency, Topology, TopologyReplica } from './topology.ts';

/** Returns the mean latency of the writes under a setting. */
export type Latency = (setting: Setting) => SettingLatency & Pick<Evaluation, 'is_estimated'>;

/** What evaluations of one topology have in common. */
export interface EvaluationInput {
  readonly topology: Topology;
  readonly successor: StoreTraits['successor'];
  readonly latency: Latency;
}

/** The levels of `synchronous_commit` at which a commit waits for no standby. */
export const LOCAL_LEVELS: readonly string[] = ['off', 'local'];

export function awaitedCount({ quorum, level = '' }: Setting): number {
  return LOCAL_LEVELS.includes(level) ? 0 : quorum;
}

/** Returns the measured level that stands for a setting. Without a list of standbys, all levels but `off` are the same. */
export function measuredLevelOf({ quorum, level = 'on' }: Setting): string {
  return quorum === 0 && level !== 'off' ? 'on' : level;
}

export function evaluate({ topology, successor, latency }: EvaluationInput, setting: Setting): Evaluation {
  const { primary, replicas } = topology;
  const quorum = awaitedCount(setting);
  const members = membersOf(setting, topology);
  const connected = quorum === 0 ? replicas.filter(isConnected) : members.filter(isConnected);
  const waitsForApply = quorum > 0 && setting.level === 'remote_apply';
  const canAcknowledge = ({ condition, is_silent: isSilent }: TopologyReplica): boolean => {
    if (isSilent) return false;
    return !waitsForApply || condition === 'streaming';
  };
  const acknowledging = connected.filter(canAcknowledge);
  // An ordered list passes over a replica only if it is not connected, so one that never acknowledges blocks all after it.
  const blocker = setting.is_ordered ? connected.findIndex((replica) => !canAcknowledge(replica)) : -1;
  const usable = blocker === -1 ? acknowledging : connected.slice(0, blocker);
  const hangs = usable.length < quorum;
  const cost = hangs ? { ms: null, is_estimated: false } : latency(setting);
  const needed = Math.max(quorum, primary.min_replicas ?? 0);
  const needsMajority = successor !== 'any';
  const keepsWrites = !cost.times_out && (primary.is_persistent || setting.enables_persistence === true);

  /**
   * Returns how many promotable replicas have an acknowledged write in the worst case. With a quorum of 2, of which one acknowledgement
   * may come from a replica that is lost or cannot be promoted, that is 1.
   */
  const promotableCopies = (isLost: (replica: TopologyReplica) => boolean): number => {
    if (!keepsWrites) return 0;
    // A replica that is disconnected now may connect, and acknowledge, later.
    const mayAcknowledge = members.filter((replica) => !isConnected(replica) || canAcknowledge(replica));
    const useless = mayAcknowledge.filter((replica) => isLost(replica) || !isPromotable(replica));
    return Math.max(0, quorum - useless.length);
  };
  const outcomeWithout = (zone: string): Evaluation['zones'][number]['outcome'] => {
    // A replica without a zone may be in any.
    const isInside = (replica: TopologyReplica): boolean => (replica.zone ?? zone) === zone;
    if (zone !== primary.zone) return usable.filter((replica) => !isInside(replica)).length >= needed ? 'writes go on' : 'writes stop';
    const canElect = !needsMajority || replicas.filter((replica) => !isInside(replica)).length >= majorityOf(replicas.length + 1);
    // An elected leader has all committed writes, because its majority overlaps that of each write.
    const hasWrites = successor === 'elected' || promotableCopies(isInside) > 0;
    return canElect && hasWrites ? 'safe failover' : 'no safe failover';
  };
  const zones = primary.zone === undefined ? [] : [...new Set([primary.zone, ...replicas.flatMap(({ zone }) => zone ?? [])])];
  return {
    setting,
    commits_hang: hangs,
    ...cost,
    copies: cost.times_out ? 1 : quorum + 1,
    may_be_down: Math.max(0, usable.length - needed),
    safe_failover_after: survivedFailures(
      promotableCopies(() => false),
      replicas.length,
      needsMajority,
    ),
    zones: zones.map((name) => ({ name, outcome: outcomeWithout(name) })),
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

/** The server passes over an archive that reports nothing, but not over a standby that has stopped storing. */
export function isConnected({ condition, is_silent: isSilent }: TopologyReplica): boolean {
  return condition !== 'not connected' && condition !== 'cascading' && !(isSilent && condition === 'no standby');
}

/** A replica that is not connected acknowledges a write only after it has returned. */
function isPromotable({ condition }: TopologyReplica): boolean {
  return condition === 'streaming' || condition === 'not connected';
}
