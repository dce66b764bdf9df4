/**
 * Records the conditions of a row (../conditions.ts) as texts, from its workload, its cluster and its faults. Reports compare these texts,
 * so equal conditions must get equal texts, whatever their source is.
 */
import { type Action, describeAction, type EventKind, TRAITS } from '../../../cluster/model/action.ts';
import { describeFaults, lossInForce, type SettingsInForce } from '../../../cluster/model/settings-in-force.ts';
import { formatDelaysByNode, recordedDelays } from '../../../lib/delay-plan.ts';
import { formatDistribution } from '../../../lib/distribution.ts';
import { compareNodeIds } from '../../../lib/node-order.ts';
import { list } from '../../../lib/text.ts';
import { describeStore } from '../../../store/api/store.ts';
import { CHANGING, type Conditions } from '../conditions.ts';
import type { BenchCluster, RunEvent, Workload } from '../schemas/result-schema.ts';
import { downNodes, faultsAt } from '../timeline.ts';

export function workloadConditions(workload: Workload): Conditions {
  const { executor, loop, duration_ms: durationMs } = workload;
  const writes = workload.writes?.toString() ?? null;
  const isPerClient = executor === 'per-vu-iterations';
  // The executor is the kind of load, by its name in k6. A `ramping` one changes its rate or its concurrency in stages.
  const pace = executor.startsWith('ramping') ? CHANGING : `${workload.rate ?? workload.concurrency}`;
  return {
    writes: isPerClient ? null : writes,
    writes_per_client: isPerClient ? writes : null,
    duration_s: durationMs === null ? null : `${durationMs / 1000}`,
    concurrency: loop === 'closed' ? pace : null,
    rate: loop === 'open' ? pace : null,
    keys: `${workload.keys}`,
    value_bytes: `${workload.value_bytes}`,
    read_share: `${workload.read_share}`,
    read_from: workload.read_from,
    warmup: `${workload.warmup}`,
  };
}

export function actionsCondition(during: readonly { readonly atMs: number; readonly action: Action }[]): string | null {
  return during.map(({ atMs, action }) => `${describeAction(action)} at ${atMs / 1000} s`).join('; ') || null;
}

export type DescribedCluster = Pick<BenchCluster, 'followers' | 'delay' | 'fsync' | 'engine'> & { readonly store: string };

/** The store of a user's program is unknown. A real database is named with its version. */
export function clusterConditions(cluster: DescribedCluster): Conditions {
  const network = networkConditions(cluster);
  // `lab` stands for the user's own program.
  if (cluster.store === 'lab') return network;
  return { ...network, store: cluster.engine?.version ?? describeStore(cluster), program: 'kvctl' };
}

export function networkConditions({ followers, delay }: Pick<BenchCluster, 'followers' | 'delay'>): Conditions {
  return { followers: `${followers}`, delay: delayCondition(delay) };
}

/** Results name the delay of each follower unless all are equal. This returns the usual delay, and then the exceptions. */
export function delayCondition(recorded: string): string {
  const { all, perNode } = recordedDelays(recorded);
  if (all !== null || perNode.size === 0) return recorded;
  const delays = new Map([...perNode].map(([id, delay]) => [id, formatDistribution(delay)]));
  const hasUsualDelay = new Set(delays.values()).size < delays.size;
  return hasUsualDelay ? formatDelaysByNode(delays) : recorded;
}

/** Returns the faults that the run had injected, and not undone, at this time. */
export function injectedFaults(events: readonly RunEvent[], atMs: number): Conditions {
  const faults = faultsAt(events, atMs);
  // `isSilent` marks the faults that stop a node, such as a kill or a pause. They are listed under `down` instead.
  const others = faults.filter(({ kind }) => !TRAITS[kind as EventKind]?.isSilent).map(({ text }) => text);
  return { down: downCondition(downNodes(faults)), faults: [...new Set(others)].join(', ') || null };
}

export function downCondition(nodes: readonly string[]): string | null {
  return nodes.length === 0 ? null : list(nodes.toSorted(compareNodeIds));
}

/** Returns the conditions that a running cluster had before the run. */
export function foundConditions(settings: SettingsInForce): Conditions {
  return {
    down: downCondition(settings.down),
    faults: describeFaults(settings).join(', ') || null,
    loss: lossInForce(settings.links),
    settings: settingsCondition(settings.changed),
  };
}

/** The failover is a condition of its own, and `FAULT_INJECTION` only permits faults. */
export function settingsCondition(changed: Readonly<Record<string, string>>): string | null {
  const names = Object.keys(changed).filter((name) => name !== 'FAILOVER_MS' && name !== 'FAULT_INJECTION');
  const assignments = names.sort().map((name) => `${name}=${changed[name]}`);
  return assignments.join(', ') || null;
}
