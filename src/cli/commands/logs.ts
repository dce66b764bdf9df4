/** `kvctl logs [NODES]`: shows the logs of the nodes, merged by time. */
import type { Command } from 'commander';
import { type LogLine, mergeLogLines, ndjsonLogLine, renderLogLine } from '../../cluster/drivers/log-lines.ts';
import { driverOf } from '../../cluster/drivers/select-driver.ts';
import { resolveWithLastLeader } from '../../cluster/inspect/resolve-nodes.ts';
import type { ClusterState } from '../../cluster/state/cluster-state.ts';
import { loadState } from '../../cluster/state/state-file.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Context } from '../context.ts';
import { examples, integer, usage } from '../options/parsers.ts';

interface LogsOptions {
  readonly follow?: boolean;
  readonly lines?: number;
}

const DEFAULT_LINES = 20;

export function describe(command: Command): void {
  command
    .argument('[nodes...]', 'names, comma lists, leader, followers or all (default: all)')
    .option('-f, --follow', 'follow the logs until Ctrl-C')
    .option('--lines <n>', `number of lines to show per node (default: ${DEFAULT_LINES})`, integer(0))
    .addHelpText('after', examples('kvctl logs', 'kvctl logs n1 --lines 100', 'kvctl logs -f', 'kvctl logs -f -o ndjson | jq .msg'));
}

export async function run(context: Context, options: LogsOptions, selectors: readonly string[]): Promise<void> {
  const isStream = context.out.format === 'table' || context.out.format === 'ndjson';
  if (options.follow && !isStream) throw usage(`--follow: expected -o table or -o ndjson, got ${context.out.format}`);
  const state = stateOf(context.clusterName);
  const ids = await resolveWithLastLeader(state, selectors.length === 0 ? 'all' : selectors.join(','));
  const view = await (await driverOf(state)).logs(state, ids, options.lines ?? DEFAULT_LINES);
  const lines = mergeLogLines(view.tails);
  if (isStream) print(context, lines);
  else {
    const rows = lines.map((line) => JSON.parse(ndjsonLogLine(line)) as object);
    context.out.result({ table: () => '', json: { lines: rows }, rows });
  }
  if (options.follow) await view.follow((lines) => print(context, lines), context.signal);
}

/** In docker and tail -n is the number of lines. */
function stateOf(name: string): ClusterState {
  try {
    return loadState(name);
  } catch (error) {
    if (!(error instanceof KvctlError) || error.code !== 'no_cluster' || !/^\d+$/.test(name)) throw error;
    throw new KvctlError(error.code, `${error.message}; for the number of lines type --lines ${name}`, error.detail, error);
  }
}

function print({ out }: Context, lines: readonly LogLine[]): void {
  for (const line of lines) out.line(out.format === 'ndjson' ? ndjsonLogLine(line) : renderLogLine(line));
}
