/** What the parts of the gateway share. */

import type { Time } from '../../../../io/wait.ts';
import type { LossAndCuts } from '../../../../lib/network-variables.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { EngineName } from '../../../../store/api/store.ts';
import type { Settings } from '../../../../traits/database-settings.ts';
import type { Engine } from '../engine.ts';
import type { Link } from './link.ts';
import type { ServerProcesses } from './owners.ts';
import type { PromotionSnapshots } from './promotion-snapshots.ts';
import type { Reconciler } from './reconciler.ts';
import type { Records } from './records.ts';
import type { Servers } from './servers.ts';
import type { GatewayState } from './state.ts';

export interface GatewayNode {
  readonly id: string;
  readonly url: string;
}

export interface GatewayConfig {
  readonly engine: EngineName;
  /** All nodes of the cluster, n1 first. */
  readonly members: readonly GatewayNode[];
  /** Identifies the cluster, and stays the same when the gateway is started again. */
  readonly lineage: string;
  readonly quorumTimeoutMs: Ms;
  /** The write quorum at the start. A quorum that the gateway has stored takes precedence. */
  readonly quorum: number;
  /** The delays at the start, written as for the option `--delay`. */
  readonly delay: string;
  /** The losses and cuts at the start. By default, there are none. */
  readonly lossAndCuts?: LossAndCuts;
  readonly seed: number;
  /** The settings that the user has given to the database. By default, there are none. */
  readonly settings?: Settings;
}

/** All that the gateway uses of its machine. The simulation (test/extensions/databases/sim) has a model of each part. */
export interface GatewayHost {
  readonly engine: Engine;
  /** The proxies through which the replicas receive the log, by node. The primary's link is not in use. */
  readonly links: readonly Link[];
  readonly time: Time;
  /** The files in which the gateway keeps what must outlive it. */
  readonly records: Records;
  readonly processes: ServerProcesses;
  readonly log: Record<'info' | 'warn', (fields: object, message: string) => void>;
  /** Ends the gateway's process at once. */
  readonly halt: (error: Error) => never;
}

export interface GatewayContext extends GatewayState, Omit<GatewayHost, 'records' | 'halt'> {
  readonly config: GatewayConfig;
  /** Observes the servers of the database. */
  readonly servers: Servers;
  /** Gives the servers and the links the roles and settings that the gateway's state asks for. */
  readonly reconciler: Reconciler;
  /** Records what each promoted node has before its first write. */
  readonly snapshots: PromotionSnapshots;
}
