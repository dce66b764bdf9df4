/**
 * `kvctl heal [A B …]`: undoes all partitions, or those between the given groups, also those of `--disconnect`. Delays and loss do not
 * change. With `--hold`, it ends a hold instead. A plain `heal` keeps the hold, because tests under `exec --hold` may call it.
 */

import type { Command } from 'commander';
import { endHold } from '../../cluster/admin/end-hold.ts';
import { observeNodes } from '../../cluster/drivers/select-driver.ts';
import { heal, type PartitionOutcome, readCuts } from '../../cluster/faults/partitions.ts';
import { type Cluster, nodeUrlAdvice } from '../../cluster/inspect/cluster-ref.ts';
import { describeStopped, isClusterStopped, stoppedError } from '../../cluster/inspect/liveness.ts';
import { rollbackWarnings } from '../../cluster/inspect/rollbacks.ts';
import { idsIn } from '../../cluster/state/observe.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Context } from '../context.ts';
import { noteFailingWrites } from '../failing-writes.ts';
import { examples, usage } from '../options/parsers.ts';
import { clusterOf, resolveGroups } from '../target.ts';
import { hasHealedAny, healedPairs, healResult } from '../views/faults.ts';

export function describe(command: Command): void {
  command
    .argument('[nodes...]', 'groups as for partition (default: every pair)')
    .option('--hold', "end the hold of a database's followers instead")
    .addHelpText('after', examples('kvctl heal', 'kvctl heal leader n3'));
}

export async function run(context: Context, options: { readonly hold?: boolean }, selectors: readonly string[]): Promise<void> {
  if (!options.hold) return healPartitions(context, selectors);
  if (selectors.length > 0) throw usage('--hold cannot be used with nodes, because a hold applies to all followers');
  const cluster = await clusterOf(context, { needs: 'all' });
  const explainIfStopped = async (error: unknown): Promise<never> => {
    if (!(error instanceof KvctlError) || !(await isClusterStopped(cluster))) throw error;
    throw stoppedError(cluster, error.code, error.detail);
  };
  const wasHeld = await context.out.change('ending the hold', () => endHold(cluster).catch(explainIfStopped), Boolean);
  const result = { name: cluster.name, was_held: wasHeld };
  const text = wasHeld ? 'ended the hold: the followers apply writes again' : 'there was no hold';
  context.out.result({ table: () => text, json: result, rows: [result] });
}

async function healPartitions(context: Context, selectors: readonly string[]): Promise<void> {
  const cluster = await clusterOf(context, { needs: 'all' });
  const groups = await resolveGroups(cluster, selectors);
  const isStopped = await isClusterStopped(cluster);
  const cuts = await readCuts(cluster);
  const outcome = await context.out.change(
    'healing partitions',
    () => heal(cluster, groups, { engines: context.engines }),
    (healed) => !isStopped && hasHealedAny(healed, cuts),
  );
  const stillCutAt = cluster.target === 'remote' ? outcome.unreached : [];
  if (stillCutAt.length > 0) {
    const finding = `${stillCutAt.join(',')} may still drop messages, because ${stillCutAt.length === 1 ? 'it is' : 'they are'} out of reach`;
    context.out.warn(`${finding}: ${nodeUrlAdvice(stillCutAt)}; then heal again`);
  }
  const result = healResult(cluster.name, outcome, cuts, stillCutAt);
  const stopped = isStopped ? describeStopped(cluster.name) : null;
  context.out.result(stopped === null ? result : { ...result, table: () => stopped });
  for (const id of await pausedEnds(cluster, outcome, cuts)) context.out.note(`${id} is paused, and keeps its cuts until kvctl resumes it`);
  for (const warning of await rollbackWarnings(cluster, context)) context.out.warn(warning);
  if (!isStopped) await noteFailingWrites(context, cluster);
}

/** Returns the paused nodes that have not received the heal of one of their links. */
async function pausedEnds(cluster: Cluster, outcome: PartitionOutcome, cuts: ReadonlySet<string>): Promise<string[]> {
  if (cluster.target === 'remote' || outcome.unreached.length === 0) return [];
  const ends = healedPairs(outcome, cuts).flat();
  return idsIn(await observeNodes(cluster), 'paused').filter((id) => outcome.unreached.includes(id) && ends.includes(id));
}
