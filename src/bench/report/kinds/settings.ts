/**
 * The replication settings of a database as blocks of a report: a table that compares them, and the statements that apply them.
 *
 * `answer` is the stored list of what each quorum costs and protects. Only a database has `answer.advice`: its `candidates` are the
 * possible settings, and its `lines` are the statements that apply the recommended one.
 */

import type { MeasuredStore } from '../../../store/api/store.ts';
import type { Advice } from '../../../traits/advice/topology.ts';
import type { QuorumTradeoffs } from '../../analysis/schemas/result-schema.ts';
import { type Block, tableBlock } from '../document.ts';
import { candidatesTable, hasSettingsTable, linesNotes, linesTable, linesText, UNLESS_MANAGED } from '../tables/advice-tables.ts';

/** Returns the settings of a database that is planned, or that kvctl has started; none for kvctl's own store. */
export function settingBlocks(answer: QuorumTradeoffs | undefined): Block[] {
  if (answer?.advice === undefined) return [];
  const { advice, store = 'sqlite' } = answer;
  const notes = linesNotes(store, advice.topology);
  const configuration: Block = {
    kind: 'configuration',
    title: 'To apply the recommended setting',
    text: [`To apply this setting, ${UNLESS_MANAGED}`, linesText(advice.lines), ...notes].join('\n'),
    table: linesTable(advice.lines, `setting, ${UNLESS_MANAGED}`, notes),
  };
  const blocks = hasSettingsTable(answer) ? candidateBlocks(advice, store) : [];
  if (advice.lines.length > 0) blocks.push(configuration);
  return blocks;
}

export function candidateBlocks(advice: Advice, store: MeasuredStore): Block[] {
  const table = candidatesTable(advice, store);
  return table === null ? [] : [tableBlock(table, 'What each setting costs and protects')];
}
