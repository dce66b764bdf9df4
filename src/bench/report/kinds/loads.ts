/** The parts of a report that every run with loads has: the reads, the parity table, and the details of each sweep. */

import type { Run } from '../../analysis/loads.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { type Chart, chart } from '../charts/chart.ts';
import { chartName } from '../charts/metric-plot.ts';
import { detailsChart, latencyPanel } from '../charts/sweep-charts.ts';
import { type Block, chartBlocks, type ReportSection, tableBlock, textBlocks, titledBlocks } from '../document.ts';
import type { RunInput } from '../input.ts';
import { explainReordering, explainWrongValues, reorderingTable, totalReordering } from '../race.ts';
import { hasCurve } from '../sweep.ts';
import { detailsTable } from '../tables/details-table.ts';
import { differingSteps, notComparedNotes, parityStepsTable, parityTable } from '../tables/parity-table.ts';
import { readsTable } from '../tables/reads-table.ts';
import type { TitledTable } from '../tables/table.ts';

export function measuredSweeps({ sweeps }: RunResult): readonly BenchResult[] {
  return sweeps.filter(({ results }) => results.length > 0);
}

/** Returns the latency of a sweep on an existing database or a user's program; for a single load, its distribution. */
export function mainChart(input: RunInput, sweep: BenchResult): Chart | null {
  return hasCurve(sweep) ? chart(chartName(sweep.sweep.parameter), latencyPanel(sweep)) : detailsChart(input, sweep);
}

export function readsBlocks(result: RunResult): Block[] {
  return titledBlocks(readsTable(result));
}

/** Returns at most one table. A narrow terminal splits it, because no follower may be left out. */
export function parityBlocks(result: Run, tableOfLoads: TitledTable | null = parityTable(result)): Block[] {
  // A scenario without measurements lists the responses of its steps, which say that all followers matched.
  const isListed = result.loads.length + result.stale_reads.length === 0 && differingSteps(result).length === 0;
  const table = tableOfLoads ?? (isListed ? null : parityStepsTable(result));
  // A table of the loads has these sentences as its notes.
  const notCompared = tableOfLoads === null ? textBlocks(...notComparedNotes(result).map((note) => `Parity: ${note}`)) : [];
  return [...notCompared, ...titledBlocks(table).map((block) => ({ ...block, isWhole: true }))];
}

interface OutOfOrderOptions {
  /** True if an earlier part of the report has given the number of the messages. */
  readonly isExplained?: boolean;
  /** The sweeps that only count in that number. */
  readonly withoutTable?: readonly BenchResult[];
}

/** Returns the section about replication messages that arrived out of order, with a table for each sweep. */
export function outOfOrderSection(result: Run, { isExplained = false, withoutTable = [] }: OutOfOrderOptions = {}): ReportSection {
  const sweeps = result.sweeps.filter((sweep) => !withoutTable.includes(sweep) && totalReordering(sweep.results) !== null);
  const reordering = totalReordering(result.sweeps.flatMap(({ results }) => results));
  const blocks = sweeps.flatMap((sweep): Block[] => [
    { kind: 'table', table: reorderingTable(sweep), title: `Messages of ${sweep.name}`, isTitleShown: result.sweeps.length > 1 },
  ]);
  const explanation =
    reordering === null
      ? []
      : textBlocks(isExplained ? null : explainReordering(reordering), sweeps.length > 0 ? explainWrongValues(reordering) : null);
  return {
    title: 'Messages that arrived out of order',
    level: 'detail',
    blocks: [...explanation, ...blocks],
  };
}

interface SweepDetails {
  readonly title: string;
  readonly sentences: readonly string[];
  /** A chart that the summary has, and that is therefore left out. */
  readonly shown?: Chart | null;
}

export function sweepSection(input: RunInput, sweep: BenchResult, { title, sentences, shown }: SweepDetails): ReportSection {
  const details = detailsChart(input, sweep);
  const table = tableBlock(detailsTable(sweep), `Details of ${sweep.name}, one row per load`);
  return {
    title,
    level: 'detail',
    blocks: [...textBlocks(...sentences), table, ...chartBlocks(details?.name === shown?.name ? null : details)],
  };
}
