/** The nodes that get the reads of a load, if it does not read at the leader. */

import { askNodes } from '../../../cluster/inspect/leader-rules.ts';
import { idsOf } from '../../../cluster/spec/selector.ts';
import type { NodeAddress } from '../../../cluster/state/cluster-state.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import { AT_LEADER } from '../../analysis/sweep-schema.ts';
import type { LoadOptions } from '../../plan/load.ts';
import { type ExperimentPlan, rowsOf } from '../../plan/plan.ts';
import { type Connect, readConnectorOf } from '../../workload/connect.ts';
import type { ExperimentCluster } from './open-cluster.ts';
import type { StepContext } from './step-context.ts';

const STATUS_TIMEOUT_MS: Ms = 5_000;

function readNodesOf(cluster: ExperimentCluster, { readFrom }: LoadOptions): NodeAddress[] {
  const ids = readFrom === AT_LEADER ? [] : idsOf(cluster, readFrom);
  return cluster.nodes.filter(({ id }) => ids.includes(id));
}

/** Resolves the selector now, so that a later promotion does not change the nodes. */
export function connectToReadNodes({ cluster, control }: StepContext, load: LoadOptions): Promise<Connect[]> {
  const connectors = readNodesOf(cluster, load).map(async (node): Promise<Connect> => {
    const connect = await readConnectorOf(cluster, node);
    // Opening a connection to a paused node would delay the whole load.
    return control.faults.isPaused(node.id) ? () => Object.assign(connect(), { open: async () => {} }) : connect;
  });
  return Promise.all(connectors);
}

/** Throws `unreachable`. The followers of a running cluster may be down, or have addresses that only their leader reaches. */
export async function requireReadNodes(cluster: ExperimentCluster, plan: ExperimentPlan): Promise<void> {
  const nodes = [...new Set(rowsOf(plan).flatMap(({ load }) => readNodesOf(cluster, load)))];
  const statuses = await askNodes(nodes, { timeoutMs: STATUS_TIMEOUT_MS });
  const silent = nodes.find(({ id }) => !statuses.some(({ node }) => node === id));
  if (silent === undefined) return;
  throw new KvctlError(
    'unreachable',
    `--read-from: ${silent.id} does not respond at ${silent.url}: name only nodes that this machine reaches`,
  );
}
