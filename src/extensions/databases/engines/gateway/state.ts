/** The owners of the gateway's state. None of them waits, or calls a server. */

import type { Hold } from './hold.ts';
import type { Leadership } from './leadership.ts';
import type { GatewayNetwork } from './network.ts';
import type { EarlierQuorums } from './quorum.ts';
import type { SettingsReadings } from './readings.ts';
import type { RefillWatch } from './refill-watch.ts';
import type { Replicas } from './replicas.ts';
import type { RewindWatch } from './rewind-watch.ts';
import type { Tracker } from './tracker.ts';

export interface GatewayState {
  /** Which node is the primary, whether it takes writes, and with which quorum. */
  readonly leadership: Leadership;
  /** How the log of each replica relates to that of the primary, and whether the replica receives it. */
  readonly replicas: Replicas;
  /** The last known positions of the nodes in the log, from which the lag is computed. */
  readonly tracker: Tracker;
  /** Which replicas have caught up since their last start, and so have all writes that they have acknowledged. */
  readonly refills: RefillWatch;
  /** Whether the position of the running primary has gone backwards. */
  readonly rewinds: RewindWatch;
  /** The lower quorums of the past, as long as some node may lack their writes. */
  readonly quorums: EarlierQuorums;
  /** The settings that were last read from each server. */
  readonly readings: SettingsReadings;
  /** The simulated delays, losses and partitions. */
  readonly network: GatewayNetwork;
  /** Whether the replicas apply the log only on request (`kvctl exec --hold`). */
  readonly hold: Hold;
}
