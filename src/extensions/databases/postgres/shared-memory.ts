/**
 * PostgreSQL guards its data directory by a small System V segment, which a killed server leaves behind. Only its next start on
 * the same directory removes it. macOS has room for 32, so those of removed clusters would finally keep every PostgreSQL of the
 * machine from starting.
 */

import { join } from 'node:path';
import { execaSync } from 'execa';
import { readText } from '../../../io/read-text.ts';

export interface Segment {
  readonly key: number;
  readonly id: number;
  /** How many processes use it. */
  readonly attached: number;
}

/** Removes the segment of a server that has ended, unless a process uses it. Call it before the data directory is removed or replaced. */
export function removeSegment(dataDir: string): void {
  // The seventh line of the lock file has its key, as an unsigned number, and its id.
  const [key, id] = (readText(join(dataDir, 'postmaster.pid')).split('\n')[6] ?? '').trim().split(/\s+/);
  if (key === undefined || id === undefined) return;
  const isOurs = (segment: Segment) => segment.id === Number(id) && segment.key === Number(BigInt.asIntN(32, BigInt(key)));
  if (findSegments().some((segment) => isOurs(segment) && segment.attached === 0)) execaSync('ipcrm', ['-m', id], { reject: false });
}

export function findSegments(): Segment[] {
  if (process.platform === 'linux') return parseProcSegments(readText('/proc/sysvipc/shm'));
  return parseIpcs(execaSync('ipcs', ['-m', '-o'], { reject: false }).stdout ?? '');
}

/** Parses /proc/sysvipc/shm as proc(5) describes it. */
function parseProcSegments(text: string): Segment[] {
  const rows = text.trim().split('\n').slice(1);
  return rows.map((row) => {
    const [key, id, , , , , attached] = row.trim().split(/\s+/).map(Number);
    return { key: key as number, id: id as number, attached: attached as number };
  });
}

/** Parses what `ipcs -m -o` of macOS prints: lines like `m 65536 0x0052e2c1 --rw------- ada staff 5`, and titles. */
export function parseIpcs(text: string): Segment[] {
  return [...text.matchAll(/^m\s+(\d+)\s+(0x[0-9a-f]+|0)\s.*\s(\d+)\s*$/gim)].map(([, id, key, attached]) => ({
    key: Number(key) | 0,
    id: Number(id),
    attached: Number(attached),
  }));
}
