/**
 * Plans what `up` starts: every node with its port, address, files and environment. The plan is a pure function of the spec,
 * so `up --dry-run` prints exactly what would happen.
 */

import { formatNetworkVariables, type LossAndCuts } from '../../lib/network-variables.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import type { ClusterPaths } from '../state/paths.ts';
import { type ClusterSpec, DEFAULT_BASE_PORT, nodeIds } from './spec.ts';

export interface NodePlan {
  readonly id: string;
  /** The role with which a node starts on an empty data directory. Afterwards the node's stored state decides. */
  readonly role: 'leader' | 'follower';
  readonly port: number;
  readonly url: string;
  /** A directory, or for a container the name of a volume; null with the memory store. */
  readonly data_dir: string | null;
  readonly log: string;
  /**
   * The node's own variables (docs/http.md, "Settings of a node"). The few that every process needs are added when it is
   * started. For a node of an engine, its ports, password and settings, from which the driver makes the engine's own configuration.
   */
  readonly environment: Readonly<Record<string, string>>;
}

export interface ClusterPlan {
  readonly name: string;
  readonly target: ClusterSpec['target'];
  readonly base_port: number;
  /** The directory that holds every data_dir; for containers the prefix of the volumes' names. */
  readonly data_root: string;
  readonly nodes: readonly NodePlan[];
}

/** All nodes share one address and differ by port, because macOS has no further loopback addresses without root. */
export const HOST = '127.0.0.1';
/** The port inside every container. It is set explicitly, because a node that serves the API of a lab may have another default. */
export const CONTAINER_PORT = 8000;

/** The options of a cluster, with the parts of its network that are no options. By default, nothing is lost or cut. */
type SpecWithNetwork = ClusterSpec & Partial<LossAndCuts>;

export function planCluster(
  spec: SpecWithNetwork,
  basePort: number,
  { dataRoot, logRoot, project }: Pick<ClusterPaths, 'dataRoot' | 'logRoot' | 'project'>,
  token: string,
): ClusterPlan {
  const { name, target, store } = spec;
  const isLocal = target === 'local';
  const addresses = nodeIds(spec.followers).map((id, index) => ({ id, port: basePort + index, url: `http://${HOST}:${basePort + index}` }));
  const publishedNodes = addresses.map(({ id, url }) => `${id}=${url}`).join(',');
  // Containers reach each other by their ids. These names mean nothing outside, so clients get the published ports (PUBLIC_URLS).
  // The image sets HOST and DATA_DIR itself.
  const containerNodes = addresses.map(({ id }) => `${id}=http://${id}:${CONTAINER_PORT}`).join(',');
  const nodes = addresses.map(({ id, port, url }, index): NodePlan => {
    const role = index === 0 ? 'leader' : 'follower';
    const place = isLocal ? fileIn(dataRoot, id) : `${project}_${id}`;
    const node = { id, role, port, url, data_dir: store === 'memory' ? null : place, log: fileIn(logRoot, `${id}.log`) } as const;
    if (traitsOf(store).hasGateway) {
      // A database has four blocks of ports, each with one port for each node: kvctl's API, the server itself, the links through which the
      // replicas reach the primary, and the ports at which the members of etcd reach each other.
      const ports = {
        PORT: `${databasePortOf(port, addresses.length)}`,
        LINK_PORT: `${port + 2 * addresses.length}`,
        PEER_PORT: `${port + 3 * addresses.length}`,
      };
      return { ...node, environment: { ENGINE: store, ...ports, CLUSTER_TOKEN: token, ...spec.settings } };
    }
    const addressVariables: Record<string, string> = isLocal
      ? { HOST, PORT: `${port}`, PUBLIC_URL: url, NODES: publishedNodes }
      : { PORT: `${CONTAINER_PORT}`, NODES: containerNodes, PUBLIC_URLS: publishedNodes };
    const storageVariables: Record<string, string> = { STORE: store };
    if (spec.fsync === false) storageVariables['UNSAFE_NO_FSYNC'] = 'on';
    if (isLocal && node.data_dir !== null) storageVariables['DATA_DIR'] = node.data_dir;
    const environment = {
      ROLE: role,
      NODE_ID: id,
      ...addressVariables,
      // WRITE_QUORUM follows the state file, which may be out of date. With this variable, nodes use it at their first start only.
      MANAGED_CLUSTER: name,
      WRITE_QUORUM: `${spec.quorum}`,
      ...networkVariablesOf(spec),
      ...storageVariables,
      CLUSTER_TOKEN: token,
      ...spec.settings,
    };
    return { ...node, environment };
  });
  return { name, target, base_port: basePort, data_root: isLocal ? dataRoot : project, nodes };
}

/**
 * Returns the plan with which the cluster was started. The state directory may have been moved since, but Docker still has its
 * first name.
 */
export function planOf({ spec, nodes, project, token, loss = {}, cut = [] }: ClusterState, paths: ClusterPaths): ClusterPlan {
  return planCluster({ ...spec, loss, cut }, nodes[0]?.port ?? DEFAULT_BASE_PORT, { ...paths, project: project ?? paths.project }, token);
}

/** Returns the variables in which a node or a gateway gets the table of the network at its start. */
export function networkVariablesOf({ delay, seed, loss = {}, cut = [] }: SpecWithNetwork): Record<string, string> {
  return { DELAY: delay, SEED: `${seed}`, ...formatNetworkVariables({ loss, cut }) };
}

/** Returns the port at which the database of a node takes clients itself, by the port of the node and the number of nodes. */
export function databasePortOf(port: number, nodes: number): number {
  return port + nodes;
}

/** Returns the plan without the token, for screens and logs: anyone who has the token can change the cluster. */
export function maskToken(plan: ClusterPlan): ClusterPlan {
  const nodes = plan.nodes.map((node) => ({ ...node, environment: { ...node.environment, CLUSTER_TOKEN: '***' } }));
  return { ...plan, nodes };
}

/** Returns the plan as text for people: a paragraph per node, one variable per line, without the token. */
export function renderPlan(plan: ClusterPlan): string {
  const isLocal = plan.target === 'local';
  const paragraphs = maskToken(plan).nodes.map((node) => {
    const variables = Object.entries(node.environment).map(([name, value]) => `    ${name}=${value}`);
    const place = isLocal ? node.data_dir : `volume ${node.data_dir}`;
    return [
      `${node.id} ${node.role} ${node.url}`,
      `  data ${node.data_dir === null ? 'in memory' : place}`,
      `  log  ${node.log}`,
      '  environment',
      ...variables,
    ].join('\n');
  });
  const last = plan.base_port + plan.nodes.length - 1;
  const head =
    `cluster "${plan.name}": ${plan.nodes.length} nodes on ports ` + `${plan.base_port} to ${last}${isLocal ? '' : ', in containers'}`;
  return `${[head, ...paragraphs].join('\n\n')}\n`;
}

/** Uses the separator of the absolute directory, because a pure module has no `node:path`. */
function fileIn(directory: string, name: string): string {
  return `${directory}${directory.startsWith('/') ? '/' : '\\'}${name}`;
}
