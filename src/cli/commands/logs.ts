/** `kvctl logs [NODES]`: shows the logs of the nodes, merged by time. */
import type { Command } from 'commander';
import {
  dayOf,
  type LogLine,
  mergeLogLines,
  ndjsonLogLine,
  prefixWidthOf,
  renderLogLine,
  timeOfDay,
} from '../../cluster/drivers/log-lines.ts';
import { followInOrder } from '../../cluster/drivers/log-order.ts';
import { fail, ok } from '../../lib/result.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { list } from '../../lib/text.ts';
import type { Context } from '../context.ts';
import { logsOf } from '../log-target.ts';
import { examples, parsedBy, usage } from '../options/parsers.ts';

interface LogsOptions {
  readonly follow?: boolean;
  readonly lines?: number;
}

const DEFAULT_LINES = 20;

const lineCount = parsedBy((text) => {
  if (text === 'all') return ok(Number.POSITIVE_INFINITY);
  const isCount = /^\d+$/.test(text) && Number.isSafeInteger(Number(text));
  return isCount ? ok(Number(text)) : fail(`expected a whole number of at least 0, or all, got ${JSON.stringify(text)}`);
});

export function describe(command: Command): void {
  command
    .argument('[nodes...]', 'names, comma lists, leader, followers or all (default: all)')
    .option('-f, --follow', 'follow the logs until Ctrl-C')
    .option('--lines <n>', `number of lines per node, or all (default: ${DEFAULT_LINES})`, lineCount)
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
  const count = options.lines ?? DEFAULT_LINES;
  // One more line shows whether a log is cut.
  const view = await logsOf(context, selector, count + 1);
  const lines = mergeLogLines(view.tails.map((tail) => (tail.length > count ? tail.slice(1) : tail)));
  const print = linePrinter(context);
  if (isStream) print(lines);
  else {
    const rows = lines.map((line) => JSON.parse(ndjsonLogLine(line)) as object);
    context.out.result({ table: () => '', json: { lines: rows }, rows, columns: ['level', 'time', 'node', 'msg'] });
  }
  const firstAfterCuts = view.tails.filter((tail) => tail.length > count).flatMap((tail) => tail.slice(1, 2));
  if (firstAfterCuts.length > 0) context.out.note(describeCuts(firstAfterCuts));
  if (options.follow) await followInOrder(view, print, context.signal);
}

/** @param firstLines the first line that is shown of each log that is cut */
function describeCuts(firstLines: readonly LogLine[]): string {
  const cuts = firstLines.map(({ node, timeMs }) => (timeMs === null ? node : `${node} (before ${timeOfDay(new Date(timeMs))})`));
  return `omitted older lines of ${list(cuts)}: ${suggest('logs --lines all')} shows them`;
}

/** A line for people has only the time, so the date is printed above it if that is not today's, or has changed. */
function linePrinter({ out }: Context): (lines: readonly LogLine[]) => void {
  let shownDay = dayOf(new Date());
  return (lines) => {
    for (const line of lines) {
      const day = line.timeMs === null ? shownDay : dayOf(new Date(line.timeMs));
      if (day !== shownDay && out.format === 'table') out.line(`-- ${day} --`);
      shownDay = day;
      out.line(out.format === 'ndjson' ? ndjsonLogLine(line) : renderLogLine(line), prefixWidthOf(line));
    }
  };
}
