/** Asks the engines what a command should say about a cluster of a database. */
import { traitsOf } from '../../traits/traits.ts';
import type { Engines, Occasion, Remarks } from '../drivers/engines.ts';
import type { Cluster } from './cluster-ref.ts';

/** There are none for kvctl's own store, and for a cluster that kvctl has not started. */
export async function remarksOn(cluster: Cluster, occasion: Occasion, engines: Engines): Promise<Required<Remarks>> {
  const none = { lines: [], warnings: [], copies: [] };
  if (cluster.target === 'remote' || traitsOf(cluster.spec.store).engine === null) return none;
  return { ...none, ...(await engines.remarks(cluster, occasion)) };
}
