/**
 * The report of a run as a document. Each kind of run builds one (kinds/), and the terminal, Markdown and the web page only lay it out
 * (formats/). The web page of a scenario leaves out what it has already shown (formats/condense.ts).
 *
 * A document has, in this order: the headline, the parts, the summary, and the sections, which a web page folds away. The parts, the
 * summary and the sections consist of blocks, such as a table or a chart.
 */
import type { Judgement } from '../../history/judgement.ts';
import type { Chart } from './charts/chart.ts';
import type { Matrices, Table, TitledTable } from './tables/table.ts';

export interface ReportDocument {
  /** Says what was run, to a reader who did not run it. */
  readonly title: string;
  readonly headline: Headline;
  /**
   * Where a terminal shows the headline: at the `top`, or at the `end`, where it stays in view. Pages always begin with it. `verdict` means
   * that the headline says the same as the verdict, so each format shows only one of the two.
   */
  readonly headlineAt: 'top' | 'end' | 'verdict';
  /** The report of a single sweep has a part for each question, such as "Do the replicas match the leader?". Other reports have none. */
  readonly parts: readonly ReportPart[];
  /** What else was measured. It follows the parts, and needs no click either. */
  readonly summary: readonly Block[];
  /** The recommendation, which follows the measurements. */
  readonly advice: readonly string[];
  /** True if a terminal shows the advice without --wide. */
  readonly isAdviceProminent?: boolean;
  /** Explains the exit code; null for an ordinary success. */
  readonly verdict: TonedLine | null;
  /** Workload, seed, cluster and time of the run, for small print. */
  readonly circumstances: readonly string[];
  readonly sections: readonly ReportSection[];
  /** True if the web page begins with the first chart beside the first table, and says nothing twice (formats/condense.ts). */
  readonly isCondensed?: boolean;
}

export interface Headline {
  /** One sentence: the result. */
  readonly text: string;
  /** Further sentences; may be empty. */
  readonly reason: string;
  /** True if the result is not the expected one. */
  readonly isBad?: boolean;
  /** The same without the sentences that only repeat the tables and lists above it; absent if a terminal shows all. */
  readonly inTerminal?: Headline;
}

export interface TonedLine {
  readonly text: string;
  /** What the web page shows of a verdict whose `text` also says what to add to the scenario file. */
  readonly onPage?: string;
  readonly tone?: 'good' | 'bad' | 'doubtful';
  /** In a list, the relative URL to which a page links the line. */
  readonly href?: string;
}

export interface ReportPart {
  readonly title: string;
  /** Paragraphs with the values of this run. A terminal shows them with --wide. */
  readonly explanation: readonly string[];
  readonly blocks: readonly Block[];
}

export interface ReportSection {
  readonly title: string;
  /** A terminal shows a `detail` with --wide. A `reference` is only on pages. */
  readonly level: 'detail' | 'reference';
  readonly blocks: readonly Block[];
  /** True if the web page shows it without a click. */
  readonly isOpen?: boolean;
}

/** Explanations by their terms. */
export type Terms = Readonly<Record<string, string>>;

export type Block =
  | { readonly kind: 'text'; readonly text: string }
  /** A terminal shows a list with `isClosing` after all other blocks, so that it stays in view. */
  | { readonly kind: 'list'; readonly title?: string; readonly lines: readonly TonedLine[]; readonly isClosing?: true }
  | TableBlock
  | ChartBlock
  | { readonly kind: 'terms'; readonly terms: Terms }
  | { readonly kind: 'command'; readonly label: string; readonly command: string }
  /** Lines of configuration. A terminal shows `text`, in which nothing else is on the lines that are copied. */
  | { readonly kind: 'configuration'; readonly text: string; readonly title: string; readonly table: Table }
  | { readonly kind: 'judgement'; readonly title: string; readonly judgement: Judgement };

interface Copy {
  /** True if other blocks have its facts, so that a condensed page leaves it out. */
  readonly isCopy?: boolean;
}

interface TableBlock extends Copy, Pick<TitledTable, 'shortTitle' | 'topic'> {
  readonly kind: 'table';
  readonly table: Table;
  readonly title: string;
  readonly subtitle?: readonly string[];
  readonly isTitleShown: boolean;
  /** True if a narrow terminal splits the table instead of leaving out columns. */
  readonly isWhole?: boolean;
  /** The line that a terminal shows in place of the table, unless it has --wide. */
  readonly line?: string;
  /** The table that a terminal with --wide shows in its place; null if another table then has its facts. */
  readonly wide?: TitledTable | null | undefined;
  /** A terminal shows these in place of the table if they fit. With --wide and in Markdown, they precede it. A web page folds the table. */
  readonly matrices?: Matrices | undefined;
}

export interface ChartBlock extends Copy {
  readonly kind: 'chart';
  readonly chart: Chart;
}

/** Returns the blocks of all parts and then the summary, as one list. With `isExplained`, each part is followed by its explanation. */
export function mainBlocks({ parts, summary }: ReportDocument, isExplained = true): Block[] {
  const blocks: Block[] = [];
  for (const part of parts) {
    blocks.push(...part.blocks);
    if (isExplained) blocks.push(...textBlocks(...part.explanation));
  }
  return [...blocks, ...summary];
}

/** Puts the matrices of each table before it. */
export function withMatrices(blocks: readonly Block[]): Block[] {
  return blocks.flatMap((block) => {
    if (block.kind !== 'table' || block.matrices === undefined) return block;
    const { matrices, ...list } = block;
    return [...titledBlocks(...matrices.tables.map((each) => ({ ...each, table: { ...each.table, notes: [] } }))), list];
  });
}

/** Returns all charts that get files, the main one first. */
export function chartsOf(document: ReportDocument): readonly Chart[] {
  // Only the charts above the sections need `large`, their variant for wide screens.
  const inSections = document.sections.flatMap(({ blocks }) => chartsIn(blocks)).flatMap((chart) => [chart, ...(chart.panels ?? [])]);
  return [...chartsIn(mainBlocks(document)), ...inSections.map(({ large: _, ...chart }) => chart)];
}

export function chartsIn(blocks: readonly Block[]): Chart[] {
  return blocks.flatMap((block) => (block.kind === 'chart' ? [block.chart] : []));
}

/** Returns the first sentence as the headline, and the others as its reason. */
export function headlineFrom([first, ...others]: readonly string[]): Headline {
  return { text: first ?? 'Nothing was measured.', reason: others.join(' ') };
}

export function textBlocks(...sentences: readonly (string | null)[]): Block[] {
  return sentences.flatMap((text) => (text === null ? [] : [{ kind: 'text', text }]));
}

export function listBlocks(lines: readonly string[]): Block[] {
  return lines.length === 0 ? [] : [{ kind: 'list', lines: lines.map((text) => ({ text })) }];
}

/** Returns a table whose title only screen readers get. */
export function tableBlock(table: Table, title: string): Block {
  return { kind: 'table', table, title, isTitleShown: false };
}

export function titledBlocks(...tables: readonly (TitledTable | null)[]): Block[] {
  return tables.flatMap((each) => (each === null ? [] : [{ kind: 'table', ...each, isTitleShown: true }]));
}

export function chartBlocks(...charts: readonly (Chart | null)[]): Block[] {
  return charts.flatMap((chart) => (chart === null ? [] : [{ kind: 'chart', chart }]));
}
