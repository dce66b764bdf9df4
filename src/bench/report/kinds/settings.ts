/** The settings of a database as blocks of a report. */
import type { QuorumTradeoffs } from '../../measure/result-schema.ts';
import { candidatesTable, linesTable, linesText } from '../advice-tables.ts';
import { type Block, tableBlock } from '../document.ts';

/** Returns none for kvctl's own store. */
export function settingBlocks(answer: QuorumTradeoffs | undefined): Block[] {
  if (answer === undefined) return [];
  const [candidates, text, table] = [candidatesTable(answer), linesText(answer), linesTable(answer)];
  return [
    ...(candidates === null ? [] : [tableBlock(candidates, 'What each setting costs and protects')]),
    ...(text === null || table === null
      ? []
      : [{ kind: 'configuration', text, table, title: 'To apply the recommended setting' } as const]),
  ];
}
