/** A stranger on the network: the leader of a cluster of another lineage, which was given our addresses by mistake. */
import type { ReplicateRequest } from '../../src/store/core/message.ts';
import { replicateRequest } from '../store/api/replicate-request.ts';
import type { SimNode } from './sim-node.ts';

/** What it would say to the node: a probe, or a record. */
export function intruderTo(node: SimNode, x: number): ReplicateRequest {
  const version = { epoch: 1, seq: 1 };
  const isProbe = x < 0.5;
  return replicateRequest({
    lineage: 'another',
    epoch: 1 + Math.floor(x * 9),
    incarnation: isProbe ? null : node.disk.incarnation,
    start: null,
    members: ['n1', node.id].map((id) => ({ id, url: `http://${id}` })),
    head: version,
    committedThrough: version,
    quorum: { quorum: 0, setAt: version },
    kMin: 0,
    records: isProbe ? [] : [{ key: 'k0', value: '"another"', version, quorum: 0, timestampMs: 0 }],
  });
}
