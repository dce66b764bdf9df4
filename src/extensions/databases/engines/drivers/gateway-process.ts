/**
 * Starts and ends the gateway of a database cluster: the one process of kvctl that serves kvctl's HTTP API for all nodes, in front of the
 * database's servers (src/extensions/databases/engines/gateway).
 */
import { resolveEntry } from '#entry';
import type { NodeStartOptions, StartedNode } from '../../../../cluster/drivers/driver.ts';
import { tailLog } from '../../../../cluster/drivers/log-files.ts';
import { endProcesses, spawnNode } from '../../../../cluster/drivers/process/spawn.ts';
import { networkVariablesOf } from '../../../../cluster/spec/node-plan.ts';
import { type ClusterState, GATEWAY } from '../../../../cluster/state/cluster-state.ts';
import { isListening } from '../../../../io/listening.ts';
import { sameProcess } from '../../../../io/process.ts';
import { until } from '../../../../io/wait.ts';
import { KvctlError, NODE_EXIT_PORT_TAKEN } from '../../../../lib/errors.ts';
import { migrateDirectory } from '../migration.ts';
import { rolePortsOf } from '../role-ports.ts';
import { requireTerm, termFileOf } from './reseed.ts';

/** How long the gateway may take to listen, in ms. It loads its modules first. */
const GATEWAY_MS = 20_000;
const GATEWAY_GRACE_MS = 2_000;
const POLL_MS = 10;
const LAST_LINES = 10;

/**
 * Returns null if the gateway runs already. Throws `io` if it is not known which node is the primary.
 * @param allNodes the plans of all nodes of the cluster, including those that are not being started
 */
export async function startGateway(
  state: ClusterState,
  allNodes: NodeStartOptions['nodes'],
  paths: NodeStartOptions['paths'],
  onStarted: NodeStartOptions['onStarted'],
): Promise<StartedNode | null> {
  const { spec, token, created_at, gateway, nodes, loss = {}, cut = [] } = state;
  // The term is the gateway's record of which node is the primary.
  const term = requireTerm(state, paths);
  if (gateway !== undefined && sameProcess(gateway) !== null) return null;
  migrateDirectory(termFileOf(paths), term);
  const { stateFile, directory, logRoot } = paths;
  const portsOf = (name: string) => allNodes.map(({ environment }) => environment[name]).join(',');
  // Applications connect to the two role ports, of which one leads to the primary and the other to a replica.
  const rolePorts = rolePortsOf({ nodes });
  const environment = {
    ENGINE: spec.store,
    NODES: allNodes.map(({ id, url }) => `${id}=${url}`).join(','),
    ENGINE_PORTS: portsOf('PORT'),
    LINK_PORTS: portsOf('LINK_PORT'),
    PEER_PORTS: portsOf('PEER_PORT'),
    ROLE_PORTS: `${rolePorts.leader},${rolePorts.replica}`,
    WRITE_QUORUM: `${spec.quorum}`,
    ...networkVariablesOf({ ...spec, loss, cut }),
    GIVEN_SETTINGS: JSON.stringify(spec.settings),
    LINEAGE: `${spec.store} ${created_at}`,
    CLUSTER_TOKEN: token,
    MANAGED_CLUSTER: spec.name,
    IS_TEMPORARY: `${state.owner !== undefined}`,
    STATE_FILE: stateFile,
    TERM_FILE: termFileOf(paths),
  };
  const command = {
    id: GATEWAY,
    environment,
    log: `${logRoot}/${GATEWAY}.log`,
    data_dir: null,
    cwd: directory,
    entry: resolveEntry('databases/gateway/main'),
  };
  return spawnNode(command, (identity) => onStarted(GATEWAY, identity));
}

/** Throws `port_taken` or `not_ready`, with the end of the gateway's log. */
export async function untilListening(
  gateway: StartedNode | null,
  { nodes }: ClusterState,
  { logRoot }: NodeStartOptions['paths'],
): Promise<void> {
  if (gateway === null) return;
  const log = `${logRoot}/${GATEWAY}.log`;
  const areListening = async () => (await Promise.all(nodes.map(({ port }) => isListening(port)))).every(Boolean);
  const checkGateway = async () => {
    const exit = await gateway.exit();
    if (exit !== null) return exit;
    return (await areListening()) ? 'listening' : null;
  };
  const outcome = await until(checkGateway, { withinMs: GATEWAY_MS, everyMs: POLL_MS });
  if (outcome === 'listening') return;
  const lastLines = tailLog({ id: GATEWAY, log }, LAST_LINES).lines.map(({ text }) => text);
  const code = outcome?.exitCode === NODE_EXIT_PORT_TAKEN ? 'port_taken' : 'not_ready';
  throw new KvctlError(code, `expected the gateway of the cluster to listen; the end of its log, ${log}:\n${lastLines.join('\n')}`, {
    log,
  });
}

export async function endGateway({ gateway }: ClusterState): Promise<void> {
  if (gateway !== undefined) await endProcesses([gateway], GATEWAY_GRACE_MS);
}

/** The servers use the block of ports after the gateway's. The gateway's ports are included unless it already runs. */
export function portsToStart({ nodes, gateway }: ClusterState, wanted: NodeStartOptions['nodes']): number[] {
  const isGatewayRunning = gateway !== undefined && sameProcess(gateway) !== null;
  const gatewayPorts = isGatewayRunning ? [] : nodes.map(({ port }) => port);
  return [...gatewayPorts, ...wanted.map(({ port }) => port + nodes.length)];
}
