/**
 * Chooses the charts and tables with which the report of a scenario begins. The loads during which something happened come first, then
 * stale reads, and then the other loads.
 */
import type { RunResult } from '../../analysis/result-schema.ts';
import { hasOnlyReads } from '../../analysis/row-figures.ts';
import { type Block, chartBlocks, listBlocks, titledBlocks } from '../document.ts';
import type { ReportInput } from '../input.ts';
import { readsBlocks } from '../kinds/loads.ts';
import { type LabelledLoad, sweepsOf } from './labels.ts';
import { latencyCharts } from './row-charts.ts';
import { staleBlocks } from './stale-reads.ts';
import { outageTable, phasesTable, steadyTable, withLoadNotes } from './tables.ts';
import { timelineChart } from './timeline-chart.ts';
import { lossAdvice } from './verdict.ts';

/** Below a table of outages, the phases are a detail if their table has more lines. */
const MAX_SHOWN_PHASES = 12;

interface Measurements {
  readonly shown: readonly Block[];
  /** The table of phases, if it is too long for the beginning of the report. */
  readonly details: readonly Block[];
}

export function measurementsOf({ result, requests, lag }: ReportInput, loads: readonly LabelledLoad[]): Measurements {
  const timed = timedLoads(result, loads);
  const compared = loads.filter((load) => !timed.includes(load));
  const steady = loads.filter(({ timeline, rows }) => timeline === undefined && !rows.every(hasOnlyReads));
  const tables = eventTables(loads);
  const shown = [
    ...chartBlocks([timelineChart(timed, requests, lag)]),
    ...tables.shown,
    ...staleBlocks(result),
    ...latencyCharts(result, compared).flatMap((chart) => chartBlocks([chart])),
    ...titledBlocks(steadyTable(steady)),
    ...listBlocks([...inheritedQuorumNotes(result), ...lossAdvice(result)]),
    ...readsBlocks(result),
  ];
  return { shown, details: tables.details };
}

/** Returns the tables of the loads with events. */
function eventTables(loads: readonly LabelledLoad[]): Measurements {
  const phased = loads.filter(({ timeline }) => timeline !== undefined);
  const phases = phasesTable(phased);
  if (phases === null) return { shown: [], details: [] };
  const outages = outageTable(phased);
  if (outages === null) return { shown: titledBlocks(withLoadNotes(phases, phased)), details: [] };
  const first = withLoadNotes(outages, phased);
  if (phases.table.rows.length > MAX_SHOWN_PHASES) return { shown: titledBlocks(first), details: titledBlocks(phases) };
  return { shown: titledBlocks(first, phases), details: [] };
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
