/** Puts the program together: the commands of the core, and the extensions. Nothing else imports an extension. */

import type { CommandEntry, CommandTable } from './cli/command.ts';
import { COMMAND_LIST, type CommandName } from './cli/command-list.ts';
import { type Extension, loadBenchModes, withAddedCommands } from './cli/extension.ts';
import { main as run } from './cli/main.ts';
import { databases } from './extensions/databases/extension.ts';
import { pages } from './extensions/pages/extension.ts';
import { programs } from './extensions/programs/extension.ts';

export const EXTENSIONS: readonly Extension[] = [pages, programs, databases];

const MODULES: Readonly<Record<CommandName, CommandEntry['load']>> = {
  up: () => import('./cli/commands/up.ts'),
  down: () => import('./cli/commands/down.ts'),
  restart: () => import('./cli/commands/restart.ts'),
  ls: () => import('./cli/commands/ls.ts'),
  status: () => import('./cli/commands/status.ts'),
  logs: () => import('./cli/commands/logs.ts'),
  token: () => import('./cli/commands/token.ts'),
  promote: () => import('./cli/commands/promote.ts'),
  put: () => import('./cli/commands/put.ts'),
  get: () => import('./cli/commands/get.ts'),
  del: () => import('./cli/commands/del.ts'),
  list: () => import('./cli/commands/list.ts'),
  bench: async () => (await import('./cli/commands/bench.ts')).benchCommand(await loadBenchModes(EXTENSIONS)),
  run: () => import('./cli/commands/run.ts'),
  scenarios: () => import('./cli/commands/scenarios.ts'),
  quorum: () => import('./cli/commands/quorum.ts'),
  parity: () => import('./cli/commands/parity.ts'),
  network: () => import('./cli/commands/network.ts'),
  report: () => import('./cli/commands/report.ts'),
  compare: () => import('./cli/commands/compare.ts'),
  'check-history': () => import('./cli/commands/check-history.ts'),
  chaos: () => import('./cli/commands/chaos.ts'),
  kill: () => import('./cli/commands/kill.ts'),
  pause: () => import('./cli/commands/pause.ts'),
  resume: () => import('./cli/commands/resume.ts'),
  partition: () => import('./cli/commands/partition.ts'),
  heal: () => import('./cli/commands/heal.ts'),
  doctor: () => import('./cli/commands/doctor.ts'),
  completion: () => import('./cli/commands/completion.ts'),
};

const CORE_COMMANDS: CommandTable = Object.fromEntries(
  Object.entries(COMMAND_LIST).map(([name, traits]) => [name, { ...traits, load: MODULES[name as CommandName] }]),
);

export const COMMANDS: CommandTable = withAddedCommands(CORE_COMMANDS, EXTENSIONS);

/** Runs the words after `kvctl` and returns the exit code. Never throws. */
export function main(args: readonly string[]): Promise<number> {
  return run(args, { commands: COMMANDS, extensions: EXTENSIONS });
}
