/**
 * The settings of a cluster that can change while it runs, and how an action changes them. Commands keep them in the state file,
 * experiments keep them in memory, and the planner of experiments predicts them.
 *
 * Invariant: a delay belongs to a node, not to a link. Every node has the delays of all others, so it replicates with them as
 * soon as it leads. The delay of the leader itself is unused until it follows another node.
 */

import { type Distribution, formatDistribution, parseDistribution } from '../../lib/distribution.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { FaultsRequest, NetworkRequest, NetworkResponse } from '../../store/api/api.ts';
import type { Action, NetworkChange } from '../model/action.ts';

/** Messages to a node are delayed, and lost with the probability `loss`. */
export interface LinkConditions {
  readonly delay: Distribution;
  readonly loss: number;
}

/** A link in the HTTP API and in the state file. */
export interface EncodedLink {
  readonly delay: string;
  readonly loss: number;
}

/** Changes of the links to nodes, by their ids. `*` stands for all nodes. */
type LinkUpdates = ReadonlyMap<string, Partial<LinkConditions>>;

/** The same, as `POST /admin/network` takes them. These may also cut links. */
export type LinkChanges = NonNullable<NetworkRequest['nodes']>;

/** The faults of a node's clock and disk. An absent field was never changed. */
export interface NodeFaults {
  readonly clockOffsetMs?: number;
  readonly diskDelay?: Distribution | null;
}

export interface RuntimeSettings {
  readonly quorum: number;
  /** By node, the leader included. */
  readonly links: ReadonlyMap<string, LinkConditions>;
  /** `n2 n3`: true if messages from n2 to n3 are lost, false if that has ended. A connection that was never cut is absent. */
  readonly cut: ReadonlyMap<string, boolean>;
  /** By node, for those whose clock or disk was changed. */
  readonly faults: ReadonlyMap<string, NodeFaults>;
}

/** Two node ids. The order says which end of a one-way link sends. */
export type NodePair = readonly [string, string];

/** What happens to the connection of a pair. one-way: messages from the first node of the pair are lost, those from the second arrive. */
export type CutChange = 'cut' | 'one-way' | 'open';

/** Returns the settings of a cluster without faults. `delays` has an entry for each node. */
export function settingsWith(quorum: number, delays: ReadonlyMap<string, Distribution>): RuntimeSettings {
  const links = new Map([...delays].map(([id, delay]) => [id, { delay, loss: 0 }]));
  return { quorum, links, cut: new Map(), faults: new Map() };
}

/** Returns the settings after an action. `select` returns the nodes that a selector names. */
export function applyAction(settings: RuntimeSettings, action: Action, select: (selector: string) => readonly string[]): RuntimeSettings {
  switch (action.kind) {
    case 'quorum':
      return { ...settings, quorum: action.quorum };
    case 'network':
      return updateLinks(settings, linkUpdates(action.change, selectedBy(action.change, select)));
    case 'partition':
    case 'one-way':
    case 'heal':
      return withCuts(settings, cutChangeOf(action.kind), pairsOf([...settings.links.keys()], action.groups.map(select)));
    case 'clock':
      return withFaults(settings, select(action.nodes), { clockOffsetMs: action.offsetMs });
    case 'slow-disk':
      return withFaults(settings, select(action.nodes), { diskDelay: action.by });
    case 'mend-disk':
      return withFaults(settings, select(action.nodes), { diskDelay: null });
    case 'kill':
    case 'pause':
    case 'resume':
    case 'restart':
    case 'promote':
    case 'disk':
      return settings;
  }
}

/** A setting for all followers also applies to the leader, because it becomes a follower after a failover. */
export function selectedBy({ nodes }: NetworkChange, select: (selector: string) => readonly string[]): readonly string[] {
  return nodes === 'followers' ? ['*'] : select(nodes);
}

export function cutChangeOf(kind: 'partition' | 'one-way' | 'heal'): CutChange {
  return ({ heal: 'open', partition: 'cut', 'one-way': 'one-way' } as const)[kind];
}

/** `loss` and the delay for all apply to the selected nodes. A delay that names a node applies to that node. Null changes nothing. */
function linkUpdates({ delay, loss }: Pick<NetworkChange, 'delay' | 'loss'>, selected: readonly string[]): LinkUpdates {
  const updates = new Map<string, Partial<LinkConditions>>();
  const update = (id: string, change: Partial<LinkConditions>) => updates.set(id, { ...updates.get(id), ...change });
  for (const id of selected) {
    if (delay?.all) update(id, { delay: delay.all });
    if (loss !== null) update(id, { loss });
  }
  for (const [id, distribution] of delay?.perNode ?? []) update(id, { delay: distribution });
  return updates;
}

/** Returns the request that changes the links to the selected nodes; see `linkUpdates`. */
export function linkChanges(change: Pick<NetworkChange, 'delay' | 'loss'>, selected: readonly string[]): LinkChanges {
  const changes = [...linkUpdates(change, selected)].map(([id, { delay, ...others }]) => {
    return [id, delay === undefined ? others : { delay: formatDistribution(delay), ...others }] as const;
  });
  return Object.fromEntries(changes);
}

