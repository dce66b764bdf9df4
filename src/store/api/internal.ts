/**
 * Encodes and parses the requests that nodes send each other, as JSON text.
 *
 * Requests are untrusted input. Each `decode…` function checks its input and
 * throws `bad_request` if it is invalid. The answers are in internal-responses.ts.
 */

import { unreachable } from '../../lib/assert.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { LeaderHeader, PeerRequest, ReplicateRequest, RowsRequest } from '../core/message.ts';
import type { KvRecord } from '../core/record.ts';
import { formatVersion, parseVersion } from '../core/version.ts';
import {
  encodeHistory,
  encodePage,
  encodePeers,
  encodeQuorum,
  type Fields,
  parseMessage,
  readFields,
  readHistory,
  readInteger,
  readMembers,
  readName,
  readPageHeader,
  readPeers,
  readQuorum,
  readRows,
  readString,
  readStrings,
  readVersionField,
  withRecords,
} from './fields.ts';
import { PROTOCOL } from './protocol.ts';
import { integerParameter, parseQuery } from './query.ts';

/** Each path has the number of the protocol, so nodes with different numbers find no route for each other's requests. */
export const INTERNAL_PREFIX = `/internal/${PROTOCOL}/`;

export const INTERNAL_PATHS = {
  replicate: `${INTERNAL_PREFIX}replicate`,
  preVote: `${INTERNAL_PREFIX}pre-vote`,
  /** Raft: RequestVote. */
  vote: `${INTERNAL_PREFIX}vote`,
  /** Rolls back the follower's rows that the leader does not have. */
  install: `${INTERNAL_PREFIX}install`,
  /** Copies rows from a voter to the candidate. */
  rows: `${INTERNAL_PREFIX}rows`,
} as const;

/** Name of the protocol in the header Upgrade, by which a GET of the path `replicate` becomes a replication stream; see node/replication-stream.ts. */
export const STREAM_PROTOCOL = 'kvctl-replication';

/** Largest body of a request between nodes, in bytes. It has room for 4 MiB of keys and values and one more record, written as JSON. */
export const MAX_ROWS_BYTES = 256 * 1024 * 1024;

/** Header with the name of the sender. A simulated partition drops the request by this name, before its body is read. */
export const FROM_HEADER = 'kvctl-from';

/**
 * Header with the name of the node that the request is meant for. It detects two URLs
 * that lead to the same node, whose ack would otherwise count twice. A node that was started without a name adopts this one, and a node
 * rejects the data of another node, so a node that has data cannot be renamed.
 */
export const TO_HEADER = 'kvctl-to';

export const NODE_NAME = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$/;

/** Returns the body of the request, or the query for a request of rows, which has no body. */
export function encodeRequest(message: PeerRequest): string {
  switch (message.t) {
    case 'replicate': {
      const { t, records, page, head, committedThrough, quorum, history, peers, ...rest } = message;
      const versions = { head: formatVersion(head), committedThrough: formatVersion(committedThrough) };
      const optional = {
        page: page && encodePage(page),
        history: history && encodeHistory(history),
        peers: peers && encodePeers(peers),
      };
      return withRecords(JSON.stringify({ ...rest, ...versions, ...encodeQuorum(quorum), ...optional }), records);
    }
    case 'install': {
      const { t, history, after, rows, ...rest } = message;
      const absent = [...rows].flatMap(([key, record]) => (record === null ? [key] : []));
      const body = { ...rest, after: formatVersion(after), history: encodeHistory(history), absent };
      return withRecords(
        JSON.stringify(body),
        [...rows.values()].filter((record) => record !== null),
      );
    }
    case 'rows': {
      const { lineage, epoch, incarnation, since, limit, maxBytes } = message;
      const query = { lineage, epoch: `${epoch}`, incarnation, since: formatVersion(since), limit: `${limit}`, max_bytes: `${maxBytes}` };
      return new URLSearchParams(query).toString();
    }
    case 'vote': {
      const { t, peers, ...body } = message;
      return JSON.stringify({ ...body, peers: encodePeers(peers) });
    }
    case 'preVote': {
      const { t, ...body } = message;
      return JSON.stringify(body);
    }
    default:
      return unreachable(message);
  }
}

export function decodeReplicate(text: string): ReplicateRequest {
  const body = readFields(parseMessage(text));
  return {
    t: 'replicate',
    ...readLeaderHeader(body),
    order: readInteger(body, 'order'),
    head: readVersionField(body, 'head'),
    committedThrough: readVersionField(body, 'committedThrough'),
    quorum: readQuorum(body),
    kMin: readInteger(body, 'kMin'),
    peers: body.peers === null ? null : readPeers(body.peers),
    records: readRows(body.records),
    page: body.page === null ? null : readPageHeader(body.page),
    history: body.history === null ? null : readHistory(body.history),
  };
}

export function decodePreVote(text: string): PeerRequest {
  const body = readFields(parseMessage(text));
  return {
    t: 'preVote',
    from: readString(body, 'from'),
    isHandover: body.isHandover === true,
    ...(body.isSuccessor === true && { isSuccessor: true }),
  };
}

export function decodeVote(text: string): PeerRequest {
  const body = readFields(parseMessage(text));
  return {
    t: 'vote',
    ...readLeaderHeader(body),
    peers: readPeers(body.peers),
    isBootstrap: body.isBootstrap === true,
    ...(body.refills === true && { refills: true }),
  };
}

export function decodeInstall(text: string): PeerRequest {
  const body = readFields(parseMessage(text));
  const rows = new Map<string, KvRecord | null>(readStrings(body, 'absent').map((key) => [key, null]));
  for (const record of readRows(body.records)) rows.set(record.key, record);
  return {
    t: 'install',
    ...readLeaderHeader(body),
    history: readHistory(body.history),
    after: readVersionField(body, 'after'),
    rows,
  };
}

/** Parses the fields that all requests of a leader share: the sender, its epoch, and the receiving process. */
function readLeaderHeader(body: Fields): LeaderHeader {
  return {
    from: readName(body, 'from'),
    lineage: readName(body, 'lineage'),
    epoch: readInteger(body, 'epoch'),
    incarnation: body.incarnation === null ? null : readString(body, 'incarnation'),
    start: body.start === null ? null : readInteger(body, 'start'),
    members: readMembers(body.members),
    ...(body.hasLeft === true && { hasLeft: true }),
    ...(body.successor !== undefined && { successor: readName(body, 'successor') }),
    ...(body.isAlone === true && { isAlone: true }),
  };
}

/** Largest page that a candidate may ask for. */
const MAX_PAGE_ROWS = 1_000;
const MAX_PAGE_BYTES = 4 * 1024 * 1024;

export function decodeRows(from: string, querystring: string): RowsRequest {
  const query = parseQuery(querystring, ['lineage', 'epoch', 'incarnation', 'since', 'limit', 'max_bytes']);
  const since = parseVersion(query.since ?? '');
  if (since === null || !NODE_NAME.test(from))
    throw new KvctlError('bad_request', `expected since as a version (epoch.seq) and a node's name in the header ${FROM_HEADER}`);
  return {
    t: 'rows',
    from,
    lineage: query.lineage ?? '',
    epoch: integerParameter('epoch', query.epoch ?? '', 1, Number.MAX_SAFE_INTEGER),
    incarnation: query.incarnation ?? '',
    since,
    limit: integerParameter('limit', query.limit ?? '', 1, MAX_PAGE_ROWS),
    maxBytes: integerParameter('max_bytes', query.max_bytes ?? '', 1, MAX_PAGE_BYTES),
  };
}
