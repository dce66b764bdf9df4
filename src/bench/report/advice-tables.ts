/** The evaluated settings of a database as a table, and the lines that set the recommended one. */
import type { Advice, ConfigLine, Evaluation } from '../../databases/advice/topology.ts';
import { descriptorOf } from '../../databases/traits.ts';
import type { QuorumTradeoffs } from '../measure/result-schema.ts';
import { type ColumnDefinition, type Table, tableOf } from './table.ts';
import { toleranceColumns } from './tolerance-columns.ts';

interface Row {
  readonly label: string;
  readonly evaluation: Evaluation;
}

/**
 * Returns true if the settings have a table of their own. Otherwise each quorum has one setting, which waits for any of the followers,
 * and the latency table shows what it protects.
 */
export function hasSettingsTable({ advice }: QuorumTradeoffs): boolean {
  return advice !== undefined && (advice.topology.source === 'observed' || advice.topology.primary.zone !== undefined);
}

/** The latency and the protection of a setting. `zone` is that of the primary. */
export function evaluationColumns<Own>(of: (row: Own) => Evaluation, zone: string | undefined, rank = 0): readonly ColumnDefinition<Own>[] {
  const afterZone: ColumnDefinition<Own> = {
    heading: `safe failover after zone ${zone}`,
    wrapAt: 13,
    value: (row) => (of(row).zones[0]?.outcome === 'safe failover' ? 'yes' : 'no'),
  };
  return [
    { heading: 'mean', unit: 'ms', wrapAt: 4, isNumber: true, rank: Math.min(1, rank), value: (row) => of(row).ms },
    ...toleranceColumns((row: Own) => {
      const { commits_hang: hangs, copies, may_be_down: mayBeDown, safe_failover_after: failures } = of(row);
      return { copies: hangs ? null : copies, mayBeDown, safeFailoverAfter: hangs ? null : failures };
    }, rank),
    ...(zone === undefined ? [] : [afterZone]),
  ];
}

export function awaitedText({ setting: { quorum, replicas, is_ordered: isOrdered }, copies }: Evaluation): string {
  if (copies === 1) return 'none';
  return `${isOrdered && quorum < replicas.length ? 'first ' : ''}${quorum} of ${replicas.join(',') || 'none'}`;
}

/** Returns the present setting and all candidates; null if they have no table, or if none was evaluated. */
export function candidatesTable(answer: QuorumTradeoffs): Table | null {
  const { advice, store = 'sqlite' } = answer;
  if (advice === undefined || !hasSettingsTable(answer) || advice.candidates.length === 0) return null;
  const { present, candidates, chosen, topology } = advice;
  const isChosen = ({ setting }: Evaluation): boolean => JSON.stringify(setting) === JSON.stringify(chosen?.setting);
  const isSet = chosen !== null && advice.lines.length === 0;
  const others = candidates.filter(({ copies }) => copies > 1 || present?.copies !== 1);
  const rows: readonly Row[] = [
    ...(present === null || isSet ? [] : [{ label: 'present', evaluation: present }]),
    ...others.map((evaluation) => ({ label: isChosen(evaluation) ? 'recommended' : '', evaluation })),
  ];
  const columns: readonly ColumnDefinition<Row>[] = [
    { heading: 'waits for', value: ({ evaluation }) => awaitedText(evaluation) },
    ...evaluationColumns(({ evaluation }: Row) => evaluation, topology.primary.zone).map(narrowed),
    { heading: 'setting', isBrief: true, value: ({ label }) => label },
  ];
  const withoutQuorum = descriptorOf(store)?.advice.withoutQuorum;
  const notes = [
    `With more followers down, ${withoutQuorum}.`,
    'A failover must promote the replica that has received most.',
    ...assumptionsOf(advice),
  ];
  return { ...tableOf(columns, rows, notes), chosenRow: rows.findIndex(({ label }) => label === 'recommended') };
}

/** Lets the table fit 80 columns. The copies are the first to be left out, because they follow from the quorum. */
function narrowed(column: ColumnDefinition<Row>): ColumnDefinition<Row> {
  return { ...column, wrapAt: Math.min(column.wrapAt ?? 9, 9), rank: column.heading.startsWith('copies') ? 1 : 0 };
}

function assumptionsOf({ topology: { primary, replicas }, chosen }: Advice): readonly string[] {
  const level = chosen?.setting.level ?? 'on';
  const zones = ['n1', ...replicas.map(({ id }) => id)].map((id) => `${id}=…`).join(',');
  return [
    ...(level === 'on' ? [] : [`These settings keep synchronous_commit = ${level}.`]),
    ...(primary.is_persistent
      ? []
      : ['These settings turn on appendonly. Without it, one restart of the primary loses writes at every quorum.']),
    ...(primary.zone === undefined ? [`If nodes can fail together, name their zones with \`--zones ${zones}\`.`] : []),
  ];
}

/** Returns the lines for a terminal, with nothing else in the lines that are copied; null if there is nothing to set. */
export function linesText({ advice }: QuorumTradeoffs): string | null {
  if (advice === undefined || advice.lines.length === 0) return null;
  const places = [...Map.groupBy(advice.lines, ({ place }) => place)];
  const lines = places.flatMap(([place, own]) => [`  ${place}:`, ...own.map(({ text }) => `    ${text}`)]);
  return ['To apply the recommended setting', ...lines].join('\n');
}

/** Returns the lines for a report; null if there is nothing to set. */
export function linesTable({ advice }: QuorumTradeoffs): Table | null {
  if (advice === undefined || advice.lines.length === 0) return null;
  const columns: readonly ColumnDefinition<ConfigLine>[] = [
    { heading: 'where', value: ({ place }) => place },
    { heading: 'line', isBrief: true, value: ({ text }) => text },
  ];
  return tableOf(columns, advice.lines);
}
