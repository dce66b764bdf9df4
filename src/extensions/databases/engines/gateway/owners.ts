/** Tells whether the ports of a database that kvctl started still belong to it. While a node is down, any program may take them. */

import { readFileSync } from 'node:fs';
import { host } from '../../../../io/host/host.ts';
import { findProcess } from '../../../../io/process.ts';

export type OwnsPort = (node: number, port: number) => boolean;

/**
 * Returns a check of a node's port. The check fails if the listener is not the process that the state file records for the node.
 * It always passes for a container, which has no recorded process, and outside of Linux, where it would take longer than connecting.
 */
export function ownersIn(stateFile: string): OwnsPort {
  return (node, port) => {
    const pid = pidIn(stateFile, node);
    return pid === null || host.mayListen(pid, port);
  };
}

export interface ServerProcesses {
  /** Null for a container. */
  pidOf(node: number): number | null;
  /** False also for a paused process, and for a container. */
  isRunning(node: number): boolean;
}

export function processesIn(stateFile: string): ServerProcesses {
  return {
    pidOf: (node) => pidIn(stateFile, node),
    isRunning: (node) => {
      const pid = pidIn(stateFile, node);
      return pid !== null && findProcess(pid)?.isPaused === false;
    },
  };
}

/** Returns the process of a node; null for a container, and if the file cannot be read. */
function pidIn(stateFile: string, node: number): number | null {
  try {
    const state = JSON.parse(readFileSync(stateFile, 'utf8')) as { nodes: { pid: number | null }[] };
    return state.nodes[node]?.pid ?? null;
  } catch {
    return null;
  }
}
