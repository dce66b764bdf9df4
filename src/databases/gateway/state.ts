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
  readonly leadership: Leadership;
  readonly replicas: Replicas;
  readonly tracker: Tracker;
  readonly refills: RefillWatch;
  readonly rewinds: RewindWatch;
  readonly quorums: EarlierQuorums;
  readonly readings: SettingsReadings;
  readonly network: GatewayNetwork;
  readonly hold: Hold;
}
