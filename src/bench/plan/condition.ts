/**
 * The condition of a cluster: everything that the actions of a scenario can change. The planner predicts it, and a run reads it from
 * its control of the cluster. Data are not part of it.
 */
import type { Action } from '../../cluster/model/action.ts';
import { type Link, pairsOf, type Settings } from '../../cluster/spec/runtime-settings.ts';
import { type Distribution, formatDistribution } from '../../lib/distribution.ts';

export interface Condition {
  readonly settings: Settings;
  readonly leader: string;
  readonly unavailable: ReadonlyMap<string, 'down' | 'paused'>;
}

/** Returns the actions that make one aspect of the cluster as in `wanted`; none if it is so already. */
export type Stage = (now: Condition, wanted: Condition) => readonly Action[];

/** Brings the nodes back. The network comes before a restart if a leader can take it, because a restart waits for replication. */
export const REPAIR_STAGES: readonly Stage[] = [heal, resume, setNetwork, restart, setNetwork, setDisks];
/** Needs a leader. The old primary of some databases is down after a promotion. */
export const LEADER_STAGES: readonly Stage[] = [promote, restart, setQuorum];
/** Comes last, because the other stages may need these nodes and links. */
export const FAULT_STAGES: readonly Stage[] = [partition, pause, kill];

/** Returns the kinds of actions that are needed to get from one condition to the other. */
export function kindsBetween(now: Condition, wanted: Condition): ReadonlySet<Action['kind']> {
  return new Set([...REPAIR_STAGES, ...LEADER_STAGES, ...FAULT_STAGES].flatMap((stage) => stage(now, wanted)).map(({ kind }) => kind));
}

/** Returns why an action would have no effect, or would fail; null if it applies. `nodes` are the ids that it selects. */
export function whyInapplicable({ settings, leader, unavailable }: Condition, { kind }: Action, nodes: readonly string[]): string | null {
  const are = (state: string): string => `${nodes.join(', ')} ${nodes.length === 1 ? 'is' : 'are'} ${state}`;
  const states = nodes.map((id) => unavailable.get(id));
  switch (kind) {
    case 'kill':
      return states.every((state) => state === 'down') ? are('down') : null;
    case 'pause':
      return states.includes(undefined) ? null : are(states.includes('paused') ? 'not running' : 'down');
    case 'resume':
      return states.includes('paused') ? null : are('not paused');
    case 'promote':
      if (states[0] !== undefined) return are(states[0]);
      return nodes[0] === leader ? are('the leader') : null;
    case 'heal':
      return cutLinks(settings).length === 0 ? 'no link is cut' : null;
    case 'mend-disk':
      return nodes.some((id) => diskDelayOf(settings, id) !== null) ? null : are('not slowed');
    case 'quorum':
    case 'network':
      return unavailable.has(leader) ? `the leader ${leader} is ${unavailable.get(leader)}` : null;
    default:
      return null;
  }
}

/** A promotion needs the links of the wanted leader, so all are healed for it. */
function heal(now: Condition, wanted: Condition): Action[] {
  const kept = new Set(now.leader === wanted.leader ? cutLinks(wanted.settings) : []);
  return cutLinks(now.settings).some((link) => !kept.has(link)) ? [{ kind: 'heal', groups: [] }] : [];
}

function partition(now: Condition, wanted: Condition): Action[] {
  const ids = idsOf(wanted);
  const done = new Set(cutLinks(now.settings));
  const peersOf = (id: string): string[] => ids.filter((other) => wanted.settings.cut.get(`${id} ${other}`));
  const sides = [...Map.groupBy(ids, (id) => `${peersOf(id)}`).values()].sort((a, b) => a.length - b.length);
  return sides.flatMap((side): Action[] => {
    const peers = peersOf(side[0] as string);
    const links = pairsOf(ids, [side, peers]).flatMap(([a, b]) => [`${a} ${b}`, `${b} ${a}`]);
    if (links.every((link) => done.has(link))) return [];
    for (const link of links) done.add(link);
    return [{ kind: 'partition', groups: side.length + peers.length === ids.length ? [`${side}`] : [`${side}`, `${peers}`] }];
  });
}

function resume(now: Condition, wanted: Condition): Action[] {
  return onNodes('resume', now, (id) => now.unavailable.get(id) === 'paused' && !wanted.unavailable.has(id));
}

function restart(now: Condition, wanted: Condition): Action[] {
  return onNodes('restart', now, (id) => now.unavailable.get(id) === 'down' && wanted.unavailable.get(id) !== 'down');
}

function pause(now: Condition, wanted: Condition): Action[] {
  return onNodes('pause', now, (id) => wanted.unavailable.get(id) === 'paused' && !now.unavailable.has(id));
}

function kill(now: Condition, wanted: Condition): Action[] {
  return onNodes('kill', now, (id) => wanted.unavailable.get(id) === 'down' && now.unavailable.get(id) !== 'down');
}

function promote(now: Condition, { leader }: Condition): Action[] {
  return now.leader === leader ? [] : [{ kind: 'promote', nodes: leader }];
}

function setQuorum(now: Condition, { settings: { quorum } }: Condition): Action[] {
  return now.settings.quorum === quorum ? [] : [{ kind: 'quorum', quorum }];
}

function setNetwork(now: Condition, wanted: Condition): Action[] {
  if (now.unavailable.has(now.leader)) return [];
  const linkOf = ({ settings }: Condition, id: string): Link => settings.links.get(id) as Link;
  const textOf = ({ delay, loss }: Link): string => `${formatDistribution(delay)} ${loss}`;
  const ids = idsOf(wanted);
  const changed = ids.filter((id) => textOf(linkOf(now, id)) !== textOf(linkOf(wanted, id)));
  return [...Map.groupBy(changed, (id) => textOf(linkOf(wanted, id))).values()].map((nodes) => {
    const { delay, loss } = linkOf(wanted, nodes[0] as string);
    const isLossChanged = nodes.some((id) => linkOf(now, id).loss !== loss);
    const selector = nodes.length === ids.length ? 'followers' : `${nodes}`;
    return { kind: 'network', change: { nodes: selector, delay: { all: delay, perNode: new Map() }, loss: isLossChanged ? loss : null } };
  });
}

function setDisks(now: Condition, wanted: Condition): Action[] {
  const textOf = (delay: Distribution | null): string => (delay === null ? '' : formatDistribution(delay));
  return idsOf(wanted).flatMap((id): Action[] => {
    const by = diskDelayOf(wanted.settings, id);
    if (textOf(by) === textOf(diskDelayOf(now.settings, id))) return [];
    return [by === null ? { kind: 'mend-disk', nodes: id } : { kind: 'slow-disk', nodes: id, by }];
  });
}

function onNodes(kind: 'kill' | 'pause' | 'resume' | 'restart', condition: Condition, isMeant: (id: string) => boolean): Action[] {
  const ids = idsOf(condition).filter(isMeant);
  return ids.length === 0 ? [] : [{ kind, nodes: `${ids}` }];
}

function idsOf({ settings }: Condition): string[] {
  return [...settings.links.keys()].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

function cutLinks({ cut }: Settings): string[] {
  return [...cut].flatMap(([link, isCut]) => (isCut ? [link] : []));
}

function diskDelayOf({ faults }: Settings, id: string): Distribution | null {
  return faults.get(id)?.diskDelay ?? null;
}
