/** Changes the quorum, and finds out from when on, and for how long, the one before still matters (quorum.ts). */

import { tryWithin, until } from '../../io/wait.ts';
import type { Ms } from '../../lib/units.ts';
import { UNKNOWN_POSITION } from '../engine.ts';
import type { Context } from './context.ts';
import { readBack } from './read-back.ts';
import { notOpenError, requireQuorumInRange } from './refusals.ts';
import { NODE_STATUS_TIMEOUT_MS } from './servers.ts';

const CHANGE_MS: Ms = 20_000;
/** How long a change waits for the writes that began before it. The monitor accounts for slower ones. */
const DRAIN_MS: Ms = 1_000;
const POLL_MS: Ms = 5;

/** Returns the quorum before, when the new one is in force. After an error, the reconciler gives the server the old one again. */
export async function changeQuorum(context: Context, quorum: number): Promise<number> {
  const { leadership, engine, quorums, servers, reconciler, time } = context;
  requireQuorumInRange(context, quorum);
  engine.requireClusterQuorum?.(quorum);
  const change = { kind: 'quorum', quorum } as const;
  const deadline = time.now() + CHANGE_MS;
  while (!leadership.claim(change)) {
    if (leadership.change?.kind === 'promotion' || time.now() >= deadline) throw notOpenError(context);
    await time.delay(POLL_MS);
  }
  const { quorum: previous, roles } = leadership;
  try {
    quorums.willUse(quorum);
    if (engine.setQuorum !== undefined)
      await servers.awaitResponse(roles.primary, deadline - time.now(), reconciler.enforce(roles.primary));
    if (!leadership.commitQuorum(change)) throw notOpenError(context);
  } finally {
    leadership.release(change);
  }
  if (quorums.recent >= quorum && context.readings.of(roles.primary).drifts.length === 0) return previous;
  const drained = until(() => !hasWritesBelow(context, quorum), { withinMs: DRAIN_MS, everyMs: POLL_MS, time });
  const recorded = drained.then(() => reconciler.reconcile(roles.primary)).then(() => recordQuorumInForce(context));
  await tryWithin(DRAIN_MS, recorded, time);
  return previous;
}

/**
 * Reads the primary's settings, and records the position from which a raised quorum holds. Until that succeeds, the lower one counts for
 * all writes, which is safe.
 */
export async function recordQuorumInForce(context: Context): Promise<void> {
  const { leadership, quorums, servers, reconciler, readings } = context;
  const { roles } = leadership;
  const { uses } = quorums;
  if (!(await readBack(context, roles.primary))) return;
  const quorum = readings.effectiveQuorum(leadership.quorum);
  const role = reconciler.roleOf(roles.primary);
  if (quorums.recent >= quorum || leadership.change !== null || hasWritesBelow(context, quorum)) return;
  if (role?.name !== 'primary' || role.quorum !== leadership.quorum) return;
  const { position, isComplete } = await servers.observe(roles.primary, NODE_STATUS_TIMEOUT_MS);
  if (isComplete && position !== UNKNOWN_POSITION && uses === quorums.uses) quorums.raisedAt(position, quorum);
}

/** Returns true if no lower quorum is left. */
export async function forgetReplicatedQuorums({ leadership, quorums, servers, replicas, readings }: Context): Promise<boolean> {
  const { phase, roles } = leadership;
  if (quorums.kMin >= readings.effectiveQuorum(leadership.quorum)) return true;
  const seen = await Promise.all(servers.all.map((node) => servers.tryObserve(node)));
  const counts = (node: number): boolean => node === roles.primary || replicas.mayFollow(node);
  const positions = seen.map((each, node) => (each?.isComplete && counts(node) ? each.received : UNKNOWN_POSITION));
  if (phase === leadership.phase) quorums.replicatedThrough(Math.min(...positions));
  return false;
}

function hasWritesBelow({ quorums }: Context, quorum: number): boolean {
  return [...quorums.pending].some(({ lowest }) => lowest < quorum);
}
