/**
 * Chooses the table and the charts with which the report of a scenario begins. The chart of the focus comes first, because the terminal
 * names that file.
 *
 * The changes chart (row-charts.ts) compares the loads of the focus by the metrics of the headline, and the timeline chart
 * (timeline-chart.ts) draws loads over time. Unless these two charts show every load, the steady loads that are not drawn over time get
 * charts of their latency and their stale reads.
 */

import type { Run } from '../../analysis/loads.ts';
import type { ReportedMetricName } from '../../analysis/metrics/reported-metrics.ts';
import { hasOnlyReads } from '../../analysis/rows/row-values.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import type { Chart } from '../charts/chart.ts';
import { type Block, chartBlocks, titledBlocks } from '../document.ts';
import { namedMetricNames } from '../headline/headline.ts';
import type { RunInput } from '../input.ts';
import { readsTradeoffChart } from '../kinds/loads.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { latencyTable } from '../tables/latency-tables.ts';
import { quorumLegend } from '../tables/quorum-tables.ts';
import { distortionNotes } from '../tables/read-notes.ts';
import { notableResponses } from '../tables/run-tables.ts';
import type { TitledTable } from '../tables/table.ts';
import type { LoadExperiment } from './experiments.ts';
import { distinctSweeps, type LabelledLoad } from './labels.ts';
import { loadTable, notableNames } from './load-table.ts';
import { changesChart, type DrawnLoads, latencyCharts } from './row-charts.ts';
import { staleBlocks } from './stale-reads.ts';
import { timelineChart } from './timeline-chart.ts';

export function firstScreenBlocks(input: RunInput, loads: readonly LabelledLoad[], focus: LoadExperiment | null): Block[] {
  const { result } = input;
  // The table comes first, because a timeline can be higher than the screen.
  const ofLoads = [
    ...titledBlocks(firstTable(result, loads, focus)),
    ...loadCharts(input, loads, focus).flatMap((chart) => chartBlocks([chart])),
  ];
  // A `stale-reads` step is the only experiment without loads.
  const isAboutStaleReadsStep = focus?.loads.length === 0;
  return isAboutStaleReadsStep ? [...staleBlocks(result), ...ofLoads] : [...ofLoads, ...staleBlocks(result)];
}

/** Returns the charts that show a load of the focus, and then the other charts. */
function loadCharts(input: RunInput, loads: readonly LabelledLoad[], focus: LoadExperiment | null): (Chart | null)[] {
  const charts = chooseCharts(input, loads, focus);
  const showsFocus = (drawn: DrawnLoads): boolean => drawn.loads.some((load) => focus?.loads.includes(load));
  const ofFocus = charts.filter(showsFocus);
  const others = charts.filter((drawn) => !showsFocus(drawn));
  return [...ofFocus, ...others].map(({ chart }) => chart);
}

function chooseCharts({ result, requests, lag }: RunInput, loads: readonly LabelledLoad[], focus: LoadExperiment | null): DrawnLoads[] {
  const compared = focus?.loads ?? [];
  const overTime = loadsDrawnOverTime(loads, focus);
  const changes = focus && changesChart(result, focus, loads);
  const mainCharts = [
    { chart: changes, loads: compared },
    { chart: timelineChart(overTime, requests, lag, compared), loads: overTime },
  ];
  const isEveryLoadDrawn = changes !== null && loads.every((load) => compared.includes(load) || overTime.includes(load));
  if (isEveryLoadDrawn) return mainCharts;

  // If the headline names only the latency, the changes chart is the latency chart, which must not appear twice.
  const isDuplicate = ({ chart }: DrawnLoads): boolean => chart?.name === changes?.name;
  const steady = steadyCharts(result, loads, focus).filter((drawn) => !isDuplicate(drawn));
  return [...mainCharts, ...steady];
}

/** Returns the charts of latency and stale reads for the loads that are not drawn over time. */
function steadyCharts(result: RunResult, loads: readonly LabelledLoad[], focus: LoadExperiment | null): DrawnLoads[] {
  const overTime = loadsDrawnOverTime(loads, focus);
  const steady = loads.filter((load) => !overTime.includes(load));
  const tradeoffs = [...Map.groupBy(steady, ({ sweep }) => sweep)].map(([sweep, ofSweep]) => ({
    chart: readsTradeoffChart(result, [sweep]),
    loads: ofSweep,
  }));
  // The chart of a tradeoff shows latency and stale reads together. Charts of the latency alone are needed only if a sweep lacks it.
  const latencies = tradeoffs.some(({ chart }) => chart === null) ? latencyCharts(result, steady) : [];
  return [...tradeoffs, ...latencies];
}

/** Returns the sweep if all loads are its rows, wrote, and had no events. */
export function onlySteadySweep(loads: readonly LabelledLoad[]): BenchResult | undefined {
  const sweeps = distinctSweeps(loads);
  const areSteadyWithWrites = loads.every(({ timeline, rows }) => timeline === undefined && !rows.some(hasOnlyReads));
  return areSteadyWithWrites && sweeps.length === 1 ? sweeps[0] : undefined;
}

function firstTable(result: Run, loads: readonly LabelledLoad[], focus: LoadExperiment | null): TitledTable | null {
  if (loads.length === 0) return null;
  const sweep = onlySteadySweep(loads);
  // The table gets the metrics whose values the headline gives, unless the headline is about a `stale-reads` step, which has no loads.
  const isFocusInTable = focus !== null && focus.loads.length > 0;
  const named = isFocusInTable ? namedMetricNames(focus) : [];
  const { title, table } = sweep === undefined ? loadTable(loads, named) : sweepTable(sweep, loads, named);
  const notes = [...table.notes, ...distortionNotes(result), ...notableResponses(result)];
  return { title, table: { ...table, notes } };
}

/** Returns the table of `bench`. `loads` are the rows of the sweep. */
function sweepTable(sweep: BenchResult, loads: readonly LabelledLoad[], named: readonly ReportedMetricName[]): TitledTable {
  const { isQuorumSweep } = analyseSweep(sweep);
  return latencyTable(sweep, {
    legend: isQuorumSweep ? quorumLegend(sweep) : [],
    notable: notableNames(loads),
    named,
    showsProtection: isQuorumSweep,
    showsReads: true,
    // A percentile that rests on too few writes is left to the details of the report.
    omitsThin: true,
  });
}

function loadsDrawnOverTime(loads: readonly LabelledLoad[], focus: LoadExperiment | null): readonly LabelledLoad[] {
  // A sweep is drawn as a whole, even if its actions came too late for some rows.
  const withEvents = distinctSweeps(loads.filter(({ timeline }) => timeline !== undefined));
  // A lone load has nothing to be compared with.
  const lone = focus?.loads.length === 1 ? focus.loads : [];
  return loads.filter((load) => withEvents.includes(load.sweep) || lone.includes(load));
}
