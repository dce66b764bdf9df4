/** The warnings of `exec` and `env` that an application may not reach the server that its developer expects. None contains a URL. */
import { accessOf, type ConnectionVariables } from '../../cluster/admin/application.ts';
import { findOtherAddresses, type VariablePlace } from '../../cluster/admin/other-addresses.ts';
import type { ClusterState } from '../../cluster/state/cluster-state.ts';
import { traitsOf } from '../../databases/traits.ts';
import { list } from '../../lib/text.ts';

export interface ApplicationRun {
  /** The variables that kvctl sets. */
  readonly variables: ConnectionVariables;
  /** The program of `exec` with its arguments; null for `env`, whose variables go to a shell. */
  readonly command: readonly string[] | null;
  readonly isAdmin: boolean;
  /** True if the user has asked for this store in the same command, and so knows that it is no database. */
  readonly isStoreChosen: boolean;
}

export async function connectionWarnings(state: ClusterState, run: ApplicationRun): Promise<string[]> {
  const { store, followers } = state.spec;
  const { engine, title } = traitsOf(store);
  const access = accessOf(store);
  const command = run.command ?? [];
  const warnings: string[] = [];

  if (engine === null && !run.isStoreChosen)
    warnings.push(
      "without --engine, the cluster runs kvctl's own store: DATABASE_URL is an http:// address, which no database client can use",
    );
  if (followers === 0) warnings.push('without followers, REPLICA_DATABASE_URL leads to the leader');
  if (access === null) return warnings;

  warnings.push(...(await access.warnings(command)));
  if (run.isAdmin && access.administratorRisk !== undefined)
    warnings.push(`the user is ${access.administrator}. ${access.administratorRisk}`);

  const { argumentPositions, variables } = findOtherAddresses(state, Object.keys(run.variables), command);
  if (argumentPositions.length > 0) warnings.push(argumentWarning(argumentPositions, title));
  if (variables.length > 0) warnings.push(variableWarning(variables, title, run));
  return warnings;
}

function argumentWarning(positions: readonly number[], title: string): string {
  const numbers = list(positions.map(String));
  const subject = positions.length === 1 ? `argument ${numbers} of the command has` : `arguments ${numbers} of the command have`;
  return [
    `${subject} the URL of another ${title} server`,
    'Your shell replaces variables before kvctl starts. To pass the URL of the cluster, run your command with single quotes:',
    `    sh -c 'COMMAND "$DATABASE_URL"'`,
  ].join('\n');
}

function variableWarning(variables: readonly VariablePlace[], title: string, { command }: ApplicationRun): string {
  const places = variables.map(({ name, file }) => `${name} in ${file ?? 'the environment'}`);
  const finding = `${list(places)} ${places.length === 1 ? 'points' : 'point'} to another ${title} server`;
  const names = new Set(variables.map(({ name }) => name));
  const assignments = Array.from(names, (name) => `${name}="$DATABASE_URL"`).join(' ');
  if (command === null) return `${finding}\nTo use the cluster instead, load its variables, and then run:\n    export ${assignments}`;
  return `${finding}\nTo use the cluster instead, run your command like this:\n    sh -c 'export ${assignments}; COMMAND'`;
}
