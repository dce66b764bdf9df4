/** `kvctl kill NODES`: ends processes at once, as a crash does. Their data stays. */
import type { Command } from 'commander';
import { fallbackNotice } from '../../cluster/admin/application.ts';
import { KILL_SIGNALS, type KillSignal, kill } from '../../cluster/faults/process-faults.ts';
import { resolveNodes } from '../../cluster/inspect/resolve-nodes.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import type { Context } from '../context.ts';
import { reportFault } from '../failing-writes.ts';
import { examples, parsedBy } from '../options/parsers.ts';
import { selectLocalCluster } from '../select-cluster.ts';
import { describeStoppedCluster } from '../stopped-containers.ts';
import { faultResult, hasChangedAny } from '../views/faults.ts';

interface KillOptions {
  readonly signal?: KillSignal;
}

export function describe(command: Command): void {
  command
    .argument('<nodes...>', 'names, comma lists, leader, followers or all')
    .option('-s, --signal <name>', 'signal to send; TERM lets a node finish its requests', parsedBy(parseSignal))
    .addHelpText('after', examples('kvctl kill n3', 'kvctl kill leader', 'kvctl kill n2 n3 -s TERM'));
}

export async function run(context: Context, options: KillOptions, selectors: readonly string[]): Promise<void> {
  const name = context.clusterName;
  const { state, isStopped } = await selectLocalCluster(context);
  const ids = await resolveNodes(state, selectors.join(','));
  const signal = options.signal ?? 'SIGKILL';
  const outcomes = await context.out.change(`killing ${ids.join(', ')} (${signal})`, () => kill(name, ids, signal), hasChangedAny);
  const fallback = await fallbackNotice(state, ids);
  if (isStopped) return context.out.result(faultResult(name, outcomes, fallback, await describeStoppedCluster(context)));
  await reportFault(context, state, faultResult(name, outcomes, fallback), { kind: 'restart', nodes: ids });
}

/** Accepts `TERM`, `term` and `SIGTERM`. */
function parseSignal(text: string): Result<KillSignal> {
  const upper = text.toUpperCase();
  const found = KILL_SIGNALS.find((signal) => signal === upper || signal === `SIG${upper}`);
  return found === undefined ? fail(`expected one of ${KILL_SIGNALS.join(', ')}, got ${JSON.stringify(text)}`) : ok(found);
}
