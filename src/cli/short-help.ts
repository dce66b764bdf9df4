/** Help that fits a screen: `-h` of the commands with many options, and what follows an unknown command, option or argument. */
import type { EventEmitter } from 'node:events';
import type { Command, Help, Option } from 'commander';
import { commandLine, suggest } from '../lib/suggested-command.ts';
import type { ShortHelp } from './command-list.ts';
import { examples } from './options/parsers.ts';

/** Replaces the help of a command that has been described, if it has a short one. */
export function shortenHelp(command: Command, shortHelp: ShortHelp | undefined): void {
  const [names, ...lines] = shortHelp ?? [];
  if (names === undefined) return;
  const formatHelp = (_: Command, help: Help): string =>
    [
      `Usage: ${help.commandUsage(command)}`,
      `${command.description()}\n`,
      ...usualOptionLines(command, help, names),
      examples(...lines.map((words) => `kvctl ${command.name()} ${words}`.trimEnd())),
      `\n${suggest(`${command.name()} --help`)} shows everything.\n`,
    ].join('\n');
  // `addHelpText` adds listeners. The types of commander hide that a command is an EventEmitter.
  (command.configureHelp({ ...command.configureHelp(), formatHelp }) as unknown as EventEmitter).removeAllListeners('afterHelp');
}

/** Returns the usual options of a command with an example; for the program itself, its commands. */
export function usualUse(command: Command, shortHelp: ShortHelp | undefined): string {
  if (command.parent === null)
    return commandGroups(Object.fromEntries(command.commands.map((each) => [each.name(), { group: each.helpGroup().replace(/:$/, '') }])));
  const help = command.createHelp();
  help.prepareContext({ helpWidth: process.stderr.columns || 80 });
  const output = command.parent.options.filter(({ long }) => long === '--json');
  return [
    'usual options:',
    ...usualOptionLines(command, help, shortHelp?.[0], output),
    'example:',
    `  ${exampleOf(command, shortHelp)}`,
  ].join('\n');
}

/** Returns one line per group, with the names of its commands. */
export function commandGroups(commands: Readonly<Record<string, { readonly group: string }>>): string {
  const groups = [...Map.groupBy(Object.entries(commands), ([, { group }]) => group)];
  const width = Math.max(...groups.map(([group]) => group.length));
  return groups.map(([group, members]) => `${group.padEnd(width)}  ${members.map(([name]) => name).join(', ')}`).join('\n');
}

function usualOptionLines(command: Command, help: Help, names: string | undefined, more: readonly Option[] = []): string[] {
  const named = (name: string): Option[] => command.options.filter(({ long }) => long === `--${name}`);
  const own = names?.split(' ').flatMap(named) ?? command.options.filter(({ hidden }) => !hidden);
  const options = [...own, ...more];
  const width = Math.max(...options.map(({ flags }) => flags.length));
  return options.map((option) => help.formatItem(option.flags, width, help.optionDescription(option), help));
}

/** Returns the first example of the help that has more than the name of the command, and deletes no data. */
function exampleOf(command: Command, shortHelp: ShortHelp | undefined): string {
  const bare = commandLine(command.name(), '');
  const words = shortHelp?.slice(1).find((each) => each !== '');
  if (words !== undefined) return `${bare} ${words}`;
  let help = '';
  command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  const lines = help.split('\nExamples:\n')[1]?.split('\n\n')[0]?.split('\n') ?? [];
  const placeholders = command.registeredArguments.filter(({ required }) => required).map((argument) => argument.name().toUpperCase());
  const usesCommand = (line: string): boolean => line.includes(`${bare} `) || line.includes(`$(${bare})`);
  return lines.find((line) => usesCommand(line) && !/--purge|--all/.test(line))?.trim() ?? [bare, ...placeholders].join(' ');
}
