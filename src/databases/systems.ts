/**
 * The replicated databases that people run, whether kvctl starts them or not: their rules for waiting for replicas, and the
 * settings for that. Advice for a database comes from its own record or row here, never from the rules of another one.
 *
 * Sources: the manuals of MongoDB 8 (write concern, rollbacks) and Apache Kafka 4 (min.insync.replicas).
 */
import { majorityOf } from '../lib/majority.ts';
import { MEASURED_DATABASES } from '../store/api/store.ts';
import type { Advice, StoreTraits } from './record.ts';
import { MEASURED_RECORDS } from './traits.ts';

export interface System extends Advice, Pick<StoreTraits, 'title' | 'successor' | 'namesReplicas' | 'onlyQuorum' | 'mostQuorum'> {
  /** True if a write waits for all followers that are in sync, whatever the setting is. */
  readonly waitsForAll?: true;
}

export const SYSTEMS: readonly System[] = [
  ...MEASURED_DATABASES.map((name) => ({ ...MEASURED_RECORDS[name].traits, ...MEASURED_RECORDS[name].advice })),
  {
    title: 'MongoDB',
    namesReplicas: false,
    successor: 'elected',
    withoutQuorum: 'writes wait, or fail with wtimeout and stay',
    // A write on fewer nodes can be rolled back when the primary changes.
    onlyQuorum: (followers) => majorityOf(followers + 1) - 1,
    mostQuorum: null,
    settingOf: (k, followers) => mongoSetting(k, followers),
    remark: 'A write with a lower number can be rolled back when the primary changes.',
  },
  {
    title: 'Kafka',
    namesReplicas: false,
    waitsForAll: true,
    successor: 'any',
    withoutQuorum: 'writes fail',
    onlyQuorum: null,
    mostQuorum: null,
    settingOf: (k) => (k === 0 ? 'acks=1' : `acks=all, min.insync.replicas=${k + 1}`),
    remark: 'The number counts the leader, and is a lower bound: a write waits for all in-sync replicas.',
  },
];

/** MongoDB counts the primary, too. */
export function mongoSetting(k: number, followers: number): string {
  return `w: ${k + 1 === majorityOf(followers + 1) ? '"majority"' : k + 1}, j: true`;
}
