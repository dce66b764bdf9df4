/**
 * The settings of a cluster that can change while it runs, and how an action changes them. Commands keep this record in the state
 * file, experiments keep it in memory, and the planner of experiments predicts it.
 *
 * Invariant: a delay belongs to a node, not to a link. Every node has the delays of all others, so it replicates with them as
 * soon as it leads. The delay of the leader itself is unused until it follows another node.
 */

import type { DelayPlan } from '../../lib/delay-plan.ts';
import { formatDistribution } from '../../lib/distribution.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { FaultsRequest, NetworkRequest } from '../../store/api/api.ts';
import type { Action, NetworkChange } from '../model/action.ts';

/** Changes of the links from one node to others, by their ids, as `POST /admin/network` takes them. `*` stands for all others. */
export type LinkChanges = NonNullable<NetworkRequest['nodes']>;

/** Messages to this node are delayed, and lost with this probability. */
interface Link {
  readonly delay: string;
  readonly loss: number;
}

export type Condition = Pick<FaultsRequest, 'clock_offset_ms' | 'disk_delay'>;

export interface Settings {
  readonly quorum: number;
  /** By node, the leader included. */
  readonly links: ReadonlyMap<string, Link>;
  /** `n2 n3`: true if messages from n2 to n3 are lost, false if that has ended. A connection that was never cut is absent. */
  readonly cut: ReadonlyMap<string, boolean>;
  /** The clocks and disks of nodes for which they were changed. */
  readonly conditions: ReadonlyMap<string, Condition>;
}

/** Two node ids. The order says which end of a one-way link sends. */
export type Pair = readonly [string, string];

/** What happens to the connection of a pair. one-way: messages from the first node of the pair are lost, those from the second arrive. */
export type CutChange = 'cut' | 'one-way' | 'open';

/** The settings of a cluster with this quorum and these delays. All nodes of the cluster have one. */
export function settingsWith(quorum: number, delays: Iterable<readonly [string, string]>): Settings {
  const links = new Map([...delays].map(([id, delay]) => [id, { delay, loss: 0 }]));
  return { quorum, links, cut: new Map(), conditions: new Map() };
}

/** Returns the settings after an action. `select` returns the nodes that a selector names. */
export function after(settings: Settings, action: Action, select: (selector: string) => readonly string[]): Settings {
  switch (action.kind) {
    case 'quorum':
      return { ...settings, quorum: action.quorum };
    case 'network':
      return withLinks(settings, linkChanges(action.change, selectedBy(action.change, select)));
    case 'partition':
    case 'one-way':
    case 'heal':
      return withCuts(settings, cutChangeOf(action.kind), pairsOf([...settings.links.keys()], action.groups.map(select)));
    case 'clock':
      return withCondition(settings, select(action.nodes), { clock_offset_ms: action.offsetMs });
    case 'slow-disk':
      return withCondition(settings, select(action.nodes), { disk_delay: formatDistribution(action.by) });
    case 'mend-disk':
      return withCondition(settings, select(action.nodes), { disk_delay: null });
    case 'kill':
    case 'pause':
    case 'resume':
    case 'restart':
    case 'promote':
    case 'disk':
      return settings;
  }
}

/** A setting for all followers is also meant for the leader, once it follows another node. */
export function selectedBy({ nodes }: NetworkChange, select: (selector: string) => readonly string[]): readonly string[] {
  return nodes === 'followers' ? ['*'] : select(nodes);
}

export function cutChangeOf(kind: 'partition' | 'one-way' | 'heal'): CutChange {
  return ({ heal: 'open', partition: 'cut', 'one-way': 'one-way' } as const)[kind];
}

/**
 * Returns the change of the links to the selected nodes. `loss` and the delay for all apply to these; a delay that names a node
 * applies to that node. Null changes nothing.
 */
