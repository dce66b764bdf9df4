/**
 * What an extension adds to kvctl. The core imports no extension, and reaches one only through this value, which src/commands.ts passes in.
 *
 * Every command loads the value of every extension. So it is only data, and its functions import their code when they are called.
 */

import type { AddedMode } from './bench/mode.ts';
import type { CommandEntry, CommandTable } from './command.ts';
import type { Services } from './services.ts';

export interface Extension extends Services {
  readonly commands: Readonly<Record<string, AddedCommand>>;
  /** Loads the modules that replace these commands. Such a module calls that of the core for all that it does not handle itself. */
  readonly wrappers?: Readonly<Partial<Record<'parity' | 'compare', CommandEntry['load']>>>;
  /** Loads a further mode of `kvctl bench`. */
  readonly benchMode?: () => Promise<AddedMode>;
}

export interface AddedCommand extends CommandEntry {
  /** The command of the core that follows this one in the help. Without it, the command is the last of its group. */
  readonly before?: string;
}

/** Returns the commands of the core and of the extensions, in the order of the help. */
export function withAddedCommands(core: CommandTable, extensions: readonly Extension[]): CommandTable {
  const added = extensions.flatMap(({ commands }) => Object.entries(commands));
  const addedBefore = (name?: string): [string, CommandEntry][] => added.filter(([, { before }]) => before === name);
  const wrappers = new Map(extensions.flatMap(({ wrappers = {} }) => Object.entries(wrappers)));
  const wrapped = Object.entries(core).map(([name, entry]): [string, CommandEntry] => [
    name,
    { ...entry, load: wrappers.get(name) ?? entry.load },
  ]);
  const all = [...wrapped.flatMap((entry) => [...addedBefore(entry[0]), entry]), ...addedBefore()];
  return Object.fromEntries([...Map.groupBy(all, ([, { group }]) => group).values()].flat());
}

export function loadBenchModes(extensions: readonly Extension[]): Promise<AddedMode[]> {
  return Promise.all(extensions.flatMap(({ benchMode }) => benchMode?.() ?? []));
}
