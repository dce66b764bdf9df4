/** Help that fits a screen: `-h` of the commands with many options, and what follows an unknown command, option or argument. */
import type { EventEmitter } from 'node:events';
import type { Command, Help, Option } from 'commander';
import { commandLine, suggest } from '../lib/suggested-command.ts';
import { examples } from './options/parsers.ts';

/** The names of the options, and the words of each example after the command. */
export const SHORT_HELP: Readonly<Record<string, readonly [options: string, ...examples: string[]]>> = {
  up: ['followers quorum delay failover target', '', '--followers 2 --quorum 1 --delay 0-200', '--target compose'],
  exec: ['engine hold delay', '--engine postgres --hold -- npm test', '--engine mariadb --delay 50 -- pytest', '--engine redis -- sh'],
  bench: ['quorums delay writes concurrency keys expect', '--quorums 1-5 --delay 0-400', '--quorums 3 --expect "p(95) < 2000"', 'my-lab'],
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
  const formatHelp = (_: Command, help: Help): string =>
    [
      `Usage: ${help.commandUsage(command)}`,
      `${command.description()}\n`,
      ...usualOptionLines(command, help),
      examples(...lines.map((words) => `kvctl ${command.name()} ${words}`.trimEnd())),
      `\n${suggest(`${command.name()} --help`)} shows everything.\n`,
    ].join('\n');
  // `addHelpText` adds listeners. The types of commander hide that a command is an EventEmitter.
  (command.configureHelp({ ...command.configureHelp(), formatHelp }) as unknown as EventEmitter).removeAllListeners('afterHelp');
}

/** Returns the usual options of a command with an example; for the program itself, its commands. */
export function usualUse(command: Command): string {
  if (command.parent === null)
    return commandGroups(Object.fromEntries(command.commands.map((each) => [each.name(), { group: each.helpGroup().replace(/:$/, '') }])));
  const help = command.createHelp();
  help.prepareContext({ helpWidth: process.stderr.columns || 80 });
  const output = command.parent.options.filter(({ long }) => long === '--json');
  return ['usual options:', ...usualOptionLines(command, help, output), 'example:', `  ${exampleOf(command)}`].join('\n');
}

/** Returns one line per group, with the names of its commands. */
export function commandGroups(commands: Readonly<Record<string, { readonly group: string }>>): string {
  const groups = [...Map.groupBy(Object.entries(commands), ([, { group }]) => group)];
  const width = Math.max(...groups.map(([group]) => group.length));
  return groups.map(([group, members]) => `${group.padEnd(width)}  ${members.map(([name]) => name).join(', ')}`).join('\n');
}

function usualOptionLines(command: Command, help: Help, more: readonly Option[] = []): string[] {
  const named = (name: string): Option[] => command.options.filter(({ long }) => long === `--${name}`);
  const own = SHORT_HELP[command.name()]?.[0].split(' ').flatMap(named) ?? command.options.filter(({ hidden }) => !hidden);
  const options = [...own, ...more];
  const width = Math.max(...options.map(({ flags }) => flags.length));
  return options.map((option) => help.formatItem(option.flags, width, help.optionDescription(option), help));
}

/** Returns the first example of the help that has more than the name of the command, and deletes no data. */
function exampleOf(command: Command): string {
  const bare = commandLine(command.name(), '');
  const words = SHORT_HELP[command.name()]?.slice(1).find((each) => each !== '');
  if (words !== undefined) return `${bare} ${words}`;
  let help = '';
  command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  const lines = help.split('\nExamples:\n')[1]?.split('\n\n')[0]?.split('\n') ?? [];
  const placeholders = command.registeredArguments.filter(({ required }) => required).map((argument) => argument.name().toUpperCase());
  const usesCommand = (line: string): boolean => line.includes(`${bare} `) || line.includes(`$(${bare})`);
  return lines.find((line) => usesCommand(line) && !/--purge|--all/.test(line))?.trim() ?? [bare, ...placeholders].join(' ');
}
