/**
 * Writes the compose file of a cluster, as JSON, which is also YAML. The docker-compose.yml of the package is the same cluster
 * for use without kvctl; a test compares the two.
 *
 * It works with Compose 2 and docker-compose 1.29. So it has no `version`, about which 2 complains, and uses `mem_limit` and
 * `cpus` instead of `deploy`.
 */
import { type ClusterPlan, CONTAINER_PORT, type NodePlan } from '../../spec/node-plan.ts';
import { graceSeconds } from '../../spec/spec.ts';
import type { EngineResources } from './docker.ts';

/** The name of the image that `docker compose up` builds in the package. The images that kvctl builds also have a version. */
export const IMAGE = 'kvctl-node';

/** Where the nodes find the present table of the network (network-volume.ts). */
export const NETWORK_MOUNT = { volume: 'network', directory: '/network', file: 'network.env' } as const;

/** Returns the file of a cluster of kvctl's own nodes, whose image exists already. */
export function renderClusterFile(
  plan: ClusterPlan,
  image: string,
  { canLimitProcessors }: Pick<EngineResources, 'canLimitProcessors'>,
): string {
  const { volume, directory, file } = NETWORK_MOUNT;
  const serviceOf = ({ id, port, data_dir, environment }: NodePlan): object => ({
    image,
    environment: { ...environment, NETWORK_FILE: `${directory}/${file}`, CLUSTER_TOKEN: null },
    ports: [`127.0.0.1:${port}:${CONTAINER_PORT}`],
    volumes: [...(data_dir === null ? [] : [`${id}:/data`]), `${volume}:${directory}`],
    mem_limit: '1g',
    ...(canLimitProcessors && { cpus: '1' }),
    pids_limit: 100,
    // A node needs its port and its volume, and nothing else of the system.
    read_only: true,
    tmpfs: ['/tmp'],
    cap_drop: ['ALL'],
    stop_grace_period: `${graceSeconds(environment)}s`,
  });
  return renderFile(plan, serviceOf, [volume]);
}

/**
 * Returns a Compose file with one service for each node. The file must contain no secret. So a service gives a variable such as
 * CLUSTER_TOKEN the value null, and Compose fills it in from its own environment.
 */
export function renderFile(
  { name, nodes }: ClusterPlan,
  serviceOf: (node: NodePlan) => object,
  sharedVolumes: readonly string[] = [],
): string {
  const shared = {
    // A killed node stays down, so that its absence can be observed.
    restart: 'no',
    logging: { driver: 'json-file', options: { 'max-size': '10m', 'max-file': '2' } },
  };
  const nodesWithData = nodes.filter((node) => node.data_dir !== null);
  const file = {
    services: Object.fromEntries(nodes.map((node) => [node.id, { ...shared, ...serviceOf(node) }])),
    volumes: Object.fromEntries([...nodesWithData.map(({ id }) => id), ...sharedVolumes].map((volume) => [volume, {}])),
  };
  // Compose would read `$NAME` as a variable, so each dollar sign is doubled. In the replacement of `replaceAll`, `$$$$` gives `$$`.
  const text = JSON.stringify(file, null, 2).replaceAll('$', '$$$$');
  return `# Cluster "${name}", written by kvctl at each start of nodes: changes are lost.\n${text}\n`;
}
