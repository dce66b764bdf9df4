/**
 * What an extension adds to kvctl. The core imports no extension, and reaches one only through this value, which src/commands.ts passes in.
 *
 * Every command loads the value of every extension. So it is only data, and its functions import their code when they are called.
 */
import type { CommandEntry, CommandTable } from './command.ts';
import type { Services } from './services.ts';

export interface Extension extends Services {
  readonly commands: Readonly<Record<string, AddedCommand>>;
}

export interface AddedCommand extends CommandEntry {
  /** The command of the core that follows this one in the help. Without it, the command is the last of its group. */
  readonly before?: string;
}

/** Returns the commands of the core and of the extensions, in the order of the help. */
export function withAddedCommands(core: CommandTable, extensions: readonly Extension[]): CommandTable {
  const added = extensions.flatMap(({ commands }) => Object.entries(commands));
  const addedBefore = (name?: string): [string, CommandEntry][] => added.filter(([, { before }]) => before === name);
  const all = [...Object.entries(core).flatMap((entry) => [...addedBefore(entry[0]), entry]), ...addedBefore()];
  return Object.fromEntries([...Map.groupBy(all, ([, { group }]) => group).values()].flat());
}
