/** Says what happens to the data of a temporary cluster, for the commands that would otherwise promise to keep them. */
import { nameOption } from '../../cluster/spec/names.ts';
import type { ClusterState } from '../../cluster/state/cluster-state.ts';
import { isOwnerAlive } from '../../cluster/state/observe.ts';
import { suggest } from '../../lib/suggested-command.ts';

/** Returns null for a cluster that the user has started. */
export function describeTemporary(state: ClusterState, condition: 'running' | 'stopped'): string | null {
  const { owner, name, spec } = state;
  if (owner === undefined) return null;
  const isAlive = isOwnerAlive(state);
  const kind = spec.fsync === false ? 'a temporary cluster without fsync' : 'a temporary cluster';
  const fate = isAlive ? `will be deleted when its command (pid ${owner.pid}) ends` : 'may be deleted, because its command was killed';
  const commands = (condition === 'running' ? ['down', 'up'] : ['up']).map((command) => suggest(command, nameOption(name)));
  const canBeKept = spec.store !== 'memory' && !(isAlive && owner.is_exclusive);
  const remedy = canBeKept ? `to keep it, run ${commands.join(' and ')}` : 'to keep data, choose another name with -n';
  return `it is ${kind}, and ${fate}: ${remedy}`;
}
