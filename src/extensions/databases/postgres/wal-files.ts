/** Reads the log in the data directory of a server, which need not run. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LogRelation } from '../engines/engine.ts';
import { recoveryBeginOf } from './control-file.ts';

/** It must match `--wal-segsize` (server.ts). */
const SEGMENT_BYTES = 1024n * 1024n;
const PAGE_BYTES = 8192;
/** Where the header of a page has the page's own LSN. A page that was not written yet has none, or that of an earlier use of the file. */
const PAGE_LSN_AT = 8;
/** The name of a segment begins with its timeline, in this many hexadecimal digits. */
const TIMELINE_DIGITS = 8;

export function newestTimelineOf(dataDir: string): string {
  return segmentsOf(dataDir).at(-1)?.slice(0, TIMELINE_DIGITS) ?? '';
}

/**
 * Returns true if the primary has removed the log with which the recovery of a standby begins. It keeps `wal_keep_size` of it. A
 * replication slot for each standby could fill the disk, because it keeps everything for a standby that never returns.
 */
export function hasRemovedWalOf(primaryDir: string, dataDir: string): boolean {
  const needed = segmentNameOf(recoveryBeginOf(dataDir));
  return !segmentsOf(primaryDir).some((name) => name.slice(TIMELINE_DIGITS) <= needed);
}

/** Returns true only if the primary has every byte that a stopped node has logged since its last checkpoint. */
export function containsWalOf(primaryDir: string, dataDir: string): boolean {
  try {
    const checkpoint = recoveryBeginOf(dataDir);
    for (let begin = checkpoint - (checkpoint % SEGMENT_BYTES); ; begin += SEGMENT_BYTES) {
      const written = writtenPartOf(readSegment(dataDir, begin), begin);
      if (begin + BigInt(written.length) <= checkpoint) return false;
      if (written.length === 0) return true;
      if (!readSegment(primaryDir, begin)?.subarray(0, written.length).equals(written)) return false;
    }
  } catch {
    // Files that are missing or too short prove nothing.
    return false;
  }
}

/** Compares the log of a node that was copied from a running server. Any page of it may lack its end, because the server wrote on. */
export function compareCopiedWal(primaryDir: string, dataDir: string): LogRelation {
  const checkpoint = recoveryBeginOf(dataDir);
  for (let begin = checkpoint - (checkpoint % SEGMENT_BYTES); ; begin += SEGMENT_BYTES) {
    const written = writtenPartOf(readSegment(dataDir, begin), begin);
    if (written.length === 0) return 'contained';
    const original = readSegment(primaryDir, begin);
    if (original === null) return hasRemovedWalOf(primaryDir, dataDir) ? 'unknown' : 'ahead';
    if (original.subarray(0, written.length).equals(written)) continue;
    if (written.some((byte, at) => byte !== 0 && byte !== original[at])) return 'ahead';
  }
}

function writtenPartOf(segment: Buffer | null, begin: bigint): Buffer {
  if (segment === null) return Buffer.of();
  let end = 0;
  while (end < SEGMENT_BYTES && segment.readBigUInt64LE(end + PAGE_LSN_AT) === begin + BigInt(end)) end += PAGE_BYTES;
  while (end > 0 && segment[end - 1] === 0) end -= 1;
  return segment.subarray(0, end);
}

/** Reads the file of the newest timeline, which begins with a copy of the earlier one. */
function readSegment(dataDir: string, lsn: bigint): Buffer | null {
  const name = segmentsOf(dataDir).findLast((each) => each.endsWith(segmentNameOf(lsn)));
  return name === undefined ? null : readFileSync(join(dataDir, 'pg_wal', name));
}

function segmentsOf(dataDir: string): string[] {
  return readdirSync(join(dataDir, 'pg_wal'))
    .filter((name) => /^[0-9A-F]{24}$/.test(name))
    .sort();
}

/** After the timeline, a name has the upper 32 bits of the LSN, then the number of the segment within the lower 32 bits. */
function segmentNameOf(lsn: bigint): string {
  const hex = (part: bigint): string => part.toString(16).toUpperCase().padStart(8, '0');
  return `${hex(lsn >> 32n)}${hex((lsn & 0xffffffffn) / SEGMENT_BYTES)}`;
}
