/** `kvctl kill NODES`: ends processes at once, as a crash does. Their data stays. */
import type { Command } from 'commander';
import { killNodes } from '../../cluster/faults/node-control.ts';
import { KILL_SIGNALS, type KillSignal } from '../../cluster/faults/process-faults.ts';
import { describeStopped, isClusterStopped } from '../../cluster/inspect/liveness.ts';
import { remarksOn } from '../../cluster/inspect/remarks.ts';
import { resolveNodes } from '../../cluster/inspect/resolve-nodes.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import type { Context } from '../context.ts';
import { reportFault } from '../failing-writes.ts';
import { examples, parsedBy } from '../options/parsers.ts';
import { operatedClusterOf } from '../target.ts';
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
  const selector = selectors.join(',');
  const cluster = await operatedClusterOf(context, selector);
  const { name } = cluster;
  const { engines } = context;
  const wasStopped = await isClusterStopped(cluster);
  const ids = await resolveNodes(cluster, selector);
  const signal = options.signal ?? 'SIGKILL';
  const outcomes = await context.out.change(
    `killing ${ids.join(', ')} (${signal})`,
    () => killNodes(cluster, ids, signal, { engines }),
    hasChangedAny,
  );
  const [fallback = null] = (await remarksOn(cluster, { at: 'kill', nodes: ids }, engines)).lines;
  if (wasStopped) return context.out.result(faultResult(name, outcomes, fallback, describeStopped(name)));
  await reportFault(context, cluster, faultResult(name, outcomes, fallback), { kind: 'restart', nodes: ids });
}

/** Accepts `TERM`, `term` and `SIGTERM`. */
function parseSignal(text: string): Result<KillSignal> {
  const upper = text.toUpperCase();
  const found = KILL_SIGNALS.find((signal) => signal === upper || signal === `SIG${upper}`);
  return found === undefined ? fail(`expected one of ${KILL_SIGNALS.join(', ')}, got ${JSON.stringify(text)}`) : ok(found);
}
