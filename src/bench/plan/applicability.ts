/** Says what the predicted condition of a cluster means for an action: whether it must fail, does nothing, or takes the leader away. */
import { type Action, hasEffect, leavesDown } from '../../cluster/model/action.ts';
import { majorityOf } from '../../lib/majority.ts';
import { type ClusterCondition, cutLinks, diskDelayOf, isCut } from './condition.ts';

export interface Obstacle {
  /** A clause, such as `n2 is down`. */
  readonly why: string;
  /** False if the action only does nothing, or if it may succeed after a wait. */
  readonly mustFail: boolean;
}

interface Circumstances {
  /** The ids that the action selects. */
  readonly nodes: readonly string[];
  /** True for an action of `during`, for which another action can resume the leader while it waits. */
  readonly isConcurrent: boolean;
  /** True for a database, whose gateway takes a setting in place of the leader. */
  readonly hasGateway: boolean;
}

/** Returns null if the action applies. */
export function obstacleTo(
  action: Action,
  condition: ClusterCondition,
  { nodes, isConcurrent, hasGateway }: Circumstances,
): Obstacle | null {
  const { settings, leader, unavailable } = condition;
  const are = (state: string, mustFail = false): Obstacle => ({
    why: `${nodes.join(', ')} ${nodes.length === 1 ? 'is' : 'are'} ${state}`,
    mustFail,
  });
  const states = nodes.map((id) => unavailable.get(id) ?? 'running');
  const areAllDown = states.every((state) => state === 'down');
  if (leavesDown(action)) return areAllDown ? are('down') : null;
  if (hasEffect(action, 'pauses', 'resumes') && areAllDown) return are('down', true);
  if (hasEffect(action, 'pauses')) return states.includes('running') ? null : are('not running');
  if (hasEffect(action, 'resumes')) return states.includes('paused') ? null : are('not paused');
  if (hasEffect(action, 'promotes')) {
    const [state = 'running'] = states;
    if (state !== 'running') return are(state, true);
    return nodes[0] === leader ? are('the leader') : null;
  }
  switch (action.kind) {
    case 'heal':
      return cutLinks(settings).length === 0 ? { why: 'no link is cut', mustFail: false } : null;
    case 'mend-disk':
      return nodes.some((id) => diskDelayOf(settings, id) !== null) ? null : are('not slowed');
    case 'quorum':
    case 'network': {
      const state = unavailable.get(leader);
      if (state === undefined) return null;
      return { why: `the leader ${leader} is ${state}`, mustFail: !hasGateway && (state === 'down' || !isConcurrent) };
    }
    default:
      return null;
  }
}

/** Returns true if this node reaches no other node, or if those that it does not reach are a majority, which can go on without it. */
export function isIsolated({ settings }: Pick<ClusterCondition, 'settings'>, id: string): boolean {
  const { size } = settings.links;
  const cutOff = [...settings.links.keys()].filter((other) => isCut(settings, id, other));
  return cutOff.length > 0 && cutOff.length >= Math.min(majorityOf(size), size - 1);
}
