/**
 * Leaves out of a web page what the same page has already shown. The terminal and Markdown get the whole document, and each chart keeps
 * its files.
 *
 * Invariant: no title is read or compared. Curves are compared by their rows, values and marks, and tables by their topic and cells.
 * Only a note or a line of small print is compared as a text, and always as a whole.
 */
import type { Chart, Picture } from '../charts/chart.ts';
import { isExactZero, type Point } from '../charts/point.ts';
import { type Block, type ReportDocument, textBlocks } from '../document.ts';
import { mainColumns, type TitledTable } from '../tables/table.ts';

/** What the page has shown so far. */
interface Shown {
  readonly curves: Set<string>;
  /** The notes of each table, by its topic and its cells. */
  readonly tables: Map<string, readonly string[]>;
  /** Lines of small print, like `After each row: kill n1`. */
  readonly lines: Set<string>;
  hasChart: boolean;
}

export function condensed(document: ReportDocument): ReportDocument {
  const shown: Shown = { curves: new Set(), tables: new Map(), lines: new Set(), hasChart: false };
  const unseen = (blocks: readonly Block[]): Block[] => blocks.flatMap((block) => unseenPartOf(block, shown));
  const parts = document.parts.map((part) => ({ ...part, blocks: unseen(part.blocks) }));
  const summary = unseen(document.summary);
  const sections = document.sections.map((section) => ({ ...section, blocks: unseen(section.blocks) }));
  return { ...document, parts, summary, sections: sections.filter(({ blocks }) => blocks.length > 0) };
}

function unseenPartOf(block: Block, shown: Shown): Block[] {
  if (block.kind !== 'chart' && block.kind !== 'table') return [block];
  if (block.isCopy) return [];
  if (block.kind === 'chart') {
    const chart = unseenChart(block.chart, shown);
    return chart === null ? [] : [{ ...block, chart }];
  }
  if (block.topic !== undefined) {
    const { rows, notes } = mainColumns(block.table);
    const cells = JSON.stringify([block.topic, rows]);
    const earlierNotes = shown.tables.get(cells);
    if (earlierNotes !== undefined) return textBlocks(...notes.filter((note) => !earlierNotes.includes(note)));
    shown.tables.set(cells, notes);
  }
  const { matrices } = block;
  const shortMatrices = matrices && {
    ...matrices,
    tables: matrices.tables.map((each) => shortTable(each, shown)),
    otherRows: matrices.otherRows && shortTable(matrices.otherRows, shown),
  };
  return [{ ...shortTable(block, shown), matrices: shortMatrices }];
}

/** The first chart always stays. Another plot is left out if it has only exact zeros, or only curves of earlier charts. */
function unseenChart(chart: Chart, shown: Shown): Chart | null {
  if (chart.panels !== undefined) {
    const panels = chart.panels.flatMap((panel) => unseenChart(panel, shown) ?? []);
    return panels.length === 0 ? null : { ...chart, panels };
  }
  const { points, onPage, large } = chart;
  if (points !== undefined) {
    const curves = curvesOf(points);
    if (shown.hasChart && (points.every(isExactZero) || curves.every((curve) => shown.curves.has(curve)))) return null;
    for (const curve of curves) shown.curves.add(curve);
  }
  shown.hasChart = true;
  // The page decides itself where it shows the first line, which has the conditions.
  const subtitle = onPage?.subtitle.filter((line, index) => index === 0 || isNew(line, shown.lines)) ?? [];
  const short = (picture: Picture): Picture => ({ ...picture, subtitle });
  return { ...chart, ...(onPage && { onPage: short(onPage) }), ...(large && { large: short(large) }) };
}

/** Returns a key for each curve, which is equal for curves that show the same measure of the same rows, with the same values and marks. */
function curvesOf(points: readonly Point[]): string[] {
  const keyOf = ({ measure, row, x, found }: Point): string => {
    const marks = [found?.bound?.side, found?.isUnreliable === true, found?.isThin === true];
    return JSON.stringify([measure, row, x, found?.value, ...marks]);
  };
  const measured = points.filter(({ found }) => found !== null);
  const curves = Map.groupBy(measured, ({ line, measure }) => JSON.stringify([line, measure]));
  return [...curves.values()].map((curve) => curve.map(keyOf).join());
}

function shortTable<Titled extends TitledTable>(titled: Titled, { lines }: Shown): Titled {
  const subtitle = (titled.subtitle ?? []).filter((line) => isNew(line, lines));
  return { ...titled, title: titled.shortTitle ?? titled.title, subtitle };
}

function isNew(text: string, seen: Set<string>): boolean {
  return !seen.has(text) && Boolean(seen.add(text));
}
