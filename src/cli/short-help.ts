/** `-h` of the commands whose `--help` does not fit a screen: the options of the usual case, and three examples. */
import type { EventEmitter } from 'node:events';
import type { Command, Help } from 'commander';
import { suggest } from '../lib/suggested-command.ts';
import { examples } from './options/parsers.ts';

/** The names of the options, and the words of each example after the command. */
export const SHORT_HELP: Readonly<Record<string, readonly [options: string, ...examples: string[]]>> = {
  up: ['followers quorum delay failover', '', '--followers 2 --quorum 1 --delay 0-200', '--engine postgres'],
  exec: ['engine hold delay', '--engine postgres --hold -- npm test', '--engine mariadb --delay 50 -- pytest', '--engine redis -- sh'],
  bench: ['quorums delay writes concurrency keys expect', '--quorums 1-5 --delay 0-400', '--quorums 3 --expect "p(95) < 1000"', 'my-lab'],
  compare: ['expect min-change', 'before after', 'before after --expect "p(95) < 10%"', 'my-lab kvctl'],
  run: ['set dry-run out open', 'lab-2', 'lab-2 --dry-run', 'my.yaml --set steps.0.load.writes=20'],
  quorum: ['force', '', '5', '0'],
  parity: ['wait full', '', '--wait 20s', 'my-lab'],
  check: ['list only delay mapping', '', 'my-lab', '*/'],
  'check-history': ['timeout only html', 'history.ndjson', 'store/latest/history.edn', 'history.ndjson --html history.html'],
  chaos: ['for faults failover seed dry-run', '--for 60s', '--for 20s --faults kill,partition', '--for 20s --dry-run'],
};

/** Replaces the help of a command that has been described, if it has a short one. */
export function shortenHelp(command: Command): void {
  const [names, ...lines] = SHORT_HELP[command.name()] ?? [];
  if (names === undefined) return;
  const options = names.split(' ').flatMap((name) => command.options.filter(({ long }) => long === `--${name}`));
  const width = Math.max(...options.map(({ flags }) => flags.length));
  const formatHelp = (_: Command, help: Help): string =>
    [
      `Usage: ${help.commandUsage(command)}`,
      `${command.description()}\n`,
      ...options.map((option) => help.formatItem(option.flags, width, help.optionDescription(option), help)),
      examples(...lines.map((words) => `kvctl ${command.name()} ${words}`.trimEnd())),
      `\n${suggest(`${command.name()} --help`)} shows everything.\n`,
    ].join('\n');
  // `addHelpText` adds listeners. The types of commander hide that a command is an EventEmitter.
  (command.configureHelp({ formatHelp }) as unknown as EventEmitter).removeAllListeners('afterHelp');
}
