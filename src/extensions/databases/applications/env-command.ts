/** `kvctl env`: prints the variables with which an application connects to a running cluster. */

import type { Command } from 'commander';
import type { Context } from '../../../cli/context.ts';
import { examples, usage } from '../../../cli/options/parsers.ts';
import { selectLocalCluster } from '../../../cli/select-cluster.ts';
import { targetNodeOf } from '../../../cli/target.ts';
import { host } from '../../../io/host/host.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import { list, shellWord } from '../../../lib/text.ts';
import { accessOf } from '../engines/access.ts';
import {
  type ClientGuards,
  type ConnectionVariables,
  connectionVariables,
  guardClients,
  prepareApplication,
} from './connection-variables.ts';
import { connectionWarnings } from './connection-warnings.ts';
import { type KeepOptions, keepVariableOption, requireKeepable } from './keep-variable.ts';
import { surveyAddresses } from './other-addresses.ts';
import { envRefusal } from './other-server-errors.ts';

interface EnvOptions extends KeepOptions {
  readonly admin?: boolean;
}

/** How long the followers may take to receive a new database. */
const CATCH_UP_MS = 10_000;

export function describe(command: Command): void {
  command.option('--admin', "connect as the database's administrator");
  command.addOption(keepVariableOption()).addHelpText(
    'after',
    `${examples('eval "$(kvctl env)" && psql', 'kvctl env -n two -o json')}

DATABASE_URL leads to the leader, and REPLICA_DATABASE_URL to a follower. \
See docs/applications.md. \
On Windows, the lines are for PowerShell: \`kvctl env | Invoke-Expression\`.`,
  );
}

export async function run(context: Context, { admin: isAdmin = false, keepVariable: kept }: EnvOptions): Promise<void> {
  const { out } = context;
  const state = await selectLocalCluster(context);
  const access = accessOf(state.spec.store);
  if (isAdmin && access === null)
    throw usage(`--admin: expected a cluster of PostgreSQL, MariaDB or Redis; ${suggest('token')} prints the token of others`);
  const { node: leader } = await targetNodeOf(context, { cluster: state });
  const guards = await guardClients(state.spec.store);
  const variables = { ...connectionVariables(state, leader, { isAdmin }), ...guards.variables };
  requireKeepable(kept, variables);
  const survey = surveyAddresses(state, { stores: [state.spec.store], variables, command: [], kept });
  if (survey.otherVariables.length > 0) throw envRefusal(survey, state.spec.store, isAdmin, kept);
  await prepareApplication(state, leader, CATCH_UP_MS, context.signal).catch((error: unknown) => {
    if (!(error instanceof KvctlError) || error.code !== 'not_caught_up') throw error;
    out.warn(`not every follower has the database yet: ${error.message}`);
  });
  if (isAdmin) out.warn(`the URLs contain the cluster's token, which is the password of ${access?.administrator}`);
  for (const warning of await connectionWarnings(state, { command: [], isAdmin, isStoreChosen: false })) out.warn(warning);
  for (const warning of overridingWarnings(guards.removed)) out.warn(warning);
  out.result({
    table: () => shellLines(variables, guards, state.name).join('\n'),
    json: { variables },
    rows: Object.entries(variables).map(([name, value]) => ({ name, value })),
    content: 'data',
  });
}

/**
 * Without quotes, `eval $(kvctl env)` joins the lines into one `export`. zsh and fish would then export the names of the `unset` line as
 * empty variables, so `;true` takes the rest as its arguments. A comment would also swallow a command that the user appends, as in a recipe
 * of make. There is no space, because `export $(kvctl env | xargs)` accepts only names and assignments.
 */
function shellLines(variables: ConnectionVariables, { removed, wrappers }: ClientGuards, clusterName: string): string[] {
  const lines = Object.entries(variables).map(([name, value]) => host.exportLine(name, value));
  if (removed.length === 0 && wrappers === null) return lines;
  const nameLine = host.exportLine('KVCTL_NAME', clusterName);
  // `export PATH=…:$PATH` would destroy PATH in a loader that expands nothing, such as `export $(kvctl env | xargs)`. To such a loader, this
  // line only assigns KVCTL_NAME. A shell runs the program, and exports the assignment that it prints.
  if (wrappers !== null) lines.push(`${nameLine};eval ${nameLine}"$(${shellWord(wrappers.pathProgram)})"`);
  // The last line corrects the value for loaders that take `;true` as a part of it. It also gives `eval` the status 0 in fish, which has
  // no `unset`.
  return [...lines, `${nameLine};true`, `unset ${removed.join(' ')}`, nameLine];
}

/** kvctl cannot see how its output is loaded, and only some ways run the `unset` line. */
function overridingWarnings(overriding: readonly string[]): string[] {
  const names = overriding.filter((name) => process.env[name] !== undefined);
  if (names.length === 0) return [];
  const [verb, pronoun] = names.length === 1 ? ['is', 'it'] : ['are', 'them'];
  const finding = `${list(names)} ${verb} set, and can keep a client from reaching the cluster`;
  return [`${finding}\nOnly an eval with quotes removes ${pronoun}. Otherwise, run:\n    unset ${names.join(' ')}`];
}
