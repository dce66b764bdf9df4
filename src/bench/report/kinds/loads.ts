/**
 * The parts of a report that every run with loads has: its charts, the parity table, and the details of each sweep.
 *
 * The names of a sweep's chart files begin with a *prefix* if the run has several sweeps.
 */

import { hasCaughtUp } from '../../../cluster/model/replica-diff.ts';
import type { Run } from '../../analysis/loads.ts';
import { mayHaveStaleReads } from '../../analysis/rows/row-values.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { sweepsCaptionParts } from '../captions.ts';
import type { Chart } from '../charts/chart.ts';
import { tradeoffChart } from '../charts/runs.ts';
import { chartPrefix, mainChartName, sweepCharts } from '../charts/sweep.ts';
import { terminalChart } from '../charts/terminal-chart.ts';
import { type Block, chartBlocks, type ReportSection, tableBlock, textBlocks, titledBlocks } from '../document.ts';
import type { RunInput } from '../input.ts';
import { explainReordering, explainWrongValues, reorderingChart, reorderingTable, totalReordering } from '../race.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { detailsTable } from '../tables/latency-tables.ts';
import { parityStepsTable, parityTable } from '../tables/parity-table.ts';
import { readsTable } from '../tables/reads-table.ts';
import type { TitledTable } from '../tables/table.ts';

export function measuredSweeps({ sweeps }: RunResult): readonly BenchResult[] {
  return sweeps.filter(({ results }) => results.length > 0);
}

function chartsOfSweep({ result, distributions }: RunInput, sweep: BenchResult): readonly Chart[] {
  return sweepCharts(sweep, distributions.get(sweep.name) ?? [], chartPrefix(result, sweep));
}

/** Returns the chart of the sweep's main metric; for a single load, that of its distribution. */
export function mainChart(input: RunInput, sweep: BenchResult): Chart | null {
  const all = chartsOfSweep(input, sweep);
  return all.find(({ name }) => name === chartPrefix(input.result, sweep) + mainChartName(sweep)) ?? all[0] ?? null;
}

export function readsBlocks(result: RunResult): Block[] {
  return titledBlocks(readsTable(result));
}

export function readsSection(result: RunResult): ReportSection {
  return { title: 'Reads', level: 'detail', blocks: readsBlocks(result) };
}

/** Returns the chart of latency and stale reads; null unless the sweeps have several rows with writes and with reads at followers. */
export function readsTradeoffChart(result: RunResult, candidates: readonly BenchResult[]): Chart | null {
  const [first, ...others] = candidates;
  if (first === undefined) return null;

  const rowsWithBoth = first.results.filter((row) => row.successes > 0 && mayHaveStaleReads(row));
  if (rowsWithBoth.length < 2) return null;

  const sweeps = [first, ...others] as const;
  const prefix = others.length === 0 ? chartPrefix(result, first) : '';
  return tradeoffChart(prefix, { sweeps, runs: [], caption: sweepsCaptionParts(sweeps).join(' · ') });
}

/**
 * Returns the parity after each load, and the parity at `parity` steps unless it adds nothing. A narrow terminal splits these tables,
 * because no follower may be left out.
 */
export function parityBlocks(result: Run, tableOfLoads: TitledTable | null = parityTable(result)): Block[] {
  // A comparison that a `parity` step has made is stored with the moment `looked`.
  const stepComparisons = result.parity.filter(({ moment }) => moment === 'looked');
  const areAllStepsInSync = stepComparisons.every(({ rows }) => rows.every(hasCaughtUp));
  // If all followers were in sync at these steps, the steps need no table, provided that the report says so elsewhere. It does in the notes
  // of `tableOfLoads`, and in the list of responses that a scenario without measurements gets.
  const isOutcomeShownElsewhere = tableOfLoads !== null || result.loads.length + result.stale_reads.length === 0;
  const tableOfSteps = areAllStepsInSync && isOutcomeShownElsewhere ? null : parityStepsTable(result);
  return titledBlocks(tableOfLoads, tableOfSteps).map((block) => ({ ...block, isWhole: true }));
}

/**
 * Returns the section about replication messages that arrived out of order, with a table for each sweep.
 * @param isExplained true if an earlier part of the report has given their number
 */
export function outOfOrderSection(result: Run, { isExplained = false } = {}): ReportSection {
  const sweeps = result.sweeps.filter(({ results }) => totalReordering(results) !== null);
  const reordering = totalReordering(result.sweeps.flatMap(({ results }) => results));
  const blocks = sweeps.flatMap((sweep): Block[] => [
    { kind: 'table', table: reorderingTable(sweep), title: `Messages of ${sweep.name}`, isTitleShown: result.sweeps.length > 1 },
    ...chartBlocks([reorderingChart(sweep, chartPrefix(result, sweep))]),
  ]);
  const explanation =
    reordering === null ? [] : textBlocks(isExplained ? null : explainReordering(reordering), explainWrongValues(reordering));
  return {
    title: 'Messages that arrived out of order',
    level: 'detail',
    blocks: [...explanation, ...blocks],
  };
}

interface SweepDetails {
  readonly title: string;
  readonly sentences: readonly string[];
  /** The charts that the summary has, and that are therefore left out. */
  readonly shown: readonly (Chart | null)[];
}

export function sweepSection(input: RunInput, sweep: BenchResult, { title, sentences, shown }: SweepDetails): ReportSection {
  // The web page shows a chart as small pictures (`onPage`). A single chart has one, and the overview of a sweep has those of all its
  // single charts. So the picture of a chart that is already shown must also be removed from the overview.
  const shownNames = new Set(shown.flatMap((chart) => [chart?.name, chart?.onPage?.[0]?.name]));
  const charts = chartsOfSweep(input, sweep)
    .filter(({ name }) => !shownNames.has(name))
    .map((chart) => ({ ...chart, onPage: (chart.onPage ?? []).filter(({ name }) => !shownNames.has(name)) }));
  const blocks = [
    ...textBlocks(...sentences),
    tableBlock(detailsTable(sweep), `Details of ${sweep.name}, one row per load`),
    ...chartBlocks(charts, (width) => terminalChart(analyseSweep(sweep), width)),
  ];
  return { title, level: 'detail', blocks };
}
