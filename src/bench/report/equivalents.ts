/** How to configure real databases for the measured latencies: the quorum that the rules of each one recommend, and its settings. */
import { SYSTEMS } from '../../databases/systems.ts';
import { recordOf, traitsOf } from '../../databases/traits.ts';
import { type Elsewhere, elsewhere } from '../measure/elsewhere.ts';
import type { Answer } from '../measure/result.ts';
import { exampleQuorum } from './explain/answer.ts';
import type { Terms } from './method.ts';
import { type ColumnDefinition, type Table, tableOf } from './table.ts';
import { toleranceColumns } from './tolerance-columns.ts';

const COLUMNS: readonly ColumnDefinition<Elsewhere>[] = [
  { heading: 'database', value: ({ system }) => system.title },
  { heading: 'setting', isBrief: true, value: ({ setting }) => setting },
  { heading: 'mean', unit: 'ms', isNumber: true, rank: 1, value: ({ ms }) => ms },
  ...toleranceColumns(({ copies, mayBeAway, survives }: Elsewhere) => ({ copies, mayBeDown: mayBeAway, safeFailoverAfter: survives }), 2),
];

/** Returns one row per database; null for a run on a database, which has settings of its own, and if no write succeeded. */
export function equivalentsTable(answer: Answer): Table | null {
  const rows = recordOf(answer.store ?? 'sqlite') === null && answer.followers > 0 ? elsewhere(answer) : [];
  return rows.length === 0
    ? null
    : tableOf(COLUMNS, rows, ['These databases have other rules than kvctl, so another quorum can be the best.']);
}

/** What to know before relying on these settings. */
export function equivalentsTerms(): Terms {
  return Object.fromEntries(
    SYSTEMS.map(({ title, withoutQuorum, remark }) => [title, `If more replicas are down, ${withoutQuorum}. ${remark}`.trim()]),
  );
}

/** Returns the setting of the recommended quorum for a run on a database that kvctl started; null if there is nothing to set. */
export function ownSetting(answer: Answer): string | null {
  const { title, engine, onlyQuorum } = traitsOf(answer.store ?? 'sqlite');
  const system = SYSTEMS.find((each) => each.title === title);
  const example = exampleQuorum(answer);
  if (engine === null || onlyQuorum !== null || system === undefined || example === undefined) return null;
  return `Quorum ${example.quorum} in ${title}: ${system.settingOf(example.quorum, answer.followers, [])}`;
}
