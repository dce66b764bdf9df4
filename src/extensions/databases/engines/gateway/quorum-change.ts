/**
 * Changes the quorum. After a raise, a promotion must still assume the lower quorum for the earlier writes (quorum.ts). So this file also
 * records where in the log the higher quorum begins, and forgets the lower one when every node has the writes before that position.
 *
 * A change claims the leadership, and the reconciler sends the quorum to the server. A drift can make the *effective* quorum lower than the
 * configured one.
 */

import { until } from '../../../../io/wait.ts';
import type { Ms } from '../../../../lib/units.ts';
import { UNKNOWN_POSITION } from '../engine.ts';
import { tryWithin } from '../try-within.ts';
import type { GatewayContext } from './context.ts';
import { readBack } from './read-back.ts';
import { notOpenError, requireQuorumInRange } from './refusals.ts';
import { NODE_STATUS_TIMEOUT_MS } from './servers.ts';

const CHANGE_MS: Ms = 20_000;
/** How long a change waits for the writes that began before it. If they take longer, the monitor records the raise later. */
const DRAIN_MS: Ms = 1_000;
const POLL_MS: Ms = 5;

/** Waits until the new quorum is in force, and returns the previous quorum. After an error, the reconciler restores the previous one. */
export async function changeQuorum(context: GatewayContext, quorum: number): Promise<number> {
  const { leadership, engine, quorums, readings, servers, reconciler, time } = context;
  requireQuorumInRange(context, quorum);
  engine.requireClusterQuorum?.(quorum);
  const change = { kind: 'quorum', quorum } as const;
  const deadline = time.now() + CHANGE_MS;
  while (!leadership.claim(change)) {
    // Another change of the quorum ends soon, but after a promotion this node may no longer lead.
    const isPromoting = leadership.change?.kind === 'promotion';
    if (isPromoting || time.now() >= deadline) throw notOpenError(context);
    await time.delay(POLL_MS);
  }
  const { quorum: previous, roles } = leadership;
  try {
    // This comes first, so that no write uses a quorum that a crash of the gateway would leave unrecorded.
    quorums.willUse(quorum);
    const isSettingOfServer = engine.setQuorum !== undefined;
    if (isSettingOfServer) await servers.awaitResponse(roles.primary, deadline - time.now(), reconciler.enforce(roles.primary));
    const isCommitted = leadership.commitQuorum(change);
    if (!isCommitted) throw notOpenError(context);
  } finally {
    leadership.release(change);
  }
  const isRaise = quorum > quorums.recent;
  // If the last reading of the primary showed a drift, this change may have overwritten that setting. Only a new reading shows that.
  const mayHaveRestoredSetting = readings.of(roles.primary).drifts.length > 0;
  // The monitor would record the raise and read the settings, too, but the user's next command should already see the result.
  if (isRaise || mayHaveRestoredSetting) await tryWithin(DRAIN_MS, recordAfterEarlierWrites(context, roles.primary, quorum), time);
  return previous;
}

async function recordAfterEarlierWrites(context: GatewayContext, primary: number, quorum: number): Promise<void> {
  const { reconciler, time } = context;
  await until(() => !hasWritesBelow(context, quorum), { withinMs: DRAIN_MS, everyMs: POLL_MS, time });
  await reconciler.reconcile(primary);
  await recordQuorumInForce(context);
}

/**
 * Reads the primary's settings, and records the position from which a raised quorum holds. Until that succeeds, the lower one counts for
 * all writes, which is safe.
 */
export async function recordQuorumInForce(context: GatewayContext): Promise<void> {
  const { leadership, quorums, servers, readings } = context;
  const { primary } = leadership.roles;
  const usesBefore = quorums.uses;
  const hasReadSettings = await readBack(context, primary);
  if (!hasReadSettings) return;
  const quorum = readings.effectiveQuorum(leadership.quorum);
  const isRecorded = quorums.recent >= quorum;
  if (isRecorded || mayStillAcknowledgeBelow(context, primary, quorum)) return;
  const { position, isComplete } = await servers.observe(primary, NODE_STATUS_TIMEOUT_MS);
  // A primary that has restarted may report a position before writes that it has acknowledged.
  const isEndOfLog = isComplete && position !== UNKNOWN_POSITION;
  // A lower quorum that was used during the waits above may have a write after this position.
  const wasUsedMeanwhile = quorums.uses !== usesBefore;
  if (isEndOfLog && !wasUsedMeanwhile) quorums.recordRaise(position, quorum);
}

/** Returns true if a write after the primary's present position could still get a lower quorum. */
function mayStillAcknowledgeBelow(context: GatewayContext, primary: number, quorum: number): boolean {
  const { leadership, reconciler } = context;
  const isAnotherChangeUnderWay = leadership.change !== null;
  // After a change that failed, the server has that change's quorum until the reconciler restores the cluster's.
  const role = reconciler.roleOf(primary);
  const isServerUpToDate = role?.name === 'primary' && role.quorum === leadership.quorum;
  return isAnotherChangeUnderWay || !isServerUpToDate || hasWritesBelow(context, quorum);
}

/**
 * Forgets the lower quorums whose writes are on all nodes. Returns true if no lower quorum was left when the call began, which the monitor
 * takes as a sign that the primary has settled.
 */
export async function forgetReplicatedQuorums({ leadership, quorums, servers, replicas, readings }: GatewayContext): Promise<boolean> {
  const { phase, roles } = leadership;
  if (quorums.kMin >= readings.effectiveQuorum(leadership.quorum)) return true;
  const observations = await Promise.all(servers.all.map((node) => servers.tryObserve(node)));
  const positions = observations.map((seen, node) => {
    // A replica that has diverged has other writes at the same positions.
    const sharesLog = node === roles.primary || replicas.mayFollow(node);
    return seen?.isComplete && sharesLog ? seen.received : UNKNOWN_POSITION;
  });
  // After a restart or a promotion during the wait, the positions may be those of different logs.
  const isSameLog = phase === leadership.phase;
  if (isSameLog) quorums.forgetThrough(Math.min(...positions));
  return false;
}

function hasWritesBelow({ quorums }: GatewayContext, quorum: number): boolean {
  return [...quorums.writesInFlight].some(({ lowest }) => lowest < quorum);
}
