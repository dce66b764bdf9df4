/**
 * Detects that a cluster is not in the state that a lesson describes, by comparing it with a simulation of the lesson. So it does not
 * matter whether a click, a command or another tab has changed the cluster.
 */

import { stateName } from '../../../cluster/model/diagnosis.ts';
import { formatDistribution } from '../../../lib/distribution.ts';
import { count, list } from '../../../lib/text.ts';
import type { ShownCluster } from '../model/dashboard-protocol.ts';
import type { Lesson } from '../model/lesson.ts';
import { runStep, sessionAt } from './lesson-run.ts';
import { isStepRunning, type State } from './state.ts';
import { WatchedSession } from './watched-session.ts';

/** The facts before each step of a lesson, and after the last one. */
const expectations = new WeakMap<Lesson, readonly Facts[]>();

/** Phrases in a fixed order. Null stands for a fact that is unknown, or that differs from run to run. */
type Facts = readonly (string | null)[];

/** Returns the first difference as a sentence; null if there is none, while the step itself changes the cluster, or after the lesson. */
export function changeOf(state: State): string | null {
  const { progress, feed, computed } = state;
  const cluster = feed.clusters.at(-1)?.cluster ?? null;
  if (progress === null || cluster === null || cluster.lastLeader === null || computed !== null || isStepRunning(state)) return null;
  const { lesson, at, isDone } = progress;
  // After the last step, no text is left that a change could contradict.
  if (isDone && at === lesson.steps.length - 1) return null;
  if (!expectations.has(lesson)) expectations.set(lesson, simulate(lesson));
  const expected = expectations.get(lesson)?.[isDone ? at + 1 : at] ?? [];
  for (const [index, fact] of factsOf(cluster).entries()) {
    const wanted = expected[index] ?? null;
    if (fact !== null && wanted !== null && fact !== wanted)
      return `The cluster was changed: it has ${fact}, but the text assumes ${wanted}.`;
  }
  return null;
}

function simulate(lesson: Lesson): readonly Facts[] {
  // The facts do not depend on the load, which would take most of the time.
  const run = new WatchedSession(sessionAt({ ...lesson, cluster: `${lesson.cluster} rate=0` }, 0), lesson.name);
  const look = (): Facts => {
    run.look();
    const cluster = run.history().findLast((line) => line.kind === 'cluster')?.cluster;
    return cluster ? factsOf(cluster) : [];
  };
  const facts = [look()];
  for (const step of lesson.steps) {
    runStep(run.session, step);
    facts.push(look());
  }
  return facts;
}

function factsOf({ nodes, lastLeader, quorum, failoverMs }: ShownCluster): Facts {
  // An automatic failover may choose any node, and later steps act on that node.
  const areNamesFixed = failoverMs === 0;
  const inCondition = (wanted: string): string => {
    const ids = nodes.filter(({ condition }) => condition === wanted).map(({ id }) => id);
    if (ids.length === 0) return `no node ${stateName(wanted)}`;
    return `${areNamesFixed ? list(ids) : count(ids.length, 'node')} ${stateName(wanted)}`;
  };
  return [
    areNamesFixed ? `${lastLeader} as its last leader` : null,
    inCondition('stopped'),
    inCondition('paused'),
    nodes.some(({ condition }) => condition === 'cut off') ? 'a partition' : 'no partition',
    `quorum ${quorum}`,
    ...nodes.map(({ id, delay }) => delay && `a delay of ${formatDistribution(delay)} ms to ${id}`),
  ];
}
