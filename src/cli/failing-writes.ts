/**
 * Says whether writes fail after a command has changed the quorum, a node or a link, and gives the one next step of that command.
 *
 * If undoing the command is enough, the note suggests that: after `kvctl kill n5`, it suggests `kvctl restart n5`. kvctl prints no note
 * while followers only have to connect, or while an automatic failover is about to end the outage.
 *
 * A command that fails because of the cluster's state ends with the same cause and next step. It quotes a request or a node's log only if
 * the diagnosis has no explanation.
 */

import { diagnoseChange, type EffectOfChange } from '../cluster/inspect/advice.ts';
import { type Cluster, optionOf } from '../cluster/inspect/cluster-ref.ts';
import { refreshCluster } from '../cluster/inspect/project-cluster.ts';
import { loadState } from '../cluster/state/state-file.ts';
import type { Recovery } from '../lib/next-step.ts';
import { commandsOf } from '../lib/next-step-text.ts';
import { suggest } from '../lib/suggested-command.ts';
import type { Context } from './context.ts';
import type { CommandResult } from './output/output.ts';

const UNDO_LABELS: Readonly<Record<Recovery['kind'], string>> = { restart: 'start again', resume: 'resume', heal: 'undo' };

/** Prints a note with the next step if writes fail. */
export async function noteFailingWrites(context: Context, before: Cluster): Promise<void> {
  noteTrouble(context, await effectOf(context, before));
}

/**
 * Prints the result of a command that leaves nodes unavailable. The next step is that of the diagnosis if writes fail, and else `undo`.
 * @param undo the step that makes these nodes available again
 */
export async function reportFault(context: Context, before: Cluster, result: CommandResult, undo: Recovery): Promise<void> {
  const effect = await effectOf(context, before, undo);
  const lines: string[] = [];
  if (effect.failoverWithinMs !== undefined)
    lines.push(`another node takes over by itself within about ${effect.failoverWithinMs / 1000} s`);
  if (!effect.trouble?.next.length) lines.push(`${UNDO_LABELS[undo.kind]}: ${suggest(commandsOf(undo).join(), optionOf(before))}`);
  context.out.result({ ...result, table: () => [result.table(), ...lines].join('\n') });
  noteTrouble(context, effect);
}

/** Never throws, because the change itself has succeeded. Without a diagnosis, the effect is unknown. */
async function effectOf({ out }: Context, before: Cluster, undo?: Recovery): Promise<EffectOfChange> {
  if (out.isQuiet) return {};
  try {
    return await diagnoseChange(before.target === 'remote' ? await refreshCluster(before) : loadState(before.name), undo);
  } catch {
    return {};
  }
}

function noteTrouble({ out }: Context, { trouble }: EffectOfChange): void {
  if (trouble !== undefined) out.note(`${trouble.finding}\n${trouble.advice}`.trimEnd());
}
