/** Releases the hold (hold.ts) for the time of a request, or for good. */
import type { Ms } from '../../lib/units.ts';
import { isRefused } from '../engine.ts';
import type { Context } from './context.ts';
import type { Release } from './hold.ts';
import { POLL_TIMEOUT_MS } from './servers.ts';

/** How long a replica may take to stop applying. MariaDB first completes the transactions that it has begun. */
const PAUSE_MS: Ms = 10_000;

/** A catch-up throws `storage_failed` if a replica that runs could not be held again. A promotion has taken place even then. */
export async function whileReleased<T>(context: Context, release: Release, work: () => Promise<T>): Promise<T> {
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
export async function endHold(context: Context): Promise<boolean> {
  if (!context.hold.isOn) return false;
  await whileReleased(context, { reason: 'end', skipsDelays: false }, async () => {
    const [failure] = await reconcileReplicas(context, PAUSE_MS);
    if (failure !== undefined) throw failure;
    context.hold.turnOff();
  });
  return true;
}

/** Returns the errors of the replicas that run. */
async function reconcileReplicas({ hold, reconciler, servers, leadership }: Context, timeoutMs: Ms): Promise<Error[]> {
  reconciler.reconcileLinks();
  const nodes = hold.isOn ? servers.except(leadership.roles.primary) : [];
  const results = await Promise.allSettled(nodes.map((node) => servers.awaitResponse(node, timeoutMs, reconciler.reconcile(node))));
  return results.flatMap((result) => (result.status === 'rejected' && !isRefused(result.reason.cause) ? result.reason : []));
}
