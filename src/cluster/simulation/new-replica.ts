/**
 * Creates the replication core (`Replica`) of a simulated node at each of its starts, from the cluster's settings and the node's simulated
 * disk.
 */

import type { Distribution } from '../../lib/distribution.ts';
import type { Ms } from '../../lib/units.ts';
import type { LeaderLimits } from '../../store/core/leader.ts';
import type { NodeId, StoredRows } from '../../store/core/message.ts';
import type { LinkSetting } from '../../store/core/network.ts';
import type { HardState, Member, Position } from '../../store/core/record.ts';
import { Replica } from '../../store/core/replica.ts';
import type { Version } from '../../store/core/version.ts';

export interface ReplicaSettings {
  readonly quorum: number;
  readonly seed: number;
  /** The replication delay to each node, in the order of the nodes. */
  readonly delays: readonly Distribution[];
  readonly limits: LeaderLimits;
  readonly failoverMs: Ms;
}

export interface OnDisk {
  /** Identifies the node's data directory. Without a directory, every start has a new incarnation. */
  readonly incarnation: string;
  /** What the node has promised to leaders, which a real node keeps in a file beside its data; null if it has stored none. */
  readonly hard: HardState | null;
  readonly store: { position(): Position; head(): Version };
  /** The number of commits according to a record outside the data. If the data have fewer, the node knows that it has lost some. */
  readonly markedChanges?: number;
}

/** What the environment of one start says, as far as the core reads it. */
export interface ReplicaEnvironment {
  /** WRITE_QUORUM; null if it is not set. */
  readonly quorum: number | null;
  /** NODES; only the node itself if it is not set. */
  readonly members: readonly Member[];
}

/** A link without delay or loss. */
export const INSTANT_LINK: LinkSetting = { delay: { kind: 'constant', value: 0 }, loss: 0, cut: null };

/** One start of a node. */
interface NodeStart {
  readonly id: NodeId;
  /** Counts the node's starts. */
  readonly life: number;
  /** Reads the disk. */
  readonly rows: StoredRows;
  /** What the node is configured with, if it differs from the settings. */
  readonly environment?: ReplicaEnvironment | undefined;
}

/** @param nodes every node of the cluster */
export function newReplica(
  { quorum, seed, delays, limits, failoverMs }: ReplicaSettings,
  nodes: readonly Member[],
  { incarnation, hard, store, markedChanges = 0 }: OnDisk,
  { id: nodeId, life, rows, environment = { quorum, members: nodes } }: NodeStart,
): Replica {
  const network = new Map(nodes.map(({ id }, index) => [id, { ...INSTANT_LINK, delay: delays[index] as Distribution }] as const));
  const config = {
    nodeId,
    incarnation,
    ...environment,
    isInitialLeader: nodeId === 'n1',
    // The id that the cluster gets if this start creates it.
    newLineage: `lineage-${nodeId}-${life}`,
    seed,
    network,
    defaultLink: INSTANT_LINK,
    // A number that differs from one start of the node to the next.
    start: seed + life,
    limits,
    failoverMs,
  };
  return new Replica(config, { hard, position: store.position(), head: store.head(), markedChanges }, rows);
}
