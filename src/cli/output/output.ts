/**
 * Prints the output of a command: its result on stdout, in the format of -o, and everything else on stderr. Commands never write to either
 * directly, so that scripts can rely on both.
 */

import {
  fits,
  fitTable,
  headingLines,
  type Table as ReportTable,
  splitTable,
  withoutHiddenColumns,
} from '../../bench/report/tables/table.ts';
import type { ProgressText } from '../../io/progress.ts';
import { type CsvRow, cellText, columnsOf, toCsv } from '../../lib/csv.ts';
import { jsonText } from '../../lib/deep-json.ts';
import type { KvctlError } from '../../lib/errors.ts';
import { markdownRows } from '../../lib/markdown.ts';
import { markdownText } from '../../lib/text.ts';
import type { Format } from '../options/parsers.ts';
import { type ProgressStyle, runSteps, type ShownStep } from './progress.ts';
import { type Cell, GAP, layOutTable, type PrintedColumn, padTable } from './table.ts';
import { type ColorMode, type Paint, painter, printText, sanitize, wantsColor } from './terminal.ts';

export interface OutputOptions {
  readonly format: Format;
  readonly color: ColorMode;
  readonly isQuiet: boolean;
  /** True if tables, also those in Markdown, are to have all their columns. */
  readonly isWide?: boolean;
}

/** The result of a command in all formats. Only the requested one is computed. */
export interface CommandResult {
  /** Returns the text for people. It may contain tables of `out.table` and colours of `out.paint`. */
  readonly table: () => string;
  /** The document of -o json, with names in snake_case. `schema_version` is added to it. */
  readonly json: object;
  /** The rows of ndjson, csv and md: flat objects with names in snake_case. By default the document is the only row. */
  readonly rows?: readonly object[];
  /** The header of csv and md if there are no rows. Every result that can be empty needs it. */
  readonly columns?: readonly string[];
  /** Returns the Markdown; by default a table of `rows`. */
  readonly md?: () => string;
  /**
   * How the text is filtered. Absent: it is prose, which may be reformatted for the terminal. `data`: it is a stored value or a script,
   * of which only control characters are replaced. `value`: like `data`, but a pipe gets the control characters, too.
   */
  readonly content?: 'data' | 'value';
  /** True if the CSV is mainly opened in spreadsheets, which must not evaluate cells as formulas; see `toCsv`. */
  readonly isForSpreadsheets?: boolean;
}

/** A result whose items arrive page by page. */
export interface PagedResult<Item extends object> {
  readonly pages: AsyncIterable<readonly Item[]>;
  /** The members of an item, which are also the headings in every format. */
  readonly columns: readonly (keyof Item & string)[];
  /** Returns the lines of the table for one page. */
  readonly cells: (items: readonly Item[]) => readonly (readonly Cell[])[];
  /** Returns the members of the JSON document that follow `items`. It is called after the last page. */
  readonly rest: () => object;
}

/** The width if neither stdout nor stderr is a terminal. */
const DEFAULT_WIDTH = 120;

/** How many lines at the end are always shown of a result that is too long for the window. */
const KEPT_LAST_LINES = 6;

const CLEAR_SCREEN = '\u001b[2J\u001b[H';
/** Moves the cursor to the top left, and erases everything below it. */
const HOME_AND_ERASE = '\u001b[H\u001b[J';

/** Part of every JSON document. It is raised by changes that existing readers would not understand. */
const SCHEMA_VERSION = 1;

export class Output {
  readonly format: Format;
  readonly isQuiet: boolean;
  /** True if tables are to have all their columns. */
  readonly isWide: boolean;
  /** Colours text for stdout. */
  readonly paint: Paint;
  readonly isTty: boolean;
  readonly #paintStderr: Paint;
  readonly #progress: ProgressStyle;
  readonly #stdout: NodeJS.WriteStream;
  readonly #stderr: NodeJS.WriteStream;
  readonly #printedOnce = new Set<string>();
  #hasResult = false;

