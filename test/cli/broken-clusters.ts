/** What the tests of broken clusters share: a use of each command of kvctl's list, and the commands that an output advises. */
import type { CommandName } from '../../src/cli/command-list.ts';

/** The command does not work on the selected cluster's nodes, so no state of them can make it fail. */
const INDEPENDENT: readonly string[] = [];

type AddedName = 'dashboard' | 'playground' | 'check' | 'exec' | 'env';

/** Uses of each command. They name only n2, which runs in every state, so that nothing but the cluster's state can make them fail. */
export const USES: Readonly<Record<CommandName | AddedName, readonly string[]>> = {
  up: ['up --wait-timeout 3s'],
  down: ['down'],
  put: ['put b 2', 'put --from keys.csv'],
  get: ['get a'],
  quorum: ['quorum', 'quorum 1'],
  bench: ['bench --quorums 2 --writes 2 --initial-warmup 0'],
  parity: ['parity'],
  status: ['status'],
  restart: ['restart n2 --wait-timeout 3s'],
  promote: ['promote n2 --wait-timeout 3s'],
  network: ['network', 'network --loss 0'],
  del: ['del c'],
  list: ['list'],
  ls: ['ls'],
  logs: ['logs n2'],
  kill: ['kill leader'],
  pause: ['pause leader'],
  resume: ['resume n2'],
  partition: ['partition leader'],
  heal: ['heal'],
  token: ['token'],
  // It needs a database, and prints its variables in any state.
  env: INDEPENDENT,
  // It serves its page until it is interrupted. The tests of the pages hold its headline against the diagnosis.
  dashboard: INDEPENDENT,
  run: INDEPENDENT,
  scenarios: INDEPENDENT,
  report: INDEPENDENT,
  compare: INDEPENDENT,
  playground: INDEPENDENT,
  check: INDEPENDENT,
  'check-history': INDEPENDENT,
  chaos: INDEPENDENT,
  exec: INDEPENDENT,
  doctor: INDEPENDENT,
  completion: INDEPENDENT,
};

/** Returns the alternatives of an advice, each with its commands in their order. Lines after the first advice go on with every alternative. */
export function advisedCommands(output: string): string[][] {
  let alternatives: string[][] = [[]];
  for (const line of output.split('\n')) {
    const options = line
      .split(/,? or (?=[a-z])/)
      .map((part) => [...part.matchAll(/`((?:[A-Z_]+=\S+ )?(?:kvctl|docker) [^`]+)`/g)].map(([, command]) => `${command}`));
    const withCommands = options.filter((commands) => commands.length > 0);
    if (withCommands.length > 0)
      alternatives = alternatives.flatMap((earlier) => withCommands.map((commands) => [...earlier, ...commands]));
  }
  return alternatives.filter((commands) => commands.length > 0);
}
