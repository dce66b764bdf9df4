/** The reasons for which several kinds of requests are refused before they change anything. */
import { KvctlError } from '../../../../lib/errors.ts';
import { quorumLimit } from '../../../../traits/traits.ts';
import type { GatewayContext, GatewayNode } from './context.ts';
import { whyOutdated } from './opening.ts';

/** Throws `not_leader`, naming the leader. */
export function requireLeader({ leadership, config, servers }: GatewayContext, node: number): void {
  const { primary } = leadership.roles;
  if (node === primary) return;
  const { id, url } = config.members[primary] as GatewayNode;
  const message = `expected a call to the leader ${id}, got one to ${servers.idOf(node)}`;
  throw new KvctlError('not_leader', message, { leader: id, leader_url: url });
}

/**
 * Returns the error for a primary that takes no writes. It is either `outdated`, because a replica has writes that it lacks, or it is only
 * starting or being replaced.
 */
export function notOpenError(context: GatewayContext): KvctlError {
  const expected = 'expected a primary that takes writes, but';
  if (context.leadership.phase.name !== 'outdated')
    return new KvctlError('not_open', `${expected} ${context.servers.title} is changing it: ask again`);
  const finding = `${expected} ${whyOutdated(context)}`;
  // No node is missing, but the field must be present. Without it, the caller of a promotion's dry run takes `not_open` for a temporary
  // refusal, and asks again (cluster/inspect/node-reports.ts).
  return new KvctlError('not_open', { finding, next: [[{ kind: 'status' }]] }, { missing: [] });
}

/** Throws `invalid_quorum`. */
export function requireQuorumInRange({ config }: GatewayContext, quorum: number): void {
  const { most, why } = quorumLimit(config.engine, config.members.length - 1);
  if (quorum >= 0 && quorum <= most) return;
  throw new KvctlError('invalid_quorum', `expected a quorum from 0 to ${most} ${why}, got ${quorum}`, { got: quorum });
}
