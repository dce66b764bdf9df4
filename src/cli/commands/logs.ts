/** `kvctl logs [NODES]`: shows the logs of the nodes, merged by time. */
import type { Command } from 'commander';
import { type LogLine, mergeLogLines, ndjsonLogLine, prefixWidthOf, renderLogLine } from '../../cluster/drivers/log-lines.ts';
import { followInOrder } from '../../cluster/drivers/log-order.ts';
import type { Context } from '../context.ts';
import { logsOf } from '../log-target.ts';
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
    .addHelpText(
      'after',
      '\nTo see the steps of each write, start the nodes with `kvctl up --set LOG_LEVEL=debug`,\nor with `LOG_LEVEL=debug docker compose up -d`.',
    )
    .addHelpText('after', examples('kvctl logs', 'kvctl logs n1 --lines 100', 'kvctl logs -f', 'kvctl logs -f -o ndjson | jq .msg'));
}

export async function run(context: Context, options: LogsOptions, selectors: readonly string[]): Promise<void> {
  const isStream = context.out.format === 'table' || context.out.format === 'ndjson';
  if (options.follow && !isStream) throw usage(`--follow: expected -o table or -o ndjson, got ${context.out.format}`);
  const selector = selectors.length === 0 ? 'all' : selectors.join(',');
  const view = await logsOf(context, selector, options.lines ?? DEFAULT_LINES);
  const lines = mergeLogLines(view.tails);
  if (isStream) print(context, lines);
  else {
    const rows = lines.map((line) => JSON.parse(ndjsonLogLine(line)) as object);
    context.out.result({ table: () => '', json: { lines: rows }, rows, columns: ['level', 'time', 'node', 'msg'] });
  }
  if (options.follow) await followInOrder(view, (lines) => print(context, lines), context.signal);
}

function print({ out }: Context, lines: readonly LogLine[]): void {
  for (const line of lines) out.line(out.format === 'ndjson' ? ndjsonLogLine(line) : renderLogLine(line), prefixWidthOf(line));
}
