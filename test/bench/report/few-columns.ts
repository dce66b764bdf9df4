/**
 * Cuts the outputs for programs down to what a case is about, so that a new column or field of a row does not change its golden file.
 * whole-rows.test.ts has the whole rows.
 */
import { parse } from 'csv-parse/sync';
import { type CsvRow, columnsOf, toCsv } from '../../../src/lib/csv.ts';

/** The columns that tell the rows apart, and the main result of each kind of row. */
const MAIN_COLUMNS = ['kind', 'sweep', 'row', 'step', 'quorum', 'requests', 'avg_latency_ms', 'stale', 'status', 'effect', 'verdict'];

export const withRoundedNumbers = (text: string): string => text.replace(/(\.\d{3})\d+/g, '$1');

/** Returns the main columns that these rows have, and the further ones, which they must have. */
export function fewColumns(rows: readonly CsvRow[], further: readonly string[] = []): string {
  const all = columnsOf(rows);
  const missing = further.find((name) => !all.includes(name));
  if (missing !== undefined) throw new Error(`expected the column ${missing}, got ${all.join(', ')}`);
  return withRoundedNumbers(toCsv(rows, { columns: all.filter((name) => [...MAIN_COLUMNS, ...further].includes(name)) }));
}

export function fewColumnsOfCsv(csv: string): string {
  return fewColumns(parse(csv, { columns: true }) as CsvRow[]);
}

/** Returns JSON in which each row of a load has only its main fields, and each short object or list has one line. */
export function fewFieldsOfJson(json: string): string {
  const value: unknown = JSON.parse(json, (_, member: unknown) => {
    const isRowOfLoad = typeof member === 'object' && member !== null && 'writes_per_s' in member;
    return isRowOfLoad ? Object.fromEntries(Object.entries(member).filter(([name]) => MAIN_COLUMNS.includes(name))) : member;
  });
  return withRoundedNumbers(json.trim().includes('\n') ? compactJson(value, '') : JSON.stringify(value));
}

function compactJson(value: unknown, indent: string): string {
  const line = JSON.stringify(value);
  if (typeof value !== 'object' || value === null || Object.values(value).flat().every(isPlain)) return line;
  const members = Object.entries(value).map(([name, member]) => {
    return `${indent}  ${Array.isArray(value) ? '' : `"${name}": `}${compactJson(member, `${indent}  `)}`;
  });
  return [line[0], members.join(',\n'), indent + line.at(-1)].join('\n');
}

const isPlain = (value: unknown): boolean => typeof value !== 'object' || value === null;
