/** Reads the table of settings from the output of `kvctl bench --database --wide`, as an administrator would. */

/** Lines that kvctl printed under one heading. */
export interface Instruction {
  readonly place: string;
  readonly lines: readonly string[];
}

export interface PrintedRow {
  /** For example `1 of n2,n3`. */
  readonly name: string;
  /** As printed: `12.5`, `~12.5` or `-`. */
  readonly mean: string;
  readonly copies: number;
  readonly mayBeDown: number;
  readonly leavesZone: boolean;
  readonly label: string;
  readonly instructions: readonly Instruction[];
}

export function printedRows(output: string): PrintedRow[] {
  const rows = output.matchAll(/^(none|(?:first )?\d+ of \S+) +(~?[\d.]+|-) +(\d+|-) +(\d+) *(yes|no)? *(.*)$/gm);
  return [...rows].map(([, name = '', mean = '', copies, mayBeDown, outside, label = '']) => {
    const block = new RegExp(`^To wait for ${name}\\n((?: .*\\n)+)`, 'm').exec(output)?.[1] ?? '';
    const places = [...block.matchAll(/^ {2}(\S.*):\n((?: {4}.*\n)+)/gm)];
    const instructions = places.map(([, place = '', lines = '']) => ({ place, lines: lines.trim().split(/\n +/) }));
    return { name, mean, copies: Number(copies), mayBeDown: Number(mayBeDown), leavesZone: outside === 'yes', label, instructions };
  });
}
