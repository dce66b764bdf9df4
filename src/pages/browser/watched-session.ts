/** A simulated run, and what an observer tells of it: the same lines as those of a real cluster. */

import { DashboardFeed } from '../../cluster/model/dashboard-feed.ts';
import type { DashboardLine } from '../../cluster/model/dashboard-protocol.ts';
import type { PlaygroundSession } from '../../cluster/simulation/session.ts';
import type { Ms } from '../../lib/units.ts';
import { formatVersion } from '../../store/core/version.ts';
import { lookAt, traceOf } from './look.ts';

/** What is computed of the past at once, and between two looks at it. */
const PIECE_MS: Ms = 250;
/** The past is observed only within this time of its end or of an action, because nothing else changes the cluster. */
const OBSERVED_MS: Ms = 60_000;

export class WatchedSession {
  readonly session: PlaygroundSession;
  readonly #name: string;
  readonly #feed = new DashboardFeed();
  #lookedMs: Ms = 0;
  /** Number of losses that were told. */
  #lost = 0;

  /** @param onLines receives what is seen when something is done to the cluster */
  constructor(session: PlaygroundSession, name: string, onLines: (lines: readonly DashboardLine[]) => void = () => undefined) {
    this.session = session;
    this.#name = name;
    // What is done to the cluster may take the last acks with it.
    session.onAction = () => onLines(this.look());
  }

  get lookedMs(): Ms {
    return this.#lookedMs;
  }

  /** Returns what has changed since the last look. */
  look(): readonly DashboardLine[] {
    const { cluster, now } = this.session;
    const [feed, seen] = [this.#feed, lookAt(cluster, this.#name)];
    this.#lookedMs = now;
    const lines = [...feed.observe(seen, now), ...feed.recordRefused(cluster.refused, now)];
    cluster.refused = [];
    if (seen.leader !== null && cluster.leader !== null) {
      const trace = traceOf(cluster.leader, feed.traceQuery(seen.leader, now), now);
      lines.push(...feed.mergeTrace(trace, seen.leader.node, now));
    }
    const lost = cluster.lost.slice(this.#lost).map(({ version }) => formatVersion(version));
    this.#lost = cluster.lost.length;
    return [...lines, ...feed.markLost(lost, now), { kind: 'time', atMs: now }];
  }

  /** Computes a piece of the run up to `toMs`. Returns false if nothing is left to compute. */
  compute(toMs: Ms): boolean {
    const { session } = this;
    if (session.now >= toMs) return false;
    session.advanceTo(Math.min(toMs, session.now + PIECE_MS));
    const isNear = (atMs: Ms): boolean => Math.abs(atMs - session.now) < OBSERVED_MS;
    if (isNear(toMs) || session.actions.some(({ atMs }) => isNear(atMs))) this.look();
    return true;
  }

  history(): readonly DashboardLine[] {
    return this.#feed.history(0, this.session.now);
  }
}
