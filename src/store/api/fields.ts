/**
 * Encodes and parses the parts of the messages between nodes. Each parsing
 * function checks its input and throws `bad_request` if it is invalid.
 *
 * A record is sent as the row `[key, value text, epoch, seq, quorum, timestamp]`. The value is JSON text that is inserted as it is, so that
 * it is not serialised again for each follower. The start of an epoch is sent as `[epoch, leader, seq, complete up to, is forced,
 * certain for quorum]`.
 */

import { KvctlError } from '../../lib/errors.ts';
import { jsonStart } from '../../lib/text.ts';
import type { PageHeader, Suspect } from '../core/message.ts';
import type { KvRecord, Member, OpenedEpoch, OpenedEpochs, Progress, ProgressTable, QuorumSetting } from '../core/record.ts';
import { formatVersion, parseVersion, type Version } from '../core/version.ts';

/**
 * The encoded text of a record is cached, because it goes to several followers. Small records use a ring buffer with this number of
 * slots, indexed by seq. Only large ones use a WeakMap, because an entry for every write would keep the garbage collector busy.
 */
const CACHE_SLOTS = 1024;
/** A record whose key and value have more characters than this is large. */
const MAX_SMALL_CHARACTERS = 1024;
const recentRecords: (KvRecord | undefined)[] = [];
const recentTexts: string[] = [];
const largeTexts = new WeakMap<KvRecord, string>();

function encodeRow(record: KvRecord): string {
  const isLarge = record.key.length + (record.value?.length ?? 0) > MAX_SMALL_CHARACTERS;
  const slot = record.version.seq % CACHE_SLOTS;
  const recent = recentRecords[slot] === record ? recentTexts[slot] : undefined;
  const cached = isLarge ? largeTexts.get(record) : recent;
  if (cached !== undefined) return cached;
  const { key, value, version, quorum, timestampMs } = record;
  const text = JSON.stringify([key, value, version.epoch, version.seq, quorum, timestampMs]);
  if (isLarge) largeTexts.set(record, text);
  else {
    recentRecords[slot] = record;
    recentTexts[slot] = text;
  }
  return text;
}

/** Returns the JSON object `text` with `records` as an additional member. */
export function withRecords(text: string, records: readonly KvRecord[]): string {
  let rows = '';
  for (const record of records) rows += rows === '' ? encodeRow(record) : `,${encodeRow(record)}`;
  return `${text.slice(0, -1)},"records":[${rows}]}`;
}

export function encodePage({ since, coversTo, head }: PageHeader): object {
  return { since: formatVersion(since), covers_to: formatVersion(coversTo), head: formatVersion(head) };
}

export function encodeHistory(history: OpenedEpochs): readonly unknown[] {
  return history.map(({ epoch, leader, seq, completeTo, isForced, certainForQuorum }) => {
    const row = [epoch, leader, seq, formatVersion(completeTo), isForced];
    return certainForQuorum === undefined ? row : [...row, certainForQuorum];
  });
}

/** Returns a row `[node, incarnation, start, changes]` for each node. */
export function encodePeers(table: ProgressTable): readonly unknown[] {
  return [...table].map(([node, { incarnation, start, changes }]) => [node, incarnation, start, changes]);
}

export type Fields = Readonly<Record<string, unknown>>;

export function encodeQuorum(setting: QuorumSetting | null): { readonly quorum: number | null; readonly quorumSetAt?: string } {
  return setting === null ? { quorum: null } : { quorum: setting.quorum, quorumSetAt: formatVersion(setting.setAt) };
}

export function readQuorum(body: Fields): QuorumSetting {
  return { quorum: readInteger(body, 'quorum'), setAt: readVersionField(body, 'quorumSetAt') };
}

export function parseMessage(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new KvctlError('bad_request', 'expected an internal message as JSON, got something else', {}, cause);
  }
}

export function readFields(value: unknown): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw invalidField('an object', value);
  return value as Fields;
}

export function readString(body: Fields, name: string): string {
  const value = body[name];
  if (typeof value !== 'string') throw invalidField(`a string as ${name}`, value);
  return value;
}

/** Returns a name. An empty one is rejected, because the hard state file could not be loaded with it. */
export function readName(body: Fields, field: string): string {
  const value = readString(body, field);
  if (value === '') throw invalidField(`a name as ${field}`, value);
  return value;
}

