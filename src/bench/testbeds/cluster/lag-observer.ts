/**
 * Polls the replication lag during a load. It asks the present leader for its record of each follower (store/core/progress.ts), from the
 * beginning of the load until the replicas are compared. A load can be shorter than a delay, so a follower without a fault is followed
 * until it has the last write.
 */

import { sleep } from '../../../io/wait.ts';
import type { Ms } from '../../../lib/units.ts';
import { knownLagMs } from '../../../store/api/lag.ts';
import { KvClient } from '../../../store/client/kv-client.ts';
import type { LagPoll } from '../../analysis/followers/proven-lag.ts';
import { hasFault } from './follower-faults.ts';
import type { StepContext } from './step-context.ts';

/**
 * For a real database, each poll makes its gateway ask all servers. So that this does not slow the load, the interval between two polls is
 * this many times the response time, within the limits below.
 */
const INTERVAL_PER_RESPONSE_TIME = 50;
const SHORTEST_INTERVAL_MS: Ms = 100;
const LONGEST_INTERVAL_MS: Ms = 500;
/** If two polls are further apart than this, the lag in between is recorded as unknown (null). */
const GAP_MS: Ms = 1_000;

/** The lag of one follower in one poll. Its time is on the clock of the run. */
export interface LagObservation extends LagPoll {
  /** True if the follower is known to be down or cut off. A poll without a response does not show that. */
  readonly isFaulty: boolean;
}

export class LagObserver {
  readonly #context: StepContext;
  readonly #observations: LagObservation[] = [];
  #isStopped = false;
  /** Ends the pause before the next observation. */
  #pause = new AbortController();
  #observing: Promise<void> = Promise.resolve();
  #beganMs: Ms = 0;
  #longestIntervalMs = SHORTEST_INTERVAL_MS;

  constructor(context: StepContext) {
    this.#context = context;
  }

  get longestIntervalMs(): Ms {
    return Math.round(this.#longestIntervalMs);
  }

  /** @param beganMs when the load began, on the clock of the run */
  start(beganMs: Ms): void {
    this.#beganMs = beganMs;
    this.#observing = this.#observeUntilStopped();
  }

  /** Call it when the load ends, so that even the shortest load is observed before its followers have caught up. */
  observeNow(): void {
    this.#pause.abort();
  }

  /** Stops the polls, and resolves after the last one. */
  stop(): Promise<void> {
    this.#isStopped = true;
    this.observeNow();
    return this.#observing;
  }

  /** Returns the polls in order, with their times counted from the beginning of the load, which lasted `activeMs`. */
  polls(activeMs: Ms): LagPoll[] {
    const byNode = Map.groupBy(this.#observations, ({ node }) => node);
    const kept = [...byNode.values()].flatMap((ofFollower) => untilCaughtUp(ofFollower, this.#beganMs + activeMs));
    const polls = kept.map(({ isFaulty: _, ...poll }) => ({ ...poll, atMs: Math.round(poll.atMs - this.#beganMs) }));
    return polls.sort((a, b) => a.atMs - b.atMs);
  }

  async #observeUntilStopped(): Promise<void> {
    const { cluster, nowMs } = this.#context;
    const client = new KvClient({ ...cluster.access, timeoutMs: GAP_MS });
    let pauseMs = SHORTEST_INTERVAL_MS;
    do {
      await sleep(pauseMs, this.#pause.signal);
      this.#pause = new AbortController();
      const askedMs = nowMs();
      await this.#observe(client, askedMs);
      const tookMs = nowMs() - askedMs;
      const intervalMs = Math.min(LONGEST_INTERVAL_MS, Math.max(SHORTEST_INTERVAL_MS, INTERVAL_PER_RESPONSE_TIME * tookMs));
      pauseMs = Math.max(0, intervalMs - tookMs);
    } while (!this.#isStopped);
    await client.close();
  }

  async #observe(client: KvClient, askedMs: Ms): Promise<void> {
    const context = this.#context;
    const { leader, followers } = context.cluster;
    const previousMs = this.#observations.at(-1)?.atMs ?? this.#beganMs;
    const response = await client.replicaStatus(leader.url).catch(() => null);
    const atMs = context.nowMs();
    this.#longestIntervalMs = Math.max(this.#longestIntervalMs, atMs - previousMs);
    for (const { id: node } of followers) {
      const replica = response?.replicas.find((each) => each.node === node);
      const lagMs = replica === undefined ? null : knownLagMs(replica);
      const isFaulty = replica?.is_up === false || hasFault(context, node);
      if (atMs - previousMs > GAP_MS) this.#observations.push({ node, atMs: askedMs, lagMs: null, isFaulty });
      // A new leader that has not reached the follower yet reports no lag for it. The poll then records the epoch of that leader.
      const unreachedIn = replica !== undefined && lagMs === null ? response?.epoch : undefined;
      this.#observations.push({ node, atMs, lagMs: lagMs === null ? null : Math.round(lagMs), unreachedIn, isFaulty });
    }
  }
}

/**
 * Drops the polls of a follower that are no longer needed after the load has ended at `endMs`. The last poll that is kept is the first one
 * after that time for which one of these holds:
 * - The follower has a fault.
 * - The follower is in sync, and no later poll shows a lag.
 * - The lag is unknown, and stays unknown in all later polls.
 */
export function untilCaughtUp(ofFollower: readonly LagObservation[], endMs: Ms): readonly LagObservation[] {
  const lastBehind = ofFollower.findLastIndex(({ lagMs }) => (lagMs ?? 0) > 0);
  const lastKnown = ofFollower.findLastIndex(({ lagMs }) => lagMs !== null);
  const isEnd = ({ lagMs, isFaulty }: LagObservation, index: number): boolean => {
    const staysInSync = lagMs === 0 && index > lastBehind;
    const staysUnknown = index > lastKnown;
    return isFaulty || staysInSync || staysUnknown;
  };
  const last = ofFollower.findIndex((observation, index) => observation.atMs > endMs && isEnd(observation, index));
  return last === -1 ? ofFollower : ofFollower.slice(0, last + 1);
}
