/**
 * Reports which followers have applied the primary's log. Unlike a comparison of kvctl's keys, this covers the writes of other
 * clients. The primary's position is read once, because the lag never reaches zero while a client writes.
 */
import { pollFor } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { list } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import type { FollowerLog } from '../../store/api/api.ts';
import { type EngineStatus, hasApplied, isRefused } from '../engine.ts';
import { type Gateway, NODE_STATUS_TIMEOUT_MS } from './gateway.ts';

const POLL_MS: Ms = 2;
const SLOWEST_POLL_MS: Ms = 20;
/** How long the primary may take to write its log to disk. */
const FLUSH_MS: Ms = 5_000;

interface Waiting {
  /** How long to wait for a follower that is behind. */
  readonly waitMs: Ms;
  readonly waitsForStopped: boolean;
  readonly signal: AbortSignal;
}

/** Returns when the followers have what was committed before the call. Stopped ones serve no reads. Throws `not_caught_up`. */
export async function catchUp(gateway: Gateway, waitMs: Ms, signal: AbortSignal): Promise<FollowerLog[]> {
  const followers = await logStatusOf(gateway, { waitMs, waitsForStopped: false, signal });
  const late = followers.filter(({ state }) => state !== 'applied' && state !== 'stopped');
  if (late.length === 0) return followers;
  const nodes = late.map(({ node }) => node);
  const errors = late.flatMap(({ error }) => error ?? []);
  const message = errors.length > 0 ? errors.join('; ') : `${list(nodes)} did not apply the leader's log within ${waitMs} ms`;
  throw new KvctlError('not_caught_up', message, { nodes });
}

export async function logStatusOf(gateway: Gateway, { waitMs, waitsForStopped, signal }: Waiting): Promise<FollowerLog[]> {
  const { engine } = gateway;
  const { primary } = engine;
  if (engine.flush !== undefined) await gateway.awaitResponse(primary, FLUSH_MS, engine.flush());
  let goal = await gateway.engineStatus(primary, NODE_STATUS_TIMEOUT_MS);
  const look = async (node: number): Promise<FollowerLog> => {
    goal = await renewed(gateway, primary, goal);
    return followerLogOf(gateway, node, goal);
  };
  const followers = gateway.config.members.map((_, node) => node).filter((node) => node !== primary);
  const pollOptions = { withinMs: waitMs, everyMs: POLL_MS, slowingToMs: SLOWEST_POLL_MS, signal };
  const isFinal = ({ state }: FollowerLog): boolean =>
    state === 'applied' || state === 'failed' || (state === 'stopped' && !waitsForStopped);
  const awaitFollower = async (node: number): Promise<FollowerLog> => {
    const log = await pollFor(() => look(node), isFinal, pollOptions);
    return log.state === 'behind' ? { ...log, error: await gateway.whyReplayIsBlocked(node) } : log;
  };
  return Promise.all(followers.map(awaitFollower));
}

/** Returns the goal, or the present status of its node if that has begun another log, as Redis does when its first replica connects. */
export async function renewed(gateway: Gateway, node: number, goal: EngineStatus): Promise<EngineStatus> {
  const now = goal.log === undefined ? goal : await gateway.engineStatus(node, NODE_STATUS_TIMEOUT_MS);
  return now.log === goal.log ? goal : now;
}

async function followerLogOf(gateway: Gateway, index: number, goal: EngineStatus): Promise<FollowerLog> {
  const node = gateway.idOf(index);
  const status = await gateway.engineStatus(index, NODE_STATUS_TIMEOUT_MS).catch((error: Error) => error);
  if (status instanceof Error) return { node, state: isRefused(status.cause) ? 'stopped' : 'unknown', error: null };
  // A position counts only in a log that the primary continues.
  const isCompared = (await gateway.gate.standingOf(index)) !== null;
  if (isCompared && gateway.gate.whyExcluded(index) === null && hasApplied(status, goal)) return { node, state: 'applied', error: null };
  const error = await gateway.whyReplicaIsStuck(index, goal.position - status.position);
  return { node, state: error === null ? 'behind' : 'failed', error };
}
