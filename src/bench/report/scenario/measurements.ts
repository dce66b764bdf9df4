/** Chooses the table and the charts with which the report of a scenario begins. */

import { capitalised } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import type { BenchResult, RunResult } from '../../analysis/result-schema.ts';
import { hasOnlyReads } from '../../analysis/row-figures.ts';
import { type Block, chartBlocks, titledBlocks } from '../document.ts';
import { explainChance } from '../explain/model.ts';
import type { RunInput } from '../input.ts';
import { readsTradeoff } from '../kinds/loads.ts';
import { latencyTable } from '../latency-tables.ts';
import { quorumLegend } from '../quorum-tables.ts';
import { distortionNotes } from '../read-notes.ts';
import { notableResponses } from '../run-tables.ts';
import { isSwept } from '../sweep.ts';
import { factsOf } from '../sweep-analysis.ts';
import type { TitledTable } from '../table.ts';
import { type LabelledLoad, sweepsOf } from './labels.ts';
import { loadTable } from './load-table.ts';
import { latencyCharts } from './row-charts.ts';
import { staleBlocks } from './stale-reads.ts';
import { timelineChart } from './timeline-chart.ts';
import { lossAdvice } from './verdict.ts';

export function measurementsOf({ result, requests, lag }: RunInput, loads: readonly LabelledLoad[]): Block[] {
  const timed = timedLoads(result, loads);
  const compared = loads.filter((load) => !timed.includes(load));
  const tradeoffs = sweepsOf(compared).map((sweep) => readsTradeoff(result, [sweep]));
  const latencies = tradeoffs.every((chart) => chart !== null) ? [] : latencyCharts(result, compared);
  const charts = [timelineChart(timed, requests, lag), ...tradeoffs, ...latencies];
  // The table comes first, because a timeline can be higher than the screen.
  const ofLoads = [...titledBlocks(firstTable(result, loads)), ...charts.flatMap((chart) => chartBlocks([chart]))];
  const firstMeasurement = result.steps.find(({ kind }) => kind === 'measure' || kind === 'stale-reads');
  return firstMeasurement?.kind === 'measure' ? [...ofLoads, ...staleBlocks(result)] : [...staleBlocks(result), ...ofLoads];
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
  const { title, table } = sweep === undefined ? loadTable(loads) : sweepTable(sweep);
  const notes = [
    ...table.notes,
    ...distortionNotes(result),
    ...inheritedQuorumNotes(result),
    ...notableResponses(result),
    ...lossAdvice(result),
  ];
  return { title, table: { ...table, notes } };
}

/** Returns the table of `bench`. */
function sweepTable(sweep: BenchResult): TitledTable {
  const { isQuorumSweep, measured, name } = factsOf(sweep);
  const chances = isSwept(sweep) ? measured.flatMap((row) => explainChance(row, capitalised(name([row])), '--seed N')) : [];
  const legend = isQuorumSweep ? quorumLegend(sweep) : [];
  return latencyTable(sweep, {
    legend: [...legend, ...chances.slice(0, 1)],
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
