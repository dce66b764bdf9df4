/**
 * Reports what else slowed a load on this machine: a busy leader, the processor time of other programs, and the CPU limit of a container.
 * In a container with a CPU limit, kvctl reports only the throttling, and not the other programs of the host.
 */

import { cpus } from 'node:os';
import type { ClusterState } from '../../../cluster/state/cluster-state.ts';
import { clusterPaths } from '../../../cluster/state/paths.ts';
import { readState } from '../../../cluster/state/state-file.ts';
import { host } from '../../../io/host/host.ts';
import type { CpuQuota } from '../../../io/host/types.ts';
import { sameProcess } from '../../../io/process.ts';
import type { Ms } from '../../../lib/units.ts';
import type { NodeStatus } from '../../../store/api/api.ts';
import type { Caveat } from '../../analysis/rows/caveats.ts';

export interface MachineTimes {
  readonly atMs: Ms;
  /** Working time of all processors since the start of the machine. */
  readonly busyMs: Ms;
  /** Working time of the load generator, and of each node that answered, or each process of a database. */
  readonly ownMs: ReadonlyMap<string, Ms>;
  /** The CPU limit of the container in which this process and the nodes run; null without one. */
  readonly quota: CpuQuota | null;
}

/** The system counts working time in steps of some ms, so that a shorter period says little. */
const SHORTEST_PERIOD_MS = 500;
/** From this fraction of the time on, waiting for the CPU limit makes latencies unreliable. */
const MAX_THROTTLED_FRACTION = 0.05;
const GENERATOR = 'load generator';

/** `statuses` are those that kvctl's own nodes on this machine have just reported. */
export function readMachineTimes(statuses: readonly NodeStatus[]): MachineTimes {
  return readTimesWith(statuses.map(({ node, loop }) => [node, loop.cpu_user_ms + loop.cpu_system_ms]));
}

/**
 * The same for a database that runs as processes. Its gateway and its servers count as kvctl's own, each with the processes that it has
 * started. Returns null if the system does not tell their times.
 */
export function readMachineTimesOfDatabase(clusterName: string): MachineTimes | null {
  const { gateway, nodes = [] } = readStateIfPossible(clusterName) ?? {};
  if (gateway === undefined) return null;
  const servers = nodes.flatMap(({ pid, start_time: startTime }) =>
    pid === null || startTime === null ? [] : { pid, start_time: startTime },
  );
  const times: [string, Ms][] = [];
  for (const identity of [gateway, ...servers]) {
    const ms = host.processorTimeOfTree(identity.pid);
    // A server that is down has no time. If it has died since the last reading, `othersBusyBetween` detects that.
    if (sameProcess(identity) === null) continue;
    if (ms === null) return null;
    times.push([`${identity.pid}`, ms]);
  }
  return readTimesWith(times);
}

/** A damaged state file must not end the run here. */
function readStateIfPossible(clusterName: string): ClusterState | null {
  try {
    return readState(clusterPaths(clusterName));
  } catch {
    return null;
  }
}

function readTimesWith(ofCluster: readonly (readonly [string, Ms])[]): MachineTimes {
  const { user, system } = process.cpuUsage();
  const busyMs = cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
  const quota = host.cpuQuota();
  return { atMs: performance.now(), busyMs, quota, ownMs: new Map([[GENERATOR, (user + system) / 1000], ...ofCluster]) };
}

/** Returns the fraction of the processors that other programs used; null if that is unknown, as when a node died or started meanwhile. */
export function othersBusyBetween(before: MachineTimes | null, after: MachineTimes | null): number | null {
  if (before === null || after === null || after.quota !== null) return null;
  const periodMs = after.atMs - before.atMs;
  // A process that is new or has restarted gets a negative time.
  const perProcessMs = [...after.ownMs].map(([id, ms]) => ms - (before.ownMs.get(id) ?? Number.POSITIVE_INFINITY));
  const haveProcessesChanged = before.ownMs.size !== after.ownMs.size || perProcessMs.some((ms) => ms < 0);
  if (periodMs < SHORTEST_PERIOD_MS || haveProcessesChanged) return null;
  const kvctlMs = perProcessMs.reduce((sum, ms) => sum + ms, 0);
  const othersMs = after.busyMs - before.busyMs - kvctlMs;
  const capacityMs = periodMs * cpus().length;
  return Math.min(1, Math.max(0, othersMs / capacityMs));
}

/** Returns a caveat if the container often used up its CPU limit, so that all processes in it had to wait. */
export function throttlingBetween(before: MachineTimes | null, after: MachineTimes | null): Caveat[] {
  if (!before?.quota || !after?.quota) return [];
  const periods = after.quota.periods - before.quota.periods;
  const fraction = (after.quota.throttled - before.quota.throttled) / periods;
  // Without a new period, the fraction is NaN, and this is false.
  const wasThrottled = fraction > MAX_THROTTLED_FRACTION;
  if (!wasThrottled) return [];
  return [{ code: 'throttled', processors: Number(after.quota.processors.toPrecision(2)) }];
}

/**
 * Returns the fraction of the time, from 0 to 1, in which the event loop of a node was busy between two status reports. Null if the node
 * was restarted between them.
 */
export function busyBetween(before: { active_ms: number; idle_ms: number }, after: { active_ms: number; idle_ms: number }): number | null {
  const active = after.active_ms - before.active_ms;
  // Without the parentheses, rounding gives a fraction above 1 for a loop that was never idle.
  const total = active + (after.idle_ms - before.idle_ms);
  return total > 0 && active >= 0 ? active / total : null;
}
