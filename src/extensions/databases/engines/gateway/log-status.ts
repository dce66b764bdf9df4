/**
 * Reports which followers have applied the primary's log. Unlike a comparison of kvctl's keys, this covers the writes of other
 * clients. The primary's position is read once, because the lag never reaches zero while a client writes.
 */

import { pollFor } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { formatAdvice } from '../../../../lib/next-step-text.ts';
import { currentCluster } from '../../../../lib/suggested-command.ts';
import { list } from '../../../../lib/text.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { FollowerLog } from '../../../../store/api/api.ts';
import { hasApplied, isRefused } from '../engine.ts';
import type { GatewayContext } from './context.ts';
import { whileReleased } from './release.ts';
import { NODE_STATUS_TIMEOUT_MS, type Observation, type Servers } from './servers.ts';

const POLL_MS: Ms = 2;
const SLOWEST_POLL_MS: Ms = 20;
/** How long the primary may take to write its log to disk. */
const FLUSH_MS: Ms = 5_000;
/** How long a server may take to respond during a catch-up with a shorter timeout. */
const MIN_RESPONSE_MS: Ms = 1_000;

interface CatchUpWait {
  /** How long to wait for a follower that is behind. */
  readonly waitMs: Ms;
  /** Shortens the timeout of each call to a server. */
  readonly responseMs?: Ms;
  readonly waitsForStopped: boolean;
  readonly signal: AbortSignal;
}

/**
 * Returns when the followers have applied all that was committed before the call, or throws `not_caught_up`. It does not wait for a stopped
 * follower, which serves no reads.
 */
export function catchUp(context: GatewayContext, waitMs: Ms, signal: AbortSignal, skipsDelays: boolean): Promise<FollowerLog[]> {
  const responseMs = Math.max(waitMs, MIN_RESPONSE_MS);
  return whileReleased(context, { reason: 'catch-up', skipsDelays }, async () => {
    const followers = await logStatusOf(context, { waitMs, responseMs, waitsForStopped: false, signal });
    const late = followers.filter(({ state }) => state !== 'applied' && state !== 'stopped');
    if (late.length === 0) return followers;
    const nodes = late.map(({ node }) => node);
    const errors = late.flatMap(({ error }) => error ?? []);
    const message = errors.length > 0 ? errors.join('; ') : `${list(nodes)} did not apply the leader's log within ${waitMs} ms`;
    throw new KvctlError('not_caught_up', message, { nodes });
  });
}

export async function logStatusOf(context: GatewayContext, waiting: CatchUpWait): Promise<FollowerLog[]> {
  const { waitMs, responseMs = FLUSH_MS, waitsForStopped, signal } = waiting;
  const { engine, servers, leadership, time } = context;
  const { primary } = leadership.roles;
  const statusMs = Math.min(responseMs, NODE_STATUS_TIMEOUT_MS);
  if (engine.flush !== undefined) await servers.awaitResponse(primary, Math.min(responseMs, FLUSH_MS), engine.flush(primary));
  // The position that the followers have to reach.
  let goal = await servers.observe(primary, statusMs);
  const readFollower = async (node: number): Promise<FollowerLog> => {
    goal = await renewGoal(servers, primary, goal);
    return followerLogOf(context, node, goal, statusMs);
  };
  const pollOptions = { withinMs: waitMs, everyMs: POLL_MS, slowingToMs: SLOWEST_POLL_MS, signal, time };
  const isFinal = ({ state }: FollowerLog): boolean =>
    state === 'applied' || state === 'failed' || (state === 'stopped' && !waitsForStopped);
  const awaitFollower = async (node: number): Promise<FollowerLog> => {
    const log = await pollFor(() => readFollower(node), isFinal, pollOptions);
    return log.state === 'behind' ? { ...log, error: await servers.whyReplayIsBlocked(node) } : log;
  };
  return Promise.all(servers.except(primary).map(awaitFollower));
}

/**
 * `goal` is an earlier observation of the node, whose position other nodes have to reach. That position is void if the server has since
 * begun another log, as Redis does when its first replica connects. Returns a new observation in that case, and otherwise `goal`.
 */
export async function renewGoal(servers: Servers, node: number, goal: Observation): Promise<Observation> {
  if (goal.log === undefined) return goal;
  const present = await servers.observe(node, NODE_STATUS_TIMEOUT_MS);
  const hasBegunAnotherLog = present.log !== goal.log && present.incarnation === goal.incarnation;
  return hasBegunAnotherLog ? present : goal;
}

async function followerLogOf(
  { servers, replicas, hold }: GatewayContext,
  index: number,
  goal: Observation,
  timeoutMs: Ms,
): Promise<FollowerLog> {
  const node = servers.idOf(index);
  const seen = await servers.observe(index, timeoutMs).catch((error: Error) => error);
  // Set for a replica that runs but will never accept queries, because it waits for a log that the primary has lost.
  const whyNeverOpens = servers.whyNeverOpens(index);
  if (whyNeverOpens !== null) return { node, state: 'failed', error: formatAdvice(whyNeverOpens, currentCluster()) };
  if (seen instanceof Error) return { node, state: isRefused(seen.cause) ? 'stopped' : 'unknown', error: null };
  // During a hold, a replica that still connects is not held yet. A catch-up that ended now would let later writes reach it.
  const isReady = seen.isComplete && !(hold.isOn && replicas.isConnecting(index));
  if (isReady && hasApplied(seen, goal) && (await servers.sharesLog(index, seen, goal))) return { node, state: 'applied', error: null };
  const whyStuck = await servers.whyReplicaIsStuck(index, goal.position - seen.position);
  if (whyStuck === null) return { node, state: 'behind', error: null };
  return { node, state: 'failed', error: formatAdvice(whyStuck, currentCluster()) };
}
