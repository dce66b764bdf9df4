/** What all parts of the page are made from: the state with what follows from it, and what a user can do. */

import type { PageAction } from '../../../cluster/model/action.ts';
import type { Ms } from '../../../lib/units.ts';
import type { ShownCluster } from '../model/dashboard-protocol.ts';
import type { NodeRead } from '../simulation/timed-cluster.ts';
import { type Cost, costsOf, networkOf, scaleOf } from './costs.ts';
import { disconnectedHeadline, headlineOf, type PageHeadline, readHeadline } from './headline.ts';
import { lackedBy } from './matrix.ts';
import { type Copied, type Feed, type PageEvent, type Source, type State, shownFeed } from './state.ts';

/** A link to a run, and the number of actions in it. */
export interface RunLink {
  /** The part of the address from the # on. */
  readonly hash: string;
  readonly clicks: number;
}

/** What a user can do. Every call returns at once. */
export interface Controls {
  readonly act: (action: PageAction) => void;
  /** Answers the open question of a lesson, and runs its step. The first answer is 1. */
  readonly answer: (guess: number) => void;
  /** Begins a step of the lesson, which the simulation brings into the state that its text describes. The first step is 0. */
  readonly begin: (at: number) => void;
  /** Changes the page alone. */
  readonly tell: (event: PageEvent) => void;
  readonly pause: () => void;
  readonly resume: () => void;
  readonly goTo: (atMs: Ms) => void;
  /** Repeats the run that is shown with another quorum, and shows both. `atMs` is an earlier moment at which they are compared. */
  readonly compareWith: (quorum: number, atMs?: Ms) => void;
  /** Does the first task for the reader; null if there is none. */
  readonly showTask: (() => void) | null;
  /** Goes on with the repeated run instead; null where nothing can be done to the cluster's past. */
  readonly adopt: ((quorum: number) => void) | null;
  readonly copy: (text: string, what: Copied) => void;
  /** Opens the link in a pasted text; null if the page opens no links. */
  readonly openLink: ((text: string) => void) | null;
  /** Returns a link that shows this run again, up to the moment that is shown; null if there is none. */
  readonly link: ((isEmbedded?: boolean) => RunLink) | null;
}

/** What is shown at one moment, computed once for all parts of the page. */
export interface Shown {
  readonly source: Source;
  readonly state: State;
  readonly feed: Feed;
  readonly nowMs: Ms;
  readonly cluster: ShownCluster | null;
  readonly costs: readonly Cost[];
  /** How many acknowledged writes each node lacks, by its id. Empty for a real cluster, of whose writes the page has only a sample. */
  readonly lacked: ReadonlyMap<string, number>;
  /** When the costs and `lacked` were computed, on the clock of the lines. */
  readonly costsMs: Ms;
  readonly scaleMs: Ms;
  /** The read that was made at this moment; null if there is none. */
  readonly reading: NodeRead | null;
  readonly headline: PageHeadline;
}

/** The same, where a cluster is known to run. */
export type ShownWithCluster = Shown & { readonly cluster: ShownCluster };

/** The costs are computed of all writes of the last minute, so they are kept for this long, unless nodes or delays change. */
const COSTS_MS: Ms = 250;
const NONE: ReadonlyMap<string, number> = new Map();

/** @param before what was shown before */
export function shownOf(state: State, nowMs: Ms, source: Source, before: Shown | null = null): Shown {
  const feed = shownFeed(state, nowMs);
  const cluster = feed.clusters.at(-1)?.cluster ?? null;
  const recent = before?.state.run === state.run ? recentOf(before, feed, cluster) : null;
  const led = whileLed(feed);
  const costs = recent?.costs ?? costsAt(led, cluster);
  const lacked = cluster === null || source !== 'simulated' ? NONE : (recent?.lacked ?? lackedBy(feed, cluster, nowMs));
  const reading = state.isStill && state.reading?.atMs === nowMs ? state.reading : null;
  const headline =
    disconnectedHeadline(state.connection, feed) ?? readHeadline(reading) ?? headlineOf({ feed, cluster, costs, nowMs, source });
  const scaleMs = scaleOf(led.clusters.at(-1)?.cluster ?? null, costs);
  return { source, state, feed, nowMs, cluster, costs, lacked, costsMs: recent?.costsMs ?? feed.atMs, scaleMs, reading, headline };
}

/** Returns what was shown before if its costs are still those of the cluster, else null. */
function recentOf(before: Shown, feed: Feed, cluster: ShownCluster | null): Shown | null {
  if (cluster === null || before.cluster === null || before.cluster.leader !== cluster.leader) return null;
  if (networkOf(before.cluster) !== networkOf(cluster)) return null;
  if (Math.abs(feed.atMs - before.costsMs) >= COSTS_MS) return null;
  // Where time stands still, the values are those of the squares.
  const standsStill = feed.atMs === before.feed.atMs && feed.atMs !== before.costsMs;
  return standsStill ? null : before;
}

/** Returns the feed up to the last moment with a leader. Without a leader, there are no new writes and no known delays. */
function whileLed(feed: Feed): Feed {
  const end = feed.clusters.findLastIndex(({ cluster }) => cluster?.leader != null) + 1;
  const leaderless = feed.clusters[end];
  return end === 0 || leaderless === undefined ? feed : { ...feed, atMs: leaderless.atMs, clusters: feed.clusters.slice(0, end) };
}

/** Without a leader, the costs of the last one stay, but no quorum is possible. */
function costsAt(led: Feed, cluster: ShownCluster | null): readonly Cost[] {
  const last = led.clusters.at(-1)?.cluster ?? null;
  if (cluster === null || last === null) return [];
  const costs = costsOf(led, last);
  return cluster === last ? costs : costs.map((cost) => ({ ...cost, isPossible: false }));
}
