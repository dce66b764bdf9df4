/** Prints a parity table, which has a column for each follower and can therefore be wider than the terminal. */
import { fits, type Table } from '../../bench/report/tables/table.ts';
import type { Output } from '../output/output.ts';

const GAP = 2;

export function wholeTableText(out: Output, table: Table): string {
  return out.wholeReportTable(fits(table, out.width + GAP, GAP) ? table : withNumberedNames(table));
}

/** Shortens the headings `follower1`, `follower2`, … to `…1`, `…2`, …, with a note. Returns the table itself for other names. */
function withNumberedNames(table: Table): Table {
  const names = table.columns.map(({ heading, isNode }) => (isNode ? /^(\D{3,})(\d+)$/.exec(heading) : null));
  const numbered = names.filter((name) => name !== null);
  const [first] = numbered;
  if (first === undefined || numbered.some(([, prefix]) => prefix !== first[1])) return table;
  const columns = table.columns.map((column, index) => {
    const number = names[index]?.[2];
    return number === undefined ? column : { ...column, heading: `…${number}` };
  });
  return { ...table, columns, notes: [`…${first[2]} is ${first[0]}`, ...table.notes] };
}
