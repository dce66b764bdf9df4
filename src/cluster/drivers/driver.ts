/**
 * The interface between the commands that start and stop a cluster, and the place where its nodes run. select-driver.ts chooses a driver:
 * - process/driver.ts: kvctl's own nodes as processes of this machine
 * - compose/driver.ts: kvctl's own nodes in containers
 * - for a database, one of the engines (engines.ts), which builds on one of these two
 *
 * HTTP requests to the nodes are not part of the interface, because they are the same everywhere.
 *
 * Invariant: a driver touches only what belongs to the cluster whose state it is given. Callers that change something hold the cluster's
 * lock. Every method may throw KvctlError.
 */

import type { ProcessIdentity } from '../../io/host/types.ts';
import type { ClusterPlan, NodePlan } from '../spec/node-plan.ts';
import type { ClusterSpec } from '../spec/spec.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import type { ObservedNode } from '../state/observe.ts';
import type { ClusterPaths } from '../state/paths.ts';
import type { LogLine } from './log-lines.ts';

export interface DriverOptions {
  readonly signal?: AbortSignal | undefined;
  /** Receives progress messages, one sentence each. */
  readonly onStep?: ((text: string) => void) | undefined;
}

export interface NodeStartOptions extends DriverOptions {
  readonly state: ClusterState;
  readonly paths: ClusterPaths;
  /** The nodes to start. None of them runs, and their ports are free. */
  readonly nodes: readonly NodePlan[];
  /** The program that each node runs. Defaults to the node of this package. Only for clusters of processes. */
  readonly entry?: string | undefined;
  /** How long the members of etcd may take to add a node again that has lost its data, in ms. By default, the driver decides. */
  readonly timeoutMs?: number | undefined;
  /** Called with each process before it does anything. If this throws, the process ends. */
  readonly onStarted: (id: string, identity: ProcessIdentity) => void;
}

export interface NodeRestart {
  readonly state: ClusterState;
  readonly paths: ClusterPaths;
  readonly nodes: readonly ObservedNode[];
  /** True if the data of the nodes are deleted next. */
  readonly isPurged: boolean;
  /** How long a question to other nodes may take, in ms. By default, the driver decides. */
  readonly timeoutMs: number | undefined;
  readonly onLoss: ((warning: string) => void) | undefined;
}

export interface StartedNode {
  readonly id: string;
  /** Returns how the node ended, or null while it runs. A node that ended by itself has failed, because kvctl did not stop it. */
  exit(): Promise<NodeExit | null>;
}

export interface NodeExit {
  readonly exitCode: number | null;
  readonly signal: string | null;
}

/** The log lines that the nodes have written, and a way to receive those that they write from now on. */
export interface LogView {
  /** The last lines of each node, oldest first, in the order of the nodes. */
  readonly tails: readonly (readonly LogLine[])[];
  /** Passes on the lines written after the tails, as whole lines, until aborted. */
  follow(onLines: (lines: LogLine[]) => void, signal: AbortSignal): Promise<void>;
}

/** A position in the logs of a cluster. Docker dates each line, and a file has only its size. */
export interface LogPosition {
  /** In ms since 1970. */
  readonly atMs: number;
  /** In bytes, by node. */
  readonly sizes: ReadonlyMap<string, number>;
}

export interface Driver {
  /** Does what takes long and must happen before any node starts: finds Docker, builds or downloads the image. Touches no cluster. */
  prepare(spec: ClusterSpec, options: DriverOptions): Promise<void>;

  /**
   * Compares the state file with what is running. It looks once, and sends no signal. It asks the nodes only if Docker lists none of their
   * containers, because another container engine may run them.
   */
  observe(state: ClusterState): Promise<ObservedNode[]>;

  /** Returns true if there is data that the next start would continue with. */
  hasData(state: ClusterState, paths: ClusterPaths): Promise<boolean>;

  /** Returns the ports that must be free before these nodes start. By default, those are the ports of their URLs. */
  portsToStart?(state: ClusterState, nodes: readonly NodePlan[]): number[];

