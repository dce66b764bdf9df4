/**
 * Runs the steps of a lesson on a simulated cluster, before the page shows them.
 *
 * Invariant: a step depends only on the lesson, and not on what the reader did or how long that took. It begins at the moment at which
 * the previous step has paused.
 */

import type { PageAction } from '../../../cluster/model/action.ts';
import { assert } from '../../../lib/assert.ts';
import type { Ms } from '../../../lib/units.ts';
import { actionsOf, formatAction } from '../model/action-text.ts';
import type { ActionResponse, StepResponse } from '../model/dashboard-protocol.ts';
import type { Lesson, LessonStep } from '../model/lesson.ts';
import { PlaygroundSession } from '../simulation/session.ts';
import { parseRun } from '../simulation/session-text.ts';
import type { ActionOutcome, TimedCluster } from '../simulation/timed-cluster.ts';

/** How long the cluster runs before the lesson. */
const BEFORE_MS: Ms = 60_000;
/** Limits of the time between the actions of a step that does not pause and the next step. */
const SETTLING_MS = { least: 5_000, most: 180_000 };
/** Time between a loss and the pause, unless the step names one. */
const LOST_MS: Ms = 500;
const POLL_MS: Ms = 10;

export interface StepResult {
  /** When the explanation appears. */
  readonly endMs: Ms;
  /** True if time pauses then. */
  readonly isPaused: boolean;
  readonly responses: readonly StepResponse[];
}

/** Returns a cluster on which the steps before this one were done. */
export function sessionAt({ cluster, steps }: Lesson, at: number): PlaygroundSession {
  const first = parseRun(cluster);
  assert(first.ok, 'the lesson was checked when it was read');
  const session = new PlaygroundSession(first.value.settings);
  session.advanceTo(BEFORE_MS);
  for (const step of steps.slice(0, at)) runStep(session, step);
  return session;
}

/** Performs the actions of the step, and advances the session to the beginning of the next step. */
export function runStep(session: PlaygroundSession, step: LessonStep): StepResult {
  const { cluster } = session;
  const lostBefore = cluster.lost.length;
  const responses: StepResponse[] = [];
  for (const action of actionsOf(step, (cluster.leader ?? cluster.lastLeader).id)) {
    const answer = complete(session, action);
    responses.push({ action, answer });
    // The refusal may be the point of the step.
    if (!answer.ok) break;
  }
  const afterRead = responses.at(-1)?.action.kind === 'read' ? 0 : null;
  const afterLoss = cluster.lost.length > lostBefore ? LOST_MS : null;
  const pauseAfterMs = step.pauseAfterMs ?? afterRead ?? afterLoss;
  const isPaused = pauseAfterMs !== null;
  const endMs = session.now + (pauseAfterMs ?? 0);
  session.advanceTo(isPaused || responses.length === 0 ? endMs : endMs + settlingMs(session));
  return { endMs, isPaused, responses };
}

/** Allows for an election, which begins within two timeouts, and for the writes that are under way. */
function settlingMs({ settings, cluster }: PlaygroundSession): Ms {
  return Math.min(SETTLING_MS.most, Math.max(SETTLING_MS.least, Math.ceil(3 * settings.failoverMs + cluster.longestDelayMs)));
}

function complete(session: PlaygroundSession, action: PageAction): ActionResponse {
  let response: ActionResponse | null = null;
  session.act(action, (outcome) => {
    response = responseOf(session.cluster, action, outcome);
  });
  while (response === null) session.advanceTo(session.now + POLL_MS);
  return response;
}

/** Adds the command that does the same in a terminal, with the key that the simulation has chosen. */
export function responseOf(cluster: TimedCluster, action: PageAction, outcome: ActionOutcome): ActionResponse {
  const words = ['kvctl', formatAction(action)];
  if (action.kind === 'write') words.push(outcome.ok && outcome.written ? `${outcome.written.key} ${outcome.written.value}` : 'KEY VALUE');
  if (action.kind === 'read') words.push(cluster.reading?.key ?? 'KEY');
  const command = words.join(' ');
  return outcome.ok ? { ok: true, version: outcome.version, command } : { ...outcome, command };
}
