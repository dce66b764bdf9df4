/** The program: the module of each command, and `main`. Nothing imports this file, and a product is left out with its line here. */

import type { CommandEntry, CommandTable } from './cli/command.ts';
import { COMMAND_LIST, type CommandName } from './cli/command-list.ts';
import { main as run } from './cli/main.ts';

const MODULES: Readonly<Partial<Record<CommandName, CommandEntry['load']>>> = {
  up: () => import('./cli/commands/up.ts'),
  down: () => import('./cli/commands/down.ts'),
  restart: () => import('./cli/commands/restart.ts'),
  ls: () => import('./cli/commands/ls.ts'),
  status: () => import('./cli/commands/status.ts'),
  logs: () => import('./cli/commands/logs.ts'),
  token: () => import('./cli/commands/token.ts'),
  exec: () => import('./cli/commands/exec.ts'),
  env: () => import('./cli/commands/env.ts'),
  promote: () => import('./cli/commands/promote.ts'),
  put: () => import('./cli/commands/put.ts'),
  get: () => import('./cli/commands/get.ts'),
  del: () => import('./cli/commands/del.ts'),
  list: () => import('./cli/commands/list.ts'),
  bench: () => import('./cli/commands/bench.ts'),
  run: () => import('./cli/commands/run.ts'),
  scenarios: () => import('./cli/commands/scenarios.ts'),
  quorum: () => import('./cli/commands/quorum.ts'),
  parity: () => import('./cli/commands/parity.ts'),
  network: () => import('./cli/commands/network.ts'),
  report: () => import('./cli/commands/report.ts'),
  compare: () => import('./cli/commands/compare.ts'),
  dashboard: () => import('./pages/dashboard/command.ts'),
  playground: () => import('./pages/playground-command.ts'),
  check: () => import('./grader/command/check.ts'),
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

export const COMMANDS: CommandTable = Object.fromEntries(
  Object.entries(COMMAND_LIST).flatMap(([name, traits]) => {
    const load = MODULES[name as CommandName];
    return load === undefined ? [] : [[name, { ...traits, load }]];
  }),
);

/** Runs the words after `kvctl` and returns the exit code. Never throws. */
export function main(args: readonly string[]): Promise<number> {
  return run(args, COMMANDS);
}
