/** What `PUT` and `DELETE /kv/:key` have in common, on a node and on a gateway: options, responses and errors. */

import { KvctlError } from '../../../lib/errors.ts';
import { entityTag, type Preconditions } from '../../api/conditions.ts';
import type { Operations, QueryOf } from '../../api/operations.ts';
import type { WriteFailure, WriteSuccess } from '../../core/message.ts';
import { formatVersion, type Version } from '../../core/version.ts';

export interface RequestedWrite {
  readonly quorum: number | null;
  readonly timeoutMs: number | null;
  /** See `PutInput`. */
  readonly ifVersion: Version | null;
}

export function requestedWrite(query: QueryOf<Operations['putKey']>, preconditions: Preconditions | null = null): RequestedWrite {
  if (query.if_version !== null && preconditions !== null)
    throw new KvctlError('bad_request', 'if_version cannot be used with If-Match or If-None-Match: omit one of them');
  return { quorum: query.quorum, timeoutMs: query.timeout_ms, ifVersion: query.if_version };
}

/** Returns the headers of the response to an acknowledged write. A deleted key has no entity tag. */
export function writeHeaders({ value }: SentWrite, version: Version, timing: string): Record<string, string> {
  if (value === null) return { 'server-timing': timing };
  return { 'server-timing': timing, etag: entityTag(formatVersion(version)) };
}

/**
 * If the quorum was not met, the detail repeats the message, because the
 * API of lab 2 has it there, and kvctl's own API must contain that one.
 */
export function writeError(failure: WriteFailure): KvctlError {
  const { code, message, detail } = failure;
  return new KvctlError(code, failure, code === 'quorum_not_met' ? { message, ...detail } : detail);
}

/** A write as its client sent it. */
interface SentWrite {
  readonly key: string;
  /** JSON text; null for a delete. */
  readonly value: string | null;
}

export type AcceptedWrite = Pick<WriteSuccess, 'version' | 'acks' | 'quorum' | 'clusterQuorum' | 'existed'>;

/** Returns the body of the response to an acknowledged write. It is assembled as text, because the value is JSON text already. */
export function writeResponse(node: string, { key, value }: SentWrite, result: AcceptedWrite): string {
  const what = value === null ? `"existed":${result.existed}` : `"value":${value}`;
  const item = `"key":${JSON.stringify(key)},${what},"version":"${formatVersion(result.version)}"`;
  const quorum = `"follower_acks":${result.acks},"required":${result.quorum},"quorum_met":true`;
  return `{${item},${quorum},"node":"${node}"${riskMember(result)}}`;
}

/**
 * A write is at risk if it has asked for a lower quorum than the cluster's, or if a lower quorum was forced and no majority has stored it
 * yet. In the second case, `clusterQuorum` is the earlier quorum, on which the next leader may still rely.
 */
function riskMember({ quorum, clusterQuorum }: AcceptedWrite): string {
  if (quorum >= clusterQuorum) return '';
  const asked = quorum === 0 ? 'no follower' : `only ${quorum} follower${quorum === 1 ? '' : 's'}`;
  return `,"risk":"this write may be lost in a failover: it waited for ${asked}, and a failover is safe only for writes that waited for ${clusterQuorum}"`;
}

/** Returns the header Server-Timing, with times in ms since the leader accepted the write. */
export function serverTiming({ storeMs, quorumMs, floorMs }: WriteSuccess): string {
  return `store;dur=${storeMs.toFixed(3)}, quorum;dur=${quorumMs.toFixed(3)}, floor;dur=${floorMs.toFixed(3)}`;
}
