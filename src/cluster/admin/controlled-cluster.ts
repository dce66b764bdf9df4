/** A running cluster whose settings and faults an experiment controls. */
import type { Ms } from '../../lib/units.ts';
import type { StoreName } from '../../store/api/store.ts';
import type { Access } from '../../store/client/handshake-agent.ts';
import type { Engines } from '../drivers/engines.ts';
import type { NodeAddress } from '../state/cluster-state.ts';
import type { SettingsLease } from './settings-lease.ts';

export interface ControlledCluster {
  readonly name: string;
  readonly access: Access;
  readonly store: StoreName;
  readonly engines: Engines;
  readonly nodes: readonly NodeAddress[];
  /** The last known leader. `LeaderTracker` updates it. */
  leader: NodeAddress;
  /** Present for a cluster that was running before, whose settings belong to its user. */
  readonly lease?: SettingsLease;
  /** True for a cluster elsewhere, some of whose nodes may be unreachable from here. */
  readonly isRemote?: boolean | undefined;
  /** The program that a restarted node runs, if it is not kvctl's node. */
  readonly entry?: string | undefined;
  /** How long after a commit the followers of a database apply it, at the earliest; by default at once. */
  readonly replayDelayMs?: Ms;
  /** How long restarted nodes may take to become ready. */
  readonly waitTimeoutMs?: Ms | undefined;
}

/** Timeout of an admin call. It is short, so that a paused leader does not delay the faults that are planned meanwhile. */
export const ADMIN_TIMEOUT_MS: Ms = 4_000;
