/** Connects a load to the nodes that get its reads (`read_from`), if it does not read at the leader, and checks that they respond. */
import { type Cluster, commandsFor } from '../../../cluster/inspect/cluster-ref.ts';
import { askNodes } from '../../../cluster/inspect/leader-rules.ts';
import { inspectNodes } from '../../../cluster/inspect/node-reports.ts';
import { bringBack, stateName } from '../../../cluster/model/diagnosis.ts';
import { idsOf } from '../../../cluster/spec/selector.ts';
import type { NodeAddress } from '../../../cluster/state/cluster-state.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { formatPlans } from '../../../lib/next-step-text.ts';
import type { Ms } from '../../../lib/units.ts';
import type { LoadClient } from '../../../store/client/load-client.ts';
import { AT_LEADER } from '../../analysis/schemas/sweep-schema.ts';
import type { LoadOptions } from '../../plan/load.ts';
import { type ExperimentPlan, rowsOf } from '../../plan/plan.ts';
import type { Connect } from '../../workload/connect.ts';
import type { ExperimentCluster } from './open-cluster.ts';
import type { StepContext } from './step-context.ts';

const STATUS_TIMEOUT_MS: Ms = 5_000;

function readNodesOf(cluster: ExperimentCluster, { readFrom }: Pick<LoadOptions, 'readFrom'>): NodeAddress[] {
  const ids = readFrom === AT_LEADER ? [] : idsOf(cluster, readFrom);
  return cluster.nodes.filter(({ id }) => ids.includes(id));
}

/** Resolves the selector now, so that a later promotion does not change the nodes. */
export function connectToReadNodes({ cluster, control }: StepContext, load: Pick<LoadOptions, 'readFrom'>): Promise<Connect[]> {
  const connectors = readNodesOf(cluster, load).map(async (node): Promise<Connect> => {
    const toNode = cluster.connector.forReads(node);
    const connect = (): LoadClient => Object.assign(toNode(), { node: node.id });
    // Opening a connection to a paused node would delay the whole load.
    const connectWithoutOpening: Connect = () => Object.assign(connect(), { open: async () => {} });
    return control.faults.isPaused(node.id) ? connectWithoutOpening : connect;
  });
  return Promise.all(connectors);
}

/** Throws `unreachable`. The followers of a running cluster may be down, or have addresses that only their leader reaches. */
export async function requireReadNodes(cluster: ExperimentCluster, plan: ExperimentPlan): Promise<void> {
  const nodes = [...new Set(rowsOf(plan).flatMap(({ load }) => readNodesOf(cluster, load)))];
  const statuses = await askNodes(nodes, { timeoutMs: STATUS_TIMEOUT_MS });
  const silent = nodes.filter(({ id }) => !statuses.some(({ node }) => node === id));
  const [first] = silent;
  if (first === undefined) return;
  const responding = nodes.filter((node) => !silent.includes(node)).map(({ id }) => id);
  const option = `--read-from ${responding.join(',') || AT_LEADER}`;
  // `found` is the state of a cluster that was already running when the run began. A temporary cluster has none.
  const halted = cluster.found === undefined ? null : await describeHalted(cluster.found, silent);
  if (halted !== null) throw new KvctlError('unreachable', `--read-from: ${halted}, or use \`${option}\``);
  const finding = `${first.id} does not respond at ${first.url}`;
  throw new KvctlError('unreachable', `--read-from: ${finding}: name only nodes that this machine reaches, as in \`${option}\``);
}

/** Names those of the nodes that are known to be stopped or paused, and the commands that bring them back; null if there are none. */
async function describeHalted(cluster: Cluster, nodes: readonly NodeAddress[]): Promise<string | null> {
  const inspected = await inspectNodes(cluster);
  const halted = [];
  for (const { id, process } of inspected) {
    const isAmongNodes = nodes.some((node) => node.id === id);
    if (isAmongNodes && (process === 'stopped' || process === 'paused')) halted.push({ id, condition: process });
  }
  if (halted.length === 0) return null;
  const finding = halted.map(({ id, condition }) => `${id} is ${stateName(condition)}`).join(', ');
  return `${finding}: ${formatPlans([bringBack(halted)], commandsFor(cluster))}`;
}