  constructor(options: OutputOptions, process: Pick<NodeJS.Process, 'stdout' | 'stderr' | 'env'>) {
    const { stdout, stderr, env } = process;
    this.format = options.format;
    this.isQuiet = options.isQuiet;
    this.isWide = options.isWide ?? false;
    this.isTty = stdout.isTTY === true;
    this.paint = painter(wantsColor(options.color, this.isTty, env));
    this.#paintStderr = painter(wantsColor(options.color, stderr.isTTY === true, env));
    // Some CI systems have terminals of width 0, on which nothing can be drawn. With ACCESSIBLE=1, screen readers get each line once.
    const isAnimationOff = env['TERM'] === 'dumb' || (env['CI'] ?? '') !== '' || !['', '0', 'false'].includes(env['ACCESSIBLE'] ?? '');
    // The terminal of a notebook cannot move its cursor up.
    const isNotebook = env['JPY_PARENT_PID'] !== undefined;
    const isLive = stderr.isTTY === true && stderr.columns > 0 && !isAnimationOff && !isNotebook;
    const mode = isLive ? 'live' : 'plain';
    this.#progress = { mode: options.isQuiet ? 'silent' : mode, paint: this.#paintStderr, stderr };
    this.#stdout = stdout;
    this.#stderr = stderr;
  }

  /** True if a running step is animated on a terminal, where somebody waits for it. */
  get isLive(): boolean {
    return this.#progress.mode === 'live';
  }

  /** Width for tables and charts, in characters. If stdout is a pipe, this is the width of the terminal at stderr. */
  get width(): number {
    return this.#stdout.columns || this.#stderr.columns || DEFAULT_WIDTH;
  }

