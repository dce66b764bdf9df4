/**
 * Compares the logs of two servers. Their LSNs are not enough: a primary that lost the end of its log writes other records at the same
 * LSNs, and a standby would append them to those that it has.
 */
import { EPOCH_SIZE, type LogRelation } from '../engines/engine.ts';

type Query = <Row extends object>(text: string, values?: readonly unknown[]) => Promise<Row[]>;

interface LogEnd {
  readonly epoch: number;
  readonly applied: number;
  /** Null while a standby reads the log that it had at its start. */
  readonly received: number | null;
  readonly segmentBytes: number;
}

/** The sequence does not exist before the first primary has opened. */
const LOG_END = `
select coalesce((select last_value / ${EPOCH_SIZE} from pg_sequences where sequencename = 'kv_seq'), 0)::float8 as epoch,
  (case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end - '0/0')::float8 as applied,
  (case when pg_is_in_recovery() then pg_last_wal_receive_lsn() else pg_current_wal_flush_lsn() end - '0/0')::float8 as received,
  pg_size_bytes(current_setting('wal_segment_size'))::float8 as "segmentBytes"`;
/** A part of a segment, from each timeline that has it, the newest first. */
const SEGMENT_PART = `
select encode(pg_read_binary_file('pg_wal/' || name, $2, $3, true), 'hex') as bytes
from pg_ls_dir('pg_wal') name where length(name) = 24 and right(name, 16) = $1 order by name desc`;
/** Several records, each of which has a checksum and the LSN of the one before. */
const COMPARED_BYTES = 1024;

/** See `PrimaryControl.compareLog`. */
export async function compareWal(node: Query, other: Query): Promise<LogRelation> {
  // The node is asked first, because the other one may be a primary that writes.
  const [ours] = (await node<LogEnd>(LOG_END)) as [LogEnd];
  if (ours.received === null) throw new Error('it still reads its log');
  const [theirs] = (await other<LogEnd>(LOG_END)) as [LogEnd];
  const isEarlier = ours.epoch < theirs.epoch;
  const differing = isEarlier ? 'replaced' : 'ahead';
  // A promotion drops a record that was received only in part, and so does a standby that follows the new timeline.
  const end = isEarlier ? ours.applied : Math.max(ours.applied, ours.received);
  if (end > Math.max(theirs.applied, theirs.received ?? 0)) return differing;
  const part = lastPartBefore(end, ours.segmentBytes);
  const ourParts = await node<{ bytes: string | null }>(SEGMENT_PART, part);
  const [theirPart] = await other<{ bytes: string | null }>(SEGMENT_PART, part);
  if (ourParts.length === 0 || theirPart?.bytes == null) return 'unknown';
  return ourParts.some(({ bytes }) => bytes === theirPart.bytes) ? 'contained' : differing;
}

/** Returns the name of a segment without its timeline, an offset in it, and a length. */
function lastPartBefore(lsn: number, segmentBytes: number): readonly [string, number, number] {
  const begin = Math.floor((lsn - 1) / segmentBytes) * segmentBytes;
  const hex = (part: number): string => part.toString(16).toUpperCase().padStart(8, '0');
  const length = Math.min(COMPARED_BYTES, lsn - begin);
  return [hex(Math.floor(begin / 2 ** 32)) + hex((begin % 2 ** 32) / segmentBytes), lsn - begin - length, length];
}
