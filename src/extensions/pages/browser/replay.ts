/**
 * The same run with another quorum: the same writes, delays and failures. A simulation runs again; of a real cluster, the noted acks
 * say when each write would have been acknowledged. Both return a feed, as the page has one of any run.
 */

import { responseTime } from '../../../cluster/model/write-trace.ts';
import type { Ms } from '../../../lib/units.ts';
import type { ShownCluster, ShownWrite } from '../model/dashboard-protocol.ts';
import { PlaygroundSession } from '../simulation/session.ts';
import { lossesIn } from './changes.ts';
import { type Feed, FIRST_STATE, step } from './state.ts';
import { WatchedSession } from './watched-session.ts';

/** Yields which part is computed, 0 to 1, and returns what was seen of the run. */
export type Replaying = Generator<number, Feed>;

/** With another quorum, a promotion or a failover may end a little later. */
const LATER_MS: Ms = 5_000;
const PIECE_MS: Ms = 50;

/** What decides a whole simulated run. */
export type Run = Pick<PlaygroundSession, 'settings' | 'actions'>;

/** Returns the run with at least this quorum at every moment. */
export function withQuorum({ settings, actions }: Run, quorum: number): Run {
  return {
    settings: { ...settings, quorum: Math.max(quorum, settings.quorum) },
    actions: actions.map(({ atMs, action }) => ({
      atMs,
      action: action.kind === 'quorum' ? { ...action, quorum: Math.max(quorum, action.quorum) } : action,
    })),
  };
}

/** Computes the run up to this moment, and on until a node leads. */
export function* simulateAgain({ settings, actions }: Run, name: string, toMs: Ms): Replaying {
  const session = new PlaygroundSession(settings, actions);
  const run = new WatchedSession(session, name);
  while (run.compute(toMs)) yield session.now / toMs;
  while (session.cluster.leader === null && session.now < toMs + LATER_MS) run.compute(session.now + PIECE_MS);
  run.look();
  return run.history().reduce(step, FIRST_STATE).feed;
}

/** Returns what a real cluster would have answered its clients, had each write waited for this many followers. */
export function* countAgain(feed: Feed, quorum: number): Replaying {
  const timeoutMs = feed.clusters.at(-1)?.cluster?.quorumTimeoutMs ?? Number.POSITIVE_INFINITY;
  const writes = feed.writes.map((write): ShownWrite => {
    const hasFailed = write.ended !== null && write.ended !== 'ok';
    if (write.need >= quorum || hasFailed) return write;
    const { lostMs, ...kept } = write;
    const endedMs = responseTime(write, quorum);
    if (endedMs <= timeoutMs) return { ...write, need: quorum, ended: 'ok', endedMs };
    if (Number.isFinite(endedMs)) return { ...kept, need: quorum, ended: 'quorum_not_met', endedMs: timeoutMs };
    // A write that is not lost has reached further followers, perhaps in time, after the last reading of the trace.
    if (lostMs === undefined) return { ...kept, need: quorum, ended: null, endedMs: null };
    return { ...kept, need: quorum, ended: 'error', endedMs: Math.min(lostMs, timeoutMs) };
  });
  const remaining = new Map(lossesIn({ ...feed, writes }).map((loss) => [loss.counted.cluster.epoch, loss.writes.length]));
  const changed = (cluster: ShownCluster): ShownCluster => ({
    ...cluster,
    quorum: Math.max(quorum, cluster.quorum),
    lost: cluster.lost === null ? null : Math.min(cluster.lost, remaining.get(cluster.epoch) ?? 0),
  });
  return { ...feed, writes, clusters: feed.clusters.map((line) => ({ ...line, cluster: line.cluster && changed(line.cluster) })) };
}
