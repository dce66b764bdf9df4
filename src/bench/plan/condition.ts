/**
 * The planner predicts the condition of a cluster, and a run reads it from its control of the cluster.
 *
 * If each row of a sweep kills n2 during its load, the next row must begin with n2 running again. So a sweep returns to the same condition
 * before each row, by going through the three lists of *stages* below in their order. Each stage compares one aspect of the present
 * condition with the wanted one, and returns the actions that remove the difference.
 */

import type { Action } from '../../cluster/model/action.ts';
import { type LinkConditions, pairsOf, type RuntimeSettings, withCuts } from '../../cluster/spec/runtime-settings.ts';
import { type Distribution, formatDistribution } from '../../lib/distribution.ts';
import { compareNodeIds } from '../../lib/node-order.ts';

/**
 * Everything that the actions of a scenario can change: the settings of a cluster, its leader, and the nodes that are down or paused. Data
 * are not part of it.
 */
export interface ClusterCondition {
  readonly settings: RuntimeSettings;
  readonly leader: string;
  readonly unavailable: ReadonlyMap<string, 'down' | 'paused'>;
}

export type RestoreStage = (now: ClusterCondition, wanted: ClusterCondition) => readonly Action[];

/**
 * The first stages bring the nodes back. A restart waits for replication, so the delays are restored before it. Only a running leader can
 * change the delays, so `setNetwork` is tried again after the restart, in case the leader was down.
 */
export const REPAIR_STAGES: readonly RestoreStage[] = [heal, resume, setNetwork, restart, setNetwork, setDisks];
/** The second stages restore the leader and its quorum. With some databases, a promotion stops the old leader, so a restart follows it. */
export const LEADER_STAGES: readonly RestoreStage[] = [promote, restart, setQuorum];
/** The last stages inject the faults of the wanted condition. The earlier stages may need these nodes and links. */
export const FAULT_STAGES: readonly RestoreStage[] = [partition, pause, kill];

/** Returns the kinds of actions that are needed to get from one condition to the other. */
export function kindsBetween(now: ClusterCondition, wanted: ClusterCondition): ReadonlySet<Action['kind']> {
  const stages = [...REPAIR_STAGES, ...LEADER_STAGES, ...FAULT_STAGES];
  const actions = stages.flatMap((stage) => stage(now, wanted));
  return new Set(actions.map(({ kind }) => kind));
}

/** Returns the actions that change the quorum, the delays and the loss to the wanted ones. */
export function settingsBetween(now: RuntimeSettings, wanted: RuntimeSettings): Action[] {
  const conditionWith = (settings: RuntimeSettings): ClusterCondition => ({ settings, leader: '', unavailable: new Map() });
  return [setQuorum, setNetwork].flatMap((stage) => stage(conditionWith(now), conditionWith(wanted)));
}

/** Heals all links if one is cut that should not be. If the leader must change, no link stays cut, because the promotion needs them. */
function heal(now: ClusterCondition, wanted: ClusterCondition): Action[] {
  const mayStayCut = new Set(now.leader === wanted.leader ? cutLinks(wanted.settings) : []);
  return cutLinks(now.settings).some((link) => !mayStayCut.has(link)) ? [{ kind: 'heal', groups: [] }] : [];
}

/**
 * Nodes that must be cut off from the same peers form a side, and one action cuts a side off from these peers. The smallest side comes
 * first, so that `partition n3` is chosen and not `partition n1,n2`, which cuts the same links.
 */
function partition(now: ClusterCondition, wanted: ClusterCondition): Action[] {
  const ids = idsOf(wanted);
  const blockedPeersOf = (id: string): string[] => ids.filter((other) => isCut(wanted.settings, id, other));
  const areSamePeers = (a: string[], b: string[]): boolean => new Set(a).symmetricDifference(new Set(b)).size === 0;
  const sides = groupNodes(ids, blockedPeersOf, areSamePeers);
  sides.sort((a, b) => a.nodes.length - b.nodes.length);
  const actions: Action[] = [];
  let { settings } = now;
  for (const { nodes, shared: peers } of sides) {
    const pairs = pairsOf(ids, [nodes, peers]);
    // `settings` includes the cuts of the earlier actions, so the opposite side of a partition needs no action of its own.
    const isAlreadyCut = pairs.every(([a, b]) => isCut(settings, a, b) && isCut(settings, b, a));
    if (isAlreadyCut) continue;
    settings = withCuts(settings, 'cut', pairs);
    const isCutFromAllOthers = nodes.length + peers.length === ids.length;
    const groups = isCutFromAllOthers ? [nodes] : [nodes, peers];
    actions.push({ kind: 'partition', groups: groups.map((group) => group.join(',')) });
  }
  return actions;
}

