/** Chooses the table and the charts with which the report of a scenario begins. */

import type { Run } from '../../analysis/loads.ts';
import type { BenchResult, RunResult } from '../../analysis/result-schema.ts';
import { hasOnlyReads } from '../../analysis/row-figures.ts';
import type { Chart } from '../charts/chart.ts';
import { type Block, chartBlocks, titledBlocks } from '../document.ts';
import type { RunInput } from '../input.ts';
import { readsTradeoff } from '../kinds/loads.ts';
import { latencyTable } from '../latency-tables.ts';
import { quorumLegend } from '../quorum-tables.ts';
import { distortionNotes } from '../read-notes.ts';
import { notableResponses } from '../run-tables.ts';
import { factsOf } from '../sweep-analysis.ts';
import type { TitledTable } from '../table.ts';
import { comparedLoads, notableNames } from './changes.ts';
import { type LabelledLoad, sweepsOf } from './labels.ts';
import { loadTable } from './load-table.ts';
import { changesChart, latencyCharts } from './row-charts.ts';
import { staleBlocks } from './stale-reads.ts';
import { timelineChart } from './timeline-chart.ts';
import { lossAdvice } from './verdict.ts';

export function measurementsOf({ result, requests, lag }: RunInput, loads: readonly LabelledLoad[]): Block[] {
  const timed = timedLoads(result, loads);
  const compared = comparedLoads(loads);
  const changes = changesChart(result, compared);
  const areAllShown = changes !== null && loads.every((load) => compared.includes(load) || timed.includes(load));
  const others = areAllShown ? [] : steadyCharts(result, loads).filter(({ name }) => name !== changes?.name);
  const charts = [changes, timelineChart(timed, requests, lag), ...others];
  // The table comes first, because a timeline can be higher than the screen.
  const ofLoads = [...titledBlocks(firstTable(result, loads)), ...charts.flatMap((chart) => chartBlocks([chart]))];
  const firstMeasurement = result.steps.find(({ kind }) => kind === 'measure' || kind === 'stale-reads');
  return firstMeasurement?.kind === 'measure' ? [...ofLoads, ...staleBlocks(result)] : [...staleBlocks(result), ...ofLoads];
}

/** Returns the charts of latency and stale reads for the loads that have no timeline. */
export function steadyCharts(result: RunResult, loads: readonly LabelledLoad[]): Chart[] {
  const timed = timedLoads(result, loads);
  const steady = loads.filter((load) => !timed.includes(load));
  const tradeoffs = sweepsOf(steady).map((sweep) => readsTradeoff(result, [sweep]));
  const latencies = tradeoffs.includes(null) ? latencyCharts(result, steady) : [];
  return [...tradeoffs.filter((chart) => chart !== null), ...latencies];
}

/** Returns the sweep if all loads are its rows, wrote, and had no events. */
export function onlySteadySweep(loads: readonly LabelledLoad[]): BenchResult | undefined {
  const [sweep, other] = sweepsOf(loads);
  const areSteady = loads.every(({ timeline, rows }) => timeline === undefined && !rows.some(hasOnlyReads));
  return areSteady && other === undefined ? sweep : undefined;
}

function firstTable(result: Run, loads: readonly LabelledLoad[]): TitledTable | null {
  if (loads.length === 0) return null;
  const sweep = onlySteadySweep(loads);
  const { title, table } = sweep === undefined ? loadTable(loads) : sweepTable(sweep, loads);
  const notes = [
    ...table.notes,
    ...distortionNotes(result),
    ...inheritedQuorumNotes(result),
    ...notableResponses(result),
    ...lossAdvice(result),
  ];
  return { title, table: { ...table, notes } };
}

/** Returns the table of `bench`. `loads` are the rows of the sweep. */
function sweepTable(sweep: BenchResult, loads: readonly LabelledLoad[]): TitledTable {
  const { isQuorumSweep } = factsOf(sweep);
  return latencyTable(sweep, {
    legend: isQuorumSweep ? quorumLegend(sweep) : [],
    notable: notableNames(loads),
    showsProtection: isQuorumSweep,
    showsReads: true,
    omitsThin: true,
  });
}

/** Returns the loads that are drawn over time. */
function timedLoads(result: RunResult, loads: readonly LabelledLoad[]): readonly LabelledLoad[] {
  // A lone load has nothing to be compared with.
  if (loads.length === 1 && result.stale_reads.length === 0) return loads;
  // A sweep is drawn as a whole, even if its actions came too late for some rows.
  const withEvents = sweepsOf(loads.filter(({ timeline }) => timeline !== undefined));
  return loads.filter(({ sweep }) => withEvents.includes(sweep));
}

/** Says where the quorum of a failed load came from. */
function inheritedQuorumNotes({ sweeps }: RunResult): string[] {
  const rows = sweeps.flatMap(({ results }) => results);
  const inherited = rows.filter(({ quorum_from: from, errors }) => from !== undefined && errors?.['quorum_not_met']);
  return inherited.map(
    ({ row, quorum, quorum_from: from }) => `Load "${row}" ran at quorum ${quorum}, which step "${from}" left in force.`,
  );
}
