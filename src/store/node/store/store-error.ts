import type { DamageReport } from '../../api/damage.ts';

/**
 * An error of the disk, the data directory or the data file.
 *
 * The message is written for people, and says what was expected, what was found and what to do. Clients receive it as `storage_failed`.
 */
export class StoreError extends Error {
  /** Set if stored data are not what the node wrote. */
  readonly damage: DamageReport | null;

  constructor(message: string, cause?: unknown, damage: DamageReport | null = null) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'StoreError';
    this.damage = damage;
  }
}

/** Returns the damage that an error reports; null for any other error. */
export function damageOf(error: unknown): DamageReport | null {
  return error instanceof StoreError ? error.damage : null;
}

/** Returns the reason in the words of SQLite or the operating system. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { errstr } = error as { errstr?: unknown };
  return typeof errstr === 'string' && errstr !== error.message ? `${error.message} (${errstr})` : error.message;
}
