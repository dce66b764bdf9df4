/** Compares the state of a cluster, which records what was started, with the processes that run. */
import type { ProcessIdentity } from '../../io/host/types.ts';
import { findProcesses, isThisMachine, sameProcess } from '../../io/process.ts';
import type { ClusterState, NodeState } from './cluster-state.ts';

/** elsewhere: not found here, but started by another machine, where it may still run, or by another container engine. */
export type ProcessState = 'running' | 'paused' | 'stopped' | 'elsewhere';

/** The end of the error for a cluster that another container engine of this machine runs. It follows `cluster "NAME"`. */
export const ON_OTHER_ENGINE =
  'responds, but this container engine does not list it: use the DOCKER_HOST, the Docker context and the user that started it';

/** A node of the state file, with the state of its process or container. */
export interface ObservedNode {
  readonly node: NodeState;
  readonly state: ProcessState;
  /** The process; null if it does not run on this machine, and for a container. */
  readonly identity: ProcessIdentity | null;
  /** The container; null for a process, and if there is none. */
  readonly container: {
    readonly id: string;
    /** False if the container was taken off its network, where no client can reach it. */
    readonly isConnected: boolean;
    readonly hasFailed: boolean;
    /** Why Docker could not start the container the last time; null if it could. */
    readonly startError: string | null;
    /** The memory limit at which the container was ended: 0 if it has none, and null if it was not ended for lack of memory. */
    readonly exceededMemoryBytes: number | null;
  } | null;
}

/** Looks once, and neither signals nor asks the processes. For containers, see drivers/driver.ts. */
export function observe({ nodes, machine }: ClusterState): ObservedNode[] {
  const found = findProcesses(nodes.map(({ pid }) => pid).filter((pid) => pid !== null));
  const processes = nodes.map(({ pid, start_time }) => {
    const process = pid === null ? undefined : found.get(pid);
    return process?.start_time === start_time ? process : undefined;
  });
  // A laptop's host name may change with the network. If one of the processes is found here, all nodes belong here.
  const isHere = isThisMachine(machine) || processes.some((process) => process !== undefined);
  return nodes.map((node, index) => {
    const process = processes[index];
    if (process === undefined) {
      return { node, state: isHere || node.pid === null ? 'stopped' : 'elsewhere', identity: null, container: null };
    }
    const identity = { pid: process.pid, start_time: process.start_time };
    return { node, state: process.isPaused ? 'paused' : 'running', identity, container: null };
  });
}

/** Returns true if the gateway of a database has ended by itself, or was killed: then none of the nodes is reached, although they run. */
export function lacksGateway({ gateway }: ClusterState): boolean {
  return gateway !== undefined && sameProcess(gateway) === null;
}

/** Returns true for a temporary cluster whose command still runs. */
export function isOwnerAlive({ owner }: ClusterState): boolean {
  return owner !== undefined && sameProcess(owner) !== null;
}

/** Returns true if the node cannot receive a request: it is stopped, paused or off its network. */
export function isAway({ state, container }: ObservedNode): boolean {
  return state !== 'running' || container?.isConnected === false;
}

export function idsIn(observed: readonly ObservedNode[], wanted: ProcessState): string[] {
  return observed.filter(({ state }) => state === wanted).map(({ node }) => node.id);
}
