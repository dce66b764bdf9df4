/**
 * Connects an application to a running cluster, for `kvctl exec` and `kvctl env`: the variables with its URLs, its user and database, and
 * the hold, during which the followers apply writes only on request.
 */
import { join } from 'node:path';
import { accessTo } from '../../../cluster/inspect/cluster-ref.ts';
import { databasePortOf, HOST } from '../../../cluster/spec/node-plan.ts';
import type { ClusterState, NodeAddress, NodeState } from '../../../cluster/state/cluster-state.ts';
import { stateHome } from '../../../cluster/state/paths.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import { MAX_LOG_WAIT_MS } from '../../../store/api/query.ts';
import type { StoreName } from '../../../store/api/store.ts';
import { KvClient } from '../../../store/client/kv-client.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { accessOf, nodeVariableName } from '../engines/access.ts';
import { APPLICATION, applicationPassword, type ClientWrappers, type Endpoint } from '../engines/application.ts';
import { rolePortsOf } from '../engines/role-ports.ts';

export type ConnectionVariables = Readonly<Record<string, string>>;

/** The variables with the parts of the two URLs. No client reads them by itself. */
export const PART_VARIABLES = {
  host: 'KVCTL_DB_HOST',
  port: 'KVCTL_DB_PORT',
  replicaPort: 'KVCTL_DB_REPLICA_PORT',
  user: 'KVCTL_DB_USER',
  password: 'KVCTL_DB_PASSWORD',
  database: 'KVCTL_DB_NAME',
} as const;

export function connectionVariables(state: ClusterState, leader: NodeAddress, { isAdmin = false } = {}): ConnectionVariables {
  const { name, spec, nodes, token } = state;
  const common = { KVCTL_NAME: name, KVCTL_URL: leader.url };
  const nodeVariables = (urlOfNode: (node: NodeState) => string): ConnectionVariables =>
    Object.fromEntries(nodes.map((node) => [nodeVariableName(node.id), urlOfNode(node)]));
  const access = accessOf(spec.store);
  if (access === null) {
    const follower = nodes.find(({ id }) => id !== leader.id) ?? leader;
    return { DATABASE_URL: leader.url, REPLICA_DATABASE_URL: follower.url, ...common, ...nodeVariables(({ url }) => url) };
  }
  const credentials = isAdmin
    ? { user: access.administrator, password: token }
    : { user: APPLICATION, password: applicationPassword(token) };
  const ports = rolePortsOf(state);
  const endpointOf = (port: number): Endpoint => ({ ...credentials, host: HOST, port });
  const urlOf = (port: number): string => `${access.scheme}://${credentials.user}:${credentials.password}@${HOST}:${port}${access.path}`;
  return {
    DATABASE_URL: urlOf(ports.leader),
    REPLICA_DATABASE_URL: urlOf(ports.replica),
    ...common,
    [PART_VARIABLES.host]: HOST,
    [PART_VARIABLES.port]: `${ports.leader}`,
    [PART_VARIABLES.replicaPort]: `${ports.replica}`,
    [PART_VARIABLES.user]: credentials.user,
    [PART_VARIABLES.password]: credentials.password,
    [PART_VARIABLES.database]: access.database,
    ...access.variablesOf(endpointOf(ports.leader)),
    // The server's own port refuses connections while its node is down, which a port of the gateway could not.
    ...nodeVariables(({ port }) => urlOf(databasePortOf(port, nodes.length))),
  };
}

/** Returns true for `N1_DATABASE_URL` and its siblings, also for those of a larger cluster. */
export function isNodeVariable(name: string): boolean {
  return /^N\d+_DATABASE_URL$/.test(name);
}

/** The changes to an environment that keep clients such as `psql` from connecting to another server than the cluster. */
export interface ClientGuards {
  readonly variables: ConnectionVariables;
  /** The variables of the user's shell that would lead a client to another server, or keep it from connecting. */
  readonly removed: readonly string[];
  readonly wrappers: ClientWrappers | null;
}

/** Writes the wrappers. All clusters share them, so that a shell needs them only once, and keeps them after `down --purge`. Throws `io`. */
export async function guardClients(store: StoreName): Promise<ClientGuards> {
  const access = accessOf(store);
  return {
    variables: (await access?.hideClientFiles?.()) ?? {},
    removed: access?.overriding ?? [],
    wrappers: (await access?.wrapClients?.(join(stateHome(), 'clients'))) ?? null,
  };
}

/**
 * Creates the user and the database of applications if they are missing, and then waits until the followers have them. Throws
 * `not_caught_up` if some do not in time.
 */
export async function prepareApplication(state: ClusterState, leader: NodeAddress, withinMs: Ms, signal: AbortSignal): Promise<void> {
  const access = accessOf(state.spec.store);
  if (access === null) return;
  const client = new KvClient(accessTo(state));
  const isCreated = await access.create?.(rolePortsOf(state).leader, state.token).catch((cause: Error) => {
    const message = `could not create the database ${APPLICATION} in ${traitsOf(state.spec.store).title}: ${cause.message}`;
    throw new KvctlError('node_failed', message, {}, cause);
  });
  if (isCreated) await client.catchUp(leader.url, Math.min(withinMs, MAX_LOG_WAIT_MS), signal);
}

/** Lets the followers catch up, and holds them from then on. Throws `not_caught_up`. */
export function holdFollowers(state: ClusterState, leader: NodeAddress, withinMs: Ms, signal: AbortSignal): Promise<void> {
  return new KvClient(accessTo(state)).hold(leader.url, Math.min(withinMs, MAX_LOG_WAIT_MS), signal);
}
