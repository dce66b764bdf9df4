/** Brings a simulated cluster to where a step of a lesson begins. */

import { Session } from '../../cluster/simulation/session.ts';
import { parseRun } from '../../cluster/simulation/session-text.ts';
import type { Ms } from '../../lib/units.ts';
import type { Lesson } from '../../store/api/lesson.ts';
import { actionsOf } from './lesson.ts';

/** How long the cluster runs before the lesson. */
const BEFORE_MS: Ms = 60_000;
/** Time that passes after the actions of a step, until the next one begins: enough for an automatic failover. */
const SETTLED_MS: Ms = 5_000;
/** After a loss, so that the lost writes are still in the picture of the next question. */
const LOST_MS: Ms = 500;

/** Returns a cluster on which the steps before this one were done. */
export function sessionAt({ cluster, steps }: Lesson, at: number): Session | null {
  const first = parseRun(cluster);
  if (!first.ok) return null;
  const session = new Session(first.value.settings);
  session.advanceTo(BEFORE_MS);
  for (const step of steps.slice(0, at)) {
    for (const action of actionsOf(step, session.cluster.leader?.id ?? 'n1')) {
      let isDone = false;
      session.act(action, () => {
        isDone = true;
      });
      while (!isDone) session.advanceTo(session.now + 10);
    }
    settle(session, step.do.length);
  }
  return session;
}

/** Lets the time pass that the last actions need. */
export function settle(session: Session, actionCount: number): void {
  const { cluster, actions, now } = session;
  const begunMs = actions.at(-actionCount)?.atMs;
  if (actionCount === 0 || begunMs === undefined) return;
  const hasLost = cluster.lostMs !== null && cluster.lostMs >= begunMs;
  session.advanceTo(Math.max(now, (actions.at(-1)?.atMs ?? now) + (hasLost ? LOST_MS : SETTLED_MS)));
}
