/** Lines of the stream as a cluster of a leader and five followers would cause them. All times are in ms. */

import type { NodeCondition } from '../../../../src/cluster/model/diagnosis.ts';
import { FIRST_STATE, type PageEvent, type State, step } from '../../../../src/extensions/pages/browser/state.ts';
import type { ClusterLine, ShownCluster, ShownNode, ShownWrite } from '../../../../src/extensions/pages/model/dashboard-protocol.ts';

export const NODES = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6'] as const;
type Node = (typeof NODES)[number];

export function makeNode(id: string, changes: Partial<ShownNode> = {}): ShownNode {
  const delay = { kind: 'uniform', min: 0, max: 1000 } as const;
  return { id, condition: 'running', behind: 0, isEqual: null, delay, loss: 0, candidacy: null, ...changes };
}

type ClusterChanges = Partial<ShownCluster> & { readonly away?: Partial<Record<Node, NodeCondition>> };

export function makeCluster({ away = {}, ...changes }: ClusterChanges = {}): ShownCluster {
  const leader = changes.leader === undefined ? 'n1' : changes.leader;
  const lastLeader = changes.lastLeader ?? leader ?? 'n1';
  // As in the playground, a node that is cut off reaches no other node.
  const cutsOf = (id: Node): Pick<ShownNode, 'cutFrom'> => {
    const cutFrom = NODES.filter((other) => other !== id && [away[id], away[other]].includes('cut off'));
    return cutFrom.length === 0 ? {} : { cutFrom };
  };
  return {
    name: 'default',
    store: 'sqlite',
    isOwn: false,
    hasProcesses: true,
    failoverMs: 0,
    quorumTimeoutMs: 5_000,
    hasSuccessor: false,
    lost: null,
    leader,
    lastLeader,
    epoch: 1,
    isForced: false,
    quorum: 3,
    writesPerSecond: 10,
    stride: 1,
    rate: 10,
    nodes: NODES.map((id) =>
      makeNode(id, { condition: away[id] ?? 'running', ...cutsOf(id), ...(id === lastLeader ? { delay: null } : {}) }),
    ),
    ...changes,
  };
}

export function clusterLine(atMs: number, changes: ClusterChanges | null = {}): ClusterLine {
  return { kind: 'cluster', atMs, cluster: changes === null ? null : makeCluster(changes) };
}

/** A write whose acks come 2 ms after the delays of n2 to n6; it is answered with the ack that its quorum asks for. Null: there is no ack. */
export function makeWrite(seq: number, atMs: number, delays: readonly (number | null)[], quorum = 3): ShownWrite {
  const acks = delays.map((delay) => (delay === null ? null : delay + 2));
  const endedMs = acks.filter((ack) => ack !== null).sort((a, b) => a - b)[quorum - 1] ?? null;
  const followers = delays.map((delay, index) => {
    return [NODES[index + 1], { delayMs: delay ?? 500, sentMs: delay, ackedMs: acks[index] ?? null }] as const;
  });
  const ended = endedMs === null ? null : 'ok';
  return { version: `1.${seq}`, need: quorum, storedMs: 1, atMs, ended, endedMs, followers: Object.fromEntries(followers) };
}

export function writesLine(atMs: number, writes: readonly ShownWrite[]): PageEvent {
  return { kind: 'writes', atMs, writes, refused: [] };
}

export function after(...events: readonly PageEvent[]): State {
  return events.reduce(step, FIRST_STATE);
}