export function linkChanges({ delay, loss }: Pick<NetworkChange, 'delay' | 'loss'>, selected: readonly string[]): LinkChanges {
  const common = { ...delayMember(delay?.all ?? null), ...(loss === null ? {} : { loss }) };
  const changes = new Map(selected.map((id) => [id, common]));
  for (const [id, own] of delay?.perNode ?? []) changes.set(id, { ...changes.get(id), ...delayMember(own) });
  return Object.fromEntries([...changes].filter(([, change]) => Object.keys(change).length > 0));
}

function delayMember(delay: DelayPlan['all']): { delay?: string } {
  return delay === null ? {} : { delay: formatDistribution(delay) };
}

export function withLinks(settings: Settings, changes: LinkChanges): Settings {
  const changed = [...settings.links].map(([id, link]) => {
    const { delay = link.delay, loss = link.loss } = { ...changes['*'], ...changes[id] };
    return [id, { delay, loss }] as const;
  });
  return { ...settings, links: new Map(changed) };
}

/** A cut in one direction leaves the other direction as it is. */
export function withCuts<Cuts extends Pick<Settings, 'cut'>>(settings: Cuts, change: CutChange, pairs: readonly Pair[]): Cuts {
  const isOtherCut = (way: string) => change === 'cut' || (change === 'one-way' && (settings.cut.get(way) ?? false));
  const ways = pairs.flatMap(([a, b]) => [[`${a} ${b}`, change !== 'open'] as const, [`${b} ${a}`, isOtherCut(`${b} ${a}`)] as const]);
  return { ...settings, cut: new Map([...settings.cut, ...ways]) };
}

function withCondition(settings: Settings, ids: readonly string[], change: Condition): Settings {
  const changed = ids.map((id) => [id, { ...settings.conditions.get(id), ...change }] as const);
  return { ...settings, conditions: new Map([...settings.conditions, ...changed]) };
}

/** Returns the delay and the loss of the links from this node to all others. */
export function linksFrom({ links }: Pick<Settings, 'links'>, id: string): LinkChanges {
  return Object.fromEntries([...links].filter(([other]) => other !== id));
}

/** Returns which links between this node and others are cut, and which are no longer. */
export function cutsAt({ cut }: Pick<Settings, 'cut'>, id: string): LinkChanges {
  const ends = [...cut.keys()].map((way) => way.split(' ')).filter((pair) => pair.includes(id));
  const others = ends.flat().filter((other) => other !== id);
  const changes = others.map((other) => {
    const [isInLost, isOutLost] = [`${other} ${id}`, `${id} ${other}`].map((way) => cut.get(way) ?? false);
    const change = isInLost === isOutLost ? { is_partitioned: isInLost } : { one_way: isInLost ? ('in' as const) : ('out' as const) };
    return [other, change] as const;
  });
  return Object.fromEntries(changes);
}

/** Returns all of the network as this node should have it. */
export function networkAt(settings: Pick<Settings, 'links' | 'cut'>, id: string): LinkChanges {
  const cuts = cutsAt(settings, id);
  return Object.fromEntries(Object.entries(linksFrom(settings, id)).map(([other, link]) => [other, { ...link, ...cuts[other] }]));
}

/**
 * Returns the pairs of nodes of different groups: all pairs if there is no group, and for one group its pairs with
 * the rest. Throws `usage` for a node in two groups.
 */
export function pairsOf(all: readonly string[], groups: readonly (readonly string[])[]): Pair[] {
  const named = groups.flat();
  const twice = named.find((id, index) => named.indexOf(id) !== index);
  if (twice !== undefined) throw new KvctlError('usage', `expected each node in one group, got ${twice} in two`);
  const rest = groups.length === 1 ? [all.filter((id) => !named.includes(id))] : [];
  const sides = groups.length === 0 ? all.map((id) => [id]) : [...groups, ...rest];
  return sides.flatMap((side, index) => sides.slice(index + 1).flatMap((other) => side.flatMap((a) => other.map((b) => [a, b] as const))));
}
