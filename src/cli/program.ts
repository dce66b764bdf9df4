/** The global options and the list of commands, as commander needs them. main.ts adds the options of the command that is used. */

import { Command, Help, Option } from 'commander';
import { parseName } from '../cluster/spec/names.ts';
import { host } from '../io/host/host.ts';
import { readVersion } from '../io/installation.ts';
import { KvctlError } from '../lib/errors.ts';
import { commandLine, programName, suggest } from '../lib/suggested-command.ts';
import type { CommandTable } from './command.ts';
import { choice, FORMATS, type Format } from './options/parsers.ts';
import { addRemoteOptions, type RemoteOptions } from './options/remote.ts';
import { type ColorMode, printText, wantsColor } from './output/terminal.ts';
import { commandGroups } from './short-help.ts';

export interface GlobalOptions extends RemoteOptions {
  readonly name: string;
  readonly output: Format;
  readonly color: ColorMode;
  readonly json?: boolean;
  readonly quiet?: boolean;
  readonly wide?: boolean;
}

const PURPOSE =
  'kvctl runs a replicated key-value store on your own machine. You can change its write quorum at run time, and measure how much ' +
  'latency each quorum adds and how many acknowledged writes it protects.';

const firstSteps = (): string => `\
Start one leader and five followers, write a key, and measure every quorum:
  ${commandLine('up')}
  ${commandLine('put greeting hello')}
  ${commandLine('bench --quorums 1-5')}`;

/** Returns what `kvctl` prints without arguments. It fits a screen of 80 × 24. */
export function overview(commands: CommandTable): string {
  const help = `${suggest('--help')} describes the commands, and ${suggest('COMMAND --help')} their options.`;
  return `${[PURPOSE, commandGroups(commands), help, firstSteps()].join('\n\n')}\n`;
}

/** Returns a program that throws its errors and does not print them. */
export function createProgram(commands: CommandTable): Command {
  const program = new Command(programName())
    .description(PURPOSE)
    .usage('COMMAND [options] [arguments]')
    .version(readVersion(), '-V, --version', 'print the version')
    .helpOption('-h, --help', 'show this help')
    .helpCommand(false)
    .addOption(nameOption());
  addRemoteOptions(program)
    .addOption(choice('-o, --output <format>', 'output format', FORMATS).default('table'))
    .addOption(new Option('--json', 'print JSON, like -o json').implies({ output: 'json' }))
    .addOption(new Option('--color <when>', 'colour the output').choices(['auto', 'always', 'never']).default('auto'))
    .option('--wide', 'all columns of a table, also in Markdown')
    .option('-q, --quiet', 'hide progress and remarks on stderr')
    .configureHelp({ formatHelp, optionDescription })
    .exitOverride();
  program.configureOutput({
    writeOut: (text) => printText(process.stdout, text, { width: process.stdout.columns || 80 }),
    outputError: () => {},
    writeErr: () => {},
    getOutHasColors: () => wantsColor(program.opts<GlobalOptions>().color, process.stdout.isTTY === true, process.env),
  });
  for (const [name, subcommand] of Object.entries(commands)) {
    program.command(name).description(subcommand.summary).helpGroup(`${subcommand.group}:`);
  }
  return program;
}

/** Returns the values of the command's own options. If the program has an option of the same name, commander gives the value to the program. */
export function commandOptions(program: Command, subcommand: Command): object {
  const shared = subcommand.options.map((option) => option.attributeName()).filter((name) => program.getOptionValueSource(name) === 'cli');
  return { ...subcommand.opts(), ...Object.fromEntries(shared.map((name) => [name, program.getOptionValue(name)])) };
}

/** An empty KVCTL_NAME counts as not set. */
function nameOption(): Option {
  const parse = (name: string): string => {
    const source = name === process.env['KVCTL_NAME'] ? 'KVCTL_NAME' : '--name';
    if (host.isReservedName(name)) throw new KvctlError('usage', `${source}: this system reserves "${name}" for a device; try "${name}-1"`);
    return parseName(name, source);
  };
  const option = new Option('-n, --name <cluster>', 'the cluster').default('default').argParser(parse);
  return process.env['KVCTL_NAME'] === '' ? option : option.env('KVCTL_NAME');
}

/** Leaves out what tells the reader nothing: an empty list as the default, and a preset, which the description names. */
function optionDescription(this: Help, option: Option): string {
  const hasEmptyDefault = Array.isArray(option.defaultValue) && option.defaultValue.length === 0;
  return hasEmptyDefault || option.presetArg !== undefined ? option.description : Help.prototype.optionDescription.call(this, option);
}

/**
 * Returns commander's help for a command, which names the options of every command in one line. The help of the program itself ends with
 * the first steps, because a terminal shows only its last lines.
 */
function formatHelp(command: Command, help: Help): string {
  if (command.parent !== null)
    return `${Help.prototype.formatHelp.call(help, command, help)}\nEvery command also takes -n, -o, -q and others: see ${suggest('--help')}\n`;
  const commands = help.visibleCommands(command);
  const options = help.visibleOptions(command);
  const width = Math.max(...commands.map((subcommand) => subcommand.name().length), ...options.map((option) => option.flags.length));
  const item = (term: string, description: string) => help.formatItem(term, width, description, help);
  const groups = [...help.groupItems(commands, commands, (subcommand) => subcommand.helpGroup())].flatMap(([heading, members]) =>
    help.formatItemList(
      heading,
      members.map((subcommand) => item(subcommand.name(), subcommand.description())),
      help,
    ),
  );
  const optionLines = help.formatItemList(
    'Options, the same for every command:',
    options.map((option) => item(option.flags, help.optionDescription(option))),
    help,
  );
  return [
    PURPOSE,
    '',
    ...groups,
    ...optionLines,
    `Usage: ${help.commandUsage(command)}`,
    `       ${commandLine('COMMAND --help')} describes a command`,
    '',
    firstSteps(),
    '',
  ].join('\n');
}
