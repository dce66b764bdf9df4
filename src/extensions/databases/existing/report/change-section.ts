import { type Block, type ReportSection, textBlocks } from '../../../../bench/report/document.ts';
import { linesNotes, linesTable, linesText, settingChanges, UNLESS_MANAGED } from '../../../../bench/report/tables/advice-tables.ts';
import type { MeasuredStore } from '../../../../store/api/store.ts';
import type { Advice } from '../../../../traits/advice/topology.ts';

/** Returns how to get from the present setting of an existing database to each other one. */
export function changeSection(advice: Advice, store: MeasuredStore): ReportSection {
  const changes = settingChanges(advice, store).map(
    ({ title, lines }): Block => ({
      kind: 'configuration',
      title,
      text: `${title}\n${linesText(lines)}`,
      table: linesTable(lines, 'statement'),
    }),
  );
  const notes = changes.length === 0 ? [] : textBlocks(linesNotes(store, advice.topology).join(' ') || null);
  return { title: `To change the setting, ${UNLESS_MANAGED}`, level: 'detail', blocks: [...changes, ...notes] };
}
