/**
 * During a hold (hold.ts), this file lets the replicas apply the log for the time of one request, such as `POST /catch-up`, and ends a hold
 * for good.
 *
 * To *reconcile* the replicas is to tell their servers and links whether they are held now.
 */
import type { Ms } from '../../../../lib/units.ts';
import { isRefused } from '../engine.ts';
import type { GatewayContext } from './context.ts';
import type { Release } from './hold.ts';
import { POLL_TIMEOUT_MS } from './servers.ts';

/** How long a replica may take to stop applying. MariaDB first completes the transactions that it has begun. */
const PAUSE_MS: Ms = 10_000;

/**
 * Releases the replicas, does the work, and holds them again. If a replica that runs could not be held again, a catch-up throws
 * `storage_failed`. A promotion does not, because it has taken place even then.
 */
export async function whileReleased<T>(context: GatewayContext, release: Release, work: () => Promise<T>): Promise<T> {
  const endRelease = context.hold.release(release);
  await reconcileReplicas(context, POLL_TIMEOUT_MS);
  const [result] = await Promise.allSettled([work()]);
  endRelease();
  const mustHold = release.reason === 'catch-up' && result.status === 'fulfilled';
  const [failure] = await reconcileReplicas(context, mustHold ? PAUSE_MS : POLL_TIMEOUT_MS);
  if (result.status === 'rejected') throw result.reason;
  if (mustHold && failure !== undefined) throw failure;
  return result.value;
}

/**
 * Returns false if there was no hold. Throws `storage_failed`, and keeps the hold, if a replica that runs could not be released: after a
 * restart, a gateway without a hold would never release it.
 */
export async function endHold(context: GatewayContext): Promise<boolean> {
  if (!context.hold.isOn) return false;
  await whileReleased(context, { reason: 'end', skipsDelays: false }, async () => {
    const [failure] = await reconcileReplicas(context, PAUSE_MS);
    if (failure !== undefined) throw failure;
    context.hold.turnOff();
  });
  return true;
}

/** Returns the errors of the replicas that run. */
async function reconcileReplicas({ hold, reconciler, servers, leadership }: GatewayContext, timeoutMs: Ms): Promise<Error[]> {
  reconciler.reconcileLinks();
  const nodes = hold.isOn ? servers.except(leadership.roles.primary) : [];
  const results = await Promise.allSettled(nodes.map((node) => servers.awaitResponse(node, timeoutMs, reconciler.reconcile(node))));
  const errors: Error[] = results.filter((result) => result.status === 'rejected').map(({ reason }) => reason);
  // A refused connection means that the server is down.
  return errors.filter(({ cause }) => !isRefused(cause));
}
