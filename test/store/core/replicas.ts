/** Replicas for tests that look at one message or one effect. Whole situations are in testdata. */

import { INSTANT_LINK } from '../../../src/cluster/simulation/new-replica.ts';
import { LIMITS } from '../../../src/cluster/simulation/stepped-cluster.ts';
import type { Effect, Host, NodePosition, PeerRequest, ReplicateRequest } from '../../../src/store/core/message.ts';
import { EMPTY_POSITION, type HardState, type Position } from '../../../src/store/core/record.ts';
import { Replica } from '../../../src/store/core/replica.ts';
import { ZERO } from '../../../src/store/core/version.ts';
import { MemoryStore } from '../../../src/store/node/store/memory.ts';
import { sha256 } from '../../../src/store/node/store/sha256.ts';
import { ScriptCluster } from '../../support/script-cluster.ts';
import { replicateRequest } from '../api/replicate-request.ts';

export const MEMBERS = ['n1', 'n2', 'n3'].map((id) => ({ id, url: `http://${id}` }));
/** What n2 has promised to n1. */
export const PROMISE: HardState = {
  lineage: 'ours',
  nodeId: 'n2',
  incarnation: 'n2-now',
  members: MEMBERS,
  promisedEpoch: 1,
  promisedTo: 'n1',
  blank: false,
};

interface Start {
  readonly isInitialLeader?: boolean;
  /** True for a node that was told no name. */
  readonly isUnnamed?: boolean;
  readonly hard?: HardState | null;
  readonly position?: Position;
}

/** Returns n2 in its first start, by default without any data on its disk. */
export function startN2({ isInitialLeader = false, isUnnamed = false, hard = null, position = EMPTY_POSITION }: Start = {}): Replica {
  const nodeId = isUnnamed ? 'unnamed' : 'n2';
  const config = {
    nodeId,
    isUnnamed,
    incarnation: 'n2-now',
    members: isUnnamed ? [{ id: nodeId, url: 'http://n2' }] : MEMBERS,
    isInitialLeader,
    newLineage: 'x',
    quorum: 1,
    seed: 1,
    network: new Map(),
    defaultLink: INSTANT_LINK,
    start: 1,
    limits: LIMITS,
  };
  return new Replica(config, { hard, position, head: position.watermark }, new MemoryStore(sha256));
}

/** Passes the request to the node, followed by a turn. */
export function take(node: Replica, id: number, message: PeerRequest): Effect[] {
  return [...node.step(0, { t: 'request', id, message }), ...node.step(0, { t: 'turn' })];
}

/** Returns what n1 sends in epoch 1 when it has nothing new, to a node that it does not know yet. */
export function heartbeat(changes: Partial<ReplicateRequest> = {}): ReplicateRequest {
  return replicateRequest({ lineage: 'ours', incarnation: null, start: null, members: MEMBERS, ...changes });
}

/** Returns where a node stands that has promised epoch 1 to n1. */
export function positionOf(node: string, changes: Partial<NodePosition> = {}): NodePosition {
  return {
    t: 'position',
    node,
    incarnation: `${node}-now`,
    start: 1,
    lineage: 'ours',
    isBlank: false,
    promisedEpoch: 1,
    promisedTo: 'n1',
    watermark: ZERO,
    quorum: null,
    kMin: 1,
    ledEpoch: 0,
    hasCaughtUp: false,
    changes: 0,
    peers: new Map(),
    ...changes,
  };
}

/** Returns the surroundings of a part of a replica, in which nothing happens but the given changes. */
export function idleHost(changes: Partial<Host> = {}): Host {
  return {
    now: () => 0,
    emit: () => {},
    nextId: () => 0,
    isStoreFree: () => true,
    persist: () => {},
    saveHard: () => {},
    scan: () => ({ since: ZERO, coversTo: ZERO, head: ZERO, rows: [] }),
    get: () => null,
    send: () => 0,
    jitter: () => 1,
    ...changes,
  };
}

/** Returns a leader, n1, and two followers, which have opened the first epoch. */
export function bornCluster(quorum: number, watch?: ScriptCluster['watchers'][number]): ScriptCluster {
  const cluster = new ScriptCluster({ followers: 2, quorum, delays: { all: null, perNode: new Map() }, seed: 1 });
  if (watch !== undefined) cluster.watchers.push(watch);
  for (const node of cluster.nodes) cluster.drive(node);
  cluster.settle();
  return cluster;
}

export const PROMOTION = { t: 'promote', isDryRun: false, isForced: false, gathers: true, quorum: null, timeoutMs: 1_000 } as const;
export const WRITE = { t: 'put', key: 'a', value: '1', quorum: null, timeoutMs: null, timestampMs: 0 } as const;
