/**
 * Reports which followers have applied the primary's log. Unlike a comparison of kvctl's keys, this covers the writes of other
 * clients. The primary's position is read once, because the lag never reaches zero while a client writes.
 */
import { askUntil } from '../../io/wait.ts';
import type { Ms } from '../../lib/units.ts';
import type { FollowerLog } from '../../store/api/api.ts';
import { type EngineStanding, hasApplied } from '../engine.ts';
import { type Gateway, OWN_STANDING_MS } from './gateway.ts';

const POLL_MS: Ms = 10;
const SLOWEST_POLL_MS: Ms = 200;
/** How long the primary may take to write its log to disk. */
const FLUSH_MS: Ms = 5_000;

/** Waits at most `waitMs` for each follower that is behind. */
export async function logStatusOf(gateway: Gateway, waitMs: Ms, signal: AbortSignal): Promise<FollowerLog[]> {
  const { engine } = gateway;
  const { primary } = engine;
  if (engine.untilFlushed !== undefined) await gateway.answerOf(primary, FLUSH_MS, engine.untilFlushed());
  let goal = await gateway.standing(primary, OWN_STANDING_MS);
  const look = async (node: number): Promise<FollowerLog> => {
    // A Redis that has restarted begins another log when the first replica connects.
    const now = goal.offset === undefined ? goal : await gateway.standing(primary, OWN_STANDING_MS);
    if (now.offset?.log !== goal.offset?.log) goal = now;
    return followerLogOf(gateway, node, goal);
  };
  const followers = gateway.config.members.map((_, node) => node).filter((node) => node !== primary);
  const patience = { withinMs: waitMs, everyMs: POLL_MS, slowingToMs: SLOWEST_POLL_MS, signal };
  const isFinal = ({ state }: FollowerLog): boolean => state === 'applied' || state === 'failed';
  return Promise.all(followers.map((node) => askUntil(() => look(node), isFinal, patience)));
}

async function followerLogOf(gateway: Gateway, index: number, goal: EngineStanding): Promise<FollowerLog> {
  const node = gateway.idOf(index);
  const standing = await gateway.standing(index, OWN_STANDING_MS).catch(() => null);
  if (standing === null) return { node, state: 'unknown', error: null };
  if (hasApplied(standing, goal)) return { node, state: 'applied', error: null };
  const error = await gateway.obstacleOf(index, goal.position - standing.received);
  return { node, state: error === null ? 'behind' : 'failed', error };
}