  /** Prints the result. A command calls this once, even if its exit code is not 0. */
  result(result: CommandResult): void {
    this.#hasResult = true;
    const text = this.#render(result);
    // CSV in a file or pipe keeps the exact stored text. JSON and Markdown contain no control characters in any case.
    const machineContent = this.format === 'csv' ? 'value' : 'data';
    const content = this.format === 'table' ? result.content : machineContent;
    if (content === undefined) printText(this.#stdout, text);
    else this.#stdout.write(content === 'value' && !this.isTty ? text : sanitize(text));
  }

  /**
   * Prints a result of any size while its items arrive. As JSON it is a document with the member `items`, and with what `rest`
   * returns after the last one. The columns of a table never get narrower from page to page.
   */
  async pages<Item extends object>({ pages, columns, cells, rest }: PagedResult<Item>): Promise<void> {
    const write = (text: string) => {
      // After the first write, `failure` must not print an error document on stdout.
      this.#hasResult = true;
      return new Promise<void>((resolve) => void this.#stdout.write(text, () => resolve()));
    };
    const content = this.format === 'csv' && !this.isTty ? (text: string) => text : sanitize;
    let count = 0;
    let widths: readonly number[] = [];
    const formatPage = (items: readonly Item[]): string => {
      const rows = items as readonly CsvRow[];
      const isFirst = count === 0;
      switch (this.format) {
        case 'json':
          return rows.map((row, i) => `${isFirst && i === 0 ? '' : ','}\n${indented(jsonText(row, 2), 4)}`).join('');
        case 'ndjson':
          return toNdjson(rows);
        case 'csv':
          // Only the first page has the header: one line in CSV and tables, two in Markdown.
          return dropLines(toCsv(rows, { columns }), isFirst ? 0 : 1);
        case 'md':
          return dropLines(withLineFeed(toMarkdown(rows, columns)), isFirst ? 0 : 2);
        case 'table': {
          const table = padTable(columns, cells(items), this.paint, widths);
          widths = table.widths;
          return dropLines(withLineFeed(table.lines.join('\n')), isFirst ? 0 : 1);
        }
      }
    };
    const head = this.format === 'json' ? `{\n  "schema_version": ${SCHEMA_VERSION},\n  "items": [` : '';
    for await (const items of pages) {
      // A page may have only keys that are not committed yet.
      if (items.length === 0) continue;
      await write(`${count === 0 ? head : ''}${content(formatPage(items))}`);
      count += items.length;
    }
    if (this.format !== 'json') {
      // An empty result still has its header.
      if (count === 0) await write(content(formatPage([])));
      return;
    }
    // The remaining members continue the open document, so their opening brace is removed.
    const tail = JSON.stringify(rest(), null, 2).slice('{\n'.length);
    await write(`${count === 0 ? head : '\n  '}],\n${tail}\n`);
  }

  /** Prints a result that is refreshed: on a terminal in place of the one before, and cut to its height; else below it. */
  redraw(result: CommandResult): void {
    const canRedraw = this.isTty && this.format === 'table' && this.#stdout.rows > 0;
    if (!canRedraw) return this.result(result);
    this.#stdout.write(this.#hasResult ? HOME_AND_ERASE : CLEAR_SCREEN);
    const lines = result.table().split('\n');
    const hidden = lines.length - (this.#stdout.rows - 2);
    // Problems are reported at the end, so lines in the middle are left out.
    const shown =
      hidden <= 0 ? lines : lines.toSpliced(-KEPT_LAST_LINES - hidden, hidden, `… ${hidden} lines more; a higher window shows them`);
    this.result({ ...result, table: () => shown.join('\n') });
  }

  /** Prints one line of a result without end, as of `logs --follow`. On a terminal, a long line continues below `indentation` characters. */
  line(text: string, indentation?: number): void {
    this.#hasResult = true;
    if (this.format === 'table') printText(this.#stdout, `${text}\n`, { indentation });
    else this.#stdout.write(sanitize(`${text}\n`));
  }

  /** Prints a remark on stderr, unless --quiet is given. */
  note(text: string): void {
    if (!this.isQuiet) this.#printToStderr(text);
  }

  /** Prints the verdict of a run on stderr, even with --quiet, unless the result is a table, which has that line. */
  verdict(text: string): void {
    if (this.format !== 'table') this.#printToStderr(text);
  }

  /** Prints a warning on stderr, even with --quiet. Its further lines are indented, so that they cannot pass for another warning. */
  warn(text: string): void {
    this.#printToStderr(`${this.#paintStderr('yellow', 'warning:')} ${text.replace(/\n(?=\S)/g, '\n  ')}`);
  }

  /** Prints a note or a warning unless it was printed before, for code that a command runs repeatedly. */
  once(kind: 'note' | 'warn', text: string): void {
    if (!this.#printedOnce.has(text)) this[kind](text);
    this.#printedOnce.add(text);
  }

  /** Prints the error that ended the command. If JSON was asked for and no result was printed, stdout gets the error as a document. */
  failure(error: KvctlError): void {
    if (!this.#hasResult && (this.format === 'json' || this.format === 'ndjson')) {
      const json = error.toBody();
      this.result({ table: () => '', json });
    }
    this.#printToStderr(`${this.#paintStderr('red', 'kvctl:')} ${error.message}`);
  }

  /** Returns a table as text, for `CommandResult.table`. A column whose heading begins with `>` is aligned to the right. */
  table(columns: readonly PrintedColumn[], rows: readonly (readonly Cell[])[]): string {
    return layOutTable(columns, rows, this.paint).join('\n');
  }

  /**
   * Returns a table of a report as text. If the terminal is too narrow, its least important columns are left out. With --wide, or if the
   * essential ones have no room, the table is split.
   */
  reportTable(table: ReportTable): string {
    if (this.isWide) return this.wholeReportTable(table);
    const narrowed = fitTable(withoutHiddenColumns(table), this.width + GAP, GAP);
    // The lines of a wrapped cell have become rows, which would be empty in the other parts.
    return narrowed.columns.at(-1)?.isWrapped || fits(narrowed, this.width + GAP, GAP)
      ? this.#layOut(narrowed)
      : this.wholeReportTable(narrowed);
  }

  /**
   * Returns a table of a report with all its columns. If the terminal is too narrow, it is split into parts below each other, which all
   * begin with the first column.
   */
  wholeReportTable(table: ReportTable): string {
    return splitTable(table, this.width + GAP, GAP)
      .map((part) => this.#layOut(part))
      .join('\n');
  }

  /** Runs steps one after the other and shows their progress. */
  steps(steps: readonly ShownStep[]): Promise<void> {
    return runSteps(steps, this.#progress);
  }

  /** Runs one step and returns its result. The step is marked as failed if it throws, or if `isSuccess` rejects the result. */
  async step<T>(title: string, work: (progress: ProgressText) => Promise<T>, isSuccess: (value: T) => boolean = () => true): Promise<T> {
    let outcome: { value: T } | undefined;
    const run = async (progress: ProgressText) => {
      outcome = { value: await work(progress) };
      if (!isSuccess(outcome.value)) throw new Error(title);
    };
    await this.steps([{ title, run }]).catch((error: unknown) => {
      // If there is an outcome, the error is the one thrown above, which only marks the step as failed.
      if (outcome === undefined) throw error;
    });
    return (outcome as unknown as { value: T }).value;
  }

  /** Runs a step that may find nothing to do, and returns its result. The step gets a tick only if `hasChanged` accepts the result. */
  async change<T>(title: string, work: (progress: ProgressText) => Promise<T>, hasChanged: (value: T) => boolean): Promise<T> {
    const results: T[] = [];
    const run = async (progress: ProgressText): Promise<'done' | 'unchanged'> => {
      const value = await work(progress);
      results.push(value);
      return hasChanged(value) ? 'done' : 'unchanged';
    };
    await this.steps([{ title, run }]);
    return results[0] as T;
  }

  /**
   * Headings may have several lines, and are aligned at the bottom. Their first line is the table's header, and the others are bold rows.
   */
  #layOut({ columns, rows, notes }: ReportTable): string {
    const lines = columns.map(headingLines);
    const height = Math.max(1, ...lines.map(({ length }) => length));
    const [top = [], ...others] = Array.from({ length: height }, (_, line) =>
      lines.map((heading) => heading[line - height + heading.length] ?? ''),
    );
    const headings = top.map((text, index) => `${columns[index]?.isNumber ? '>' : ''}${text}`);
    const lowerHeadingRows = others.map((row) => row.map((text) => this.paint('bold', text)));
    return [this.table(headings, [...lowerHeadingRows, ...rows]), ...notes].join('\n');
  }

  #printToStderr(text: string): void {
    printText(this.#stderr, `${text}\n`);
  }

  #render(result: CommandResult): string {
    const document: CsvRow = { schema_version: SCHEMA_VERSION, ...result.json };
    const rows = (result.rows ?? [document]) as readonly CsvRow[];
    const columns = rows.length === 0 ? result.columns : undefined;
    switch (this.format) {
      case 'table':
        return withLineFeed(result.table());
      case 'json':
        return `${jsonText(document, 2)}\n`;
      case 'ndjson':
        return toNdjson(rows);
      case 'csv':
        return toCsv(rows, { columns, isForSpreadsheets: result.isForSpreadsheets ?? false });
      case 'md':
        return withLineFeed(result.md?.() ?? toMarkdown(rows, columns));
    }
  }
}

function withLineFeed(text: string): string {
  return text === '' || text.endsWith('\n') ? text : `${text}\n`;
}

/** Returns the text without its first lines. */
function dropLines(text: string, first: number): string {
  let at = 0;
  for (let i = 0; i < first; i += 1) at = text.indexOf('\n', at) + 1;
  return text.slice(at);
}

function indented(text: string, by: number): string {
  return text.replace(/^|(?<=\n)/g, ' '.repeat(by));
}

/**
 * Returns a Markdown table, with numbers aligned to the right. Its columns are the members of the rows, in the order in which they first
 * appear. Stored values stay text.
 */
export function toMarkdown(rows: readonly CsvRow[], columns: readonly string[] = columnsOf(rows)): string {
  const isNumber = (column: number) => rows.length > 0 && rows.every((row) => typeof row[columns[column] ?? ''] === 'number');
  const cells = rows.map((row) => columns.map((column) => markdownCell(cellText(row[column]))));
  return markdownRows(columns.map(markdownCell), cells, isNumber);
}

export function toNdjson(rows: readonly CsvRow[]): string {
  return rows.map((row) => `${jsonText(row)}\n`).join('');
}

function markdownCell(text: string): string {
  return text.split(/\r?\n/).map(markdownText).join('<br>');
}
