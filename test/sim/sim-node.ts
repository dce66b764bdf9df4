/** One node of a simulated cluster, and what those who watch may see of all of them. */

import type { ReplicaEnvironment } from '../../src/cluster/simulation/new-replica.ts';
import type { Ms } from '../../src/lib/units.ts';
import type { Drive } from '../../src/store/core/drive.ts';
import type { NodeId } from '../../src/store/core/message.ts';
import type { Replica } from '../../src/store/core/replica.ts';
import type { Disk } from './disk.ts';
import type { World } from './world.ts';

export interface SimNode {
  readonly id: NodeId;
  readonly index: number;
  readonly disk: Disk;
  /** Of a node that is down: the last one. */
  replica: Replica;
  drive: Drive;
  /** Of its last start. */
  environment: ReplicaEnvironment;
  /** Counts starts. */
  life: number;
  isRunning: boolean;
  /** Its monotonic clock begins here. */
  startedAt: Ms;
  frozenUntil: Ms;
  wakeAt: Ms;
  isTurnDue: boolean;
}

export interface ClusterView {
  readonly now: Ms;
  readonly world: World;
  readonly nodes: readonly SimNode[];
  /** Leads the highest epoch that is open or, if none is, tries to lead the highest; null: there is none. */
  readonly leader: SimNode | null;
  node(id: NodeId): SimNode;
}
