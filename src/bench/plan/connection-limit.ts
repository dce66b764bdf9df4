/** Predicts that a database of kvctl will refuse connections, because each client of a load has its own. */
import { traitsOf } from '../../databases/traits.ts';
import { MEASURED_STORES, type MeasuredStore } from '../../store/api/store.ts';
import { connectionsOf } from './load.ts';
import { type ExperimentPlan, type MeasureStep, rowsOf } from './plan.ts';

/** The gateway keeps one connection for its checks, and at least one for requests. */
const GATEWAY_CONNECTIONS = 2;

/** Returns a warning for each database whose limit a load exceeds. */
export function connectionLimitWarnings(plan: ExperimentPlan): string[] {
  return [...Map.groupBy(rowsOf(plan), (row) => storeOfRow(plan, row))].flatMap(([store, rows]) => {
    if (store === undefined) return [];
    const { title, maxConnections } = traitsOf(store);
    const needed = Math.max(...rows.map(({ load, modelMs }) => connectionsOf(load, modelMs ?? 0)));
    if (maxConnections === null || needed + GATEWAY_CONNECTIONS <= maxConnections) return [];
    const limit = `kvctl starts ${title} with a limit of ${maxConnections}, of which the gateway needs ${GATEWAY_CONNECTIONS}`;
    return [`a load needs ${needed} connections, but ${limit}: further clients fail with overloaded`];
  });
}

function storeOfRow({ sweeps }: ExperimentPlan, { sweep, value }: MeasureStep): MeasuredStore | undefined {
  const planned = sweep === null ? undefined : sweeps[sweep];
  return planned?.parameter === 'store' ? MEASURED_STORES.find((store) => store === value) : planned?.store;
}