function resume(now: ClusterCondition, wanted: ClusterCondition): Action[] {
  return onNodes('resume', now, (id) => now.unavailable.get(id) === 'paused' && !wanted.unavailable.has(id));
}

function restart(now: ClusterCondition, wanted: ClusterCondition): Action[] {
  return onNodes('restart', now, (id) => now.unavailable.get(id) === 'down' && wanted.unavailable.get(id) !== 'down');
}

function pause(now: ClusterCondition, wanted: ClusterCondition): Action[] {
  return onNodes('pause', now, (id) => wanted.unavailable.get(id) === 'paused' && !now.unavailable.has(id));
}

function kill(now: ClusterCondition, wanted: ClusterCondition): Action[] {
  return onNodes('kill', now, (id) => wanted.unavailable.get(id) === 'down' && now.unavailable.get(id) !== 'down');
}

function promote(now: ClusterCondition, { leader }: ClusterCondition): Action[] {
  return now.leader === leader ? [] : [{ kind: 'promote', nodes: leader }];
}

function setQuorum(now: ClusterCondition, { settings: { quorum } }: ClusterCondition): Action[] {
  return now.settings.quorum === quorum ? [] : [{ kind: 'quorum', quorum }];
}

/** Nodes that need the same delay and loss share an action. Only a running leader can take it. */
function setNetwork(now: ClusterCondition, wanted: ClusterCondition): Action[] {
  if (now.unavailable.has(now.leader)) return [];
  const linkOf = ({ settings }: ClusterCondition, id: string): LinkConditions => settings.links.get(id) as LinkConditions;
  const ids = idsOf(wanted);
  const changed = ids.filter((id) => !isSameLink(linkOf(now, id), linkOf(wanted, id)));
  const groups = groupNodes(changed, (id) => linkOf(wanted, id), isSameLink);
  return groups.map(({ nodes, shared: link }) => {
    const selector = nodes.length === ids.length ? 'followers' : nodes.join(',');
    // A loss of null leaves the loss of these links as it is.
    const loss = nodes.every((id) => linkOf(now, id).loss === link.loss) ? null : link.loss;
    return { kind: 'network', change: { nodes: selector, delay: { all: link.delay, perNode: new Map() }, loss } };
  });
}

function setDisks(now: ClusterCondition, wanted: ClusterCondition): Action[] {
  return idsOf(wanted).flatMap((id): Action[] => {
    const by = diskDelayOf(wanted.settings, id);
    if (isSameDelay(by, diskDelayOf(now.settings, id))) return [];
    return [by === null ? { kind: 'mend-disk', nodes: id } : { kind: 'slow-disk', nodes: id, by }];
  });
}

function onNodes(
  kind: 'kill' | 'pause' | 'resume' | 'restart',
  condition: ClusterCondition,
  isSelected: (id: string) => boolean,
): Action[] {
  const ids = idsOf(condition).filter(isSelected);
  return ids.length === 0 ? [] : [{ kind, nodes: ids.join(',') }];
}

function idsOf({ settings }: ClusterCondition): string[] {
  return [...settings.links.keys()].sort(compareNodeIds);
}

/** Groups the nodes by a property, which the nodes of a group share. */
function groupNodes<Shared>(ids: readonly string[], propertyOf: (id: string) => Shared, isSame: (a: Shared, b: Shared) => boolean) {
  const groups: { readonly nodes: string[]; readonly shared: Shared }[] = [];
  for (const id of ids) {
    const group = groups.find(({ shared }) => isSame(shared, propertyOf(id)));
    if (group === undefined) groups.push({ nodes: [id], shared: propertyOf(id) });
    else group.nodes.push(id);
  }
  return groups;
}

function isSameLink(a: LinkConditions, b: LinkConditions): boolean {
  return a.loss === b.loss && isSameDelay(a.delay, b.delay);
}

function isSameDelay(a: Distribution | null, b: Distribution | null): boolean {
  return a === null || b === null ? a === b : formatDistribution(a) === formatDistribution(b);
}

export function isCut({ cut }: RuntimeSettings, from: string, to: string): boolean {
  return cut.get(`${from} ${to}`) === true;
}

export function cutLinks({ cut }: RuntimeSettings): string[] {
  return [...cut.keys()].filter((link) => cut.get(link));
}

export function diskDelayOf({ faults }: RuntimeSettings, id: string): Distribution | null {
  return faults.get(id)?.diskDelay ?? null;
}
