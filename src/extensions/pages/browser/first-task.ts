/** The simulation that a visitor of the playground finds, and the task that it offers. */

import { formatAction } from '../model/action-text.ts';
import type { PlaygroundSession } from '../simulation/session.ts';

/** n2 is near and the others are far, so that a low quorum is quick, and loses something. */
export const DEFAULT_RUN = 'followers=5 quorum=3 delay=800-1600,n2=20 rate=5';
export const TASK =
  'One machine takes the writes, the others copy them. Wait for 1 follower, break n1 and n2, then promote n3: what is lost?';
const NEXT_TASK = 'Now a ✓ needs only one follower, the fastest. Break n1 and n2 with their power buttons, then promote n3.';
const LAST_TASK = 'Now break n2 as well, then promote n3.';
/** The same task, done for the reader. */
export const SHOWN_RUN = `${DEFAULT_RUN}\n500 quorum 1\n3500 kill n1\n4300 kill n2\n6000 promote n3 --force`;

/** Returns what is left of the task; null if it is done, or if something else was done. */
export function nextTask(actions: PlaygroundSession['actions']): string | null {
  const done = actions.map(({ action }) => formatAction(action)).join(', ');
  if (done === 'quorum 1') return NEXT_TASK;
  return done === 'quorum 1, kill n1' ? LAST_TASK : null;
}
