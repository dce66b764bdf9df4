/**
 * Logs the steps of each write at the level `debug`, and a missed quorum as a warning. The leader's trace reports the steps of an accepted
 * write, and the runtime reports refusals and the commits of a follower.
 *
 * Invariant: no line has a value.
 */
import type { Log } from '../../io/log.ts';
import type { KvctlError } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';
import type { Preconditions } from '../api/conditions.ts';
import { NO_VERSION } from '../api/key.ts';
import type { WriteStep } from '../api/write-steps.ts';
import type { StoredRows } from '../core/message.ts';
import type { KvRecord } from '../core/record.ts';
import { type LoggedWrite, type MissedQuorum, type TraceLog, withoutValue } from '../core/trace.ts';
import { formatVersion, isNewer, type Version, ZERO } from '../core/version.ts';
import { missedQuorumLogger, WriteBudget } from './log-limits.ts';
import { StoreError } from './store/store-error.ts';

const MAX_TAGS_LENGTH = 80;

export interface RefusedWrite extends Pick<KvRecord, 'key' | 'value'> {
  readonly preconditions?: Preconditions;
}

export class WriteLog implements TraceLog {
  readonly #store: StoredRows;
  readonly #log: Log;
  /** Null unless the level includes `debug`. */
  readonly #budget: WriteBudget | null;
  readonly #logMissedQuorum: (fields: object) => void;

  constructor(store: StoredRows, log: Log) {
    this.#store = store;
    this.#log = log;
    this.#budget = log.isLevelEnabled('debug') ? new WriteBudget(log) : null;
    this.#logMissedQuorum = missedQuorumLogger(log);
  }

  /** The number of writes that the budget has omitted since the start; null if the level logs no writes. */
  get omittedWrites(): number | null {
    return this.#budget?.omittedSinceStart ?? null;
  }

  selects(now: Ms): boolean {
    return this.#budget?.take(now) ?? false;
  }

  step(step: WriteStep, write: LoggedWrite, fields: object): void {
    this.#log.debug({ ...fieldsOf(write), ...fields }, step);
  }

  quorumMissed(write: LoggedWrite, missed: MissedQuorum): void {
    this.#logMissedQuorum({ ...fieldsOf(write), ...missed });
  }

  refused({ key, value, preconditions }: RefusedWrite, { code, detail }: Pick<KvctlError, 'code' | 'detail'>, now: Ms): void {
    if (!this.selects(now)) return;
    const condition = preconditions === undefined ? { if_version: detail.expected ?? NO_VERSION } : headerFields(preconditions);
    const conflict = code === 'version_differs' ? { ...condition, has: detail.version ?? NO_VERSION } : {};
    this.#log.debug({ key, ...deleteField(value === null), error: code, ...conflict }, 'refused' satisfies WriteStep);
  }

  /** Call it after the commit of records from another node. The store then shows which of them it has kept. */
  received(records: readonly KvRecord[], now: Ms): void {
    for (const record of records) {
      if (!this.selects(now)) continue;
      const kept = this.#storedVersionOf(record.key);
      if (isNewer(kept, record.version)) this.step('ignored as older', withoutValue(record), { has: formatVersion(kept) });
      else this.step('stored', withoutValue(record), {});
    }
  }

  #storedVersionOf(key: string): Version {
    try {
      return this.#store.get(key)?.version ?? ZERO;
    } catch (error) {
      // The store itself reports this error to the core.
      if (error instanceof StoreError) return ZERO;
      throw error;
    }
  }
}

function fieldsOf({ key, version, isDelete }: LoggedWrite): object {
  return { key, version: formatVersion(version), ...deleteField(isDelete) };
}

function deleteField(isDelete: boolean): object {
  return isDelete ? { delete: true } : {};
}

function headerFields({ ifMatch, ifNoneMatch }: Preconditions): object {
  const textOf = (tags: readonly string[] | null): string | undefined => tags?.join().replaceAll('"', '').slice(0, MAX_TAGS_LENGTH);
  return { if_match: textOf(ifMatch), if_none_match: textOf(ifNoneMatch) };
}
