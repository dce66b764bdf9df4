/**
 * What a setting gives up against the present one. It gives up nothing if every set of replicas that can acknowledge a commit under it
 * could also do so today. A write then has at least the same copies, zones and receivers.
 *
 * The level of `synchronous_commit` does not count here, because a session that raises it gets the protection of the present list.
 */
import { isConnected, leavesZone, membersOf } from './evaluate.ts';
import type { Setting, Topology } from './topology.ts';

export type Loss =
  | { readonly kind: 'copies'; readonly count: number }
  /** A write can stay in the zone of the primary. */
  | { readonly kind: 'zone' }
  /** Each commit waits for these replicas today. */
  | { readonly kind: 'receivers'; readonly ids: readonly string[] }
  /** Replicas that do not count today can acknowledge instead of those that do. */
  | { readonly kind: 'list' };

export function lossesOf(setting: Setting, topology: Topology): readonly Loss[] {
  const { present } = topology;
  if (present === undefined || present.quorum === 0 || hasSameList(present, setting)) return [];
  const members = membersOf(setting, topology).map(({ id }) => id);
  const ids = receiversOf(present, topology).filter((id) => setting.quorum < members.length || !members.includes(id));
  const others = members.filter((id) => !present.replicas.includes(id));
  const losses: readonly (Loss | false)[] = [
    setting.quorum < present.quorum && { kind: 'copies', count: present.quorum - setting.quorum },
    leavesZone(present, topology) && !leavesZone(setting, topology) && { kind: 'zone' },
    ids.length > 0 && { kind: 'receivers', ids },
    setting.quorum - others.length < present.quorum && { kind: 'list' },
  ];
  return losses.filter((loss) => loss !== false);
}

/** Returns the ids of the replicas that no other can replace while they are connected. */
function receiversOf(setting: Setting, topology: Topology): readonly string[] {
  const members = membersOf(setting, topology);
  const last = members.filter(isConnected)[setting.quorum - 1];
  const awaited = setting.is_ordered && last !== undefined ? members.slice(0, members.indexOf(last) + 1) : members;
  return setting.quorum > 0 && (setting.is_ordered || members.length <= setting.quorum) ? awaited.map(({ id }) => id) : [];
}

export function isSameSetting(a: Setting, b: Setting): boolean {
  return hasSameList(a, b) && a.level === b.level;
}

export function hasSameList(a: Setting, b: Setting): boolean {
  const listOf = ({ quorum, replicas, is_ordered: isOrdered }: Setting): string =>
    isOrdered && quorum < replicas.length ? `first ${replicas}` : `any ${replicas.toSorted()}`;
  return a.quorum === b.quorum && listOf(a) === listOf(b);
}
