/** What the playground shows at the moment at which a step of a lesson is explained. */

import { MARKS } from '../../../../src/extensions/pages/browser/cluster.ts';
import { runStep, type StepResult, sessionAt } from '../../../../src/extensions/pages/browser/lesson-run.ts';
import { columnsOf } from '../../../../src/extensions/pages/browser/matrix.ts';
import { type ShownWithCluster, shownOf } from '../../../../src/extensions/pages/browser/shown.ts';
import { progressOf } from '../../../../src/extensions/pages/browser/state.ts';
import { WatchedSession } from '../../../../src/extensions/pages/browser/watched-session.ts';
import type { Lesson } from '../../../../src/extensions/pages/model/lesson.ts';
import { PlaygroundSession } from '../../../../src/extensions/pages/simulation/session.ts';
import type { TimedCluster } from '../../../../src/extensions/pages/simulation/timed-cluster.ts';
import { after } from './lines.ts';

export interface PlayedStep extends StepResult {
  readonly shown: ShownWithCluster;
  /** It advances with the next step. */
  readonly cluster: TimedCluster;
}

export function* playLesson(lesson: Lesson): Generator<PlayedStep> {
  const session = sessionAt(lesson, 0);
  const results = lesson.steps.map((step) => ({ result: runStep(session, step), actions: session.actions }));
  const run = new WatchedSession(new PlaygroundSession(session.settings), 'lesson');
  for (const [at, { result, actions }] of results.entries()) {
    const { endMs: nowMs } = result;
    run.session.actions = actions;
    while (run.compute(nowMs));
    run.session.advanceTo(nowMs);
    run.look();
    const { cluster } = run.session;
    const change = { reading: cluster.reading, progress: { ...progressOf(lesson, at), guess: 1, isDone: true } };
    const state = after(...run.history(), { kind: 'set', change }, { kind: 'hold', isStill: true, nowMs });
    yield { ...result, cluster, shown: shownOf(state, nowMs, 'simulated') as ShownWithCluster };
  }
}

/** Returns the columns from left to right. `✓12` is an acknowledged write that n1 and n2 have, and `?1` still waits. */
export function columnsText({ feed, cluster, nowMs }: ShownWithCluster, count: number): string {
  const { columns } = columnsOf(feed, cluster, { nowMs, speed: 1 }, count);
  const texts = columns.map(({ fate, has }) => {
    const holders = has.flatMap((isStored, index) => (isStored ? index + 1 : []));
    return `${fate === 'waits' ? '?' : MARKS[fate]}${holders.join('')}`;
  });
  return texts.join(' ');
}
