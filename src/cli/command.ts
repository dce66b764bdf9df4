/**
 * How a command of the command line is written.
 *
 * A command is a row of command-list.ts and a module in src/commands.ts, which is loaded on demand. An extension has both in
 * its value (extension.ts). The module exports two functions:
 *
 *   export function describe(command: Command): void {
 *     command
 *       .argument('<key>', 'the key')
 *       .option('--timeout <duration>', 'timeout, for example 2s', duration) // options/parsers.ts has the parsers
 *       .addHelpText('after', examples('kvctl put greeting hello'));
 *   }
 *
 *   interface PutOptions { timeout?: number } // what the parsers return
 *
 *   export async function run(context: Context, options: PutOptions, key: string): Promise<void> {
 *     ...
 *     context.out.result({ table: () => 'quorum 3 → 5', json: { write_quorum: 5, previous: 3 } });
 *   }
 *
 * `run` gets the arguments in the order of `describe`, a variadic one as an array. It returns the exit code, unless that is
 * always 0. For errors it throws a KvctlError; main prints the message and chooses the exit code. It never writes to
 * process.stdout or stderr, and never exits by itself: the result goes to `out.result`, once, remarks to `out.note`, and slow
 * work into an `out.step`. A command that changes something prints the old and the new value.
 *
 * The names of the global options (program.ts) are reserved. A command that declares one anyway, as `status` does with --wide,
 * gets its value. The shell completes values of the placeholders `<node>`, `<nodes>`, `<cluster>` and `<scenario>`.
 *
 * Ctrl-C ends a command at once with exit code 105. If the row of the command says `cleansUp`, the first Ctrl-C only aborts
 * `context.signal`: the command puts everything back and returns or throws. A second one ends it at once. `signal` also aborts when
 * the reader of stdout has gone, so a command that prints without end must check it.
 */
import type { Command } from 'commander';
import type { CommandTraits } from './command-list.ts';
import type { Context } from './context.ts';

export interface CommandEntry extends CommandTraits {
  readonly load: () => Promise<CommandModule>;
}

export interface CommandModule {
  describe(command: Command): void;
  /** Each command declares the types of its options and arguments, which follow from its `describe`. */
  run(context: Context, options: never, ...args: never[]): Promise<number> | Promise<void>;
}

/** The commands that the program has, by name. */
export type CommandTable = Readonly<Record<string, CommandEntry>>;
