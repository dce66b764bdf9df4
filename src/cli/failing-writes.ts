/** Says that writes fail, after a command that has changed the quorum, a node or a link. */

import { diagnoseChange } from '../cluster/inspect/advice.ts';
import type { Cluster } from '../cluster/inspect/cluster-ref.ts';
import { loadState } from '../cluster/state/state-file.ts';
import type { Context } from './context.ts';

/** Prints a note with the way back if writes fail. Never throws, because the change itself has succeeded. */
export async function noteFailingWrites({ out }: Context, before: Cluster): Promise<void> {
  if (out.isQuiet) return;
  try {
    const trouble = await diagnoseChange(before.target === 'remote' ? before : loadState(before.name));
    if (trouble !== null) out.note(`${trouble.finding}\n${trouble.advice}`.trimEnd());
  } catch {
    // Whether writes fail is unknown.
  }
}