export function readInteger(body: Fields, name: string): number {
  const value = body[name];
  if (!isNonNegativeInteger(value)) throw invalidField(`an integer as ${name}`, value);
  return value;
}

export function readVersionField(body: Fields, name: string): Version {
  const parsed = parseVersion(readString(body, name));
  if (parsed === null) throw invalidField(`a version (epoch.seq) as ${name}`, body[name]);
  return parsed;
}

export function readMembers(value: unknown): readonly Member[] {
  if (!Array.isArray(value)) throw invalidField('a list of members', value);
  return value.map((each) => {
    const member = readFields(each);
    return { id: readName(member, 'id'), url: readName(member, 'url') };
  });
}

export function readRows(value: unknown): readonly KvRecord[] {
  if (!Array.isArray(value)) throw invalidField('a list of records', value);
  return value.map(readRow);
}

function readRow(value: unknown): KvRecord {
  if (!Array.isArray(value)) throw invalidField('a record as [key, value, epoch, seq, quorum, timestamp]', value);
  const [key, text, epoch, seq, quorum, timestampMs] = value as unknown[];
  const isRecord =
    typeof key === 'string' &&
    (typeof text === 'string' || text === null) &&
    isNonNegativeInteger(epoch) &&
    isNonNegativeInteger(seq) &&
    isNonNegativeInteger(quorum);
  if (!isRecord || !Number.isSafeInteger(timestampMs)) throw invalidField('a record as [key, value, epoch, seq, quorum, timestamp]', value);
  return { key, value: text, version: { epoch, seq }, quorum, timestampMs: timestampMs as number };
}

function isNonNegativeInteger(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function invalidField(expected: string, got: unknown): KvctlError {
  const message = `expected ${expected}, got ${jsonStart(got, 80)}; /internal is only for the messages between kvctl's own nodes`;
  return new KvctlError('bad_request', message);
}

export function readPageHeader(value: unknown): PageHeader {
  const body = readFields(value);
  return { since: readVersionField(body, 'since'), coversTo: readVersionField(body, 'covers_to'), head: readVersionField(body, 'head') };
}

export function readHistory(value: unknown): OpenedEpochs {
  if (!Array.isArray(value)) throw invalidField('a history of epochs', value);
  return value.map((each): OpenedEpoch => {
    const [epoch, leader, seq, completeToText, isForced, certainForQuorum] = Array.isArray(each) ? (each as unknown[]) : [];
    const completeTo = typeof completeToText === 'string' ? parseVersion(completeToText) : null;
    if (!isNonNegativeInteger(epoch) || typeof leader !== 'string' || !isNonNegativeInteger(seq) || completeTo === null)
      throw invalidField('an opening as [epoch, leader, seq, complete to, is forced]', each);
    return {
      epoch,
      leader,
      seq,
      completeTo,
      isForced: isForced === true,
      ...(isNonNegativeInteger(certainForQuorum) && { certainForQuorum }),
    };
  });
}

export function readPeers(value: unknown): ProgressTable {
  if (!Array.isArray(value)) throw invalidField('a list of what nodes stored', value);
  return new Map(
    value.map((each): [string, Progress] => {
      const [node, incarnation, start, changes] = Array.isArray(each) ? (each as unknown[]) : [];
      if (typeof node !== 'string' || typeof incarnation !== 'string' || !isNonNegativeInteger(start) || !isNonNegativeInteger(changes))
        throw invalidField('what a node stored as [node, incarnation, start, changes]', each);
      return [node, { incarnation, start, changes }];
    }),
  );
}

/** Parses the rows `[key, version]` that a follower may have to roll back. */
export function readSuspects(value: unknown): readonly Suspect[] {
  if (!Array.isArray(value)) throw invalidField('a list of rows that may have to go', value);
  return value.map((each): Suspect => {
    const [key, text] = Array.isArray(each) ? (each as unknown[]) : [];
    const parsed = typeof text === 'string' ? parseVersion(text) : null;
    if (typeof key !== 'string' || parsed === null) throw invalidField('a row as [key, version]', each);
    return { key, version: parsed };
  });
}

export function readStrings(body: Fields, name: string): readonly string[] {
  const value = body[name];
  if (!Array.isArray(value) || !value.every((each) => typeof each === 'string')) throw invalidField(`a list of strings as ${name}`, value);
  return value;
}
