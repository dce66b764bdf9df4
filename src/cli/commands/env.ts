/** `kvctl env`: prints the variables with which an application connects to a running cluster. */

import type { Command } from 'commander';
import { accessOf, connectionVariables, prepareApplication } from '../../cluster/admin/application.ts';
import { host } from '../../io/host/host.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Context } from '../context.ts';
import { examples, usage } from '../options/parsers.ts';
import { selectLocalCluster } from '../select-cluster.ts';
import { targetNodeOf } from '../target.ts';

interface EnvOptions {
  readonly admin?: boolean;
}

/** How long the followers may take to receive a new database. */
const CATCH_UP_MS = 10_000;

export function describe(command: Command): void {
  command.option('--admin', "connect as the database's administrator").addHelpText(
    'after',
    `${examples('eval "$(kvctl env)"', 'kvctl env -n two -o json')}

DATABASE_URL leads to the leader, and REPLICA_DATABASE_URL to a follower. See docs/applications.md. \
On Windows, the lines are for PowerShell: \`kvctl env | Invoke-Expression\`.`,
  );
}

export async function run(context: Context, { admin: isAdmin = false }: EnvOptions): Promise<void> {
  const { out } = context;
  const { state } = await selectLocalCluster(context);
  const access = accessOf(state.spec.store);
  if (isAdmin && access === null)
    throw usage(`--admin: expected a cluster of PostgreSQL, MariaDB or Redis; ${suggest('token')} prints the token of others`);
  const { node: leader } = await targetNodeOf(context, { cluster: state });
  await prepareApplication(state, leader, CATCH_UP_MS, context.signal).catch((error: unknown) => {
    if (!(error instanceof KvctlError) || error.code !== 'not_caught_up') throw error;
    out.warn(`not every follower has the database yet: ${error.message}`);
  });
  if (isAdmin) {
    const danger = access?.administratorRisk === undefined ? '' : `. ${access.administratorRisk}`;
    out.warn(`the user is ${access?.administrator}, and its password is the cluster's token${danger}`);
  }
  for (const warning of (await access?.warnings([])) ?? []) out.warn(warning);
  const unset = access?.overriding.length ? [`unset ${access.overriding.join(' ')}`] : [];
  const variables = connectionVariables(state, leader, { isAdmin });
  const entries = Object.entries(variables);
  out.result({
    table: () => [...unset, ...entries.map(([name, value]) => host.exportLine(name, value))].join('\n'),
    json: { variables },
    rows: entries.map(([name, value]) => ({ name, value })),
    content: 'data',
  });
}
