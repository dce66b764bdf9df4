/** The option `--zones` of `kvctl bench`: which nodes fail together, so that the recommended quorum also protects against that. */
import type { ExperimentPlan } from '../../bench/plan/plan.ts';
import { list } from '../../lib/text.ts';
import type { Zones } from '../../lib/zones.ts';
import { usage } from './parsers.ts';

/** The nodes of a plan. The replicas of an existing database also have the names that the server gives them. */
export interface PlacedNode {
  readonly id: string;
  readonly name?: string;
  /** True for a replica that is not measured, which needs no zone. */
  readonly isOptional?: boolean;
}

/** Adds the zones to a plan. Throws `usage` unless each node has exactly one. */
export function withZones<Plan extends ExperimentPlan>(plan: Plan, zones: Zones | undefined, nodes: readonly PlacedNode[]): Plan {
  if (zones === undefined) return plan;
  if (!plan.sweeps.some(({ parameter, values }) => parameter === 'quorum' && values.length > 1))
    throw usage('--zones: expected several quorums to choose from');
  const unknown = Object.keys(zones).find((key) => !nodes.some(({ id, name }) => id === key || name === key));
  const zoneOf = (key: string) => (Object.hasOwn(zones, key) ? zones[key] : undefined);
  const places = nodes.map(({ id, name = id }) => [id, zoneOf(id) ?? zoneOf(name)] as const).filter(([, zone]) => zone !== undefined);
  const missing = nodes.filter(({ id, isOptional }) => !isOptional && !places.some(([placed]) => placed === id)).map(({ id }) => id);
  if (unknown !== undefined) throw usage(`--zones: expected nodes among ${list(nodes.map(({ id }) => id))}, got ${unknown}`);
  if (missing.length > 0)
    throw usage(`--zones: expected a zone for every node, and ${list(missing)} ${missing.length === 1 ? 'has' : 'have'} none`);
  return { ...plan, zones: Object.fromEntries(places) as Zones };
}