  /** Starts the nodes. Returns when they are started, which is before they are ready. */
  start(options: NodeStartOptions): Promise<readonly StartedNode[]>;

  /**
   * Sends SIGTERM to all nodes, paused ones too, and SIGKILL to those that are still there after `graceMs`. Returns when all are gone.
   * The driver of a database may send other signals first, and may shorten the grace period.
   * @param isPurged true if their data are deleted next, so that they need no clean shutdown
   */
  stop(living: readonly ObservedNode[], graceMs: number, isPurged?: boolean): Promise<void>;

  /** Sends the signal and returns when all nodes are gone. Throws `node_failed` for a node that survives it. */
  kill(living: readonly ObservedNode[], signal: NodeJS.Signals): Promise<void>;

  /** Pauses or resumes the nodes. Returns when all are paused, or run again. */
  setPaused(living: readonly ObservedNode[], isPaused: boolean): Promise<void>;

  /** Takes the nodes off their network or puts them back. Off the network, a node reaches no other node, and clients cannot reach it. */
  setConnected(state: ClusterState, nodes: readonly ObservedNode[], isConnected: boolean): Promise<void>;

  /** Stores the table of the network for nodes that another program may start again, as `docker restart` does. */
  storeNetwork?(state: ClusterState, paths: ClusterPaths, observed: readonly ObservedNode[]): Promise<void>;

  /** Returns a likely reason outside the nodes why they are not ready, with what to do; null if there is none. */
  explainNotReady?(state: ClusterState): Promise<string | null>;

  /** Throws if `start` would refuse the cluster. A restart calls it before it stops a node. */
  requireStartable?(state: ClusterState, paths: ClusterPaths): void;

  /**
   * Throws `node_failed` if no other node could send these nodes their data after `removeData`. Without this method, the protocol
   * of the nodes decides.
   * @param timeoutMs how long the check of the primary's log may take, for a database that refills a replica from that log
   */
  requireRefill?(state: ClusterState, paths: ClusterPaths, ids: readonly string[], timeoutMs?: number): Promise<void>;

  /** Stops the nodes of a restart with `stop`, and does what their data need before and after that. Without this method, they need nothing. */
  stopForRestart?(restart: NodeRestart, stop: () => Promise<unknown>): Promise<void>;

  /** Completes a start of nodes that had data, whether they have become ready or not. It reports a failure to `onLoss`. */
  afterStart?(state: ClusterState, paths: ClusterPaths, onLoss?: (warning: string) => void): Promise<void>;

  /**
   * Prepares the data of a copied cluster, so that its nodes can start at the ports of the plan. The original stays as it is.
   *
   * @param original the state with the ports and the Docker volumes of the original
   */
  adopt(plan: ClusterPlan, original: ClusterState): Promise<void>;

  /** Prepares the data of a stopped cluster, so that its nodes can start at the ports of the plan. It can be repeated. */
  move(plan: ClusterPlan, before: ClusterState): Promise<void>;

  /**
   * Returns which of these stopped nodes refuse to start because their data were changed on disk. Nodes whose data cannot be read
   * are left out, because they have nothing to accept. Drivers without this method cannot tell.
   */
  changedData?(state: ClusterState, ids: readonly string[]): Promise<readonly string[]>;

  /** Lets a node that does not run start with the data that are left. Returns the keys that are known to be damaged. */
  acceptData?(state: ClusterState, id: string): Promise<readonly string[]>;

  /** Removes the data of nodes that do not run, so that they start again empty. */
  removeData(state: ClusterState, ids: readonly string[]): Promise<void>;

  /** Removes everything but the files in the cluster's directory and, unless `purge` is set, the data. No node runs any more. */
  release(state: ClusterState, paths: ClusterPaths, purge: boolean): Promise<void>;

  /** Returns the last `count` lines of each node's log, and with `since` only those after that position. */
  logs(state: ClusterState, ids: readonly string[], count: number, since?: LogPosition): Promise<LogView>;
}