function updateLinks<Links extends Pick<RuntimeSettings, 'links'>>(settings: Links, updates: LinkUpdates): Links {
  const links = new Map([...settings.links].map(([id, link]) => [id, { ...link, ...updates.get('*'), ...updates.get(id) }]));
  return { ...settings, links };
}

/** Returns the settings after a request to `POST /admin/network`, or with the links of its response. */
export function withLinks<Links extends Pick<RuntimeSettings, 'links'>>(settings: Links, changes: LinkChanges): Links {
  const updates = new Map<string, Partial<LinkConditions>>();
  for (const [id, { delay, loss }] of Object.entries(changes)) {
    if (delay !== undefined) updates.set(id, { delay: decodeDelay(delay) });
    if (loss !== undefined) updates.set(id, { ...updates.get(id), loss });
  }
  return updateLinks(settings, updates);
}

export function encodeLinks(links: RuntimeSettings['links']): Record<string, EncodedLink> {
  return Object.fromEntries([...links].map(([id, { delay, loss }]) => [id, { delay: formatDistribution(delay), loss }]));
}

export function decodeLinks(links: Readonly<Record<string, EncodedLink>>): RuntimeSettings['links'] {
  return new Map(Object.entries(links).map(([id, { delay, loss }]) => [id, { delay: decodeDelay(delay), loss }]));
}

/** Throws `unreachable`, because a node of kvctl reports only valid delays. */
export function decodeDelay(text: string): Distribution {
  const parsed = parseDistribution(text);
  if (!parsed.ok) throw new KvctlError('unreachable', `a node reported an invalid delay: ${parsed.message}`);
  return parsed.value;
}

/** A cut in one direction leaves the other direction as it is. */
export function withCuts<Cuts extends Pick<RuntimeSettings, 'cut'>>(settings: Cuts, change: CutChange, pairs: readonly NodePair[]): Cuts {
  const cut = new Map(settings.cut);
  for (const [from, to] of pairs) {
    const wasReverseCut = settings.cut.get(`${to} ${from}`) ?? false;
    cut.set(`${from} ${to}`, change !== 'open');
    cut.set(`${to} ${from}`, change === 'one-way' ? wasReverseCut : change === 'cut');
  }
  return { ...settings, cut };
}

function withFaults(settings: RuntimeSettings, ids: readonly string[], change: NodeFaults): RuntimeSettings {
  const faults = new Map(settings.faults);
  for (const id of ids) faults.set(id, { ...faults.get(id), ...change });
  return { ...settings, faults };
}

/** Returns the body of `POST /admin/faults`. */
export function encodeFaults({ clockOffsetMs, diskDelay }: NodeFaults): FaultsRequest {
  const request: { clock_offset_ms?: number; disk_delay?: string | null } = {};
  if (clockOffsetMs !== undefined) request.clock_offset_ms = clockOffsetMs;
  if (diskDelay !== undefined) request.disk_delay = diskDelay === null ? null : formatDistribution(diskDelay);
  return request;
}

/** Returns the delay and the loss of the links from this node to all others. */
export function linksFrom({ links }: Pick<RuntimeSettings, 'links'>, id: string): Record<string, EncodedLink> {
  return encodeLinks(new Map([...links].filter(([other]) => other !== id)));
}

/** Returns the nodes to which a node reports a cut, in one direction or both. */
export function cutsIn({ nodes }: NetworkResponse): string[] {
  return Object.keys(nodes).filter((id) => nodes[id]?.is_partitioned || nodes[id]?.one_way);
}

/** Returns the directions in which a node reports that it drops messages, like `n1 n2`. */
export function cutDirections(node: string, { nodes }: NetworkResponse): string[] {
  return Object.entries(nodes).flatMap(([peer, { is_partitioned: isCut, one_way: oneWay }]) => [
    ...(isCut || oneWay === 'out' ? [`${node} ${peer}`] : []),
    ...(isCut || oneWay === 'in' ? [`${peer} ${node}`] : []),
  ]);
}

/**
 * Returns the pairs of nodes of different groups: all pairs if there is no group, and for one group its pairs with
 * the rest. Throws `usage` for a node in two groups.
 */
export function pairsOf(all: readonly string[], groups: readonly (readonly string[])[]): NodePair[] {
  const named = groups.flat();
  const twice = named.find((id, index) => named.indexOf(id) !== index);
  if (twice !== undefined) throw new KvctlError('usage', `expected each node in one group, got ${twice} in two`);
  let sides = groups;
  if (groups.length === 0) sides = all.map((id) => [id]);
  if (groups.length === 1) sides = [named, all.filter((id) => !named.includes(id))];

  const pairs: NodePair[] = [];
  for (const [index, side] of sides.entries()) {
    for (const otherSide of sides.slice(index + 1)) {
      for (const from of side) pairs.push(...otherSide.map((to): NodePair => [from, to]));
    }
  }
  return pairs;
}
