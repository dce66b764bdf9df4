/** The variables with which an application finds a running cluster. */
import { APPLICATION, type ApplicationAccess, applicationPassword, type Endpoint } from '../../databases/application.ts';
import { DATABASES } from '../../databases/databases.ts';
import { traitsOf } from '../../databases/traits.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Ms } from '../../lib/units.ts';
import { isEngine, type StoreName } from '../../store/api/store.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { accessTo } from '../inspect/cluster-ref.ts';
import { nameOption } from '../spec/names.ts';
import { HOST, rolePortsOf } from '../spec/node-plan.ts';
import type { ClusterState, NodeAddress } from '../state/state-file.ts';

export type ConnectionVariables = Readonly<Record<string, string>>;

/** Returns null for kvctl's own store and etcd, which applications reach by HTTP. */
export function accessOf(store: StoreName): ApplicationAccess | null {
  return isEngine(store) ? (DATABASES[store].application ?? null) : null;
}

export function connectionVariables(state: ClusterState, leader: NodeAddress, { isAdmin = false } = {}): ConnectionVariables {
  const { name, spec, nodes, token } = state;
  const common = { KVCTL_NAME: name, KVCTL_URL: leader.url };
  const access = accessOf(spec.store);
  if (access === null) {
    const follower = nodes.find(({ id }) => id !== leader.id) ?? leader;
    return { DATABASE_URL: leader.url, REPLICA_DATABASE_URL: follower.url, ...common };
  }
  const account = isAdmin ? { user: access.administrator, password: token } : { user: APPLICATION, password: applicationPassword(token) };
  const ports = rolePortsOf(state);
  const endpointOf = (port: number): Endpoint => ({ ...account, host: HOST, port });
  const urlOf = (port: number): string => `${access.scheme}://${account.user}:${account.password}@${HOST}:${port}${access.path}`;
  return {
    DATABASE_URL: urlOf(ports.leader),
    REPLICA_DATABASE_URL: urlOf(ports.replica),
    ...common,
    ...access.variablesOf(endpointOf(ports.leader)),
  };
}

/**
 * Creates the user and the database of applications if they are missing, and then waits until the followers have them. Throws
 * `not_caught_up` if some do not in time, and `not_ready` for a cluster that an earlier version started.
 */
export async function prepareApplication(state: ClusterState, leader: NodeAddress, withinMs: Ms, signal: AbortSignal): Promise<void> {
  const access = accessOf(state.spec.store);
  if (access === null) return;
  const client = new KvClient(accessTo(state));
  await client.roleConnections(leader.url).catch((error: unknown) => {
    if (!(error instanceof KvctlError) || error.code !== 'not_found') throw error;
    const option = nameOption(state.name);
    const advice = `${suggest('down', option)} and ${suggest('up', option)} restart it with its data`;
    throw new KvctlError('not_ready', `cluster "${state.name}" was started by an earlier version of kvctl: ${advice}`);
  });
  const isCreated = await access.create?.(rolePortsOf(state).leader, state.token).catch((cause: Error) => {
    const message = `could not create the database ${APPLICATION} in ${traitsOf(state.spec.store).title}: ${cause.message}`;
    throw new KvctlError('node_failed', message, {}, cause);
  });
  if (isCreated) await client.catchUp(leader.url, withinMs, signal);
}

/** Returns how many connections were made to `REPLICA_DATABASE_URL`; null if that is unknown. */
export async function replicaConnections(state: ClusterState): Promise<number | null> {
  const [first, second] = state.nodes;
  if (accessOf(state.spec.store) === null || first === undefined || second === undefined) return null;
  const counts = await new KvClient({ ...accessTo(state), timeoutMs: 2_000 }).roleConnections(first.url).catch(() => null);
  return counts?.replica ?? null;
}
