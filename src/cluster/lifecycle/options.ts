/** The options that `up`, `down` and `restart` share. */

import type { DriverOptions, NodeStartOptions } from '../drivers/driver.ts';
import type { Engines } from '../drivers/engines.ts';
import type { PortOptions } from '../drivers/ports.ts';
import type { NetworkTable } from '../spec/network-table.ts';
import type { ClusterState } from '../state/cluster-state.ts';

export interface StateOptions extends DriverOptions {
  /** The directory in which kvctl keeps its state. Defaults to stateHome(). */
  readonly home?: string | undefined;
}

export interface LifecycleOptions extends StateOptions {
  readonly engines: Engines;
}

export interface LaunchOptions extends LifecycleOptions, Pick<NodeStartOptions, 'entry'>, Pick<PortOptions, 'firstPort'> {
  /** How long the nodes may take to become ready once they are started, in ms. By default, 30 s from the last progress of a catch-up. */
  readonly waitTimeoutMs?: number | undefined;
  /** Extra environment variables of single nodes, for this start only: later restarts do not have them. Only for clusters of processes. */
  readonly environment?: NodeEnvironments | undefined;
  /** Returns the table of the network with which the processes start, if it is that of an experiment and not the cluster's. */
  readonly network?: () => NetworkTable;
  /** Set only by temporary.ts. */
  readonly owner?: ClusterState['owner'];
  /** True if the quorum of the spec was asked for. Otherwise a cluster that has data keeps the one that its nodes have stored. */
  readonly isQuorumExplicit?: boolean | undefined;
  /** Called with the started followers that a partition separates from the leader, and that the start does not wait for. */
  readonly onCutOff?: ((ids: readonly string[]) => void) | undefined;
  /** True to wait even if too few nodes run to choose a leader, because the caller may start others meanwhile. */
  readonly awaitsLaterStarts?: boolean | undefined;
  /** Called with each warning about the nodes' data. A warning that data may be lost comes before that happens. */
  readonly onLoss?: (warning: string) => void;
}

export type NodeEnvironments = Readonly<Record<string, Readonly<Record<string, string>>>>;

export const DEFAULT_WAIT_MS = 30_000;

/** A healthy node may need this long for a response on a busy machine. */
const MIN_STEP_MS = 5_000;

/**
 * Before a node starts, some steps wait for other nodes, such as the check that one of them can refill it. Returns the timeout of each such
 * step; undefined if each has its default. A very short --wait-timeout only means not to wait for readiness, so it must not fail them.
 */
export function stepTimeoutOf({ waitTimeoutMs }: LaunchOptions): number | undefined {
  return waitTimeoutMs === undefined ? undefined : Math.max(waitTimeoutMs, MIN_STEP_MS);
}
