/** What `PUT` and `DELETE /kv/:key` have in common, on a node and on a gateway: options, responses and errors. */

import { KvctlError } from '../../../lib/errors.ts';
import { NO_VERSION } from '../../api/key.ts';
import { integerParameter, parseQuery } from '../../api/query.ts';
import type { WriteFailure, WriteSuccess } from '../../core/message.ts';
import { formatVersion, parseVersion, type Version, ZERO } from '../../core/version.ts';

export const MAX_TIMEOUT_MS = 600_000;

export interface RequestedWrite {
  readonly quorum: number | null;
  readonly timeoutMs: number | null;
  /** See `PutInput`. */
  readonly ifVersion: Version | null;
}

const NO_OPTIONS: RequestedWrite = { quorum: null, timeoutMs: null, ifVersion: null };

export function parseWriteOptions(query: string): RequestedWrite {
  if (query === '') return NO_OPTIONS;
  const { quorum, timeout_ms: timeout, if_version: version } = parseQuery(query, ['quorum', 'timeout_ms', 'if_version']);
  return optionsOf(quorum, timeout, version);
}

function optionsOf(quorum: string | undefined, timeout: string | undefined, version: string | undefined): RequestedWrite {
  if (quorum !== undefined && !/^\d{1,6}$/.test(quorum)) {
    throw new KvctlError(
      'invalid_quorum',
      `expected quorum to be an integer from 0 to the number of followers, got ${JSON.stringify(quorum)}`,
      { got: quorum },
    );
  }
  return {
    quorum: quorum === undefined ? null : Number(quorum),
    timeoutMs: timeout === undefined ? null : integerParameter('timeout_ms', timeout, 1, MAX_TIMEOUT_MS),
    ifVersion: version === undefined ? null : expectedVersion(version),
  };
}

function expectedVersion(text: string): Version {
  if (text === NO_VERSION) return ZERO;
  const version = parseVersion(text);
  // No write has another one.
  if (version !== null && version.epoch > 0 && version.seq > 0) return version;
  const got = JSON.stringify(text.slice(0, 40));
  throw new KvctlError(
    'bad_request',
    'expected if_version to be a version that a read or a write returned, ' +
      `like 1.42, or ${NO_VERSION} for a key without a value, got ${got}`,
  );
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
  /**
   * The other members of the body, such as a quorum that belongs into the query. They are listed and not refused, because programs may
   * send whole documents.
   */
  readonly others: Readonly<Record<string, unknown>> | null;
}

export type AcceptedWrite = Pick<WriteSuccess, 'version' | 'acks' | 'quorum' | 'clusterQuorum' | 'existed'>;

/** Returns the body of the response to an acknowledged write. It is assembled as text, because the value is JSON text already. */
export function writeResponse(node: string, { key, value, others }: SentWrite, result: AcceptedWrite): string {
  const what = value === null ? `"existed":${result.existed}` : `"value":${value}`;
  const item = `"key":${JSON.stringify(key)},${what},"version":"${formatVersion(result.version)}"`;
  const quorum = `"follower_acks":${result.acks},"required":${result.quorum},"quorum_met":true`;
  const ignored = others === null ? '' : `,"ignored":${JSON.stringify(Object.keys(others))}`;
  return `{${item},${quorum},"node":"${node}"${riskMember(result)}${ignored}}`;
}

/** A write that asked for fewer acks than the cluster's quorum takes that risk for itself. */
function riskMember({ quorum, clusterQuorum }: AcceptedWrite): string {
  if (quorum >= clusterQuorum) return '';
  const asked = quorum === 0 ? 'no follower' : `only ${quorum} follower${quorum === 1 ? '' : 's'}`;
  return `,"risk":"this write may be lost in a failover: it waited for ${asked}, and the cluster's quorum is ${clusterQuorum}"`;
}

/** Returns the header Server-Timing, with times in ms since the leader accepted the write. */
export function serverTiming({ storeMs, quorumMs, floorMs }: WriteSuccess): string {
  return `store;dur=${storeMs.toFixed(3)}, quorum;dur=${quorumMs.toFixed(3)}, floor;dur=${floorMs.toFixed(3)}`;
}
