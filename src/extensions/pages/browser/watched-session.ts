/** A simulated run, and what an observer tells of it: the same lines as those of a real cluster. */

import type { Ms } from '../../../lib/units.ts';
import { formatVersion } from '../../../store/core/version.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { DashboardFeed, queryFor } from '../model/dashboard-feed.ts';
import type { DashboardLine } from '../model/dashboard-protocol.ts';
import type { NodeReport } from '../model/write-evidence.ts';
import { RowSample, WriteFates } from '../model/write-fates.ts';
import type { PlaygroundSession } from '../simulation/session.ts';
import { lookAt, pollNodes, traceOf } from './look.ts';

/** What is computed of the past at once. */
const PIECE_MS: Ms = 250;
/** The past is observed only within this time of its end or of an action, because nothing else changes the cluster. */
const OBSERVED_MS: Ms = 60_000;

export class WatchedSession {
  readonly session: PlaygroundSession;
  readonly #name: string;
  readonly #feed = new DashboardFeed();
  readonly #fates = new WriteFates();
  #reports: ReadonlyMap<string, NodeReport> = new Map();
  #lookedMs: Ms = 0;
  /** The moment up to which the past is being computed; null while the run is shown. */
  #computedToMs: Ms | null = null;

  /** @param onLines receives what each poll has found */
  constructor(session: PlaygroundSession, name: string, onLines: (lines: readonly DashboardLine[]) => void = () => undefined) {
    this.session = session;
    this.#name = name;
    session.onPoll = () => {
      if (this.#isObserved) onLines(this.#poll());
    };
    session.onAcknowledged = ({ key, version }) => this.#fates.noteAcknowledged(key, formatVersion(version));
    session.onReport = (report) => this.#feed.noteOwnWrite(report, session.now);
  }

  get #isObserved(): boolean {
    const { now, actions } = this.session;
    const isNear = (atMs: Ms): boolean => Math.abs(atMs - now) < OBSERVED_MS;
    return isNear(this.#computedToMs ?? now) || actions.some(({ atMs }) => isNear(atMs));
  }

  get lookedMs(): Ms {
    return this.#lookedMs;
  }

  /** Returns what has changed since the last look. Only a poll asks the nodes, so the picture does not depend on when the page looks. */
  look(): readonly DashboardLine[] {
    const { cluster, now } = this.session;
    const [feed, seen] = [this.#feed, lookAt(cluster, this.#name, this.#reports)];
    this.#lookedMs = now;
    const lines = [...feed.observe(seen, now), ...feed.recordRefused(cluster.refused, now)];
    cluster.refused = [];
    if (seen.leader !== null && cluster.leader !== null) {
      const trace = traceOf(cluster.leader, feed.traceQuery(seen.leader, now), now);
      lines.push(...feed.mergeTrace(trace, seen.leader.node, now));
      for (const version of feed.singlesToTrace(seen.leader.epoch, now)) {
        const single = traceOf(cluster.leader, queryFor(version), now);
        lines.push(...feed.mergeTrace({ ...single, items: single.items.slice(0, 1) }, seen.leader.node, now));
      }
    }
    return [...lines, { kind: 'time', atMs: now }];
  }

  #poll(): readonly DashboardLine[] {
    const { cluster, now } = this.session;
    this.#reports = pollNodes(cluster);
    const lines = this.look();
    const [feed, { leader }] = [this.#feed, cluster];
    if (leader === null) return lines;
    const { epoch } = leader.replica;
    const open = this.#fates.openIn(epoch, feed.writes);
    if (open.length === 0) return lines;
    const sample = new RowSample(open);
    sample.add(leader.store.dump({ tombstones: true }).rows());
    const { kept, lost } = this.#fates.judge(open, sample.rows, feed.writes, traitsOf('sqlite'));
    return [...lines, ...feed.markKept(kept, epoch, now), ...feed.markLost(lost, now)];
  }

  /** Computes a piece of the run up to `toMs`. Returns false if nothing is left to compute. */
  compute(toMs: Ms): boolean {
    const { session } = this;
    if (session.now >= toMs) return false;
    this.#computedToMs = toMs;
    session.advanceTo(Math.min(toMs, session.now + PIECE_MS));
    this.#computedToMs = null;
    return true;
  }

  history(): readonly DashboardLine[] {
    return this.#feed.history(0, this.session.now);
  }
}
