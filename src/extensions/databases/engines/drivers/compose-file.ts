/**
 * The Compose file of a cluster with a real database: an official image for each node, configured as for processes.
 *
 * The containers have the network of this machine. So the servers listen on loopback only, and find each other at the same ports
 * as processes do: at the links of the gateway, which is not a container.
 */

import { renderFile } from '../../../../cluster/drivers/compose/compose-file.ts';
import type { ClusterPlan } from '../../../../cluster/spec/node-plan.ts';
import type { EngineName } from '../../../../store/api/store.ts';
import { DATABASES } from '../../../databases/databases.ts';

const DATA = '/data';

/**
 * The file must contain no secret. So a command in it has the text `$CLUSTER_TOKEN` in place of the token, and the shell of the container
 * expands it. The container gets the secrets as variables with the value null, which Compose fills in from its own environment.
 * @param isFirstStart whether the cluster has no data yet
 */
export function renderEngineFile(plan: ClusterPlan, engine: EngineName, isFirstStart: boolean): string {
  const tokenPlaceholder = { CLUSTER_TOKEN: '$CLUSTER_TOKEN' };
  const nodes = plan.nodes.map((node) => ({ ...node, data_dir: DATA, environment: { ...node.environment, ...tokenPlaceholder } }));
  return renderFile({ ...plan, nodes }, (node) => {
    const { directory, environment, ...service } = DATABASES[engine].server.serviceOf(node, nodes, isFirstStart);
    return {
      image: DATABASES[engine].server.image,
      network_mode: 'host',
      volumes: [`${node.id}:${directory}`],
      environment: { CLUSTER_TOKEN: null, APPLICATION_PASSWORD: null, ...environment },
      ...service,
    };
  });
}
