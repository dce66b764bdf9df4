/**
 * Encodes and parses the answers that nodes send each other, as JSON text. Like the requests in internal.ts, they are untrusted input,
 * because any program may listen at a node's address.
 */

import { unreachable } from '../../lib/assert.ts';
import { KvctlError } from '../../lib/errors.ts';
import { jsonStart } from '../../lib/text.ts';
import type { LeaderContact, PeerResponse, Rejection, ReplicateResponse } from '../core/message.ts';
import { formatVersion } from '../core/version.ts';
import {
  encodePage,
  encodePeers,
  encodeQuorum,
  type Fields,
  parseMessage,
  readFields,
  readInteger,
  readName,
  readPageHeader,
  readPeers,
  readQuorum,
  readRows,
  readString,
  readSuspects,
  readVersionField,
  withRecords,
} from './fields.ts';

/** Encodes every answer except refusals, which are sent as errors; see `errorOf`. */
export function encodeResponse(answer: Exclude<PeerResponse, Rejection>): string {
  switch (answer.t) {
    case 'replicated':
      return JSON.stringify(replicatedFields(answer));
    case 'position':
      return JSON.stringify({
        ...answer,
        ...encodeQuorum(answer.quorum),
        watermark: formatVersion(answer.watermark),
        peers: encodePeers(answer.peers),
      });
    case 'installed': {
      const { t, suspects: named, checkedTo } = answer;
      const body = { suspects: named.map(({ key, version: each }) => [key, formatVersion(each)]), checkedTo: formatVersion(checkedTo) };
      return JSON.stringify({ t, answer: replicatedFields(answer.answer), ...body });
    }
    case 'rows':
      return withRecords(JSON.stringify({ t: 'rows', page: encodePage(answer.page), start: answer.start }), answer.rows);
    default:
      return unreachable(answer);
  }
}

/** Encodes the answer to one line of a replication stream, without the line feed. */
export function encodeStreamResponse(order: number, answer: PeerResponse): string {
  const text = answer.t === 'refused' ? JSON.stringify(rejectionError(answer).toBody()) : encodeResponse(answer);
  return `{"order":${order},${text.slice(1)}`;
}

export function rejectionError({ code, message, epoch }: Rejection): KvctlError {
  return new KvctlError(code, message, { epoch });
}

/** Parses a line of a replication stream. Throws `bad_request` if it is not an answer. */
export function decodeStreamResponse(text: string): { readonly order: number; readonly answer: PeerResponse } {
  const body = readFields(parseMessage(text));
  return { order: readInteger(body, 'order'), answer: answerIn(body) };
}

function replicatedFields(answer: ReplicateResponse): object {
  const { t, incarnation, start, watermark, cursor, movedInEpoch, isBlank, isCounted, newest, changes } = answer;
  return {
    t,
    incarnation,
    start,
    watermark: formatVersion(watermark),
    cursor: formatVersion(cursor),
    movedInEpoch,
    isBlank,
    isCounted,
    newest: formatVersion(newest),
    changes,
  };
}

/** Throws `bad_request` if the text is not an answer of the protocol. */
export function decodeResponse(text: string): PeerResponse {
  return answerIn(readFields(parseMessage(text)));
}

function answerIn(body: Fields): PeerResponse {
  if (body.t === 'replicated') return replicated(body);
  if (body.t === 'installed') {
    const answer = replicated(readFields(body.answer));
    return { t: 'installed', answer, suspects: readSuspects(body.suspects), checkedTo: readVersionField(body, 'checkedTo') };
  }
  if (body.t === 'rows')
    return { t: 'rows', page: readPageHeader(body.page), rows: readRows(body.records), start: readInteger(body, 'start') };
  if (body.t === 'position') {
    return {
      t: 'position',
      node: readString(body, 'node'),
      incarnation: readString(body, 'incarnation'),
      start: readInteger(body, 'start'),
      lineage: body.lineage === null ? null : readName(body, 'lineage'),
      isBlank: body.isBlank === true,
      ...(body.leftoverEpoch !== undefined && { leftoverEpoch: readInteger(body, 'leftoverEpoch') }),
      promisedEpoch: readInteger(body, 'promisedEpoch'),
      promisedTo: body.promisedTo === null ? null : readString(body, 'promisedTo'),
      watermark: readVersionField(body, 'watermark'),
      quorum: body.quorum === null ? null : readQuorum(body),
      kMin: body.kMin === null ? null : readInteger(body, 'kMin'),
      ledEpoch: readInteger(body, 'ledEpoch'),
      hasCaughtUp: body.hasCaughtUp === true,
      changes: readInteger(body, 'changes'),
      peers: readPeers(body.peers),
      ...contactIn(body),
    };
  }
  const code = body.error;
  if (
    code === 'stale_epoch' ||
    code === 'wrong_lineage' ||
    code === 'wrong_incarnation' ||
    code === 'not_in_epoch' ||
    code === 'storage_failed'
  ) {
    const detail = readFields(body.detail ?? {});
    return { t: 'refused', code, epoch: typeof detail.epoch === 'number' ? detail.epoch : 0, message: readString(body, 'message') };
  }
  throw new KvctlError('bad_request', `expected an answer of the protocol, got ${jsonStart(body, 200)}`);
}

function contactIn({ contact }: Fields): { readonly contact?: LeaderContact } {
  return contact === 'heard' || contact === 'missed' || contact === 'candidate' ? { contact } : {};
}

function replicated(body: Fields): ReplicateResponse {
  return {
    t: 'replicated',
    incarnation: readString(body, 'incarnation'),
    start: readInteger(body, 'start'),
    watermark: readVersionField(body, 'watermark'),
    cursor: readVersionField(body, 'cursor'),
    movedInEpoch: readInteger(body, 'movedInEpoch'),
    isBlank: body.isBlank === true,
    isCounted: body.isCounted === true,
    newest: readVersionField(body, 'newest'),
    changes: readInteger(body, 'changes'),
  };
}
