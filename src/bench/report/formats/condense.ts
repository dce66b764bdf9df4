/**
 * Leaves out of a web page what the same page has already shown. The terminal and Markdown get the whole document, and each chart keeps
 * its files.
 */
import type { Chart, Picture } from '../charts/chart.ts';
import { isExactZero, type Point } from '../charts/point.ts';
import { type Block, type ReportDocument, textBlocks } from '../document.ts';
import { mainColumns, type TitledTable } from '../tables/table.ts';

/** What the page has shown so far. */
interface Shown {
  readonly curves: Set<string>;
  /** The notes of each table, by its title and its cells. */
  readonly tables: Map<string, readonly string[]>;
  /** Lines of small print, like `After each row: kill n1`. */
  readonly lines: Set<string>;
  /** The parts of the line of conditions. */
  readonly conditions: readonly string[];
  hasChart: boolean;
}

export function condensed(document: ReportDocument): ReportDocument {
  const shown: Shown = { curves: new Set(), tables: new Map(), lines: new Set(), conditions: document.circumstances, hasChart: false };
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
  const { columns, rows, notes } = mainColumns(block.table);
  const cells = JSON.stringify([block.title, columns.map(({ heading }) => heading), rows]);
  const earlierNotes = shown.tables.get(cells);
  if (earlierNotes !== undefined) return textBlocks(...notes.filter((note) => !earlierNotes.includes(note)));
  shown.tables.set(cells, notes);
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

/** Returns a text for each curve, which is equal for curves with the same name and values. */
function curvesOf(points: readonly Point[]): string[] {
  const measured = points.filter(({ found }) => found !== null);
  const curves = Map.groupBy(measured, ({ line, measure }) => JSON.stringify([line, measure]));
  return [...curves].map(([name, curve]) => name + JSON.stringify(curve.map(({ x, found }) => [x, found?.value])));
}

/** A title like `Lost writes: on 10 keys, 5 followers` loses the conditions that the line of conditions has. */
function shortTable<Titled extends TitledTable>(titled: Titled, { conditions, lines }: Shown): Titled {
  const [subject, ...others] = titled.title.split(': ');
  const phrases = conditions.reduce((rest, condition) => rest.replace(`, ${condition}, `, ', '), `, ${others.join(': ')}, `).slice(2, -2);
  const subtitle = (titled.subtitle ?? []).filter((line) => isNew(line, lines));
  return { ...titled, title: phrases === '' ? subject : `${subject}: ${phrases}`, subtitle };
}

function isNew(text: string, seen: Set<string>): boolean {
  return !seen.has(text) && Boolean(seen.add(text));
}
