/** The warnings of `exec` and `env` that an application may not reach the server that its developer expects. None contains a URL. */
import { accessOf, type ConnectionVariables } from '../../cluster/admin/application.ts';
import { findOtherAddresses, type VariablePlace } from '../../cluster/admin/other-addresses.ts';
import type { ClusterState } from '../../cluster/state/cluster-state.ts';
import { traitsOf } from '../../databases/traits.ts';
import { list } from '../../lib/text.ts';

/** The only certain check is one that the tests make themselves. */
export const GUARD_ADVICE = 'Guard tests that delete data: docs/applications.md#guard-your-other-databases';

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

  const { argumentPositions, variables } = findOtherAddresses(state, run.variables, command);
  if (argumentPositions.length > 0) warnings.push(argumentWarning(argumentPositions, title));
  if (variables.length > 0) warnings.push(variableWarning(variables, title));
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

/** It advises no command, because only the user knows whether a variable is meant for the primary, a replica or a second database. */
function variableWarning(variables: readonly VariablePlace[], title: string): string {
  const places = variables.map(({ name, file }) => `${name} in ${file ?? 'the environment'}`);
  return [
    `${list(places)} ${variables.length === 1 ? 'points' : 'point'} to another ${title} server`,
    'kvctl sets DATABASE_URL (the primary) and REPLICA_DATABASE_URL (the replica).',
    'To assign them, or to keep the other server, see docs/exec-command.md#your-other-databases',
    GUARD_ADVICE,
  ].join('\n');
}
