/**
 * The report of `bench` on a cluster that kvctl has started.
 *
 * The run has one sweep: a measured row for each quorum, or for each number of followers. Its report has two parts, about the latency and
 * about the replicas, and then sections with details.
 */

import { sharedConditions } from '../../analysis/conditions.ts';
import type { Run } from '../../analysis/loads.ts';
import { hasOnlyReads } from '../../analysis/rows/row-values.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { captionParts, titleWithCluster } from '../captions.ts';
import { timeChart } from '../charts/time.ts';
import { chartBlocks, headlineFrom, type ReportSection, tableBlock, titledBlocks } from '../document.ts';
import { explainConclusion } from '../explain/latency.ts';
import { explainChance } from '../explain/model.ts';
import { explainSlowFollower, isRecommendationProminent, recommendationLines } from '../explain/recommendation.ts';
import { explainDetails } from '../explain/run.ts';
import { explainExperiment } from '../headline/comparisons.ts';
import { explainOnlyReads, explainStaleReads, namedMetricNames } from '../headline/headline.ts';
import type { RunInput } from '../input.ts';
import { sweepExperiment } from '../loads/experiments.ts';
import { type LabelledLoad, labelledLoads } from '../loads/labels.ts';
import { notableNames } from '../loads/load-table.ts';
import { changesChart, changesFiles } from '../loads/row-charts.ts';
import { clusterMethod } from '../method.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { hasSettingsTable } from '../tables/advice-tables.ts';
import { latencyTable } from '../tables/latency-tables.ts';
import { failoverTable, quorumLegend } from '../tables/quorum-tables.ts';
import { distortionNotes } from '../tables/read-notes.ts';
import { readsTable } from '../tables/reads-table.ts';
import { loadVerdict } from '../verdict.ts';
import { clusterCircumstances, expectationBlocks, expectationSection, type ReportBody, type ReportKind } from './kind.ts';
import { mainChart, measuredSweeps, outOfOrderSection, readsSection, readsTradeoffChart, sweepSection } from './loads.ts';
import { sweepParts } from './parts.ts';
import { settingBlocks } from './settings.ts';

export function benchReport(result: Run): ReportKind {
  const [sweep] = measuredSweeps(result);
  const loads = labelledLoads(result);
  const headline = headlineFrom(explainOnlyReads(loads) ?? explainSweep(sweep, loads));
  const body = (input: RunInput): ReportBody => {
    const emptyBody = bodyWithoutMeasurements(result);
    return sweep === undefined ? emptyBody : { ...emptyBody, ...measuredContent(input, sweep, loads) };
  };
  return { headline, body };
}

function explainSweep(sweep: BenchResult | undefined, loads: readonly LabelledLoad[]): string[] {
  if (sweep === undefined) return [];
  if (sweep.sweep.parameter !== 'quorum') return explainExperiment(sweepExperiment(loads));
  return [...explainConclusion(analyseSweep(sweep)), ...explainSlowFollower(sweep.answer), ...explainStaleReads(loads)];
}

function bodyWithoutMeasurements(result: RunResult): ReportBody {
  const [planned] = result.sweeps;
  return {
    title: titleWithCluster('What a write quorum costs', sharedConditions(planned?.results ?? [])),
    summary: [],
    sections: [],
    verdict: loadVerdict(result),
    circumstances: [...(planned === undefined ? [] : captionParts(planned)), ...clusterCircumstances(result)],
    method: clusterMethod(result),
  };
}

function measuredContent(
  input: RunInput,
  sweep: BenchResult,
  loads: readonly LabelledLoad[],
): Pick<ReportBody, 'parts' | 'summary' | 'advice' | 'isAdviceProminent' | 'sections' | 'fileCharts'> {
  const { result } = input;
  // `answer` is the stored list of what each quorum costs and protects.
  const { answer } = sweep;
  const hasWrites = !sweep.results.every(hasOnlyReads);
  const latencyChart = readsTradeoffChart(result, [sweep]) ?? mainChart(input, sweep);
  // `changesChart` shows the metrics of the headline. It is null for a sweep of the quorum.
  const firstChart = hasWrites ? (changesChart(result, sweepExperiment(loads), loads) ?? latencyChart) : timeChart(result, input.requests);
  // A table of a database's settings says what each one protects. It then replaces the columns and the table about protection.
  const comparesSettings = answer !== undefined && hasSettingsTable(answer);
  const sentences = [...explainChance(analyseSweep(sweep), '--runs 5'), ...explainDetails(sweep)];
  const legend = [...quorumLegend(sweep), ...distortionNotes(result)];
  const failover = answer === undefined || comparesSettings ? [] : [failoverTable(answer)];
  // The table gets further columns for the metrics that differ between the loads (`notable`), and for those in the headline (`named`).
  const notable = loads.length > 1 ? notableNames(loads) : [];
  const named = sweep.sweep.parameter === 'quorum' ? [] : namedMetricNames(sweepExperiment(loads));
  const writes = latencyTable(sweep, { marks: result.marks, showsProtection: !comparesSettings, showsReads: true, notable, named, legend });
  return {
    parts: sweepParts(result, sweep, [...chartBlocks([firstChart]), ...titledBlocks(hasWrites ? writes : readsTable(result))]),
    summary: [...expectationBlocks(result), ...(comparesSettings ? settingBlocks(answer) : [])],
    advice: recommendationLines(sweep),
    isAdviceProminent: isRecommendationProminent(answer),
    fileCharts: hasWrites && latencyChart !== null ? [latencyChart, ...changesFiles(loads)] : [],
    sections: [
      { title: 'Setting', level: 'detail', blocks: comparesSettings ? [] : settingBlocks(answer) },
      ...(hasWrites ? [readsSection(result)] : []),
      // An earlier part of the report gives the number of replication messages that arrived out of order (`isExplained`).
      outOfOrderSection(result, { isExplained: true }),
      sweepSection(input, sweep, { title: 'Model, distribution and throughput', sentences, shown: [firstChart] }),
      ...failover.map(({ title, table }): ReportSection => ({ title, level: 'detail', blocks: [tableBlock(table, title)] })),
      expectationSection(result),
    ],
  };
}
