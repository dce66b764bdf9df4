/** How to configure real databases for the latencies of kvctl's own store: the setting that the rules of each one recommend. */
import type { Evaluation } from '../../databases/advice/topology.ts';
import { descriptorOf, MEASURED_DESCRIPTORS } from '../../databases/traits.ts';
import { MEASURED_DATABASES } from '../../store/api/store.ts';
import { adviceOf, type Placement, topologyOf } from '../measure/advice.ts';
import type { QuorumTradeoffs } from '../measure/result-schema.ts';
import { awaitedText, evaluationColumns } from './advice-tables.ts';
import type { Terms } from './method.ts';
import { type ColumnDefinition, type Table, tableOf } from './table.ts';

interface Equivalent {
  readonly title: string;
  readonly line: string;
  readonly chosen: Evaluation;
}

const RECORDS = MEASURED_DATABASES.map((name) => MEASURED_DESCRIPTORS[name]);

/** Returns one row per database; null for a run on a database, which has settings of its own, and if no write succeeded. */
export function equivalentsTable(answer: QuorumTradeoffs, placement: Placement): Table | null {
  if (descriptorOf(answer.store ?? 'sqlite') !== null || answer.followers === 0) return null;
  const topology = topologyOf(placement);
  const rows = RECORDS.flatMap((record): Equivalent[] => {
    const { chosen } = adviceOf(record, answer, placement);
    return chosen === null ? [] : [{ title: record.traits.title, line: record.advice.settingOf(chosen.setting, topology), chosen }];
  });
  const namesReplicas = rows.some(({ chosen }) => chosen.setting.replicas.length < topology.replicas.length);
  const columns: readonly ColumnDefinition<Equivalent>[] = [
    { heading: 'database', value: ({ title }) => title },
    { heading: 'setting', isBrief: true, value: ({ line }) => line },
    ...(namesReplicas ? [{ heading: 'waits for', value: ({ chosen }: Equivalent) => awaitedText(chosen) }] : []),
    ...evaluationColumns(({ chosen }: Equivalent) => chosen, topology.primary.zone, 2),
  ];
  const notes = [
    'These databases have other rules than kvctl, so another quorum can be the best.',
    `Redis also needs appendonly yes. MariaDB and MySQL need semi-synchronous replication on ${namesReplicas ? 'the listed replicas, and on no others' : 'each server'}.`,
  ];
  return rows.length === 0 ? null : tableOf(columns, rows, notes);
}

/** What to know before relying on these settings. */
export function equivalentsTerms(): Terms {
  return Object.fromEntries(
    RECORDS.map(({ traits, advice }) => [traits.title, `If more replicas are down, ${advice.withoutQuorum}. ${advice.remark}`.trim()]),
  );
}
