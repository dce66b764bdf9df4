/**
 * Derives what each server and link should do from the state of the gateway, and especially from the phase of the primary (leadership.ts).
 * It calls no server: reconciler.ts carries the result out.
 */
import type { Ms } from '../../../../lib/units.ts';
import type { Roles } from '../engine.ts';
import type { GatewayState } from './state.ts';

export type ServerRole =
  /** Only this incarnation may take writes, because another one may have older data. */
  | { readonly name: 'primary'; readonly incarnation: string | null; readonly epoch: number; readonly quorum: number }
  /** A fenced server refuses writes. A retired one is stopped, because it can follow again only with a new copy of the data. */
  | { readonly name: 'fenced' | 'retired' }
  /** `isHeld` is null in a cluster that never had a hold, so that the server need not be told whether to apply its log. */
  | { readonly name: 'replica'; readonly roles: Roles; readonly isHeld: boolean | null };

export interface DesiredLink {
  readonly delayMs: Ms;
  readonly loss: number;
  readonly isCut: boolean;
  readonly isDelaySkipped: boolean;
}

/** Returns null for a server that is left as it is. */
export function desiredRole(state: GatewayState, node: number): ServerRole | null {
  const { phase, roles, change } = state.leadership;
  const quorum = change?.kind === 'quorum' ? change.quorum : state.leadership.quorum;
  const primary = { name: 'primary', incarnation: phase.incarnation, epoch: roles.epoch, quorum } as const;
  const step = phase.name === 'promoting' ? phase.step : null;
  // etcd moves the leadership itself, as soon as the candidate is told to be the primary.
  if (step?.name === 'handing over' && node === step.candidate) return { ...primary, incarnation: null, epoch: roles.epoch + 1 };
  if (node !== roles.primary) {
    const isHeld = state.hold.wasEverOn ? shouldBeHeld(state, node) : null;
    return { name: 'replica', roles, isHeld };
  }
  // The node is the primary. Its role depends on the step during a promotion, and otherwise on the phase.
  switch (step?.name ?? phase.name) {
    // A primary that is still compared with its replicas needs no fence, because a server starts without taking writes. If only the gateway
    // has restarted, the server keeps its clients.
    case 'opening':
    case 'handing over':
      return null;
    // The primary is about to take writes, takes them, or finishes those that were under way when a promotion began.
    case 'installing':
    case 'open':
    case 'draining':
      return primary;
    case 'retiring':
      return { name: 'retired' };
    // The primary is outdated, or a promotion is fencing it, detaching its replicas, or letting the candidate catch up.
    default:
      return { name: 'fenced' };
  }
}

/** During a hold, a replica that still has to connect is not held, because a paused standby of PostgreSQL never connects. */
export function shouldBeHeld({ hold, replicas, leadership }: GatewayState, node: number): boolean {
  return hold.isOn && !hold.isReleased && node !== leadership.roles.primary && !replicas.isConnecting(node);
}

/**
 * A link gets its delay when its replica first streams from a primary, so that no delay makes `up` or a promotion time out. It gets its
 * loss when its replica first streams through this gateway, so that `up` succeeds, and then keeps it.
 */
export function desiredLink({ leadership, network, replicas, hold }: GatewayState, node: number): DesiredLink {
  const { primary, source } = leadership.roles;
  return {
    // `linkGeneration` grows whenever all replicas have to connect again.
    delayMs: replicas.hasStreamed(node, leadership.linkGeneration) ? network.delayOf(node, primary) : 0,
    loss: replicas.hasEverStreamed(node) ? network.lossOf(node) : 0,
    isCut: network.isCut(node, source),
    isDelaySkipped: hold.skipsDelays,
  };
}
