/**
 * Checksums that reveal data which changed on disk without the node. SQLite has none.
 *
 * Each row, also a tombstone, has one over all of its columns, which is checked at every read. The table `node` has their sum,
 * which reveals a lost row at the next start. They find accidents, and do not protect against an attacker.
 *
 * Texts and numbers are hashed one after the other, because joining them first takes three times as long.
 */

import { hash53 } from '../../../lib/prng.ts';
import type { KvRecord } from '../../core/record.ts';
import type { Version } from '../../core/version.ts';

/** All results are integers below this number, which a double represents exactly. */
const MODULUS = 2 ** 53;

/** The bits of a number as two integers. */
const NUMBER = new Float64Array(1);
const BITS = new Uint32Array(NUMBER.buffer);

/**
 * A value is JSON text, which is never empty, so a tombstone has another checksum than every value.
 * @param entry the checksum of key and version, if the caller has it
 */
export function checksumOf({ key, value, version, quorum, timestampMs }: KvRecord, entry = checksumOfEntry(key, version)): number {
  // The numbers are part of the seed, because each call of the hash function costs as much as the sums.
  return withText(plus(plus(entry, bitsOf(quorum)), bitsOf(timestampMs)), value ?? '');
}

/** Returns the checksum of a key and its version, which are what the index has of a row. */
export function checksumOfEntry(key: string, { epoch, seq }: Version): number {
  return withText(plus(bitsOf(epoch), seq), key);
}

/** The order of the fields does not count. */
export function checksumOfHardState(openings: readonly unknown[], fields: object): number {
  return withText(0, JSON.stringify([openings, Object.entries(fields).sort(([one], [other]) => (one < other ? -1 : 1))]));
}

/** A damaged row may have a number or nothing where a text belongs. */
export function withText(checksum: number, text: string): number {
  return hash53(checksum, String(text));
}

/** Returns the same function, which does not compute its last result again for an equal value. */
export function withMemory<T>(compute: (value: T) => number): (value: T) => number {
  let last: { readonly value: T; readonly result: number } | null = null;
  return (value) => {
    if (last?.value !== value) last = { value, result: compute(value) };
    return last.result;
  };
}

export function plus(sum: number, checksum: number): number {
  const room = MODULUS - checksum;
  return sum >= room ? sum - room : sum + checksum;
}

export function minus(sum: number, checksum: number): number {
  return sum >= checksum ? sum - checksum : sum + (MODULUS - checksum);
}

export function withNumber(checksum: number, number: number): number {
  return withText(plus(checksum, bitsOf(number)), '');
}

/** Returns an integer that differs if one bit of the number does. A damaged row may have something else where a number belongs. */
function bitsOf(number: unknown): number {
  NUMBER[0] = typeof number === 'number' ? number : Number.NaN;
  return (BITS[0] as number) + (BITS[1] as number) * 2 ** 20;
}
