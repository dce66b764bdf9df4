/** Reads `global/pg_control`, in which PostgreSQL notes where the recovery of a database begins. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The first member of the last checkpoint is there since PostgreSQL 11, behind members that do not change. */
const BEGIN_AT = 40;
/** PostgreSQL promises that the members take no more bytes than a disk writes at once. */
const MAX_BYTES = 512;
/** The polynomial of CRC-32C, with its bits reversed. */
const POLYNOMIAL = 0x82f63b78;

const STATE_AT = 16;
const SHUT_DOWN = 1;

/** Returns true once a primary has written the checkpoint of its shutdown. */
export function isShutDown(dataDir: string): boolean {
  try {
    return read(dataDir).readInt32LE(STATE_AT) === SHUT_DOWN;
  } catch {
    return false;
  }
}

/** Returns the position in the log with which recovery begins. */
export function recoveryBeginOf(dataDir: string): bigint {
  return read(dataDir).readBigUInt64LE(BEGIN_AT);
}

/**
 * Returns false if the file was copied while PostgreSQL wrote it, and may be half old and half new. It ends with a checksum of
 * everything before it, whose place differs between versions. So it is whole if any place has the right one.
 */
export function isControlFileWhole(dataDir: string): boolean {
  const file = read(dataDir).subarray(0, MAX_BYTES);
  let crc = -1;
  for (const [at, byte] of file.entries()) {
    if (at > BEGIN_AT && at % 4 === 0 && file.readInt32LE(at) === ~crc) return true;
    crc ^= byte;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
  }
  return false;
}

function read(dataDir: string): Buffer {
  return readFileSync(join(dataDir, 'global', 'pg_control'));
}
