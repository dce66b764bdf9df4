/**
 * Arranges the report of `run`. headline/ makes its headline, and loads/ its verdict and its first charts and tables.
 *
 * `outOfOrderSection` is about replication messages that arrived out of order. `fileCharts` get their files even if the report does not
 * show them.
 */

import { describeConditions, sharedConditions } from '../../analysis/conditions.ts';
import type { Load, Run } from '../../analysis/loads.ts';
import { hasOnlyReads } from '../../analysis/rows/row-values.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { sweepCaption } from '../captions.ts';
import { timeChart } from '../charts/time.ts';
import {
  type Block,
  chartBlocks,
  chartsIn,
  listBlocks,
  type ReportDocument,
  type ReportSection,
  tableBlock,
  textBlocks,
  titledBlocks,
} from '../document.ts';
import { explainChance } from '../explain/model.ts';
import { recommendationLines } from '../explain/recommendation.ts';
import { explainDetails, explainLatency } from '../explain/run.ts';
import { explainLossesAndOutages, scenarioHeadline } from '../headline/headline.ts';
import { chooseExperiment } from '../headline/named-metrics.ts';
import type { RunInput } from '../input.ts';
import { findExperiments, type LoadExperiment } from '../loads/experiments.ts';
import { firstScreenBlocks, onlySteadySweep } from '../loads/first-screen.ts';
import { type LabelledLoad, labelledLoads } from '../loads/labels.ts';
import { phasesTable } from '../loads/load-table.ts';
import { outageTable } from '../loads/outage-table.ts';
import { changesFiles } from '../loads/row-charts.ts';
import { staleSections } from '../loads/stale-reads.ts';
import { scenarioVerdict } from '../loads/verdict.ts';
import { clusterMethod, scenarioTerms } from '../method.ts';
import { isSwept, PARAMETERS } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { loadsTable } from '../tables/latency-tables.ts';
import { parityLine } from '../tables/parity-notes.ts';
import { briefParityTable, mismatchTable, parityStepsTable, parityTable } from '../tables/parity-table.ts';
import { marksBlocks, notableResponses, responsesTable, stepsTable } from '../tables/run-tables.ts';
import type { TitledTable } from '../tables/table.ts';
import { clusterCircumstances, expectationBlocks, expectationSection, type ReportBody, type ReportKind } from './kind.ts';
import { measuredSweeps, outOfOrderSection, parityBlocks, readsSection, sweepSection } from './loads.ts';
import { sweepParts } from './parts.ts';

export function scenarioReport(run: Run): ReportKind {
  const loads = labelledLoads(run);
  const focus = chooseExperiment(findExperiments(run, loads));
  return { headline: scenarioHeadline(run, loads, focus), body: (input) => scenarioBody(input, loads, focus) };
}

function scenarioBody(input: RunInput, loads: readonly LabelledLoad[], focus: LoadExperiment | null): ReportBody {
  const { result } = input;
  const { scenario, why, verdict } = result;
  // The *first screen* has the charts and tables with which the report begins.
  const firstScreen = firstScreenBlocks(input, loads, focus);
  const phased = loads.filter(({ timeline }) => timeline !== undefined);
  const loneSweep = findLoneSweep(result);
  const isLikeBench = loneSweep?.sweep.parameter === 'quorum' && loneSweep.results.length > 1;
  const layout = isLikeBench
    ? benchLayout(input, loneSweep, firstScreen)
    : generalLayout(input, firstScreen, onlySteadySweep(loads) !== undefined);
  // The headline normally names the lost writes and the outages. If the run has found lost or wrong data (a `violation`), report.ts
  // replaces the headline with that finding, so the summary names them instead.
  const lossesAndOutages = verdict === 'violation' ? textBlocks(...explainLossesAndOutages(result, loads)) : [];
  return {
    title: why === '' ? `Scenario ${scenario}` : `Scenario ${scenario}. ${why}`,
    parts: layout.parts,
    summary: [...layout.summary, ...expectationBlocks(result, { listsMet: false }), ...lossesAndOutages],
    advice: loneSweep === undefined || verdict !== 'ok' ? [] : recommendationLines(loneSweep),
    verdict: scenarioVerdict(result),
    circumstances: [...describeConditions(sharedConditions(loads)), ...clusterCircumstances(result)],
    sections: [
      timeSection(input),
      { title: 'Phases of each load', level: 'detail', blocks: titledBlocks(phasesTable(loads), outageTable(phased)) },
      percentilesSection(result, loads),
      readsSection(result),
      ...layout.sections,
      ...staleSections(result),
      stepsSection(result),
      { ...expectationSection(result), level: 'detail' },
    ],
    fileCharts: changesFiles(loads),
    method: { ...clusterMethod(result), ...scenarioTerms(result) },
  };
}

/** Returns the sweep of a scenario that has no other measurement, and no action. */
function findLoneSweep(result: RunResult): BenchResult | undefined {
  const sweeps = measuredSweeps(result);
  const isPlain = sweeps.length === 1 && result.marks.length === 0 && result.stale_reads.length === 0;
  return isPlain ? sweeps[0] : undefined;
}

