/**
 * Warns if a database that kvctl starts will refuse connections. Each client of a load has its own connection to the database. The gateway
 * needs some too, and with some databases so does each replica.
 */

import { MEASURED_STORES, type MeasuredStore } from '../../store/api/store.ts';
import { traitsOf } from '../../traits/traits.ts';
import { connectionsOf } from './load.ts';
import { type ExperimentPlan, followerCount, type MeasureStep, rowsOf } from './plan.ts';

/** The gateway keeps one connection for its checks, and at least one for requests. */
const GATEWAY_CONNECTIONS = 2;

/** Returns a warning for each database whose limit a load exceeds. */
export function connectionLimitWarnings(plan: ExperimentPlan): string[] {
  const warnings: string[] = [];
  for (const [store, rows] of Map.groupBy(rowsOf(plan), (row) => storeOfRow(plan, row))) {
    if (store === undefined) continue;
    const { title, maxConnections, countsReplicaConnections } = traitsOf(store);
    if (maxConnections === null) continue;
    // `modelMs` is the predicted latency of a write. At a fixed rate, slower writes need more connections.
    const clients = Math.max(...rows.map(({ load, modelMs }) => connectionsOf(load, modelMs ?? 0)));
    const replicas = countsReplicaConnections ? Math.max(...rows.map((row) => followersOfRow(plan, row))) : 0;
    if (clients + GATEWAY_CONNECTIONS + replicas <= maxConnections) continue;
    const reserved = `the gateway needs ${GATEWAY_CONNECTIONS}${replicas === 0 ? '' : `, and replication ${replicas}`}`;
    const limit = `kvctl starts ${title} with a limit of ${maxConnections}, of which ${reserved}`;
    warnings.push(`a load needs ${clients} connections, but ${limit}: further clients fail with overloaded`);
  }
  return warnings;
}

function followersOfRow({ sweeps, testbed }: ExperimentPlan, { sweep, value }: MeasureStep): number {
  if (sweep !== null && sweeps[sweep]?.parameter === 'followers') return Number(value);
  return testbed.kind === 'temporary' || testbed.kind === 'running' ? followerCount(testbed) : 0;
}

function storeOfRow({ sweeps }: ExperimentPlan, { sweep, value }: MeasureStep): MeasuredStore | undefined {
  const planned = sweep === null ? undefined : sweeps[sweep];
  return planned?.parameter === 'store' ? MEASURED_STORES.find((store) => store === value) : planned?.store;
}
