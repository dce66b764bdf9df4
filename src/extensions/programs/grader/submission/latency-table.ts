/**
 * Finds tables with a latency for each write quorum in the files of a submission: CSV, JSON, and tables in Markdown. Pure.
 *
 * A table has a row or a column for each quorum, or a row for each write. It may have several latencies, such as those of the client and of
 * the replication, or the mean and the median. Each of them makes a table here.
 */

import { CsvError, type Options, parse } from 'csv-parse/sync';
import { parseJson } from '../../../../lib/text.ts';
import type { SourceFile } from '../../labs/submission/source-settings.ts';

export interface LatencyTable {
  /** The file that has it. */
  readonly name: string;
  /** The heading of the latencies, if the table has several; else null. */
  readonly column: string | null;
  /** The latency by write quorum, with at least three quorums, in ascending order. In ms if the table tells its unit. */
  readonly latencies: ReadonlyMap<number, number>;
  readonly isInMs: boolean;
  /** True if its commas may separate thousands or decimals. Then `latencies` has them as thousands. */
  readonly isAmbiguous: boolean;
}

type Grid = readonly (readonly string[])[];

/** Files that may have such a table. */
export const TABLE_FILES = /(?<!package|package-lock|tsconfig)\.(csv|tsv|json|md|markdown)$/i;
const MIN_QUORUMS = 3;
/** No cluster of the course has more followers. */
const MAX_QUORUM = 31;
/** Deeper parts of a JSON document are not searched. */
const MAX_DEPTH = 6;
const QUORUM = /^(write)?quorums?$|^wq?$|^[kq]$/;
const LATENCY = /^(latenc(y|ies)|times?|durations?|responses?|rtt|ms|seconds|mean|avg|average|median|p50)$/;
const MEAN = /^(mean|avg|average)$/;
const MEDIAN = /^(median|p50)$/;
/** Other statistics, and other quantities. */
const OTHER =
  /^(min(imum)?|max(imum)?|std\w*|deviation|var\w*|count|total|sum|throughput|rps|ops|p(?!50)\d+|(?!50)\d+th|percentile|start|end|timestamp|errors?|fail\w*|delays?|reads?)$/;
const MS_OF: Readonly<Record<string, number>> = {
  ms: 1,
  msec: 1,
  milliseconds: 1,
  s: 1000,
  sec: 1000,
  secs: 1000,
  seconds: 1000,
  us: 0.001,
  µs: 0.001,
};
/** A number with its separators, and one that may be either a fraction or a number of thousands. */
const NUMBER = String.raw`\d{1,3}(?:,\d{3})+(?:\.\d+)?(?!\d)|\d{1,3}(?:\.\d{3})+,\d+|\d+(?:[.,]\d+)?`;
const VALUE = new RegExp(String.raw`^[~≈*\x60\s]*(${NUMBER})(e[-+]?\d+)?[*\x60\s]*([a-zµ]+)?`, 'i');
const UNDECIDED = /^[1-9]\d{0,2}[.,]\d{3}$/;
/** The line below the headings of a table in Markdown, without white space. */
const RULE = /^\|?:?-+:?(\|:?-+:?)*\|?$/;

export function findLatencyTables(file: SourceFile): LatencyTable[] {
  return gridsIn(file).flatMap((grid) => {
    const found = latenciesIn(grid);
    return (found.length > 0 ? found : latenciesIn(transposed(grid))).map((table) => ({ name: file.name, ...table }));
  });
}

function gridsIn({ name, text }: SourceFile): Grid[] {
  if (/\.json$/i.test(name)) return [...gridsInValue(parseJson(text), MAX_DEPTH)];
  return /\.[ct]sv$/i.test(name) ? [gridInCsv(text)] : gridsInMarkdown(text);
}

