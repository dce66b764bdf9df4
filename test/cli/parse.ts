/** Parses a command line without running the command. */
import type { CommanderError } from 'commander';
import { createProgram } from '../../src/cli/program.ts';
import { COMMANDS } from '../../src/commands.ts';

/** Throws unless kvctl takes these words. */
export async function parse(words: readonly string[]): Promise<void> {
  const program = createProgram(COMMANDS).configureOutput({ writeOut: () => {} });
  program.hook('preSubcommand', async (_program, chosen) => {
    (await COMMANDS[chosen.name()]?.load())?.describe(chosen);
    chosen.configureOutput({ writeOut: () => {} }).action(() => {});
  });
  await program.parseAsync([...words], { from: 'user' }).catch((error: CommanderError) => {
    // `--help` and `--version` end in this way, too.
    if (error.exitCode !== 0) throw error;
  });
}