/** The blocks whose arrangement differs between a scenario that is a plain sweep of the quorum and any other scenario. */
type Layout = Pick<ReportDocument, 'parts' | 'summary' | 'sections'>;

/** Begins as the report of `bench` does: with one part for the latency and one for the parity, each with its explanation. */
function benchLayout(input: RunInput, sweep: BenchResult, firstScreen: readonly Block[]): Layout {
  const { result } = input;
  return {
    parts: sweepParts(result, sweep, firstScreen),
    summary: [],
    sections: [
      paritySection(null, result),
      outOfOrderSection(result, { isExplained: true }),
      detailsSection(input, sweep, firstScreen, []),
    ],
  };
}

/** Begins with charts and tables only, and leaves the explanations to the sections. */
function generalLayout(input: RunInput, firstScreen: readonly Block[], isOneSweep: boolean): Layout {
  const { result } = input;
  const responses = result.loads.length === 0 ? responseBlocks(result) : [];
  // The full parity table appears once: in the summary of a single steady sweep, and otherwise in its own section.
  const parity = isOneSweep ? parityTable(result) : briefParityTable(result);
  const line = isParityIncidental(result) ? parityLine(result) : null;
  const ofParity = parityBlocks(result, parity).map((block) => (line === null ? block : { ...block, line }));
  const sweeps = measuredSweeps(result).map((sweep) => detailsSection(input, sweep, firstScreen, explainLatency(sweep)));
  return {
    parts: [],
    summary: [...firstScreen, ...responses, ...ofParity, ...titledBlocks(mismatchTable(result))],
    sections: [paritySection(isOneSweep ? null : parityTable(result), result), outOfOrderSection(result), ...sweeps],
  };
}

/** Returns true for a scenario about faults, unless it asks for the parity: with a `parity` step, or a sweep of the quorum without actions. */
function isParityIncidental({ marks, steps, loads }: Run): boolean {
  // A fault is a mark with an end, or a change of the leader.
  const hasFaults = marks.some(({ kind, until_ms: untilMs }) => untilMs !== null || kind === 'promote' || kind === 'takeover');
  const sweepsQuorum = ({ sweep }: Load): boolean =>
    isSwept(sweep) && (sweep.sweep.parameter === 'quorum' || 'quorum' in (sweep.sweep.fixed ?? {}));
  return hasFaults && !steps.some(({ kind }) => kind === 'parity') && !loads.some((load) => sweepsQuorum(load) && !load.has_actions);
}

/** Returns the section of one sweep, without the charts that the first screen already shows. */
function detailsSection(input: RunInput, sweep: BenchResult, firstScreen: readonly Block[], explanation: readonly string[]): ReportSection {
  const { parameter, values } = sweep.sweep;
  const title = values.length > 1 ? `${sweep.name}: by ${PARAMETERS[parameter].noun}` : sweep.name;
  const chance = isSwept(sweep) ? explainChance(analyseSweep(sweep), '--seed N') : [];
  const sentences = [sweepCaption(sweep), ...explanation, ...chance, ...explainDetails(sweep)];
  return sweepSection(input, sweep, { title, sentences, shown: chartsIn(firstScreen) });
}

function timeSection({ result, requests }: RunInput): ReportSection {
  const blocks = [...chartBlocks([timeChart(result, requests)]), ...marksBlocks(result)];
  return { title: 'The run over time', level: 'reference', blocks };
}

/**
 * Returns the responses of a scenario without loads. If it has not measured stale reads either, the responses are its result, and get a
 * table. Otherwise only the notable ones are listed.
 */
function responseBlocks(result: RunResult): Block[] {
  return result.stale_reads.length === 0 ? titledBlocks(responsesTable(result)) : listBlocks(notableResponses(result));
}

function paritySection(ofLoads: TitledTable | null, result: RunResult): ReportSection {
  return { title: 'All comparisons of the replicas', level: 'detail', blocks: titledBlocks(ofLoads, parityStepsTable(result)) };
}

function percentilesSection(result: RunResult, loads: readonly LabelledLoad[]): ReportSection {
  const sweeps = measuredSweeps(result).filter(({ results }) => !results.every(hasOnlyReads));
  // The first table of a single steady sweep has the percentiles already, unless p99 is `thin`: based on too few writes.
  const areInFirstTable = onlySteadySweep(loads)?.results.every(({ thin }) => !thin.includes('p99_latency_ms')) ?? false;
  const table = sweeps.length === 0 || areInFirstTable ? null : loadsTable(sweeps, { marks: result.marks });
  return { title: 'Percentiles and throughput', level: 'detail', blocks: titledBlocks(table) };
}

function stepsSection(result: RunResult): ReportSection {
  const blocks = result.steps.length === 0 ? [] : [tableBlock(stepsTable(result), 'Every step, in order')];
  return { title: 'Steps', level: 'detail', blocks, isOpen: result.steps.some(({ status }) => status !== 'done') };
}