/** Returns the latencies of each column that has some: means first, then medians. */
function latenciesIn([headings = [], ...rows]: Grid): Omit<LatencyTable, 'name'>[] {
  const words = headings.map(wordsIn);
  const quorumAt = words.findIndex((each) => each.some((word) => QUORUM.test(word)) && !each.some((word) => LATENCY.test(word)));
  const isLatency = (each: readonly string[]) => each.some((word) => LATENCY.test(word)) && !each.some((word) => OTHER.test(word));
  const columns = words.flatMap((each, index) => (index !== quorumAt && isLatency(each) ? [{ index, words: each }] : []));
  if (quorumAt === -1) return [];
  const rankOf = ({ words: own }: Column) => [MEAN, MEDIAN, /./].findIndex((kind) => own.some((word) => kind.test(word)));
  return columns
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .flatMap((column) => {
      const found = latenciesOf(column, quorumAt, rows, headings.length);
      return found === null ? [] : [{ ...found, column: columns.length === 1 ? null : (headings[column.index] ?? null) }];
    });
}

interface Column {
  readonly index: number;
  /** Those of its heading. */
  readonly words: readonly string[];
}

function latenciesOf(
  column: Column,
  quorumAt: number,
  rows: Grid,
  width: number,
): Pick<LatencyTable, 'latencies' | 'isInMs' | 'isAmbiguous'> | null {
  const unit = column.words.find((word) => MS_OF[word] !== undefined);
  const found = rows.flatMap((row) => {
    const quorum = Number(/^\D*(\d+)/.exec(row[quorumAt] ?? '')?.[1] ?? Number.NaN);
    const cell = (row[column.index] ?? '').replace(/(?<=\d)[\s'’](?=\d{3}(?!\d))/g, '');
    const [, digits = '', exponent = '', own = unit] = VALUE.exec(cell) ?? [];
    const isUsable = quorum >= 1 && quorum <= MAX_QUORUM && digits !== '';
    return isUsable ? [{ quorum, digits, exponent, msOfUnit: MS_OF[own?.toLowerCase() ?? ''] }] : [];
  });
  const marks = new Set(found.flatMap(({ digits }) => decimalMark(digits) ?? []));
  const [common = '.'] = marks.size === 1 ? marks : [];
  const samples = found.map(({ digits, exponent, ...rest }) => {
    const [whole = '', fraction = ''] = digits.split(decimalMark(digits) ?? common);
    return { ...rest, latency: Number(`${whole.replace(/[.,]/g, '')}.${fraction}${exponent}`) };
  });
  const byQuorum = [...Map.groupBy(samples, ({ quorum }) => quorum)].toSorted(([a], [b]) => a - b);
  if (byQuorum.length < MIN_QUORUMS) return null;
  const meanOf = (some: typeof samples) => some.reduce((sum, { latency, msOfUnit = 1 }) => sum + latency * msOfUnit, 0) / some.length;
  return {
    latencies: new Map(byQuorum.map(([quorum, some]) => [quorum, meanOf(some)])),
    isInMs: samples.every(({ msOfUnit }) => msOfUnit !== undefined),
    isAmbiguous:
      (marks.size !== 1 && found.some(({ digits }) => digits.includes(','))) ||
      // A comma without quotes has split a number of a CSV file.
      rows.some((row) => row.slice(width).some((cell) => cell !== '')),
  };
}

/** Returns what separates the decimals of a number; null if it has none, or if the number itself does not show it. */
function decimalMark(digits: string): '.' | ',' | null {
  const marks = digits.match(/[.,]/g) ?? [];
  const last = marks.at(-1);
  if (last === undefined || UNDECIDED.test(digits)) return null;
  const isRepeated = marks.length > 1 && marks.every((mark) => mark === last);
  return (last === ',') === isRepeated ? '.' : ',';
}

/** `avgLatency_ms` becomes `avg`, `latency` and `ms`. */
function wordsIn(heading: string): string[] {
  const text = heading.replace(/([a-z\d])([A-Z])/g, '$1 $2').toLowerCase();
  return text.split(/[^\p{L}\d]+/u).filter(Boolean);
}

function transposed(grid: Grid): Grid {
  const width = Math.max(0, ...grid.map(({ length }) => length));
  // A table of single writes is long, and has no quorum for each column.
  return width > MAX_QUORUM + 1 || grid.length > MAX_QUORUM
    ? []
    : Array.from({ length: width }, (_, index) => grid.map((row) => row[index] ?? ''));
}

function gridInCsv(text: string): Grid {
  const all = text.split(/\r\n?|\n/).filter((line) => line.trim() !== '' && !line.startsWith('#'));
  // A title or Excel's `sep=` may precede the header, which has text in several cells.
  const headerAt = all.findIndex((line) => line.split(/[\t;,]/).filter((each) => each.trim() !== '').length > 1);
  const lines = all.slice(Math.max(0, headerAt));
  const delimiter = ['\t', ';', ','].find((each) => lines[0]?.includes(each)) ?? ',';
  const options = { delimiter, bom: true, trim: delimiter !== '\t', relax_column_count: true };
  return rowsInCsv(lines, options).map((row) => row.map((cell) => cell.trim()));
}

/** Students' scripts write these files. A quote that is not closed would swallow the later rows, so such a file is read line by line. */
function rowsInCsv(lines: readonly string[], options: Options & { readonly delimiter: string }): string[][] {
  const text = lines.join('\n');
  try {
    return parse(text, options);
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    // A quote within a cell, as in `5" disk`, is text.
    if (error.code === 'INVALID_OPENING_QUOTE' && !options.relax_quotes) return rowsInCsv(lines, { ...options, relax_quotes: true });
    if (lines.length > 1) return lines.flatMap((line) => rowsInCsv([line], options));
    return [text.split(options.delimiter).map((cell) => cell.trim().replace(/^"|"$/g, ''))];
  }
}

function gridsInMarkdown(text: string): Grid[] {
  const lines = text.split(/\r?\n/);
  const cellsOf = (line: string) =>
    line
      .trim()
      .replace(/^\||\|$/g, '')
      .split('|')
      .map((cell) => cell.trim());
  return lines.flatMap((line, index) => {
    const above = lines[index - 1];
    if (above === undefined || !above.includes('|') || !RULE.test(line.replace(/\s/g, ''))) return [];
    const end = lines.findIndex((each, at) => at > index && !each.includes('|'));
    return [[above, ...lines.slice(index + 1, end === -1 ? undefined : end)].map(cellsOf)];
  });
}

function* gridsInValue(value: unknown, deep: number): Iterable<Grid> {
  if (typeof value !== 'object' || value === null || deep === 0) return;
  if (Array.isArray(value)) {
    yield gridOf(value);
    // The elements of a long list are samples.
    if (value.length > MAX_QUORUM) return;
  } else {
    const entries = Object.entries(value);
    // { "1": 12.5 }, { "quorum_1": { "mean": 12.5 } } or { "1": [12, 13] }
    const byQuorum = entries.filter(([name]) => /^\D*\d+$/.test(name));
    yield gridOf(
      byQuorum.flatMap(([quorum, each]) => [each].flat().map((one) => ({ ...(isRecord(one) ? one : { latency: one }), quorum }))),
    );
    // { "quorums": [1, 2], "latencies": [12, 25] }
    const lists = entries.filter(([, each]) => Array.isArray(each)) as [string, unknown[]][];
    yield transposed(lists.map(([name, list]) => [name, ...list.map(String)]));
  }
  for (const each of Object.values(value)) yield* gridsInValue(each, deep - 1);
}

function gridOf(rows: readonly unknown[]): Grid {
  const records = rows.filter(isRecord);
  const names = [...new Set(records.flatMap(Object.keys))];
  return [names, ...records.map((record) => names.map((name) => String(record[name] ?? '')))];
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
